//! Mistakes in the keys of sources and targets.

use crate::daemon::project;
use crate::program::trunkline;

use super::stage::TO_OUT;

const FILE: &str = "{ file: { folder: in, complete: rename } }";
const QUEUE: &str = "{ amqp: { queue: q } }";

/// Checks routes, each given by its `from` and its steps, and returns the diagnostics.
fn check(routes: &[(&str, &str)]) -> String {
    let texts: Vec<_> = (0..)
        .zip(routes)
        .map(|(at, (from, steps))| (format!("r{at}"), format!("from: {from}\nsteps: [{steps}]\n")))
        .collect();
    let (_folder, path) = project(&texts.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect::<Vec<_>>());
    let output = trunkline().folder(&path).arg("check").run();
    assert_eq!(output.code, 2, "{routes:?}: {output:?}");
    output.stderr
}

#[test]
fn wrong_schedules_are_reported_at_their_place() {
    let wrong = [
        "{}",
        "{ every: 1500ms }",
        "{ every: 0s }",
        "{ every: 5m, cron: '* * * * *' }",
        "{ every: 5m, time_zone: UTC }",
        "{ cron: '0 6 * * *' }",
        "{ cron: '0 6 * * *', time_zone: Europe/Viena }",
        "{ cron: '0 25 * * *', time_zone: UTC }",
        "{ cron: '0 6 30 2 *', time_zone: UTC }",
        "{ every: 5m, missed: latest }",
    ];
    let mut sources: Vec<String> = wrong.iter().map(|keys| format!("{{ schedule: {keys} }}")).collect();
    sources.push("{ schedule: { every: 5m } }\nordered_by: .planned".to_owned());
    let routes: Vec<_> = sources.iter().map(|from| (from.as_str(), TO_OUT)).collect();
    insta::assert_snapshot!(check(&routes));
}

#[test]
fn name_of_a_file_does_not_identify_its_batches() {
    let write = |name: &str| format!("to: {{ file: {{ folder: out, name: '{name}' }} }}");
    let names =
        [r#"$headers["file-name"]"#, r#"$headers["file-name"] + $headers["file-lines"]"#, "$properties.message_id"];
    let steps = format!("read_csv: {{ steps: [{TO_OUT}] }}, {}", names.map(write).join(", "));
    assert_eq!(check(&[(FILE, &steps)]).matches("the same for all of them").count(), 1);
}

#[test]
fn wrong_files_are_reported_at_their_place() {
    let routes = [
        ("{ file: { folder: in } }", TO_OUT),
        ("{ file: { folder: '${env:IN}', complete: rename, names: '*.{xml,csv}', batch: 0 } }", TO_OUT),
        ("{ file: { folder: in, complete: marker, marker: ok, quiet: 5s, every: 1ms, content_type: xml } }", TO_OUT),
        (QUEUE, "call: { file: { folder: out, name: .id } }"),
        (FILE, "to: { file: { folder: ./in, name: .id } }"),
        ("{ file: { folder: in/, complete: rename, names: '*.xml' } }", TO_OUT),
    ];
    insta::assert_snapshot!(check(&routes));
}
