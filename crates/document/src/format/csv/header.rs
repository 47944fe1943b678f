//! Matches the names of a file with the columns of the contract, and converts records to objects.

use std::collections::BTreeSet;

use crate::format::json::pointer;
use crate::message::{MAX_VIOLATIONS, Members, Text, Value, Violation, Violations};

use super::cell::Converter;
use super::record::{Cell, QUOTE_HINT, Quotes, Record};
use super::totals::has_totals;
use super::{Column, Delimiter, Reader, Totals, UnknownColumns, in_line};

pub(super) const RULE: &str = "csv-header";
const CELLS: &str = "csv-cells";

/// The columns of one file.
#[derive(Clone, Debug)]
pub struct Header<'r> {
    reader: &'r Reader,
    pub(super) delimiter: Delimiter,
    /// The header row, if the file has one.
    pub(super) written: Option<Record>,
    slots: Vec<Slot<'r>>,
    trims: bool,
}

/// A column of the file.
#[derive(Clone, Debug)]
struct Slot<'r> {
    /// The name as the contract spells it, or else as the file does. It can be empty.
    name: Text,
    column: Option<&'r Column>,
    is_ignored: bool,
}

impl<'r> Slot<'r> {
    fn new(reader: &'r Reader, name: &Text) -> Self {
        let column = reader.columns.find(name);
        let is_unknown = name.is_empty() || (column.is_none() && !reader.columns.is_empty());
        let is_ignored = is_unknown && reader.unknown_columns == UnknownColumns::Ignore;
        Self { name: column.map_or(name, |column| &column.name).clone(), column, is_ignored }
    }
}

impl<'r> Header<'r> {
    pub(super) fn new(reader: &'r Reader, delimiter: Delimiter, written: Option<Record>) -> Result<Self, Violation> {
        let refusal = |message: String| in_line(written.as_ref().map_or(1, Record::line), RULE, message);
        let names: Vec<Text> = match (&reader.names, &written) {
            (Some(names), _) => names.clone(),
            (None, None) => return Err(refusal("the file has no header row".to_owned())),
            (None, Some(record)) if record.misquoted().is_some() => {
                return Err(refusal(format!("text follows a closing quote; set `delimiter`, {QUOTE_HINT}")));
            }
            (None, Some(record)) if record.source.contains('\0') => {
                return Err(refusal("the header has zero bytes; set `charset` if the file is in UTF-16".to_owned()));
            }
            (None, Some(record)) => record.cells.iter().map(|cell| Text::from(cell.trimmed())).collect(),
        };
        let slots: Vec<_> = names.iter().map(|name| Slot::new(reader, name)).collect();
        let is_foreign = slots.iter().all(|slot| slot.column.is_none());
        if let Some(name) = reader.columns.missing(&names).or(reader.columns.names().next().filter(|_| is_foreign)) {
            let hint = "set `columns` if the file has no header, or `delimiter` if it has an unusual one";
            return Err(refusal(format!("the header has no column `{name}`; add it, or {hint}")));
        }
        let mut seen = BTreeSet::new();
        let mut kept = slots.iter().filter(|slot| !slot.is_ignored && !slot.name.is_empty());
        if let Some(Slot { name, .. }) = kept.find(|slot| !seen.insert(slot.name.clone())) {
            let hint = "rename one, or replace the header with `skip_lines` and `columns`";
            return Err(refusal(format!("the header has the column `{name}` twice; {hint}")));
        }
        let trims = reader.trim.unwrap_or_else(|| written.as_ref().is_some_and(has_spaced_delimiters));
        Ok(Self { reader, delimiter, written, slots, trims })
    }

