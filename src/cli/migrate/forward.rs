//! Prepares a message for another queue, so that its route still sees it as it was published.

use std::time::SystemTime;

use crate::adapter::amqp::MoveError;
use crate::adapter::wire;
use crate::cli::output;
use crate::endpoint::Delivery;
use crate::message::{Class, Failure, Field, Kind, Message, Stage, Text, header_names as names};
use crate::route::engine::inbound::open;
use crate::route::ports::signer::Signer;
use crate::route::recovery::progress::Progress;
use crate::route::{Origin, Plan, dead_letter};

/// The way of a route's messages from one queue to another.
pub(super) struct Forwarder<'a> {
    pub(super) plan: &'a Plan,
    pub(super) signer: &'a Signer,
    /// Whether a message with an invalid signature is moved, although it then loses its control headers.
    pub(super) moves_unverified: bool,
    pub(super) frame_max: usize,
    pub(super) from: &'a Text,
    pub(super) to: &'a Text,
    pub(super) time: SystemTime,
}

impl Forwarder<'_> {
    /// Returns the queue for a message, and its copy. A message that cannot be copied faithfully becomes a dead letter.
    ///
    /// # Errors
    /// The message has an invalid signature, so the bus probably has another key than this command.
    pub(super) fn forward(&self, mut delivery: Delivery) -> Result<(Text, Message), MoveError> {
        // The counts of deliveries belong to the old queue.
        delivery.message.headers.retain(|name, _| !(names::is_broker_trace(name) && name.ends_with("-count")));
        if let Some(report) = delivery.message.headers.remove(names::UNREADABLE) {
            let reason = format!("unreadable message: {}", report.as_str().unwrap_or_default());
            return Ok(self.dead_letter(delivery, Kind::Syntax, reason));
        }
        let is_signed = delivery.message.headers.contains_key(names::SIGNATURE);
        if is_signed && !self.moves_unverified && !self.signer.accepts(&delivery.message) {
            return Err(MoveError::Unverified(self.from.clone()));
        }
        let copy = self.with_origin(delivery.clone());
        Ok(match wire::check(&copy.properties, &copy.headers, self.frame_max) {
            Ok(()) => (self.to.clone(), copy),
            Err(error) => self.dead_letter(delivery, Kind::Limit, format!("the message cannot be migrated: {error}")),
        })
    }

    /// Saves the facts that another publish would lose in signed headers, as for a retry: the address, the user and `CC`.
    /// A message without such facts stays as it is, so moving a copy again changes nothing.
    fn with_origin(&self, mut delivery: Delivery) -> Message {
        let mut message = delivery.message.clone();
        names::set_copies_aside(&mut message.headers);
        let user = message.properties.user_id.take();
        let is_direct = delivery.address.exchange.is_empty() && delivery.address.routing_key == *self.from;
        if is_direct && user.is_none() && message.headers == delivery.message.headers {
            return message;
        }
        if !self.signer.accepts(&message) {
            // Removes forged control headers, which the signature below would make valid.
            delivery = open(delivery, self.plan.name(), self.signer).delivery;
        } else if message.headers.get(names::ROUTE).and_then(Field::as_str) == Some(self.plan.name()) {
            // The route has saved these facts itself.
            return message;
        }
        let Delivery { address, mut message, .. } = delivery;
        names::strip_traces(&mut message.headers);
        names::set_copies_aside(&mut message.headers);
        message.properties.user_id = None;
        let facts = [
            (names::ROUTE, Some(self.plan.name())),
            (names::EXCHANGE, Some(address.exchange.as_str())),
            (names::ROUTING_KEY, Some(address.routing_key.as_str())),
            (names::USER_ID, user.as_deref()),
        ];
        let header = |(name, value): (&'static str, Option<&str>)| Some((Text::borrowed(name), Field::text(value?)));
        message.headers.extend(facts.into_iter().filter_map(header));
        self.signer.sign(&mut message);
        message
    }

    fn dead_letter(&self, delivery: Delivery, kind: Kind, reason: String) -> (Text, Message) {
        let queue = self.plan.dead_letter_address().routing_key;
        output::say(&format!("warning: a message goes to `{queue}` as a dead letter of the type `{}`", kind.name()));
        let Delivery { address, message, .. } = open(delivery, self.plan.name(), self.signer).delivery;
        let origin = Origin {
            route: self.plan.name(),
            queue: self.plan.queue(),
            exchange: &address.exchange,
            routing_key: &address.routing_key,
            attempts: 0,
            time: self.time,
            progress: &Progress::default(),
        };
        let failure = Failure::new(Class::Permanent, Stage::Receive, kind, reason);
        let mut letter = dead_letter(&message, &failure, &[], &origin, self.frame_max);
        self.signer.sign(&mut letter);
        (queue, letter)
    }
}
