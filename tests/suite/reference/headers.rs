//! Compares the page of headers with the names in the code.

use std::collections::BTreeSet;

use regex::Regex;

use trunkline::message::header_names::{CONTROL, PREFIX};

use super::markdown::{code_spans, rows, sections};
use super::read;
use crate::structure::code_below;

/// The places that name headers of other programs: a file or folder, and a pattern around the string literals.
const LITERALS: [(&str, &str); 6] = [
    (
        "",
        r#"headers(?:_mut)?(?:\(\))?\s*\.(?:get|get_all|insert|append|push|remove|contains_key)\(+(?:Text::\w+\()?"[^"]+""#,
    ),
    ("crates/document/src/message/header_names.rs", r#""[^"]+""#),
    ("crates/http/src", r#""x-[\w-]+""#),
    ("crates/http/src/signature/known.rs", r#"\("\w+-[\w-]+""#),
    ("src/route/body/relabel.rs", r"fn describes_body[^}]+"),
    ("src/route/identity/mod.rs", r"const OF_ATTEMPT[^=]+[^;]+"),
];

fn matches<'t>(pattern: &str, text: &'t str) -> Vec<&'t str> {
    Regex::new(pattern).expect("is valid").find_iter(text).map(|found| found.as_str()).collect()
}

/// Returns the headers in the tables of the page, in lowercase. A prefix ends with a hyphen.
fn documented() -> BTreeSet<String> {
    let rows = rows(&read("headers.md"), "header");
    rows.iter().flat_map(|row| code_spans(&row[0])).map(|name| name.trim_end_matches('…').to_lowercase()).collect()
}

/// Returns the headers whose constants the code takes from the crate `http`.
fn standard_headers(code: &str) -> BTreeSet<String> {
    let paths = matches(r"\b(?:http|hyper)::header::(?:\{[^}]+|\w+)", code).join(" ");
    matches(r"\b[A-Z_]+\b", &paths).iter().map(|name| name.to_lowercase().replace('_', "-")).collect()
}

#[test]
fn every_header_of_ours_is_told() {
    let code = code_below("crates/document/src/message/header_names.rs");
    let defined: BTreeSet<String> =
        matches(&format!(r"{PREFIX}[\w-]+"), &code).into_iter().map(str::to_owned).collect();
    let documented = documented().into_iter().filter(|name| name.starts_with(PREFIX)).collect();
    let different: Vec<&String> = defined.symmetric_difference(&documented).collect();
    assert!(different.is_empty(), "only in the code, or only in headers.md: {different:?}");
}

#[test]
fn control_headers_are_listed() {
    let page = read("headers.md");
    let (_, text) = sections(&page).find(|(heading, _)| *heading == "Control headers").expect("has the section");
    let listed: BTreeSet<&str> = text.lines().filter(|line| line.starts_with("- ")).flat_map(code_spans).collect();
    assert_eq!(listed, BTreeSet::from(CONTROL));
}

#[test]
fn foreign_headers_are_documented() {
    let mut missing = standard_headers(&code_below(""));
    for (place, pattern) in LITERALS {
        let found = matches(pattern, &code_below(place)).concat();
        assert!(!found.is_empty(), "`{place}` has no match of {pattern}");
        missing.extend(found.split('"').skip(1).step_by(2).map(str::to_lowercase));
    }
    let documented = documented();
    let covers = |entry: &str, name: &str| entry == name || entry.ends_with('-') && name.starts_with(entry);
    missing.retain(|name| !name.starts_with(PREFIX) && !documented.iter().any(|entry| covers(entry, name)));
    assert!(missing.is_empty(), "headers.md lacks {missing:?}");
}

#[test]
fn documented_headers_are_in_the_code() {
    let code = code_below("");
    let (mut unknown, code) = (&documented() - &standard_headers(&code), code.to_lowercase());
    unknown.retain(|name| !code.contains(&format!("\"{name}\"")));
    assert!(unknown.is_empty(), "the code does not name {unknown:?}");
}
