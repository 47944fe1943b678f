//! The promises that every target keeps.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use trunkline::endpoint::settings::{Kind, TargetKind};
use trunkline::endpoint::topology::Topology;

use crate::broker::{queue, until};
use crate::daemon::{Daemon, metric};
use crate::gateway::bus::address;
use crate::gateway::participant::{Participant, json};
use crate::push::{self, client::Events};
use crate::runtime::header;

use super::stage::{Stage, documents};

const LOAD: usize = 200;
/// A document that the target refuses for good.
const REFUSED: &str = r#"{"n":"refused"}"#;

/// The system behind a target. At first it takes no messages.
trait Peer: Sized {
    /// The value of `to`.
    const TO: &str;

    /// Creates the system, and writes its settings.
    async fn unavailable(stage: &Stage) -> Self;

    /// Lets the system take all messages except [`REFUSED`].
    async fn recover(&self, stage: &Stage, daemon: &Daemon);

    /// Waits until the system has exactly these bodies.
    async fn expect(&self, stage: &Stage, daemon: &Daemon, bodies: &[String]);
}

struct Consumer;

impl Peer for Consumer {
    const TO: &str = r#"{ amqp: { routing_key_from: 'if .n == "refused" then null else "late" end' } }"#;

    async fn unavailable(_: &Stage) -> Self {
        Self
    }

    async fn recover(&self, stage: &Stage, _: &Daemon) {
        let queues = vec![queue(&"late".into(), &[])];
        stage.session.declare(&Topology { queues, ..Topology::default() }).await.expect("is declared");
    }

    async fn expect(&self, stage: &Stage, _: &Daemon, bodies: &[String]) {
        let mut results = stage.queue("late").await;
        results.expect(bodies).await;
        assert_eq!(results.bodies().count(), bodies.len());
    }
}

struct Server {
    participant: Participant,
    is_up: Arc<AtomicBool>,
}

impl Peer for Server {
    const TO: &str = "{ http: { target: peer, path: /in, repeatable: true } }";

    async fn unavailable(stage: &Stage) -> Self {
        let is_up = Arc::new(AtomicBool::new(false));
        let state = Arc::clone(&is_up);
        let participant = Participant::start(move |seen| match state.load(Ordering::SeqCst) {
            false => json(503, "{}"),
            true if seen.body == REFUSED => json(422, "{}"),
            true => json(200, "{}"),
        });
        let participant = participant.await;
        stage.write(
            "trunkline.yaml",
            format!("http: {{ targets: {{ peer: {{ url: '{}', private: true }} }} }}", participant.url),
        );
        Self { participant, is_up }
    }

    async fn recover(&self, _: &Stage, _: &Daemon) {
        self.is_up.store(true, Ordering::SeqCst);
    }

    async fn expect(&self, _: &Stage, _: &Daemon, bodies: &[String]) {
        let seen = || self.participant.seen("/in").into_iter().map(|seen| seen.body).filter(|body| body != REFUSED);
        until("all requests", async || seen().collect::<BTreeSet<_>>() == bodies.iter().cloned().collect()).await;
    }
}

struct Folder;

impl Peer for Folder {
    const TO: &str = r#"{ file: { folder: late, name: '"\(.n).json"' } }"#;

    async fn unavailable(_: &Stage) -> Self {
        Self
    }

    async fn recover(&self, stage: &Stage, _: &Daemon) {
        stage.write("prepared/refused.json", "other bytes");
        std::fs::rename(stage.path("prepared"), stage.path("late")).expect("is renamed");
    }

    async fn expect(&self, stage: &Stage, _: &Daemon, bodies: &[String]) {
        let mut files = stage.until_files("late", bodies.len() + 1).await;
        assert_eq!(files.remove("refused.json").as_deref(), Some("other bytes"));
        assert_eq!(files.values().collect::<BTreeSet<_>>(), bodies.iter().collect());
    }
}

struct Conversation;

impl Peer for Conversation {
    const TO: &str = r#"{ stream: { name: chat, key: 'if .n == "refused" then null else "a" end' } }"#;

    async fn unavailable(stage: &Stage) -> Self {
        let full = "chat: { bytes: 200B, event_bytes: 100B,";
        stage.write("trunkline.yaml", push::Settings::default().text().replace("chat: {", full));
        Self
    }

