//! The ports of a plan to the outside world. The runtime implements them with adapters, and tests with fakes.

pub mod fake;
pub mod signer;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::{Duration, SystemTime};

use crate::endpoint::store::{Change, Claim, Key, Name, Record, WhenFull};
use crate::endpoint::{Address, BoxFuture, BrokerAddress, FRAME_MAX, SendError};
use crate::message::{Class, Failure, Kind, Message, Properties, Stage, Text};

use signer::Signer;

/// Identifies a message to circuit breakers: it is the same in every attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Identity(pub u64);

impl Identity {
    /// The identity of a message that is sent under this `message_id`.
    pub fn of(message_id: Option<&Text>) -> Self {
        let mut hasher = DefaultHasher::new();
        message_id.map(Text::as_str).hash(&mut hasher);
        Self(hasher.finish())
    }
}

/// The part of a route that lets a message continue after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Handler {
    /// A `catch` matches the failure.
    Try,
    /// Enough other participants have replied.
    ScatterGather,
    /// A reply for the cache was not renewed or kept.
    Cache,
    /// A reply for duplicates was not kept.
    Idempotent,
    /// The steps after the last retry have failed, and the message still becomes a dead letter.
    Finally,
}

impl Handler {
    /// Returns the key in route files.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Try => "try",
            Self::ScatterGather => "scatter_gather",
            Self::Cache => "cache",
            Self::Idempotent => "idempotent",
            Self::Finally => "finally",
        }
    }
}

/// Everything that a step may need from outside. No step opens a socket, reads a clock or draws a random number itself.
pub trait Ports: Send + Sync {
    /// Publishes a message, and resolves when the broker has confirmed it. Messages are published in the order of the
    /// calls, so a step may keep the future and continue.
    fn publish(&self, to: &BrokerAddress, message: Message) -> BoxFuture<'static, Result<(), Failure>>;

    /// Returns a failure if a circuit breaker refuses messages to this address.
    fn refusal(&self, _to: &Address, _message: &Message) -> Option<Failure> {
        None
    }

    /// Returns a failure if a circuit breaker refuses the requests of the message `asker` to this address.
    fn call_refusal(&self, _to: &Address, _asker: Identity) -> Option<Failure> {
        None
    }

    /// Sends a request and waits for its reply. The port sets the reply address and the correlation id. `asker` is the
    /// message that causes the request.
    fn call(
        &self,
        to: &Address,
        request: Message,
        timeout: Duration,
        asker: Identity,
    ) -> BoxFuture<'static, Result<Message, Failure>>;

    /// Whether the bus has a store.
    fn has_store(&self) -> bool;

    /// Claims a key. If a message with this key is in progress, waits a little for its end.
    fn claim<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<Claim, Failure>>;

    /// Remembers a claimed key for this time, because its message is processed. Resolves when that is durable.
    fn complete<'a>(&'a self, key: &'a Key, keep: Duration) -> BoxFuture<'a, Result<(), Failure>>;

    /// Releases a claimed key.
    fn release(&self, key: &Key);

    /// Returns the record with this name, if there is one.
    fn load<'a>(&'a self, name: &'a Name) -> BoxFuture<'a, Result<Option<Record>, Failure>>;

    /// Applies all changes of records, or none and returns `false` if a record is not as expected. Resolves when they
    /// are durable. If the store had to be asked again, a success can look like a conflict.
    fn commit<'a>(&'a self, changes: &'a [Change], when_full: WhenFull) -> BoxFuture<'a, Result<bool, Failure>>;

    /// Reports that the sender of a request did not get its reply, or may not have got it.
    fn reply_lost(&self, request: &Properties, failure: &Failure);

    /// Reports that a step is retried immediately after a transient failure.
    fn retries(&self, failure: &Failure);

    /// Reports a failure after which the message continues. The properties are those of the original message, if the
    /// failure belongs to one.
    fn handled(&self, _by: Handler, _message: Option<&Properties>, _failure: &Failure) {}

    /// Waits for this time.
    fn wait(&self, time: Duration) -> BoxFuture<'static, ()>;

    /// Waits until the message may pass a rate-limited step. A step with keys has a name for each key.
    fn pass<'a>(&'a self, step: &'a str, every: Duration) -> BoxFuture<'a, ()>;

    /// Returns the current time.
    fn now(&self) -> SystemTime;

    /// Returns a new unique message id.
    fn new_id(&self) -> Text;

    /// Returns the signer for control headers of messages that return to a route.
    fn signer(&self) -> &Signer;

    /// Writes a log line for the route's author. The properties are those of the original message.
    fn log(&self, level: tracing::Level, properties: &Properties, text: &str);

    /// Returns the size of the largest frame that the broker accepts.
    fn frame_max(&self) -> usize {
        FRAME_MAX
    }
}

/// Converts a publisher's error into a failure of the message.
pub fn not_sent(error: &SendError) -> Failure {
    let (class, kind) = match error {
        // The queue may be missing only while its consumer restarts.
        SendError::Unroutable { .. } => (Class::Transient, Kind::Unroutable),
        SendError::Invalid(_) => (Class::Permanent, Kind::Limit),
        SendError::Forbidden(_) => (Class::Permanent, Kind::Permission),
        SendError::Nack | SendError::Overdue(_) => (Class::Transient, Kind::Nack),
        SendError::Unknown(_) => (Class::Transient, Kind::Connection),
    };
    Failure::new(class, Stage::Send, kind, error.to_string())
}

/// Returns the failure of a message that does not fit into the store. It waits, because others free room over time.
pub fn store_full(reason: &str) -> Failure {
    Failure::unavailable(Stage::Process, Kind::Store, format!("the store has no room: {reason}"))
}

/// Returns the failure of a request without a reply.
pub fn not_answered(timeout: Duration) -> Failure {
    let reason = format!("no answer within {timeout:?}");
    Failure::new(Class::Transient, Stage::Process, Kind::Timeout, reason)
}
