//! The settings for reading a body as CSV.

mod rows;

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::format::csv::{Columns, DateOrder, DecimalMark, Grouping, Reader, Totals, UnknownColumns};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::parts::{How, OnFailure};
use crate::route::engine::step::Step;
use crate::route::model::Steps;
use crate::transform::Documents;

use super::{Pattern, csv_settings, split};

use rows::{EachRow, Rows};

/// Reads the body as CSV. Each row becomes an object with a member for each column.
///
/// Without `steps`, the document becomes the array of all rows, and one bad row fails the message. With `steps`, each
/// row is a part as in `split`: a bad row fails alone, and a retry or a replay repeats only the failed rows. Then the
/// route continues with the original message.
///
/// The step recognizes byte order marks, common delimiters, empty rows and a title above the header. It refuses an
/// ambiguous form, and names the setting that decides it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ReadCsv {
    /// The JSON Schema of one row, which has the types of the columns. If omitted, every cell is text.
    pub contract: Option<Spanned<String>>,
    /// The steps that process each row. The message can then have at most 10000 rows.
    pub steps: Option<Steps>,
    /// The number of rows that are processed in parallel, from 1 to 100; 1 if omitted.
    pub parallel: Option<Spanned<u32>>,
    /// The effect of a failed row on the other rows; `apart` if omitted. With `together`, a file source publishes each
    /// file as one message.
    pub on_failure: Option<Spanned<OnFailure>>,
    /// The charset of a body that has no byte order mark and names none in its content type; UTF-8 if omitted.
    pub charset: Option<Spanned<String>>,
    /// The character between cells, or `tab`. If omitted, the first rows must show a comma, a semicolon, a tab or `|`.
    pub delimiter: Option<Spanned<String>>,
    /// The number of lines above the table. If omitted, the step looks for the header in the first 100 rows.
    pub skip_lines: Option<u32>,
    /// The names of the columns of a file without a header. With `skip_lines: 1`, they replace the header.
    pub columns: Option<Spanned<Vec<Spanned<String>>>>,
    /// The treatment of columns that have no name or are not in the contract; `keep` if omitted.
    pub unknown_columns: Option<UnknownColumns>,
    /// The treatment of a row of totals. If omitted, the row fails.
    pub totals: Option<Totals>,
    /// Whether `"` encloses cells; true if omitted. Otherwise it is ordinary text.
    pub quotes: Option<bool>,
    /// Whether a row may omit or add empty cells at its end; false if omitted.
    pub ragged: Option<bool>,
    /// Whether spaces around text without quotes are removed. If omitted, they are removed only if the header has a
    /// space after each delimiter.
    pub trim: Option<bool>,
    /// The decimal mark. If omitted, it is the point, but `1.234` is refused where it may be an integer.
    pub decimal: Option<Spanned<DecimalMark>>,
    /// The mark between thousands. If omitted, numbers have none.
    pub grouping: Option<Spanned<Grouping>>,
    /// Whether a cell may look like `1.23E+15`; false if omitted, because spreadsheets round long ids to this form.
    pub scientific: Option<Spanned<bool>>,
    /// The order of day and month in columns with `"format": "date"`. If omitted, dates must begin with the year.
    pub dates: Option<Spanned<DateOrder>>,
    /// The first of the hundred years that a year with two digits stands for, such as 1970. If omitted, a year needs
    /// four digits.
    pub first_year: Option<Spanned<u16>>,
    /// The sign or code of the currency that numbers may have before or after their digits, such as `$` or `EUR`.
    pub currency: Option<Spanned<String>>,
}

impl Pattern for ReadCsv {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        refuse_document(place, compiler);
        self.warn_of_unused(compiler);
        let (contract, columns) =
            self.contract.as_ref().and_then(|name| csv_settings::contract(compiler, name)).unzip();
        let reader = Arc::new(self.reader(columns.unwrap_or_default(), compiler));
        let each = self.steps.as_ref().map(|steps| self.each_row(steps, contract.clone(), place, compiler));
        if each.is_none() {
            compiler.flow.becomes_made(Documents::list(&Documents::of(contract.as_ref())));
        }
        Some(Box::new(Rows { reader, contract, each }))
    }
}