    async fn recover(&self, stage: &Stage, daemon: &Daemon) {
        stage.reload(daemon, "trunkline.yaml", &push::Settings::default().text()).await;
    }

    async fn expect(&self, _: &Stage, daemon: &Daemon, bodies: &[String]) {
        let mut events = Events::open(&address(daemon).await, "a", push::STAFF, None).await.expect("is answered");
        let mut missing: BTreeSet<_> = bodies.iter().collect();
        while !missing.is_empty() {
            assert!(missing.remove(&events.next().await.data), "an event is unknown or a duplicate");
        }
    }
}

fn route<P: Peer>(version: usize) -> String {
    let on_error = "{ retry: { delayed: [200ms, 1s, 2s, 5s, 30s] }, breaker: { failures: 3, pause: 200ms } }";
    format!("description: v{version}\nfrom: {{ amqp: {{ queue: r }} }}\nsteps: [to: {}]\non_error: {on_error}\n", P::TO)
}

async fn begin<P: Peer>() -> (Stage, P, Daemon) {
    let stage = Stage::with(&route::<P>(0), "").await;
    let peer = P::unavailable(&stage).await;
    let daemon = stage.start().await;
    (stage, peer, daemon)
}

async fn completed(daemon: &Daemon, outcome: &str) -> f64 {
    metric(&daemon.get("/metrics").await.1, "trunkline_route_completed_total", &[outcome])
}

async fn unavailable_peer_gets_all_messages_later<P: Peer>() {
    let (stage, peer, daemon) = begin::<P>().await;
    let bodies = documents(0..10);
    stage.publish(&bodies).await;
    until("a postponed message", async || completed(&daemon, "postponed").await > 0.0).await;
    assert_eq!(completed(&daemon, "delivered").await, 0.0);
    peer.recover(&stage, &daemon).await;
    until("all deliveries", async || completed(&daemon, "delivered").await == 10.0).await;
    peer.expect(&stage, &daemon, &bodies).await;
}

async fn kill_before_the_acknowledgement_loses_nothing<P: Peer>() {
    let (stage, peer, mut daemon) = begin::<P>().await;
    peer.recover(&stage, &daemon).await;
    for round in 0..3 {
        stage.publish(&documents(round * LOAD..(round + 1) * LOAD)).await;
        daemon.kill();
        daemon = stage.start().await;
    }
    peer.expect(&stage, &daemon, &documents(0..3 * LOAD)).await;
    assert_eq!(completed(&daemon, "dead_lettered").await, 0.0);
}

async fn refused_message_harms_no_other<P: Peer>() {
    let (stage, peer, daemon) = begin::<P>().await;
    peer.recover(&stage, &daemon).await;
    stage.publish(&[vec![REFUSED.to_owned(); 5], documents(0..10)].concat()).await;
    let mut letters = stage.queue("r.dlq").await;
    for _ in 0..5 {
        assert_eq!(header(&letters.next().await, "trunkline-failure-class"), "permanent");
    }
    peer.expect(&stage, &daemon, &documents(0..10)).await;
    assert_eq!(daemon.count("circuit breaker"), 0);
}

async fn reload_under_load_loses_nothing<P: Peer>() {
    let (stage, peer, daemon) = begin::<P>().await;
    peer.recover(&stage, &daemon).await;
    for round in 0..3 {
        stage.publish(&documents(round * LOAD..(round + 1) * LOAD)).await;
        stage.reload(&daemon, "routes/r.yaml", &route::<P>(round + 1)).await;
    }
    peer.expect(&stage, &daemon, &documents(0..3 * LOAD)).await;
    daemon.stop().await;
}

/// Runs the checks with each kind.
macro_rules! conformance {
    ($($kind:ident => $peer:ident;)*) => {
        $(mod $kind {
            checks!($peer: unavailable_peer_gets_all_messages_later, kill_before_the_acknowledgement_loses_nothing,
                refused_message_harms_no_other, reload_under_load_loses_nothing);
        })*

        #[test]
        fn every_kind_has_a_fixture() {
            assert_eq!(TargetKind::NAMES, [$(stringify!($kind)),*]);
        }
    };
}

conformance! {
    amqp => Consumer;
    http => Server;
    file => Folder;
    stream => Conversation;
}
