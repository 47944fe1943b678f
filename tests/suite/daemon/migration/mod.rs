//! `trunkline migrate` on RabbitMQ. The scenarios mostly wait, so they share a node and run at the same time.

mod site;

use std::collections::BTreeSet;

use trunkline::endpoint::topology::{Binding, Exchange, Topology};
use trunkline::message::{Field, Message, header_names as names};
use trunkline::route::ports::signer::Signer;

use crate::broker::{message, until};
use crate::program::Output;

use site::{Node, ROUTE, Site};

fn numbered(numbers: std::ops::Range<usize>) -> impl Iterator<Item = Message> {
    numbers.map(|number| message(&number.to_string(), &number.to_string()))
}

/// Returns the numbers in the order of their first copies.
fn numbers(messages: &[Message]) -> Vec<usize> {
    let all = messages.iter().map(|one| String::from_utf8_lossy(&one.body).parse().expect("a number"));
    let mut seen = BTreeSet::new();
    all.filter(|number| seen.insert(*number)).collect()
}

fn header<'a>(message: &'a Message, name: &str) -> Option<&'a str> {
    message.headers.get(name).and_then(Field::as_str)
}

fn order(site: &Site, route: &str) {
    site.write("routes/r.yaml", &format!("{route}ordered: true\n"));
}