impl ReadCsv {
    fn reader(&self, columns: Columns, compiler: &mut Compiler<'_>) -> Reader {
        let mut reader = Reader::new(columns);
        reader.charset = self.charset.as_ref().and_then(|written| csv_settings::charset(compiler, written));
        reader.delimiter = self.delimiter.as_ref().and_then(|written| csv_settings::delimiter(compiler, written));
        reader.names = self.columns.as_ref().and_then(|written| csv_settings::names(compiler, written));
        reader.skip_lines = self.skip_lines;
        reader.unknown_columns = self.unknown_columns.unwrap_or_default();
        reader.totals = self.totals;
        reader.quotes = self.quotes.unwrap_or(true);
        reader.ragged = self.ragged.unwrap_or_default();
        reader.trim = self.trim;
        reader.decimal = self.decimal.as_ref().map(|written| written.value);
        reader.grouping = self.grouping.as_ref().map(|written| written.value);
        reader.scientific = self.scientific.as_ref().is_some_and(|written| written.value);
        reader.dates = self.dates.as_ref().map(|written| written.value);
        reader.first_year = self.first_year.as_ref().map(|written| written.value);
        reader.currency = self.currency.as_ref().map(|written| written.value.clone());
        if let Some(year) = self.first_year.as_ref().filter(|year| !(1000..=9900).contains(&year.value)) {
            csv_settings::invalid(compiler, &year.span, "this is not a year with four digits", "write `1970`");
        }
        if let Some(currency) = &self.currency
            && !currency.chars().any(|one| !one.is_ascii_digit() && !" +-.,'()".contains(one))
        {
            csv_settings::invalid(compiler, &currency.span, "this is not a currency", "write `$` or `EUR`");
        }
        if let (Some(written), Some(names)) = (&self.columns, &reader.names)
            && let Some(name) = reader.columns.missing(names)
        {
            let message = format!("the contract requires the column `{name}`");
            csv_settings::invalid(compiler, &written.span, message, "add it to the list");
        }
        if let Some(grouping) = &self.grouping
            && grouping.value.characters().contains(&reader.decimal.unwrap_or_default().character())
        {
            let message = "thousands and fractions have the same mark";
            csv_settings::invalid(compiler, &grouping.span, message, "set `decimal` to the other mark");
        }
        reader
    }

    fn each_row(
        &self,
        steps: &Steps,
        contract: Option<Arc<Contract>>,
        place: &Place<'_>,
        compiler: &mut Compiler<'_>,
    ) -> EachRow {
        if steps.is_empty() {
            split::has_no_steps(compiler, &place.span, "read_csv");
        }
        let before = compiler.flow.clone();
        compiler.flow.becomes(contract);
        let steps = compiler.fork("read_csv", steps, place.id);
        compiler.flow = before;
        let parallel = split::number(compiler, self.parallel.as_ref(), split::MOST_PARALLEL).unwrap_or(1);
        let on_failure = split::on_failure(compiler, self.on_failure.as_ref(), OnFailure::Apart);
        EachRow { steps, how: How { noun: "line", parallel: parallel as usize, on_failure, goes_on: false } }
    }

    fn warn_of_unused(&self, compiler: &mut Compiler<'_>) {
        if self.contract.is_none() {
            needs("contract", self.decimal.as_ref(), compiler);
            needs("contract", self.grouping.as_ref(), compiler);
            needs("contract", self.scientific.as_ref(), compiler);
            needs("contract", self.dates.as_ref(), compiler);
            needs("contract", self.first_year.as_ref(), compiler);
            needs("contract", self.currency.as_ref(), compiler);
        }
        if self.steps.is_none() {
            needs("steps", self.parallel.as_ref(), compiler);
            needs("steps", self.on_failure.as_ref(), compiler);
        }
    }
}

fn needs<T>(key: &str, setting: Option<&Spanned<T>>, compiler: &mut Compiler<'_>) {
    if let Some(written) = setting {
        let hint = format!("add `{key}`, or remove the setting");
        compiler.no_effect(&written.span, format!("this setting has no effect without `{key}`"), &hint);
    }
}

/// Reports an error if the body is known to be JSON or XML.
fn refuse_document(place: &Place<'_>, compiler: &mut Compiler<'_>) {
    let Some(known) = compiler.flow.known().next() else { return };
    let message = format!("`read_csv` needs CSV, but a document of `{}` reaches it", known.reference());
    compiler.report(
        Diagnostic::error(codes::CONTRACT_MISMATCH, compiler.file, place.span.clone(), message)
            .hint("name the contract of a row in `contract` of this step, and not in `accepts`"),
    );
}
