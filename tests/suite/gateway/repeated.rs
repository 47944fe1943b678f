//! `Idempotency-Key`: a repeated request gets the first response again, and sends no second message.

use crate::broker::soon;

use super::bus::Gateway;

const LISTENER: &str = "http: { listeners: { main: { listen: 127.0.0.1:0 } } }\n";
const HOOK: &str = "
from: { http: { path: /orders, callers: anyone, query: [shop] } }
steps: [to: { amqp: { routing_key: out } }]
";
const ASK: &str = "
from: { http: { path: /ask, callers: anyone, query: [shop] } }
steps:
  - to: { amqp: { routing_key: out } }
  - filter: { when: .reply }
reply: {}
";

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_request_has_one_message_and_one_response() {
    let settings = format!("{LISTENER}store: {{ path: state/store.redb }}\n");
    let files = [("trunkline.yaml", &*settings), ("routes/hook.yaml", HOOK), ("routes/ask.yaml", ASK)];
    let bus = Gateway::start(&files).await;
    for (path, body, status) in [("/orders", "{}", 202), ("/ask", r#"{"reply":1.10}"#, 200), ("/ask", "{}", 204)] {
        let key = [("idempotency-key", &*format!("{path}{body}"))];
        let first = bus.post(path, &key, body).await;
        assert_eq!(first.status, status, "{first:?}");
        let sent = bus.next("out").await;
        assert_eq!(first.header("trunkline-message-id"), sent.properties.message_id.as_deref().expect("an id"));
        let again = bus.post(path, &key, body).await;
        assert_eq!((again.status, &again.body), (first.status, &first.body));
        for header in ["trunkline-message-id", "content-type", "trunkline-outcome"] {
            assert_eq!(again.header(header), first.header(header), "{header}");
        }
        assert_eq!(bus.post(path, &key, r#"{"other":1}"#).await.status, 422);
        assert_eq!(bus.post(&format!("{path}?shop=other"), &key, body).await.status, 422);
        bus.is_empty("out").await;
    }
    let headers = [("idempotency-key", "form"), ("content-type", "application/x-www-form-urlencoded")];
    let form = async |body| bus.request(reqwest::Method::POST, "/orders", &headers, body).await;
    let (first, reordered) = (form("a=1&b=2").await, form("b=2&a=1").await);
    assert_eq!(first.json()["message_id"], reordered.header("trunkline-message-id"));
    bus.daemon.stop().await;
}

/// A client that gives up and repeats its request gets the response to the first one.
#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_disconnects_can_ask_for_its_response() {
    const SLOW: &str = "
from: { http: { path: /slow, callers: anyone, timeout: 30s } }
steps: [call: { amqp: { routing_key: participant }, timeout: 30s }]
reply: {}
";
    let settings = format!("{LISTENER}store: {{ path: state/store.redb }}\n");
    let bus = Gateway::start(&[("trunkline.yaml", &*settings), ("routes/slow.yaml", SLOW)]).await;
    let key = [("idempotency-key", "k")];
    let mut participant = bus.source("participant").await;
    let request = tokio::select! {
        early = bus.post("/slow", &key, "{}") => panic!("{early:?}"),
        mut request = crate::runtime::take(&mut *participant, 1) => request.remove(0).message,
    };
    assert_eq!(bus.post("/slow", &key, "{}").await.status, 409);
    let mut reply = crate::broker::message("r", r#"{"done":true}"#);
    reply.properties.correlation_id = request.properties.correlation_id.clone();
    let to = crate::broker::to_queue(request.properties.reply_to.as_ref().expect("an address"));
    let sink = bus.session.sink().await.expect("a publisher");
    soon("a confirm", sink.send(&to, reply)).await.expect("confirmed");
    let again = soon("the response", async {
        loop {
            let again = bus.post("/slow", &key, "{}").await;
            if again.status != 409 {
                break again;
            }
        }
    })
    .await;
    assert_eq!((again.status, again.body.as_str()), (200, r#"{"done":true}"#), "{again:?}");
    participant.close().await.expect("closed");
    bus.is_empty("participant").await;
    bus.daemon.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_store_the_header_is_refused() {
    let bus = Gateway::start(&[("trunkline.yaml", LISTENER), ("routes/hook.yaml", HOOK)]).await;
    let refused = bus.post("/orders", &[("idempotency-key", "k")], "{}").await;
    assert_eq!(refused.status, 400, "{refused:?}");
    assert_eq!(bus.post("/orders", &[], "{}").await.status, 202);
    bus.daemon.stop().await;
}
