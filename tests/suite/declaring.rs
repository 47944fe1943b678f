//! Programs that declare their queues and exchanges as in the RabbitMQ tutorials, before or after the bus.

use std::sync::Arc;

use lapin::options::{ExchangeDeclareOptions, ExchangeDeleteOptions, QueueDeclareOptions};
use lapin::types::{AMQPValue, FieldTable};
use lapin::{Channel, Connection, ConnectionProperties, ExchangeKind};
use trunkline::adapter::amqp::{Amqp, AmqpSettings};
use trunkline::endpoint::topology::Topology;
use trunkline::endpoint::{Adapter, BrokerAddress, Session};
use trunkline::message::{Field, Text};
use trunkline::runtime::{Bus, Settings, State};

use crate::broker::{bound, ctl, message, queue, soon, to_queue, unique, variable};
use crate::daemon::VirtualHost;
use crate::runtime::{Names, brokers, header, plan, take};

/// Opens a separate connection to RabbitMQ for a program.
async fn program() -> Channel {
    let url = variable("TRUNKLINE_TEST_AMQP_URL");
    let connection = soon("a connection", Connection::connect(&url, ConnectionProperties::default())).await;
    connection.expect("connects").create_channel().await.expect("a channel")
}

fn amqp() -> Arc<dyn Adapter> {
    let url = variable("TRUNKLINE_TEST_AMQP_URL");
    Arc::new(Amqp::new(AmqpSettings { url, ..AmqpSettings::default() }).expect("a valid URI"))
}

fn names() -> Names {
    Names { source: unique("in"), target: unique("out"), other: unique("other") }
}

