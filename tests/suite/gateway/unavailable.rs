//! A broker that is unavailable: no sender gets a 2xx for a message that the broker does not have.

use std::collections::BTreeSet;

use crate::broker::{ctl, open, script, soon};
use crate::daemon::VirtualHost;
use crate::runtime::take;

use super::bus::Gateway;

const SETTINGS: &str = "http: { listeners: { main: { listen: 127.0.0.1:0 } } }\n";
const HOOK: &str = "
from: { http: { path: /hooks, callers: anyone } }
steps: [to: { amqp: { routing_key: out } }]
";
const ASK: &str = "
from: { http: { path: /ask, callers: anyone, timeout: 1m } }
steps: [call: { amqp: { routing_key: participant }, timeout: 1m }]
reply: {}
";
const NODE: &str = "gateway";

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_that_is_killed_loses_no_accepted_webhook() {
    let run = |arguments: &'static [&'static str]| tokio::task::spawn_blocking(move || script(arguments));
    let printed = run(&["start", NODE]).await.expect("starts");
    let url = printed.lines().find_map(|line| line.strip_prefix("TRUNKLINE_TEST_AMQP_URL=")).expect("an URL");
    let files = [("trunkline.yaml", SETTINGS), ("routes/hook.yaml", HOOK), ("routes/ask.yaml", ASK)];
    let bus = Gateway::start_at(url, &files).await;
    run(&["settle", NODE]).await.expect("the queues are on disk");

    let mut accepted = BTreeSet::new();
    let send = async |accepted: &mut BTreeSet<String>| {
        let answer = bus.post("/hooks", &[], "{}").await;
        match answer.status {
            202 => drop(accepted.insert(answer.json()["message_id"].as_str().expect("an id").to_owned())),
            _ => assert_eq!((answer.status, answer.header("retry-after")), (503, "5"), "{answer:?}"),
        }
        answer.status
    };
    let kill = async {
        // The request must have reached its participant.
        bus.next("participant").await;
        run(&["kill", NODE]).await.expect("is killed");
    };
    let traffic = async { soon("the loss", async { while send(&mut accepted).await == 202 {} }).await };
    let (waiting, (), ()) = tokio::join!(bus.post("/ask", &[], "{}"), kill, traffic);
    assert_eq!(waiting.status, 503, "it ended before its deadline: {waiting:?}");
    assert_eq!(send(&mut accepted).await, 503);

    run(&["start", NODE]).await.expect("starts again");
    soon("the connection", async { while send(&mut accepted).await == 503 {} }).await;
    let session = soon("a session", open(url)).await;
    let mut out = session.source("out", 500).await.expect("a consumer");
    while !accepted.is_empty() {
        let message = take(&mut *out, 1).await.remove(0).message;
        accepted.remove(message.properties.message_id.as_deref().expect("an id"));
    }
    drop(bus);
    run(&["stop", NODE]).await.expect("stops");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_gateway_reconnects_if_only_its_publishing_connection_is_lost() {
    let host = VirtualHost::new().await;
    let bus = Gateway::start_at(host.url(), &[("trunkline.yaml", SETTINGS), ("routes/hook.yaml", HOOK)]).await;
    assert_eq!(bus.post("/hooks", &[], "{}").await.status, 202);
    let connections = ctl(&["list_connections", "pid", "vhost", "client_properties"]);
    for line in connections.lines().filter(|line| line.contains(host.name()) && line.contains("trunkline publish")) {
        ctl(&["close_connection", line.split('\t').next().expect("a pid"), "test"]);
    }
    soon("a new connection", async { while bus.post("/hooks", &[], "{}").await.status != 202 {} }).await;
    bus.daemon.logged("the HTTP gateway cannot reach the broker").await;
    bus.daemon.stop().await;
}
