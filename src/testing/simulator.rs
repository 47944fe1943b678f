//! Simulates how the runtime processes a message: attempts, delays and dead letter, on fakes.
//!
//! The core makes all decisions: [`Plan::process`], [`decide`], [`dead_letter()`] and [`Plan::error_reply`]. The
//! runtime calls the same functions and only adds the broker. A delay advances the clock. Circuit breakers do not open
//! here, because they need several messages of a route.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::FutureExt;

use crate::endpoint::store::Name;
use crate::endpoint::{BrokerAddress, Delivery, Tag};
use crate::message::{Failure, Kind, Limits, Message, Text, Value};
use crate::route::dead_letter;
use crate::route::engine::inbound::{Opened, open};
use crate::route::engine::reply::send;
use crate::route::ports::Ports;
use crate::route::ports::fake::{Fake, World};
use crate::route::recovery::dead_letter::note_finally;
use crate::route::recovery::progress::Progress;
use crate::route::recovery::retry::{RetryState, delayed};
use crate::route::recovery::retry_decision::{RetryDecision, decide};
use crate::route::state::conversation;
use crate::route::{Ended, Origin, Outcome, Plan, Processed};

use super::case::Case;
use super::endpoints::Endpoints;
use super::participants::{Participants, State};
use super::recorder::{Event, Hit, Recorder};

/// Number of lost connections after which a case ends, with the message still at the broker.
const LOSSES: u32 = 5;
/// Maximum number of polls of an unfinished run.
const POLLS: u32 = 10_000;

/// The processing of one message.
#[derive(Debug)]
pub struct Journey {
    /// The outcome.
    pub ending: Outcome,
    /// The last failure, if the message has failed.
    pub failure: Option<Failure>,
    /// The number of attempts.
    pub attempts: u32,
    /// The delays between attempts.
    pub delays: Vec<Duration>,
    /// The dead letter, if it became one.
    pub dead_letter: Option<Message>,
}

/// The results of a case.
#[derive(Debug)]
pub struct Observed {
    /// The processing of the message.
    pub journey: Journey,
    /// The messages that the participants have received.
    pub seen: State,
    /// The state of conversations at the end.
    pub state: Vec<(Name, Value)>,
    /// The lines of the log.
    pub log: Vec<String>,
    /// The reasons why the sender got no reply.
    pub lost_replies: Vec<String>,
    /// The parts of the plan that were reached.
    pub hits: BTreeSet<Hit>,
}

/// Runs a case without turns.
pub fn run(plan: &Plan, case: &Arc<Case>) -> Observed {
    observe(plan, case, &Arc::new(Recorder::default()))
}

/// Runs a case, and also returns its events.
pub fn record(plan: &Plan, case: &Arc<Case>) -> (Observed, Vec<Event>) {
    let recorder = Arc::new(Recorder::recording());
    let observed = observe(plan, case, &recorder);
    (observed, recorder.events())
}

fn observe(plan: &Plan, case: &Arc<Case>, recorder: &Arc<Recorder>) -> Observed {
    let participants =
        Arc::new(Participants::new(Arc::clone(case), plan.queue(), Endpoints::of(plan), Arc::clone(recorder)));
    let fake = Fake::among(Arc::clone(&participants) as Arc<dyn World>);
    prepare(&fake, case);
    let mut simulator = Simulator { plan, fake: &fake, recorder, participants: &participants, timers: Vec::new() };
    for earlier in &case.before {
        simulator.complete(earlier);
    }
    let (logged, lost) = (fake.logged().len(), fake.lost_replies().len());
    participants.state().before = false;
    let mut journey = simulator.complete(&case.delivery);
    simulator.wait(case.wait, &mut journey);
    let seen = std::mem::take(&mut *participants.state());
    let state = conversations(&fake, plan.limits());
    let lost_replies = fake.lost_replies().split_off(lost);
    Observed { journey, seen, state, log: fake.logged().split_off(logged), lost_replies, hits: recorder.hits() }
}

