//! Cuts a CSV file into messages, for a route that processes each row separately.

use std::io::{self, Read};
use std::sync::Arc;

use crate::format::Charset;
use crate::format::csv::{self, Batches, Labels, Reader};
use crate::message::{Failure, Limits, Message, Stage};
use crate::route::body::{charset_of, table};
use crate::route::engine::sequence::Sequence;
use crate::route::recovery::remaining_parts::MOST_PARTS;

use super::Plan;

/// The patterns that neither send nor replace the body, so they treat a batch like a whole file.
const NEUTRAL: [&str; 7] = ["idempotent", "log", "set", "filter", "throttle", "delay", "message_history"];

/// The settings with which a route reads CSV.
#[derive(Clone, Debug)]
pub(crate) struct Batcher {
    reader: Arc<Reader>,
    labels: Labels,
    limits: Limits,
}

/// Some rows of a file.
#[derive(Debug)]
pub(crate) struct Batch {
    /// The header and the rows. The step `read_csv` needs the content type unchanged.
    pub(crate) message: Message,
    /// The line of the file in which the first row begins.
    pub(crate) first_line: u64,
    /// The line of the file in which the last row ends.
    pub(crate) last_line: u64,
}

/// The reason why a whole file cannot be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BatchError {
    #[error(transparent)]
    Read(io::Error),
    #[error(transparent)]
    Invalid(Failure),
}

/// Returns the reader of the first step that uses the body, if it reads CSV and lets each row fail separately.
pub(crate) fn row_reader(steps: &Sequence) -> Option<&Arc<Reader>> {
    steps.iter().find(|placed| !NEUTRAL.contains(&placed.pattern))?.step.row_reader()
}

impl Plan {
    /// Returns a batcher for files of a content type, if the route has a [`row_reader`].
    pub(crate) fn batcher(&self, content_type: Option<&str>) -> Option<Batcher> {
        let labels = Labels::new(content_type.and_then(charset_of).and_then(Charset::named), None);
        Some(Batcher { reader: Arc::clone(row_reader(&self.steps)?), labels, limits: self.limits().clone() })
    }
}

impl Batcher {
    /// Returns batches of at most `rows` rows, in constant memory. The same bytes always produce the same batches.
    pub(crate) fn batches<R: Read>(&self, input: R, rows: usize) -> impl Iterator<Item = Result<Batch, BatchError>> {
        let (batches, error) = match self.reader.open(input, self.labels) {
            Ok(table) => (Some(Batches::new(table, rows.min(MOST_PARTS as usize), &self.limits)), None),
            Err(error) => (None, Some(Err(error))),
        };
        batches.into_iter().flatten().chain(error).map(|batch| Ok(batch?.into()))
    }
}

impl From<csv::Batch> for Batch {
    fn from(batch: csv::Batch) -> Self {
        let mut message = Message { body: batch.text.into(), ..Message::default() };
        message.properties.content_type = Some(batch.content_type.into());
        Self { message, first_line: batch.first_line, last_line: batch.last_line }
    }
}

impl From<csv::Error> for BatchError {
    fn from(error: csv::Error) -> Self {
        match error {
            csv::Error::Read(error) => Self::Read(error),
            csv::Error::Invalid(violation) => Self::Invalid(table::file_failure(violation, Stage::Receive)),
        }
    }
}
