//! Checks that the manual refers only to existing tests, faults of the campaign and metrics.

use std::collections::BTreeSet;

use super::architecture::{quoted, tests_below};
use super::{pages, prose, read, root};

/// Returns the names of the faults from the source of the campaign.
fn faults() -> BTreeSet<String> {
    let source = read("tests/chaos/faults.rs");
    let list = source.split_once("\nkinds! {").expect("the list").1.split_once("\n}").expect("its end").0;
    list.lines().filter_map(|line| line.split('"').nth(1)).map(str::to_owned).collect()
}

#[test]
fn every_fault_has_its_row_and_every_proof_exists() {
    let page = read("docs/faults.md");
    let mut tests = BTreeSet::new();
    for folder in ["crates", "src", "tests"] {
        tests_below(&root().join(folder), &mut tests);
    }
    let faults = faults();
    assert!(faults.len() >= 20, "{faults:?}");
    let recorded = read("docs/benchmarks.md");
    let mut proven = BTreeSet::new();
    let rows: Vec<&str> =
        page.lines().filter(|line| line.starts_with("| ") && line.matches(" | ").count() == 3).collect();
    assert!(rows.len() >= 20, "{} rows", rows.len());
    for row in rows.iter().filter(|row| !row.starts_with("| ---") && !row.starts_with("| fault |")) {
        let proof = row.rsplit(" | ").next().expect("a column");
        let has_run = |name: &str| tests.contains(name) || recorded.contains(&format!("| `{name}` |"));
        assert!(quoted(proof).any(has_run), "no test and no recorded run proves: {row}");
        for name in quoted(proof) {
            assert!(tests.contains(name) || faults.contains(name), "there is no test and no fault `{name}`: {row}");
            proven.insert(name.to_owned());
        }
    }
    let forgotten: Vec<_> = faults.difference(&proven).collect();
    assert!(forgotten.is_empty(), "faults without a row: {forgotten:?}");
}

#[test]
fn every_metric_that_is_named_exists() {
    let manual = pages().into_iter().filter(|page| page.starts_with(root().join("docs")));
    let texts: Vec<String> = manual.map(read).collect();
    let metrics = read("docs/reference/metrics.md");
    let words = texts.iter().flat_map(|text| prose(text)).flat_map(quoted);
    let named: BTreeSet<&str> =
        words.filter(|word| word.starts_with("trunkline_")).filter_map(|word| word.split('{').next()).collect();
    assert!(named.len() >= 8, "{named:?}");
    for name in named {
        assert!(metrics.contains(&format!("`{name}`")), "there is no metric `{name}`");
    }
}