/// Sets the clock and the store for the beginning of a case.
pub(super) fn prepare(fake: &Fake, case: &Case) {
    fake.advance(case.at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default());
    for (name, value) in &case.state {
        fake.put(name.clone(), conversation::record(value));
    }
}

/// Returns the state of all conversations in the store.
pub(super) fn conversations(fake: &Fake, limits: &Limits) -> Vec<(Name, Value)> {
    let records = fake.records().into_iter().filter(|(name, _)| conversation::state_of(name).is_some());
    records.filter_map(|(name, record)| Some((name, conversation::value(&record, limits)?))).collect()
}

/// The messages of one case, and those that they cause in the route's own queue.
struct Simulator<'a> {
    plan: &'a Plan,
    fake: &'a Fake,
    recorder: &'a Recorder,
    participants: &'a Participants,
    /// The timers, with the time when each is due.
    timers: Vec<(SystemTime, Message)>,
}

impl Simulator<'_> {
    /// Processes a message, and then the groups that it completes or the messages that it releases. Returns the result
    /// of the last one.
    fn complete(&mut self, delivery: &Delivery) -> Journey {
        let mut told = journey(self.plan, delivery, self.fake, self.recorder);
        loop {
            let started = std::mem::take(&mut self.participants.state().timers);
            self.timers.extend(started.into_iter().map(|(delay, timer)| (self.fake.now() + delay, timer)));
            let own = self.participants.state().own.pop_front();
            let Some(own) = own else { return told };
            told = journey(self.plan, &self.own(own), self.fake, self.recorder);
        }
    }

    /// Advances the clock, and processes the messages that are due by then.
    fn wait(&mut self, time: Duration, told: &mut Journey) {
        let end = self.fake.now().checked_add(time).unwrap_or_else(|| self.fake.now());
        loop {
            let due = self.timers.iter().enumerate().min_by_key(|(_, (due, _))| *due);
            let Some((at, _)) = due.filter(|(_, (due, _))| !time.is_zero() && *due <= end) else { break };
            let (due, timer) = self.timers.remove(at);
            self.fake.advance(due.duration_since(self.fake.now()).unwrap_or_default());
            let journey = self.complete(&self.own(timer));
            if !matches!(journey.ending, Outcome::Gathered | Outcome::Buffered) {
                *told = journey;
            }
        }
        self.fake.advance(end.duration_since(self.fake.now()).unwrap_or_default());
    }

    /// Returns the delivery of a message that the route has sent to its own queue.
    fn own(&self, message: Message) -> Delivery {
        let address = BrokerAddress { exchange: Text::new(), routing_key: self.plan.queue().clone() };
        Delivery { tag: Tag(1), redelivered: false, address, message }
    }
}

