//! Sends a request at most once, with the help of its [note](crate::route::state::request_note) in the store.

use std::ops::ControlFlow::{self, Break, Continue};

use crate::endpoint::{Address, OutsideRequest, Refusal};
use crate::message::{Author, Class, Failure, Kind, Limits, Message, Stage};
use crate::route::identity::Fingerprint;
use crate::route::notation::{as_millis, millis};
use crate::route::ports::Ports;
use crate::route::state::request_note::{Cause, Earlier, Note, Relation, State};

use super::{Effect, Failed, Request};

/// The most attempts to write a note while other messages change it.
const ATTEMPTS: usize = 3;

/// The facts that decide whether a request is a repetition.
#[derive(Clone, Debug)]
pub(crate) struct Once {
    pub(crate) cause: Cause,
    /// Whether the broker has delivered the message before, perhaps to an instance that crashed.
    pub(crate) is_redelivered: bool,
    /// Whether an answer without a known owner must not be used, because it could reach another user.
    pub(crate) is_confidential: bool,
}

impl Request {
    /// Sends the request unless it has been sent before.
    pub(super) async fn send_once(
        &self,
        to: &dyn OutsideRequest,
        once: &Once,
        ports: &dyn Ports,
        limits: &Limits,
    ) -> Result<Message, Failed> {
        let note = Note::new(ports, &self.fingerprint(), &once.cause);
        let unsent = |failure| Failed { failure, effect: Effect::None };
        if once.is_redelivered && note.has_lookalike().await? {
            let reason = "the redelivered message has no `message_id`, and an equal one has sent this request";
            return Err(Failure::from(Refusal::unanswered(to, reason)).into());
        }
        let mut is_noted = note.begin().await.map_err(unsent)?;
        for _ in 0..ATTEMPTS {
            if is_noted {
                break;
            }
            let earlier = note.earlier().await.map_err(unsent)?;
            if let Some(Break(outcome)) = earlier.as_ref().map(|earlier| self.after(earlier, to, once, ports, limits)) {
                return outcome.map_err(Failed::from);
            }
            is_noted = note.replace(earlier.as_ref()).await.map_err(unsent)?;
        }
        if !is_noted {
            return Err(concurrent(to).into());
        }
        let answered = self.exchange(ports, limits).await;
        match answered.as_ref().map_err(|failed| &failed.effect) {
            Ok(reply) => note.succeeded(reply).await,
            Err(Effect::None | Effect::Rejected) => note.forget().await,
            Err(Effect::Possible(Some(answer))) => note.failed(answer).await,
            Err(Effect::Possible(None)) => {}
        }
        answered
    }

    fn fingerprint(&self) -> Fingerprint {
        let body = &self.message.body;
        match &self.to {
            Address::Http(to) => {
                let headers = to.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
                Fingerprint::new(&to.method, &format!("{} {}", to.target, to.path), headers, body)
            }
            Address::External(to) => Fingerprint::new("", &to.line(), [], body),
            Address::Broker(_) => Fingerprint::new("", &self.to.to_string(), [], body),
        }
    }

    /// Returns the outcome that an earlier attempt implies, or continues if the request may be sent.
    fn after(
        &self,
        earlier: &Earlier,
        to: &dyn OutsideRequest,
        once: &Once,
        ports: &dyn Ports,
        limits: &Limits,
    ) -> ControlFlow<Result<Message, Failure>> {
        let (since, replay, error) = match (&earlier.state, earlier.relation) {
            (State::Own, _) => return Continue(()),
            (State::Answered(_), Relation::Changed) if once.cause.replay.is_none() => {
                return Break(Err(changed(to)));
            }
            (State::Answered(_), Relation::Former) if once.is_confidential => return Break(Err(ownerless(to))),
            (State::Answered(reply), _) => return Break(Ok(Message::clone(reply))),
            (State::Open { since, replay, error }, _) => (*since, *replay, error),
        };
        // The route may accept the answer by now, because its author has corrected `success`.
        let judged = error.as_deref().filter(|_| earlier.relation == Relation::Same).zip(self.operation.as_ref());
        let judged = judged.map(|(answer, operation)| operation.judge(answer.clone(), limits));
        // An operator decides only about the attempts before the dead letter, and only once for each letter.
        let is_overridden = once.cause.replay.is_some_and(|letter| since <= letter && replay != Some(letter));
        let is_running = !once.is_redelivered && millis(ports.now()).saturating_sub(since) < as_millis(self.timeout);
        match judged {
            Some(Ok(reply)) => Break(Ok(reply)),
            _ if is_overridden => Continue(()),
            Some(Err(failure)) => Break(Err(failure)),
            None if is_running => Break(Err(concurrent(to))),
            None => Break(Err(Refusal::unanswered(to, "an earlier attempt ended before it came").into())),
        }
    }
}

fn concurrent(to: &dyn OutsideRequest) -> Failure {
    let to = to.operation();
    let reason = format!("`{to}` may have been processed: another message with the same id sends it right now");
    Failure::new(Class::Transient, Stage::Process, Kind::Unknown, reason)
}

fn changed(to: &dyn OutsideRequest) -> Failure {
    let to = to.operation();
    let reason =
        format!("an earlier attempt has sent `{to}` with another path. Replay the message to continue with its answer");
    Failure::permanent(Kind::Unknown, reason)
}

fn ownerless(to: &dyn OutsideRequest) -> Failure {
    let to = to.operation();
    let reason = format!("an earlier version has sent `{to}` for this key, and its answer may belong to another user");
    Failure { author: Author::Sender, ..Failure::permanent(Kind::State, reason) }
}
