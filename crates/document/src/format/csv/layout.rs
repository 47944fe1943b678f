//! Finds the delimiter and the header in the first rows of a file.

use std::cmp::Reverse;

use crate::message::Violation;

use super::record::{Cell, Parser, Record};
use super::{Columns, Delimiter, Reader, header, in_line};

/// The number of records that are examined, including empty ones.
const SAMPLE: usize = 100;
const RULE: &str = "csv-delimiter";

/// The form of a table in its file.
pub(super) struct Layout {
    pub(super) delimiter: Delimiter,
    /// The number of records above the header, without empty ones.
    pub(super) titles: usize,
}

/// The first records of a file as one delimiter splits them, without empty ones.
struct Sample {
    delimiter: Delimiter,
    records: Vec<Record>,
    /// The index of the most likely header.
    header: usize,
}

impl Layout {
    /// Examines a text that begins in `line`. `stated` is the delimiter, if the file or the route names it.
    pub(super) fn find(reader: &Reader, stated: Option<Delimiter>, text: &str, line: u64) -> Result<Self, Violation> {
        if stated.is_none() && is_document(text) {
            return Err(in_line(line, RULE, "the text looks like JSON, XML or HTML; set `delimiter` if it is CSV"));
        }
        let delimiters = if stated.is_some() { stated.as_slice() } else { &Delimiter::COMMON };
        let samples: Vec<_> = delimiters.iter().map(|delimiter| Sample::new(reader, *delimiter, text, line)).collect();
        let chosen = match (samples.as_slice(), &reader.names) {
            ([only], _) => Some(only),
            (_, Some(names)) => by_width(&samples, names.len()),
            (_, None) => by_names(&samples, &reader.columns).or_else(|| by_shape(&samples)),
        };
        let Some(sample) = chosen else {
            let message = "the first rows do not show the delimiter and the columns clearly; set `delimiter`, or \
                           `skip_lines` if the table begins further down";
            return Err(in_line(line, RULE, message));
        };
        if let Some((above, [found, ..])) = sample.records.split_at_checked(sample.header)
            && let Some(row) = data_among(above, found, &reader.columns)
        {
            let skipped = found.line - 1;
            let message = format!("this line is above the header, but may be data; set `skip_lines: {skipped}` if not");
            return Err(in_line(row.line, header::RULE, message));
        }
        if let ([only], None, true) = (sample.table(), &reader.names, reader.columns.is_empty())
            && only.filled().any(|text| is_figure(text) && text.contains(['.', ',', '/', '-']))
        {
            return Err(in_line(only.line, header::RULE, "the only row seems to be data, not a header; set `columns`"));
        }
        Ok(Self { delimiter: sample.delimiter, titles: sample.header })
    }
}

impl Sample {
    fn new(reader: &Reader, delimiter: Delimiter, mut text: &str, mut line: u64) -> Self {
        let mut parser = Parser::new(delimiter, reader.quotes);
        // An error only ends the sample. It is reported when the table is read with this delimiter.
        let records = std::iter::from_fn(|| {
            let (record, length) = (!text.is_empty()).then(|| parser.record(text, line))?.ok()?;
            (text, line) = (text.get(length..)?, record.last_line() + 1);
            Some(record)
        });
        let records: Vec<_> = records.take(SAMPLE).filter(|record| !record.is_empty()).collect();
        let may_have_title = reader.skip_lines.is_none() && reader.names.is_none();
        let header = may_have_title.then(|| with_names(&records, &reader.columns).or_else(|| below_title(&records)));
        Self { delimiter, header: header.flatten().unwrap_or_default(), records }
    }

    /// Returns the header and the records below it.
    fn table(&self) -> &[Record] {
        self.records.get(self.header..).unwrap_or_default()
    }
}

/// Whether a text begins like another format, such as an error page. It could pass as a table without rows.
fn is_document(text: &str) -> bool {
    let start: String = text.chars().filter(|character| !character.is_whitespace()).take(5).collect();
    ["{\"", "{}", "[{", "[]", "<?xml", "<!", "<html"].iter().any(|known| start.starts_with(known))
}

/// Finds the first record with the most names of the contract.
fn with_names(records: &[Record], columns: &Columns) -> Option<usize> {
    best(records.iter().map(|record| known_names(record, columns)).zip(0..))
}

