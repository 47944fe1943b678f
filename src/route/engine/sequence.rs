//! The sequences of steps in a route, how they run, and the endpoints that they use.

use std::ops::Range;
use std::sync::Arc;

use crate::contract::Contract;
use crate::message::{Failure, Text};
use crate::route::engine::immediate_retry;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Flow, Step};
use crate::route::engine::target::Destination;

/// Steps that run one after the other.
#[derive(Debug, Default)]
pub struct Sequence {
    pub(crate) steps: Vec<Placed>,
}

/// A step at its position.
#[derive(Debug)]
pub struct Placed {
    /// The id from the route file, or one made from pattern and position.
    pub id: Text,
    /// The name of the pattern.
    pub pattern: &'static str,
    /// The compiled step.
    pub step: Box<dyn Step>,
    /// The number of immediate retries; `None` if the route decides.
    pub retry: Option<u32>,
    /// The position in the route file.
    pub span: Range<usize>,
    /// The contracts that an incoming document can have, as far as they are known.
    pub takes: Vec<Arc<Contract>>,
    /// The contracts that an outgoing document can have.
    pub gives: Vec<Arc<Contract>>,
}

/// An endpoint that a step uses, and the contracts of its messages, as far as they are known.
#[derive(Debug)]
pub struct Talk<'a> {
    /// The recipient of the messages.
    pub to: Destination,
    /// The contracts of the sent messages.
    pub sent: Vec<&'a Arc<Contract>>,
    /// `Some` if the step waits for a reply, with the contract of the reply if one is named.
    pub answer: Option<Option<&'a Arc<Contract>>>,
}

impl Placed {
    /// Returns the endpoints that the step uses, in the order of its targets.
    pub fn talks(&self) -> impl Iterator<Item = Talk<'_>> {
        let answers = self.step.answers().iter().chain(std::iter::repeat(&None));
        self.step.targets().iter().zip(answers).enumerate().map(|(position, (target, answer))| Talk {
            to: Destination::of(target),
            sent: self.step.mapped(position).map_or_else(|| self.takes.iter().collect(), Vec::from_iter),
            answer: self.step.calls().then_some(answer.as_ref()),
        })
    }
}

impl Sequence {
    /// Runs the steps until the last one, a failure, or a step that ends the processing of the message.
    pub async fn run(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        if let Some(observer) = run.observer() {
            observer.enters(self);
        }
        Self::run_all(&self.steps, run).await
    }

    pub(crate) async fn run_all(steps: &[Placed], run: &mut Run<'_>) -> Result<Flow, Failure> {
        for placed in steps {
            run.enter(placed);
            let mut again = placed.retry.unwrap_or_default();
            let (request, ports) = (run.original(), run.ports());
            loop {
                match placed.run(run).await {
                    Ok(Flow::Continue) => break,
                    Ok(end) => return Ok(end),
                    Err(failure) if again > 0 && immediate_retry::can_help(&failure, request, ports).await => {
                        again -= 1;
                        ports.retries(&failure);
                    }
                    Err(failure) => return Err(failure.in_step(&placed.id)),
                }
            }
        }
        Ok(Flow::Continue)
    }

    /// Returns these steps and their nested steps, each one before its own nested steps.
    pub fn all(&self) -> Vec<&Placed> {
        let mut found = Vec::new();
        let mut open: Vec<&Placed> = self.steps.iter().rev().collect();
        while let Some(placed) = open.pop() {
            found.push(placed);
            let branches = placed.step.describe().branches.into_iter().rev();
            open.extend(branches.flat_map(|(_, branch)| branch.steps.iter().rev()));
        }
        found
    }

    /// Returns the contracts that the first step can read, if it names them itself.
    pub(crate) fn reads(&self) -> Vec<&Arc<Contract>> {
        self.steps.first().map(|placed| placed.step.reads()).unwrap_or_default()
    }

    /// Returns the steps in order.
    pub fn iter(&self) -> std::slice::Iter<'_, Placed> {
        self.steps.iter()
    }
}

impl Placed {
    async fn run(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let Some(observer) = run.observer() else { return self.step.run(run).await };
        observer.begins(self, run);
        let result = self.step.run(run).await;
        observer.ends(self, run, result.as_ref().copied());
        result
    }
}

impl Placed {
    /// Continues with a message that the step has sent to itself.
    pub(crate) async fn come_back(&self, run: &mut Run<'_>, is_timer: bool) -> Result<Flow, Failure> {
        let Some(observer) = run.observer() else { return self.step.come_back(run, is_timer).await };
        observer.begins(self, run);
        let result = self.step.come_back(run, is_timer).await;
        observer.ends(self, run, result.as_ref().copied());
        result
    }
}
