//! The traits that each broker adapter implements, and their data types.
//!
//! An [`Adapter`] supports one kind of broker. A [`Session`] is one live connection to it. If the connection is lost,
//! everything that the session has returned is lost too, and the caller opens a new session. There is no hidden
//! recovery.

mod address;
pub mod declaration;
pub(crate) mod external;
pub mod found;
pub mod settings;
pub mod store;
pub mod topology;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use crate::message::{Message, Text};

pub(crate) use address::OutsideRequest;
pub use address::{Address, BrokerAddress, Connector, HttpRequest, Refusal, STATUS};
pub use external::{ExternalOperation, ExternalRequest, System};

use found::Found;
use topology::{Binding, Topology, Undeclared};

/// The time that a broker has to declare one exchange, queue or binding.
pub const DECLARE_TIMEOUT: Duration = Duration::from_secs(10);

/// The largest frame in the default configuration of RabbitMQ, in bytes. All headers and properties of a message must
/// fit into one frame.
pub const FRAME_MAX: usize = 128 << 10;

/// The longest exchange name and routing key of AMQP 0-9-1, in bytes.
pub(crate) const SHORT_STRING: usize = 255;

/// A future that the method of a trait object can return.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// An adapter for one kind of broker.
pub trait Adapter: Send + Sync + 'static {
    /// Returns the name for logs and probes: `amqp` or `embedded`.
    fn name(&self) -> &'static str;

    /// Returns the secrets for the signature of messages that the bus sends to itself through this broker. The first
    /// secret signs. All secrets are accepted in a verification.
    fn secrets(&self) -> Vec<String>;

    /// Returns the live session, or opens a new one. Fails within a bounded time.
    fn open(&self) -> BoxFuture<'_, Result<Arc<dyn Session>, EndpointError>>;
}

/// One live connection to a broker.
pub trait Session: Send + Sync {
    /// Declares the topology, or verifies the parts that another program declares. Idempotent. Fails only if the
    /// session is lost.
    ///
    /// An existing queue or exchange with other properties is used as it is if [`Found::obstacle`] allows it. If the
    /// broker refuses a part, or does not respond within `patience`, the other parts are still declared. The result
    /// lists the parts that failed.
    fn declare_each<'a>(
        &'a self,
        topology: &'a Topology,
        patience: Duration,
    ) -> BoxFuture<'a, Result<Vec<Undeclared>, EndpointError>>;

    /// Declares a topology. Fails if any part cannot be declared.
    fn declare<'a>(&'a self, topology: &'a Topology) -> BoxFuture<'a, Result<(), EndpointError>> {
        Box::pin(async move {
            match self.declare_each(topology, DECLARE_TIMEOUT).await?.into_iter().next() {
                Some(undeclared) => Err(undeclared.error),
                None => Ok(()),
            }
        })
    }

    /// Sets the exchanges that later declarations create as not durable. A broker that keeps nothing ignores this.
    fn set_transient_exchanges(&self, _names: &[Text]) {}

    /// Returns the properties of a declared queue if they differ from its declaration.
    fn found(&self, queue: &str) -> Option<Found>;

    /// Removes bindings. Bindings that do not exist are ignored.
    fn unbind<'a>(&'a self, bindings: &'a [Binding]) -> BoxFuture<'a, Result<(), EndpointError>>;

    /// Counts the messages and consumers of each queue. Returns `None` for a queue that does not exist or does not
    /// respond.
    fn count<'a>(&'a self, queues: &'a [Text]) -> BoxFuture<'a, Result<Vec<Option<Count>>, EndpointError>>;

    /// Starts to consume a queue, with manual acknowledgement.
    fn source<'a>(&'a self, queue: &'a str, prefetch: u16) -> BoxFuture<'a, Result<Box<dyn Source>, EndpointError>>;

    /// Opens a separate publishing channel, so that a slow or failing publisher does not block the others.
    fn sink(&self) -> BoxFuture<'_, Result<Arc<dyn Sink>, EndpointError>>;

    /// Creates a private queue for the replies to the requests of this session.
    fn replies(&self) -> BoxFuture<'_, Result<Box<dyn Replies>, EndpointError>>;

    /// Returns the reason (an alarm) if the broker currently accepts no messages.
    fn blocked(&self) -> Option<String>;

    /// Closes the session after all written data has reached the broker.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// The number of messages and consumers of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    /// The messages that are ready for delivery.
    pub messages: u32,
    /// The consumers of all programs.
    pub consumers: u32,
}

/// The identifier of a delivery within its source. It increases with each delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tag(pub u64);

