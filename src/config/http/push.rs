//! Compiles streams and visitors for the gateway, and checks them against the other settings and the routes.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use url::Url;

use crate::connector::Connector;
use crate::connector::stream::StreamDriver;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, SourceFile, codes, did_you_mean};
use crate::endpoint::external::Driver;
use crate::gateway::push::{Endpoint, Push, REQUEST_BYTES, Start, StreamDoor};
use crate::route::Plan;
use crate::route::engine::external::ExternalTarget;
use crate::route::kind::stream::StreamAppend;
use crate::transform::Embedded;
use crate::transform::lang::Tables;

use super::{Http, Stream, Visitor};

/// The valid values of `keep`: from a second to a year.
const KEEP: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(8760 * 3600);

/// A mistake in the settings of a stream or a visitor.
struct Mistake {
    key: &'static str,
    message: String,
    hint: &'static str,
}

fn mistake(key: &'static str, message: impl Into<String>, hint: &'static str) -> Mistake {
    Mistake { key, message: message.into(), hint }
}

/// Fails with a mistake unless a condition holds.
fn require(holds: bool, key: &'static str, message: &str, hint: &'static str) -> Result<(), Mistake> {
    if holds { Ok(()) } else { Err(mistake(key, message, hint)) }
}

impl Http {
    /// Returns the paths of all streams and visitors. Those with a mistake are reported and left out.
    pub(crate) fn push(&self, add: &mut impl FnMut(&[&str], String, &str)) -> Push {
        let mut push = Push::default();
        for (name, stream) in &self.streams {
            if let Err(Mistake { key, message, hint }) = self.add_stream(&mut push, name, stream) {
                add(&["http", "streams", name, key], message, hint);
            }
        }
        for (name, visitor) in self.callers.iter().filter_map(|(name, caller)| Some((name, caller.visitor.as_ref()?))) {
            if let Err(Mistake { key, message, hint }) = self.add_visitor(&mut push, name, visitor) {
                add(&["http", "callers", name, "visitor", key], message, hint);
            }
        }
        push
    }

    fn add_stream(&self, push: &mut Push, name: &str, stream: &Stream) -> Result<(), Mistake> {
        let Stream { path, listener, callers, allow, keep, bytes, conversation_bytes, event_bytes } = stream;
        require(is_segment(name), "path", "the stream has an invalid name", "use letters, digits, `-`, `.` and `_`")?;
        let hint = "write a path with the segment `{key}`, such as `/chat/{key}/events`";
        require(is_path(path, 1), "path", "this is not the path of a stream", hint)?;
        require(!callers.is_empty(), "callers", "nobody may read the stream", "name callers of `http.callers`")?;
        if let Some(unknown) = callers.iter().find(|caller| !self.callers.contains_key(*caller)) {
            return Err(mistake("callers", format!("no caller `{unknown}`"), "add it to `http.callers`"));
        }
        let message = "users of several identity providers can have the same `sub`, and read each other's events";
        let hint = r#"put `$caller.name` into the keys, and write `allow: '$headers["path-key"] == "\($caller.name):\($caller.claims.sub)"'`"#;
        require(allow.is_some() || self.providers(callers).len() <= 1, "callers", message, hint)?;
        check_keep(keep.0)?;
        require(bytes > event_bytes, "bytes", "the stream has no room for its largest event", "raise `bytes`")?;
        let (message, hint) = ("a conversation has no room for the largest event", "raise `conversation_bytes`");
        require(conversation_bytes > event_bytes, "conversation_bytes", message, hint)?;
        let door = StreamDoor {
            name: name.into(),
            callers: callers.iter().map(|caller| Arc::from(caller.as_str())).collect(),
            allow: allow.as_deref().map(condition).transpose()?,
        };
        add(push, self.listener_of(listener)?, "path", path, Endpoint::Stream(Arc::new(door)))
    }

    /// Returns the issuers and introspection endpoints of callers. Each one has its own set of subjects.
    fn providers(&self, callers: &[String]) -> BTreeSet<&String> {
        let callers = callers.iter().filter_map(|name| self.callers.get(name));
        let issuers = callers.clone().filter_map(|caller| Some(&caller.jwt.as_ref()?.issuer));
        issuers.chain(callers.filter_map(|caller| Some(&caller.introspection.as_ref()?.url))).collect()
    }

    /// Returns the path of a stream as a browser sees it. A proxy can add a prefix, which the listener's `url` has.
    fn public_path(&self, stream: &Stream) -> String {
        let listener = self.listener_of(&stream.listener).ok().and_then(|name| self.listeners.get(name));
        let url = listener.and_then(|listener| Url::parse(listener.url.as_deref()?).ok());
        [url.as_ref().map_or("", |url| url.path().trim_end_matches('/')), &stream.path].concat()
    }

