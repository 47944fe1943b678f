//! The commands that support each kind without knowing it.

use super::stage::Stage;

const ROUTE: &str = r#"
from:
  schedule: { cron: "0 6 * * MON-FRI", time_zone: Europe/Vienna, overlap: skip }
  file: { folder: inbox, names: "*.json", complete: marker }
steps:
  - id: report
    to: { file: { folder: outbox, name: '"report-\(.planned[:10]).json"' } }
"#;

const CASES: &str = r#"
- name: the file has the day in its name
  send: { json: { planned: "2026-03-02T06:00:00+01:00" } }
  expect:
    sent: { file outbox: { arguments: { name: report-2026-03-02.json }, json: { planned: "2026-03-02T06:00:00+01:00" } } }
- name: an unavailable folder is retried
  send: { json: { planned: "2026-03-02T06:00:00+01:00" } }
  participants: { report: [{ fail: connection }, { fail: timeout }, {}] }
  expect: { attempts: 3 }
"#;

#[tokio::test(flavor = "multi_thread")]
async fn views_show_sources_and_targets() {
    let stage = Stage::with(ROUTE, "").await;
    let shown = [&["explain", "r"][..], &["explain"], &["graph"]].map(|command| stage.command(command));
    assert!(shown.iter().all(|output| output.code == 0), "{shown:?}");
    insta::assert_snapshot!(shown.map(|output| output.stdout).join("\n"));
    assert!(stage.command(&["asyncapi"]).stdout.contains("file outbox"));
}

#[tokio::test(flavor = "multi_thread")]
async fn tests_and_traces_know_the_arguments() {
    let stage = Stage::with(ROUTE, "").await;
    stage.write("routes/r.test.yaml", CASES);
    let passed = stage.command(&["test"]);
    assert_eq!(passed.code, 0, "{passed:?}");
    stage.write("routes/r.test.yaml", CASES.replace("report-2026-03-02", "other"));
    let failed = stage.command(&["test"]);
    assert!(failed.code == 1 && failed.stdout.contains("file outbox.arguments"), "{failed:?}");
    stage.write("tick.json", r#"{"planned":"2026-03-02T06:00:00+01:00"}"#);
    let trace = stage.command(&["trace", "r", "tick.json"]).stdout;
    assert!(trace.contains(r#"to file outbox {"name":"report-2026-03-02.json"}"#), "{trace}");
    stage.write("routes/r.yaml", ROUTE.replace(".planned[:10]", r#"$headers["file-name"]"#));
    let trace = stage.command(&["trace", "r", "tick.json"]).stdout;
    assert!(trace.contains("report-tick.json.json"), "{trace}");
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_probes_sources_and_targets_and_changes_nothing() {
    let stage = Stage::with(ROUTE, "").await;
    let fit = stage.command(&["doctor"]);
    assert_eq!(fit.code, 0, "{fit:?}");
    assert_eq!(std::fs::read_dir(stage.path("inbox")).unwrap().count(), 0);
    stage.write("inbox/done", "not a folder");
    assert_eq!(stage.command(&["doctor"]).code, 1);
    stage.write("trunkline.yaml", "file: { root: unmounted }");
    let unfit = stage.command(&["doctor"]);
    let text = format!("{}{}", unfit.stdout, unfit.stderr);
    let has_both = ["differs: source `file`", "differs: target `file outbox`"].iter().all(|line| text.contains(line));
    assert!(unfit.code == 1 && has_both, "{unfit:?}");
}
