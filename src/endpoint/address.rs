//! Addresses of the broker, and of systems outside it.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::message::{Class, Failure, Kind, Message, Stage, Text};

use super::{BoxFuture, EndpointError, ExternalRequest};

/// A publishing address in AMQP 0-9-1: an exchange (`""` is the default exchange) and a routing key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BrokerAddress {
    /// The name of the exchange.
    pub exchange: Text,
    /// The routing key. For the default exchange, it is the name of a queue.
    pub routing_key: Text,
}

impl BrokerAddress {
    /// Returns the address of a queue.
    pub fn queue(name: impl Into<Text>) -> Self {
        Self { exchange: Text::new(), routing_key: name.into() }
    }
}

/// The place to which a step sends a message. Retries, dead letters and replies only go to a [`BrokerAddress`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Address {
    /// An exchange or a queue.
    Broker(BrokerAddress),
    /// An operation of a system that speaks HTTP.
    Http(Arc<HttpRequest>),
    /// An operation of any other system.
    External(Arc<ExternalRequest>),
}

impl Address {
    /// Returns the request, unless it goes to the broker.
    pub(crate) fn outside(&self) -> Option<&dyn OutsideRequest> {
        match self {
            Self::Broker(_) => None,
            Self::Http(request) => Some(&**request),
            Self::External(request) => Some(&**request),
        }
    }
}

/// A request to a system outside the broker, of any kind.
pub(crate) trait OutsideRequest: Sync {
    /// Returns the name of the system.
    fn system(&self) -> String;

    /// Returns the system with the operation.
    fn operation(&self) -> String;

    /// Returns the system, the action and the thing that it acts on.
    fn resource(&self) -> [&str; 3];

    /// Whether a repeated request does no harm.
    fn is_repeatable(&self) -> bool;
}

impl OutsideRequest for HttpRequest {
    fn system(&self) -> String {
        self.target.to_string()
    }

    fn operation(&self) -> String {
        self.to_string()
    }

    fn resource(&self) -> [&str; 3] {
        [&self.target, &self.method, self.path.as_str().split('?').next().unwrap_or_default()]
    }

    fn is_repeatable(&self) -> bool {
        self.is_repeatable
    }
}

impl OutsideRequest for ExternalRequest {
    fn system(&self) -> String {
        self.operation.system.to_string()
    }

    fn operation(&self) -> String {
        self.operation.to_string()
    }

    fn resource(&self) -> [&str; 3] {
        [&self.operation.system.name, self.operation.system.kind, &self.operation.name]
    }

    fn is_repeatable(&self) -> bool {
        self.is_repeatable
    }
}

impl From<BrokerAddress> for Address {
    fn from(address: BrokerAddress) -> Self {
        Self::Broker(address)
    }
}

/// An HTTP request without its body.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HttpRequest {
    /// The name of the target in the settings.
    pub target: Text,
    /// The operation as the route names it, such as `POST /orders/{id}`. Circuit breakers and metrics use this name.
    pub operation: Text,
    /// The method.
    pub method: Text,
    /// The encoded path with its query.
    pub path: Text,
    /// Whether the path is a link from the target or from a message: a complete URL, a path from the root of its host, or a path
    /// from the URL of the target that begins with `./`.
    pub is_link: bool,
    /// The headers, in addition to those of the target.
    pub headers: Vec<(Text, Text)>,
    /// The header in which the target expects the id of the request.
    pub id_header: Option<Text>,
    /// Whether a repeated request does no harm.
    pub is_repeatable: bool,
    /// Whether the body is an envelope that the bus has written, to which the target's header elements are added.
    pub is_soap: bool,
    /// The statuses which show that the target is unavailable for all messages.
    pub pause_on: Vec<u16>,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker(BrokerAddress { exchange, routing_key }) => write!(f, "{exchange}/{routing_key}"),
            Self::Http(request) => request.fmt(f),
            Self::External(request) => request.operation.fmt(f),
        }
    }
}

impl fmt::Display for HttpRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.target, self.operation)
    }
}

/// The header of an answer with its HTTP status.
pub const STATUS: &str = "status";

/// The connections to systems outside the broker.
pub trait Connector: Send + Sync + 'static {
    /// Sends a request, and returns the complete answer, whatever its status is. The header [`STATUS`] has the status.
    fn exchange(
        &self,
        to: &Arc<HttpRequest>,
        message: Message,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Message, Refusal>>;

    /// Connects to a target, and logs in if it needs a token.
    fn probe<'a>(&'a self, target: &'a str) -> BoxFuture<'a, Result<(), EndpointError>>;
}

/// The reason why a system gave no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Whether a retry can help.
    pub class: Class,
    /// The type of the failure.
    pub kind: Kind,
    /// A description of the problem in one sentence.
    pub reason: String,
}

impl From<Refusal> for Failure {
    fn from(Refusal { class, kind, reason }: Refusal) -> Self {
        Self::new(class, Stage::Process, kind, reason)
    }
}

impl Refusal {
    /// Returns the refusal of a request that was not sent.
    pub fn not_sent(to: &HttpRequest, reason: &str) -> Self {
        Self::unreached(to, reason)
    }

    /// Returns the refusal of a request that the target may have processed. It is transient if a repetition does no harm.
    pub fn not_answered(to: &HttpRequest, reason: &str) -> Self {
        Self::unanswered(to, reason)
    }

    /// Whether the system works, and only refuses this message.
    pub(crate) fn is_about_message(&self) -> bool {
        self.class == Class::Permanent && self.kind != Kind::Unknown
    }

    /// Returns [`Self::not_sent`] for any kind of request.
    pub(crate) fn unreached(to: &dyn OutsideRequest, reason: &str) -> Self {
        let reason = format!("{} cannot be reached: {reason}", to.system());
        Self { class: Class::Transient, kind: Kind::Participant, reason }
    }

    /// Returns [`Self::not_answered`] for any kind of request.
    pub(crate) fn unanswered(to: &dyn OutsideRequest, reason: &str) -> Self {
        let (system, operation) = (to.system(), to.operation());
        if to.is_repeatable() {
            let reason = format!("{system} did not answer: {reason}");
            return Self { class: Class::Transient, kind: Kind::Timeout, reason };
        }
        let reason = format!(
            "`{operation}` may have been processed, because the answer is missing: {reason}. Check {system}, and replay \
             the message if it was not"
        );
        Self { class: Class::Permanent, kind: Kind::Unknown, reason }
    }
}