    fn add_visitor(&self, push: &mut Push, caller: &str, visitor: &Visitor) -> Result<(), Mistake> {
        let Visitor { path, listener, secrets: _, keep, starts, daily_bytes, client, cookie } = visitor;
        let listener = self.listener_of(listener)?;
        require(is_path(path, 0), "path", "this is not a fixed path", "write a path such as `/chat/start`")?;
        check_keep(keep.0)?;
        let hint = "write more than 0 for `messages` and `per`";
        require(starts.messages > 0 && !starts.per.0.is_zero(), "starts", "a rate with 0 is not valid", hint)?;
        require(daily_bytes.0 > REQUEST_BYTES, "daily_bytes", "no request fits", "write more than `1KiB`")?;
        push.limit_bytes(caller, daily_bytes.0);
        let readable = self.streams.values().filter(|stream| *cookie && stream.callers.iter().any(|it| it == caller));
        let cookie_paths = readable.map(|stream| self.public_path(stream)).collect();
        let start = Start { caller: caller.into(), rate: (*starts).into(), cookie_paths };
        add(push, listener, "path", path, Endpoint::Start(Arc::new(start)))?;
        let Some(path) = client else { return Ok(()) };
        require(is_path(path, 0), "client", "this is not a fixed path", "write a path such as `/chat/client.js`")?;
        add(push, listener, "client", path, Endpoint::Client)
    }

    /// Returns the named listener, or the only one.
    fn listener_of(&self, named: &Option<String>) -> Result<&str, Mistake> {
        let mut fitting = self.listeners.keys().filter(|name| named.as_ref().is_none_or(|named| named == *name));
        match (fitting.next(), fitting.next()) {
            (Some(only), None) => Ok(only),
            (None, _) => Err(mistake("listener", "there is no such HTTP listener", "add it to `http.listeners`")),
            (Some(_), Some(_)) => Err(mistake("listener", "there are several HTTP listeners", "write `listener:`")),
        }
    }

    /// Reports a route whose requests a stream or a visitor's path would take.
    fn hidden_route(push: &Push, plan: &Plan) -> Option<Diagnostic> {
        let door = plan.door()?;
        push.find(&door.listener, door.method.name(), &door.path)?;
        let message = format!("`{door}` is already a path of `http.streams` or of a visitor");
        let hidden = Diagnostic::error(codes::HTTP_PATH_SHARED, plan.file(), door.span.clone(), message);
        Some(hidden.hint("give the route a different path or method"))
    }

    fn unknown_stream(&self, StreamAppend { name, place: (file, span), .. }: &StreamAppend) -> Option<Diagnostic> {
        if self.streams.contains_key(name.as_str()) {
            return None;
        }
        let hint = match did_you_mean(name, self.streams.keys().map(String::as_str)) {
            Some(similar) => format!("write `{similar}`"),
            None => format!("add `{name}` to `http.streams` in `trunkline.yaml`"),
        };
        Some(Diagnostic::error(codes::HTTP_UNKNOWN, file, span.clone(), format!("no stream `{name}`")).hint(hint))
    }
}

impl Connector for Http {
    fn check(&self, plans: &[Arc<Plan>]) -> Vec<Diagnostic> {
        // The check of the settings has reported their mistakes.
        let push = self.push(&mut |_, _, _| {});
        let targets = plans.iter().flat_map(|plan| plan.external_targets()).filter_map(ExternalTarget::downcast);
        let unknown = targets.filter_map(|target| self.unknown_stream(target));
        unknown.chain(plans.iter().filter_map(|plan| Self::hidden_route(&push, plan))).collect()
    }

    fn driver(&self, _: &Path, target: &ExternalTarget) -> Option<Arc<dyn Driver>> {
        let StreamAppend { name, .. } = target.downcast()?;
        Some(Arc::new(StreamDriver::new(self.streams.get(name.as_str())?.retention(name))))
    }
}

fn add(push: &mut Push, listener: &str, key: &'static str, path: &str, endpoint: Endpoint) -> Result<(), Mistake> {
    require(push.add(listener, path, endpoint), key, "another stream or visitor has this path", "choose another path")
}

fn check_keep(keep: Duration) -> Result<(), Mistake> {
    require(KEEP.contains(&keep), "keep", "the time is out of range", "write a time from `1s` to `8760h`")
}

fn condition(source: &str) -> Result<Embedded, Mistake> {
    let written = Spanned { value: source.to_owned(), span: 0..source.len() };
    Embedded::compile(&SourceFile::new("allow", source), &written, &Tables::new()).map_err(|wrong| {
        let messages: Vec<_> = wrong.into_iter().map(|diagnostic| diagnostic.message).collect();
        mistake("allow", messages.join("; "), "write a condition such as `$caller.name == \"staff\"`")
    })
}

/// Whether a text is a path with this number of segments `{key}`.
fn is_path(path: &str, keys: usize) -> bool {
    let Some(segments) = path.strip_prefix('/') else { return false };
    let others = segments.split('/').filter(|segment| !is_segment(segment));
    others.eq(std::iter::repeat_n(StreamDoor::KEY_SEGMENT, keys))
}

fn is_segment(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
}
