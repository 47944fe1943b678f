//! Simulates all routes of a project together, on one store and one clock.
//!
//! Messages between routes are processed one at a time, in the order in which they were sent. A route that is called runs
//! during the call.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use crate::endpoint::{Address, BrokerAddress, Delivery, Tag};
use crate::message::{Failure, Kind, Message, Text};
use crate::route::ports::fake::{Fake, World};
use crate::route::ports::{Ports, not_answered};
use crate::route::{Outcome, Plan};

use super::case::Case;
use super::endpoints::Endpoints;
use super::participants::{Participants, State};
use super::recorder::Recorder;
use super::simulator::{Journey, journey};
use super::wiring::Wiring;

/// Maximum number of routes that a message passes, one after the other.
const MOST_HOPS: usize = 64;
/// Maximum number of messages that routes process in one turn.
const MOST_MESSAGES: usize = 10_000;
/// Maximum depth of calls from one route to another.
const DEEPEST_CALL: usize = 8;
/// The reply address of a call to a route.
const REPLY_TO: &str = "amq.gen-call";

/// The way of one message through one route.
#[derive(Debug)]
pub(super) struct Leg {
    /// The number of legs that have started before this one.
    pub(super) position: usize,
    pub(super) plan: Arc<Plan>,
    pub(super) message: Message,
    pub(super) journey: Journey,
    pub(super) seen: State,
    pub(super) recorder: Arc<Recorder>,
}

impl Leg {
    /// Returns whether the route could not process the message.
    pub(super) fn has_failed(&self) -> bool {
        matches!(self.journey.ending, Outcome::DeadLettered | Outcome::Kept)
    }
}

/// The results of one turn.
#[derive(Debug, Default)]
pub(super) struct Traffic {
    /// The legs, in the order of their ends.
    pub(super) legs: Vec<Leg>,
    /// The number of messages that each participant has received.
    pub(super) received: Vec<usize>,
    /// The limit that has ended the turn, if any.
    pub(super) overflow: Option<String>,
}

/// A message on its way to a route.
#[derive(Debug)]
struct Pending {
    plan: Arc<Plan>,
    delivery: Delivery,
    hops: usize,
}

/// A route that is processing a message.
#[derive(Clone, Debug)]
struct Running {
    participants: Arc<Participants>,
    hops: usize,
}

#[derive(Debug, Default)]
struct Flow {
    traffic: Traffic,
    messages: usize,
    pending: VecDeque<Pending>,
    /// The timers of all turns, with the time when each is due.
    timers: Vec<(SystemTime, Arc<Plan>, Message)>,
    /// The running route, after those that wait for its reply.
    running: Vec<Running>,
    /// The first reply to each open call, with its time.
    replies: Vec<Option<(SystemTime, Message)>>,
}

/// The routes of a conversation.
#[derive(Debug)]
pub(super) struct Network {
    wiring: Arc<Wiring>,
    /// The ports, which own the network.
    fake: Weak<Fake>,
    recorder: fn() -> Recorder,
    flow: Mutex<Flow>,
}

impl Network {
    /// Creates a network and its ports. Each leg gets a new recorder.
    pub(super) fn new(wiring: &Arc<Wiring>, recorder: fn() -> Recorder) -> (Arc<Self>, Arc<Fake>) {
        let create = |fake| Arc::new(Self { wiring: Arc::clone(wiring), fake, recorder, flow: Mutex::default() });
        let mut network = create(Weak::new());
        let fake = Arc::new_cyclic(|fake| {
            network = create(fake.clone());
            Fake::among(Arc::clone(&network) as Arc<dyn World>)
        });
        (network, fake)
    }

    /// Processes the message of a turn in a route, if there is one, and then the timers that expire during its wait.
    pub(super) fn play(&self, fake: &Fake, turn: &Arc<Case>, entrance: Option<&Arc<Plan>>) -> Traffic {
        let mut flow = self.flow();
        (flow.messages, flow.traffic.received) = (0, vec![0; turn.parts.len()]);
        entrance.into_iter().for_each(|plan| flow.push(plan, turn.delivery.address.clone(), &turn.delivery.message, 0));
        drop(flow);
        self.settle(fake, turn);
        let end = fake.now().checked_add(turn.wait).unwrap_or_else(|| fake.now());
        while !turn.wait.is_zero()
            && let Some(due) = self.expire_timer(end)
        {
            fake.advance(due.duration_since(fake.now()).unwrap_or_default());
            self.settle(fake, turn);
        }
        fake.advance(end.duration_since(fake.now()).unwrap_or_default());
        std::mem::take(&mut self.flow().traffic)
    }

    fn flow(&self) -> MutexGuard<'_, Flow> {
        self.flow.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends the first timer to its route if it is due by this time. Returns its time.
    fn expire_timer(&self, by: SystemTime) -> Option<SystemTime> {
        let mut flow = self.flow();
        let first = flow.timers.iter().enumerate().map(|(at, (due, ..))| (*due, at)).min();
        let (_, at) = first.filter(|(due, _)| *due <= by)?;
        let (due, plan, timer) = flow.timers.remove(at);
        flow.push(&plan, BrokerAddress::queue(plan.queue().clone()), &timer, 0);
        Some(due)
    }