/// A message that a queue has delivered. If it is not settled when its source ends, the broker redelivers it.
#[derive(Clone, Debug)]
pub struct Delivery {
    /// The tag for the settlement.
    pub tag: Tag,
    /// Whether the broker has delivered the message before.
    pub redelivered: bool,
    /// The address to which the message was published.
    pub address: BrokerAddress,
    /// The message.
    pub message: Message,
}

/// An acknowledgement or a rejection of deliveries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Settlement {
    /// Acknowledges this delivery and all unsettled deliveries before it (AMQP's `multiple`).
    AckThrough(Tag),
    /// Acknowledges only this delivery.
    Ack(Tag),
    /// Returns the delivery to its queue, so that it is redelivered.
    Requeue(Tag),
}

/// A consumer of one queue.
pub trait Source: Send {
    /// Waits for at least one delivery, and returns those that have arrived, at most `max`. Safe to cancel.
    ///
    /// After [`Source::stop`], it returns the prefetched deliveries, and then always an empty list.
    fn receive(&mut self, max: usize) -> BoxFuture<'_, Result<Vec<Delivery>, EndpointError>>;

    /// Sets the number of unacknowledged messages that the broker may send. Messages that the broker has already sent
    /// arrive first.
    fn prefetch(&mut self, messages: u16) -> BoxFuture<'_, Result<(), EndpointError>>;

    /// Settles a delivery of this source.
    fn settle(&mut self, settlement: Settlement) -> BoxFuture<'_, Result<(), EndpointError>>;

    /// Cancels the consumer, so that the broker sends no more deliveries.
    fn stop(&mut self) -> BoxFuture<'_, Result<(), EndpointError>>;

    /// Closes the source. Resolves when the broker has taken back all unsettled deliveries. The next consumer of the
    /// queue receives them first.
    fn close(&mut self) -> BoxFuture<'_, Result<(), EndpointError>>;
}

/// A publisher with its own channel.
pub trait Sink: Send + Sync {
    /// Publishes a mandatory message. Resolves when the broker has confirmed it. Messages are published in the order of
    /// the calls; the future only waits for the confirm. If the future is dropped earlier, the message may or may not
    /// have been sent.
    fn send(&self, to: &BrokerAddress, message: Message) -> BoxFuture<'static, Result<(), SendError>>;

    /// Returns the size of the largest frame that the broker accepts.
    fn frame_max(&self) -> usize;
}

/// A private queue for replies.
pub trait Replies: Send {
    /// Returns the address for the property `reply_to` of requests.
    fn address(&self) -> &str;

    /// Waits for the next reply. Safe to cancel.
    fn receive(&mut self) -> BoxFuture<'_, Result<Message, EndpointError>>;
}

/// The reason why the broker did not accept a message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The message was returned: no queue is bound for the exchange and the routing key, or the exchange does not
    /// exist.
    #[error("{} ({reason})", unroutable(exchange, routing_key))]
    Unroutable {
        /// The exchange.
        exchange: String,
        /// The routing key.
        routing_key: String,
        /// The explanation of the broker.
        reason: String,
    },
    /// The broker refused the message, for example because a queue is full.
    #[error("the broker refused the message (basic.nack)")]
    Nack,
    /// The queue did not confirm in time, although the connection works. It may still accept the message later.
    #[error("no confirm within {0:?}: the queue does not respond, and may still accept the message later")]
    Overdue(Duration),
    /// The user of the bus has no permission to publish to this address.
    #[error("the broker does not allow the message: {0}")]
    Forbidden(String),
    /// The message cannot be encoded: a property is too long, or the headers exceed the frame size.
    #[error("the message cannot be published: {0}")]
    Invalid(String),
    /// The connection was lost before the confirm. The message may or may not have arrived.
    #[error("the broker did not confirm: {0}")]
    Unknown(String),
}

/// The reason why a session, or a part of it, can no longer be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EndpointError {
    /// A retry can help: the connection was refused or lost, or an operation timed out.
    #[error("{0}")]
    Unavailable(String),
    /// A retry does not help until the operator changes something: access is refused, or a queue exists with other
    /// properties.
    #[error("{0}")]
    Refused(String),
}

fn unroutable(exchange: &str, routing_key: &str) -> String {
    if exchange.is_empty() {
        format!("there is no queue `{routing_key}`")
    } else {
        format!("no queue is bound to exchange `{exchange}` for routing key `{routing_key}`")
    }
}

/// Returns the message about an exchange that exists with another type.
pub fn of_other_type(exchange: &str, theirs: &str, ours: &str) -> String {
    format!(
        "exchange `{exchange}` exists with type `{theirs}`, but the route needs type `{ours}`. Write the existing \
         type as `kind` in the route, or delete the exchange"
    )
}
