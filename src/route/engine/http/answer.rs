//! From an HTTP answer to a reply, or to a failure.

use std::time::Duration;

use crate::endpoint::STATUS;
use crate::endpoint::settings::parse_duration;
use crate::format::json;
use crate::message::{Author, Class, ErrorAnswer, Failure, Field, Kind, Limits, Message, Stage, Text, Value};
use crate::redaction::{self, plain_body};
use crate::route::body;
use crate::route::engine::expression::Expression;
use crate::route::engine::variables;
use crate::route::notation::shorten;
use crate::route::recovery::quotes::ANSWERED;
use crate::transform::{Embedded, Variables};

use super::encode::text;
use super::{Body, Operation};

/// The longest text that a failure quotes from an answer, in bytes.
pub(super) const LONGEST: usize = 300;
/// The largest size to which an invalid answer is expanded for a quote.
const LARGEST_QUOTED: usize = 1 << 20;

impl Operation {
    /// Takes the document out of an answer.
    ///
    /// # Errors
    /// The answer reports an error. It is transient if the target asks for a later request, and a repetition does no harm.
    pub(crate) fn judge(&self, answer: Message, limits: &Limits) -> Result<Message, Failure> {
        let unpacked = redaction::read(&answer, limits, |answer| {
            self.unpack(answer, limits).map_err(|failure| {
                let body = body::document_or_text(answer, limits);
                Failure { answer: Some(Box::new(ErrorAnswer::new(Some(status(answer)), body))), ..failure }
            })
        })?;
        Ok(unpacked.unwrap_or(answer))
    }

    /// Returns the reply in an answer, unless it is the answer itself.
    fn unpack(&self, answer: &Message, limits: &Limits) -> Result<Option<Message>, Failure> {
        if self.rules.pause_on.contains(&status(answer)) {
            return Err(Failure { unavailable: true, ..self.quoted(Class::Transient, "", answer, limits) });
        }
        let is_accepted = self.is_accepted(answer, limits)?;
        let check_status = || if is_accepted { Ok(()) } else { self.check(answer, limits) };
        match &self.body {
            Body::Message(_) => check_status().map(|()| None),
            Body::Soap { .. } => self.soap_reply(answer, check_status, limits).map(Some),
            Body::GraphQl { .. } => self.graphql_reply(answer, check_status, limits).map(Some),
        }
    }

    /// Whether a request may be repeated after its target has processed it at least in part.
    pub(super) fn transient(&self) -> Class {
        if self.is_repeatable { Class::Transient } else { Class::Permanent }
    }

    fn check(&self, answer: &Message, limits: &Limits) -> Result<(), Failure> {
        let status = status(answer);
        let class = match status {
            200..=299 => return Ok(()),
            // The target did not process the request.
            408 | 425 | 429 | 503 => Class::Transient,
            500..=599 => self.transient(),
            _ => Class::Permanent,
        };
        let place = match answer.headers.get("location").and_then(Field::as_str) {
            Some(location) if (300..400).contains(&status) => format!(" to `{}`", shorten(location, LONGEST)),
            _ => String::new(),
        };
        Err(Failure { retry_after: retry_after(answer), ..self.quoted(class, &place, answer, limits) })
    }

    /// Returns a failure with the status, a remark, and the beginning of the body. The sender does not get the body.
    pub(super) fn quoted(&self, class: Class, remark: &str, answer: &Message, limits: &Limits) -> Failure {
        let body = plain_body(answer, limits.body_bytes).unwrap_or_default();
        let body = body.trim_ascii();
        let said = shorten(&String::from_utf8_lossy(body.get(..2 * LONGEST).unwrap_or(body)), LONGEST);
        let colon = if said.is_empty() { "" } else { ": " };
        reported(class, format!("{} {ANSWERED}{}{remark}{colon}{said}", self.target, status(answer)), "")
    }

