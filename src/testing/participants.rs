//! Simulated participants, which respond as the test file defines.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::endpoint::{Address, BrokerAddress, SendError};
use crate::message::{Failure, Kind, Message, Text, header_names};
use crate::route::ports::fake::World;
use crate::route::ports::{not_answered, not_sent};

use super::case::{Act, Case, Part};
use super::endpoints::{Endpoints, is_reply};
use super::http;
use super::model::Fail;
use super::recorder::Recorder;

/// The participants of one case while it runs.
#[derive(Debug)]
pub struct Participants {
    case: Arc<Case>,
    endpoints: Endpoints,
    reply_to: Option<Text>,
    queue: Text,
    /// The route that sends, if the case has several.
    route: Option<String>,
    recorder: Arc<Recorder>,
    state: Mutex<State>,
}

/// The messages that the participants have received.
#[derive(Debug, Default)]
pub struct State {
    /// The number of messages that each part has received.
    pub turns: Vec<usize>,
    /// The messages by part and turn: the indices of both, the address, and the message.
    pub got: Vec<(usize, usize, Address, Message)>,
    /// All accepted messages with their addresses, without the replies to the sender.
    pub taken: Vec<(Address, Message)>,
    /// The step that has sent each of them, if it is known.
    senders: Vec<Option<Text>>,
    /// The replies to the sender.
    pub replies: Vec<Message>,
    /// The endpoints that the route has called and that have no participant.
    pub strangers: Vec<String>,
    /// The messages that the route has published to its own queue.
    pub own: VecDeque<Message>,
    /// The timers that the route has started, with their delays.
    pub timers: Vec<(Duration, Message)>,
    /// Whether the messages of `before` are being processed.
    pub before: bool,
}

/// An accepted message with its address, and the step that has sent it.
pub(super) type Sent<'a> = (&'a Address, &'a Message, Option<&'a str>);

impl State {
    /// Returns the accepted messages.
    pub(super) fn sent(&self) -> impl Iterator<Item = Sent<'_>> {
        let step = |at| self.senders.get(at).and_then(Option::as_deref);
        self.taken.iter().enumerate().map(move |(at, (to, message))| (to, message, step(at)))
    }

    /// Adds an accepted message.
    pub(super) fn add(&mut self, (to, message, step): Sent<'_>) {
        self.taken.push((to.clone(), message.clone()));
        self.senders.push(step.map(Text::from));
    }
}

impl Participants {
    /// Creates the participants of a case.
    pub fn new(case: Arc<Case>, queue: &Text, endpoints: Endpoints, recorder: Arc<Recorder>) -> Self {
        let reply_to = case.delivery.message.properties.reply_to.clone();
        let state = State { turns: vec![0; case.parts.len()], before: true, ..State::default() };
        Self { case, endpoints, reply_to, queue: queue.clone(), route: None, recorder, state: Mutex::new(state) }
    }

    /// Limits them to the messages of one route in a turn.
    pub(super) fn in_conversation(self, route: &str) -> Self {
        self.state().before = false;
        Self { route: Some(route.to_owned()), ..self }
    }

    /// Returns the case.
    pub(super) fn case(&self) -> &Arc<Case> {
        &self.case
    }

    /// Returns whether the case has a participant for a request of the current step.
    pub(super) fn has_part(&self, to: &Address) -> bool {
        self.part(to, self.recorder.step().as_deref()).is_some()
    }

    fn part(&self, to: &Address, step: Option<&str>) -> Option<(usize, &Part)> {
        self.case.parts.iter().enumerate().find(|(_, Part { role, .. })| {
            self.route.as_ref().is_none_or(|route| role.serves(route)) && role.takes(to, step, self.reply_to.as_deref())
        })
    }

    /// Returns the current state.
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the response of the participant to its next message, or `None` if there is no such participant.
    fn next(&self, to: &Address, step: Option<&str>, message: &Message) -> Option<&Act> {
        let (index, part) = self.part(to, step)?;
        let mut state = self.state();
        if state.before {
            let replies = |act: &&Act| !matches!(act, Act::Fail(_));
            return part.before.iter().chain(&part.turns).map(|turn| &turn.act).find(replies);
        }
        let count = state.turns.get_mut(index)?;
        let turn = (*count).min(part.turns.len().saturating_sub(1));
        *count += 1;
        state.got.push((index, turn, to.clone(), message.clone()));
        part.turns.get(turn).map(|turn| &turn.act)
    }

