//! Splits a message into parts, processes each one separately, and joins the outcomes.
//!
//! Messages of parts are published after the last step, together with all others. Parts that fail *together* fail the
//! whole message, which then sends nothing. If parts fail *apart*, the others are still sent. The failure of the
//! message then lists the [`RemainingParts`], and only those are repeated in the next attempt.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use futures_util::future::{join, join_all};
use futures_util::stream::{self, StreamExt};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::message::{Class, Failure, Kind, Text, Value};
use crate::route::engine::sequence::Sequence;
use crate::route::recovery::remaining_parts::{Positions, RemainingParts};
use crate::transform::VARIABLES;

use super::variables::STATE;
use super::{Refused, Run};

/// The effect of a failed part on the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OnFailure {
    /// All parts fail. Nothing is sent, neither by the parts nor by the route itself.
    Together,
    /// The other parts are sent, and only the failed parts are retried. If they fail permanently, the dead letter is
    /// the whole message, and its header `trunkline-parts-left` limits a replay to the failed parts. The steps after
    /// this one run when no part is left.
    Apart,
}

/// The text in `explain`.
impl fmt::Display for OnFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Together => "all fail together",
            Self::Apart => "each fails separately",
        })
    }
}

/// The way in which parts are processed.
#[derive(Clone, Copy, Debug)]
pub struct How {
    /// The name of a part in failures.
    pub noun: &'static str,
    /// The number of parts that run at the same time.
    pub parallel: usize,
    /// The effect of a failed part.
    pub on_failure: OnFailure,
    /// Whether the message continues after a part has failed separately.
    pub goes_on: bool,
}

/// The origin of a send: the step that made the part, and the position of the part.
pub(super) type Origin = (Text, u32);

/// The state of parts that can fail separately.
#[derive(Debug, Default)]
pub(super) struct Parts {
    /// The parts that an earlier run has left, until this run has passed them.
    resume: Option<RemainingParts>,
    visited: BTreeSet<Text>,
    failed: BTreeMap<Text, Positions>,
    /// The step whose failed parts end the run.
    at: Option<Text>,
    /// Failures of parts after which the message continues.
    passed: Vec<Failure>,
    /// The number of failed parts that another failure of their step stands for.
    further: usize,
    /// The steps with such parts. Their outcome does not change the reply.
    taps: BTreeSet<Text>,
}

