//! Splits text into records and cells.
//!
//! The parser of the crate `csv` accepts any text. It runs cell by cell here, so that the quotes of each cell can be
//! checked.

use csv_core::{ReadFieldResult, ReaderBuilder};

use crate::message::{Text, Violation};

use super::{Delimiter, LONGEST_ROW, MOST_CELLS, in_line, line_ends};

/// The advice for a quote in a wrong place.
pub(super) const QUOTE_HINT: &str = "correct the quotes, or set `quotes: false` if they are ordinary text in this file";
/// The end of a file from DOS.
const END_OF_FILE: &str = "\u{1A}";

/// A row of a file, before its cells have names and types.
#[derive(Clone, Debug)]
pub struct Record {
    pub(super) line: u64,
    /// The text as written, without the line end.
    pub(super) source: String,
    pub(super) cells: Vec<Cell>,
}

#[derive(Clone, Debug)]
pub(super) struct Cell {
    pub(super) text: Text,
    pub(super) quotes: Quotes,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quotes {
    Absent,
    Closed,
    /// Text follows the closing quote.
    Misplaced,
}

impl Cell {
    pub(super) fn trimmed(&self) -> &str {
        self.text.as_str().trim()
    }
}

impl Record {
    /// Returns the line in which the record begins, from 1.
    pub fn line(&self) -> u64 {
        self.line
    }

    pub(super) fn last_line(&self) -> u64 {
        self.line.saturating_add(line_ends(&self.source))
    }

    /// Returns the texts of the cells that have one.
    pub(super) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(Cell::trimmed).filter(|text| !text.is_empty())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.filled().next().is_none() || self.source == END_OF_FILE
    }

    /// Returns the index of the first cell with text after its closing quote.
    pub(super) fn misquoted(&self) -> Option<usize> {
        self.cells.iter().position(|cell| cell.quotes == Quotes::Misplaced)
    }
}

/// A parser of records with one delimiter.
pub(super) struct Parser {
    core: csv_core::Reader,
    has_quotes: bool,
}

impl Parser {
    pub(super) fn new(delimiter: Delimiter, has_quotes: bool) -> Self {
        let mut core = ReaderBuilder::new().delimiter(delimiter.0).quoting(has_quotes).build();
        // The parser removes a byte order mark from its first input, but the text is already decoded.
        core.read_field(b"\n", &mut [0]);
        Self { core, has_quotes }
    }

    /// Parses the record at the start of a text. Returns it with its length in bytes, including the line end.
    pub(super) fn record(&mut self, text: &str, line: u64) -> Result<(Record, usize), Violation> {
        let (mut cells, mut rest) = (Vec::new(), text);
        let mut has_more = !text.starts_with(['\r', '\n']);
        while has_more {
            let (written, after) = self.split_cell(rest);
            has_more = !after.is_empty() && !after.starts_with(['\r', '\n']);
            rest = after.get(usize::from(has_more)..).unwrap_or_default();
            if text.len() - rest.len() > LONGEST_ROW || cells.len() == MOST_CELLS {
                let limit = format!("{LONGEST_ROW} bytes or {MOST_CELLS} cells");
                return Err(in_line(line, "limit-row", format!("the row exceeds {limit}; a quote may not be closed")));
            }
            let Some(cell) = self.cell(written) else {
                let message = format!("the quote of cell {} is not closed; {QUOTE_HINT}", cells.len() + 1);
                return Err(in_line(line, "csv-quote", message));
            };
            cells.push(cell);
        }
        let source = text.get(..text.len() - rest.len()).unwrap_or_default().to_owned();
        Ok((Record { line, source, cells }, text.len() - split_line(rest).1.len()))
    }

    /// Splits a text before the delimiter or line end of its first cell. Drops spaces before an opening quote.
    fn split_cell<'t>(&mut self, text: &'t str) -> (&'t str, &'t str) {
        let quoted = Some(text.trim_start_matches(' ')).filter(|text| self.has_quotes && text.starts_with('"'));
        let text = quoted.unwrap_or(text);
        let mut end = 0;
        while let Some(input @ [_, ..]) = text.as_bytes().get(end..) {
            let (result, read, _) = self.core.read_field(input, &mut [0; 128]);
            end += read;
            if matches!(result, ReadFieldResult::Field { .. }) {
                return text.split_at_checked(end.saturating_sub(1)).unwrap_or((text, ""));
            }
        }
        (text, "")
    }

    /// Removes the quotes of a cell. Returns `None` if a stray quote may have joined several rows.
    fn cell(&self, written: &str) -> Option<Cell> {
        let Some(inner) = written.strip_prefix('"').filter(|_| self.has_quotes) else {
            return Some(Cell { text: Text::from(written), quotes: Quotes::Absent });
        };
        let has_single_quote = |text: &str| text.split("\"\"").any(|piece| piece.contains('"'));
        match inner.trim_end_matches(' ').strip_suffix('"').filter(|text| !has_single_quote(text)) {
            Some(text) => Some(Cell { text: Text::from(text.replace("\"\"", "\"")), quotes: Quotes::Closed }),
            None if line_ends(inner) > 0 || !has_single_quote(inner) => None,
            None => Some(Cell { text: Text::from(written), quotes: Quotes::Misplaced }),
        }
    }
}

/// Returns the first line of a text, and the text after its line end.
pub(super) fn split_line(text: &str) -> (&str, &str) {
    let (line, rest) = text.split_at(text.find(['\r', '\n']).unwrap_or(text.len()));
    (line, rest.strip_prefix("\r\n").or(rest.get(1..)).unwrap_or_default())
}
