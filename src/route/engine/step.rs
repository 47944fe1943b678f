//! A compiled step, which processes messages and describes itself to people.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use crate::contract::Contract;
use crate::endpoint::BoxFuture;
use crate::format::csv;
use crate::message::Failure;

use super::outcome::Outcome;
use super::run::Run;
use super::sequence::Sequence;
use super::target::{Destination, Target};
use super::timer::TimedStep;

/// A compiled step: immutable, shared by all messages of its route.
pub trait Step: fmt::Debug + Send + Sync {
    /// Processes one message.
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>>;

    /// Continues with a message that the step has sent to its own route: a complete group or a timer.
    fn come_back<'a>(&'a self, _: &'a mut Run<'_>, _is_timer: bool) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(Ok(Flow::End(Outcome::Filtered))))
    }

    /// Describes the timers of the step in a route, if it has any.
    fn timed(&self, _route: &str) -> Option<TimedStep> {
        None
    }

    /// Describes the step for people.
    fn describe(&self) -> Description<'_>;

    /// Whether the step sends requests and waits for their replies.
    fn calls(&self) -> bool {
        false
    }

    /// Returns the targets of its messages.
    fn targets(&self) -> &[Target] {
        &[]
    }

    /// Returns the contract of the sent messages, if they differ from the incoming message.
    fn sends(&self) -> Option<&Arc<Contract>> {
        None
    }

    /// Returns `Some` if a target gets another document than the incoming one, with its contract if it has one.
    fn mapped(&self, _target: usize) -> Option<Option<&Arc<Contract>>> {
        self.sends().map(Some)
    }

    /// Returns for each target the contract of the reply, if one is named.
    fn answers(&self) -> &[Option<Arc<Contract>>] {
        &[]
    }

    /// Returns the contracts that the step can read, if it names them itself.
    fn reads(&self) -> Vec<&Arc<Contract>> {
        Vec::new()
    }

    /// Returns the reader of the step if it processes each row of CSV separately, so that a file can arrive in batches.
    fn row_reader(&self) -> Option<&Arc<csv::Reader>> {
        None
    }

    /// Returns the outcomes with which the step can end a message, besides failures.
    fn exits(&self) -> &'static [Outcome] {
        &[]
    }

    /// Whether the step can end a request with an error reply.
    fn rejects(&self) -> bool {
        false
    }

    /// Whether the step can end a message, besides failures.
    fn may_end(&self) -> bool {
        !self.exits().is_empty() || self.rejects()
    }

    /// Returns the endpoints that every message needs in this step.
    fn needs(&self) -> Vec<Destination> {
        Vec::new()
    }

    /// Whether the step may read bodies, so that a run deserves its own task.
    fn reads_body(&self) -> bool {
        true
    }
}

/// The continuation after a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// Continue with the next step.
    Continue,
    /// Skip the remaining steps, and reply.
    Stop,
    /// Wait in a queue of the broker for this time, and then run again.
    Later(Duration),
    /// End the message here.
    End(Outcome),
}

/// The description of a step for people.
#[derive(Debug, Default)]
pub struct Description<'a> {
    /// One line.
    pub text: String,
    /// The name and the steps of each branch that the step owns.
    pub branches: Vec<(String, &'a Sequence)>,
}

impl Description<'_> {
    /// Describes a step without branches.
    pub fn line(text: impl Into<String>) -> Self {
        Self { text: text.into(), branches: Vec::new() }
    }
}
