//! The log: one line per event on stderr, JSON or for people.

use std::fmt::{self, Debug, Write};
use std::io::IsTerminal;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tracing::field::{Field, Visit};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{FmtSpan, Writer};

use super::log_writer::LogWriter;
use super::one_line::OneLine;

/// The format of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "LogFormat")]
pub enum Format {
    /// One JSON object per line.
    #[default]
    Json,
    /// For people. Control characters, such as line breaks, are escaped in every value.
    Human,
}

/// The level and the format of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "Log")]
pub struct Settings {
    /// The format of the log.
    pub format: Format,
    /// `error`, `warn`, `info`, `debug`, `trace`, or directives such as `info,trunkline=debug`. The lines of the AMQP
    /// client are hidden, because the bus logs the same events. `info,lapin=info` shows them.
    pub level: String,
}

impl Default for Settings {
    fn default() -> Self {
        Self { format: Format::default(), level: "info".to_owned() }
    }
}

/// Reasons why the log cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The level is invalid.
    #[error("`{level}` is not a log level: {reason}; write `info`, or directives such as `info,trunkline=debug`")]
    Level {
        /// The level in the settings.
        level: String,
        /// The reason.
        reason: String,
    },
    /// The process already has a log.
    #[error("the log is already set up: {0}")]
    Installed(String),
}

/// Sets up the log of this process.
pub fn install(settings: &Settings) -> Result<(), Error> {
    let level = settings.level.as_str();
    let filter = EnvFilter::from_str(&format!("lapin=off,{level}"))
        .map_err(|error| Error::Level { level: level.to_owned(), reason: error.to_string() })?;
    let log = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(LogWriter)
        .with_span_events(FmtSpan::NONE)
        .with_target(false);
    let installed = match settings.format {
        Format::Json => log.json().flatten_event(true).with_current_span(false).with_span_list(false).try_init(),
        Format::Human => log.with_ansi(has_colors()).fmt_fields(HumanFields).try_init(),
    };
    installed.map_err(|error| Error::Installed(error.to_string()))
}

/// Returns whether the log goes to a terminal that may show colors.
fn has_colors() -> bool {
    std::io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Writes the message and then `name=value` for each field. Values may come from documents, so line breaks are escaped.
struct HumanFields;

impl<'w> FormatFields<'w> for HumanFields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'w>, fields: R) -> fmt::Result {
        let mut line = Line { writer, is_empty: true, result: Ok(()) };
        fields.record(&mut line);
        line.result
    }
}

struct Line<'w> {
    writer: Writer<'w>,
    is_empty: bool,
    result: fmt::Result,
}

impl Line<'_> {
    fn write(&mut self, name: &str, value: &dyn Debug) -> fmt::Result {
        if !std::mem::take(&mut self.is_empty) {
            self.writer.write_char(' ')?;
        }
        match name {
            "message" => {}
            _ if self.writer.has_ansi_escapes() => write!(self.writer, "\u{1b}[2m{name}=\u{1b}[0m")?,
            _ => write!(self.writer, "{name}=")?,
        }
        write!(OneLine(&mut self.writer), "{value:?}")
    }
}

impl Visit for Line<'_> {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        // Fields of the crate `log` repeat the beginning of the line.
        if self.result.is_ok() && !field.name().starts_with("log.") {
            self.result = self.write(field.name(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;
    use crate::message::{Failure, Kind, Properties};
    use crate::telemetry::events;
    use crate::telemetry::events::tests::{Lines, log_to};

    #[test]
    fn a_document_forges_no_line_of_the_log_for_people() {
        let forged = "paid\n2026-12-17T03:00:00Z  INFO ready\r\u{1b}[2J\u{9b}1A\u{2028}";
        let lines = Lines::default();
        let writer = lines.clone();
        let log = tracing_subscriber::fmt().with_ansi(false).with_target(false).fmt_fields(HumanFields);
        log_to(log.with_writer(move || writer.clone()).finish(), || {
            let properties = Properties { message_id: Some(forged.into()), ..Properties::default() };
            events::of_route(forged, Level::INFO, &properties, forged);
            let failure = Failure::permanent(Kind::Mapping, forged).in_step(forged);
            events::dead_lettered("a", &properties, &failure, 1, forged);
            tracing::warn!(shown = %forged, error = &std::io::Error::other(forged) as &dyn std::error::Error, "end");
        });
        let text = lines.text();
        assert_eq!(text.lines().count(), 3, "{text}");
        assert!(!text.contains(|character: char| character.is_control() && character != '\n'), "{text:?}");
        let said = text.lines().next().and_then(|line| line.split_once(" INFO ")).map(|(_, said)| said);
        let escaped = "paid\\n2026-12-17T03:00:00Z  INFO ready\\r\\u{1b}[2J\\u{9b}1A\\u{2028}";
        assert!(said.is_some_and(|said| said.starts_with(&format!("{escaped} route=\"{escaped}\""))), "{text}");
    }
}
