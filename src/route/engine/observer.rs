//! The observer of a run, for coverage and traces. Messages of the live bus have none.

use std::fmt;

use crate::message::{Failure, Text, Value};

use super::run::Run;
use super::sequence::{Placed, Sequence};
use super::step::Flow;

/// Receives the events of a run as they happen.
pub trait Observer: fmt::Debug + Send + Sync {
    /// A sequence of steps begins: the steps of the route, or of a branch.
    fn enters(&self, steps: &Sequence);

    /// A step begins.
    fn begins(&self, step: &Placed, run: &Run<'_>);

    /// The current step has evaluated an expression.
    fn evaluates(&self, expression: &str, value: &Value);

    /// The message of this step is sent now. `None` follows when it is confirmed or refused.
    fn sends(&self, _step: Option<&Text>) {}

    /// A step has ended. A step with its own retries ends once for each attempt.
    fn ends(&self, step: &Placed, run: &Run<'_>, result: Result<Flow, &Failure>);
}
