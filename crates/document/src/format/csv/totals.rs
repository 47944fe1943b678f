//! Recognizes a row of totals, which could pass as an order or a payment.

use super::Record;

/// The labels of such a row in common languages.
const LABELS: [&str; 12] = [
    "total",
    "totals",
    "subtotal",
    "grand total",
    "sum",
    "summe",
    "gesamt",
    "gesamtergebnis",
    "totale",
    "totaal",
    "合计",
    "合計",
];

/// Whether a record has such a label, and then only figures. Its place does not count, so batches have the same result.
pub(super) fn has_totals(record: &Record) -> bool {
    let mut cells = record.filled().peekable();
    let is_label = |text: &str| LABELS.iter().any(|label| label.eq_ignore_ascii_case(text.trim_end_matches(':')));
    cells.next().is_some_and(is_label)
        && cells.peek().is_some()
        && cells.all(|text| !text.contains(char::is_alphabetic))
}
