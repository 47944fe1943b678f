//! Turns the rows of a body into one array, or into parts.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use crate::contract::Contract;
use crate::endpoint::BoxFuture;
use crate::format::csv::{Header, Reader, Record};
use crate::message::{Author, Failure, Kind, Limits, MAX_VIOLATIONS, Value, Violations};
use crate::route::body::table;
use crate::route::engine::run::Run;
use crate::route::engine::run::parts::{How, OnFailure};
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::pattern::split;
use crate::route::recovery::remaining_parts::MOST_PARTS;

/// The compiled step `read_csv`.
#[derive(Debug)]
pub(super) struct Rows {
    pub(super) reader: Arc<Reader>,
    pub(super) contract: Option<Arc<Contract>>,
    pub(super) each: Option<EachRow>,
}

/// The processing of each row.
#[derive(Debug)]
pub(super) struct EachRow {
    pub(super) steps: Sequence,
    pub(super) how: How,
}

/// The table of one message.
struct Sheet<'a> {
    header: Header<'a>,
    records: Vec<Record>,
    contract: Option<&'a Arc<Contract>>,
    limits: &'a Limits,
    author: Author,
}

impl Rows {
    async fn read(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let (limits, most) = (run.limits(), if self.each.is_some() { MOST_PARTS as usize } else { usize::MAX });
        let read = table::read(run.readable(), &self.reader, most, limits);
        let (header, records) = read.map_err(|failure| run.name_author(failure))?;
        let sheet = Sheet { header, records, contract: self.contract.as_ref(), limits, author: run.author() };
        let ignored: Vec<_> = sheet.records.iter().filter(|record| sheet.header.ignores(record)).map(name).collect();
        if let Some(first) = ignored.get(..ignored.len().min(MAX_VIOLATIONS)).filter(|first| !first.is_empty()) {
            let text = format!("rows of totals are ignored ({}): {}", ignored.len(), first.join(", "));
            run.ports().log(tracing::Level::INFO, &run.original().properties, &text);
        }
        let result = match &self.each {
            Some(each) => sheet.in_parts(each, run).await,
            None => sheet.array().and_then(|rows| run.set(rows, None)),
        };
        result.map(|()| Flow::Continue).map_err(|failure| sheet.with_all_rows(failure))
    }
}

impl Sheet<'_> {
    fn data(&self) -> impl Iterator<Item = &Record> {
        self.records.iter().filter(|record| !self.header.ignores(record))
    }

    fn array(&self) -> Result<Value, Failure> {
        let rows = self.data().map(|record| {
            let row = self.row(record).map_err(|violations| self.failure(violations));
            row.map_err(|failure| Failure { reason: format!("{}: {}", name(record), failure.reason), ..failure })
        });
        rows.collect()
    }

    async fn in_parts(&self, each: &EachRow, run: &mut Run<'_>) -> Result<(), Failure> {
        let (count, made) = (u32::try_from(self.records.len()).unwrap_or(MOST_PARTS), AtomicUsize::new(0));
        let record = |position: u32| self.records.get(position as usize - 1);
        let line = |position| record(position).map(name).unwrap_or_default();
        let no_steps = Sequence::default();
        run.in_named_parts(each.how, count, line, |position, fork| {
            let record = record(position).ok_or_else(|| Failure::permanent(Kind::Internal, "the row is missing"))?;
            if self.header.ignores(record) {
                return Ok(&no_steps);
            }
            fork.set(self.row(record).map_err(|violations| self.failure(violations))?, self.contract)?;
            split::count_bytes(fork, &made)?;
            split::belongs(fork, position, count);
            Ok(&each.steps)
        })
        .await
    }

    /// Converts and validates a record.
    fn row(&self, record: &Record) -> Result<Value, Violations> {
        let row = self.header.row(record)?;
        let invalid = self.contract.and_then(|contract| contract.validate(&row, self.limits).err());
        let violations = invalid.into_iter().flat_map(Violations::into_vec);
        Violations::none_of(violations.map(|violation| self.header.locate(record, violation)).collect()).map(|()| row)
    }

    fn failure(&self, violations: Violations) -> Failure {
        Failure { author: self.author.clone(), ..table::row_failure(violations) }
    }

    /// Adds the violations of further rows to the failure of a bad row, so that the sender can correct several at once.
    fn with_all_rows(&self, failure: Failure) -> Failure {
        if failure.step.is_some() || failure.kind == Kind::Limit {
            return failure;
        }
        let all = self.data().filter_map(|record| self.row(record).err()).flat_map(Violations::into_vec);
        Failure { violations: Violations::none_of(all.take(MAX_VIOLATIONS).collect()).err(), ..failure }
    }
}

fn name(record: &Record) -> String {
    format!("line {}", record.line())
}

impl Step for Rows {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.read(run))
    }

    fn row_reader(&self) -> Option<&Arc<Reader>> {
        self.each.as_ref().filter(|each| each.how.on_failure == OnFailure::Apart).map(|_| &self.reader)
    }

    fn describe(&self) -> Description<'_> {
        let rows = self.contract.as_ref().map_or("text", |contract| contract.reference());
        match &self.each {
            None => Description::line(format!("read CSV as an array of rows of {rows}")),
            Some(EachRow { steps, how }) => Description {
                text: format!("read CSV as rows of {rows}; {}", how.on_failure),
                branches: vec![("each row".to_owned(), steps)],
            },
        }
    }
}
