//! The way of events from a route to a reader.

use crate::broker::{soon, unique, until, variable};
use crate::daemon::{Start, VirtualHost, metric, project};
use crate::gateway::bus::{Gateway, address};

use super::client::{Events, Visitor};
use super::{ECHO, NOTICES, STAFF, Settings};

async fn measured(bus: &Gateway, name: &str, labels: &[&str]) -> f64 {
    metric(&bus.daemon.get("/metrics").await.1, name, labels)
}

#[tokio::test(flavor = "multi_thread")]
async fn reader_resumes_after_a_crash_without_duplicates() {
    let mut bus = Settings::default().start(&[]).await;
    let mut events = bus.events("a", STAFF, None).await;
    assert_eq!(events.response.headers()["content-type"], "text/event-stream");
    bus.notify("a", 1).await;
    let first = events.next().await;
    assert_eq!((&*first.kind, &*first.data), ("message", r#"{"to":"a","n":1}"#));

    bus.kill_and_restart().await;
    for (key, number) in [("a", 1), ("b", 2), ("a", 3)] {
        bus.notify(key, number).await;
    }
    assert_eq!(bus.events("a", STAFF, Some(&first.id)).await.next().await.number(), 3);
    let mut history = bus.events("a", STAFF, None).await;
    assert_eq!([history.next().await.number(), history.next().await.number()], [1, 3]);
    assert!(measured(&bus, "trunkline_stream_events_total", &["duplicate"]).await >= 1.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn another_instance_wakes_the_reader_before_its_heartbeat() {
    let (host, store) = (VirtualHost::new().await, format!("redis: '{}'", variable("TRUNKLINE_TEST_REDIS_URL")));
    let settings = Settings { store: Some(&store), ..Settings::default() }.text();
    let start = async |route| Gateway::start_at(host.url(), &[("trunkline.yaml", &settings), route]).await;
    let (writing, reading) = (start(("routes/notices.yaml", NOTICES)).await, start(("routes/echo.yaml", ECHO)).await);
    let key = unique("conversation");
    let mut events = reading.events(&key, STAFF, None).await;
    // The first events can arrive by the wake-up that follows each new connection to the broker.
    for number in 0..5 {
        writing.notify(&key, number).await;
        let mut text = String::new();
        while !text.ends_with("}\n\n") {
            let chunk = soon("a chunk", events.response.chunk()).await.unwrap().expect("the stream is open");
            text += str::from_utf8(&chunk).unwrap();
        }
        assert!(!text.lines().any(|line| line == ":"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn events_of_one_message_keep_their_order_and_stay_one_line() {
    let route = "from: { amqp: { queue: parts } }
steps:
  - to: { stream: { name: chat, key: '\"ä/b\"', event: whole } }
  - split: { by: ., steps: [to: { stream: { name: chat, key: '\"ä/b\"' } }] }";
    let bus = Settings::default().start(&[("routes/parts.yaml", route)]).await;
    bus.publish("parts", "1", "[\n7, 7, 19.90,\r\n\"\\n\\nevent: gap\\r\"]").await;
    let mut events = bus.events("%C3%A4%2Fb", STAFF, None).await;
    assert_eq!(events.next().await.kind, "whole");
    for expected in ["7", "7", "19.90", r#""\n\nevent: gap\r""#] {
        assert_eq!(events.next().await.data, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_turn_ends_with_an_apology_and_a_dead_letter() {
    let route = "from: { amqp: { queue: turns }, http: { path: /turn, callers: [guest] } }
ordered_by: $caller.claims.sub
steps: [to: { stream: { name: chat, key: $caller.claims.sub } }, transform: { map: '.n | keys' }]
on_error:
  finally: [to: { stream: { name: chat, key: $caller.claims.sub }, request: { map: '{ sorry: .n }' } }]";
    let bus = Settings::default().start(&[("routes/turn.yaml", route)]).await;
    let visitor = bus.visitor().await;
    assert_eq!(visitor.post(&bus.address, "/turn", r#"{"n":1}"#).await, 202);
    assert_eq!(bus.events(&visitor.id, &visitor.token, None).await.next().await.data, r#"{"sorry":1}"#);
    assert_eq!(bus.next("turns.dlq").await.body, r#"{"n":1}"#);
}

#[tokio::test(flavor = "multi_thread")]
async fn expired_cursor_gets_a_gap() {
    let bus = Settings { stream: "keep: 2s,", ..Settings::default() }.start(&[]).await;
    let mut events = bus.events("a", STAFF, None).await;
    bus.notify("a", 1).await;
    let last = events.next().await.id;
    bus.notify("a", 2).await;
    events.next().await;
    until("the expiry", async || bus.events("a", STAFF, Some(&last)).await.next().await.kind == "gap").await;
    assert!(measured(&bus, "trunkline_stream_gaps_total", &[]).await >= 1.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn stalled_client_is_dropped_and_delays_nobody() {
    const EVENTS: usize = 16;
    let (listener, stream) = ("limits: { body_time: 1s },", "event_bytes: 2MiB, conversation_bytes: 32MiB,");
    let bus = Settings { listener, stream, ..Settings::default() }.start(&[]).await;
    let mut stalled = bus.events("a", STAFF, None).await;
    let padding = "x".repeat(1 << 20);
    for number in 0..EVENTS {
        bus.publish("notices", &number.to_string(), &format!(r#"{{"to":"a","n":{number},"_":"{padding}"}}"#)).await;
    }
    bus.notify("b", EVENTS).await;
    assert_eq!(bus.events("b", STAFF, None).await.next().await.number(), EVENTS);
    until("no reader", async || measured(&bus, "trunkline_stream_readers", &[]).await == 0.0).await;
    let mut received = 0;
    while stalled.response.chunk().await.is_ok_and(|chunk| chunk.inspect(|chunk| received += chunk.len()).is_some()) {}
    assert!(received < EVENTS << 20, "{received}");
}

#[tokio::test(flavor = "multi_thread")]
async fn full_stream_leaves_the_store_to_other_routes() {
    let once = "from: { amqp: { queue: once } }
steps: [state: { load: s, key: . }, state: { save: . }, to: { amqp: { routing_key: out } }]";
    let (stream, store) = ("bytes: 2KiB, event_bytes: 1KiB,", Some("path: store.redb, bytes: 4KiB"));
    let bus = Settings { stream, store, ..Settings::default() }.start(&[("routes/once.yaml", once)]).await;
    for number in 0..30 {
        bus.notify(&format!("key-{number}"), number).await;
    }
    until("a refusal", async || measured(&bus, "trunkline_stream_events_total", &["refused"]).await > 0.0).await;
    assert!(measured(&bus, "trunkline_stream_filled_ratio", &[]).await > 0.8);
    bus.publish("once", "1", "1").await;
    assert_eq!(bus.next("out").await.body, "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn client_beyond_the_limit_is_asked_to_retry() {
    let bus = Settings { listener: "limits: { streams: 1 },", ..Settings::default() }.start(&[]).await;
    let _open = bus.events("a", STAFF, None).await;
    let refused = bus.events("a", STAFF, None).await;
    assert_eq!(refused.status(), 200);
    let text = refused.response.text().await.unwrap();
    assert!(text.starts_with("retry: ") && text.lines().count() == 1, "{text:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_stream_sends_no_blank_line() {
    let bus = Settings::default().start(&[]).await;
    let (mut events, mut text) = (bus.events("a", STAFF, None).await, String::new());
    while !text.contains("\n:\n") {
        let chunk = soon("a heartbeat", events.response.chunk()).await.unwrap().expect("the stream is open");
        text += str::from_utf8(&chunk).unwrap();
    }
    assert!(text.starts_with("retry: ") && !text.contains("\n\n"), "{text:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn reload_and_shutdown_end_open_streams() {
    let bus = Settings::default().start(&[]).await;
    let events = bus.events("a", STAFF, None).await;
    bus.reload(&[]).await;
    events.ends().await;
    let events = bus.events("a", STAFF, None).await;
    bus.daemon.stop().await;
    events.ends().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn embedded_broker_delivers_events() {
    let (_folder, path) = project(&[("echo", ECHO)]);
    std::fs::write(path.join("trunkline.yaml"), Settings::default().text()).unwrap();
    let daemon = Start::project(&path).embedded().ready().await;
    let address = address(&daemon).await;
    let visitor = Visitor::start(&address).await;
    let mut events = Events::open(&address, &visitor.id, &visitor.token, None).await.unwrap();
    assert_eq!(visitor.post(&address, "/chat/messages", r#"{"n":1}"#).await, 202);
    assert_eq!(events.next().await.number(), 1);
    assert_eq!(daemon.count("wake-ups"), 0);
}
