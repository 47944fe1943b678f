//! Compares the names in the reference with those of the language.

use std::collections::BTreeSet;

use crate::transform::lang::builtins::format;
use crate::transform::lang::compile::call;

/// Asserts that the tables with this first column list exactly these names and arities.
fn assert_listed(title: &str, defined: BTreeSet<(&str, usize)>) {
    let page = std::fs::read_to_string(crate::repository().join("docs/reference/jq.md")).unwrap();
    let tables = page.split("\n\n").filter(|block| block.starts_with(&format!("| {title} |")));
    let signatures = tables.flat_map(str::lines).filter_map(|row| row.split('`').nth(1));
    let listed = signatures.map(|signature| match signature.split_once('(') {
        Some((name, parameters)) => (name, parameters.split(';').count()),
        None => (signature.trim_start_matches('@'), 0),
    });
    let different = &listed.collect::<BTreeSet<_>>() ^ &defined;
    assert!(different.is_empty(), "only in the code, or only in jq.md: {different:?}");
}

#[test]
fn every_function_is_listed() {
    assert_listed("function", call::functions().collect());
}

#[test]
fn every_format_is_listed() {
    assert_listed("format", format::NAMES.iter().map(|(name, _)| (*name, 0)).collect());
}
