//! State that several messages share.

use std::time::Duration;

use futures_util::FutureExt;

use crate::endpoint::Delivery;
use crate::endpoint::store::Name;
use crate::message::{Class, Failure, Kind, Limits, Stage};
use crate::route::ports::Ports;
use crate::route::ports::fake::Fake;
use crate::route::state::conversation::{Conversation, Save, States, commit};

use super::{delivery, plan, process};

const COUNT: &str = "from: { amqp: { queue: q } }
steps:
  - state: { load: chat, key: .session }
  - state: { save: '{asked: (($state.asked // 0) + 1)}', keep: 1h }
  - set: { headers: { asked: $state.asked } }
  - to: { amqp: { routing_key: out } }
on_error: { retry: { immediate: 0 } }";

fn asked(route: &str, id: &str, ports: &Fake) -> Result<Option<i64>, Failure> {
    asked_with(br#"{"session": "s"}"#, route, id, ports)
}

fn asked_with(body: &'static [u8], route: &str, id: &str, ports: &Fake) -> Result<Option<i64>, Failure> {
    let mut delivery = delivery(body);
    delivery.message.properties.message_id = Some(id.into());
    process(&plan(route), &delivery, ports).result?;
    let sent = ports.sent().pop().expect("something is sent").1;
    Ok(sent.headers.get("asked").map(|field| match field {
        crate::message::Field::I64(asked) => *asked,
        other => panic!("{other:?}"),
    }))
}

#[test]
fn each_message_finds_what_the_one_before_it_has_saved() {
    let ports = Fake::new();
    let found: Vec<_> = ["a", "b", "c"].map(|id| asked(COUNT, id, &ports).expect("no failure")).into();
    assert_eq!(found, [None, Some(1), Some(2)]);
    // A message that only loads the state does not extend its lifetime.
    let load = COUNT.replacen("  - state: { save: '{asked: (($state.asked // 0) + 1)}', keep: 1h }\n", "", 1);
    ports.advance(Duration::from_secs(3599));
    assert_eq!(asked(&load, "d", &ports).expect("no failure"), Some(3));
    ports.advance(Duration::from_secs(1));
    assert_eq!(asked(&load, "e", &ports).expect("no failure"), None);
    let other = COUNT.replace("load: chat", "load: other");
    assert_eq!(asked(&other, "f", &ports).expect("no failure"), None);
}

#[test]
fn a_message_that_comes_again_counts_once() {
    let ports = Fake::new();
    asked(COUNT, "a", &ports).expect("no failure");
    // The state is saved, but the message was not sent.
    ports.confirm(Err(Failure::new(Class::Transient, Stage::Send, Kind::Nack, "refused")));
    asked(COUNT, "b", &ports).expect_err("refused");
    assert_eq!(asked(COUNT, "b", &ports).expect("no failure"), Some(1), "as it was before");
    assert_eq!(asked(COUNT, "c", &ports).expect("no failure"), Some(2));
    // Another message has saved in the meantime, so this one sees a new state, but still counts only once.
    assert_eq!(asked(COUNT, "b", &ports).expect("no failure"), Some(3));
    assert_eq!(asked(COUNT, "d", &ports).expect("no failure"), Some(3));
}

/// Shops use the number of the order as the id, and send every change of the order.
#[test]
fn messages_that_share_an_id_count_each() {
    let ports = Fake::new();
    let changed = br#"{"session": "s", "paid": true}"#;
    assert_eq!(asked(COUNT, "4711", &ports).expect("no failure"), None);
    assert_eq!(asked_with(changed, COUNT, "4711", &ports).expect("no failure"), Some(1));
    assert_eq!(asked_with(changed, COUNT, "4711", &ports).expect("no failure"), Some(1), "it is redelivered");
    assert_eq!(asked(COUNT, "4712", &ports).expect("no failure"), Some(2));
}

#[test]
fn a_message_that_fails_saves_nothing() {
    let ports = Fake::new();
    asked(&COUNT.replace("  - to:", "  - log: error(\"no\")\n  - to:"), "a", &ports).expect_err("fails");
    assert!(ports.records().is_empty());
    let branch = "  - choice: [{ when: .unheard, steps: [state: { load: chat, key: .session }] }]";
    let route = COUNT.replace("  - state: { load: chat, key: .session }", branch);
    let failure = asked(&route, "a", &ports).expect_err("nothing is loaded");
    assert_eq!((failure.kind, failure.class), (Kind::State, Class::Permanent));
}

#[test]
fn of_two_that_have_loaded_the_same_one_saves() {
    let (ports, plan) = (Fake::new(), plan(COUNT));
    let name = Name { space: "state/chat".into(), key: "s".into() };
    let load = |id: &'static str| {
        let mut message = delivery(b"{}").message;
        message.properties.message_id = Some(id.into());
        let delivery = Delivery { message, ..delivery(b"{}") };
        let limits = Limits::default();
        let loaded = Conversation::load(&ports, name.clone(), plan.name(), id, &delivery.message, &limits);
        let loaded = loaded.now_or_never().expect("fakes never wait");
        let mut states = States::default();
        states.add(loaded.expect("no failure"));
        states.name("state".into(), name.clone());
        states.save_record(
            &name,
            Save { text: id.as_bytes().into(), keep: Duration::from_secs(60), is_after_send: false },
        );
        states
    };
    let save = |mut states: States| {
        commit(&states.take_changes(false, ports.now()), &ports).now_or_never().expect("fakes never wait")
    };
    let (one, other) = (load("1"), load("2"));
    save(one).expect("is the first");
    let failure = save(other).expect_err("is late");
    assert_eq!((failure.class, failure.kind), (Class::Transient, Kind::State));
    // A retry sees the new state, and saves.
    let again = load("2");
    assert_eq!(again.seen(&name), Some(&1.into()));
    save(again).expect("no other message was faster");
}

#[test]
fn concurrent_puts_do_not_conflict() {
    let (ports, limits) = (Fake::new(), Limits::default());
    let name = Name { space: "state/last".into(), key: "k".into() };
    let original = delivery(b"{}").message;
    let changes = ["1", "2"].map(|id| {
        let loaded = Conversation::load(&ports, name.clone(), "r", id, &original, &limits).now_or_never();
        let mut states = States::default();
        states.add(loaded.expect("is ready").expect("is loaded"));
        states.save_record(&name, Save { text: id.into(), keep: Duration::from_secs(1), is_after_send: false });
        states.take_changes(false, ports.now())
    });
    for changes in changes {
        assert_eq!(changes.len(), 1);
        commit(&changes, &ports).now_or_never().expect("is ready").expect("has no conflict");
    }
}
