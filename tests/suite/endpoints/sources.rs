//! The promises that every source keeps.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use jiff::Timestamp;
use tokio::task::JoinSet;
use trunkline::endpoint::settings::{Kind, SourceKind};

use crate::broker::until;
use crate::daemon::Daemon;
use crate::runtime::header;

use super::stage::{Stage, TO_OUT, documents};

/// The number of items that are offered at once.
const LOAD: usize = 60;
const SETTINGS: &str = "
store: { path: store.redb }
limits: { body: 1KiB }
http: { listeners: { main: { listen: 127.0.0.1:0 } } }
";

/// The origin of a source's items.
trait Origin: Default {
    /// The value of `from`.
    const FROM: &str;

    /// Offers new items, each until the bus acknowledges it. Returns their bodies.
    async fn offer(&mut self, stage: &Stage) -> Vec<String>;

    /// Waits until the bus has begun with an item, if the origin can see that.
    async fn has_begun(&self, _: &Stage) {}

    /// Finds a new process of the bus.
    async fn connect(&self, _: &Daemon) {}
}

/// An origin whose items can have any size.
trait Unbounded: Origin {
    /// Offers an item that is too large, and returns the reason that the operator or the sender gets.
    async fn refusal(&mut self, stage: &Stage, body: String) -> String;
}

/// Returns documents that were not offered before.
fn next_documents(offered: &mut usize) -> Vec<String> {
    *offered += LOAD;
    documents(*offered - LOAD..*offered)
}

#[derive(Default)]
struct Publisher(usize);

impl Origin for Publisher {
    const FROM: &str = "{ amqp: { queue: r } }";

    async fn offer(&mut self, stage: &Stage) -> Vec<String> {
        let bodies = next_documents(&mut self.0);
        stage.publish(&bodies).await;
        bodies
    }
}

impl Unbounded for Publisher {
    async fn refusal(&mut self, stage: &Stage, body: String) -> String {
        stage.publish(&[body]).await;
        header(&stage.queue("r.dlq").await.next().await, "trunkline-failure-reason").to_owned()
    }
}

#[derive(Default)]
struct Caller {
    offered: usize,
    url: Arc<Mutex<String>>,
    requests: JoinSet<()>,
}

impl Origin for Caller {
    const FROM: &str = "{ http: { path: /in, callers: anyone } }";

    async fn offer(&mut self, _: &Stage) -> Vec<String> {
        let (bodies, client) = (next_documents(&mut self.offered), reqwest::Client::new());
        for (number, body) in (self.offered..).zip(bodies.clone()) {
            let (url, client) = (Arc::clone(&self.url), client.clone());
            self.requests.spawn(async move {
                loop {
                    let request = client.post(&*url.lock().unwrap()).header("idempotency-key", format!("key-{number}"));
                    let response = request.header("content-type", "application/json").body(body.clone()).send().await;
                    if response.is_ok_and(|response| response.status().is_success()) {
                        return;
                    }
                    tokio::time::sleep(Duration::from_millis(50)).await;
                }
            });
        }
        bodies
    }

    async fn connect(&self, daemon: &Daemon) {
        let line: serde_json::Value = serde_json::from_str(&daemon.logged("listening for HTTP callers").await).unwrap();
        *self.url.lock().unwrap() = format!("http://{}/in", line["address"].as_str().expect("an address"));
    }
}

impl Unbounded for Caller {
    async fn refusal(&mut self, stage: &Stage, body: String) -> String {
        let request = reqwest::Client::new().post(&*self.url.lock().unwrap()).body(body);
        let response = request.header("content-type", "application/json").send().await.expect("is answered");
        match response.status().is_success() {
            true => header(&stage.queue("r.dlq").await.next().await, "trunkline-failure-reason").to_owned(),
            false => response.text().await.expect("has a body"),
        }
    }
}

#[derive(Default)]
struct Clock;

impl Origin for Clock {
    const FROM: &str = "{ schedule: { every: 1s, missed: all } }";