#[track_caller]
fn expect(out: &Output, code: i32, words: &str) {
    assert!(out.code == code && (out.stdout.contains(words) || out.stderr.contains(words)), "{out:#?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_keeps_messages_and_bindings_or_refuses() {
    let (node, runtime) = (Node::start("migration"), tokio::runtime::Handle::current());
    std::thread::scope(|threads| {
        threads.spawn(|| runtime.block_on(order_is_added_and_removed(&node)));
        threads.spawn(|| runtime.block_on(retries_and_timers_return(&node)));
        threads.spawn(|| runtime.block_on(running_programs_are_refused(&node)));
        threads.spawn(|| runtime.block_on(a_full_queue_interrupts(&node)));
        threads.spawn(|| runtime.block_on(a_wrong_api_deletes_no_binding(&node)));
        threads.spawn(|| runtime.block_on(an_unverified_signature_stops_the_command(&node)));
    });
}

async fn order_is_added_and_removed(node: &Node) {
    let site = node.site("both", ROUTE).await;
    let foreign = |level| {
        let arguments = [("level".into(), level), ("x-match".into(), Field::text("all"))].into();
        Binding { queue: "in".into(), exchange: "theirs".into(), routing_key: "".into(), arguments }
    };
    let levels =
        [Field::I8(1), Field::U8(2), Field::I16(3), Field::U16(4), Field::U32(5), Field::I64(6), Field::I32(7)];
    let exchanges = vec![Exchange { name: "theirs".into(), kind: "headers".into(), declare: true }];
    site.declare(&Topology { exchanges, bindings: levels.map(foreign).into(), ..Topology::default() }).await;
    let mut forged = message("0", "0");
    forged.properties.user_id = Some("guest".into());
    forged.headers.insert(names::CALLER.into(), Field::text("admin"));
    site.send("shop", "order.old", [forged].into_iter().chain(numbered(1..500))).await;
    let mut crowded = message("crowded", "");
    crowded.headers.insert("large".into(), Field::text("x".repeat((128 << 10) - 150)));
    site.send("shop", "order.old", [crowded]).await;
    expect(&site.run("migrate r"), 0, "need no migration");

    order(&site, ROUTE);
    expect(&site.run("doctor"), 1, "trunkline migrate ROUTE");
    expect(&site.run("migrate r"), 1, "x-single-active-consumer: none becomes `true`");
    let publisher = site.publisher("shop", "order.new", 500);
    let out = site.run("migrate r --yes");
    expect(&out, 0, "migrated `r`");
    let end = publisher.stop().await;
    let mut theirs = message("theirs", &end.to_string());
    theirs.headers.insert("level".into(), Field::I32(7));
    site.send("theirs", "", [theirs]).await;
    let all = site.delivered(end).await;
    let mut found = numbers(&all);
    assert_eq!(found[..500], Vec::from_iter(0..500));
    if out.stderr.contains("may be duplicates or out of order") {
        found.sort_unstable();
    }
    assert_eq!(found, Vec::from_iter(0..=end));
    let seen = |at: usize| ["key", names::USER_ID, "caller"].map(|name| header(&all[at], name));
    assert_eq!([seen(0), seen(520)], [[Some("order.old"), Some("guest"), None], [Some("order.new"), None, None]]);
    expect(&site.run("dlq list r"), 0, "the message cannot be migrated");

    site.write("routes/r.yaml", ROUTE);
    site.send("", "in", numbered(0..50)).await;
    expect(&site.run("migrate r --yes"), 0, "x-single-active-consumer: `true` becomes none");
    expect(&site.run("migrate r"), 0, "need no migration");
    assert_eq!(BTreeSet::from_iter(numbers(&site.delivered(50).await)), (0..50).collect());
}

async fn retries_and_timers_return(node: &Node) {
    let route = ROUTE.replace("steps:\n", "steps:\n  - aggregate: { key: ., count: 2, timeout: 12s }\n");
    let route = route.replace("  - to:", "  - set: { headers: { number: '.[0] | tostring' } }\n  - to:");
    let site = node.site("waits", &format!("{route}on_error: {{ retry: {{ delayed: [12s] }} }}\n")).await;
    let json = |number| {
        let mut message = numbered(number..number + 1).next().expect("one");
        message.properties.content_type = Some("application/json".into());
        message
    };
    let bus = site.bus().await;
    site.send("", "in", [json(0)]).await;
    let gathered =
        async || crate::daemon::metric(&bus.get("/metrics").await.1, "trunkline_route_completed_total", &["gathered"]);
    until("a group", async || gathered().await > 0.0).await;
    bus.stop().await;
    // The ordered route has no such queue. Its messages expire while the queues are replaced.
    site.send("", "in.retry.12000", (1..100).map(json)).await;
    order(&site, &route);
    expect(&site.run("migrate r --yes"), 0, "queue `in.internal`");
    let bus = site.bus().await;
    let session = site.session().await;
    let mut out = session.source("out", 100).await.expect("a consumer");
    let all: Vec<_> = crate::runtime::take(&mut *out, 100).await.into_iter().map(|one| one.message).collect();
    let found = all.iter().map(|one| header(one, "number").expect("is set").parse().expect("a number"));
    assert_eq!(BTreeSet::<usize>::from_iter(found), (0..100).collect());
    bus.stop().await;
}

async fn running_programs_are_refused(node: &Node) {
    let site = node.site("running", ROUTE).await;
    let old = site.bus().await;
    order(&site, ROUTE);
    expect(&site.run("migrate r --yes"), 2, "the queue `in` has a consumer");
    old.stop().await;
    let new = site.start().run().await;
    new.logged("trunkline migrate ROUTE").await;
    expect(&site.run("migrate r --yes"), 2, "a bus is connected");
    new.stop().await;

    let publisher = site.publisher("", "in", 0);
    site.interrupt("preparing", || expect(&site.run("migrate r --yes"), 2, "another command"));
    expect(&site.run("migrate r --yes"), 2, "the queue `in` still receives messages");
    expect(&site.run("doctor"), 1, "run `trunkline migrate r --yes`");
    let end = publisher.stop().await;
    expect(&site.run("migrate r --yes"), 0, "migrated `r`");
    let all = site.delivered(end).await;
    assert_eq!((numbers(&all), all.len()), (Vec::from_iter(0..end), end));
}

async fn a_full_queue_interrupts(node: &Node) {
    let site = node.site("full", ROUTE).await;
    order(&site, ROUTE);
    site.write("trunkline.yaml", "queues: { bytes: 1KiB }\n");
    site.interrupt("from `in` to `in.migration.arrivals`", || {});
    site.send("", "in.migration.backlog", numbered(0..450)).await;
    expect(&site.run("migrate r --yes"), 2, "the queue `in` refuses messages");
    let bus = site.bus().await;
    until("the rest fits", async || site.run("migrate r --yes").code == 0).await;
    bus.stop().await;
    assert_eq!(BTreeSet::from_iter(numbers(&site.delivered(450).await)), (0..450).collect());
}

async fn a_wrong_api_deletes_no_binding(node: &Node) {
    let site = node.site("prefix", ROUTE).await;
    order(&site, ROUTE);
    site.interrupt("preparing `in`", || {});
    let is_refused = async || site.migrate_with_wrong_prefix().stderr.contains("is unknown to the management API");
    // The broker may still hold the lock of the killed command.
    until("the refusal", is_refused).await;
    site.send("shop", "order.new", numbered(0..3)).await;
    expect(&site.run("migrate r --yes"), 0, "moved 1 binding from `in.migration.arrivals` to `in`");
    assert_eq!(numbers(&site.delivered(3).await), [0, 1, 2]);
}

async fn an_unverified_signature_stops_the_command(node: &Node) {
    let site = node.site("keys", ROUTE).await;
    let mut signed = message("1", "1");
    signed.headers.insert(names::CALLER.into(), Field::text("shop"));
    Signer::new(["the key of another bus".to_owned()]).sign(&mut signed);
    site.send("shop", "order.old", [message("0", "0"), signed, message("2", "2")]).await;
    order(&site, ROUTE);
    expect(&site.run("migrate r"), 1, "signs with the password of `guest`");
    let stopped = site.run("migrate r --yes");
    expect(&stopped, 2, "a message in `in` has a signature that no signing key of this command verifies");
    assert!(!stopped.stderr.contains("deleted"), "{stopped:#?}");
    expect(&site.run("migrate r --yes --move-unverified"), 0, "migrated `r`");
    assert_eq!(numbers(&site.delivered(3).await), [0, 1, 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_survives_kills_of_the_command_and_the_broker() {
    const BACKLOG: usize = 1000;
    let node = Node::start("migration-kills");
    let site = node.site("kills", ROUTE).await;
    site.send("shop", "order.old", numbered(0..BACKLOG)).await;
    order(&site, ROUTE);
    let publisher = site.publisher("shop", "order.new", BACKLOG);
    // The broker has not yet saved the new queues.
    site.interrupt("preparing `in.dlq`", || node.crash());
    // The backlog is being moved.
    site.interrupt("moved 1 binding", || node.crash());
    site.interrupt("deleted the empty queue `in`", || {});
    // The broker has not yet saved that the old queue is gone.
    site.interrupt("preparing `in`", || node.crash());
    site.interrupt("from `in.migration.backlog`", || {});
    site.interrupt("moved 1 binding", || node.crash());
    site.interrupt("deleted the empty queue `in.migration.backlog`", || {});
    assert_eq!(site.run("migrate r --yes").code, 0);
    let end = publisher.stop().await;
    node.crash();
    assert!(!site.has("in.migration.backlog").await && !site.has("in.migration.arrivals").await);
    let found = numbers(&site.delivered(end).await);
    assert_eq!(found[..BACKLOG], Vec::from_iter(0..BACKLOG));
    assert_eq!(found.into_iter().filter(|number| *number < end).count(), end);
}