    fn name(&self, to: &Address, step: Option<&str>) -> String {
        let known = self.endpoints.at(to, step).map(|role| role.name.clone());
        known.unwrap_or_else(|| to.to_string())
    }
}

impl Participants {
    /// Whether a system outside the broker only has to accept the message, because no step calls it.
    fn is_sent_to(&self, to: &Address, step: Option<&str>) -> bool {
        to.outside().is_some() && self.endpoints.at(to, step).is_some_and(|role| !role.calls)
    }

    /// Records a message that a system outside the broker has accepted.
    fn take(&self, to: &Address, message: &Message) {
        let mut state = self.state();
        if !state.before {
            state.add((to, message, self.recorder.sender().as_deref()));
        }
    }
}

impl World for Participants {
    fn takes(&self, to: &BrokerAddress, message: &Message) -> Result<(), Failure> {
        let own = to.exchange.is_empty() && to.routing_key.starts_with(self.queue.as_str());
        if own && header_names::is_own(&message.headers) {
            let mut state = self.state();
            match to.routing_key.rsplit_once(".retry.").and_then(|(_, millis)| millis.parse().ok()) {
                Some(millis) => state.timers.push((Duration::from_millis(millis), message.clone())),
                None => state.own.push_back(message.clone()),
            }
            return Ok(());
        }
        let to = &Address::Broker(to.clone());
        if let Some(Act::Fail(fail)) = self.next(to, None, message) {
            return Err(failure(*fail, to, Duration::ZERO));
        }
        let mut state = self.state();
        if !state.before {
            match is_reply(to, self.reply_to.as_deref()) {
                true => state.replies.push(message.clone()),
                false => state.add((to, message, self.recorder.sender().as_deref())),
            }
        }
        Ok(())
    }

    fn answers(&self, to: &Address, request: &Message, timeout: Duration) -> Result<Message, Failure> {
        // Ignore the reply address, which differs from run to run.
        let mut request = request.clone();
        (request.properties.reply_to, request.properties.correlation_id) = (None, None);
        let step = self.recorder.step();
        let is_sent_to = self.is_sent_to(to, step.as_deref());
        if let Address::Http(to) = to {
            request = http::received(to, request);
            if !is_sent_to {
                self.recorder.requests(|| format!("{} from {}", http::line(to), to.target));
            }
        }
        if let (Address::External(to), false) = (to, is_sent_to) {
            self.recorder.requests(|| to.line());
        }
        match self.next(to, step.as_deref(), &request) {
            Some(Act::Reply(answer)) => {
                if is_sent_to && http::is_success(answer) {
                    self.take(to, &request);
                }
                Ok(answer.as_ref().clone())
            }
            Some(Act::Fail(fail)) => Err(failure(*fail, to, timeout)),
            Some(Act::Take) | None if is_sent_to => {
                self.take(to, &request);
                Ok(Message::default())
            }
            Some(Act::Take) => Err(not_answered(timeout)),
            None => {
                let name = self.name(to, step.as_deref());
                let mut state = self.state();
                if !state.strangers.contains(&name) {
                    state.strangers.push(name.clone());
                }
                Err(Failure::permanent(Kind::Internal, format!("the case has no participant `{name}`")))
            }
        }
    }
}

fn failure(fail: Fail, to: &Address, timeout: Duration) -> Failure {
    let (exchange, routing_key) = match to {
        Address::Broker(to) => (to.exchange.to_string(), to.routing_key.to_string()),
        Address::Http(to) => return http::failure(fail, to, timeout),
        Address::External(to) => return http::refusal(fail, &**to, timeout).into(),
    };
    match fail {
        Fail::Timeout => not_answered(timeout),
        Fail::Nack => not_sent(&SendError::Nack),
        Fail::Unroutable => not_sent(&SendError::Unroutable { exchange, routing_key, reason: "NO_ROUTE".to_owned() }),
        Fail::Connection => not_sent(&SendError::Unknown("the connection was lost".to_owned())),
    }
}