impl<'a> Run<'a> {
    /// Creates a separate run for the current message.
    pub fn fork(&self) -> Run<'a> {
        let mut variables: [Option<Value>; VARIABLES.len()] = Default::default();
        variables[STATE].clone_from(&self.variables[STATE]);
        Run {
            profile: self.profile,
            delivery: self.delivery,
            ports: self.ports,
            progress: self.progress,
            message: self.message.clone(),
            document: self.document.clone(),
            variables,
            reply_headers: self.reply_headers.clone(),
            step: self.step.clone(),
            rounds: self.rounds.clone(),
            retry: self.retry,
            sends: Vec::new(),
            claimed: Vec::new(),
            observer: self.observer,
            parts: None,
            whole: self.whole.clone(),
            waited: self.waited.clone(),
            step_variables: self.step_variables.clone(),
            states: None,
            further_states: self.further_states.clone(),
            rejection: None,
            fetched: self.fetched.clone(),
            later: Vec::new(),
            written: self.written.clone(),
            reply: None,
            unconfirmed_reply: None,
        }
    }

    /// Takes over the result of a fork.
    pub fn adopt(&mut self, fork: Run<'a>) {
        self.message = fork.message;
        self.document = fork.document;
        self.variables = fork.variables;
        self.step_variables = fork.step_variables;
        self.rejection = fork.rejection;
        self.reply_headers = fork.reply_headers;
        self.step = fork.step;
        self.whole = fork.whole;
        self.fetched = fork.fetched;
        self.written = fork.written;
        self.sends.extend(fork.sends);
        self.later.extend(fork.later);
    }

    /// Runs `count` forks. `begin` prepares each one by its position, starting with 1, and returns its steps.
    ///
    /// # Errors
    /// A part has failed, and the message does not continue.
    pub async fn in_parts<'s, B>(&mut self, how: How, count: u32, begin: B) -> Result<(), Failure>
    where
        B: Fn(u32, &mut Run<'a>) -> Result<&'s Sequence, Failure> + Send + Sync,
    {
        let name = |position| match how.goes_on {
            true => how.noun.to_owned(),
            false => format!("{} {position} of {count}", how.noun),
        };
        self.in_named_parts(how, count, name, begin).await
    }

    /// Does the same with a function that names a failed part by its position.
    pub(crate) async fn in_named_parts<'s, N, B>(
        &mut self,
        how: How,
        count: u32,
        name: N,
        begin: B,
    ) -> Result<(), Failure>
    where
        N: Fn(u32) -> String + Send + Sync,
        B: Fn(u32, &mut Run<'a>) -> Result<&'s Sequence, Failure> + Send + Sync,
    {
        let step = self.step.clone().unwrap_or_default();
        let apart = how.on_failure == OnFailure::Apart;
        let left = if apart { self.left_of(&step, count) } else { None };
        if let Some(parts) = self.parts.as_mut().filter(|_| how.goes_on) {
            parts.taps.insert(step.clone());
        }
        let positions = left.map_or_else(|| (1..=count).collect(), Vec::from_iter);
        let (mut done, mut failed) = (Vec::new(), Vec::new());
        {
            let run = &*self;
            let begun = stream::iter(positions).map(|position| {
                let mut fork = run.fork();
                fork.rounds.push(position);
                let begun = begin(position, &mut fork);
                async move {
                    let ended = match begun {
                        Ok(steps) => steps.run(&mut fork).await.map(|_| fork),
                        Err(failure) => Err(failure),
                    };
                    (position, ended)
                }
            });
            let mut ended = begun.buffered(how.parallel.max(1));
            while let Some((position, ended)) = ended.next().await {
                match ended {
                    Ok(fork) => done.push((position, fork.later, fork.sends)),
                    Err(failure) if failure.kind == Kind::Connection => return Err(failure),
                    Err(mut failure) => {
                        failure.reason = format!("{}: {}", name(position), failure.reason);
                        if !apart {
                            return Err(failure);
                        }
                        failed.push((position, failure));
                    }
                }
            }
        }
        for (position, later, sends) in done {
            self.later.extend(later);
            let origin = apart.then(|| (step.clone(), position));
            self.sends.extend(sends.into_iter().map(|sending| super::Sending { part: origin.clone(), ..sending }));
        }
        if failed.is_empty() {
            return Ok(());
        }
        let parts = self.parts.get_or_insert_default();
        parts.failed.entry(step.clone()).or_default().extend(failed.iter().map(|(position, _)| *position));
        parts.further += failed.len() - 1;
        let failure = worst(failed.into_iter().map(|(_, failure)| failure).collect());
        if how.goes_on {
            parts.passed.extend(failure.map(|failure| failure.in_step(&step)));
            return Ok(());
        }
        parts.at = Some(step);
        failure.map_or(Ok(()), Err)
    }

    /// Refuses a message with remaining parts of a step that the route no longer has. They would count as done.
    pub(crate) fn check_remaining(&self, steps: &Sequence) -> Result<(), Failure> {
        let Some(resume) = self.parts.as_ref().and_then(|parts| parts.resume.as_ref()) else { return Ok(()) };
        let all = steps.all();
        let Some(step) = resume.parts.keys().find(|step| all.iter().all(|placed| placed.id != **step)) else {
            return Ok(());
        };
        let reason = format!(
            "the remaining parts belong to the step `{step}`, which the route no longer has; write `id: {step}` at \
             the step that makes them, and replay the message"
        );
        Err(Failure::permanent(Kind::State, reason))
    }

    /// Returns the parts of a step that an earlier run has left; `None` if it must process all of them.
    fn left_of(&mut self, step: &Text, count: u32) -> Option<Positions> {
        let parts = self.parts.as_mut()?;
        let resume = parts.resume.as_ref()?;
        if resume.parts.get(step).is_some_and(|left| left.iter().any(|position| *position > count)) {
            // The message or the route has changed, so the recorded parts no longer apply.
            parts.resume = None;
            return None;
        }
        parts.visited.insert(step.clone());
        let left = resume.parts.get(step).cloned().unwrap_or_default();
        if resume.at.as_ref() == Some(step) {
            // Everything before this step was confirmed, and everything after it is new.
            self.sends.retain(|sending| sending.is_left(resume));
            parts.resume = None;
        }
        Some(left)
    }

    /// Ends a run that failed in a step. If only parts of it failed, the others are sent.
    pub(crate) async fn fail(&mut self, failure: Failure) -> Failure {
        match self.parts.take() {
            Some(parts) if parts.at.is_some() && failure.kind != Kind::Connection => {
                let reason = failure.clone();
                parts.finish(self, Some(failure)).await.err().unwrap_or(reason)
            }
            _ => failure,
        }
    }
}

