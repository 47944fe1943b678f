//! The seam for sources and targets outside the broker.
//!
//! A [`Driver`] sends the requests of routes to another system. A [`Pump`] takes items from another system, and puts them
//! into the queue of a route. The runtime adds everything that all kinds share: timeouts, circuit breakers, backoff,
//! locks, readiness and metrics.

use std::collections::HashMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use futures_util::FutureExt;

use crate::format::json;
use crate::message::{Message, Text, Value};

use super::store::Store;
use super::{BoxFuture, EndpointError, Refusal};

/// A system outside the broker.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub struct System {
    /// The kind of endpoint, such as `file`.
    pub kind: &'static str,
    /// The name by which routes refer to the system.
    pub name: Text,
}

/// An operation of a system as the route names it. Circuit breakers, metrics, graphs and test files use this name.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ExternalOperation {
    /// The system.
    pub system: System,
    /// The name of the operation; empty if the kind has only one.
    pub name: Text,
}

/// A request to a system outside the broker, without its body.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExternalRequest {
    /// The operation.
    pub operation: ExternalOperation,
    /// An object with the values for this message, such as the name of a file.
    pub arguments: Value,
    /// Whether a repeated request does no harm.
    pub is_repeatable: bool,
}

impl ExternalRequest {
    /// Returns the operation with its arguments, for people.
    pub(crate) fn line(&self) -> String {
        format!("{} {}", self.operation, json::compact(&self.arguments))
    }
}

impl Hash for ExternalRequest {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.operation.hash(state);
    }
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.name)
    }
}

impl fmt::Display for ExternalOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name.as_str() {
            "" => self.system.fmt(f),
            name => write!(f, "{} {name}", self.system),
        }
    }
}

/// The part that drivers and pumps have in common. Neither connects before its first use.
pub(crate) trait Link: Send + Sync + 'static {
    /// Returns a text that changes with the settings of the link. A reload keeps a link if this text is the same.
    fn identity(&self) -> String;

    /// Checks that the system can be used, and changes nothing.
    fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>>;
}

/// The connection to one target.
pub(crate) trait Driver: Link {
    /// Sends a request. Resolves with the reply when the system has confirmed it. The runtime drops the future after the
    /// timeout.
    ///
    /// A permanent refusal concerns only this message. A transient one also counts for the circuit breaker.
    fn exchange(
        &self,
        request: Arc<ExternalRequest>,
        message: Message,
        host: &Arc<dyn Host>,
    ) -> BoxFuture<'static, Result<Message, Refusal>>;
}

/// The running bus, as its drivers see it.
pub(crate) trait Host: Send + Sync {
    /// Returns the store, if the bus has one.
    fn store(&self) -> Option<Arc<dyn Store>>;

    /// Wakes the subscribers of a topic on all instances. Resolves when the broker has confirmed that, or cannot. In the
    /// latter case, the subscribers wake up later.
    fn wake<'a>(&'a self, topic: &'a str) -> BoxFuture<'a, ()>;
}

/// The source of one route.
pub(crate) trait Pump: Link {
    /// Moves items to the queue until the queue [stops](RouteQueue::stopping). An item is acknowledged at its origin only
    /// after the broker has confirmed it. After an error or a panic, the runtime calls this again.
    fn run<'a>(&'a self, queue: &'a dyn RouteQueue) -> BoxFuture<'a, Result<(), EndpointError>>;
}

/// The queue of a route, as its pump sees it.
pub(crate) trait RouteQueue: Send + Sync {
    /// Publishes a persistent message, and resolves when the broker has confirmed it. Messages are published in the order
    /// of the calls. If the queue is full, the future retries, and later messages may overtake this one.
    fn put(&self, message: Message) -> BoxFuture<'_, Result<(), PutError>>;

    /// Returns whether a message waits in the queue, or this instance processes one.
    fn is_busy(&self) -> BoxFuture<'_, Result<bool, EndpointError>>;

    /// Returns the position that the source has last saved in the store.
    fn position(&self) -> BoxFuture<'_, Result<Option<String>, EndpointError>>;

    /// Saves the position of the source. Resolves when it is durable.
    fn save_position(&self, position: String) -> BoxFuture<'_, Result<(), EndpointError>>;

    /// Returns the position that the last elected pump has left, if it has stopped in order.
    fn inherited(&self) -> Option<String>;

    /// Sets the position for the next elected pump. It needs no store, and is lost in a crash.
    fn bequeath(&self, position: String);

    /// Reports an event to the operator.
    fn report(&self, event: SourceEvent<'_>);

    /// Resolves when the pump must take no further items. It still waits for its confirms.
    fn stopping(&self) -> BoxFuture<'_, ()>;

    /// Whether [`Self::stopping`] has resolved.
    fn is_stopping(&self) -> bool {
        self.stopping().now_or_never().is_some()
    }
}

/// An event of a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SourceEvent<'a> {
    /// The source works.
    Up,
    /// An item can never become a message. The source has set it aside for the operator.
    Rejected { item: &'a str, reason: &'a str },
    /// The route has chosen to leave out some items.
    Skipped { item: &'a str, reason: &'a str },
}

/// The reason why a message is not in the queue of its route.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PutError {
    /// The broker never accepts this message, for example because it is too large.
    #[error("{0}")]
    Invalid(String),
    /// The broker has not confirmed the message. It may still have it.
    #[error("{0}")]
    Unavailable(String),
}

/// A pump with its place in the bus.
#[derive(Clone)]
pub(crate) struct RoutePump {
    /// The name of the route.
    pub(crate) route: String,
    /// The kind of the source.
    pub(crate) kind: &'static str,
    /// The queue that elects one instance, if only one may run the pump.
    pub(crate) lock: Option<Text>,
    pub(crate) pump: Arc<dyn Pump>,
}

/// The drivers and pumps that the routes of a project use.
#[derive(Default)]
pub(crate) struct Links {
    pub(crate) drivers: HashMap<System, Arc<dyn Driver>>,
    pub(crate) pumps: Vec<RoutePump>,
}
