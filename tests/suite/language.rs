//! Variables, inline mappings, values, functions and the handling of errors, without a broker.
//!
//! The project in `tests/cases/language` has the cases that run. The mistakes are planted here.

use std::path::PathBuf;

use serde_json::json;
use trunkline::config::{Environment, Project, Settings, Sources};
use trunkline::diagnostic::SourceFile;

use crate::program::trunkline;

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/cases/language")
}

/// Compiles the project with these settings and further files.
fn project(settings: impl Fn(String) -> String, files: &[(&str, &str)]) -> Project {
    let text = settings(std::fs::read_to_string(folder().join("trunkline.yaml")).expect("is readable"));
    let (settings, mut wrong) =
        match Settings::read(&SourceFile::new("trunkline.yaml", text), &Environment::default(), &folder()) {
            Ok(settings) => (settings, Vec::new()),
            Err(wrong) => (Settings::load(&folder(), &Environment::default()).expect("are valid"), wrong),
        };
    let mut sources = Sources::read(&folder(), &settings.directories, &mut wrong);
    for (path, text) in files {
        let (name, extension) = path.rsplit_once('.').expect("has an extension");
        let kind = if extension == "jq" { &mut sources.functions } else { &mut sources.routes };
        kind.insert(name.to_owned(), SourceFile::new(*path, *text));
    }
    let mut project = Project::compile(settings, &sources, wrong);
    project.check_mappings(false);
    project
}

/// Returns each diagnostic with the text that it marks.
fn findings(project: &Project) -> String {
    let line = |found: &trunkline::diagnostic::Diagnostic| {
        let (marked, hint) = (&found.file.text[found.span.clone()], found.hint.as_deref().expect("has a hint"));
        format!("  {} {} at `{marked}`: {}\n    {hint}\n", found.file.path, found.code, found.message)
    };
    project.diagnostics.iter().map(line).collect()
}

#[test]
fn cases_pass() {
    for command in [["check", "--deny-warnings"], ["test", "--coverage"]] {
        let output = trunkline().args(command).folder(&folder()).run();
        assert_eq!(output.code, 0, "{}{}", output.stdout, output.stderr);
    }
}

#[test]
fn mistakes_in_steps_have_places() {
    const GET: &str = "http: { target: api, method: GET, path: /x }";
    let mistakes = [
        "log: $asked".to_owned(),
        "let: { asked: .txet }".to_owned(),
        "let: { copy: . }, log: $copy.txet".to_owned(),
        "let: { headers: .text, failure: .text, a-b: .text }".to_owned(),
        "let: { copy: { value: '{ text: 1 }', contract: note } }".to_owned(),
        "let: {}".to_owned(),
        "let: { a: .text }, aggregate: { key: $a, count: 2, timeout: 1m }, log: $a".to_owned(),
        "split: { by: '[.]', steps: [let: { a: '1' }] }, log: $a".to_owned(),
        "log: $failure".to_owned(),
        "log: $values.rat".to_owned(),
        "log: $values.texts.bye".to_owned(),
        "log: '\"${env:MODEL}\"'".to_owned(),
        "log: 'include \"mony\"; converted'".to_owned(),
        "log: 'schema(\"nothing\")'".to_owned(),
        "transform: signed".to_owned(),
        "transform: { map: '{ txet: .text }', to: note }".to_owned(),
        "transform: { map: '{ a: 1 }' }, log: .text".to_owned(),
        "state: { load: a, key: .text, contract: note }, log: $state.txet".to_owned(),
        "state: { load: a, key: .text, contract: note }, state: { save: '1' }".to_owned(),
        "state: { load: a, key: .text }, state: { load: b, key: .text }".to_owned(),
        "state: { load: a, key: .text, into: a }, state: { save: '1' }".to_owned(),
        "state: { put: a, key: .text }".to_owned(),
        "reject: { status: 500, reason: .text }".to_owned(),
        format!("call: {{ {GET}, into: a, merge: .reply }}"),
        format!("call: {{ {GET}, errors: {{ Missing: [], 404: ignore, 99: [] }} }}"),
        format!("call: {{ {GET}, errors: {{ 404: [log: $failure.stauts] }} }}"),
        "let: { a: '1' }, to: { http: { target: api, method: PUT, path: /x, success: $a } }".to_owned(),
        "to: { http: { target: api, method: PUT } }".to_owned(),
        "to: { http: { target: api, method: PUT, path: /x, url_from: .text } }".to_owned(),
        "to: { amqp: { routing_key: a }, requets: signed }".to_owned(),
    ];
    let mut report = String::new();
    for steps in mistakes {
        let route = format!(
            "from: {{ amqp: {{ queue: q }} }}\naccepts: note\nsteps: [to: {{ amqp: {{ routing_key: a }} }}, {steps}]\n"
        );
        let found = findings(&project(|text| text, &[("wrong.yaml", &route)]));
        assert!(!found.is_empty(), "{steps} is accepted");
        report += &format!("{steps}\n{found}");
    }
    insta::assert_snapshot!(report);
}