async fn declare_durable(program: &Channel, queue: &str, arguments: FieldTable) {
    let durable = QueueDeclareOptions { durable: true, ..QueueDeclareOptions::default() };
    program
        .queue_declare(queue.into(), durable, arguments)
        .await
        .expect("is declared as before, or for the first time");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_programs_of_tutorials_work_before_the_bus_and_after_it() {
    let quorum = || {
        let mut arguments = FieldTable::default();
        arguments.insert("x-queue-type".into(), AMQPValue::LongString("quorum".into()));
        arguments
    };
    let client = amqp().open().await.expect("connects");
    for (form, arguments) in [("durable", FieldTable::default()), ("quorum", quorum())] {
        for (program_first, declare) in [(true, "true"), (true, form), (true, "false"), (false, form)] {
            let (names, program) = (names(), program().await);
            client
                .declare(&Topology { queues: vec![queue(&names.target, &[])], ..Topology::default() })
                .await
                .expect("declared");
            if program_first {
                declare_durable(&program, &names.source, arguments.clone()).await;
            }
            let route = format!(
                "from: {{ amqp: {{ queue: IN, declare: {declare} }} }}\nsteps: [ {{ to: {{ amqp: {{ routing_key: OUT }} }} }} ]\n"
            );
            let bus = Bus::start([plan(&names, &route)], amqp(), Settings::default());
            soon("ready", bus.ready()).await;
            declare_durable(&program, &names.source, arguments.clone()).await;
            client
                .sink()
                .await
                .expect("a lane")
                .send(&to_queue(&names.source), message("m", "m"))
                .await
                .expect("confirmed");
            let mut out = client.source(&names.target, 1).await.expect("a consumer");
            assert_eq!(take(&mut *out, 1).await[0].message.body, "m");
            bus.shutdown().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_of_another_program_is_used_as_it_is() {
    let program = program().await;
    let mut arguments = FieldTable::default();
    arguments.insert("alternate-exchange".into(), AMQPValue::LongString("amq.fanout".into()));
    let forms = [
        (ExchangeDeclareOptions::default(), FieldTable::default()),
        (ExchangeDeclareOptions { durable: true, auto_delete: true, ..Default::default() }, FieldTable::default()),
        (ExchangeDeclareOptions { durable: true, internal: true, ..Default::default() }, FieldTable::default()),
        (ExchangeDeclareOptions { durable: true, ..Default::default() }, arguments),
    ];
    let session = amqp().open().await.expect("connects");
    for (options, arguments) in forms {
        let (exchange, name) = (unique("logs"), unique("q"));
        let declare =
            || program.exchange_declare(exchange.as_str().into(), ExchangeKind::Direct, options, arguments.clone());
        declare().await.expect("declared");
        let topology = bound(&exchange, &name, "key");
        session.declare(&topology).await.expect("uses it");
        // A restart of the broker may delete the exchange. Then the bus may declare it first.
        let delete = program.exchange_delete(exchange.as_str().into(), ExchangeDeleteOptions::default());
        delete.await.expect("deleted");
        session.declare(&topology).await.expect("declared");
        declare().await.expect("is declared as before");
        if !options.internal {
            let to = BrokerAddress { exchange, routing_key: "key".into() };
            session.sink().await.expect("a lane").send(&to, message("m", "m")).await.expect("arrives");
        }
    }
}

/// The policy from the documentation gives a queue without arguments the same dead-letter target as the bus does.
#[tokio::test(flavor = "multi_thread")]
async fn the_printed_policy_gives_a_queue_its_dead_letter_target() {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/queues.md")).expect("readable");
    let policy =
        page.split_once("orders '^orders$' '").and_then(|(_, rest)| rest.split_once('\'')).expect("a policy").0;
    let host = VirtualHost::new().await;
    ctl(&["set_policy", "-p", host.name(), "--apply-to", "queues", "orders", "^orders$", policy]);
    let session = host.adapter().open().await.expect("connects");
    let queues = ["orders", "orders.dlq"].map(|name| queue(&name.into(), &[])).into();
    session.declare(&Topology { queues, ..Topology::default() }).await.expect("declared");
    let mut expiring = message("m", "expired");
    expiring.properties.expiration = Some("50".into());
    session.sink().await.expect("a lane").send(&to_queue(&"orders".into()), expiring).await.expect("confirmed");
    let mut dead = session.source("orders.dlq", 1).await.expect("a consumer");
    assert_eq!(take(&mut *dead, 1).await[0].message.body, "expired");
}

const ONE_STEP: &str = "from: { amqp: { queue: IN } }\nsteps: [ { to: { amqp: { routing_key: OUT } } } ]\n";

/// Consumes a message and disconnects before it is settled.
async fn crash(client: &Arc<dyn Session>, queue: &Text) {
    let mut source = client.source(queue, 1).await.expect("a consumer");
    assert_eq!(soon("a delivery", source.receive(1)).await.expect("lives").len(), 1);
    source.close().await.expect("closed");
}

/// The queue has a delivery limit but no dead-letter target, so the broker would drop the message.
#[tokio::test(flavor = "multi_thread")]
async fn a_message_that_is_never_settled_gets_another_chance_and_becomes_a_dead_letter() {
    for (client, adapter) in brokers().await {
        let names = names();
        let limited = queue(&names.source, &[("x-delivery-limit", Field::I32(3))]);
        let queues = vec![limited, queue(&names.target, &[])];
        client.declare(&Topology { queues, ..Topology::default() }).await.expect("declared");
        let sink = client.sink().await.expect("a lane");
        for (id, delays) in [("lucky", "[100ms]"), ("fatal", "[]")] {
            sink.send(&to_queue(&names.source), message(id, id)).await.expect("confirmed");
            crash(&client, &names.source).await;
            crash(&client, &names.source).await;
            let route = format!("{ONE_STEP}on_error: {{ retry: {{ delayed: {delays} }} }}\n");
            let bus = Bus::start([plan(&names, &route)], Arc::clone(&adapter), Settings::default());
            soon("ready", bus.ready()).await;
            let to = if id == "lucky" { names.target.clone() } else { format!("{}.dlq", names.source).into() };
            let mut source = client.source(&to, 1).await.expect("a consumer");
            let came = take(&mut *source, 1).await.remove(0).message;
            assert_eq!(came.body, id);
            if id == "fatal" {
                let reason = header(&came, "trunkline-failure-reason");
                assert!(reason.starts_with("the message was delivered 2 times and never settled"), "{reason}");
            }
            bus.shutdown().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_that_breaks_a_promise_is_refused_with_a_reason() {
    for (client, adapter) in brokers().await {
        for (name, more, expected) in [
            ("IN", "ordered: true\n", "without `x-single-active-consumer`, but the route keeps order"),
            ("IN.retry.5000", "", "messages that wait in it would never return"),
        ] {
            let names = names();
            let theirs = queue(&name.replace("IN", &names.source).into(), &[]);
            client.declare(&Topology { queues: vec![theirs], ..Topology::default() }).await.expect("declared");
            let bus =
                Bus::start([plan(&names, &format!("{ONE_STEP}{more}"))], Arc::clone(&adapter), Settings::default());
            soon("refused", async {
                while bus.status().routes[0].state != State::Refused {
                    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
                }
            })
            .await;
            let reason = bus.status().routes[0].reason.clone().expect("a reason");
            assert!(reason.contains(expected), "{reason}");
            bus.shutdown().await;
        }
    }
}
