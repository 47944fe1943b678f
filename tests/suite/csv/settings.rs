//! The diagnostics of `check` for both steps.

use super::route::{ROW, SEND, project};

fn diagnostics(schema: &str, steps: &str) -> Vec<String> {
    let messages = project(schema, &format!("{steps}, {SEND}")).diagnostics.into_iter().map(|one| one.message);
    messages.filter(|message| !message.starts_with("nothing uses")).collect()
}

#[test]
fn each_mistake_has_one_diagnostic() {
    let nested = r#"{"required": ["a"], "properties": {"a": {"type": "array"}}}"#;
    for (schema, steps, words) in [
        (r#"{"type": "array"}"#, "read_csv: { contract: row }", "not a JSON Schema of an object"),
        (nested, "read_csv: { contract: row }", "does not fit into a cell"),
        (ROW, "read_csv: { contract: row, steps: [log: .prise] }", "prise"),
        (ROW, "read_csv: { contract: row }, log: 'map(.prise)'", "prise"),
        (ROW, "read_csv: { contract: row, columns: [sku] }", "requires the column `price`"),
        (ROW, "read_csv: { contract: row, grouping: point }", "same mark"),
        (ROW, "read_csv: { decimal: comma }", "without `contract`"),
        (ROW, "read_csv: { parallel: 2 }", "without `steps`"),
        (ROW, "read_csv: { steps: [] }", "no steps"),
        (ROW, "read_csv: { delimiter: ab }", "cannot be a delimiter"),
        (ROW, "read_csv: { charset: ansi }", "unknown charset"),
        (ROW, "validate: row, read_csv: {}", "needs CSV"),
        (ROW, "write_csv: { columns: [a] }", "reader"),
        (ROW, "write_csv: { reader: program }", "no columns"),
        (ROW, "write_csv: { reader: program, columns: [a, a] }", "twice"),
    ] {
        let found = diagnostics(schema, steps);
        assert!(matches!(&found[..], [only] if only.contains(words)), "{steps}: {found:?}");
    }
}

#[test]
fn array_of_rows_may_be_empty() {
    assert_eq!(diagnostics(ROW, "read_csv: { contract: row }, filter: { when: '.[0] == null' }"), [""; 0]);
}