#[test]
fn mistakes_outside_of_steps_have_places() {
    let replies = "from: { amqp: { queue: q } }\nreply: {}\n";
    let in_part = format!("{replies}steps: [split: {{ by: ., steps: [reject: {{ reason: . }}] }}]");
    let at_last = format!("{replies}on_error: {{ finally: [state: {{ load: a, key: . }}, reject: {{ reason: . }}] }}");
    let with_state = format!("{replies}steps: [state: {{ load: a, key: . }}]\non_error: {{ finally: [log: $state] }}");
    let projects = [
        project(|text| text, &[("wrong.yaml", &with_state)]),
        project(|text| text, &[("wrong.yaml", &in_part)]),
        project(|text| text, &[("wrong.yaml", &at_last)]),
        project(|text| text, &[("money.jq", "def doubled: $headers.rate * lenght;")]),
        project(|text| text, &[("other.jq", "def one: 1; one")]),
        project(|text| text.replace(".body.wait }", "$headers.wait }"), &[]),
        project(|text| text.replace(".body.wait }", "wait }"), &[]),
        project(|text| text.replace("hello: Hi", "hello: '${file:trunkline.yaml}'"), &[]),
        project(|text| text.replace("[401]", "[200]"), &[]),
    ];
    let report: Vec<String> = projects.iter().map(findings).collect();
    assert!(report.iter().all(|found| !found.is_empty()), "{report:#?}");
    insta::assert_snapshot!(report.join("\n"));
}

#[test]
fn changed_settings_and_functions_change_only_their_routes() {
    let before = project(|text| text, &[]);
    let changed = |after: Project| -> Vec<String> {
        let pairs = before.plans.iter().zip(&after.plans);
        pairs.filter(|(old, new)| old.version() != new.version()).map(|(old, _)| old.name().to_owned()).collect()
    };
    assert_eq!(changed(project(|text| text.replace("1.10", "1.1"), &[])), ["variables"]);
    assert_eq!(changed(project(|text| text.replace("[401]", "[403]"), &[])), ["rules"]);
    assert_eq!(changed(project(|text| text, &[("money.jq", "def doubled: . * 2;")])), ["variables"]);
    assert_eq!(
        changed(project(|text| text.replace("rate:", "more: 1, rate:"), &[])),
        ["variables"],
        "`$values.no?` reads all"
    );
}

#[test]
fn override_of_a_value_keeps_its_name_and_type() {
    let read = |name: &str, text: &str| {
        let file = SourceFile::new("trunkline.yaml", "values: { maxTurns: 3, is_open: true, code: '007' }");
        let environment = Environment::default().with(&format!("TRUNKLINE__VALUES__{name}"), text);
        let settings = Settings::read(&file, &environment, &folder()).map_err(|wrong| wrong[0].message.clone())?;
        Ok::<_, String>(serde_json::to_value(&settings.values).expect("is JSON"))
    };
    assert_eq!(read("MAXTURNS", "9.5"), Ok(json!({ "maxTurns": 9.5, "is_open": true, "code": "007" })));
    assert_eq!(read("IS_OPEN", "false"), Ok(json!({ "maxTurns": 3, "is_open": false, "code": "007" })));
    assert_eq!(read("CODE", "12"), Ok(json!({ "maxTurns": 3, "is_open": true, "code": "12" })));
    assert!(read("MAXTURNS", "many").is_err_and(|message| message.contains("must be a number")));
    assert!(read("IS_OPEN", "1").is_err_and(|message| message.contains("`true` or `false`")));
}
