//! GraphQL: the data or the errors in an answer.

use crate::format::json;
use crate::message::{Class, Failure, Limits, Message, Stage, Value};
use crate::route::body;
use crate::route::notation::shorten;
use crate::route::recovery::quotes::GRAPHQL_ERRORS;

use super::Operation;
use super::answer::{LONGEST, invalid, reported, status, with_body};

impl Operation {
    /// Takes `data` out of an answer.
    pub(super) fn graphql_reply(
        &self,
        answer: &Message,
        check_status: impl Fn() -> Result<(), Failure>,
        limits: &Limits,
    ) -> Result<Message, Failure> {
        let document = body::read(answer, None, limits, Stage::Process);
        let errors = document.as_ref().ok().and_then(errors);
        // Many servers refuse invalid variables with the status 400 or 422.
        if errors.is_none() || !matches!(status(answer), 400 | 422) {
            check_status()?;
        }
        if let Some(errors) = errors {
            let reason = format!("{GRAPHQL_ERRORS}: {}", shorten(&json::compact(errors), LONGEST));
            return Err(reported(Class::Permanent, reason, &messages(errors)));
        }
        match document.map_err(|failure| invalid(failure, answer))?.get("data") {
            None | Some(Value::Null) => Err(self.quoted(Class::Permanent, " without `data`", answer, limits)),
            Some(data) => Ok(with_body(answer, json::compact(data), "application/json")),
        }
    }
}

/// Returns `errors` unless there are none. Some servers write a text instead of a list.
fn errors(document: &Value) -> Option<&Value> {
    document.get("errors").filter(|errors| match errors {
        Value::Null | Value::Bool(false) => false,
        Value::Array(errors) => !errors.is_empty(),
        _ => true,
    })
}

/// Returns the messages that are meant for the sender. `extensions` can have a stack trace, and the message of an
/// internal error is the text of an exception.
fn messages(errors: &Value) -> String {
    let Value::Array(errors) = errors else { return String::new() };
    let is_internal = |error: &Value| {
        error.get("extensions").and_then(|extensions| extensions.get("code")?.as_str()) == Some("INTERNAL_SERVER_ERROR")
    };
    let messages = errors.iter().filter(|error| !is_internal(error)).filter_map(|error| error.get("message")?.as_str());
    shorten(&messages.collect::<Vec<_>>().join("; "), LONGEST)
}
