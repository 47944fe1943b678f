//! `$caller` in steps.

use trunkline::message::Field;
use trunkline::message::header_names::FAILURE_REASON;

use crate::broker::message;
use crate::program::trunkline;
use crate::runtime::header;

use super::{ADA, ADA_RENEWED, BOB, SHOP, json, numbered, send, start};

const ORDERS: &str = r#"
from: { http: { path: /r, callers: [users, shop] } }
steps:
  - id: t
    call:
      http: { target: t, method: GET, path: /x, query: { owner: $caller.claims.sub } }
      cache: { key: '"user-\($caller | .claims.sub)"', keep: 1h }
reply: {}
"#;
const CASES: &str = "
- name: the owner comes from the token
  arrives: { caller: users, claims: { sub: ada } }
  send: { json: {} }
  participants: { t: { expect: { request: 'GET /x?owner=ada' }, reply: { json: [] } } }
  expect: { reply: { json: [] } }
- name: tokens without a subject share no cache
  arrives: { caller: users, claims: { upn: ada } }
  send: { json: {} }
  expect: { outcome: dead_lettered, failure: { reason: 'the token has no `sub`' } }
";

#[tokio::test(flavor = "multi_thread")]
async fn steps_read_the_claims_of_their_user() {
    let (bus, target) = start(&[("routes/r.yaml", ORDERS), ("routes/r.test.yaml", CASES)], numbered).await;
    for (token, user) in [(ADA, "ada"), (BOB, "bob"), (ADA_RENEWED, "ada")] {
        assert_eq!(bus.post("/r", &[token], "{}").await.json(), format!("/x?owner={user} 1"));
    }
    assert_eq!(bus.post("/r", &[SHOP], "{}").await.status, 500);
    assert!(header(&bus.next("r.dlq").await, FAILURE_REASON).ends_with("the caller has sent no token"));
    assert!(target.seen("/x").is_empty());
    let tested = trunkline().folder(bus.folder.path()).arg("test").run();
    assert_eq!(tested.code, 0, "{tested:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_survive_a_replay_but_no_change_and_reach_no_participant() {
    let route = |name: &str| {
        format!(
            "
from: {{ http: {{ path: '/{name}/{{id}}', callers: [users] }} }}
steps:
  - set: {{ headers: {{ user: $caller.claims.sub, all: $caller | tojson }} }}
  - call: {{ http: {{ target: t, method: GET, path: /x }} }}
  - to: {{ amqp: {{ routing_key: out }} }}
on_error: {{ retry: {{ immediate: 0, delayed: [100ms] }} }}
"
        )
    };
    let routes = [("routes/r.yaml", &*route("r")), ("routes/other.yaml", &route("other"))];
    let (bus, _target) = start(&routes, |seen| json(if seen.earlier < 2 { 500 } else { 200 }, "{}")).await;
    assert_eq!(bus.post("/r/1", &[ADA], "{}").await.status, 202);
    let letter = bus.next("r.dlq").await;
    let (mut with_body, mut with_path) = (letter.clone(), letter.clone());
    with_body.body = "[]".into();
    with_path.headers.insert("path-id".into(), Field::text("2"));
    for (queue, forged) in [("r", with_body), ("r", with_path), ("other", letter.clone()), ("r", message("m", "{}"))] {
        send(&bus, queue, forged).await;
        let refused = bus.next(&format!("{queue}.dlq")).await;
        assert!(header(&refused, FAILURE_REASON).contains("`$caller.claims` cannot be verified"), "{refused:?}");
    }
    send(&bus, "r", letter).await;
    let sent = bus.next("out").await;
    assert_eq!((header(&sent, "user"), header(&sent, "all")), ("ada", r#"{"name":"users"}"#));
    assert!(sent.headers.keys().all(|name| !name.starts_with("trunkline-")), "{sent:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn parts_have_the_claims_of_their_own_message() {
    const SPLIT: &str = "
from: { http: { path: /r, callers: [users] } }
steps:
  - split: { by: ., steps: [set: { headers: { user: $caller.claims.sub } }, to: { amqp: { routing_key: out } }] }
";
    let (bus, _target) = start(&[("routes/r.yaml", SPLIT)], numbered).await;
    for (token, user) in [(ADA, "ada"), (BOB, "bob")] {
        assert_eq!(bus.post("/r", &[token], "[1, 2]").await.status, 202);
        for _ in 0..2 {
            assert_eq!(header(&bus.next("out").await, "user"), user);
        }
    }
}

/// The manual warns that the checks of the gateway do not apply to senders at the broker, and shows this remedy.
#[tokio::test(flavor = "multi_thread")]
async fn a_sender_at_the_broker_has_no_caller_and_no_roles() {
    const BOTH: &str = "
from: { http: { path: /r, callers: [shop] }, amqp: { queue: r } }
steps:
  - filter: { when: '$caller.roles | any(. == \"sales\")' }
  - to: { amqp: { routing_key: out } }
";
    let (bus, _target) = start(&[("routes/r.yaml", BOTH)], numbered).await;
    let mut posing = message("m", "1");
    posing.headers.insert("trunkline-caller".into(), Field::text("shop"));
    send(&bus, "r", posing).await;
    assert!(header(&bus.next("r.dlq").await, FAILURE_REASON).contains("`$caller.roles` cannot be verified"));
    assert_eq!(bus.post("/r", &[SHOP], "2").await.status, 202);
    assert_eq!(bus.next("out").await.body, "2");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_claim_removes_no_filter_and_a_copy_has_no_claims() {
    let route = |path: &str, plant: &str| {
        format!(
            "
from: {{ http: {{ path: {path}, callers: [users] }} }}
steps:
  - call:
      http: {{ target: t, method: GET, path: /x, query: {{ plant: '{plant}' }} }}
      merge: '{{ by: $caller, claims: .message }}'
reply: {{}}
"
        )
    };
    let routes = [
        ("routes/a.yaml", &*route("/needed", "$caller.claims.plant")),
        ("routes/b.yaml", &route("/optional", "$caller.claims.plant // null")),
        ("routes/d.yaml", &ORDERS.replace("| .claims.sub", r#".claims["e.mail"]"#)),
        ("routes/c.yaml", &route("/misspelled", "$caller.plant")),
    ];
    let (bus, _target) = start(&routes, numbered).await;
    assert_eq!(bus.post("/r", &[ADA], "").await.status, 500);
    assert!(header(&bus.next("d.dlq").await, FAILURE_REASON).contains("the token has no `e.mail`"));
    assert_eq!(bus.post("/needed", &[ADA], "").await.status, 500);
    assert_eq!(bus.post("/optional", &[ADA], "").await.body, r#"{"by":{"name":"users"},"claims":null}"#);
    let checked = trunkline().folder(bus.folder.path()).arg("check").run();
    assert!(checked.stderr.contains("`$caller.plant` is always `null`"), "{checked:?}");
}
