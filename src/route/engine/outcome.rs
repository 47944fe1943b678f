//! The outcomes of a message in a route.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::message::Text;

/// The outcome of a message in a route. Metrics, logs, graphs and test files show its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// Everything that the route sent for the message is confirmed.
    Delivered,
    /// The route does not need the message.
    Filtered,
    /// The route has processed a message with the same key before.
    Duplicate,
    /// The message arrived after its `trunkline-deadline`, so the caller no longer waits for the reply.
    Expired,
    /// The message is part of a group that is not complete.
    Gathered,
    /// The message waits in the store for earlier messages of its sequence.
    Buffered,
    /// The message waits in a queue of the broker, for a retry or a delay.
    #[serde(skip)]
    Postponed,
    /// The message is in the dead-letter queue.
    DeadLettered,
    /// The connection was lost in each attempt, and the broker keeps the message.
    Kept,
    /// The sender got an error reply, and there is no dead letter.
    Rejected,
}

impl Outcome {
    /// Returns the name in metrics, logs, graphs and test files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Delivered => "delivered",
            Self::Filtered => "filtered",
            Self::Duplicate => "duplicate",
            Self::Expired => "expired",
            Self::Gathered => "gathered",
            Self::Buffered => "buffered",
            Self::Postponed => "postponed",
            Self::DeadLettered => "dead_lettered",
            Self::Kept => "kept",
            Self::Rejected => "rejected",
        }
    }
}

/// The end of a run that has not failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    /// The outcome.
    pub outcome: Outcome,
    /// The id of the step that ended the run; empty if no step did.
    pub step: Text,
    /// The time for which the message waits in a queue of the broker. Then it runs again.
    pub delay: Option<Duration>,
}

impl Ended {
    /// Returns the end after the last step.
    pub fn delivered() -> Self {
        Self::at(Outcome::Delivered, "")
    }

    /// Returns the end at a step.
    pub fn at(outcome: Outcome, step: impl Into<Text>) -> Self {
        Self { outcome, step: step.into(), delay: None }
    }

    /// Returns a delay at a step.
    pub fn delayed(step: impl Into<Text>, delay: Duration) -> Self {
        Self { delay: Some(delay), ..Self::at(Outcome::Postponed, step) }
    }
}
