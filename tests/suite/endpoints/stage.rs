//! A project with its own virtual host, and the queue `out` for its results.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tempfile::TempDir;
use trunkline::endpoint::topology::Topology;
use trunkline::endpoint::{Session, Source};
use trunkline::message::Message;

use crate::broker::{message, open, queue, to_queue, until};
use crate::daemon::{Daemon, Start, VirtualHost};
use crate::program::{Output, trunkline};
use crate::runtime::{Proxy, take};

/// A step that sends to the queue `out`.
pub(super) const TO_OUT: &str = "to: { amqp: { routing_key: out } }";

pub(super) struct Stage {
    folder: TempDir,
    pub(super) host: VirtualHost,
    pub(super) session: Arc<dyn Session>,
    /// The bus reaches the broker through this proxy.
    pub(super) proxy: Proxy,
    url: String,
}

impl Stage {
    /// Creates a project with the folders `inbox` and `outbox`.
    pub(super) async fn new() -> Self {
        let (folder, host) = (tempfile::tempdir().expect("a folder"), VirtualHost::new().await);
        for name in ["routes", "inbox", "outbox"] {
            std::fs::create_dir(folder.path().join(name)).expect("is new");
        }
        let session = open(host.url()).await;
        session.declare(&Topology { queues: vec![queue(&"out".into(), &[])], ..Topology::default() }).await.unwrap();
        let broker = host.url().rsplit_once('@').and_then(|(_, rest)| rest.split('/').next()).expect("has a host");
        let proxy = Proxy::start(broker.to_owned()).await;
        let url = host.url().replace(broker, &proxy.address.to_string());
        Self { folder, host, session, proxy, url }
    }

    /// Does the same with the route `r` and with settings.
    pub(super) async fn with(route: &str, settings: &str) -> Self {
        let stage = Self::new().await;
        stage.write("routes/r.yaml", route);
        stage.write("trunkline.yaml", settings);
        stage
    }

    pub(super) fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file under another name, and renames it.
    pub(super) fn write(&self, name: impl AsRef<Path>, content: impl AsRef<[u8]>) {
        let (temporary, path) = (self.path("unfinished"), self.path(name));
        std::fs::create_dir_all(path.parent().expect("has a folder")).expect("is made");
        std::fs::write(&temporary, content).expect("is written");
        std::fs::rename(temporary, path).expect("is renamed");
    }

    /// Returns the texts of the regular files in a folder, by name.
    pub(super) fn files(&self, folder: &str) -> BTreeMap<String, String> {
        let entries = std::fs::read_dir(self.path(folder)).into_iter().flatten().map(|entry| entry.expect("an entry"));
        let read = |entry: std::fs::DirEntry| {
            let bytes = std::fs::read(entry.path()).ok()?;
            Some((entry.file_name().to_string_lossy().into_owned(), String::from_utf8_lossy(&bytes).into_owned()))
        };
        entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_file())).filter_map(read).collect()
    }

    /// Waits until a folder has this many files, and returns them.
    pub(super) async fn until_files(&self, folder: &str, count: usize) -> BTreeMap<String, String> {
        let is_hidden = |name: &String| name.starts_with(".trunkline-");
        let visible =
            || self.files(folder).into_iter().filter(|(name, _)| !is_hidden(name)).collect::<BTreeMap<_, _>>();
        until(&format!("{count} files in {folder}"), async || visible().len() == count).await;
        visible()
    }

    pub(super) fn program(&self) -> Start {
        Start::project(self.folder.path()).at(&self.url)
    }

    pub(super) async fn start(&self) -> Daemon {
        self.program().ready().await
    }

    /// Runs a command in the project.
    pub(super) fn command(&self, arguments: &[&str]) -> Output {
        trunkline().folder(self.folder.path()).env("TRUNKLINE__BROKER__URL", self.host.url()).args(arguments).run()
    }

    /// Changes a file, and waits until the bus has applied it.
    pub(super) async fn reload(&self, daemon: &Daemon, name: &str, text: &str) {
        let before = daemon.count("\"reloaded\"");
        self.write(name, text);
        daemon.signal("-HUP");
        until("the reload", async || daemon.count("\"reloaded\"") > before).await;
    }

    /// Publishes JSON documents to the queue of the route. Each body is also the id.
    pub(super) async fn publish(&self, bodies: &[String]) {
        let sink = self.session.sink().await.expect("a publisher");
        let confirms: Vec<_> =
            bodies.iter().map(|body| sink.send(&to_queue(&"r".into()), message(id_of(body), body))).collect();
        futures_util::future::try_join_all(confirms).await.expect("are confirmed");
    }

    pub(super) async fn queue(&self, name: &str) -> Results {
        Results { source: self.session.source(name, 500).await.expect("a consumer"), ids: BTreeMap::new(), count: 0 }
    }
}

fn id_of(body: &str) -> &str {
    &body[..body.floor_char_boundary(100)]
}

/// The messages of a queue.
pub(super) struct Results {
    source: Box<dyn Source>,
    /// The id of each body so far.
    ids: BTreeMap<String, String>,
    /// The number of messages so far, with duplicates.
    pub(super) count: usize,
}

impl Results {
    pub(super) async fn next(&mut self) -> Message {
        self.count += 1;
        take(&mut *self.source, 1).await.remove(0).message
    }

    /// Waits until each of these bodies has arrived. A duplicate must have the id of its original, and no other body may.
    pub(super) async fn expect(&mut self, bodies: &[String]) {
        let mut missing: BTreeSet<&String> = bodies.iter().filter(|body| !self.ids.contains_key(*body)).collect();
        while !missing.is_empty() {
            let message = self.next().await;
            let (body, id) = (text(&message), message.properties.message_id.as_deref().expect("has an id"));
            missing.remove(&body);
            assert_eq!(self.ids.entry(body.clone()).or_insert_with(|| id.to_owned()), id, "{body}");
        }
        assert_eq!(self.ids.values().collect::<BTreeSet<_>>().len(), self.ids.len(), "two bodies have one id");
    }

    /// Returns the number of messages whose body has arrived before.
    pub(super) fn duplicates(&self) -> usize {
        self.count - self.ids.len()
    }

    pub(super) fn bodies(&self) -> impl Iterator<Item = &String> {
        self.ids.keys()
    }
}

pub(super) fn text(message: &Message) -> String {
    String::from_utf8(message.body.to_vec()).expect("is UTF-8")
}

/// Returns the documents with these numbers.
pub(super) fn documents(numbers: std::ops::Range<usize>) -> Vec<String> {
    numbers.map(|number| format!(r#"{{"n":{number}}}"#)).collect()
}
