//! A compiled route: immutable, with all names resolved, and ready to run.

mod admission;
pub(crate) mod batcher;
pub mod breaker;
pub mod door;
pub(crate) mod durability;
pub mod error_form;
mod finally;
pub mod order;
mod process;
pub(crate) mod source;

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use crate::contract::Contract;
use crate::diagnostic::SourceFile;
use crate::endpoint::BrokerAddress;
use crate::endpoint::topology::Topology;
use crate::message::{Limits, Text};
use crate::transform::{Entrance, Use};

use super::engine::profile::Profile;
use super::engine::reply_address::ReplyAddresses;
use super::engine::sequence::{Placed, Sequence};
use super::engine::target::Destination;
use super::recovery::retry::RetrySchedule;

use breaker::Breaker;
use door::Door;
use durability::Durability;
use error_form::ErrorForm;
use order::Order;
pub use process::Processed;
use source::ExternalSource;

/// A compiled route, for the runtime, `check` and `explain`.
pub struct Plan {
    /// The data that its runs need.
    pub(crate) profile: Profile,
    pub(crate) description: Option<String>,
    pub(crate) file: SourceFile,
    pub(crate) queue_span: Range<usize>,
    pub(crate) prefetch: u16,
    pub(crate) prefetch_bytes: Option<usize>,
    pub(crate) order: Order,
    pub(crate) door: Option<Door>,
    pub(crate) sources: Vec<ExternalSource>,
    pub(crate) steps: Sequence,
    /// The steps before a dead letter.
    pub(crate) finally: Sequence,
    pub(crate) reply: Option<Option<Arc<Contract>>>,
    pub(crate) error_form: Option<ErrorForm>,
    /// The property `type` of error replies.
    pub(crate) error_type: Option<Text>,
    pub(crate) retries: RetrySchedule,
    pub(crate) breaker: Option<Breaker>,
    pub(crate) endpoints: Vec<Destination>,
    /// The endpoints that every message needs.
    pub(crate) needed: Vec<Destination>,
    /// The ids of the steps with their own retries.
    pub(crate) own_retries: BTreeSet<String>,
    /// Expressions with their inputs and the expected results.
    pub(crate) uses: Vec<Use>,
    /// The places where a document must match a contract.
    pub(crate) entrances: Vec<Entrance>,
    pub(crate) topology: Topology,
    pub(crate) durability: Vec<Durability>,
    pub(crate) reads_body: bool,
    /// Whether the ids of requests depend on headers or on the routing key of the message.
    pub(crate) reads_envelope: bool,
    /// Whether a step saves the state after the sends.
    pub(crate) has_cursor: bool,
    pub(crate) version: Version,
}

/// Everything that a plan was compiled from. Plans with the same name and version behave identically.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Version {
    /// The route, its transforms, and the files of its contracts.
    pub files: Vec<SourceFile>,
    /// The limits of documents and mappings.
    pub limits: Limits,
    /// The addresses that the route and the settings allow for replies.
    pub reply_addresses: ReplyAddresses,
    /// The values and the rules of targets that the route takes from the settings.
    pub settings: Vec<String>,
}

impl Plan {
    /// Returns the route's name, which is its path below `routes/`.
    pub fn name(&self) -> &str {
        &self.profile.name
    }

    /// Returns the author's description of the route.
    pub fn description(&self) -> Option<&str> {
        self.description.as_deref()
    }

    /// Returns the route file.
    pub fn file(&self) -> &SourceFile {
        &self.file
    }

    /// Returns the queue that the route consumes.
    pub fn queue(&self) -> &Text {
        &self.profile.queue
    }

    /// Returns the largest number of unsettled messages.
    pub fn prefetch(&self) -> u16 {
        self.prefetch
    }

    /// Returns the most bytes of bodies that may be unsettled; `None` uses the settings.
    pub fn prefetch_bytes(&self) -> Option<usize> {
        self.prefetch_bytes
    }

    /// Returns the HTTP entrance of the route, if it has one.
    pub fn door(&self) -> Option<&Door> {
        self.door.as_ref()
    }

    /// Returns the order in which messages are processed.
    pub fn order(&self) -> &Order {
        &self.order
    }

    /// Returns the contract of the messages.
    pub fn accepts(&self) -> Option<&Arc<Contract>> {
        self.profile.accepts.as_ref()
    }

    /// Returns the contracts of the messages, as far as they are known: the one that the route accepts, or those that
    /// the first step can read.
    pub fn taken(&self) -> Vec<&Arc<Contract>> {
        self.profile.accepts.as_ref().map_or_else(|| self.steps.reads(), |contract| vec![contract])
    }

    /// Returns the steps.
    pub fn steps(&self) -> &Sequence {
        &self.steps
    }

    /// Returns every step of every branch, also those before a dead letter.
    pub fn all_steps(&self) -> Vec<&Placed> {
        [self.steps.all(), self.finally.all()].concat()
    }

    /// Returns whether the route replies, with the contract of the reply if it has one.
    pub fn reply(&self) -> Option<Option<&Arc<Contract>>> {
        self.reply.as_ref().map(Option::as_ref)
    }

    /// Returns the custom body of its error replies, if it has one.
    pub fn error_form(&self) -> Option<&ErrorForm> {
        self.error_form.as_ref()
    }

    /// Returns the addresses to which the route may reply.
    pub fn reply_addresses(&self) -> &ReplyAddresses {
        &self.profile.reply_addresses
    }

    /// Returns the retries after a transient failure.
    pub fn retries(&self) -> &RetrySchedule {
        &self.retries
    }

    /// Returns the settings of the circuit breakers; `None` if they are off.
    pub fn breaker(&self) -> Option<&Breaker> {
        self.breaker.as_ref()
    }

    /// Returns the endpoints that the route sends to or calls.
    pub fn endpoints(&self) -> &[Destination] {
        &self.endpoints
    }

    /// Returns the endpoints that every message needs. Empty if callers wait for replies, because they must learn that
    /// an endpoint fails.
    pub fn needed(&self) -> &[Destination] {
        &self.needed
    }

    /// Returns the exchanges, queues and bindings that the route needs.
    pub fn topology(&self) -> &Topology {
        &self.topology
    }

    /// Returns the queue through which groups, messages in sequence and timers return to the route. It is separate from
    /// the senders' queue, so that senders can fill only their own.
    pub fn internal_queue(&self) -> Option<&Text> {
        self.profile.internal.as_ref()
    }

    /// Returns the address of dead letters: the default exchange with the queue `<queue>.dlq`.
    pub fn dead_letter_address(&self) -> BrokerAddress {
        BrokerAddress { exchange: Text::new(), routing_key: dead_letter_queue(&self.profile.queue) }
    }

    /// Whether the route may read bodies.
    pub fn reads_body(&self) -> bool {
        self.reads_body
    }

    /// Returns the limits of documents and mappings.
    pub fn limits(&self) -> &Limits {
        &self.profile.limits
    }

    /// Returns everything that the plan was compiled from.
    pub fn version(&self) -> &Version {
        &self.version
    }

    /// Returns the expressions with their inputs and the expected results.
    pub fn uses(&self) -> &[Use] {
        &self.uses
    }

    /// Returns the places where a document must match a contract.
    pub fn entrances(&self) -> &[Entrance] {
        &self.entrances
    }
}

/// Returns the name of a queue's dead-letter queue.
pub(crate) fn dead_letter_queue(queue: &str) -> Text {
    Text::from(format!("{queue}.dlq"))
}

impl fmt::Debug for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Plan")
            .field("name", &self.profile.name)
            .field("queue", &self.profile.queue)
            .finish_non_exhaustive()
    }
}
