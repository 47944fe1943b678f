//! Runs the examples of the page about jq. A test of the language compares the page with its private list of functions.

use std::collections::BTreeSet;

use serde_json::json;

use trunkline::contract::{Files, Registry};
use trunkline::diagnostic::yaml::Spanned;
use trunkline::diagnostic::{SourceFile, codes};
use trunkline::format::json::{compact, read_text};
use trunkline::message::{Limits, Text, Value};
use trunkline::transform::lang::{Program, Tables};
use trunkline::transform::{Embedded, VARIABLES};

use super::markdown::{code_spans, rows};
use super::read;
use crate::program::trunkline;

/// The message that the page describes above its table of variables.
const CASE: &str = r#"
- name: variables
  send: { json: {}, headers: { shop: north }, properties: { message_id: m1 } }
  arrives: { at: "2026-01-31T12:00:00Z", exchange: shop, routing_key: order.created, caller: portal, roles: [buyer], claims: { sub: "17" } }
  state: { chat: { north: { asked: 2 } } }
  participants: { stock: { reply: { json: {}, headers: { left: 5 } } } }
"#;

/// The contract that the examples name.
const ERP: &str = r#"<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="Count" type="int"/></schema>"#;

/// Returns the rows of the tables with this first column.
fn entries(title: &str) -> Vec<Vec<String>> {
    let rows = rows(&read("jq.md"), title);
    assert!(!rows.is_empty(), "no table begins with `{title}`");
    rows
}

fn code(cell: &str) -> &str {
    cell.trim_matches('`')
}

/// Returns the outputs of a program as JSON, or its error.
fn run(source: &str) -> Result<Vec<String>, String> {
    let tables = Tables::from([("country".to_owned(), [(Text::from("AT"), Value::from("Austria"))].into())]);
    let contracts = Registry::new(Files::from([("erp.xsd".into(), SourceFile::new("erp.xsd", ERP))]));
    let (file, written) =
        (SourceFile::new("example", source), Spanned { value: source.to_owned(), span: 0..source.len() });
    let program =
        Embedded::compile_with(&file, &written, &tables, Some(&contracts)).map_err(|errors| format!("{errors:?}"))?;
    let outputs = program
        .run(&Value::Null, &VARIABLES.map(|_| Value::Null), &Limits::default())
        .map_err(|failure| failure.reason)?;
    Ok(outputs.iter().map(compact).collect())
}

/// Returns the values in a cell as compact JSON.
fn results(cell: &str) -> Vec<String> {
    code_spans(cell).map(|text| compact(&read_text(text, &Limits::default()).expect(text))).collect()
}

#[test]
fn examples_have_their_results() {
    let mut wrong = Vec::new();
    for row in ["syntax", "function", "format", "difference"].into_iter().flat_map(entries) {
        let [.., example, result] = row.as_slice() else { panic!("{row:?} has no example") };
        let outputs = run(code(example));
        if outputs != Ok(results(result)) {
            wrong.push(format!("{example} returns {outputs:?}, not {result}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn examples_call_their_functions() {
    for row in entries("function") {
        let (signature, example) = (code(&row[0]), code(&row[2]));
        assert_ne!(run(&format!("def {signature}: \"replaced\"; {example}")), run(example), "{signature}");
    }
}

#[test]
fn refused_programs_do_not_compile() {
    for source in entries("refused").iter().flat_map(|row| code_spans(&row[0])) {
        let errors = Program::compile(source, &[], &Tables::new()).expect_err(source);
        let refusals = [codes::MAPPING_REFUSED, codes::MAPPING_REGEX, codes::MAPPING_TABLE];
        assert!(refusals.contains(&errors[0].code), "{source}: {errors:?}");
    }
}

#[test]
fn variables_match_a_running_route() {
    let rows = entries("variable");
    let paths: BTreeSet<&str> = rows.iter().map(|row| &code(&row[0])[1..]).collect();
    let names: BTreeSet<&str> = paths.iter().filter_map(|path| path.split('.').next()).collect();
    assert_eq!(names, BTreeSet::from(VARIABLES));

    let mut examples: Vec<_> = rows.iter().map(|row| (code(&row[2]).to_owned(), results(&row[3]).concat())).collect();
    for name in ["route", "message"] {
        let members: Vec<&str> = paths.iter().filter_map(|path| path.strip_prefix(name)?.strip_prefix('.')).collect();
        examples.push((format!("${name} | keys"), json!(members).to_string()));
    }
    let (programs, expected): (Vec<String>, Vec<String>) = examples.into_iter().unzip();
    let mut steps = vec![
        json!({ "state": { "load": "chat", "key": "$headers.shop" } }),
        json!({ "id": "stock", "call": { "amqp": { "routing_key": "stock" } } }),
    ];
    steps.extend(programs.iter().map(|program| json!({ "log": format!("{program} | tojson") })));
    let from = json!({ "amqp": { "queue": "shop.orders" }, "http": { "path": "/orders", "callers": ["portal"] } });
    let http = json!({ "listeners": { "main": {} }, "callers": { "portal": { "from": ["127.0.0.1/32"] } } });

    let project = tempfile::tempdir().expect("a folder");
    std::fs::create_dir(project.path().join("routes")).expect("is writable");
    for (name, text) in [
        ("trunkline.yaml", json!({ "store": { "path": "store" }, "http": http }).to_string()),
        ("routes/orders.yaml", json!({ "from": from, "steps": steps }).to_string()),
        ("routes/orders.test.yaml", format!("{CASE}  expect: {}", json!({ "log": expected }))),
    ] {
        std::fs::write(project.path().join(name), text).expect("is writable");
    }
    let output = trunkline().arg("test").folder(project.path()).run();
    assert_eq!(output.code, 0, "{}{}", output.stdout, output.stderr);
}