    /// Returns the number of values that a record counts for in the limit of nodes.
    pub fn nodes(&self, record: &Record) -> usize {
        record.cells.len().max(self.slots.len()) + 1
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &Text> {
        self.slots.iter().map(|slot| &slot.name)
    }

    /// Whether the route drops a record. It keeps its position, so that a replay finds the same rows.
    pub fn ignores(&self, record: &Record) -> bool {
        self.reader.totals == Some(Totals::Ignore) && has_totals(record)
    }

    /// Converts a record to an object.
    ///
    /// # Errors
    /// The record does not match the header, or cells do not have the types of their columns.
    pub fn row(&self, record: &Record) -> Result<Value, Violations> {
        if self.reader.totals.is_none() && has_totals(record) {
            let message = "the row seems to contain totals; set `totals: ignore`, or `totals: keep` if it is data";
            return Err(in_line(record.line, "csv-totals", message).into());
        }
        self.check_shape(record)?;
        let converter = Converter { reader: self.reader, delimiter: self.delimiter };
        let (mut members, mut violations) = (Members::with_capacity(self.slots.len()), Vec::new());
        for (at, slot) in self.slots.iter().enumerate().filter(|(_, slot)| !slot.is_ignored) {
            let text = record.cells.get(at).map_or("", |cell| self.text(cell));
            if slot.name.is_empty() {
                if !text.trim().is_empty() {
                    let message = "the column has a value but no name; name it, or set `unknown_columns: ignore`, or \
                                   `skip_lines` if the header is further down";
                    return Err(self.in_cell(record, at, CELLS, message.to_owned()).with_value(text).into());
                }
                continue;
            }
            match converter.value(text, slot.column) {
                Ok(Some(value)) => members.append(slot.name.clone(), value),
                Ok(None) => {}
                Err(_) if violations.len() == MAX_VIOLATIONS => break,
                Err(error) => violations.push(self.in_cell(record, at, "type", error.to_string()).with_value(text)),
            }
        }
        Violations::none_of(violations).map(|()| Value::object(members))
    }

    /// Adds the line and the number of the cell to a violation of the row's contract.
    pub fn locate(&self, record: &Record, violation: Violation) -> Violation {
        let member = pointer::tokens(&violation.path).next();
        let column = (1..).zip(self.names()).find(|(_, name)| Some(name.as_str()) == member.as_deref());
        Violation { line: u32::try_from(record.line).ok(), column: column.map(|(number, _)| number), ..violation }
    }

    fn text<'c>(&self, cell: &'c Cell) -> &'c str {
        if self.trims && cell.quotes == Quotes::Absent { cell.trimmed() } else { &cell.text }
    }

    /// Refuses even an additional empty cell, because a stray delimiter may have moved the cells before it.
    fn check_shape(&self, record: &Record) -> Result<(), Violation> {
        if let Some(at) = record.misquoted() {
            return Err(self.in_cell(record, at, "csv-quote", format!("text follows the closing quote; {QUOTE_HINT}")));
        }
        let (found, expected) = (record.cells.len(), self.slots.len());
        let lacks_cells = self.names().skip(found).any(|name| !name.is_empty());
        let hint = if record.cells.iter().skip(expected).any(|cell| !cell.trimmed().is_empty()) {
            "put quotes around text that contains the delimiter, or set `skip_lines` if the header is further down"
        } else if (lacks_cells || found > expected) && !self.reader.ragged {
            "set `ragged: true` if rows omit or add empty cells at their end"
        } else if expected > 1 && self.is_repeated_by(record) {
            return Err(in_line(record.line, RULE, "the row repeats the names of the columns"));
        } else {
            return Ok(());
        };
        Err(in_line(record.line, CELLS, format!("expected {expected} cells, found {found}; {hint}")))
    }

    fn is_repeated_by(&self, record: &Record) -> bool {
        let cells = record.cells.iter().map(|cell| cell.trimmed().trim_start_matches('\u{FEFF}'));
        match &self.written {
            Some(header) => cells.eq(header.cells.iter().map(Cell::trimmed)),
            None => cells.eq(self.names().map(Text::as_str)),
        }
    }

    fn in_cell(&self, record: &Record, at: usize, rule: &str, message: String) -> Violation {
        let mut violation = Violation { column: u32::try_from(at + 1).ok(), ..in_line(record.line, rule, message) };
        if let Some(slot) = self.slots.get(at).filter(|slot| !slot.name.is_empty()) {
            pointer::push(&mut violation.path, &slot.name);
        }
        violation
    }
}

/// Whether a space follows every delimiter, such as in `sku, name, price`.
fn has_spaced_delimiters(header: &Record) -> bool {
    let is_spaced = |cell: &Cell| cell.quotes == Quotes::Absent && cell.text.starts_with(' ');
    header.cells.len() > 1 && header.cells.iter().skip(1).all(is_spaced)
}
