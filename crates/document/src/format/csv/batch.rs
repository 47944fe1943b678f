//! Cuts a large file into small ones, which are read exactly as their rows are read in the whole file.

use std::io::Read;
use std::iter::{Peekable, repeat_n};

use crate::message::Limits;

use super::{Delimiter, Error, Header, MEDIA_TYPE, Record, Table, in_line};

/// The size in bytes that only a batch of one row may exceed.
const LARGEST: usize = 1 << 20;
/// The most bytes that JSON needs for one byte of text.
const ESCAPED: usize = 6;

/// The facts about the whole file that the reader of a batch needs. They are parameters of the content type, so they
/// stay with the body in retries and dead letters, and disappear with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Excerpt {
    pub(super) delimiter: Delimiter,
    pub(super) has_header: bool,
    pub(super) first_line: u64,
}

impl Excerpt {
    /// Reads the content type of a batch. Returns `None` for any other content type.
    pub fn of(content_type: &str) -> Option<Self> {
        let value = |key: &str| content_type.split(';').find_map(|parameter| parameter.trim().strip_prefix(key));
        Some(Self {
            delimiter: Delimiter::of(u8::from_str_radix(value("delimiter=%")?, 16).ok()?)?,
            has_header: value("header=")? == "present",
            first_line: value("first-line=")?.parse().ok()?,
        })
    }

    fn content_type(self) -> String {
        let Self { delimiter: Delimiter(delimiter), has_header, first_line } = self;
        let header = if has_header { "present" } else { "absent" };
        format!("{MEDIA_TYPE}; charset=utf-8; header={header}; delimiter=%{delimiter:02X}; first-line={first_line}")
    }
}

/// The header of a file with some of its rows.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Batch {
    /// The header and the rows as written. Empty lines keep the distances between the rows.
    pub text: String,
    /// The content type, with the [`Excerpt`].
    pub content_type: String,
    /// The line of the file in which the first row begins.
    pub first_line: u64,
    /// The line of the file in which the last row ends.
    pub last_line: u64,
}

/// An iterator over the batches of a table. A table without rows has none.
pub struct Batches<'r, R: Read> {
    header: Header<'r>,
    records: Peekable<Table<'r, R>>,
    rows: usize,
    limits: &'r Limits,
}

impl<'r, R: Read> Batches<'r, R> {
    /// Creates batches of at most `rows` rows. A batch ends earlier if it would exceed 1 MiB or the limits.
    pub fn new(table: Table<'r, R>, rows: usize, limits: &'r Limits) -> Self {
        Self { header: table.header.clone(), records: table.peekable(), rows, limits }
    }

    fn beginning_with(&mut self, first: &Record) -> Result<Batch, Error> {
        let (header, limits) = (&self.header, self.limits);
        let mut text: String = header.written.iter().chain([first]).flat_map(|row| [&*row.source, "\n"]).collect();
        let (mut nodes, mut last_line) = (header.nodes(first), first.last_line());
        if text.len() > limits.body_bytes || nodes > limits.nodes {
            return Err(in_line(first.line, "limit-row", "the row exceeds the limit `body_bytes` or `nodes`").into());
        }
        let names: usize = header.names().map(|name| name.len() + 2).sum();
        for rows in 2..=self.rows {
            let Some(Ok(record)) = self.records.peek() else { break };
            let gap = usize::try_from(record.line - last_line).unwrap_or(usize::MAX).saturating_sub(1);
            let bytes = gap.saturating_add(text.len() + record.source.len() + 1);
            let as_json = names.saturating_mul(rows).saturating_add(bytes).saturating_mul(ESCAPED);
            nodes += header.nodes(record);
            if bytes > LARGEST.min(limits.body_bytes) || nodes > limits.nodes || as_json > limits.output_bytes {
                break;
            }
            text.extend(repeat_n("\n", gap).chain([&*record.source, "\n"]));
            last_line = record.last_line();
            self.records.next();
        }
        let first_line = first.line;
        let excerpt = Excerpt { delimiter: header.delimiter, has_header: header.written.is_some(), first_line };
        Ok(Batch { text, content_type: excerpt.content_type(), first_line, last_line })
    }
}

impl<R: Read> Iterator for Batches<'_, R> {
    type Item = Result<Batch, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        Some(self.records.next()?.and_then(|first| self.beginning_with(&first)))
    }
}
