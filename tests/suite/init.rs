//! `trunkline init` creates a project that works, and overwrites nothing.

use std::process::Command;

use crate::daemon::Start;
use crate::program::trunkline;

#[test]
fn new_project_equals_the_starter_and_passes_its_checks() {
    let parent = tempfile::tempdir().unwrap();
    let created = trunkline().folder(parent.path()).args(["init", "my bus"]).run();
    assert_eq!(created.code, 0, "{created:?}");
    let project = parent.path().join("my bus");
    let starter = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/starter");
    assert!(Command::new("diff").args(["-r", starter]).arg(&project).status().unwrap().success());
    for command in ["check --strict --deny-warnings", "test", "fmt --check"] {
        let output = trunkline().folder(&project).args(command.split(' ')).run();
        assert_eq!(output.code, 0, "{command}: {output:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn suggested_message_reaches_the_simulated_crm() {
    let project = tempfile::tempdir().unwrap();
    let program = || trunkline().folder(project.path());
    let created = program().arg("init").run();
    let send = created.stderr.lines().find_map(|line| line.strip_prefix("  trunkline send ")).expect("a next step");
    let bus = Start::project(project.path()).embedded().ready().await;
    let sent = program().env("TRUNKLINE__OPS__LISTEN", bus.operations()).arg("send").args(send.split(' ')).run();
    assert_eq!(sent.code, 0, "{sent:?}");
    bus.logged("the CRM received an inquiry of customer 00742").await;
    bus.stop().await;
}

#[test]
fn existing_file_prevents_all_writes() {
    let project = tempfile::tempdir().unwrap();
    let existing = project.path().join("message.json");
    std::fs::write(&existing, "mine").unwrap();
    let refused = trunkline().args(["init", "--dir"]).arg(project.path()).run();
    assert_eq!(refused.code, 2, "{refused:?}");
    assert!(refused.stderr.contains("message.json` already exists"), "{refused:?}");
    assert_eq!(std::fs::read_to_string(existing).unwrap(), "mine");
    assert_eq!(std::fs::read_dir(project.path()).unwrap().count(), 1);
}