    /// Asks `success` of the step, and then that of the target. Returns `false` if the status decides.
    fn is_accepted(&self, answer: &Message, limits: &Limits) -> Result<bool, Failure> {
        let ask = |success: Option<&Expression>| {
            success.map(|success| self.ask(success.program(), answer, limits)).transpose()
        };
        let of_step = ask(self.success.as_deref())?;
        if of_step == Some(Value::Bool(true)) {
            return Ok(true);
        }
        // The target can explain an answer that the step refuses, but cannot accept it.
        match (of_step, ask(self.rules.success.as_ref())?) {
            (None, None | Some(Value::Null)) => return Ok(false),
            (None, Some(Value::Bool(true))) => return Ok(true),
            _ => self.check(answer, limits)?,
        }
        let reason = format!("`success` does not accept the answer of {} with status {}", self.target, status(answer));
        Err(reported(Class::Permanent, reason, ""))
    }

    /// Returns the result of a `success`, or the failure that it reports.
    fn ask(&self, success: &Embedded, answer: &Message, limits: &Limits) -> Result<Value, Failure> {
        let input = members(answer, body::document_or_text(answer, limits));
        let judged = success.only(&input.into_iter().collect(), &Variables::default(), limits).and_then(|only| {
            only.map_err(|count| success.failure(&format!("`success` must return one value, not {count}")))
        });
        // The error page of a proxy has none of the members that the expression reads.
        let judged = judged.or_else(|failure| self.check(answer, limits).and(Err(failure)))?;
        let member = |name: &str| match &judged {
            Value::Object(members) => members.get(name).cloned(),
            _ => None,
        };
        let said = |value: &Value| match value {
            Value::String(text) => shorten(text, LONGEST),
            other => shorten(&json::compact(other), LONGEST),
        };
        if let Some(reason) = member("fail") {
            let reason = said(&reason);
            return Err(reported(Class::Permanent, format!("{} reports: {reason}", self.target), &reason));
        }
        if let Some(delay) = member("retry") {
            let reason = format!("{} asks to repeat the request after {}", self.target, said(&delay));
            // A number is in seconds, as in `Retry-After`.
            let seconds = |delay: &str| delay.parse().ok().map(Duration::from_secs);
            let delay = text(&delay).and_then(|delay| parse_duration(&delay).or_else(|| seconds(&delay)));
            return Err(Failure {
                retry_after: delay.max(retry_after(answer)),
                ..reported(Class::Transient, reason, "")
            });
        }
        Ok(judged)
    }
}

/// Returns the members of an answer, as expressions of the operation read them.
pub(super) fn members(answer: &Message, document: Value) -> [(Text, Value); 3] {
    [
        (Text::borrowed("status"), i64::from(status(answer)).into()),
        (Text::borrowed("headers"), variables::headers(&redaction::unmarked(answer.headers.clone()))),
        (Text::borrowed("body"), document),
    ]
}

/// Returns a failure that the target has reported, with its text for the sender of the message.
pub(super) fn reported(class: Class, reason: String, said: &str) -> Failure {
    Failure { author: Author::Reporter(said.into()), ..Failure::new(class, Stage::Process, Kind::Participant, reason) }
}

/// Adds the beginning of an answer that cannot be processed to its failure.
pub(in crate::route::engine) fn invalid(failure: Failure, answer: &Message) -> Failure {
    failure.quoting(&plain_body(answer, LARGEST_QUOTED).unwrap_or_default())
}

/// Returns an answer with another body in UTF-8, and with the labels of that body.
pub(super) fn with_body(answer: &Message, body: String, content_type: &'static str) -> Message {
    let mut reply = Message { body: body.into(), ..answer.clone() };
    reply.properties.content_type = (!reply.body.is_empty()).then(|| Text::borrowed(content_type));
    reply.properties.content_encoding = None;
    reply
}

/// Whether a reply is an HTTP answer without a body, such as one with the status 204.
pub(in crate::route::engine) fn has_no_content(reply: &Message) -> bool {
    reply.body.is_empty() && matches!(reply.headers.get(STATUS), Some(Field::I64(_)))
}

/// Returns the status of an answer.
pub(in crate::route::engine) fn status(answer: &Message) -> u16 {
    match answer.headers.get(STATUS) {
        Some(Field::I64(status)) => u16::try_from(*status).unwrap_or_default(),
        // Test files leave it out.
        _ => 200,
    }
}

/// Reads `Retry-After` in seconds. The connector has converted a date.
fn retry_after(answer: &Message) -> Option<Duration> {
    let seconds = answer.headers.get("retry-after").and_then(Field::as_str)?.trim().parse().ok()?;
    Some(Duration::from_secs(seconds))
}
