//! Events reach their readers once and in the order of their commits, while both instances, the broker and Redis are killed.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use tokio::time::sleep;
use trunkline::adapter::amqp::{Amqp, AmqpSettings};
use trunkline::endpoint::Adapter;

use crate::broker::{message, script, soon, to_queue, unique};
use crate::daemon::{Daemon, Start, project};
use crate::gateway::bus::address;

use super::client::{Event, Events, Visitor};
use super::{NOTICES, Settings};

const CONVERSATIONS: usize = 50;
/// The pause before a client retries.
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug)]
enum Victim {
    Bus(usize),
    Broker,
    Redis,
}

/// A RabbitMQ node and a Redis server that only this test uses.
struct Servers(String);

impl Servers {
    /// Runs `scripts/rabbitmq` or `scripts/redis`, and returns the URL that it prints.
    async fn run(&self, kind: &'static str, command: &'static str) -> String {
        let name = self.0.clone();
        tokio::task::spawn_blocking(move || Self::script(kind, command, &name)).await.expect("succeeds")
    }

    fn script(kind: &str, command: &str, name: &str) -> String {
        let path = format!("{}/scripts/{kind}", env!("CARGO_MANIFEST_DIR"));
        let output = Command::new(path).args([command, name]).output().expect("the script runs");
        assert!(output.status.success(), "{kind} {command}: {}", String::from_utf8_lossy(&output.stderr));
        let printed = String::from_utf8(output.stdout).expect("is UTF-8");
        let url = |line: &str| line.split_once("_AMQP_URL=").or(line.split_once("_REDIS_URL=")).map(|it| it.1.into());
        printed.lines().find_map(url).unwrap_or_default()
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for kind in ["rabbitmq", "redis"] {
            Self::script(kind, "stop", &self.0);
        }
    }
}

/// The progress of the campaign, which its senders, readers and faults share.
#[derive(Default)]
struct Ledger {
    /// The listeners of the instances that are running.
    addresses: RefCell<[Option<String>; 2]>,
    /// The number of events that may be published. It grows with each fault, so that all faults hit a busy bus.
    released: Cell<usize>,
    received: Cell<usize>,
    connects: Cell<usize>,
}

