//! Large files in batches. The fuzz target compares the rows of batches with those of the whole file.

use std::io::{Cursor, Read, repeat};

use trunkline::format::csv::{Batch, Batches, Columns, Error, Labels, Reader};
use trunkline::message::Limits;

/// Returns the first batches of 1,000 rows.
fn batches(input: impl Read, limits: &Limits, most: usize) -> Result<Vec<Batch>, Error> {
    let reader = Reader::new(Columns::default());
    Batches::new(reader.open(input, Labels::default())?, 1000, limits).take(most).collect()
}

/// Returns a file with 20 columns.
fn file(rows: usize) -> String {
    let header: Vec<_> = (1..=20).map(|column| format!("c{column}")).collect();
    let rest = ";€".repeat(19);
    (0..rows).fold(header.join(";") + "\r\n", |file, row| file + &format!("{row}{rest}\r\n"))
}

#[test]
fn large_file_keeps_every_row_and_line() {
    let file = file(100_000);
    let batches = batches(file.as_bytes(), &Limits::default(), usize::MAX).expect("is valid");
    let lines = batches.iter().map(|batch| (batch.first_line, batch.last_line));
    assert!(lines.eq((0..100).map(|at| (at * 1000 + 2, at * 1000 + 1001))));
    assert!(batches.iter().flat_map(|batch| batch.text.lines().skip(1)).eq(file.lines().skip(1)));
}

#[test]
fn first_batch_reads_only_the_beginning() {
    let mut input = Cursor::new(file(100_000));
    batches(&mut input, &Limits::default(), 1).expect("is valid");
    assert!(input.position() < 2 << 20, "{} bytes", input.position());
}

#[test]
fn endless_row_is_refused() {
    let error = batches(b"a,b\n1,\"".chain(repeat(b'x')), &Limits::default(), 1).expect_err("is too long");
    assert!(matches!(error, Error::Invalid(violation) if violation.rule == "limit-row" && violation.line == Some(2)));
}

#[test]
fn late_invalid_byte_has_its_line() {
    let error = batches(file(20_000).as_bytes().chain(&b"\xFC"[..]), &Limits::default(), 99).expect_err("is invalid");
    assert!(matches!(error, Error::Invalid(violation) if violation.line == Some(20_002)));
}

#[test]
fn batch_ends_before_a_limit() {
    for limits in [
        Limits { nodes: 50, ..Limits::default() },
        Limits { body_bytes: 250, ..Limits::default() },
        Limits { output_bytes: 3000, ..Limits::default() },
    ] {
        let batches = batches(file(5).as_bytes(), &limits, 99).expect("is valid");
        assert_eq!(batches.iter().map(|batch| batch.first_line).collect::<Vec<_>>(), [2, 4, 6], "{limits:?}");
    }
}
