//! Generates the page of metrics and log fields.

use std::fmt::Write;

use trunkline::telemetry::names;

use super::{GENERATED, assert_current};

#[test]
fn page_is_current() {
    let mut page = format!("{GENERATED}# Metrics and log fields\n\n");
    page += "The operator's listener serves metrics at `/metrics` in the Prometheus text format, including the\n";
    page += "standard process metrics (`process_…`). Labels contain only names from the project's files and fixed\n";
    page += "values, never message ids, addresses or customer data.\n\n";
    page += "| metric | type | labels | meaning |\n| --- | --- | --- | --- |\n";
    for metric in names::METRICS {
        let labels: Vec<String> = metric.labels.iter().map(|label| format!("`{label}`")).collect();
        let (name, kind, labels) = (metric.name, metric.kind.name(), labels.join(", "));
        writeln!(page, "| `{name}` | {kind} | {labels} | {} |", metric.help).expect("writes");
    }
    page += "\n## Log fields\n\n| field | meaning |\n| --- | --- |\n";
    for (name, meaning) in names::LOG_FIELDS {
        writeln!(page, "| `{name}` | {meaning} |").expect("writes");
    }
    assert_current("metrics.md", &page);
}
