//! The request for a stream: decides whether the caller may read the conversation, and opens the response.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::StreamExt;
use http::StatusCode;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue};
use serde_json::Value as Json;
use tokio_util::sync::CancellationToken;
use trunkline_http::callers::{Caller, Denied};
use trunkline_http::server::{Peer, Request, Response};

use crate::connector::stream::{Conversation, Reader};
use crate::gateway::answer::{problem, with};
use crate::gateway::callers::{Identified, identify};
use crate::gateway::entrance::{deny, url};
use crate::gateway::{Door, Now, sender};
use crate::message::{Limits, Text, Value};
use crate::route::engine::http::PATH_PREFIX;
use crate::route::kind::stream::LONGEST_KEY;
use crate::telemetry::http::Access;
use crate::telemetry::stream::ReaderMetrics;
use crate::transform::{Embedded, VARIABLES};

use super::feed::{self, Feed};
use super::{KEY, visitors};

/// The header with the id of the last event that the client has.
const LAST_EVENT_ID: &str = "last-event-id";
/// The time after which a reader proves its permission again, even if its token has no expiry. It may be revoked.
const LONGEST_LIFETIME: Duration = Duration::from_secs(3600);

/// The entrance of a stream.
pub(crate) struct StreamDoor {
    pub(crate) name: Text,
    pub(crate) callers: Vec<Arc<str>>,
    /// Decides whether a caller may read a conversation.
    pub(crate) allow: Option<Embedded>,
}

impl StreamDoor {
    /// The segment of the path that is the key of a conversation.
    pub(crate) const KEY_SEGMENT: &str = "{key}";

    /// Answers the request for the conversation with this key.
    pub(super) async fn answer(
        &self,
        door: &Door,
        now: &Now,
        request: &mut Request,
        key: Vec<u8>,
        access: &mut Access,
    ) -> Response {
        let Some(key) = String::from_utf8(key).ok().filter(|key| key.len() <= LONGEST_KEY) else {
            return problem(StatusCode::NOT_FOUND, "No conversation can have this key");
        };
        visitors::accept_cookie(&mut request.head.headers);
        let Request { head, peer, .. } = &*request;
        let caller = match identify(now, Some(&self.callers), head, peer, &url(door, now, head), Some(&[])).await {
            Identified::Caller(caller) => caller,
            Identified::Denied(Denied::Unavailable(reason)) => return postponed(&reason, access),
            Identified::Denied(denied) => return deny(denied, access),
            Identified::NeedsBody => return deny(Denied::Unidentified("no proof".to_owned()), access),
        };
        access.caller = Some(Arc::clone(&caller.name));
        if !self.may_read(&caller, peer, &key) {
            return problem(StatusCode::FORBIDDEN, "The caller may not read this conversation");
        }
        let Some(store) = door.shared.store.clone() else {
            return postponed("the bus has started without a store", access);
        };
        let Some(permit) = request.permit_stream() else {
            return postponed("the limit `streams` or `streams_per_address` is reached", access);
        };
        let conversation = Conversation { stream: self.name.clone(), key: key.into() };
        let last = head.headers.get(LAST_EVENT_ID).map(HeaderValue::as_bytes).filter(|id| !id.is_empty());
        let feed = Feed {
            subscription: door.shared.inlet.subscribe(&conversation.topic()),
            reader: Reader::new(store, conversation, last),
            metrics: ReaderMetrics::open(&self.name),
        };
        let end = end_of_permission(lifetime(&caller), now.replaced.clone());
        as_events(permit.respond(feed.chunks().take_until(end)))
    }

    fn may_read(&self, caller: &Caller, peer: &Peer, key: &str) -> bool {
        let is_own = caller.claims.get("sub").is_some_and(|subject| subject == key);
        let has_token = caller.claims.as_object().is_some_and(|claims| !claims.is_empty());
        match &self.allow {
            _ if caller.visitor().is_some() && !is_own => false,
            Some(allow) => allows(allow, sender::value_of(caller, peer), key),
            None => is_own || !has_token,
        }
    }
}

