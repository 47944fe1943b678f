//! The position of a run, from which each request gets an id that is the same in every attempt, and the replies that
//! earlier attempts have received.

use std::sync::Arc;

use crate::contract::Contract;
use crate::format::json;
use crate::message::{Failure, Message, Text, Value};
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::Flow;
use crate::route::notation::digest;
use crate::route::ports::Identity;
use crate::route::recovery::progress::Progress;

use super::Run;
use super::variables::STATE;

impl<'a> Run<'a> {
    /// Returns the progress of earlier attempts.
    pub(crate) fn progress(&self) -> &'a Progress {
        self.progress
    }

    /// Returns the id of a request from this step to one of its participants.
    pub(crate) fn request_id(&self, asked: &str) -> Text {
        let step = self.step.as_deref().unwrap_or_default();
        let place = format!("{step}\n{:?}\n{asked}{}", self.rounds, self.content_digest().unwrap_or_default());
        self.progress.request_id(self.original(), self.route(), &place)
    }

    /// Identifies the message to the circuit breakers of its participants.
    pub(crate) fn identity(&self) -> Identity {
        self.progress.identity(self.original(), self.route())
    }

    /// Returns the reply to a request if an earlier attempt has received it. Ignores a reply that does not match the
    /// contract, which may have changed since then.
    pub(crate) fn answer(&self, request: &Text, accepts: Option<&Arc<Contract>>) -> Option<Message> {
        let answer = self.progress.answer(&self.asked(request))?;
        accepts.is_none_or(|contract| self.read(&answer, Some(contract)).is_ok()).then_some(answer)
    }

    /// Keeps a reply for later attempts.
    pub(crate) fn keep_answer(&self, request: &Text, answer: Message) {
        self.progress.keep(self.asked(request), answer, self.limits().body_bytes);
    }

    /// Returns the key of a kept reply. It includes the loaded states, because a changed state can change the request.
    fn asked(&self, request: &Text) -> Text {
        let request =
            self.further_states.as_ref().map_or_else(|| request.clone(), |states| format!("{request} {states}").into());
        match &self.variables[STATE] {
            None | Some(Value::Null) => request,
            Some(state) => Text::from(format!("{request} {}", digest(json::compact(state).as_bytes()))),
        }
    }

    /// Runs steps that may run several times for one message.
    pub(crate) async fn round(&mut self, round: u32, steps: &Sequence) -> Result<Flow, Failure> {
        self.rounds.push(round);
        let ended = steps.run(self).await;
        self.rounds.pop();
        ended
    }
}
