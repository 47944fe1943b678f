//! CSV (RFC 4180), and the forms in which spreadsheets, ERPs and people save it.
//!
//! A [`Reader`] decodes a file, finds its delimiter and its header, and returns a [`Table`] of [`Record`]s in constant
//! memory. The [`Header`] converts each record to an object, so a bad row does not affect the others. An ambiguous form
//! is refused, and the violation names the setting that decides it.

mod batch;
mod cell;
mod column;
mod date;
mod decode;
mod encode;
mod header;
mod layout;
mod number;
mod reader;
mod record;
mod settings;
mod totals;
mod writer;

pub use batch::{Batch, Batches, Excerpt};
pub use column::Columns;
pub(crate) use column::{Column, Type, Types};
pub use header::Header;
pub use reader::{Labels, Reader, Table};
pub use record::Record;
pub use settings::{Audience, DateOrder, DecimalMark, Delimiter, Grouping, LineEnd, Totals, UnknownColumns};
pub use writer::Writer;

use crate::message::Violation;

/// The media type of CSV.
pub const MEDIA_TYPE: &str = "text/csv";

/// The longest row, in bytes of UTF-8.
const LONGEST_ROW: usize = 1 << 20;
/// The largest number of cells in a row. Excel has the same limit.
const MOST_CELLS: usize = 16_384;

/// The reason why a whole file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The input has failed.
    #[error(transparent)]
    Read(#[from] std::io::Error),
    /// The content is not a table.
    #[error("{0}")]
    Invalid(Violation),
}

impl From<Violation> for Error {
    fn from(violation: Violation) -> Self {
        Self::Invalid(violation)
    }
}

/// Creates a violation in a line of the file.
fn in_line(line: u64, rule: &str, message: impl Into<String>) -> Violation {
    Violation { line: u32::try_from(line).ok(), ..Violation::new(rule, "", message) }
}

/// Counts the line ends in a text: CRLF, LF and CR.
fn line_ends(text: &str) -> u64 {
    let bytes = text.as_bytes();
    memchr::memchr2_iter(b'\r', b'\n', bytes).filter(|at| bytes.get(*at..at + 2) != Some(b"\r\n")).count() as u64
}
