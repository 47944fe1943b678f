//! The settings of a route's circuit breakers, and the endpoints that they watch.

use std::fmt;
use std::time::Duration;

use crate::route::engine::sequence::{Placed, Sequence};
use crate::route::engine::target::Destination;
use crate::route::notation::spell;

/// The settings of a route's circuit breakers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Breaker {
    /// The number of failed messages in a row that opens a circuit breaker. As many test the endpoint after each pause.
    pub failures: u32,
    /// The time between two rounds of tests. Other messages wait for the same time.
    pub pause: Duration,
}

/// The text in `explain`.
impl fmt::Display for Breaker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pause = spell(self.pause);
        let failures = self.failures;
        write!(
            f,
            "a circuit breaker opens after {failures} failed messages in a row, and admits {failures} every {pause}"
        )
    }
}

/// Returns the endpoints that every message needs, once, from the steps that every message reaches.
pub(crate) fn needed(steps: &Sequence) -> Vec<Destination> {
    let mut needed = Vec::new();
    for placed in steps.iter() {
        for endpoint in placed.step.needs() {
            if endpoint.is_exact() && !needed.contains(&endpoint) {
                needed.push(endpoint);
            }
        }
        let branches = placed.step.describe().branches;
        let within = branches.iter().flat_map(|(_, branch)| branch.all());
        if within.chain([placed]).any(|placed| placed.step.may_end()) {
            break;
        }
    }
    needed
}

/// Returns every endpoint of these steps, once.
pub(crate) fn endpoints(steps: &[&Placed]) -> Vec<Destination> {
    let mut found = Vec::new();
    for endpoint in steps.iter().flat_map(|placed| placed.step.targets()).map(Destination::of) {
        if !found.contains(&endpoint) {
            found.push(endpoint);
        }
    }
    found
}
