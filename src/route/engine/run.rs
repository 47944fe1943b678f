//! The run of one message through a route.

mod copied_header;
mod cursor;
mod document;
pub(crate) mod failure;
pub mod parts;
mod place;
mod refused;
mod reply;
mod requests;
mod sending;
mod states;
mod variables;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;

use crate::endpoint::{BrokerAddress, Delivery};
use crate::message::{Failure, Headers, Limits, Message, Properties, Stage, Text, Value, header_names};
use crate::route::body::{self, Document};
use crate::route::ports::Ports;
use crate::route::recovery::completed_waits;
use crate::route::recovery::progress::Progress;
use crate::route::recovery::remaining_parts::RemainingParts;
use crate::route::state::conversation::States;
use crate::route::state::idempotency::ClaimedKey;
use crate::transform::VARIABLES;

use super::entry::Entry;
use super::inbound;
use super::observer::Observer;
use super::profile::Profile;
use super::refresh::Refresh;
use super::sequence::Placed;

use parts::Parts;
use refused::{decisive, refusals};
use reply::Written;
use sending::Sending;
use variables::{HEADERS, PROPERTIES};

/// The state of one run: the current message, its document after the first use, and the messages to send.
pub struct Run<'a> {
    profile: &'a Profile,
    delivery: &'a Delivery,
    ports: &'a dyn Ports,
    progress: &'a Progress,
    message: Message,
    document: Option<Document>,
    variables: [Option<Value>; VARIABLES.len()],
    /// The headers of the last reply of a participant, if it had any.
    reply_headers: Option<Arc<Headers>>,
    step: Option<Text>,
    /// The current round of each loop, and the current part of each step that splits messages.
    rounds: Vec<u32>,
    /// The number of immediate retries of the step.
    retry: u32,
    sends: Vec<Sending>,
    claimed: Vec<ClaimedKey<'a>>,
    observer: Option<&'a dyn Observer>,
    /// Set only if parts can fail separately.
    parts: Option<Box<Parts>>,
    /// The message with its body, while the message itself carries a claim.
    whole: Option<Box<Message>>,
    /// The delays that the message has waited for.
    waited: Vec<Text>,
    /// The variables that steps have set.
    step_variables: BTreeMap<Text, Value>,
    states: Option<Box<States>>,
    /// The digest of the loaded states other than `$state`.
    further_states: Option<Text>,
    /// The reason why the route refuses the request.
    rejection: Option<Box<Failure>>,
    /// The digest of the replies so far, if the state is saved after the sends.
    fetched: Option<Text>,
    /// Requests to send after the message has been sent.
    later: Vec<Refresh>,
    /// Headers and properties that steps have set, if the route replies.
    written: Option<Box<Written>>,
    /// The reply to the sender, published after all sends.
    reply: Option<Box<Message>>,
    /// The failure of a reply that was not confirmed when the connection was lost.
    unconfirmed_reply: Option<Box<Failure>>,
}

/// An unconfirmed send.
type Refused = (Option<parts::Origin>, Failure);

impl<'a> Run<'a> {
    /// Starts a run, unless the message is too large.
    pub(crate) fn begin(
        profile: &'a Profile,
        delivery: &'a Delivery,
        progress: &'a Progress,
        ports: &'a dyn Ports,
    ) -> Result<Self, Failure> {
        body::check_size(&delivery.message.body, &profile.limits, Stage::Receive)?;
        let mut message = delivery.message.clone();
        let controlled = header_names::has_control(&message.headers);
        inbound::strip_for_others(&mut message.headers);
        let waited = if controlled { completed_waits::take(&mut message.headers, &profile.name) } else { Vec::new() };
        if Entry::of(delivery, &profile.name, &profile.queue).is_some() {
            header_names::strip_own(&mut message.headers);
        }
        header_names::set_copies_aside(&mut message.headers);
        let left = if controlled { RemainingParts::take(&mut message.headers, &profile.name) } else { None };
        let parts = profile.divides.then(|| Parts::resume(left));
        progress.begin();
        own_properties(&mut message, progress, ports);
        if controlled {
            // The remaining control headers are for another route, which may receive the message from this one.
            ports.signer().sign(&mut message);
        }
        Ok(Self {
            profile,
            delivery,
            ports,
            progress,
            message,
            document: None,
            variables: Default::default(),
            reply_headers: None,
            step: None,
            rounds: Vec::new(),
            retry: 0,
            sends: Vec::new(),
            claimed: Vec::new(),
            observer: None,
            parts,
            whole: None,
            waited,
            step_variables: BTreeMap::new(),
            states: None,
            further_states: None,
            rejection: None,
            fetched: None,
            later: Vec::new(),
            written: None,
            reply: None,
            unconfirmed_reply: None,
        })
    }