    async fn offer(&mut self, _: &Stage) -> Vec<String> {
        let next = Timestamp::from_second(Timestamp::now().as_second() + 1).unwrap();
        until("the next tick", async || Timestamp::now() > next).await;
        vec![format!(r#"{{"planned":"{next}"}}"#)]
    }
}

#[derive(Default)]
struct Writer(usize);

impl Origin for Writer {
    const FROM: &str = "{ file: { folder: inbox, complete: rename, every: 10ms } }";

    async fn offer(&mut self, stage: &Stage) -> Vec<String> {
        let bodies = next_documents(&mut self.0);
        (self.0..).zip(&bodies).for_each(|(number, body)| stage.write(format!("inbox/{number}.json"), body));
        bodies
    }

    async fn has_begun(&self, stage: &Stage) {
        until("a claimed file", async || !stage.files("inbox/processing").is_empty()).await;
    }
}

impl Unbounded for Writer {
    async fn refusal(&mut self, stage: &Stage, body: String) -> String {
        stage.write("inbox/large.json", &body);
        let mut failed = stage.until_files("inbox/failed", 2).await;
        assert_eq!(failed["large.json"], body);
        failed.remove("large.json.reason.txt").expect("has a reason")
    }
}

fn route<O: Origin>(version: usize) -> String {
    format!("description: version {version}\nfrom: {}\nsteps: [{TO_OUT}]\n", O::FROM)
}

async fn start<O: Origin>(stage: &Stage, origin: &O) -> Daemon {
    let daemon = stage.start().await;
    origin.connect(&daemon).await;
    daemon
}

async fn begin<O: Origin>() -> (Stage, O, Daemon) {
    let (stage, origin) = (Stage::with(&route::<O>(0), SETTINGS).await, O::default());
    let daemon = start(&stage, &origin).await;
    (stage, origin, daemon)
}

async fn kill_before_the_acknowledgement_loses_nothing<O: Origin>() {
    let (stage, mut origin, mut daemon) = begin::<O>().await;
    let mut out = stage.queue("out").await;
    out.expect(&origin.offer(&stage).await).await;
    stage.proxy.pass_confirms(false);
    let unconfirmed = origin.offer(&stage).await;
    origin.has_begun(&stage).await;
    daemon.kill();
    stage.proxy.cut();
    stage.proxy.pass_confirms(true);
    let meanwhile = origin.offer(&stage).await;
    let _daemon = start(&stage, &origin).await;
    out.expect(&[unconfirmed, meanwhile, origin.offer(&stage).await].concat()).await;
}

async fn hanging_broker_loses_nothing<O: Origin>() {
    let (stage, mut origin, daemon) = begin::<O>().await;
    stage.proxy.pass_confirms(false);
    let unconfirmed = origin.offer(&stage).await;
    origin.has_begun(&stage).await;
    assert_eq!(daemon.get("/livez").await.0, 200);
    stage.proxy.cut();
    stage.proxy.pass_confirms(true);
    stage.queue("out").await.expect(&[unconfirmed, origin.offer(&stage).await].concat()).await;
    daemon.reports("ready again", |report| report["ready"] == true).await;
}

async fn reload_under_load_loses_and_repeats_nothing<O: Origin>() {
    let (stage, mut origin, daemon) = begin::<O>().await;
    let (mut out, mut offered) = (stage.queue("out").await, Vec::new());
    for version in 1..=3 {
        offered.extend(origin.offer(&stage).await);
        stage.reload(&daemon, "routes/r.yaml", &route::<O>(version)).await;
    }
    offered.extend(origin.offer(&stage).await);
    out.expect(&offered).await;
    assert_eq!(out.duplicates(), 0);
    daemon.stop().await;
}

async fn oversized_item_blocks_no_other<O: Unbounded>() {
    let (stage, mut origin, _daemon) = begin::<O>().await;
    let reason = origin.refusal(&stage, format!("\"{}\"", "x".repeat(2000))).await;
    assert!(reason.contains("1024"), "{reason}");
    stage.queue("out").await.expect(&origin.offer(&stage).await).await;
}

/// Runs the checks with each kind, and the listed further checks.
macro_rules! conformance {
    ($($kind:ident => $origin:ident $(, $more:ident)*;)*) => {
        $(mod $kind {
            checks!($origin: kill_before_the_acknowledgement_loses_nothing, hanging_broker_loses_nothing,
                reload_under_load_loses_and_repeats_nothing $(, $more)*);
        })*

        #[test]
        fn every_kind_has_a_fixture() {
            assert_eq!(SourceKind::NAMES, [$(stringify!($kind)),*]);
        }
    };
}

conformance! {
    amqp => Publisher, oversized_item_blocks_no_other;
    http => Caller, oversized_item_blocks_no_other;
    schedule => Clock;
    file => Writer, oversized_item_blocks_no_other;
}
