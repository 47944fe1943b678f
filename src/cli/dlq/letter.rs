//! The failure that a dead letter reports in its headers.

use std::fmt;

use crate::message::{Field, Message, Text, Value, header_names as names};
use crate::route::kind::file::headers;

/// The headers that an operator needs. All of them are absent if the broker itself dead-lettered the message.
#[derive(Debug)]
pub(super) struct Letter<'a> {
    pub(super) message_id: Option<&'a str>,
    pub(super) failed_at: Option<&'a str>,
    pub(super) class: Option<&'a str>,
    pub(super) kind: Option<&'a str>,
    pub(super) stage: Option<&'a str>,
    pub(super) step: Option<&'a str>,
    pub(super) path: Option<&'a str>,
    pub(super) reason: Option<&'a str>,
    pub(super) attempts: Option<i64>,
    file: Option<&'a str>,
}

impl<'a> Letter<'a> {
    pub(super) fn of(message: &'a Message) -> Self {
        let text = |name: &str| message.headers.get(name).and_then(Field::as_str);
        // Older letters have an integer instead of text.
        let number = |field: &Field| field.as_i64().or_else(|| field.as_str()?.parse().ok());
        Self {
            message_id: message.properties.message_id.as_deref(),
            failed_at: text(names::FAILED_AT),
            class: text(names::FAILURE_CLASS),
            kind: text(names::FAILURE_TYPE),
            stage: text(names::FAILURE_STAGE),
            step: text(names::FAILURE_STEP),
            path: text(names::FAILURE_PATH),
            reason: text(names::FAILURE_REASON),
            attempts: message.headers.get(names::ATTEMPTS).and_then(number),
            file: text(headers::NAME),
        }
    }

    /// Returns the members of the JSON form, with `null` for absent headers.
    pub(super) fn members(&self) -> Vec<(Text, Value)> {
        let text = |name, value: Option<&str>| (Text::borrowed(name), value.map_or(Value::Null, Value::from));
        vec![
            text("message_id", self.message_id),
            text("failed_at", self.failed_at),
            text("class", self.class),
            text("type", self.kind),
            text("stage", self.stage),
            text("step", self.step),
            text("path", self.path),
            text("reason", self.reason),
            (Text::borrowed("attempts"), self.attempts.map_or(Value::Null, Value::from)),
        ]
    }
}

/// Writes one line, such as `2026-01-05T10:00:00Z order-7: contract in step erp, 12 attempts: …`.
impl fmt::Display for Letter<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(at) = self.failed_at {
            write!(f, "{at} ")?;
        }
        write!(f, "{}: ", self.message_id.unwrap_or("without an id").replace(char::is_control, " "))?;
        if let Some(file) = self.file {
            write!(f, "file {}: ", file.replace(char::is_control, " "))?;
        }
        let Some(kind) = self.kind else { return f.write_str("dead-lettered by the broker, see `x-death`") };
        f.write_str(kind)?;
        if let Some(step) = self.step {
            write!(f, " in step {step}")?;
        }
        if let Some(attempts) = self.attempts {
            write!(f, ", {attempts} attempt{}", if attempts == 1 { "" } else { "s" })?;
        }
        if let Some(reason) = self.reason {
            write!(f, ": {}", reason.replace(char::is_control, " "))?;
        }
        Ok(())
    }
}