/// Processes a message until it has an outcome.
pub(super) fn journey(plan: &Plan, delivery: &Delivery, fake: &Fake, recorder: &Recorder) -> Journey {
    let mut delays = Vec::new();
    let mut losses = 0;
    let Opened { delivery: mut now, mut tried, .. } = open(delivery.clone(), plan.name(), fake.signer());
    let mut progress = Progress::resume(tried.answers.clone());
    loop {
        let Processed { result, attempts } = process(plan, &now, &progress, fake, recorder);
        let attempts = tried.attempts.saturating_add(attempts);
        let end = |ending| Journey { ending, failure: None, attempts, delays: Vec::new(), dead_letter: None };
        let failure = match result {
            Ok(Ended { step, delay: Some(time), .. }) => {
                let (_, letter) =
                    delayed(&now.message, &step, time, &tried, &origin(plan, &now, attempts, &progress, fake));
                wait(fake, &mut delays, time);
                (now, tried) = again(plan, &now, letter, fake);
                progress = Progress::resume(tried.answers.clone());
                continue;
            }
            Ok(Ended { outcome, .. }) => return Journey { delays, ..end(outcome) },
            Err(failure) => failure,
        };
        recorder.failed(&failure);
        if failure.kind == Kind::Connection {
            losses += 1;
            if losses > LOSSES {
                return Journey { delays, failure: Some(failure), ..end(Outcome::Kept) };
            }
            // A message that waited in its place loses its attempts. A message that waited in a queue carries them.
            now.redelivered = true;
            if plan.order().is_kept() {
                tried = RetryState::default();
            }
            progress = Progress::resume(tried.answers.clone());
            continue;
        }
        let origin = origin(plan, &now, attempts, &progress, fake);
        match decide(&now.message, &failure, &tried, &origin, plan.retries(), plan.order().is_kept()) {
            RetryDecision::InPlace { delay, tried: then } => {
                wait(fake, &mut delays, delay);
                tried = then;
            }
            RetryDecision::Postponed { letter, .. } => {
                // `decide` has chosen the same delay.
                let next = plan.retries().next(tried.waits, &failure);
                wait(fake, &mut delays, next.map(|(delay, _)| delay).unwrap_or_default());
                (now, tried) = again(plan, &now, *letter, fake);
                progress = Progress::resume(tried.answers.clone());
            }
            RetryDecision::Dead => {
                let mut letter = dead_letter(&now.message, &failure, &tried.past, &origin, fake.frame_max());
                let finished = poll(plan.finish(&now, &failure, &progress, fake, Some(recorder)));
                if let Err(own) = finished.flatten() {
                    recorder.failed(&own);
                    note_finally(&mut letter, &own);
                }
                if plan.reply().is_some() {
                    let reply = plan.error_reply(&failure, &now, progress.id_of(&now.message), fake);
                    // A lost reply changes nothing.
                    let _lost = send(fake, plan.reply_addresses(), &now.message, false, reply).now_or_never();
                }
                return Journey {
                    delays,
                    failure: Some(failure),
                    dead_letter: Some(letter),
                    ..end(Outcome::DeadLettered)
                };
            }
        }
    }
}

fn origin<'a>(plan: &'a Plan, now: &'a Delivery, attempts: u32, progress: &'a Progress, fake: &Fake) -> Origin<'a> {
    Origin {
        route: plan.name(),
        queue: plan.queue(),
        exchange: &now.address.exchange,
        routing_key: &now.address.routing_key,
        attempts,
        time: fake.now(),
        progress,
    }
}

/// Returns the delivery of a message that has waited in a queue.
fn again(plan: &Plan, now: &Delivery, mut letter: Message, fake: &Fake) -> (Delivery, RetryState) {
    fake.signer().sign(&mut letter);
    let address = BrokerAddress { exchange: Text::new(), routing_key: plan.queue().clone() };
    let delivery = Delivery { tag: now.tag, redelivered: false, address, message: letter };
    let Opened { delivery, tried, .. } = open(delivery, plan.name(), fake.signer());
    (delivery, tried)
}

fn wait(fake: &Fake, delays: &mut Vec<Duration>, delay: Duration) {
    fake.advance(delay);
    delays.push(delay);
}

/// Processes one delivery with its immediate retries. If the route keeps order, its key comes first.
fn process(plan: &Plan, delivery: &Delivery, progress: &Progress, fake: &Fake, recorder: &Recorder) -> Processed {
    if let Err(failure) = plan.key(delivery, fake) {
        return Processed { result: Err(failure), attempts: 1 };
    }
    let processed = poll(plan.process_observed(delivery, progress, fake, Some(recorder)));
    processed.unwrap_or_else(|failure| Processed { result: Err(failure), attempts: 1 })
}

/// Completes a run on fakes, which never wait.
fn poll<T>(run: impl Future<Output = T>) -> Result<T, Failure> {
    let mut run = pin!(run);
    let done = (0..POLLS).find_map(|_| run.as_mut().now_or_never());
    done.ok_or_else(|| Failure::permanent(Kind::Internal, "the route waits for something that never occurs in a test"))
}
