//! The section `http` of the settings: listeners, callers, targets and streams.

/// Keeps settings with secrets out of debug output.
macro_rules! hides_secrets {
    ($($name:ident),*) => {
        $(impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.debug_struct(stringify!($name)).finish_non_exhaustive()
            }
        })*
    };
}

mod caller;
mod claim_path;
mod egress;
mod listener;
mod login;
mod push;
mod review;
mod soap;
mod stream;
mod target;

use std::collections::BTreeMap;
use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::route::compile::HttpNames;

use super::units::{Duration, Size};

pub use caller::Caller;
pub use listener::{Listener, ListenerLimits};
pub(super) use login::Grant;
pub(crate) use review::review;
pub use soap::{TargetSoap, UsernameToken};
pub use stream::{Stream, Visitor};
pub use target::Target;

/// HTTP: the listeners on which callers reach routes, the callers, and the systems that routes call.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// The listeners, by name. A route with `from: { http: … }` needs one.
    pub listeners: BTreeMap<String, Listener>,
    /// The callers, by name. A route names the callers that it accepts.
    pub callers: BTreeMap<String, Caller>,
    /// The systems that routes call or send to, by name.
    pub targets: BTreeMap<String, Target>,
    /// The streams of events that routes send to web pages and other clients, by name.
    pub streams: BTreeMap<String, Stream>,
}

/// A rate of requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// The number of messages.
    pub messages: u32,
    /// The time for them, such as `1s`.
    pub per: Duration,
}

impl From<Rate> for trunkline_http::rate::Rate {
    fn from(rate: Rate) -> Self {
        Self { events: rate.messages, per: rate.per.0 }
    }
}

/// Reads a file that the settings name.
fn read_file(folder: &Path, path: &str) -> Result<Vec<u8>, String> {
    std::fs::read(folder.join(path)).map_err(|error| format!("the file `{path}` cannot be read: {error}"))
}

/// The names in the section, for the compiler of routes.
#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    listeners: Vec<String>,
    callers: Vec<String>,
    targets: Vec<String>,
}

impl Names {
    /// Borrows the names.
    pub(super) fn borrow(&self) -> HttpNames<'_> {
        HttpNames { listeners: &self.listeners, callers: &self.callers, targets: &self.targets }
    }
}

impl Http {
    /// Returns all names.
    pub(super) fn names(&self) -> Names {
        Names {
            listeners: self.listeners.keys().cloned().collect(),
            callers: self.callers.keys().cloned().collect(),
            targets: self.targets.keys().cloned().collect(),
        }
    }

    /// Returns the settings of the listeners that only a restart applies: addresses, trusted proxies and most limits.
    pub fn fixed(&self) -> impl PartialEq + '_ {
        let limits = |listener: &Listener| ListenerLimits { body: Size(0), ..listener.limits.clone() };
        let fixed = self.listeners.iter();
        fixed.map(|(name, it)| (name, it.listen, &it.trusted_proxies, limits(it))).collect::<Vec<_>>()
    }

    /// Returns the proofs of all callers.
    pub fn identities(&self, folder: &Path) -> Result<Vec<trunkline_http::callers::Settings>, String> {
        self.callers.iter().map(|(name, caller)| caller.identity_in(name, folder)).collect()
    }

    /// Reports all errors with their paths below `http`.
    pub(super) fn check(&self, folder: &Path, add: &mut impl FnMut(&[&str], String, &str)) {
        for (name, listener) in &self.listeners {
            if !listener.listen.ip().is_loopback() && !listener.allow_remote {
                let message = format!("`{}` is reachable from other machines", listener.listen);
                let hint = "add `allow_remote: true` if that is intended, or listen on 127.0.0.1";
                add(&["http", "listeners", name, "listen"], message, hint);
            }
            if let Err(reason) = listener.server(folder) {
                add(&["http", "listeners", name], reason, "correct the listener");
            }
        }
        for (name, caller) in &self.callers {
            let checked = caller.identity_in(name, folder).and_then(|caller| {
                trunkline_http::callers::Callers::new(vec![caller]).map(drop).map_err(|error| error.to_string())
            });
            if let Err(reason) = checked {
                add(&["http", "callers", name], reason, "correct the caller");
            }
        }
        self.push(add);
        for (name, target) in &self.targets {
            if let Err(reason) = target.connect(folder) {
                add(&["http", "targets", name], reason, "correct the target");
            }
        }
    }
}
