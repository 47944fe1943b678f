//! Writes objects as rows.

use std::collections::BTreeSet;
use std::fmt::Display;

use csv::{Terminator, WriterBuilder};

use crate::format::Charset;
use crate::format::json::pointer;
use crate::message::{Limits, Number, Text, Value, Violation};

use super::encode::{encode, name};
use super::{Audience, DecimalMark, Delimiter, LineEnd, MEDIA_TYPE, UnknownColumns};

/// The characters that begin a formula. Spreadsheets in East Asia also accept the full-width forms.
const FORMULA: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
const RULE: &str = "convert-csv";

/// The settings for writing files.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Writer {
    /// The reader of the file.
    pub audience: Audience,
    /// The names of the columns, in order.
    pub columns: Vec<Text>,
    /// The treatment of members that are not columns.
    pub unknown_columns: UnknownColumns,
    /// Whether the first row has the names of the columns.
    pub header: bool,
    /// The delimiter.
    pub delimiter: Delimiter,
    /// The decimal mark.
    pub decimal: DecimalMark,
    /// The charset.
    pub charset: Charset,
    /// The end of each row.
    pub line_end: LineEnd,
}

impl Writer {
    /// Creates a writer of RFC 4180 in UTF-8, with a header.
    pub fn new(audience: Audience, columns: Vec<Text>) -> Self {
        Self {
            audience,
            columns,
            unknown_columns: UnknownColumns::Keep,
            header: true,
            delimiter: Delimiter::default(),
            decimal: DecimalMark::Point,
            charset: Charset::Utf8,
            line_end: LineEnd::Crlf,
        }
    }

    /// Returns the content type of the files.
    pub fn content_type(&self) -> String {
        format!("{MEDIA_TYPE}; charset={}", name(self.charset))
    }

    /// Writes a file.
    ///
    /// # Errors
    /// The file would lose a value or be too large. The path begins with the index of the row.
    pub fn write(&self, rows: &[Value], limits: &Limits) -> Result<Vec<u8>, Violation> {
        let terminator = match self.line_end {
            LineEnd::Crlf => Terminator::CRLF,
            LineEnd::Lf => Terminator::Any(b'\n'),
        };
        let mark = Vec::from(if self.has_byte_order_mark() { "\u{FEFF}" } else { "" });
        let mut file = WriterBuilder::new().delimiter(self.delimiter.0).terminator(terminator).from_writer(mark);
        if self.header {
            file.write_record(self.columns.iter().map(|name| self.escaped(name))).map_err(internal)?;
        }
        let known = self.columns.iter().collect();
        for (at, row) in rows.iter().enumerate() {
            let in_row = |violation: Violation| Violation { path: format!("/{at}{}", violation.path), ..violation };
            file.write_record(self.cells(row, &known).map_err(in_row)?).map_err(internal)?;
            check_size(file.get_ref(), limits)?;
        }
        let text = String::from_utf8(file.into_inner().map_err(internal)?).map_err(internal)?;
        let bytes = encode(&text, self.charset).ok_or_else(|| Violation::new(RULE, "", self.lacks("the header")))?;
        check_size(&bytes, limits).map(|()| bytes.into_owned())
    }

    /// Excel reads a file without the mark in the legacy charset of its region.
    fn has_byte_order_mark(&self) -> bool {
        match self.charset {
            Charset::Utf16 => true,
            Charset::Utf8 | Charset::Utf16Le | Charset::Utf16Be => self.audience == Audience::Spreadsheet,
            Charset::Ascii | Charset::Latin1 | Charset::Other(_) => false,
        }
    }

    fn cells(&self, row: &Value, known: &BTreeSet<&Text>) -> Result<Vec<String>, Violation> {
        let Value::Object(members) = row else {
            return Err(Violation::new(RULE, "", format!("a row must be an object, not {}", row.type_name())));
        };
        if self.unknown_columns == UnknownColumns::Keep
            && let Some(name) = members.keys().find(|name| !known.contains(name))
        {
            return Err(in_member(name, "the member is not a column; add one, or set `unknown_columns: ignore`"));
        }
        self.columns.iter().map(|name| self.cell(name, members.get(name))).collect()
    }

    fn cell(&self, name: &str, value: Option<&Value>) -> Result<String, Violation> {
        match value {
            None | Some(Value::Null) => Ok(String::new()),
            Some(Value::Bool(value)) => Ok(value.to_string()),
            Some(Value::Number(number)) => Ok(number.to_string().replace('.', &self.decimal.character().to_string())),
            Some(Value::String(text)) if encode(text, self.charset).is_some() => Ok(self.escaped(text)),
            Some(Value::String(text)) => Err(in_member(name, &self.lacks("the text")).with_value(text)),
            Some(Value::Array(_) | Value::Object(_)) => {
                Err(in_member(name, "a cell cannot contain an array or an object; convert it to text in a transform"))
            }
        }
    }

    fn escaped(&self, text: &str) -> String {
        if self.audience == Audience::Spreadsheet && is_formula(text) { format!("'{text}") } else { text.to_owned() }
    }

    fn lacks(&self, place: &str) -> String {
        format!("{place} has a character that {} lacks; set another `charset`", name(self.charset))
    }
}

/// Whether a spreadsheet may run a text. A negative number is no formula, even if its type is text.
fn is_formula(text: &str) -> bool {
    let visible = text.trim_start_matches(|character: char| character.is_whitespace() || character.is_control());
    visible.starts_with(FORMULA) && Number::parse(&text.replace(',', ".")).is_none()
}

fn check_size(bytes: &[u8], limits: &Limits) -> Result<(), Violation> {
    if bytes.len() <= limits.output_bytes {
        return Ok(());
    }
    Err(Violation::new("limit-output", "", format!("the file has more than {} bytes", limits.output_bytes)))
}

fn in_member(name: &str, message: &str) -> Violation {
    let mut violation = Violation::new(RULE, "", message);
    pointer::push(&mut violation.path, name);
    violation
}

fn internal(error: impl Display) -> Violation {
    Violation::new("internal", "", error.to_string())
}
