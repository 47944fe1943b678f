//! Replays dead letters with the commands from the operations page.

use trunkline::endpoint::Adapter;
use trunkline::message::Field;

use super::process::{Start, VirtualHost, example_without_delays, project};
use super::shop::Shop;
use crate::broker::{bound, message, to_queue};
use crate::docs::printed;

const LEAD: &str = include_str!("../../../examples/messages/lead.json");

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_route_replays_each_dead_letter_once() {
    let host = VirtualHost::new().await;
    let shop = Shop::open(host.adapter().open().await.expect("a session")).await;
    let example = example_without_delays();
    let bus = Start::project(example.path()).at(host.url()).ready().await;
    // The CRM's exchange has no binding yet, and one message is never a valid lead.
    shop.send(&to_queue(&"chat.leads".into()), message("good", LEAD)).await;
    shop.send(&to_queue(&"chat.leads".into()), message("bad", "rubbish")).await;
    for id in ["good", "bad"] {
        bus.logged(&format!("\"message dead-lettered\",\"route\":\"crm/lead-capture\",\"message_id\":\"{id}\"")).await;
    }
    let mut crm = bound(&"crm".into(), &"test.crm".into(), "lead.import");
    crm.exchanges.clear();
    for key in ["lead.import", "newsletter.subscribe"] {
        crm.bindings[0].routing_key = key.into();
        shop.session.declare(&crm).await.expect("declared");
    }

    let (_folder, path) = project(&[("replay", &printed("docs/when-a-message-fails.md", "replay/routes/leads.yaml"))]);
    let replay = Start::project(&path).at(host.url()).ready().await;
    let mut inbox = shop.source("test.crm").await;
    assert_eq!(shop.next(&mut inbox).await.message.properties.message_id.as_deref(), Some("good"));
    let mut parked = shop.source("chat.leads.dlq.dlq").await;
    let parked = shop.next(&mut parked).await.message;
    assert_eq!((parked.properties.message_id.as_deref(), &*parked.body), (Some("bad"), &b"rubbish"[..]));
    assert_eq!(parked.headers.get("replayed"), Some(&Field::Bool(true)));
    assert!(parked.headers.keys().all(|name| !name.starts_with("trunkline-failure")), "{:?}", parked.headers);
    replay.stop().await;
    bus.stop().await;
    for name in ["chat.leads", "chat.leads.dlq"] {
        shop.is_empty(name).await;
    }
}
