//! The reply to a request that has failed permanently, with a [problem document](Problem) as its body.
//!
//! Its headers have the reason without the error page of a target. From them, the `call` of another route
//! recognizes an error.

use crate::format::json;
use crate::message::{
    Author, Class, ErrorAnswer, Failure, Field, Headers, Kind, Limits, Message, Properties, Stage, Text,
    header_names as names,
};
use crate::route::body;
use crate::route::notation::shorten;

use super::problem::{self, MEDIA_TYPE, Problem};
use super::quotes::reason_for_sender;

/// The longest text in a header, in bytes.
const LONGEST: usize = 2 << 10;

/// Composes the reply to a request that has become a dead letter, with a problem document as its body.
pub fn error_reply(failure: &Failure, route: &str, message_id: Option<&Text>) -> Message {
    let text = |value: &str| Field::text(shorten(value, LONGEST));
    let problem = Problem::new(failure);
    let headers = Headers::from([
        (Text::borrowed(names::ERROR), text(&reason_for_sender(failure))),
        (Text::borrowed(names::FAILURE_STATUS), text(&problem.status().to_string())),
        (Text::borrowed(names::FAILURE_TYPE), text(failure.kind.name())),
        (Text::borrowed(names::FAILURE_CLASS), text(failure.class.name())),
        (Text::borrowed(names::ROUTE), text(route)),
    ]);
    let properties = Properties { content_type: Some(Text::borrowed(MEDIA_TYPE)), ..Properties::default() };
    Message { headers, properties: properties.into(), body: json::compact(&problem.document(message_id)).into() }
}

/// Returns the failure that a reply reports, if it is an error reply.
pub(crate) fn error_of(answer: &Message, limits: &Limits) -> Option<Failure> {
    if answer.headers.contains_key(names::OUTCOME) {
        let reason = "the participant has processed this request before, and its reply is no longer available";
        return Some(Failure::permanent(Kind::Participant, reason));
    }
    let error = answer.headers.get(names::ERROR)?;
    let text: String = error.as_str().unwrap_or("no text").chars().take(500).collect();
    let reason = format!("the participant answered with an error: {text}");
    let class = answer.headers.get(names::FAILURE_CLASS).and_then(Field::as_str);
    let permanent = class == Some(Class::Permanent.name());
    let class = if permanent { Class::Permanent } else { Class::Transient };
    // The reason of another route names files of the bus. Its problem document is for senders.
    let is_route = answer.headers.contains_key(names::ROUTE);
    let words = if is_route { problem::text_of(answer).unwrap_or_default() } else { text };
    let author = Author::Reporter(words.into());
    let status = answer.headers.get(names::FAILURE_STATUS).and_then(|status| status.as_str()?.parse().ok());
    let answer = Some(Box::new(ErrorAnswer::new(status, body::document_or_text(answer, limits))));
    Some(Failure { author, answer, ..Failure::new(class, Stage::Process, Kind::Participant, reason) })
}
