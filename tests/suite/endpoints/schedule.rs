//! Schedules with several instances, and a poll with a cursor.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use jiff::Timestamp;
use trunkline::endpoint::topology::Topology;

use crate::broker::{queue, until};
use crate::daemon::{Start, metric};
use crate::gateway::participant::{Participant, json};

use super::stage::{Results, Stage, TO_OUT, text};

const ELECTED: &str = "this instance runs the source";
const MISSED: &str = "it was missed";

/// Returns the planned second of the next tick.
async fn tick(out: &mut Results) -> i64 {
    let message = out.next().await;
    let body: serde_json::Value = serde_json::from_str(&text(&message)).expect("is JSON");
    let planned: Timestamp = body["planned"].as_str().expect("has a time").parse().expect("is RFC 3339");
    assert_eq!(message.properties.message_id.as_deref(), Some(&*format!("r@{planned}")));
    planned.as_second()
}

#[tokio::test(flavor = "multi_thread")]
async fn two_instances_publish_each_tick_once() {
    let route = format!("from: {{ schedule: {{ cron: '* * * * * *', time_zone: Asia/Kolkata }} }}\nsteps: [{TO_OUT}]");
    let stage = Stage::with(&route, "").await;
    let (first, second) = (stage.start().await, stage.start().await);
    let (mut out, mut ticks) = (stage.queue("out").await, Vec::new());
    let both_run = Timestamp::now().as_second();
    while ticks.last().is_none_or(|last| *last < both_run + 3) {
        ticks.push(tick(&mut out).await);
    }
    assert_eq!((first.count(ELECTED), second.count(ELECTED)), (1, 0));
    let first_missed = first.count(MISSED);
    first.stop().await;
    second.logged(ELECTED).await;
    let taken_over = Timestamp::now().as_second();
    while ticks.last().is_none_or(|last| *last <= taken_over) {
        ticks.push(tick(&mut out).await);
    }
    assert!(ticks.is_sorted_by(|earlier, later| earlier < later), "{ticks:?}");
    let has_gap = ticks.windows(2).any(|pair| pair[1] - pair[0] > 1);
    assert!(!has_gap || first_missed + second.count(MISSED) > 0, "{ticks:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn ticks_continue_while_a_reload_waits_for_the_old_route() {
    let route = |delay| {
        format!("from: {{ schedule: {{ every: 1s }} }}\nsteps: [delay: {{ for: {delay}, hold: true }}, {TO_OUT}]")
    };
    let stage = Stage::with(&route("10s"), "").await;
    let daemon = stage.start().await;
    let published = async || metric(&daemon.get("/metrics").await.1, "trunkline_source_items_total", &["published"]);
    until("two ticks", async || published().await >= 2.0).await;
    stage.reload(&daemon, "routes/r.yaml", &route("9s")).await;
    let before = published().await;
    until("three further ticks", async || published().await >= before + 3.0).await;
    assert!(daemon.get("/readyz").await.1.contains("waiting"), "the old route has ended");
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_run_skips_ticks_on_the_embedded_broker() {
    let route = format!(
        "from: {{ schedule: {{ every: 1s, overlap: skip }} }}\nsteps: [delay: {{ for: 10s, hold: true }}, {TO_OUT}]"
    );
    let stage = Stage::with(&route, "").await;
    let daemon = Start::project(&stage.path("")).embedded().ready().await;
    until("two skipped ticks", async || daemon.count("an earlier tick is not done") >= 2).await;
    let metrics = daemon.get("/metrics").await.1;
    assert_eq!(metric(&metrics, "trunkline_source_items_total", &["published", "schedule"]), 1.0);
    assert_eq!(metric(&metrics, "trunkline_source_up", &["schedule"]), 1.0);
}

const POLL: &str = r#"
from: { schedule: { every: 1s } }
steps:
  - state: { load: cursor, key: '"items"' }
  - call: { http: { target: api, method: GET, path: /items, query: { after: $state } } }
  - state: { save: '.[-1].id // $state', after_send: true }
  - split: { by: ., steps: [to: { amqp: { routing_key_from: .to } }] }
on_error: { retry: { immediate: 0, delayed: [] } }
"#;

#[tokio::test(flavor = "multi_thread")]
async fn cursor_passes_only_confirmed_items() {
    let items = [r#"{"id":1,"to":"out"}"#, r#"{"id":2,"to":"late"}"#, r#"{"id":3,"to":"out"}"#].map(str::to_owned);
    let (all, cursor) = (items.clone(), Arc::new(AtomicUsize::new(0)));
    let asked = Arc::clone(&cursor);
    let api = Participant::start(move |seen| {
        let after = seen.path.split_once("after=").map_or(0, |(_, after)| after.parse().expect("a number"));
        asked.store(after, Ordering::SeqCst);
        json(200, &format!("[{}]", all[after..all.len().min(after + 2)].join(",")))
    });
    let api = api.await;
    let settings = format!(
        "store: {{ path: store.redb }}\nhttp: {{ targets: {{ api: {{ url: '{}', private: true }} }} }}",
        api.url
    );
    let stage = Stage::with(POLL, &settings).await;
    let _daemon = stage.start().await;
    let mut letters = stage.queue("r.dlq").await;
    letters.next().await;
    letters.next().await;
    assert_eq!(cursor.load(Ordering::SeqCst), 0, "the tick after a failed send asks for the same items");

    let queues = vec![queue(&"late".into(), &[])];
    stage.session.declare(&Topology { queues, ..Topology::default() }).await.expect("is declared");
    assert_eq!(text(&stage.queue("late").await.next().await), items[1]);
    let mut out = stage.queue("out").await;
    while text(&out.next().await) != items[2] {}
    until("the cursor at the end", async || cursor.load(Ordering::SeqCst) == 3).await;
}