/// Evaluates `allow`. An expression that fails is a refusal.
fn allows(allow: &Embedded, caller: Value, key: &str) -> bool {
    let variables = VARIABLES.map(|name| match name {
        "caller" => caller.clone(),
        "headers" => [(Text::from([PATH_PREFIX, KEY].concat()), Value::from(key))].into_iter().collect(),
        _ => Value::Null,
    });
    matches!(allow.only(&Value::Null, &variables, &Limits::default()), Ok(Ok(Value::Bool(true))))
}

/// Returns the time for which a stream of this caller stays open. It ends when the token expires, or earlier.
fn lifetime(caller: &Caller) -> Duration {
    let expiry = caller.claims.get("exp").and_then(Json::as_f64).and_then(|exp| Duration::try_from_secs_f64(exp).ok());
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    expiry.map_or(LONGEST_LIFETIME, |expiry| expiry.saturating_sub(now).min(LONGEST_LIFETIME))
}

/// Waits until the caller must prove its permission again: the stream has expired, or the settings were reloaded.
async fn end_of_permission(lifetime: Duration, replaced: CancellationToken) {
    replaced.run_until_cancelled(tokio::time::sleep(lifetime)).await;
}

/// Asks the client to connect again later. `EventSource` would give up after any other status than 200.
fn postponed(reason: &str, access: &mut Access) -> Response {
    access.failed = Some(reason.to_owned());
    as_events(with(StatusCode::OK, None, feed::retry(feed::LONG_PAUSE)))
}

fn as_events(mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Without this, nginx holds events back until its buffer is full.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    response
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::diagnostic::SourceFile;
    use crate::diagnostic::yaml::Spanned;
    use crate::transform::lang::Tables;

    use super::*;

    #[test]
    fn stream_ends_with_its_token_or_after_an_hour() {
        for (claims, expected) in [
            (json!({ "sub": "ada" }), LONGEST_LIFETIME),
            (json!({ "exp": 1e12 }), LONGEST_LIFETIME),
            (json!({ "exp": 1 }), Duration::ZERO),
        ] {
            let caller = Caller { name: "users".into(), roles: Vec::new(), claims, delivery_id: None };
            assert_eq!(lifetime(&caller), expected, "{caller:?}");
        }
    }

    #[test]
    fn key_with_the_name_of_the_caller_separates_equal_subjects() {
        let source = r#"$headers["path-key"] == "\($caller.name):\($caller.claims.sub)""#;
        let written = Spanned { value: source.to_owned(), span: 0..source.len() };
        let allow = Embedded::compile(&SourceFile::new("allow", source), &written, &Tables::new()).ok();
        let stream = StreamDoor { name: "chat".into(), callers: Vec::new(), allow };
        let peer = Peer { address: [127, 0, 0, 1].into(), is_secure: false, certificate_names: Arc::default() };
        let caller =
            Caller { name: "shop".into(), roles: Vec::new(), claims: json!({ "sub": "1" }), delivery_id: None };
        assert_eq!(["shop:1", "partner:1", "1"].map(|key| stream.may_read(&caller, &peer, key)), [true, false, false]);
    }

    #[test]
    fn user_with_a_token_reads_only_their_own_key_by_default() {
        let stream = StreamDoor { name: "chat".into(), callers: Vec::new(), allow: None };
        let peer = Peer { address: [127, 0, 0, 1].into(), is_secure: false, certificate_names: Arc::default() };
        for (claims, may_read) in [
            (json!({ "iss": "login", "sub": "ada" }), true),
            (json!({ "iss": "login", "sub": "bob" }), false),
            (json!({ "iss": "login" }), false),
            (json!({}), true),
        ] {
            let caller = Caller { name: "users".into(), roles: Vec::new(), claims, delivery_id: None };
            assert_eq!(stream.may_read(&caller, &peer, "ada"), may_read, "{caller:?}");
        }
    }
}
