//! Writes the document as CSV.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::format::Charset;
use crate::format::csv::{Audience, DecimalMark, LineEnd, UnknownColumns, Writer};
use crate::message::{Failure, Limits, MAX_VIOLATIONS, Stage, Text, Value, Violation, Violations};
use crate::route::body;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};

use super::{Pattern, csv_settings};

/// Writes the document as a body of the type `text/csv`. The document is an array of rows or one row, and a row is an
/// object. `null` and a missing member are empty cells. The expressions of later steps still see the document.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WriteCsv {
    /// The reader of the file, which decides whether text is protected or exact. Numbers are never escaped.
    pub reader: Audience,
    /// The JSON Schema of one row. Each row is validated against it.
    pub contract: Option<Spanned<String>>,
    /// The names of the columns, in order. If omitted, they are the members of `contract`.
    pub columns: Option<Spanned<Vec<Spanned<String>>>>,
    /// The treatment of members that are not columns. If omitted, they fail the message.
    pub unknown_columns: Option<UnknownColumns>,
    /// Whether the first row has the names of the columns; true if omitted.
    pub header: Option<bool>,
    /// The character between cells, or `tab`; the comma if omitted.
    pub delimiter: Option<Spanned<String>>,
    /// The decimal mark; `point` if omitted.
    pub decimal: Option<DecimalMark>,
    /// The charset; UTF-8 if omitted. A character that the charset lacks fails the message.
    pub charset: Option<Spanned<String>>,
    /// The end of each row; `crlf` if omitted.
    pub line_end: Option<LineEnd>,
}

#[derive(Debug)]
struct Compiled {
    writer: Writer,
    contract: Option<Arc<Contract>>,
}

impl Pattern for WriteCsv {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        // The document keeps its shape, but the body no longer has a contract.
        compiler.flow.becomes_made(Arc::clone(compiler.flow.documents()));
        let delimiter = self.delimiter.as_ref().and_then(|written| csv_settings::delimiter(compiler, written));
        let charset = self.charset.as_ref().and_then(|written| csv_settings::charset(compiler, written));
        let row = match &self.contract {
            Some(name) => Some(csv_settings::contract(compiler, name)?),
            None => None,
        };
        let columns = match &self.columns {
            Some(written) => csv_settings::names(compiler, written)?,
            None => row.iter().flat_map(|(_, columns)| columns.names()).cloned().collect(),
        };
        if columns.is_empty() {
            let hint = "add `columns`, or a `contract` with `properties`";
            csv_settings::invalid(compiler, &place.span, "`write_csv` has no columns", hint);
        }
        let mut writer = Writer::new(self.reader, columns);
        writer.unknown_columns = self.unknown_columns.unwrap_or_default();
        writer.header = self.header.unwrap_or(true);
        writer.delimiter = delimiter.unwrap_or_default();
        writer.decimal = self.decimal.unwrap_or_default();
        writer.charset = charset.unwrap_or(Charset::Utf8);
        writer.line_end = self.line_end.unwrap_or_default();
        Some(Box::new(Compiled { writer, contract: row.map(|(contract, _)| contract) }))
    }
}

impl Compiled {
    fn write(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let limits = run.limits();
        let rows = match run.document()? {
            Value::Array(rows) => rows.as_slice(),
            row => std::slice::from_ref(row),
        };
        let written = self.validate(rows, limits).and_then(|()| Ok(self.writer.write(rows, limits)?));
        let bytes = written.map_err(|violations| run.name_author(body::failure(violations, Stage::Process)))?;
        run.set_body(bytes.into(), self.writer.content_type().into());
        Ok(Flow::Continue)
    }

    fn validate(&self, rows: &[Value], limits: &Limits) -> Result<(), Violations> {
        let Some(contract) = &self.contract else { return Ok(()) };
        let violations = rows.iter().enumerate().flat_map(|(at, row)| {
            let of_row = contract.validate(row, limits).err().into_iter().flat_map(Violations::into_vec);
            of_row.map(move |violation| Violation { path: format!("/{at}{}", violation.path), ..violation })
        });
        Violations::none_of(violations.take(MAX_VIOLATIONS).collect())
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.write(run)))
    }

    fn describe(&self) -> Description<'_> {
        let reader = if self.writer.audience == Audience::Spreadsheet { "spreadsheet" } else { "program" };
        let columns: Vec<_> = self.writer.columns.iter().map(Text::as_str).collect();
        Description::line(format!("write CSV for a {reader}, with the columns {}", columns.join(", ")))
    }
}
