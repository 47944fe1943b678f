//! Files under kills, and the cost of a large CSV file. `make chaos-files` runs the long forms.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Instant;

use crate::broker::until;

use super::stage::{Stage, TO_OUT};

/// Kills one of two instances again and again, while a writer adds files.
async fn campaign(files: usize, kills: usize) {
    let from = "{ file: { folder: inbox, complete: rename, every: 10ms } }";
    let write = r#"to: { file: { folder: outbox, name: '$headers["file-name"]' } }"#;
    let stage = Stage::with(&format!("from: {from}\nsteps: [{TO_OUT}, {write}]"), "").await;
    let mut random = fastrand::Rng::with_seed(5);
    let file = |number| (format!("{number:05}.txt"), format!("{number} {}", "ä".repeat(random.usize(..4000))));
    let all: BTreeMap<String, String> = (0..files).map(file).collect();
    let mut instances = [stage.start().await, stage.start().await];
    let done = || std::fs::read_dir(stage.path("inbox/done")).map_or(0, Iterator::count);
    for (round, some) in all.iter().collect::<Vec<_>>().chunks(files.div_ceil(kills)).enumerate() {
        let goal = done() + random.usize(1..=some.len() / 2);
        some.iter().for_each(|(name, text)| stage.write(format!("inbox/{name}"), text));
        until("some progress", async || done() >= goal).await;
        instances[round % 2].kill();
        instances[round % 2] = stage.start().await;
    }
    let mut out = stage.queue("out").await;
    out.expect(&all.values().cloned().collect::<Vec<_>>()).await;
    assert_eq!(out.bodies().count(), files, "a body has changed");
    assert!(stage.until_files("inbox/done", files).await == all, "the archive differs");
    assert!(stage.until_files("outbox", files).await == all, "the written files differ");
    let letters = stage.session.count(&["r.dlq".into()]).await.unwrap()[0].expect("exists").messages;
    assert_eq!((letters, stage.files("inbox/failed").len(), stage.files("inbox/processing").len()), (0, 0, 0));
    println!("{files} files, {kills} kills: none lost or changed, {} duplicates with the same id", out.duplicates());
}

#[tokio::test(flavor = "multi_thread")]
async fn kills_lose_and_change_no_file() {
    campaign(400, 4).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "run by `make chaos-files`"]
async fn kills_lose_and_change_no_file_in_a_long_campaign() {
    campaign(5_000, 30).await;
}

/// Sends each row of a file with 20 columns. Returns the seconds, and the peak memory of the bus in MiB.
async fn import(rows: usize) -> (f64, f64) {
    let route = format!(
        "from: {{ file: {{ folder: inbox, complete: rename, every: 10ms }} }}\nsteps: [read_csv: {{ steps: [{TO_OUT}] }}]"
    );
    let stage = Stage::with(&route, "").await;
    let mut table = String::new();
    for row in 0..=rows {
        let cells: Vec<String> = (0..20).map(|column| format!("cell-{row:06}-{column}")).collect();
        writeln!(table, "{}", cells.join(";")).unwrap();
    }
    let daemon = stage.program().at(stage.host.url()).ready().await;
    stage.write("inbox/table.csv", table);
    let began = Instant::now();
    let count =
        async |queue: &str| stage.session.count(&[queue.into()]).await.unwrap()[0].expect("exists").messages as usize;
    for part in 1..=10 {
        until("further rows", async || count("out").await >= rows * part / 10).await;
    }
    let figures = (began.elapsed().as_secs_f64(), daemon.peak_memory() as f64 / 1024.0);
    daemon.stop().await;
    assert_eq!((count("out").await, count("r.dlq").await), (rows, 0));
    figures
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "run by `make chaos-files`"]
async fn large_table_passes_with_the_default_limits_in_a_long_campaign() {
    let (small, large) = (import(10_000).await, import(100_000).await);
    println!("10,000 rows: {:.1} s, {:.1} MiB; 100,000 rows: {:.1} s, {:.1} MiB", small.0, small.1, large.0, large.1);
    println!("ratios: {:.1} for the time, {:.2} for the memory", large.0 / small.0, large.1 / small.1);
}
