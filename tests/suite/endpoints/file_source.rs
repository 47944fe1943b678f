//! The source `file`.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::time::{Duration, SystemTime};

use crate::broker::{ctl, until};
use crate::daemon::{Daemon, metric};
use crate::runtime::header;

use super::stage::{Results, Stage, TO_OUT, text};

fn route(keys: &str, step: &str) -> String {
    format!("from: {{ file: {{ folder: inbox, every: 10ms, {keys} }} }}\nsteps: [{step}]\n")
}

async fn begin(keys: &str) -> (Stage, Daemon, Results) {
    let stage = Stage::with(&route(keys, TO_OUT), "").await;
    let (daemon, out) = (stage.start().await, stage.queue("out").await);
    (stage, daemon, out)
}

fn names(stage: &Stage, folder: &str) -> Vec<String> {
    stage.files(folder).into_keys().collect()
}

fn set_time(stage: &Stage, name: &str, seconds: u64) {
    File::open(stage.path(name)).unwrap().set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn only_finished_regular_files_are_taken_oldest_first() {
    let stage =
        Stage::with(&format!("{}ordered: true", route("complete: rename, names: ['*.xml', 'a*']", TO_OUT)), "").await;
    let left = [".a.xml", "a.xml.PART", "a.xml.filepart", "a.xml.tmp", "b.json", "~$a.xml"];
    left.iter().for_each(|name| stage.write(format!("inbox/{name}"), "unfinished"));
    stage.write("inbox/sub.xml/a.xml", "in a folder");
    std::os::unix::fs::symlink(stage.path("routes/r.yaml"), stage.path("inbox/link.xml")).unwrap();
    stage.write("inbox/Z.XML", "<old/>");
    set_time(&stage, "inbox/Z.XML", 1_800_000_000 - 86_400 * 365);
    stage.write(OsStr::from_bytes(b"inbox/M\xFCller.xml"), "");
    let (_daemon, mut out) = (stage.start().await, stage.queue("out").await);

    let old = out.next().await;
    assert_eq!((text(&old).as_str(), old.properties.content_type.as_deref()), ("<old/>", Some("application/xml")));
    assert_eq!((header(&old, "file-name"), header(&old, "file-modified")), ("Z.XML", "2026-01-15T08:00:00.000Z"));
    assert_eq!(header(&out.next().await, "file-name"), "M%FCller.xml");
    stage.until_files("inbox/done", 2).await;
    assert_eq!(names(&stage, "inbox"), left);
    assert!(stage.path("inbox/link.xml").is_symlink());
}

#[tokio::test(flavor = "multi_thread")]
async fn same_name_overwrites_nothing() {
    let stage = Stage::with(&route("complete: rename", TO_OUT), "limits: { body: 1KiB }").await;
    let (daemon, mut out) = (stage.start().await, stage.queue("out").await);
    let long = format!("{}.json", "ü".repeat(125));
    for (round, digit) in ["1", "2", "3"].into_iter().enumerate() {
        // Name, size and time are all the same.
        stage.write("same", digit);
        set_time(&stage, "same", 1_800_000_000);
        fs::rename(stage.path("same"), stage.path("inbox/orders.json")).unwrap();
        stage.write(format!("inbox/{long}"), digit.repeat(2000));
        out.expect(&[digit.to_owned()]).await;
        stage.until_files("inbox/failed", 2 * (round + 1)).await;
    }
    let done = stage.until_files("inbox/done", 3).await;
    assert_eq!(done.values().collect::<Vec<_>>(), ["2", "3", "1"]);
    assert!(done.keys().all(|name| name.starts_with("orders.") && name.ends_with(".json")), "{done:?}");
    let failed = stage.files("inbox/failed");
    assert_eq!(failed.values().filter(|text| text.len() == 2000).count(), 3);
    until("three reports", async || daemon.count("was set aside") == 3).await;
    assert_eq!(metric(&daemon.get("/metrics").await.1, "trunkline_source_items_total", &["rejected"]), 3.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn file_that_is_replaced_before_its_confirm_is_published_too() {
    let (stage, _daemon, mut out) = begin("complete: rename, done: delete").await;
    stage.proxy.pass_confirms(false);
    stage.write("inbox/a.json", "1");
    stage.until_files("inbox/processing", 1).await;
    stage.write("inbox/a.json", "2");
    stage.proxy.pass_confirms(true);
    out.expect(&["1".to_owned(), "2".to_owned()]).await;
    stage.until_files("inbox/processing", 0).await;
    assert!(names(&stage, "inbox").is_empty() && !stage.path("inbox/done").exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn file_that_grows_before_its_confirm_fails_whole() {
    let (stage, daemon, _) = begin("complete: rename").await;
    stage.proxy.pass_confirms(false);
    let mut file = File::create(stage.path("slow")).unwrap();
    file.write_all(b"first half").unwrap();
    fs::rename(stage.path("slow"), stage.path("inbox/slow.txt")).unwrap();
    let received = async || metric(&daemon.get("/metrics").await.1, "trunkline_route_received_total", &[]) == 1.0;
    until("the first half", received).await;
    file.write_all(b", second half").unwrap();
    stage.proxy.pass_confirms(true);
    let failed = stage.until_files("inbox/failed", 2).await;
    assert_eq!(failed["slow.txt"], "first half, second half");
    assert!(failed["slow.txt.reason.txt"].contains("changed while the bus read it"), "{failed:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn marker_releases_all_its_files_once() {
    let (stage, _daemon, mut out) = begin("complete: marker, marker: '{stem}.ok'").await;
    for (name, content) in [("a.xml", "a1"), ("a.csv", "a2"), ("b.xml", "b"), ("c.ok", ""), ("a.ok", "")] {
        stage.write(format!("inbox/{name}"), content);
    }
    out.expect(&["a1".to_owned(), "a2".to_owned()]).await;
    stage.until_files("inbox/done", 2).await;
    stage.write("inbox/a.xml", "unfinished");
    stage.write("inbox/b.OK", "checksum");
    assert_eq!(text(&out.next().await), "b");
    assert_eq!(stage.until_files("inbox/done", 4).await["b.OK"], "checksum");
    assert_eq!(names(&stage, "inbox"), ["a.xml", "c.ok"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn crash_between_marker_and_file_is_completed() {
    let (stage, daemon, mut out) = begin("complete: marker").await;
    daemon.stop().await;
    let own = fs::read_dir(stage.path("inbox/processing")).unwrap().next().expect("has the lock").unwrap().path();
    // The crash has left `a` in the inbox, and has claimed `b`, whose writer has begun the next file.
    for marker in ["a.ok", "b.ok"] {
        fs::write(own.join("markers").join(marker), "").unwrap();
    }
    for (name, content) in [("a", "a"), ("processing/b", "b"), ("b", "unfinished")] {
        stage.write(format!("inbox/{name}"), content);
    }
    let _daemon = stage.start().await;
    out.expect(&["a".to_owned(), "b".to_owned()]).await;
    stage.write("inbox/c", "c");
    stage.write("inbox/c.ok", "");
    assert_eq!(text(&out.next().await), "c");
    assert_eq!(names(&stage, "inbox"), ["b"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn quiet_time_counts_from_the_first_sight() {
    let (stage, _daemon, mut out) = begin("complete: quiet, quiet: 1s").await;
    stage.write("old", "old");
    set_time(&stage, "old", 1_000_000_000);
    let arrived = SystemTime::now();
    fs::rename(stage.path("old"), stage.path("inbox/old")).unwrap();
    assert_eq!(text(&out.next().await), "old");
    assert!(arrived.elapsed().unwrap() >= Duration::from_secs(1));
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_folder_pauses_only_its_route_until_a_reload_moves_it() {
    let stage = Stage::with(&route("complete: rename", TO_OUT), "file: { root: unmounted }").await;
    stage.write("routes/other.yaml", format!("from: {{ amqp: {{ queue: other }} }}\nsteps: [{TO_OUT}]"));
    let daemon = stage.program().run().await;
    let is_paused =
        |report: &serde_json::Value| report["routes"][1]["state"] == "paused" && report["routes"][0]["state"] == "up";
    let report = daemon.reports("a paused route", is_paused).await;
    assert!(report["routes"][1]["reason"].as_str().unwrap().contains("unmounted/inbox` does not exist"), "{report}");
    assert!(!stage.path("unmounted").exists());
    stage.write("inbox/a", "a");
    stage.reload(&daemon, "trunkline.yaml", "").await;
    assert_eq!(text(&stage.queue("out").await.next().await), "a");
    daemon.reports("ready", |report| report["ready"] == true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_archive_publishes_no_file_twice() {
    let (stage, daemon, mut out) = begin("complete: rename").await;
    std::os::unix::fs::symlink(stage.path("nowhere"), stage.path("inbox/done")).unwrap();
    stage.write("inbox/a", "a");
    daemon.logged("source is down").await;
    fs::create_dir(stage.path("nowhere")).unwrap();
    stage.write("inbox/b", "b");
    out.expect(&["a".to_owned(), "b".to_owned()]).await;
    assert_eq!((out.duplicates(), stage.until_files("nowhere", 2).await.len()), (0, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn full_queue_holds_the_files_back() {
    let stage = Stage::with(
        &format!(
            "{}ordered: true",
            route("complete: rename", &format!("throttle: {{ messages: 100, per: 1s }}, {TO_OUT}"))
        ),
        "",
    )
    .await;
    let policy = r#"{"max-length":2,"overflow":"reject-publish"}"#;
    ctl(&["set_policy", "-p", stage.host.name(), "short", "^r$", policy, "--apply-to", "queues"]);
    (10..40).for_each(|number| stage.write(format!("inbox/{number}"), number.to_string()));
    let (_daemon, mut out) = (stage.start().await, stage.queue("out").await);
    for number in 10..40 {
        assert_eq!(text(&out.next().await), number.to_string());
    }
}

const ROWS: &str = "{ id: rows, read_csv: { steps: [to: { amqp: { routing_key: out } }] } }";

#[tokio::test(flavor = "multi_thread")]
async fn replay_of_a_batch_repeats_only_its_failed_row() {
    let stage = Stage::with(&route("complete: rename, batch: 2", ROWS), "").await;
    let (daemon, mut out) = (stage.start().await, stage.queue("out").await);
    stage.write("inbox/broken.csv", "a;b\n7;x\n8;x\n9;\"unclosed\n");
    stage.write("inbox/rows.csv", "\u{feff}a;b\r\n001;x\r\n2;x\r\n3;x\r\n4\r\n5;x\r\n");
    out.expect(&["001", "2", "3", "5"].map(|a| format!(r#"{{"a":"{a}","b":"x"}}"#))).await;
    let failed = stage.until_files("inbox/failed", 2).await;
    assert!(failed["broken.csv.reason.txt"].starts_with("line 4: "), "{failed:?}");
    daemon.logged("line 5: expected 2 cells").await;
    until("the letter names its file", async || stage.command(&["dlq", "list", "r"]).stdout.contains("rows.csv")).await;

    let corrected = route("complete: rename, batch: 2", &ROWS.replace("{ steps", "{ ragged: true, steps"));
    daemon.stop().await;
    stage.write("routes/r.yaml", corrected);
    let _daemon = stage.start().await;
    let replayed = stage.command(&["dlq", "replay", "r"]);
    assert_eq!(replayed.code, 0, "{replayed:?}");
    let row = out.next().await;
    assert_eq!((text(&row).as_str(), header(&row, "file-lines")), (r#"{"a":"4","b":""}"#, "4-5"));
    stage.write("inbox/last.csv", "a;b\n6;x\n");
    assert_eq!(text(&out.next().await), r#"{"a":"6","b":"x"}"#);
}

#[tokio::test(flavor = "multi_thread")]
async fn batches_follow_the_charset_of_the_source() {
    let stage = Stage::with(&route("complete: rename, content_type: text/csv;charset=latin1", ROWS), "").await;
    let (_daemon, mut out) = (stage.start().await, stage.queue("out").await);
    stage.write("inbox/rows.csv", b"a\nM\xFCsli\n");
    assert_eq!(text(&out.next().await), r#"{"a":"Müsli"}"#);
}

#[tokio::test(flavor = "multi_thread")]
async fn stop_in_a_large_file_repeats_no_batch() {
    let stage = Stage::with(&format!("{}ordered: true", route("complete: rename, batch: 1", ROWS)), "").await;
    let (daemon, mut out) = (stage.start().await, stage.queue("out").await);
    stage.write("inbox/rows.csv", (0..600).fold("a,b\n".to_owned(), |text, row| text + &format!("{row},x\n")));
    let rows: Vec<String> = (0..600).map(|row| format!(r#"{{"a":"{row}","b":"x"}}"#)).collect();
    out.expect(&rows[..1]).await;
    daemon.stop().await;
    let _daemon = stage.start().await;
    out.expect(&rows).await;
    assert_eq!(out.duplicates(), 0);
}
