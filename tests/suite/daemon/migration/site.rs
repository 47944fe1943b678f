//! A broker with the management API, and a project whose route changes its order.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::task::{JoinHandle, block_in_place};

use trunkline::endpoint::topology::Topology;
use trunkline::endpoint::{Adapter, BrokerAddress, Session, Settlement};
use trunkline::message::{Message, Text};

use crate::broker::{message, one_queue, open, script, script_with, soon};
use crate::daemon::process::{Daemon, Start, adapter, project};
use crate::program::{Output, trunkline};

/// A route that shows where each message was published.
pub(super) const ROUTE: &str = "\
from: { amqp: { queue: in, bindings: [{ exchange: shop, routing_key: 'order.#' }] } }
steps:
  - set: { headers: { key: $message.routing_key, caller: '$headers[\"trunkline-caller\"]' } }
  - to: { amqp: { routing_key: out } }
";

/// A node that only one test uses.
pub(super) struct Node {
    name: &'static str,
    url: String,
    management: String,
}

impl Node {
    pub(super) fn start(name: &'static str) -> Self {
        let said =
            block_in_place(|| script_with(&["start", name], &[("TRUNKLINE_TEST_PLUGINS", "rabbitmq_management")]));
        let variable = |name| said.lines().find_map(|line| line.strip_prefix(name)).expect("is printed").to_owned();
        Self { name, url: variable("TRUNKLINE_TEST_AMQP_URL="), management: variable("TRUNKLINE_TEST_MANAGEMENT_URL=") }
    }

    /// Kills the node, and starts it again.
    pub(super) fn crash(&self) {
        block_in_place(|| ["kill", "start"].map(|command| script(&[command, self.name])));
    }

    /// Creates a virtual host in which the bus has declared the queues of a route.
    pub(super) async fn site(&self, name: &str, route: &str) -> Site {
        let put = async |path: String, body: &'static str| {
            let request = reqwest::Client::new().put(format!("{}/api/{path}", self.management));
            let response = request.header("content-type", "application/json").body(body).send().await;
            response.expect("is served").error_for_status().expect("is accepted");
        };
        put(format!("vhosts/{name}"), "{}").await;
        put(format!("permissions/{name}/guest"), r#"{ "configure": ".*", "write": ".*", "read": ".*" }"#).await;
        let (folder, path) = project(&[("r", route)]);
        let site = Site { folder, url: self.url.replace("%2f", name), management: self.management.clone() };
        std::fs::write(path.join("trunkline.yaml"), "store: { path: store.redb }\n").expect("is written");
        site.declare(&one_queue(&"out".into())).await;
        site.bus().await.stop().await;
        site
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        script(&["stop", self.name]);
    }
}

/// A project with its own virtual host.
pub(super) struct Site {
    folder: tempfile::TempDir,
    url: String,
    management: String,
}

impl Site {
    pub(super) fn write(&self, name: &str, text: &str) {
        std::fs::write(self.folder.path().join(name), text).expect("is written");
    }

    pub(super) async fn session(&self) -> Arc<dyn Session> {
        // The command takes an open session for a bus, so tests close it first.
        open(&self.url).await
    }

    pub(super) async fn declare(&self, topology: &Topology) {
        let session = self.session().await;
        session.declare(topology).await.expect("is declared");
        session.close().await;
    }

    pub(super) async fn send(&self, exchange: &str, routing_key: &str, messages: impl IntoIterator<Item = Message>) {
        let session = self.session().await;
        let sink = session.sink().await.expect("a channel");
        let to = BrokerAddress { exchange: exchange.into(), routing_key: routing_key.into() };
        for sent in messages.into_iter().map(|message| sink.send(&to, message)).collect::<Vec<_>>() {
            sent.await.expect("is confirmed");
        }
        session.close().await;
    }

    pub(super) fn start(&self) -> Start {
        Start::project(self.folder.path()).at(&self.url)
    }

    pub(super) async fn bus(&self) -> Daemon {
        self.start().ready().await
    }

    pub(super) fn run(&self, line: &str) -> Output {
        let program = trunkline().folder(self.folder.path()).args(line.split(' '));
        let program = program.env("TRUNKLINE__BROKER__URL", &self.url);
        block_in_place(|| program.env("TRUNKLINE__BROKER__MANAGEMENT", &self.management).run())
    }

