//! Failures: dead letters, pauses and refusals.

use std::sync::Arc;
use std::time::Duration;

use crate::adapter::embedded::Broker;
use crate::endpoint::Adapter;
use crate::endpoint::topology::{Owner, Queue, Topology};
use crate::message::{Field, Text};
use crate::route::recovery::retry::{RetrySchedule, wait_queue};
use crate::runtime::{Bus, CompiledRoute, Connections, Executors, Settings, State};

use super::{
    Rig, Script, fail, fail_for_now, header, numbers, panic_at_poison, pass_on, queue, script, send_nowhere, take,
    until,
};

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_is_one_dead_letter_and_traffic_goes_on() {
    for reads_body in [false, true] {
        let rig = Rig::start(Script { reads_body, ..script(panic_at_poison) }).await;
        rig.publish("in", ["1", "poison", "2"].map(str::to_owned)).await;
        rig.depth("out", 2).await;
        let mut dead = rig.source("in.dlq").await;
        let letter = take(&mut dead).await;
        assert_eq!(letter.body, "poison");
        assert_eq!(header(&letter, "trunkline-failure-type"), Some("internal"));
        assert!(header(&letter, "trunkline-failure-reason").unwrap().contains("met the poison"));
        rig.all_settled().await;
        assert_eq!(rig.state(), State::Up);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unroutable_target_is_a_dead_letter_with_its_reason() {
    let rig = Rig::start(script(send_nowhere)).await;
    rig.publish("in", ["1".to_owned()]).await;
    let mut dead = rig.source("in.dlq").await;
    let letter = take(&mut dead).await;
    assert_eq!(letter.body, "1");
    assert_eq!(letter.properties.correlation_id.as_deref(), Some("original"));
    assert_eq!(header(&letter, "trunkline-failure-type"), Some("unroutable"));
    assert_eq!(header(&letter, "trunkline-failure-class"), Some("transient"));
    assert!(header(&letter, "trunkline-failure-reason").unwrap().contains("`nowhere`"));
    rig.all_settled().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dead_letter_that_cannot_be_published_pauses_the_route() {
    let mut compiled = Script { prefetch: 1, ..script(fail) };
    compiled.topology.queues[2].arguments =
        [("x-max-length".into(), Field::I32(1)), ("x-overflow".into(), Field::text("reject-publish"))].into();
    let rig = Rig::start(compiled).await;
    rig.publish("in", numbers(3)).await;
    until("paused", || rig.state() == State::Paused).await;
    let report = rig.bus.status();
    assert!(!report.ready);
    assert!(report.routes[0].reason.as_ref().unwrap().contains("in.dlq"), "{:?}", report.routes[0].reason);
    // One dead letter is published, one message is kept, and the last one is not consumed.
    assert_eq!((rig.broker.depth("in.dlq"), rig.broker.unsettled("in"), rig.broker.depth("in")), (Some(1), 1, Some(1)));
    let mut dead = rig.source("in.dlq").await;
    for number in 0..3 {
        assert_eq!(take(&mut dead).await.body, number.to_string());
    }
    rig.all_settled().await;
    until("goes on", || rig.state() == State::Up).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_wait_queue_makes_dead_letters_and_no_pause() {
    let delay = Duration::from_secs(3600);
    let mut compiled =
        Script { retries: RetrySchedule { delayed: vec![delay], ..RetrySchedule::default() }, ..script(fail_for_now) };
    let limits = [("x-max-length", Field::I32(2)), ("x-overflow", Field::text("reject-publish"))];
    let arguments = limits.map(|(name, value)| (Text::borrowed(name), value)).into();
    compiled.topology.queues.push(Queue { name: wait_queue("in", delay), arguments, owner: Owner::Bus });
    let rig = Rig::start(compiled).await;
    rig.publish("in", numbers(5)).await;
    rig.depth("in.dlq", 3).await;
    rig.depth("in.retry.3600000", 2).await;
    let mut dead = rig.source("in.dlq").await;
    let letter = take(&mut dead).await;
    assert_eq!(header(&letter, "trunkline-failure-type"), Some("timeout"));
    let reason = header(&letter, "trunkline-failure-reason").unwrap();
    assert_eq!(reason, "no answer; moving it to queue `in.retry.3600000` failed: the queue is full");
    rig.all_settled().await;
    assert_eq!(rig.state(), State::Up);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_dead_letter_queue_is_declared_again() {
    let rig = Rig::start(script(fail)).await;
    rig.broker.delete_queue("in.dlq");
    rig.publish("in", numbers(1)).await;
    rig.depth("in.dlq", 1).await;
    rig.all_settled().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_route_that_is_refused_does_not_hold_up_the_others() {
    let broker = Broker::default();
    let client = broker.client().open().await.unwrap();
    let other = Queue { arguments: [("x-message-ttl".into(), Field::I32(1))].into(), ..queue("in") };
    client.declare(&Topology { queues: vec![other], ..Topology::default() }).await.unwrap();
    let mut good = Script { name: "good", queue: "good", prefetch: 1, ..script(pass_on) };
    good.topology.queues = vec![queue("good"), queue("out")];
    let compiled_routes: Vec<Arc<dyn CompiledRoute>> = vec![Arc::new(script(pass_on)), Arc::new(good)];
    let bus = Bus::start_all(
        Executors::here(),
        compiled_routes,
        Connections::to_broker(Arc::new(broker.client()), None),
        Default::default(),
        Settings::default(),
    );
    until("one is up, one refused", || {
        let states: Vec<_> = bus.status().routes.iter().map(|route| route.state).collect();
        states == [State::Up, State::Refused]
    })
    .await;
    let report = bus.status();
    assert!(!report.ready && report.broker.connected);
    assert!(report.routes[1].reason.as_ref().unwrap().contains("x-message-ttl `1`"));
}
