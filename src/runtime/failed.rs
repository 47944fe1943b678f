//! Moves a failed message to a wait queue or to the dead-letter queue.
//!
//! The bus publishes the copy, and settles the message only after the broker has confirmed it. Until then the route is
//! paused and keeps the message.

use std::panic::AssertUnwindSafe;

use futures_util::FutureExt;

use crate::endpoint::{BrokerAddress, Delivery, SendError};
use crate::message::{Failure, Kind, Message};
use crate::route::Outcome;
use crate::route::engine::reply::{keep, send};
use crate::route::ports::{Handler, Ports};
use crate::route::recovery::answers::unload;
use crate::route::recovery::dead_letter::{PastFailure, note_finally};
use crate::route::recovery::retry_decision::RetryDecision;
use crate::route::{Origin, without_headers};
use crate::route::{dead_letter, error_reply};
use crate::telemetry::events;

use super::backoff::Backoff;
use super::process::Context;
use super::tap::What;

/// A failed message, and the decision about it.
pub(super) struct Failed<'a> {
    pub(super) delivery: &'a Delivery,
    pub(super) failure: Failure,
    pub(super) decide: RetryDecision,
    /// The failures for which it had to wait before.
    pub(super) past: &'a [PastFailure],
    pub(super) origin: Origin<'a>,
}

/// The next step if a queue rejects the message.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfRejected {
    /// Turn the message into a dead letter: it cannot be encoded, or the wait queue is full.
    DeadLetter,
    /// Publish the message without the sender's headers. If the broker refuses that too, pause the route until an
    /// operator changes the broker: it accepted this body before, so its maximum message size was reduced.
    Bare,
}

/// The connection was lost before the broker confirmed. It redelivers the message.
pub(super) struct Lost(pub(super) String);

impl Context {
    /// Moves a failed message to its wait queue or to the dead-letter queue.
    pub(super) async fn failed(&self, failed: Failed<'_>) -> Result<Outcome, Lost> {
        let Failed { delivery, mut failure, decide, past, origin } = failed;
        let message = &delivery.message;
        let attempts = origin.attempts;
        self.status.metrics.failed(&failure);
        if let RetryDecision::Postponed { to: wait, letter } = decide {
            let Err(refused) = self.place(&wait, *letter, IfRejected::DeadLetter).await? else {
                let (route, properties) = (&self.status.name, &message.properties);
                match failure.unavailable {
                    true => events::unavailable(route, properties, &failure, attempts),
                    false => events::postponed(route, properties, &failure, attempts, &wait.routing_key),
                }
                self.tell(message, || What::Postponed { failure: failure.clone(), queue: wait.routing_key.clone() });
                return Ok(Outcome::Postponed);
            };
            failure.reason = format!("{}; moving it to queue `{}` failed: {refused}", failure.reason, wait.routing_key);
        }
        let mut letter = dead_letter(message, &failure, past, &origin, self.ports.sink.frame_max());
        let finished = AssertUnwindSafe(self.compiled.finish(delivery, &failure, origin.progress, &self.ports));
        match finished.catch_unwind().await.unwrap_or_else(|panic| Err(self.panicked(&*panic))) {
            Ok(()) => {}
            Err(own) if own.kind == Kind::Connection => return Err(Lost(own.reason)),
            Err(own) => {
                self.ports.handled(Handler::Finally, Some(&message.properties), &own);
                note_finally(&mut letter, &own);
            }
        }
        // `IfRejected::Bare` retries until the letter is in its queue.
        let _placed = self.place(&self.compiled.dead_letters(), letter, IfRejected::Bare).await?;
        self.status.queues.buried(message.body.len());
        self.status.metrics.dead_letter(&failure);
        let queue = self.compiled.dead_letters().routing_key;
        events::dead_lettered(&self.status.name, &message.properties, &failure, attempts, &queue);
        self.tell(message, || What::DeadLettered { failure: failure.clone(), message: message.clone() });
        if let Some(addresses) = self.compiled.replies_to() {
            let message_id = origin.progress.id_of(message);
            let reply = AssertUnwindSafe(|| self.compiled.error_reply(&failure, delivery, message_id, &self.ports));
            let reply = std::panic::catch_unwind(reply)
                .unwrap_or_else(|panic| error_reply(&self.panicked(&*panic), self.compiled.name(), message_id));
            // The message is already a dead letter, so a lost reply changes nothing.
            let _unkept = keep(&self.ports, self.compiled.name(), message, origin.progress, &reply).await;
            let _lost = send(&self.ports, addresses, message, false, reply).await;
        }
        Ok(Outcome::DeadLettered)
    }

    /// Moves a message to the wait queue of a delay. Returns a failure if the message cannot be written there.
    pub(super) async fn delayed(&self, (to, letter): (BrokerAddress, Message)) -> Result<Result<(), Failure>, Lost> {
        let placed = self.place(&to, letter, IfRejected::DeadLetter).await?;
        Ok(placed.map_err(|reason| {
            Failure::permanent(Kind::Limit, format!("the message cannot be moved to its wait queue: {reason}"))
        }))
    }

    /// Publishes a message, and pauses the route until that succeeds. If the route ends meanwhile, the broker keeps the
    /// message. With [`IfRejected::DeadLetter`], returns the reason if the message can never be published.
    async fn place(
        &self,
        to: &BrokerAddress,
        mut letter: Message,
        otherwise: IfRejected,
    ) -> Result<Result<(), String>, Lost> {
        self.ports.signer.sign(&mut letter);
        let mut backoff = Backoff::default();
        let mut pause = None;
        loop {
            let mut sent = self.ports.sink.send(to, letter.clone()).await;
            if let Err(SendError::Invalid(reason)) = sent {
                // The kept replies make it larger than it was. Without them, the next attempt sends the requests again.
                if unload(&mut letter).is_some() {
                    self.ports.signer.sign(&mut letter);
                    continue;
                }
                if otherwise == IfRejected::DeadLetter {
                    return Ok(Err(reason));
                }
                sent = self.ports.sink.send(to, without_headers(&letter)).await;
            }
            let error = match sent {
                Ok(()) => return Ok(Ok(())),
                Err(SendError::Unknown(reason)) => return Err(Lost(reason)),
                Err(SendError::Nack) if otherwise == IfRejected::DeadLetter => {
                    return Ok(Err("the queue is full".to_owned()));
                }
                Err(error) => error,
            };
            if pause.is_none() {
                let reason = format!("cannot publish a message to `{}`: {error}", to.routing_key);
                pause = Some(self.status.pause(reason));
            }
            if self.stop.run_until_cancelled(tokio::time::sleep(backoff.next())).await.is_none() {
                return Err(Lost(error.to_string()));
            }
            if let SendError::Unroutable { .. } = error {
                // The queue may have been deleted. If this fails too, the next attempt reports the reason.
                let _declared = self.session.declare(self.compiled.topology()).await;
            }
        }
    }
}