impl Parts {
    /// Restores the parts that an earlier run has left.
    pub(super) fn resume(left: Option<RemainingParts>) -> Box<Self> {
        Box::new(Self { resume: left, ..Self::default() })
    }

    /// Sends all messages. If parts have failed, the error lists the remaining parts.
    pub(super) async fn finish(
        mut self: Box<Self>,
        run: &mut Run<'_>,
        failure: Option<Failure>,
    ) -> Result<(), Failure> {
        if let Some(resume) = &self.resume {
            run.sends.retain(|sending| sending.is_left(resume));
            if self.are_taps(&resume.parts) {
                // The earlier run has replied.
                run.reply = None;
            }
        }
        let route = run.route();
        let (whole, of_parts): (Vec<_>, Vec<_>) = (self.send(run).await?.into_iter())
            .partition(|(part, failure)| part.is_none() || failure.kind == Kind::Connection);
        if let Some(failure) = super::decisive(whole) {
            return Err(failure);
        }
        let mut failures: Vec<Failure> = failure.into_iter().collect();
        failures.append(&mut self.passed);
        for (part, failure) in of_parts {
            if let Some((step, position)) = part {
                self.failed.entry(step).or_default().insert(position);
            }
            failures.push(failure);
        }
        let more = self.further + failures.len().saturating_sub(1);
        let Some(mut failure) = worst(failures) else { return Ok(()) };
        if more > 0 {
            failure.reason = format!("{} (and {more} more failed)", failure.reason);
        }
        Err(Failure { left: self.left().write(route), ..failure })
    }

    /// Sends all messages, and returns the failures. The reply waits only for the messages outside of taps.
    async fn send(&self, run: &mut Run<'_>) -> Result<Vec<Refused>, Failure> {
        let is_tap = |part: &Option<Origin>| part.as_ref().is_some_and(|(step, _)| self.taps.contains(step));
        let (sends, mut refused) = run.take_sends();
        let (mut taps, mut others) = (Vec::new(), Vec::new());
        for sending in sends {
            let list = if is_tap(&sending.part) { &mut taps } else { &mut others };
            list.push(run.start(sending));
        }
        let replied = async {
            refused.extend(join_all(others).await.into_iter().flatten());
            let is_done = self.are_taps(&self.failed) && refused.iter().all(|(part, _)| is_tap(part));
            if is_done { run.send_reply().await } else { Ok(()) }
        };
        let (replied, taps) = join(replied, join_all(taps)).await;
        refused.extend(taps.into_iter().flatten());
        replied.map(|()| refused)
    }

    fn are_taps(&self, parts: &BTreeMap<Text, Positions>) -> bool {
        parts.keys().all(|step| self.taps.contains(step))
    }

    fn left(self) -> RemainingParts {
        let Some(resume) = self.resume else { return RemainingParts { at: self.at, parts: self.failed } };
        let mut parts = self.failed;
        parts.extend(resume.parts.into_iter().filter(|(step, _)| !self.visited.contains(step)));
        RemainingParts { at: resume.at, parts }
    }
}

/// Returns the failure that decides about the message. A transient one comes first, so that the failed parts are
/// retried, and an unavailable endpoint before that, so that this costs no attempt.
fn worst(failures: Vec<Failure>) -> Option<Failure> {
    let first = |is: fn(&Failure) -> bool| failures.iter().position(is);
    let at = first(|failure| failure.unavailable).or_else(|| first(|failure| failure.class == Class::Transient));
    let at = at.or_else(|| first(|failure| failure.kind == Kind::Unknown)).unwrap_or_default();
    failures.into_iter().nth(at)
}