    /// Migrates with a URL at which the management API answers every request with 404.
    pub(super) fn migrate_with_wrong_prefix(&self) -> Output {
        self.run(&format!("migrate r --yes --management {}/wrong", self.management))
    }

    /// Migrates until the command reports these words. Then causes a fault, and kills the command.
    pub(super) fn interrupt(&self, words: &str, fault: impl FnOnce()) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_trunkline"));
        command.current_dir(self.folder.path()).args(["migrate", "r", "--yes", "--management", &self.management]);
        command.env("TRUNKLINE__BROKER__URL", &self.url).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("starts");
        let mut lines = BufReader::new(child.stderr.take().expect("is piped")).lines().map_while(Result::ok);
        let mut said = Vec::new();
        let is_reached =
            block_in_place(|| lines.by_ref().inspect(|line| said.push(line.clone())).any(|line| line.contains(words)));
        assert!(is_reached, "no `{words}` in {said:?}");
        fault();
        child.kill().expect("is killed");
        child.wait().expect("ends");
    }

    /// Starts the bus, and returns all messages up to one that is published last, after at least this many.
    pub(super) async fn delivered(&self, at_least: usize) -> Vec<Message> {
        let bus = self.bus().await;
        let session = self.session().await;
        let mut out = session.source("out", 500).await.expect("a consumer");
        let (mut all, mut is_ending) = (Vec::<Message>::new(), false);
        while all.last().is_none_or(|last| last.body != "end") {
            if all.len() >= at_least && !std::mem::replace(&mut is_ending, true) {
                self.send("shop", "order.end", [message("end", "end")]).await;
            }
            let batch = soon("a message", out.receive(500)).await.expect("is received");
            out.settle(Settlement::AckThrough(batch.last().expect("one").tag)).await.expect("is acknowledged");
            all.extend(batch.into_iter().map(|delivery| delivery.message));
        }
        all.pop();
        out.close().await.expect("is closed");
        session.close().await;
        bus.stop().await;
        all
    }

    /// Publishes numbers from `first` on, as another program. Each one is repeated until it is confirmed.
    pub(super) fn publisher(&self, exchange: &'static str, routing_key: &'static str, first: usize) -> Publisher {
        let (url, stops) = (self.url.clone(), Arc::new(AtomicBool::new(false)));
        let is_stopped = Arc::clone(&stops);
        let task = tokio::spawn(async move {
            let mut next = first;
            while !is_stopped.load(Ordering::Relaxed) {
                // The broker may be down.
                let _lost = publish(&url, (exchange, routing_key), &mut next, &is_stopped).await;
                tokio::time::sleep(PACE).await;
            }
            next
        });
        Publisher { stops, task }
    }

    /// Returns whether a queue exists.
    pub(super) async fn has(&self, queue: &str) -> bool {
        let session = adapter(&self.url).open().await.expect("a session");
        let counts = session.count(&[Text::from(queue)]).await.expect("is counted");
        session.close().await;
        counts[0].is_some()
    }
}

/// The time between two messages of a publisher.
const PACE: Duration = Duration::from_millis(80);

async fn publish(url: &str, (exchange, key): (&str, &str), next: &mut usize, stops: &AtomicBool) -> lapin::Result<()> {
    let connection = lapin::Connection::connect(url, lapin::ConnectionProperties::default()).await?;
    let channel = connection.create_channel().await?;
    channel.confirm_select(Default::default()).await?;
    while !stops.load(Ordering::Relaxed) {
        let (body, properties) = (next.to_string(), lapin::BasicProperties::default().with_delivery_mode(2));
        // Without `mandatory`, a message is confirmed and lost if it finds no binding.
        let sent = channel.basic_publish(exchange.into(), key.into(), Default::default(), body.as_bytes(), properties);
        *next += usize::from(sent.await?.await?.is_ack());
        tokio::time::sleep(PACE).await;
    }
    connection.close(200, "done".into()).await
}

/// A program that keeps publishing.
pub(super) struct Publisher {
    stops: Arc<AtomicBool>,
    task: JoinHandle<usize>,
}

impl Publisher {
    /// Returns the first number that is not confirmed.
    pub(super) async fn stop(self) -> usize {
        self.stops.store(true, Ordering::Relaxed);
        soon("the publisher's end", self.task).await.expect("has not panicked")
    }
}
