//! The sender of a request, and the marks that tie a message to it.

use std::sync::Arc;

use trunkline_http::callers::{Caller, Callers};
use trunkline_http::server::{Peer, Request};
use trunkline_http::signature;

use crate::endpoint::SHORT_STRING;
use crate::format::json;
use crate::message::{Limits, Message, Text, Value};
use crate::route::identity::stamp::Stamp;
use crate::route::identity::{Scope, caller};
use crate::route::notation::digest;
use crate::route::plan::door::Door;
use crate::route::ports::signer::Signer;

use super::repeated::KeyedRequest;

/// An identified caller of a route, or one user of it.
pub(super) struct Sender {
    pub(super) name: Arc<str>,
    pub(super) scope: Scope,
    /// Whether the sender has a token, and thus shares its caller with other users.
    pub(super) is_user: bool,
    /// The value of `$caller`.
    pub(super) value: Value,
    /// The `message_id` of a signed delivery.
    delivery_id: Option<String>,
    /// The id of that delivery in store format 2, if it differs.
    former_id: Option<String>,
    /// The topic of that delivery, if other topics can have the same id.
    topic: Option<String>,
}

/// Returns the value of `$caller`.
pub(super) fn value_of(caller: &Caller, peer: &Peer) -> Value {
    let claims = json::read_text(&caller.claims.to_string(), &Limits::default()).ok();
    caller::value(&caller.name, &caller.roles, claims, &peer.address.to_string())
}

impl Sender {
    pub(super) fn new(route: &str, caller: &Caller, callers: &Callers, request: &Request, body: &[u8]) -> Self {
        let delivery_id = caller.delivery_id.as_deref().filter(|id| !id.is_empty());
        // The ids of some senders are not unique, so their scheme appends the digest of the body.
        let parts = delivery_id.and_then(|id| id.rsplit_once(':'));
        let fitting = |id: &str| if id.len() <= SHORT_STRING { id.to_owned() } else { digest(id.as_bytes()) };
        // Shopify gives one event id to all webhooks that the same action causes.
        let is_shopify = || callers.sender(&caller.name) == Some(signature::Sender::Shopify);
        let topic = request.head.headers.get("x-shopify-topic").filter(|_| is_shopify());
        Self {
            topic: topic.map(|topic| String::from_utf8_lossy(topic.as_bytes()).into_owned()),
            name: Arc::clone(&caller.name),
            scope: Scope::new(route, &caller.name, &caller.claims),
            is_user: caller.claims.as_object().is_some_and(|claims| !claims.is_empty()),
            value: value_of(caller, &request.peer),
            delivery_id: delivery_id.map(fitting),
            former_id: parts.filter(|(_, end)| *end == digest(body)).map(|(id, _)| id.to_owned()),
        }
    }

    /// Gives a message its final id, and seals the identity of the sender into it.
    pub(super) fn mark(
        &self,
        message: &mut Message,
        route: &str,
        door: &Door,
        request: Option<&KeyedRequest>,
        signer: &Signer,
    ) {
        let has_peers = self.is_user || door.callers.as_ref().is_some_and(|callers| callers.len() > 1);
        // A signed id comes first, because a key is not signed.
        let (id, former_id, shares_id) = match (&self.delivery_id, request.map(KeyedRequest::message_id)) {
            (Some(id), _) => (Some(id.clone()), self.former_id.clone(), has_peers),
            (None, Some(id)) if self.is_user => (Some(format!("{:.32}", self.scope.name(&id))), Some(id), true),
            (None, id) => (id, None, false),
        };
        if let Some(id) = id {
            message.properties.message_id = Some(Text::from(id));
        }
        let scope = door.callers.is_some().then(|| self.scope.clone());
        let ticket = request.map(|request| request.ticket.clone());
        if scope.is_some() || ticket.is_some() {
            let (route, topic) = (route.to_owned(), self.topic.clone());
            Stamp { route, scope, has_peers, shares_id, former_id, topic, ticket }.write(message, signer);
        }
        caller::write(message, route, &self.value, signer);
    }
}
