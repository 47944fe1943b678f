//! Reads CSV from foreign bytes, and checks the result. The fuzzer and the tests run the same function.

use std::sync::LazyLock;

use trunkline_document::contract::{Files, Registry};
use trunkline_document::diagnostic::SourceFile;
use trunkline_document::format::csv::{Batches, Columns, Error, Excerpt, Labels, Reader};
use trunkline_document::message::{Limits, Value, Violations};

const ROW: &str =
    r#"{"properties": {"a": {}, "n": {"type": "number"}, "d": {"format": "date"}, "b": {"type": "boolean"}}}"#;

/// A reader with a contract, one without, and one for files without a header.
static READERS: LazyLock<[Reader; 3]> = LazyLock::new(|| {
    let contracts = Registry::new(Files::from([("row.json".into(), SourceFile::new("row.json", ROW))]));
    let columns = contracts.resolve("row").expect("is valid").columns().expect("describes objects");
    let mut headless = Reader::new(columns.clone());
    headless.names = Some(vec!["a".into(), "n".into()]);
    [Reader::new(columns), Reader::new(Columns::default()), headless]
});

/// A line with the outcome of its row.
type Row = (u64, Result<Value, Violations>);

/// Reads CSV. The batches of an accepted file have the same rows, lines and violations. A refusal has a line.
pub fn csv(data: &[u8]) -> bool {
    READERS.iter().filter(|reader| accepts(reader, data)).count() > 0
}

fn accepts(reader: &Reader, data: &[u8]) -> bool {
    let whole = match rows(reader, data, Labels::default()) {
        Ok(rows) => rows,
        Err(error) => {
            assert!(matches!(error, Error::Invalid(violation) if violation.line.is_some()));
            return false;
        }
    };
    let (table, limits) = (reader.open(data, Labels::default()).expect("opens again"), Limits::default());
    let batched = Batches::new(table, 2, &limits).flat_map(|batch| {
        let batch = batch.expect("the file is valid");
        let labels = Labels::new(None, Excerpt::of(&batch.content_type));
        rows(reader, batch.text.as_bytes(), labels).expect("the batch is valid")
    });
    assert_eq!(batched.collect::<Vec<_>>(), whole, "{}", data.escape_ascii());
    true
}

fn rows(reader: &Reader, data: &[u8], labels: Labels) -> Result<Vec<Row>, Error> {
    let table = reader.open(data, labels)?;
    let header = table.header().clone();
    table.map(|record| record.map(|record| (record.line(), header.row(&record)))).collect()
}
