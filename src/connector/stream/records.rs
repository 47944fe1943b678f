//! The records of a conversation. Their names and values are part of the format of the store.
//!
//! | record | space | key | value |
//! | --- | --- | --- | --- |
//! | head | `stream/NAME` | the key | the id of the last event, a line break, and the bytes of the events by expiry |
//! | event | `stream-event/NAME` | the key and the id | the type, a line break, and the data |
//! | marker | `stream-marker/NAME` | a digest of the key and the request's id | nothing |

use std::collections::BTreeMap;
use std::fmt;
use std::time::SystemTime;

use bytes::Bytes;

use crate::endpoint::store::{Name, Record, Store, StoreError};
use crate::message::Text;
use crate::route::identity::digest_of;

/// The events of one key in a stream.
#[derive(Clone, Debug)]
pub(crate) struct Conversation {
    pub(crate) stream: Text,
    pub(crate) key: Text,
}

/// The id of an event, written as `EPOCH-NUMBER`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EventId {
    /// A random number that changes when a conversation expires and begins again.
    pub(super) epoch: u64,
    /// The position in the conversation, from 1. The id with 0 is the cursor before the first event.
    pub(super) number: u64,
}

/// The state of a conversation.
pub(super) struct Head {
    pub(super) last: EventId,
    /// The bytes of its events, by the end of the period in which they expire, in milliseconds since 1970.
    pub(super) bytes: BTreeMap<u64, u64>,
}

/// The content of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Event {
    pub(crate) kind: Bytes,
    /// One line of JSON.
    pub(crate) data: Bytes,
}

impl Conversation {
    /// Returns the topic of the wake-ups. The name of a stream has no slash.
    pub(crate) fn topic(&self) -> String {
        format!("{}/{}", self.stream, self.key)
    }

    pub(super) fn head(&self) -> Name {
        Name { space: format!("stream/{}", self.stream).into(), key: self.key.clone() }
    }

    pub(super) fn event(&self, id: EventId) -> Name {
        Name { space: format!("stream-event/{}", self.stream).into(), key: format!("{}/{id}", self.key).into() }
    }

    /// Returns the name of the record that shows that the event of a request is stored.
    pub(super) fn marker(&self, request: &str) -> Name {
        Name { space: format!("stream-marker/{}", self.stream).into(), key: digest_of([&self.key, request]).into() }
    }
}

impl EventId {
    /// Returns the cursor before the first event of a new conversation.
    pub(super) fn random() -> Self {
        Self { epoch: fastrand::u64(..), number: 0 }
    }

    pub(super) fn parse(text: &[u8]) -> Option<Self> {
        let (epoch, number) = str::from_utf8(text).ok()?.split_once('-')?;
        Some(Self { epoch: u64::from_str_radix(epoch, 16).ok()?, number: number.parse().ok()? })
    }

    pub(super) fn next(self) -> Self {
        Self { number: self.number.saturating_add(1), ..self }
    }
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}-{}", self.epoch, self.number)
    }
}

impl Head {
    pub(super) fn encode(&self) -> Bytes {
        format!("{}\n{}", self.last, serde_json::json!(self.bytes)).into()
    }

    pub(super) fn decode(record: &[u8]) -> Option<Self> {
        let mut lines = record.split(|byte| *byte == b'\n');
        let last = EventId::parse(lines.next()?)?;
        Some(Self { last, bytes: lines.next().and_then(|line| serde_json::from_slice(line).ok()).unwrap_or_default() })
    }
}

impl Event {
    pub(super) fn encode(&self) -> Bytes {
        [&self.kind, &b"\n"[..], &self.data].concat().into()
    }

    pub(super) fn decode(record: &Bytes) -> Option<Self> {
        let end = record.iter().position(|byte| *byte == b'\n')?;
        Some(Self { kind: record.slice(..end), data: record.slice(end + 1..) })
    }
}

/// Returns a record unless it is missing or has expired.
pub(super) async fn load(store: &dyn Store, name: &Name) -> Result<Option<Record>, StoreError> {
    store.load(name, SystemTime::now()).await
}
