//! Public test suites that are not part of the repository. `make conformance` runs them.

use std::path::PathBuf;

use trunkline::format::{json, xml};
use trunkline::message::{Limits, Value};

use super::registry;

/// A test whose mistake is in its external DTD, although the index says that it has no external entities.
const ONLY_IN_DTD: &str = "ibm77n14";

fn folder(variable: &str) -> PathBuf {
    std::env::var_os(variable).unwrap_or_else(|| panic!("{variable} is not set")).into()
}

fn items(value: &Value) -> &[Value] {
    let Value::Array(items) = value else { panic!("{value:?} is no array") };
    items
}

/// Returns the results of a group of tests: the name of each, and whether it has passed.
fn results(group: &Value, draft: &str) -> Vec<(String, bool)> {
    let member = |value: &Value, key: &str| value.get(key).expect("is required").clone();
    let mut schema = member(group, "schema");
    if let Value::Object(members) = &mut schema
        && !members.contains_key("$schema")
    {
        std::sync::Arc::make_mut(members).insert("$schema".into(), Value::from(draft));
    }
    let contract = registry(&[("a.json", &json::compact(&schema))]).resolve("a");
    let result = |test: &Value| {
        let is_valid =
            contract.as_ref().ok().map(|one| one.validate(&member(test, "data"), &Limits::default()).is_ok());
        let name = [group, test].map(|one| json::compact(&member(one, "description"))).join(" ");
        (name, is_valid.map(Value::Bool) == Some(member(test, "valid")))
    };
    items(&member(group, "tests")).iter().map(result).collect()
}

#[test]
#[ignore = "needs the JSON Schema Test Suite"]
fn required_tests_of_json_schema_pass() {
    let mut wrong = Vec::new();
    for (name, draft) in [
        ("draft7", "http://json-schema.org/draft-07/schema#"),
        ("draft2020-12", "https://json-schema.org/draft/2020-12/schema"),
    ] {
        let (mut all, mut remote, mut formats) = (0, 0, 0);
        let entries =
            std::fs::read_dir(folder("TRUNKLINE_TEST_JSON_SCHEMA").join("tests").join(name)).expect("a folder");
        for path in entries.map(|entry| entry.expect("an entry").path()).filter(|path| path.is_file()) {
            let groups = json::read(&std::fs::read(&path).expect("readable"), &Limits::default()).expect("is JSON");
            for group in items(&groups) {
                // A schema can have such a URL as its own `$id`. It is remote only if the schema does not load.
                let text = json::compact(group.get("schema").expect("is required"));
                let is_remote = text.contains("localhost:1234") && registry(&[("a.json", &text)]).resolve("a").is_err();
                for (test, has_passed) in results(group, draft) {
                    all += 1;
                    match has_passed {
                        true => {}
                        false if is_remote => remote += 1,
                        false if test.contains("only an annotation by default") => formats += 1,
                        false => wrong.push(format!("{}: {test}", path.display())),
                    }
                }
            }
        }
        println!("{name}: {all} tests; {remote} need remote schemas, {formats} expect that formats are not checked");
        assert!(all > 900, "{all} tests");
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "needs the XML Conformance Test Suite"]
fn ill_formed_documents_of_the_w3c_are_refused() {
    let attribute = |tag: &str, name: &str| {
        let pattern = regex::Regex::new(&format!(r#"\s{name}\s*=\s*["']([^"']*)"#)).expect("is valid");
        pattern.captures(tag).map(|found| found[1].to_owned())
    };
    let (mut folders, mut refused, mut accepted) = (vec![folder("TRUNKLINE_TEST_XMLCONF")], 0, Vec::new());
    while let Some(folder) = folders.pop() {
        for path in std::fs::read_dir(&folder).expect("a folder").map(|entry| entry.expect("an entry").path()) {
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let index = String::from_utf8_lossy(&std::fs::read(&path).expect("readable")).into_owned();
            let tags = index.split("<TEST").filter_map(|rest| rest.split('>').next());
            for tag in tags.filter(|tag| tag.contains("not-wf") && attribute(tag, "TYPE").as_deref() == Some("not-wf"))
            {
                // The fifth edition allows more names. External entities are never read.
                let applies = attribute(tag, "EDITION").is_none_or(|editions| editions.contains('5'))
                    && attribute(tag, "ENTITIES").is_none_or(|entities| entities == "none")
                    && !tag.contains(ONLY_IN_DTD);
                let Some(document) = attribute(tag, "URI").filter(|_| applies).map(|uri| folder.join(uri)) else {
                    continue;
                };
                match xml::read(&std::fs::read(&document).expect("readable"), &Limits::default()) {
                    Ok(_) => accepted.push(document),
                    Err(_) => refused += 1,
                }
            }
        }
    }
    println!("{refused} ill-formed documents are refused");
    assert!(accepted.is_empty() && refused > 900, "{refused} refused, but not {accepted:#?}");
}
