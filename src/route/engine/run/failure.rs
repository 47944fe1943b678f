//! Steps that run after a failure, and requests that a route rejects.

use std::sync::Arc;

use crate::message::{ErrorAnswer, Failure, Kind, Message, Text, Value};
use crate::route::engine::outcome::Outcome;
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::Flow;
use crate::route::recovery::progress::derived_id;
use crate::transform::Documents;

use super::Run;

/// The variable that describes a failure.
pub(crate) const FAILURE: Text = Text::borrowed("failure");

/// A function that returns a member of `$failure`.
type Member = fn(&Failure) -> Option<Value>;

/// The members of `$failure`. An unknown one is `null`.
const MEMBERS: [(&str, Member); 8] = [
    ("type", |failure| Some(failure.kind.name().into())),
    ("class", |failure| Some(failure.class.name().into())),
    ("step", |failure| failure.step.as_deref().map(Value::from)),
    ("reason", |failure| Some(failure.reason.as_str().into())),
    ("status", |failure| failure.status().map(|status| i64::from(status).into())),
    ("body", |failure| Some(failure.answer.as_ref()?.body.clone())),
    ("code", |failure| Some(failure.fault.as_ref()?.code.as_str().into())),
    ("detail", |failure| failure.fault.as_ref()?.detail.as_deref().map(Value::from)),
];

/// Returns the possible values of `$failure`.
pub(crate) fn documents() -> Arc<Documents> {
    Documents::object(MEMBERS.map(|(name, _)| (name, Documents::anything(), true)))
}

/// Returns the value of `$failure`.
pub(crate) fn value(failure: &Failure) -> Value {
    MEMBERS.iter().map(|(name, member)| (Text::borrowed(name), member(failure).unwrap_or_default())).collect()
}

impl Run<'_> {
    /// Sets `$failure`.
    pub(crate) fn set_failure(&mut self, failure: &Failure) {
        self.set_variable(&FAILURE, value(failure));
    }

    /// Runs steps that can read a failure as `$failure`.
    pub(crate) async fn after_failure(&mut self, failure: &Failure, steps: &Sequence) -> Result<Flow, Failure> {
        self.with_failure(value(failure), steps).await
    }

    /// Runs steps with this value of `$failure`.
    pub(crate) async fn with_failure(&mut self, failure: Value, steps: &Sequence) -> Result<Flow, Failure> {
        let outer = self.step_variables.remove(&FAILURE);
        self.set_variable(&FAILURE, failure);
        let flow = steps.run(self).await;
        self.set_variable(&FAILURE, outer.unwrap_or_default());
        flow
    }

    /// Prepares a new run for the steps after the last retry. A group that the route has made is not validated.
    pub(crate) async fn begin_finally(&mut self, is_of_sender: bool) -> Result<(), Failure> {
        self.parts = None;
        // A replay sends the real messages with the id of the original. Receivers must not take them for duplicates.
        let id = derived_id(self.message.properties.message_id.as_deref().unwrap_or_default().as_bytes(), "finally");
        self.properties_mut().message_id = Some(id);
        match self.fetch().await.and_then(|()| if is_of_sender { self.accept() } else { Ok(()) }) {
            Err(failure) if failure.kind == Kind::Connection => Err(failure),
            Err(_) => self.set(Value::Null, None),
            Ok(()) => Ok(()),
        }
    }

    /// Ends the run with an error reply.
    pub(crate) fn reject(&mut self, status: u16, reason: String) -> Flow {
        let answer = Some(Box::new(ErrorAnswer::new(Some(status), Value::Null)));
        let step = self.step.as_deref().map(str::to_owned);
        self.rejection = Some(Box::new(Failure { answer, step, ..Failure::permanent(Kind::Rejected, reason) }));
        Flow::End(Outcome::Rejected)
    }

    /// Takes the reason why the route refuses the request.
    pub(crate) fn take_rejection(&mut self) -> Option<Box<Failure>> {
        self.rejection.take()
    }

    /// Sends this reply, and nothing else.
    pub(crate) async fn reply_only(&mut self, reply: Message) -> Result<(), Failure> {
        self.reply = Some(Box::new(reply));
        self.send_reply().await?;
        self.take_unconfirmed_reply().map_or(Ok(()), Err)
    }
}
