//! Streams and visitors: the settings of the paths that the gateway serves without a route.

use std::time::Duration as Time;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::config::units::{Duration, Size};
use crate::connector::stream::Retention;

use super::Rate;

const MINUTE: Time = Time::from_secs(60);
const HOUR: Time = Time::from_secs(3600);
const DAY: Time = Time::from_secs(24 * 3600);

/// A stream: events that routes send, and that clients read as server-sent events. It needs the store.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Stream {
    /// The path at which clients read a conversation. It has the segment `{key}`, such as `/chat/{key}/events`.
    pub path: String,
    /// The listener. It can be omitted if there is only one.
    pub listener: Option<String>,
    /// The callers that may read. A visitor reads only the key that is their id. Without `allow`, another caller with a
    /// token reads only the key that is its claim `sub`, and a caller without a token reads all keys. Callers of several
    /// identity providers need `allow`.
    pub callers: Vec<String>,
    /// A jq expression that must return `true` for a reader. It has `$caller`, and the key as `$headers["path-key"]`.
    /// It cannot open other conversations to a visitor.
    pub allow: Option<String>,
    /// The time for which an event is kept.
    pub keep: Duration,
    /// The room of all conversations in the store. An event takes about 400 bytes more than its data. At the limit,
    /// new events fail transiently.
    pub bytes: Size,
    /// The room of one conversation, for its events within `keep`. At the limit, its new events fail permanently.
    pub conversation_bytes: Size,
    /// The size of the largest event.
    pub event_bytes: Size,
}

/// Anonymous visitors of a web page. Each one gets a signed token whose claim `sub` is a random id.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Visitor {
    /// The path at which a `POST` creates a visitor, such as `/chat/start`.
    pub path: String,
    /// The listener. It can be omitted if there is only one.
    pub listener: Option<String>,
    /// The secrets of the tokens, with at least 16 bytes each. The first one signs. List two during a rotation.
    pub secrets: Vec<String>,
    /// The time after which a token expires.
    pub keep: Duration,
    /// The number of visitors that one address may create.
    pub starts: Rate,
    /// The bytes that all visitors of one address may send in a day. A request counts 1 KiB more than its body.
    pub daily_bytes: Size,
    /// The path at which the bus serves its chat client, such as `/chat/client.js`.
    pub client: Option<String>,
    /// Whether a visitor also gets the token as a cookie, for `EventSource`. Only streams accept the cookie.
    pub cookie: bool,
}

impl Default for Stream {
    fn default() -> Self {
        Self {
            path: String::new(),
            listener: None,
            callers: Vec::new(),
            allow: None,
            keep: Duration(DAY),
            bytes: Size(256 << 20),
            conversation_bytes: Size(1 << 20),
            event_bytes: Size(64 << 10),
        }
    }
}

impl Default for Visitor {
    fn default() -> Self {
        Self {
            path: String::new(),
            listener: None,
            secrets: Vec::new(),
            keep: Duration(DAY),
            starts: Rate { messages: 60, per: Duration(HOUR) },
            daily_bytes: Size(8 << 20),
            client: None,
            cookie: false,
        }
    }
}

impl Stream {
    pub(super) fn retention(&self, name: &str) -> Retention {
        let [bytes, conversation_bytes] =
            [self.bytes.0, self.conversation_bytes.0].map(|bytes| u64::try_from(bytes).unwrap_or(u64::MAX));
        Retention { stream: name.into(), keep: self.keep.0, bytes, conversation_bytes, event_bytes: self.event_bytes.0 }
    }
}

impl Visitor {
    /// The rate of each visitor of a caller without `rate`.
    pub(super) const RATE: Rate = Rate { messages: 30, per: Duration(MINUTE) };
}

hides_secrets!(Visitor);
