//! Retries of requests: only if a repetition does no harm, and not before the participant wants them.

use std::time::{Duration, Instant};

use trunkline::message::header_names::FAILURE_TYPE;

use crate::broker::soon;
use crate::runtime::header;

use super::bus::Gateway;
use super::participant::{Participant, json};
use super::requests::{envelope, settings};

const GET: &str = "
from: { http: { path: /get, callers: anyone } }
steps: [call: { http: { target: erp, method: GET, path: /get } }]
reply: {}
";
const POST: &str = "
from: { amqp: { queue: post } }
steps: [call: { http: { target: erp, path: /post }, timeout: 300ms }]
on_error: { retry: { delayed: [100ms] } }
";
const LATER: &str = "
from: { amqp: { queue: later } }
steps: [to: { http: { target: erp, path: /later } }]
on_error: { retry: { delayed: [100ms, 1h] } }
";
const BOTH: &str = "
from: { amqp: { queue: both } }
steps:
  - to: { http: { target: erp, path: /first } }
  - to: { http: { target: erp, path: /second } }
  - to: { amqp: { routing_key: out } }
on_error: { retry: { immediate: 0, delayed: [100ms, 100ms] } }
";

#[tokio::test(flavor = "multi_thread")]
async fn only_harmless_requests_are_repeated() {
    let erp = Participant::start(|seen| match (seen.path.as_str(), seen.earlier) {
        ("/base/get", 0 | 1) => json(500, "{}"),
        ("/base/post", _) if seen.body.contains("silent") => None,
        ("/base/post", _) => json(500, "{}"),
        _ => json(200, "{}"),
    })
    .await;
    let settings = settings(&erp);
    let bus =
        Gateway::start(&[("trunkline.yaml", &*settings), ("routes/get.yaml", GET), ("routes/post.yaml", POST)]).await;
    assert_eq!(bus.post("/get", &[], "{}").await.status, 200);
    assert_eq!(erp.seen("/base/get").len(), 3);
    for (count, id, kind) in [(1, "silent", "unknown"), (2, "error", "participant")] {
        bus.publish("post", id, &format!(r#"{{"a":"{id}"}}"#)).await;
        let letter = bus.next("post.dlq").await;
        assert_eq!((header(&letter, FAILURE_TYPE), erp.seen("/base/post").len()), (kind, count), "{letter:?}");
    }
    bus.daemon.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_waits_as_long_as_the_participant_asks_for() {
    let erp = Participant::start(|seen| {
        let busy = |seconds| Some((503, vec![("retry-after", seconds)], String::new()));
        match (seen.path.as_str(), seen.earlier) {
            ("/base/get", 0) => busy("1"),
            ("/base/later", 0) => busy("60"),
            _ => json(200, "{}"),
        }
    })
    .await;
    let settings = settings(&erp);
    let files = [("trunkline.yaml", &*settings), ("routes/get.yaml", GET), ("routes/later.yaml", LATER)];
    let bus = Gateway::start(&files).await;
    let began = Instant::now();
    assert_eq!(bus.post("/get", &[], "{}").await.status, 200);
    assert!(began.elapsed() >= Duration::from_secs(1) && erp.seen("/base/get").len() == 2);
    // The message skips the short delay.
    bus.publish("later", "m", "{}").await;
    assert_eq!(bus.next("later.retry.3600000").await.body, "{}");
    assert_eq!(erp.seen("/base/later").len(), 1);
    bus.daemon.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_confirmed_request_is_not_repeated_when_another_one_fails() {
    let erp = Participant::start(|seen| match (seen.path.as_str(), seen.earlier) {
        ("/base/second", 0 | 1) => json(503, "{}"),
        _ => json(204, ""),
    })
    .await;
    let settings = settings(&erp);
    let bus = Gateway::start(&[("trunkline.yaml", &*settings), ("routes/both.yaml", BOTH)]).await;
    bus.publish("both", "m", "{}").await;
    soon("three attempts", async {
        while erp.seen("/base/second").len() < 3 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    })
    .await;
    bus.daemon.stop().await;
    assert_eq!(erp.seen("/base/first").len(), 1);
    assert_eq!(erp.seen("/base/second").len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_decides_about_an_error_page() {
    const SOAP: &str = "
from: { http: { path: /soap, callers: anyone } }
steps: [call: { http: { target: erp, path: /soap, soap: {}, repeatable: true } }]
reply: {}
";
    const CHAT: &str = "
from: { http: { path: /chat, callers: anyone } }
steps: [call: { http: { target: erp, path: /chat, success: .body.ok } }]
reply: {}
";
    let page = |status, kind, body| Some((status, vec![("content-type", kind)], body));
    let erp = Participant::start(move |seen| match (seen.path.as_str(), seen.earlier) {
        ("/base/soap", 0) => page(500, "text/xml", envelope("<crashed/>")),
        ("/base/soap", 1) => page(500, "text/html", "<h1>Internal Server Error".to_owned()),
        ("/base/soap", _) => page(200, "text/xml", envelope("<done/>")),
        (_, 0) => page(503, "text/html", "<h1>Service Unavailable".to_owned()),
        (_, 1) => json(429, "{}"),
        _ => json(200, r#"{"ok":true}"#),
    })
    .await;
    let settings = settings(&erp);
    let optional = CHAT.replace("/chat", "/optional").replace(".body.ok", "'.body.ok?'");
    let files = [
        ("trunkline.yaml", &*settings),
        ("routes/soap.yaml", SOAP),
        ("routes/chat.yaml", CHAT),
        ("routes/optional.yaml", &*optional),
    ];
    let bus = Gateway::start(&files).await;
    let soap = bus.request(reqwest::Method::POST, "/soap", &[("content-type", "text/xml")], "<order/>").await;
    let chat = bus.post("/chat", &[], "{}").await;
    assert_eq!((soap.body.contains("<done"), chat.status), (true, 200), "{soap:?} {chat:?}");
    assert_eq!(bus.post("/optional", &[], "{}").await.status, 200, "`success` has no value for the page");
    bus.daemon.stop().await;
}
