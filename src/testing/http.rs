//! Simulated systems that speak HTTP, and simulated callers.

use std::time::Duration;

use crate::endpoint::{Address, HttpRequest, OutsideRequest, Refusal, STATUS};
use crate::message::{Failure, Field, Message, Text, Value, header_names as names};
use crate::route::identity::caller;
use crate::route::ports::Ports;
use crate::route::ports::fake::Fake;

use super::model::Fail;

const CONTENT_TYPE: &str = "content-type";

/// Returns an answer in the form in which the connector returns it: with lowercase names and text values of its headers.
pub fn answer(mut message: Message, status: u16) -> Message {
    let lowercase = |(name, value): (Text, Field)| {
        let value = value.as_i64().map_or(value, |number| Field::text(number.to_string()));
        (Text::from(name.to_ascii_lowercase()), value)
    };
    message.headers = message.headers.into_iter().map(lowercase).collect();
    if let Some(kind) = message.headers.get(CONTENT_TYPE).and_then(Field::as_str).map(Text::from) {
        message.properties.content_type = Some(kind);
    } else if let Some(kind) = &message.properties.content_type {
        message.headers.insert(Text::borrowed(CONTENT_TYPE), Field::text(kind.as_str()));
    }
    message.headers.insert(Text::borrowed(STATUS), Field::I64(status.into()));
    message
}

/// Whether an answer has a status from 200 to 299.
pub fn is_success(answer: &Message) -> bool {
    answer.headers.get(STATUS).and_then(Field::as_i64).is_none_or(|status| (200..300).contains(&status))
}

/// Returns the failure of a request without an answer.
pub fn failure(fail: Fail, to: &HttpRequest, timeout: Duration) -> Failure {
    refusal(fail, to, timeout).into()
}

/// Returns the reason why any system outside the broker has not answered.
pub(super) fn refusal(fail: Fail, to: &dyn OutsideRequest, timeout: Duration) -> Refusal {
    match fail {
        Fail::Timeout => Refusal::unanswered(to, &format!("no answer within {timeout:?}")),
        Fail::Nack | Fail::Unroutable | Fail::Connection => Refusal::unreached(to, "the connection was refused"),
    }
}

/// Returns a request as its target receives it: with its own headers instead of those of the message.
pub fn received(to: &HttpRequest, mut message: Message) -> Message {
    message.headers = to.headers.iter().map(|(name, value)| (name.clone(), Field::text(value.as_str()))).collect();
    if let (Some(name), Some(id)) = (&to.id_header, &message.properties.message_id) {
        message.headers.insert(name.clone(), Field::text(id.as_str()));
    }
    message
}

/// Returns the method and path of a request.
pub fn line(to: &HttpRequest) -> String {
    format!("{} {}", to.method, to.path)
}

/// Returns the method and path of a request over HTTP; `None` for other messages.
pub fn line_of(to: &Address) -> Option<String> {
    match to {
        Address::Http(to) => Some(line(to)),
        Address::Broker(_) | Address::External(_) => None,
    }
}

/// Turns a message into one that the gateway has published for a caller.
pub fn enter(message: &mut Message, caller: &str) {
    names::strip_control(&mut message.headers);
    message.headers.insert(Text::borrowed(names::CALLER), Field::text(caller));
    // The gateway gives every message an id.
    message.properties.message_id.get_or_insert_with(|| Text::borrowed("request"));
    Fake::new().signer().sign(message);
}

/// Does the same for a caller on this machine, with roles and with the claims of its token.
pub(crate) fn enter_as(message: &mut Message, route: &str, name: &str, roles: &[String], claims: Option<Value>) {
    enter(message, name);
    caller::write(message, route, &caller::value(name, roles, claims, "127.0.0.1"), Fake::new().signer());
}
