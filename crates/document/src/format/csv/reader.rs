//! Opens a file as a table, and returns its records.

use std::io::Read;

use crate::format::Charset;
use crate::message::Text;

use super::decode::Window;
use super::layout::Layout;
use super::record::{Parser, Record, split_line};
use super::{
    Columns, DateOrder, DecimalMark, Delimiter, Error, Excerpt, Grouping, Header, LONGEST_ROW, Totals, UnknownColumns,
    in_line,
};

/// The settings for reading files.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reader {
    /// The columns of the contract.
    pub columns: Columns,
    /// The names of the columns of a file without a header.
    pub names: Option<Vec<Text>>,
    /// The treatment of columns without a name or outside the contract.
    pub unknown_columns: UnknownColumns,
    /// The charset of a file that does not name its own.
    pub charset: Option<Charset>,
    /// The delimiter of a file that does not name its own.
    pub delimiter: Option<Delimiter>,
    /// The number of lines above the table.
    pub skip_lines: Option<u32>,
    /// The treatment of rows of totals. `None` refuses them.
    pub totals: Option<Totals>,
    /// Whether quotes enclose cells.
    pub quotes: bool,
    /// Whether a row may omit or add empty cells at its end.
    pub ragged: bool,
    /// Whether spaces around text without quotes are removed. `None` follows the header.
    pub trim: Option<bool>,
    /// The decimal mark.
    pub decimal: Option<DecimalMark>,
    /// The mark between thousands.
    pub grouping: Option<Grouping>,
    /// Whether a cell may look like a long number that a spreadsheet has rounded.
    pub scientific: bool,
    /// The order of day and month.
    pub dates: Option<DateOrder>,
    /// The first of the hundred years that two digits stand for.
    pub first_year: Option<u16>,
    /// The sign or code that a number may have.
    pub currency: Option<String>,
}

/// The statements of a message about its body.
#[derive(Clone, Copy, Debug, Default)]
pub struct Labels {
    pub(super) charset: Option<Charset>,
    pub(super) excerpt: Option<Excerpt>,
}

impl Labels {
    /// Creates the labels of a whole file, or of a batch with its excerpt.
    pub fn new(charset: Option<Charset>, excerpt: Option<Excerpt>) -> Self {
        Self { charset, excerpt }
    }
}

/// An open file: an iterator over the records below its header, without empty ones. It ends after an error.
pub struct Table<'r, R> {
    pub(super) header: Header<'r>,
    records: Option<Records<R>>,
}

struct Records<R> {
    window: Window<R>,
    parser: Parser,
}

impl Reader {
    /// Creates a reader that refuses every ambiguous form.
    pub fn new(columns: Columns) -> Self {
        Self {
            columns,
            names: None,
            unknown_columns: UnknownColumns::Keep,
            charset: None,
            delimiter: None,
            skip_lines: None,
            totals: None,
            quotes: true,
            ragged: false,
            trim: None,
            decimal: None,
            grouping: None,
            scientific: false,
            dates: None,
            first_year: None,
            currency: None,
        }
    }

    /// Reads a file up to its first row.
    ///
    /// # Errors
    /// The input fails, or its charset, delimiter or header is wrong or ambiguous.
    pub fn open<R: Read>(&self, input: R, labels: Labels) -> Result<Table<'_, R>, Error> {
        let mut window = Window::open(input, labels, self.charset)?;
        let Layout { delimiter, titles } = match labels.excerpt {
            Some(excerpt) => Layout { delimiter: excerpt.delimiter, titles: 0 },
            None => self.layout(&mut window)?,
        };
        let mut records = Records { window, parser: Parser::new(delimiter, self.quotes) };
        for _ in 0..titles {
            records.read()?;
        }
        let has_header = labels.excerpt.map_or(self.names.is_none(), |excerpt| excerpt.has_header);
        let written = if has_header { records.read()? } else { None };
        if let Some(excerpt) = labels.excerpt {
            records.window.line = excerpt.first_line;
        }
        Ok(Table { header: Header::new(self, delimiter, written)?, records: Some(records) })
    }

    /// Skips Excel's line `sep=;` and the lines that the route states, and examines the text after them.
    fn layout(&self, window: &mut Window<impl Read>) -> Result<Layout, Error> {
        let first = split_line(window.text()).0.trim_matches('"').split_once('=');
        let own = first.filter(|(key, _)| key.eq_ignore_ascii_case("sep")).and_then(|(_, sep)| Delimiter::parse(sep));
        let skipped = u64::from(self.skip_lines.unwrap_or_default()).max(u64::from(own.is_some()));
        while !window.text().is_empty() && (window.line <= skipped || window.text().starts_with(['\r', '\n'])) {
            let (line, rest) = split_line(window.text());
            if line.len() > LONGEST_ROW {
                return Err(in_line(window.line, "limit-row", format!("the line exceeds {LONGEST_ROW} bytes")).into());
            }
            window.advance(window.text().len() - rest.len())?;
        }
        Ok(Layout::find(self, own.or(self.delimiter), window.text(), window.line)?)
    }
}

impl<R: Read> Records<R> {
    fn read(&mut self) -> Result<Option<Record>, Error> {
        while !self.window.text().is_empty() {
            let (record, length) = self.parser.record(self.window.text(), self.window.line)?;
            self.window.advance(length)?;
            if !record.is_empty() {
                return Ok(Some(record));
            }
        }
        Ok(None)
    }
}

impl<'r, R> Table<'r, R> {
    /// Returns the header, which converts the records.
    pub fn header(&self) -> &Header<'r> {
        &self.header
    }
}

impl<R: Read> Iterator for Table<'_, R> {
    type Item = Result<Record, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        let next = self.records.as_mut()?.read().transpose();
        if !matches!(next, Some(Ok(_))) {
            self.records = None;
        }
        next
    }
}