/// Finds the header below a title without knowing its names. An empty row must separate the two, unless a spreadsheet
/// has filled the title's row with empty cells.
fn below_title(records: &[Record]) -> Option<usize> {
    (1..records.len()).find(|at| {
        let Some((above @ [.., last], table @ [header, row, ..])) = records.split_at_checked(*at) else { return false };
        let is_single = |title: &Record| title.filled().count() == 1;
        let is_padded = |title: &Record| is_single(title) && title.cells.len() > 2 && !is_filled(title.cells.last());
        // Two cells can also be a narrow table, so they need more evidence.
        let is_heading = above.iter().all(|title| is_single(title) && is_filled(title.cells.first()));
        let has_names = !header.filled().any(is_figure) && (above.iter().all(is_single) || !is_apart(header, row));
        (is_apart(last, header) || above.iter().all(is_padded))
            && (is_heading || has_names)
            && is_regular(table)
            && above.iter().all(|title| is_title(title, header))
    })
}

/// Returns a record above the header that may belong to a table.
fn data_among<'r>(above: &'r [Record], header: &Record, columns: &Columns) -> Option<&'r Record> {
    let is_adjacent = above.last().is_some_and(|last| !is_apart(last, header));
    above.iter().find(|record| {
        let is_header = known_names(record, columns) > 1;
        let is_row = is_adjacent && record.filled().nth(1).is_some_and(is_amount);
        is_header || is_row || !is_title(record, header)
    })
}

/// Whether an empty row separates two records.
fn is_apart(upper: &Record, lower: &Record) -> bool {
    upper.last_line() + 1 < lower.line
}

fn is_filled(cell: Option<&Cell>) -> bool {
    cell.is_some_and(|cell| !cell.trimmed().is_empty())
}

/// Whether a text is a number, a date or a time.
fn is_figure(text: &str) -> bool {
    text.contains(|one: char| one.is_ascii_digit()) && !text.contains(char::is_alphabetic)
}

/// Whether a text is a number, and not a date or a time.
fn is_amount(text: &str) -> bool {
    text.replace(',', ".").parse::<f64>().is_ok()
}

/// Chooses the delimiter that produces the most names of the contract.
fn by_names<'s>(samples: &'s [Sample], columns: &Columns) -> Option<&'s Sample> {
    best(samples.iter().filter_map(|sample| Some((known_names(sample.table().first()?, columns), sample))))
}

/// Chooses the only delimiter that produces a table. A file without any delimiter has one column.
fn by_shape(samples: &[Sample]) -> Option<&Sample> {
    if !samples.iter().flat_map(|sample| &sample.records).any(is_split) {
        return samples.first();
    }
    let occurring = samples.iter().filter(|sample| sample.table().iter().take(2).any(is_split));
    let has_columns = |sample: &&Sample| sample.table().first().is_some_and(is_split);
    let regular = occurring.clone().filter(has_columns).filter(|sample| is_regular(sample.table()));
    only(occurring).filter(has_columns).or_else(|| only(regular))
}

/// Chooses the only delimiter that produces the most rows with enough cells, in a file without a header.
fn by_width(samples: &[Sample], width: usize) -> Option<&Sample> {
    if width == 1 {
        return samples.first();
    }
    let fits = |record: &&Record| is_split(record) && record.cells.len() >= width;
    let rows = |sample: &Sample| sample.records.iter().filter(fits).count();
    match samples.iter().map(rows).max()? {
        0 => by_shape(samples),
        most => only(samples.iter().filter(|sample| rows(sample) == most)),
    }
}

fn known_names(record: &Record, columns: &Columns) -> usize {
    record.filled().filter(|name| columns.find(name).is_some()).count()
}

fn is_split(record: &Record) -> bool {
    record.cells.len() > 1 && record.misquoted().is_none()
}

/// Whether the first row and most other rows have as many cells as the header.
fn is_regular(table: &[Record]) -> bool {
    let [header, rows @ ..] = table else { return false };
    let fits = |row: &Record| row.cells.len() == header.cells.len();
    rows.first().is_none_or(fits) && rows.iter().filter(|row| fits(row)).count() * 2 >= rows.len()
}

/// Whether a record looks like a title, or like a label with its value.
fn is_title(record: &Record, header: &Record) -> bool {
    record.filled().count() < header.filled().count().min(3)
}

/// Returns the first item with the highest score above zero.
fn best<T>(scored: impl Iterator<Item = (usize, T)>) -> Option<T> {
    scored.filter(|(score, _)| *score > 0).min_by_key(|(score, _)| Reverse(*score)).map(|(_, item)| item)
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}
