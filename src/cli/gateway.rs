//! The HTTP gateway of `trunkline run`, made from the settings.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use trunkline_http::callers::{Callers, SettingsError};

use crate::adapter::http::{Target, Targets};
use crate::config::http::Http;
use crate::endpoint::store::Store;
use crate::gateway::{Gateway, Listener, Settings};
use crate::route::Plan;
use crate::runtime::Handle;

/// The HTTP parts of the running bus.
pub(super) struct Running {
    targets: Arc<Targets>,
    gateway: Option<Gateway>,
}

impl Running {
    /// Connects to the targets. They connect with their first request.
    pub(super) fn new(folder: &Path, http: &Http) -> Result<Self, String> {
        let running = Self { targets: Arc::new(Targets::here()), gateway: None };
        running.targets.replace(targets(folder, http)?);
        Ok(running)
    }

    /// Returns the connections to the targets.
    pub(super) fn connector(&self) -> Arc<Targets> {
        Arc::clone(&self.targets)
    }

    /// Shares the rates of the targets through the store, and starts the listeners if there are any.
    pub(super) async fn listen(
        &mut self,
        folder: &Path,
        http: &Http,
        plans: &[Arc<Plan>],
        bus: &mut Handle,
        store: Option<Arc<dyn Store>>,
    ) -> Result<(), String> {
        if let Some(store) = &store {
            self.targets.share(Arc::clone(store));
        }
        if http.listeners.is_empty() {
            return Ok(());
        }
        let settings = settings(folder, http, plans, None)?;
        let gateway = Gateway::start(settings, plans, bus.inlet(), store).await;
        self.gateway = Some(gateway.map_err(|error| error.to_string())?);
        Ok(())
    }

    /// Uses other targets, callers, certificates and routes from now on.
    pub(super) fn reload(&self, folder: &Path, http: &Http, plans: &[Arc<Plan>]) -> Result<(), String> {
        let targets = targets(folder, http)?;
        if let Some(gateway) = &self.gateway {
            gateway.reload(settings(folder, http, plans, Some(gateway))?, plans);
        }
        self.targets.replace(targets);
        Ok(())
    }

    /// Returns the address of a listener.
    pub(super) fn address(&self, listener: &str) -> Option<SocketAddr> {
        self.gateway.as_ref()?.address(listener)
    }

    /// Waits until the listeners can accept messages, if there are any.
    pub(super) fn ready(&self) -> impl Future<Output = ()> + use<> {
        let inlet = self.gateway.as_ref().map(|gateway| gateway.inlet().clone());
        async move {
            if let Some(inlet) = inlet {
                inlet.ready().await;
            }
        }
    }

    /// Accepts no further requests, and lets running requests finish.
    pub(super) async fn stop(&mut self, deadline: Duration) {
        if let Some(gateway) = self.gateway.take() {
            gateway.stop(deadline).await;
        }
    }
}

fn targets(folder: &Path, http: &Http) -> Result<BTreeMap<String, Arc<Target>>, String> {
    let connect = |(name, target): (&String, &crate::config::http::Target)| {
        let target = target.connect(folder).map_err(|reason| format!("HTTP target `{name}`: {reason}"))?;
        Ok((name.clone(), Arc::new(target)))
    };
    http.targets.iter().map(connect).collect()
}

/// Returns the settings of the gateway. A reload keeps the public keys of identity providers.
fn settings(folder: &Path, http: &Http, plans: &[Arc<Plan>], running: Option<&Gateway>) -> Result<Settings, String> {
    let identities = http.identities(folder)?;
    let callers = match running {
        Some(gateway) => gateway.callers(identities),
        None => Callers::new(identities).map_err(|error: SettingsError| error.to_string()),
    }?;
    let listener = |(name, listener): (&String, &crate::config::http::Listener)| {
        let server = listener.server(folder).map_err(|reason| format!("HTTP listener `{name}`: {reason}"))?;
        let (url, origins, body) = (listener.url.clone(), listener.origins.clone(), listener.limits.body.0);
        Ok::<_, String>((name.clone(), Listener { server, url, origins, body }))
    };
    if !http.streams.is_empty() {
        allow_all_files();
    }
    let by_name = http.callers.iter();
    Ok(Settings {
        listeners: http.listeners.iter().map(listener).collect::<Result<_, _>>()?,
        callers,
        rates: by_name
            .clone()
            .filter_map(|(name, caller)| Some((name.clone(), caller.effective_rate()?.into())))
            .collect(),
        verify_tokens: by_name
            .filter_map(|(name, caller)| Some((name.clone(), caller.verify_token.clone()?)))
            .collect(),
        documents: super::openapi::documents(http, plans),
        // The check of the settings has reported their mistakes.
        push: http.push(&mut |_, _, _| {}),
    })
}

/// Raises the limit on open files as far as the system allows. Each open stream is a file, and the usual limit is 1024.
fn allow_all_files() {
    let maximum = getrlimit(Resource::Nofile).maximum;
    // The listener logs if it runs out of files.
    let _kept = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
}
