//! The targets of steps: compiled settings that return an address for each message.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::endpoint::{Address, BrokerAddress, ExternalOperation, SHORT_STRING};
use crate::message::{Failure, Kind, Message, Text, Value};

use super::expression::Expression;
use super::external::ExternalTarget;
use super::http::Operation;
use super::request::Request;
use super::run::Run;

/// The time that a system outside the broker has to accept a message.
const SEND_TIMEOUT: Duration = Duration::from_secs(30);

/// A compiled target.
#[derive(Debug)]
pub enum Target {
    /// The same broker address for every message.
    Fixed(BrokerAddress),
    /// A broker address whose routing key depends on the message.
    Computed {
        /// The exchange.
        exchange: Text,
        /// Returns the routing key.
        routing_key: Box<Expression>,
    },
    /// An operation of a system that speaks HTTP.
    Http(Arc<Operation>),
    /// An operation of any other system.
    External(ExternalTarget),
}

impl Target {
    /// Returns the address for a message.
    fn address(&self, run: &mut Run<'_>) -> Result<Address, Failure> {
        match self {
            Self::Fixed(address) => Ok(address.clone().into()),
            Self::Computed { exchange, routing_key } => match routing_key.one(run)? {
                Value::String(key) if key.len() <= SHORT_STRING => {
                    Ok(BrokerAddress { exchange: exchange.clone(), routing_key: key }.into())
                }
                Value::String(_) => Err(wrong("a text of more than 255 bytes")),
                other => Err(wrong(other.type_name())),
            },
            Self::Http(operation) => operation.address(run),
            Self::External(target) => target.address(run),
        }
    }

    /// Makes a request of a message. The id is the same in every attempt.
    pub(crate) fn request(
        &self,
        run: &mut Run<'_>,
        message: Message,
        id: &Text,
        timeout: Duration,
    ) -> Result<Request, Failure> {
        let to = self.address(run)?;
        self.request_to(to, run, message, id, timeout)
    }

    fn request_to(
        &self,
        to: Address,
        run: &mut Run<'_>,
        mut message: Message,
        id: &Text,
        timeout: Duration,
    ) -> Result<Request, Failure> {
        let mut operation = None;
        match self {
            Self::Fixed(_) | Self::Computed { .. } => {}
            Self::Http(http) => message = operation.insert(Arc::clone(http)).request(run, message)?,
            Self::External(target) => message = target.keys.request(run, message)?,
        }
        message.properties.message_id = Some(run.outgoing_id(id, operation.as_deref()));
        let once = to.outside().and_then(|to| run.once(id, to));
        let (asker, effects) = (run.identity(), run.progress().effects());
        Ok(Request { to, message, timeout, asker, operation, once, effects, known: None })
    }

    /// Sends the message after the last step, or a `mapped` one in its place. `before` are the targets that the step lists
    /// before this one.
    pub(crate) fn send(&self, run: &mut Run<'_>, mapped: Option<Message>, before: &[Self]) -> Result<(), Failure> {
        match (self.address(run)?, mapped) {
            (Address::Broker(address), None) => run.send(address),
            (Address::Broker(address), Some(message)) => run.send_message(address, message),
            (to, mapped) => {
                // One step can list the same operation several times, with different values.
                let name = self.to_string();
                let id = match before.iter().filter(|other| other.to_string() == name).count() {
                    0 => run.request_id(&name),
                    earlier => run.request_id(&format!("{name}\n{earlier}")),
                };
                let message = mapped.unwrap_or_else(|| run.message().clone());
                let mut request = self.request_to(to, run, message, &id, SEND_TIMEOUT)?;
                if let Some(once) = &mut request.once {
                    // The answer only counts as a confirm.
                    once.is_confidential = false;
                }
                run.send_request(request);
            }
        }
        Ok(())
    }

    /// Whether a request is repeated if its outcome is unknown.
    pub(crate) fn is_repeatable(&self) -> bool {
        match self {
            Self::Fixed(_) | Self::Computed { .. } => true,
            Self::Http(operation) => operation.is_repeatable,
            Self::External(target) => target.keys.is_repeatable(),
        }
    }

    /// Whether the target is an exchange or a queue.
    pub(crate) fn is_at_broker(&self) -> bool {
        matches!(self, Self::Fixed(_) | Self::Computed { .. })
    }