impl Ledger {
    /// Publishes all events, and repeats each batch until the broker has confirmed it.
    async fn publish(&self, broker: &str, visitors: &[Visitor], events: usize) {
        let amqp = Amqp::new(AmqpSettings { url: broker.to_owned(), ..AmqpSettings::default() }).expect("a valid URI");
        let mut next = 0;
        while next < events {
            let batch = next..self.released.get().min(next + 2 * CONVERSATIONS);
            let sent = async {
                let session = amqp.open().await.ok()?;
                let sink = session.sink().await.ok()?;
                let send = |number: usize| {
                    let body = format!(r#"{{"to":"{}","n":{number}}}"#, visitors[number % CONVERSATIONS].id);
                    sink.send(&to_queue(&"notices".into()), message(&number.to_string(), &body))
                };
                try_join_all(batch.clone().map(send)).await.ok()
            };
            match !batch.is_empty() && sent.await.is_some() {
                true => next = batch.end,
                false => sleep(PAUSE).await,
            }
        }
    }

    /// Reads a conversation until it has this many events. Each connection goes to a random instance.
    async fn read(&self, visitor: &Visitor, count: usize) -> Vec<Event> {
        let mut events: Vec<Event> = Vec::new();
        while events.len() < count {
            let (address, last) = (self.addresses.borrow()[fastrand::usize(..2)].clone(), events.last());
            let last = last.map(|event| event.id.clone());
            let opened = async { Events::open(&address?, &visitor.id, &visitor.token, last.as_deref()).await.ok() };
            let Some(mut stream) = opened.await else {
                sleep(PAUSE).await;
                continue;
            };
            self.connects.set(self.connects.get() + 1);
            for _ in 0..fastrand::usize(1..30).min(count - events.len()) {
                let Some(event) = stream.receive().await else { break };
                events.push(event);
                self.received.set(self.received.get() + 1);
            }
        }
        events
    }

    async fn until_received(&self, count: usize) {
        while self.received.get() < count {
            let before = self.received.get();
            soon(&format!("more than {before} events"), async {
                while self.received.get() == before {
                    sleep(Duration::from_millis(1)).await;
                }
            })
            .await;
        }
    }
}

async fn campaign(events: usize, victims: &[Victim]) {
    let servers = Servers(format!("streams{}", unique("").rsplit('.').next().unwrap().split_at(24).1));
    let (broker, redis) = tokio::join!(servers.run("rabbitmq", "start"), servers.run("redis", "start"));
    let (_folder, path) = project(&[("notices", NOTICES)]);
    let (listener, store) = ("limits: { streams_per_address: 1000 },", format!("redis: '{redis}'"));
    let settings = Settings { listener, store: Some(&store), ..Settings::default() };
    std::fs::write(path.join("trunkline.yaml"), settings.text()).expect("is written");
    let ledger = Ledger::default();
    let start = async |at: usize| {
        let daemon = Start::project(&path).at(&broker).ready().await;
        let address = address(&daemon).await;
        ledger.addresses.borrow_mut()[at] = Some(address);
        daemon
    };
    let mut buses: [Daemon; 2] = [start(0).await, start(1).await];
    script(&["settle", &servers.0]);
    let first = address(&buses[0]).await;
    let visitors = join_all((0..CONVERSATIONS).map(|_| Visitor::start(&first))).await;

    let faults = async {
        let share = events / (victims.len() + 1);
        for (round, victim) in victims.iter().enumerate() {
            ledger.released.set((round + 1) * share);
            ledger.until_received(round * share + fastrand::usize(1..share / 2)).await;
            match *victim {
                Victim::Bus(at) => {
                    ledger.addresses.borrow_mut()[at] = None;
                    buses[at].kill();
                    buses[at] = start(at).await;
                }
                Victim::Broker | Victim::Redis => {
                    let kind = if matches!(victim, Victim::Broker) { "rabbitmq" } else { "redis" };
                    servers.run(kind, "kill").await;
                    servers.run(kind, "start").await;
                }
            }
        }
        ledger.released.set(events);
        ledger.until_received(events).await;
    };
    let readers = join_all(visitors.iter().map(|visitor| ledger.read(visitor, events / CONVERSATIONS)));
    let ((), (), conversations) = tokio::join!(faults, ledger.publish(&broker, &visitors, events), readers);

    let last = address(&buses[1]).await;
    for (at, (visitor, received)) in visitors.iter().zip(&conversations).enumerate() {
        let numbers: BTreeSet<usize> = received.iter().map(Event::number).collect();
        assert_eq!(numbers, (at..events).step_by(CONVERSATIONS).collect(), "each event arrives once");
        // The store has the same events in the same order, and no duplicate after them.
        let mut stored = Events::open(&last, &visitor.id, &visitor.token, None).await.expect("is answered");
        for (position, event) in (1..).zip(received) {
            assert!(event.id.ends_with(&format!("-{position}")), "{event:?} at {position}");
            assert_eq!(stored.next().await, *event);
        }
        let end = format!(r#"{{"to":"{}","n":{events}}}"#, visitor.id);
        let sink = crate::broker::open(&broker).await.sink().await.expect("a publisher");
        sink.send(&to_queue(&"notices".into()), message("end", &end)).await.expect("is confirmed");
        assert_eq!(stored.next().await.number(), events);
    }
    println!("{events} events, {} connections of readers, kills: {victims:?}", ledger.connects.get());
}

#[tokio::test(flavor = "multi_thread")]
async fn events_arrive_once_and_in_order_despite_a_few_kills() {
    campaign(1_000, &[Victim::Bus(0), Victim::Redis, Victim::Bus(1), Victim::Broker]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes; `make chaos-streams` runs it"]
async fn ten_thousand_events_arrive_once_and_in_order_despite_kills() {
    let round = [Victim::Bus(0), Victim::Redis, Victim::Bus(1), Victim::Bus(0), Victim::Broker, Victim::Bus(1)];
    campaign(10_000, &round.repeat(4)).await;
}
