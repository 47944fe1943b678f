//! The identity of the requests that a run sends. It depends only on the original message, so it is the same in every
//! attempt.

use crate::endpoint::OutsideRequest;
use crate::format::json;
use crate::message::{Field, Headers, Message, Text, header_names as names};
use crate::route::engine::http::Operation;
use crate::route::engine::request::Once;
use crate::route::engine::variables;
use crate::route::identity::stamp::Stamp;
use crate::route::identity::{Scope, digest_of, is_relevant};
use crate::route::recovery::progress::{IdFormat, derived_id};
use crate::route::state::claim_check;
use crate::route::state::request_note::{Cause, Lookalike};

use super::Run;

impl Run<'_> {
    fn stamp(&self) -> Option<Stamp> {
        Stamp::unverified(self.original(), self.route())
    }

    /// Returns the id of the anonymous visitor that has sent the original message, if there is one.
    ///
    /// # Errors
    /// The message names a caller that cannot be verified.
    pub(crate) fn visitor(&self) -> Result<Option<&str>, &'static str> {
        self.progress.caller().visitor(self.original(), self.route(), self.ports.signer())
    }

    /// Returns the id of a request as its receiver sees it, from its [id in the route](Self::request_id). Messages with the
    /// same id and body get different ids if they have different owners, or if they choose different URLs or headers.
    pub(crate) fn outgoing_id(&self, id: &Text, operation: Option<&Operation>) -> Text {
        let scope = self.stamp().and_then(Stamp::scope_of_id);
        let mut differences: Vec<String> = scope.iter().map(Scope::as_str).map(str::to_owned).collect();
        if let Some(operation) = operation.filter(|_| self.progress.id_format() == Some(IdFormat::WithEnvelope)) {
            let is_read = |name: &str| is_relevant(name) && operation.reads("headers", name);
            // A step can copy a header to another name.
            let is_new = |name: &Text| is_read(name) && !self.original().headers.contains_key(name);
            let is_copied =
                |value: &Field| self.message.headers.iter().any(|(name, copy)| copy == value && is_new(name));
            let headers = self.sent_headers(|name, value| is_read(name) || is_copied(value));
            differences.extend((!headers.is_empty()).then(|| json::compact(&variables::headers(&headers))));
            let routing_key = &self.address().routing_key;
            differences.extend(operation.reads("message", "routing_key").then(|| routing_key.to_string()));
        }
        if differences.is_empty() { id.clone() } else { derived_id(id.as_bytes(), &digest_of(differences)) }
    }

    /// Returns the facts that prevent a repetition of a request; `None` if it does no harm, or if there is no store.
    pub(crate) fn once(&self, id: &Text, to: &dyn OutsideRequest) -> Option<Box<Once>> {
        if to.is_repeatable() || !self.ports.has_store() {
            return None;
        }
        let (stamp, envelope) = (self.stamp(), self.envelope());
        let is_confidential = stamp.as_ref().is_some_and(|stamp| stamp.shares_id);
        let cause = Cause {
            id: id.clone(),
            scope: stamp.and_then(|stamp| stamp.scope),
            lookalike: self.lookalike(&envelope),
            envelope,
            resource: digest_of(to.resource()),
            replay: self.progress.replay(),
        };
        Some(Box::new(Once { cause, is_redelivered: self.delivery.redelivered, is_confidential }))
    }

    /// Describes a message whose id a crash would lose, because the bus has just assigned it.
    fn lookalike(&self, envelope: &str) -> Option<Lookalike> {
        let original = self.original();
        if original.properties.message_id.is_some() || original.headers.contains_key(names::MESSAGE_ID) {
            return None;
        }
        let place = format!("{}\n{}\n{:?}", self.route(), self.step.as_deref().unwrap_or_default(), self.rounds);
        let content = digest_of([&place, envelope, &claim_check::name_of(original)]);
        Some(Lookalike { content, assigned_id: self.progress.id_of(original)?.clone() })
    }

    /// Returns the digest of everything beside the body that the sender has chosen.
    fn envelope(&self) -> String {
        let Message { headers, mut properties, .. } = self.original().clone();
        // The bus changes these when the message waits, and the gateway in each repetition.
        properties.delivery_mode = None;
        properties.expiration = None;
        properties.reply_to = None;
        properties.correlation_id.take_if(|_| headers.contains_key(names::CALLER));
        let values = [variables::headers(&self.sent_headers(|_, _| true)), variables::properties(&properties)];
        let [headers, properties] = values.each_ref().map(json::compact);
        digest_of([self.address().exchange.as_str(), self.address().routing_key.as_str(), &headers, &properties])
    }

    /// Returns a choice of the sender's relevant headers.
    fn sent_headers(&self, is_wanted: impl Fn(&str, &Field) -> bool) -> Headers {
        let mut headers = self.original().headers.clone();
        headers.retain(|name, value| {
            !name.starts_with(names::PREFIX)
                && !names::is_broker_trace(name)
                && is_relevant(name)
                && is_wanted(name, value)
        });
        headers
    }
}