    /// Whether the ids of requests depend on headers or on the routing key of the message.
    pub(crate) fn reads_envelope(&self) -> bool {
        matches!(self, Self::Http(operation) if operation.reads_envelope())
    }

    /// Whether the target needs the document or other parts of the message.
    pub(crate) fn reads_body(&self) -> bool {
        !matches!(self, Self::Fixed(_))
    }
}

fn wrong(found: &str) -> Failure {
    let reason = format!("`routing_key_from` must return a text of at most 255 bytes, not {found}");
    Failure::permanent(Kind::Mapping, reason)
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fixed(BrokerAddress { exchange, routing_key }) => match exchange.is_empty() {
                true => write!(f, "queue {routing_key}"),
                false => write!(f, "exchange {exchange}, routing key {routing_key}"),
            },
            Self::Computed { exchange, routing_key } => match exchange.is_empty() {
                true => write!(f, "the queue named by {}", routing_key.source()),
                false => write!(f, "exchange {exchange}, the routing key from {}", routing_key.source()),
            },
            Self::Http(operation) => write!(f, "{} {}", operation.target, operation.name),
            Self::External(target) => write!(f, "{}, {}", target.operation, target.keys.describe()),
        }
    }
}

/// A place to which a route sends, as circuit breakers, graphs and test files know it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    /// An exchange or a queue.
    Broker {
        /// The exchange.
        exchange: Text,
        /// The routing key; `None` if it depends on the message.
        routing_key: Option<Text>,
    },
    /// An operation of a system that speaks HTTP.
    Http {
        /// The name of the target in the settings.
        target: Text,
        /// The operation as the route names it, such as `POST /orders/{id}`.
        operation: Text,
    },
    /// An operation of any other system.
    External(ExternalOperation),
}

impl Destination {
    /// Returns the destination of a target.
    pub fn of(target: &Target) -> Self {
        match target {
            Target::Fixed(BrokerAddress { exchange, routing_key }) => {
                Self::Broker { exchange: exchange.clone(), routing_key: Some(routing_key.clone()) }
            }
            Target::Computed { exchange, .. } => Self::Broker { exchange: exchange.clone(), routing_key: None },
            Target::Http(operation) => {
                Self::Http { target: operation.target.clone(), operation: operation.name.clone() }
            }
            Target::External(target) => Self::External(target.operation.clone()),
        }
    }

    /// Returns the exchange, and the routing key unless it depends on the message; `None` outside the broker.
    pub fn at_broker(&self) -> Option<(&Text, Option<&Text>)> {
        match self {
            Self::Broker { exchange, routing_key } => Some((exchange, routing_key.as_ref())),
            Self::Http { .. } | Self::External(_) => None,
        }
    }

    /// Returns the name of the queue, if it is the fixed receiver.
    pub fn queue(&self) -> Option<&Text> {
        self.at_broker().filter(|(exchange, _)| exchange.is_empty()).and_then(|(_, queue)| queue)
    }

    /// Whether messages to this address go to this destination.
    pub fn is_at(&self, to: &Address) -> bool {
        match (self, to) {
            (Self::Broker { exchange, routing_key }, Address::Broker(to)) => {
                *exchange == to.exchange && routing_key.as_ref().is_none_or(|key| *key == to.routing_key)
            }
            (Self::Http { target, operation }, Address::Http(to)) => (target, operation) == (&to.target, &to.operation),
            (Self::External(operation), Address::External(to)) => *operation == to.operation,
            _ => false,
        }
    }

    /// Whether it is one place, and not an exchange with any routing key.
    pub fn is_exact(&self) -> bool {
        !matches!(self, Self::Broker { routing_key: None, .. })
    }
}

/// The name of the queue; `exchange/routing key`; the exchange alone if the routing key depends on the message; or the
/// target and its operation.
impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker { exchange, routing_key } => match (exchange.as_str(), routing_key.as_deref()) {
                ("", Some(queue)) => f.write_str(queue),
                ("", None) => f.write_str("default exchange"),
                (exchange, Some("") | None) => f.write_str(exchange),
                (exchange, Some(key)) => write!(f, "{exchange}/{key}"),
            },
            Self::Http { target, operation } => write!(f, "{target} {operation}"),
            Self::External(operation) => operation.fmt(f),
        }
    }
}
