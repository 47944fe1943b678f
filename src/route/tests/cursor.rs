//! A state that is saved after the sends.

use crate::endpoint::{Delivery, SendError};
use crate::message::Message;
use crate::route::ports::fake::Fake;
use crate::route::ports::not_sent;
use crate::route::recovery::remaining_parts::mark;

use super::{delivery, run};

const POLL: &str = "steps:
  - state: { load: cursor, key: '1' }
  - call: { amqp: { routing_key: api } }
  - state: { save: '.[-1]', after_send: true }
  - id: items
    split: { by: ., steps: [to: { amqp: { routing_key: out } }] }";

fn tick() -> Delivery {
    let mut tick = delivery(b"{}");
    tick.message.properties.message_id = Some("tick".into());
    tick
}

fn serve(ports: &Fake, items: &'static str) {
    ports.answer(Ok(Message { body: items.into(), ..Message::default() }));
}

#[test]
fn failed_send_saves_nothing_and_leaves_no_parts() {
    let ports = Fake::new();
    serve(&ports, "[1,2]");
    ports.confirm(Ok(()));
    ports.confirm(Err(not_sent(&SendError::Nack)));
    assert_eq!(run(POLL, &tick(), &ports).result.unwrap_err().left, None);
    assert!(ports.records().is_empty());
    serve(&ports, "[1,2]");
    run(POLL, &tick(), &ports).result.unwrap();
    assert_eq!(ports.records().len(), 1);
}

#[test]
fn replay_that_fetches_other_items_sends_all_under_other_ids() {
    let ports = Fake::new();
    let mut replayed = tick();
    mark(&mut replayed.message.headers, &r#"{"route":"test","parts":{"items":"2"}}"#.into());
    for (delivery, items) in [(tick(), "[1,2]"), (replayed, "[3,2]"), (tick(), "[1,2]")] {
        serve(&ports, items);
        run(POLL, &delivery, &ports).result.unwrap();
    }
    let sent: Vec<_> = ports.sent().into_iter().map(|(_, message)| message).collect();
    assert_eq!(sent.iter().map(|message| &message.body[..]).collect::<Vec<_>>(), [b"1", b"2", b"3", b"2", b"1", b"2"]);
    let ids: Vec<_> = sent.iter().map(|message| &message.properties.message_id).collect();
    assert!(ids[0] != ids[2] && ids[..2] == ids[4..], "{ids:?}");
}

#[test]
fn requests_for_other_items_get_other_ids() {
    // The item is only in a header.
    let steps = "[set: { headers: { item: . } }, call: { amqp: { routing_key: any } }, call:";
    let (ports, route) = (Fake::new(), POLL.replace("[to:", steps));
    for items in ["[1]", "[2]"] {
        serve(&ports, items);
        serve(&ports, "{}");
        serve(&ports, "{}");
        run(&route, &tick(), &ports).result.unwrap();
    }
    let calls = ports.called();
    assert_ne!(calls[1].1.properties.message_id, calls[4].1.properties.message_id);
    assert_ne!(calls[2].1.properties.message_id, calls[5].1.properties.message_id);
}