    /// Processes messages until none is pending.
    fn settle(&self, fake: &Fake, turn: &Arc<Case>) {
        let next = || self.flow().pending.pop_front();
        while let Some(Pending { plan, delivery, hops }) = next() {
            let recorder = Arc::new((self.recorder)());
            let participants =
                Participants::new(Arc::clone(turn), plan.queue(), Endpoints::of(&plan), Arc::clone(&recorder));
            let participants = Arc::new(participants.in_conversation(plan.name()));
            let position = self.flow().start(Running { participants: Arc::clone(&participants), hops });
            let journey = journey(&plan, &delivery, fake, &recorder);
            let mut seen = std::mem::take(&mut *participants.state());
            let mut flow = self.flow();
            flow.running.pop();
            for own in seen.own.drain(..) {
                flow.push(&plan, BrokerAddress::queue(plan.queue().clone()), &own, hops);
            }
            let timers = seen.timers.drain(..).map(|(delay, timer)| (fake.now() + delay, Arc::clone(&plan), timer));
            flow.timers.extend(timers);
            if let Some(mut letter) = journey.dead_letter.clone() {
                fake.signer().sign(&mut letter);
                flow.publish(&self.wiring, &plan.dead_letter_address(), &letter, hops + 1);
            }
            flow.traffic.legs.push(Leg { position, plan, message: delivery.message, journey, seen, recorder });
        }
    }

    /// Returns the running route. Ports are used only while there is one.
    fn running(&self) -> Result<Running, Failure> {
        self.flow().running.last().cloned().ok_or_else(|| Failure::permanent(Kind::Internal, "no route is running"))
    }

    /// Asks the participants of the running route. All routes share their lists of responses.
    fn ask<T>(&self, participants: &Participants, question: impl FnOnce() -> T) -> T {
        participants.state().turns = std::mem::take(&mut self.flow().traffic.received);
        let answer = question();
        self.flow().traffic.received = std::mem::take(&mut participants.state().turns);
        answer
    }

    /// Runs the routes that receive a request, and returns the first reply if it comes in time.
    fn call(&self, caller: &Running, to: &BrokerAddress, request: &Message, timeout: Duration) -> Option<Message> {
        let fake = self.fake.upgrade()?;
        let mut request = request.clone();
        (request.properties.reply_to, request.properties.correlation_id) =
            (Some(Text::from(REPLY_TO)), Some(fake.new_id()));
        let mut flow = self.flow();
        if flow.replies.len() >= DEEPEST_CALL {
            flow.overflow(format!("more than {DEEPEST_CALL} nested calls between routes"));
            return None;
        }
        let others = std::mem::take(&mut flow.pending);
        flow.replies.push(None);
        flow.publish(&self.wiring, to, &request, caller.hops + 1);
        drop(flow);
        let deadline = fake.now().checked_add(timeout);
        self.settle(&fake, caller.participants.case());
        let mut flow = self.flow();
        flow.pending = others;
        let (time, reply) = flow.replies.pop().flatten()?;
        deadline.is_none_or(|deadline| time <= deadline).then_some(reply)
    }
}

impl Flow {
    /// Records the start of a leg, and returns its position.
    fn start(&mut self, running: Running) -> usize {
        self.running.push(running);
        self.traffic.legs.len() + self.running.len() - 1
    }

    /// Sends a message to the routes that receive its address.
    fn publish(&mut self, wiring: &Wiring, to: &BrokerAddress, message: &Message, hops: usize) {
        for plan in wiring.consumers(to, &message.headers) {
            self.push(&plan, to.clone(), message, hops);
        }
    }

    /// Sends a message to a route, unless a limit is reached.
    fn push(&mut self, plan: &Arc<Plan>, address: BrokerAddress, message: &Message, hops: usize) {
        self.messages += 1;
        if hops >= MOST_HOPS {
            self.overflow(format!("a message that reaches `{}` after {MOST_HOPS} routes", plan.name()));
        } else if self.messages > MOST_MESSAGES {
            self.overflow(format!("more than {MOST_MESSAGES} messages, the last one for `{}`", plan.name()));
        } else if self.traffic.overflow.is_none() {
            let delivery = Delivery { tag: Tag(1), redelivered: false, address, message: message.clone() };
            self.pending.push_back(Pending { plan: Arc::clone(plan), delivery, hops });
        }
    }

    fn overflow(&mut self, limit: String) {
        self.traffic.overflow.get_or_insert(limit);
    }
}

impl World for Network {
    fn takes(&self, to: &BrokerAddress, message: &Message) -> Result<(), Failure> {
        if *to == BrokerAddress::queue(REPLY_TO)
            && let Some(fake) = self.fake.upgrade()
            && let Some(reply) = self.flow().replies.last_mut()
        {
            reply.get_or_insert_with(|| (fake.now(), message.clone()));
            return Ok(());
        }
        let Running { participants, hops } = self.running()?;
        let before = participants.state().taken.len();
        self.ask(&participants, || participants.takes(to, message))?;
        // Replies, timers and the route's own messages are not for other routes.
        if participants.state().taken.len() > before {
            self.flow().publish(&self.wiring, to, message, hops + 1);
        }
        Ok(())
    }

    fn answers(&self, to: &Address, request: &Message, timeout: Duration) -> Result<Message, Failure> {
        let running = self.running()?;
        match to {
            Address::Broker(queue)
                if !running.participants.has_part(to) && !self.wiring.consumers(queue, &request.headers).is_empty() =>
            {
                self.call(&running, queue, request, timeout).ok_or_else(|| not_answered(timeout))
            }
            _ => self.ask(&running.participants, || running.participants.answers(to, request, timeout)),
        }
    }
}
