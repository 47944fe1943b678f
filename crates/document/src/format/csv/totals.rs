//! Recognizes a row of totals, which could pass as an order or a payment.

use super::Record;

/// The labels of such a row in common languages.
const LABELS: [&str; 29] = [
    "total",
    "totals",
    "subtotal",
    "sub-total",
    "grand total",
    "sum",
    "summe",
    "gesamt",
    "gesamtsumme",
    "zwischensumme",
    "endsumme",
    "gesamtergebnis",
    "total général",
    "sous-total",
    "total general",
    "totale",
    "totale complessivo",
    "totaal",
    "eindtotaal",
    "razem",
    "celkem",
    "итого",
    "всего",
    "合计",
    "合計",
    "总计",
    "総計",
    "小计",
    "小計",
];

/// Whether a record has such a label, and then only figures. Its place does not count, so batches have the same result.
pub(super) fn has_totals(record: &Record) -> bool {
    let mut cells = record.filled().peekable();
    let Some(first) = cells.next() else { return false };
    cells.peek().is_some()
        && cells.all(|text| !text.contains(char::is_alphabetic))
        && first.contains(char::is_alphabetic)
        && LABELS.contains(&first.trim_end_matches(':').to_lowercase().as_str())
}
