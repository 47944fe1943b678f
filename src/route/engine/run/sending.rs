//! Messages that a run sends after its last step.

use crate::endpoint::{Address, BoxFuture, BrokerAddress};
use crate::message::{Failure, Kind, Limits, Message, Text};
use crate::route::engine::immediate_retry;
use crate::route::engine::inbound::restore_claims;
use crate::route::engine::observer::Observer;
use crate::route::engine::reply_address::is_direct;
use crate::route::engine::request::Request;
use crate::route::ports::Ports;
use crate::route::recovery::progress::Progress;
use crate::route::recovery::remaining_parts::RemainingParts;

use super::{Refused, Run, parts};

/// A message to send after the last step.
pub(super) struct Sending {
    pub(super) step: Option<Text>,
    pub(super) to: Outgoing,
    /// The number of immediate retries.
    pub(super) retry: u32,
    /// The part that sends it, if parts can fail separately.
    pub(super) part: Option<parts::Origin>,
}

/// A message with its address.
#[derive(Clone)]
pub(super) enum Outgoing {
    Broker(BrokerAddress, Message),
    /// A request to a system outside the broker.
    Outside(Box<Request>),
}

impl Sending {
    /// Whether an earlier run has left this send undone.
    pub(super) fn is_left(&self, left: &RemainingParts) -> bool {
        let of_step = self.part.as_ref().and_then(|(step, position)| Some((left.parts.get(step)?, position)));
        of_step.is_some_and(|(positions, position)| positions.contains(position))
    }

    /// Returns the reason if the message must not be sent now.
    pub(super) fn refusal(&self, ports: &dyn Ports) -> Option<Failure> {
        match &self.to {
            Outgoing::Broker(to, message) => ports.refusal(&Address::Broker(to.clone()), message),
            Outgoing::Outside(request) => ports.refusal(&request.to, &request.message),
        }
    }

    /// Starts to send the message. The result has a failure if the receiver does not confirm it. `original` is the message
    /// that the route processes.
    pub(super) fn start<'a>(
        self,
        original: &'a Message,
        ports: &'a dyn Ports,
        limits: &'a Limits,
        progress: &'a Progress,
        observer: Option<&'a dyn Observer>,
    ) -> impl Future<Output = Option<Refused>> + Send + 'a {
        let Self { step, to, retry, part } = self;
        let direct = matches!(&to, Outgoing::Broker(to, _) if is_direct(to));
        let copy = (retry > 0).then(|| Box::new(to.clone()));
        let announce = move |step: Option<&Text>| observer.inspect(|observer| observer.sends(step));
        announce(step.as_ref());
        let first = to.send(ports, limits, progress);
        async move {
            announce(step.as_ref());
            let mut confirmed = first.await;
            for to in copy.iter().cycle().take(usize::try_from(retry).unwrap_or(usize::MAX)) {
                match &confirmed {
                    Err(failure) if immediate_retry::can_help(failure, original, ports).await => ports.retries(failure),
                    _ => break,
                }
                confirmed = to.as_ref().clone().send(ports, limits, progress).await;
            }
            announce(None);
            match confirmed {
                Err(failure) if direct && failure.kind == Kind::Unroutable => None,
                Err(failure) => {
                    if failure.kind == Kind::Unroutable {
                        progress.effects().take_back();
                    }
                    Some(match &step {
                        Some(step) => (part, failure.in_step(step)),
                        None => (part, failure),
                    })
                }
                Ok(()) => None,
            }
        }
    }
}

impl Outgoing {
    fn send<'a>(
        self,
        ports: &'a dyn Ports,
        limits: &'a Limits,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        match self {
            Self::Broker(to, message) => {
                progress.effects().add();
                ports.publish(&to, message)
            }
            Self::Outside(request) => Box::pin(async move {
                let id = request.message.properties.message_id.clone().unwrap_or_default();
                if progress.answer(&id).is_some() {
                    // An earlier attempt has sent it, and another message has failed.
                    return Ok(());
                }
                request.send(ports, limits).await?;
                progress.keep(id, Message::default(), limits.body_bytes);
                Ok(())
            }),
        }
    }
}

impl Run<'_> {
    /// Sends the message in its current form after the last step.
    pub fn send(&mut self, to: BrokerAddress) {
        self.send_message(to, self.message.clone());
    }

    /// Sends another message after the last step.
    pub(crate) fn send_message(&mut self, to: BrokerAddress, mut message: Message) {
        restore_claims(self.original(), &to, &mut message);
        self.identify_by_content(&mut message);
        self.push(Outgoing::Broker(to, message));
    }

    /// Sends a request to a system outside the broker after the last step. Its answer only counts as a confirm.
    pub(crate) fn send_request(&mut self, request: Request) {
        self.push(Outgoing::Outside(Box::new(request)));
    }

    fn push(&mut self, to: Outgoing) {
        self.sends.push(Sending { step: self.step.clone(), to, retry: self.retry, part: None });
    }
}
