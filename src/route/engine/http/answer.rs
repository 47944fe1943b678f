//! From an HTTP answer to a reply, or to a failure.

use std::time::Duration;

use crate::endpoint::STATUS;
use crate::endpoint::settings::parse_duration;
use crate::format::{json, soap};
use crate::message::{Author, Class, Failure, Field, Kind, Limits, Message, Stage, Text, Value};
use crate::route::body;
use crate::route::engine::variables;
use crate::route::notation::shorten;
use crate::transform::Variables;

use super::encode::text;
use super::{Body, Operation};

/// The longest text that a failure quotes from an answer, in characters.
const LONGEST: usize = 300;

impl Operation {
    /// Takes the document out of an answer.
    ///
    /// # Errors
    /// The answer reports an error. It is transient if the target asks for a later request, and a repetition does no harm.
    pub(crate) fn judge(&self, mut answer: Message, limits: &Limits) -> Result<Message, Failure> {
        let status = status(&answer);
        match &self.success {
            Some(success) => self.ask(success.program(), &answer, status, limits)?,
            // A SOAP fault comes with status 500 and explains itself.
            None if matches!(self.body, Body::Soap { .. }) && status == 500 => {}
            None => self.check(status, &answer)?,
        }
        match &self.body {
            Body::Message(_) => {}
            Body::Soap { .. } => {
                let content = body::xml_text(&answer, limits).and_then(|text| {
                    soap::unwrap(&text, limits).map_err(|violation| body::failure(violation.into(), Stage::Process))
                });
                // Without a fault, status 500 is an error like any other.
                if self.success.is_none() && !matches!(content, Ok(soap::Content::Fault(_))) {
                    self.check(status, &answer)?;
                }
                match content? {
                    soap::Content::Document(document) => answer.body = document.into(),
                    soap::Content::Fault(soap::Fault { is_of_sender, reason }) => {
                        let class = if is_of_sender { Class::Permanent } else { self.transient() };
                        return Err(reported(class, format!("SOAP fault: {}", shorten(&reason, LONGEST)), &reason));
                    }
                }
                answer.properties.content_type = Some(Text::borrowed("text/xml"));
                answer.properties.content_encoding = None;
            }
            Body::GraphQl { .. } => {
                let document = body::read(&answer, None, limits, Stage::Process)?;
                let member = |name: &str| match &document {
                    Value::Object(members) => members.get(name).cloned().unwrap_or_default(),
                    _ => Value::Null,
                };
                if let Value::Array(errors) = member("errors")
                    && !errors.is_empty()
                {
                    let reason = shorten(&json::compact(&Value::Array(errors)), LONGEST);
                    return Err(reported(Class::Permanent, format!("GraphQL errors: {reason}"), &reason));
                }
                answer.body = json::compact(&member("data")).into();
            }
        }
        Ok(answer)
    }

    /// Whether a request may be repeated after its target has processed it at least in part.
    fn transient(&self) -> Class {
        if self.is_repeatable { Class::Transient } else { Class::Permanent }
    }

    fn check(&self, status: u16, answer: &Message) -> Result<(), Failure> {
        let class = match status {
            200..=299 => return Ok(()),
            // The target did not process the request.
            408 | 425 | 429 | 503 => Class::Transient,
            500..=599 => self.transient(),
            _ => Class::Permanent,
        };
        let said = String::from_utf8_lossy(answer.body.get(..4 * LONGEST).unwrap_or(&answer.body)).into_owned();
        let said = shorten(said.trim(), LONGEST);
        let place = match answer.headers.get("location").and_then(Field::as_str) {
            Some(location) if (300..400).contains(&status) => format!(" to `{}`", shorten(location, LONGEST)),
            _ => String::new(),
        };
        let colon = if said.is_empty() { "" } else { ": " };
        let failure =
            reported(class, format!("{} answered with status {status}{place}{colon}{said}", self.target), &said);
        Err(Failure { retry_after: retry_after(answer), ..failure })
    }

    /// Asks the route whether an answer is a success.
    fn ask(
        &self,
        success: &crate::transform::Embedded,
        answer: &Message,
        status: u16,
        limits: &Limits,
    ) -> Result<(), Failure> {
        let document = body::read(answer, None, limits, Stage::Process);
        let as_text = |_| Value::from(&*String::from_utf8_lossy(&answer.body));
        let input = members(answer, status, document.unwrap_or_else(as_text));
        let judged = success.only(&input.into_iter().collect(), &Variables::default(), limits).and_then(|only| {
            only.map_err(|count| success.failure(&format!("`success` must return one value, not {count}")))
        });
        // The error page of a proxy has none of the members that the expression reads.
        let judged = judged.or_else(|failure| self.check(status, answer).and(Err(failure)))?;
        let member = |name: &str| match &judged {
            Value::Object(members) => members.get(name).cloned(),
            _ => None,
        };
        let said = |value: &Value| match value {
            Value::String(text) => shorten(text, LONGEST),
            other => shorten(&json::compact(other), LONGEST),
        };
        if judged == Value::Bool(true) {
            return Ok(());
        }
        if let Some(reason) = member("fail") {
            let reason = said(&reason);
            return Err(reported(Class::Permanent, format!("{} reports: {reason}", self.target), &reason));
        }
        if let Some(delay) = member("retry") {
            let reason = format!("{} asks to repeat the request after {}", self.target, said(&delay));
            // A number is in seconds, as in `Retry-After`.
            let seconds = |delay: &str| delay.parse().ok().map(Duration::from_secs);
            let retry_after = text(&delay).and_then(|delay| parse_duration(&delay).or_else(|| seconds(&delay)));
            return Err(Failure { retry_after, ..reported(Class::Transient, reason, "") });
        }
        self.check(status, answer)?;
        let reason = format!("`success` does not accept the answer of {} with status {status}", self.target);
        Err(reported(Class::Permanent, reason, ""))
    }
}

/// Returns the members of an answer, as expressions of the operation read them.
pub(super) fn members(answer: &Message, status: u16, document: Value) -> [(Text, Value); 3] {
    [
        (Text::borrowed("status"), i64::from(status).into()),
        (Text::borrowed("headers"), variables::headers(&answer.headers)),
        (Text::borrowed("body"), document),
    ]
}

/// Returns a failure that the target has reported, with its text for the sender of the message.
fn reported(class: Class, reason: String, said: &str) -> Failure {
    Failure { author: Author::Reporter(said.into()), ..Failure::new(class, Stage::Process, Kind::Participant, reason) }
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
