//! Rows as parts: a bad row fails alone, and only failed rows are repeated.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use trunkline::message::{Author, Failure, Kind, Message};
use trunkline::route::ports::fake::Fake;
use trunkline::route::recovery::remaining_parts::mark;

use super::route::{ROW, Route, SEND, message, text};

const FILE: &str = "Prices\n\nsku;price\nA;1\nB;2,5\n\nC;-3\nD\nE;5\n";

fn each_row(settings: &str) -> String {
    format!("read_csv: {{ contract: row, steps: [{SEND}], {settings} }}")
}

fn ids(sent: &[Message]) -> Vec<&str> {
    sent.iter().filter_map(|message| message.properties.message_id.as_deref()).collect()
}

fn replayed(file: &str, failure: Option<Failure>) -> Message {
    let mut message = message(file);
    mark(&mut message.headers, &failure.expect("has failed").left.expect("has remaining rows"));
    message
}

#[test]
fn bad_rows_fail_alone_with_line_and_column() {
    let (sent, failure) = Route::new(ROW, &each_row("")).run(message(FILE));
    assert_eq!(ids(&sent), ["m.1", "m.5"]);
    assert_eq!(text(&sent[1]), r#"{"sku":"E","price":5}"#);
    let Failure { kind, author, reason, violations, .. } = failure.expect("has failed");
    assert_eq!((kind, author), (Kind::Contract, Author::Sender));
    assert!(reason.starts_with("line 5: column `price` has `2,5`"), "{reason}");
    assert!(reason.ends_with("set `decimal: comma` (and 2 more failed)"), "{reason}");
    let places: Vec<_> = violations.expect("has some").iter().map(|one| (one.line, one.column)).collect();
    assert_eq!(places, [(Some(5), Some(2)), (Some(7), Some(2)), (Some(8), None)]);
}

#[test]
fn rows_that_fail_together_send_nothing() {
    Route::new(ROW, &each_row("on_failure: together")).assert_refuses(FILE, &["line 5"]);
}

#[test]
fn corrected_route_repeats_only_thousands_of_scattered_rows() {
    let file = format!("sku;price\n{}", "A;1\nB;2,5\n".repeat(5000));
    let filtered = format!("read_csv: {{ contract: row, steps: [filter: {{ when: .price > 1 }}, {SEND}] }}");
    let (_, failure) = Route::new(ROW, &filtered).run(message(&file));
    let (sent, failure) = Route::new(ROW, &each_row("decimal: comma")).run(replayed(&file, failure));
    assert!(failure.is_none(), "{failure:?}");
    assert_eq!(ids(&sent), (1..=5000).map(|row| format!("m.{}", row * 2)).collect::<Vec<_>>());
}

#[test]
fn moved_step_does_not_drop_the_failed_rows() {
    let letter = replayed(FILE, Route::new(ROW, &each_row("")).run(message(FILE)).1);
    let step = each_row("decimal: comma");
    let (sent, failure) = Route::new(ROW, &format!("log: $headers, {step}")).run(letter.clone());
    assert!(sent.is_empty() && failure.expect("has failed").reason.contains("`id: 1-read_csv`"));
    let (sent, _) = Route::new(ROW, &format!("log: $headers, {{ id: 1-read_csv, {step} }}")).run(letter);
    assert_eq!(ids(&sent), ["m.2"]);
}

#[test]
fn ignored_totals_keep_the_positions_of_a_replay() {
    let file = "sku;price\nA;1\nSubtotal;1\nB;2,5\nC;3\n";
    let letter = replayed(file, Route::new(ROW, &each_row("")).run(message(file)).1);
    for (totals, expected) in [("ignore", &["m.3"][..]), ("keep", &["m.2", "m.3"])] {
        let route = Route::new(ROW, &each_row(&format!("decimal: comma, totals: {totals}")));
        let (sent, failure) = route.run(letter.clone());
        assert!(ids(&sent) == expected && failure.is_none(), "{sent:?} {failure:?}");
    }
}

#[test]
fn ignored_totals_are_logged() {
    let ports = Fake::new();
    Route::new(ROW, &each_row("totals: ignore")).run_on(message("sku;price\nA;1\nИтого;1\n"), &ports);
    assert_eq!(ports.logged(), ["rows of totals are ignored (1): line 3"]);
}

#[test]
fn reason_counts_bad_rows_and_failed_sends_together() {
    let ports = Fake::new();
    ports.confirm(Err(Failure::permanent(Kind::Participant, "refused")));
    let reason = Route::new(ROW, &each_row("")).run_on(message(FILE), &ports).1.expect("has failed").reason;
    assert!(reason.ends_with("`decimal: comma` (and 3 more failed)"), "{reason}");
}

#[test]
fn too_many_rows_send_nothing() {
    let file = format!("sku;price\n{}", "A;1\n".repeat(10_001));
    Route::new(ROW, &each_row("")).assert_refuses(file, &["more than 10000 rows"]);
}

#[test]
fn answer_of_a_call_is_read_by_its_labels() {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(b"sku,price\n\xC4,1").expect("written");
    let mut answer = message(gzip.finish().expect("written"));
    answer.properties.content_type = Some("text/csv; charset=latin1".into());
    answer.properties.content_encoding = Some("gzip".into());
    let ports = Fake::new();
    ports.answer(Ok(answer));
    let route = Route::new(ROW, &format!("call: {{ amqp: {{ routing_key: erp }} }}, {}", each_row("")));
    let (sent, failure) = route.run_on(message("{}"), &ports);
    assert_eq!(sent.iter().map(text).collect::<Vec<_>>(), [r#"{"sku":"Ä","price":1}"#], "{failure:?}");
}

#[test]
fn json_is_not_taken_for_a_header() {
    let route = Route::reading(ROW, "");
    let mut labeled = message("17");
    labeled.properties.content_type = Some("application/json".into());
    assert_eq!(route.run(labeled).1.expect("has failed").kind, Kind::ContentType);
    for unlabeled in [r#"{"a":1}"#, "[\n  {}\n]", "<?xml version='1.0'?>\n<a/>", "<!DOCTYPE html>\n<p>"] {
        route.assert_refuses(unlabeled, &["JSON, XML or HTML"]);
    }
}
