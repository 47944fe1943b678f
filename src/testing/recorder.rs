//! Records the run of a case: the steps and branches that it reaches, and the current step.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::message::{Failure, Message, Text, Value};
use crate::route::engine::observer::Observer;
use crate::route::engine::run::Run;
use crate::route::engine::sequence::{Placed, Sequence};
use crate::route::engine::step::Flow;

/// A part of a plan that a run has reached.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hit {
    /// The steps of a branch, by their identity within the plan.
    Branch(usize),
    /// A step has begun.
    Step(Text),
    /// A step has ended in this way.
    End(Text, Way),
}

/// An event of a run, for a trace.
#[derive(Debug)]
pub enum Event {
    /// Steps begin, by their identity within the plan.
    Enters(usize),
    /// A step begins with this message.
    Begins(Text, Message),
    /// A step has evaluated an expression.
    Evaluates(String, Value),
    /// A step has sent this request to a system outside the broker.
    Requests(String),
    /// A step has ended, with its message, its failure if it has failed, and its duration.
    Ends(Text, Message, Option<Failure>, Duration),
}

/// How a step ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    /// The message continues.
    On,
    /// The route ends for the message, without a failure.
    Out,
    /// It fails.
    Failure,
}

/// Returns the identity of steps within a plan: their address, so the plan must not move.
pub fn identity(steps: &Sequence) -> usize {
    std::ptr::from_ref(steps).addr()
}

/// Records the parts that a run reaches.
#[derive(Debug, Default)]
pub struct Recorder {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    hits: BTreeSet<Hit>,
    step: Option<Text>,
    sender: Option<Text>,
    /// The events, if they are recorded.
    events: Option<Vec<Event>>,
    /// The start time of each open step.
    began: Vec<Instant>,
}

impl Recorder {
    /// Creates a recorder that also records every event.
    pub fn recording() -> Self {
        Self { state: Mutex::new(State { events: Some(Vec::new()), ..State::default() }) }
    }

    /// Returns the recorded events.
    pub fn events(&self) -> Vec<Event> {
        self.state().events.take().unwrap_or_default()
    }

    /// Returns the current step.
    pub fn step(&self) -> Option<Text> {
        self.state().step.clone()
    }

    /// Returns the step whose message is being sent.
    pub(super) fn sender(&self) -> Option<Text> {
        self.state().sender.clone()
    }

    /// Returns the parts that were reached.
    pub fn hits(&self) -> BTreeSet<Hit> {
        self.state().hits.clone()
    }

    /// Records a request to a system outside the broker.
    pub fn requests(&self, request: impl FnOnce() -> String) {
        self.state().record(|| Event::Requests(request()));
    }

    /// Records a failure that occurs after the steps: of a sent message, or of the message itself.
    pub fn failed(&self, failure: &Failure) {
        let step = failure.step.as_deref().unwrap_or_default();
        self.state().hits.insert(Hit::End(Text::from(step), Way::Failure));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Observer for Recorder {
    fn enters(&self, steps: &Sequence) {
        let mut state = self.state();
        state.hits.insert(Hit::Branch(identity(steps)));
        state.record(|| Event::Enters(identity(steps)));
    }

    fn begins(&self, step: &Placed, run: &Run<'_>) {
        let mut state = self.state();
        state.hits.insert(Hit::Step(step.id.clone()));
        state.step = Some(step.id.clone());
        state.record(|| Event::Begins(step.id.clone(), run.message().clone()));
        state.began.push(Instant::now());
    }

    fn evaluates(&self, expression: &str, value: &Value) {
        self.state().record(|| Event::Evaluates(expression.to_owned(), value.clone()));
    }

    fn sends(&self, step: Option<&Text>) {
        self.state().sender = step.cloned();
    }

    fn ends(&self, step: &Placed, run: &Run<'_>, result: Result<Flow, &Failure>) {
        let way = match result {
            Ok(Flow::Continue) => Way::On,
            Ok(_) => Way::Out,
            Err(_) => Way::Failure,
        };
        let mut state = self.state();
        let took = state.began.pop().map(|began| began.elapsed()).unwrap_or_default();
        state.hits.insert(Hit::End(step.id.clone(), way));
        state.step = None;
        state.record(|| Event::Ends(step.id.clone(), run.message().clone(), result.err().cloned(), took));
    }
}

impl State {
    fn record(&mut self, event: impl FnOnce() -> Event) {
        if let Some(events) = &mut self.events {
            events.push(event());
        }
    }
}