    /// Returns the ports.
    pub fn ports(&self) -> &'a dyn Ports {
        self.ports
    }

    /// Returns the limits of this route.
    pub fn limits(&self) -> &'a Limits {
        &self.profile.limits
    }

    /// Returns the current message.
    pub fn message(&self) -> &Message {
        &self.message
    }

    /// Returns the headers for changes.
    pub fn headers_mut(&mut self) -> &mut Headers {
        self.variables[HEADERS] = None;
        &mut self.message.headers
    }

    /// Returns the properties for changes.
    pub fn properties_mut(&mut self) -> &mut Properties {
        self.variables[PROPERTIES] = None;
        &mut self.message.properties
    }

    /// Whether the message has already waited for this delay.
    pub fn has_waited(&self, step: &Text) -> bool {
        self.waited.contains(step)
    }

    /// Returns the original message.
    pub fn original(&self) -> &'a Message {
        &self.delivery.message
    }

    /// Returns the address to which the message was published.
    pub fn address(&self) -> &'a BrokerAddress {
        &self.delivery.address
    }

    /// Returns the queue to which the route publishes its own messages.
    pub fn own_queue(&self) -> &'a Text {
        self.profile.internal.as_ref().unwrap_or(&self.profile.queue)
    }

    /// Schedules a request for the time after the message has been sent.
    pub fn ask_later(&mut self, refresh: Refresh) {
        self.later.push(refresh);
    }

    /// Takes the requests for the time after the message has been sent.
    pub(crate) fn take_later(&mut self) -> Vec<Refresh> {
        std::mem::take(&mut self.later)
    }

    /// Returns the route's name.
    pub fn route(&self) -> &'a str {
        &self.profile.name
    }

    /// Holds a key until the outcome of the message is known.
    pub(crate) fn hold(&mut self, claimed: ClaimedKey<'a>) {
        self.claimed.push(claimed);
    }

    /// Takes the keys that are held.
    pub(crate) fn take_claimed(&mut self) -> Vec<ClaimedKey<'a>> {
        std::mem::take(&mut self.claimed)
    }

    pub(crate) fn enter(&mut self, placed: &Placed) {
        self.step = Some(placed.id.clone());
        self.retry = placed.retry.unwrap_or_default();
    }

    /// Reports each step to an observer.
    pub(crate) fn observe(&mut self, observer: Option<&'a dyn Observer>) {
        self.observer = observer;
    }

    /// Returns the observer, if there is one.
    pub(crate) fn observer(&self) -> Option<&'a dyn Observer> {
        self.observer
    }

    /// Returns the id of the step that ran last.
    pub(crate) fn step(&self) -> Option<&Text> {
        self.step.as_ref()
    }

    /// Publishes all messages in order, and waits for all confirms together. If all are confirmed, sends the reply.
    pub(crate) async fn publish(&mut self) -> Result<(), Failure> {
        match self.parts.take() {
            Some(parts) => Box::pin(parts.finish(self, None)).await,
            None => match decisive(self.confirm().await) {
                Some(failure) => Err(failure),
                None if self.reply.is_some() => Box::pin(self.send_reply()).await,
                None => Ok(()),
            },
        }
    }

    /// Publishes all messages, and returns the failures.
    async fn confirm(&mut self) -> Vec<Refused> {
        let (mut sends, mut refused) = self.take_sends();
        if sends.len() > 1 {
            refused.extend(join_all(sends.into_iter().map(|sending| self.start(sending))).await.into_iter().flatten());
        } else if let Some(only) = sends.pop() {
            refused.extend(self.start(only).await);
        }
        refused
    }

    /// Returns the sends that may start, and the refusals of the others. Drops the document: nothing reads it any more,
    /// and while hundreds of messages wait for their confirms, freed memory is still in the cache.
    fn take_sends(&mut self) -> (Vec<Sending>, Vec<Refused>) {
        (self.document, self.whole, self.variables) = (None, None, Default::default());
        self.step_variables.clear();
        let refused = refusals(&mut self.sends, self.ports);
        (std::mem::take(&mut self.sends), refused)
    }

    fn start(&self, sending: Sending) -> impl Future<Output = Option<Refused>> + Send + use<'a> {
        sending.start(self.original(), self.ports, self.limits(), self.progress, self.observer)
    }
}

/// Prepares a message to be published by the bus: durable, with an id, and without `user_id`. Most messages need no
/// change, and share their properties with the delivery.
fn own_properties(message: &mut Message, progress: &Progress, ports: &dyn Ports) {
    if message.properties.delivery_mode != Some(2) {
        message.properties.delivery_mode = Some(2);
    }
    if message.properties.user_id.is_some()
        && let Some(user_id) = message.properties.user_id.take()
    {
        let name = Text::borrowed(header_names::USER_ID);
        message.headers.insert(name, crate::message::Field::text(user_id.as_str()));
    }
    if message.properties.message_id.is_none() {
        message.properties.message_id = Some(progress.id(&mut message.headers, || ports.new_id()));
    }
}
