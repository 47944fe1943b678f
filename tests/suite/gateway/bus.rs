//! A running bus with an HTTP listener, and a client that calls it.

use std::path::Path;
use std::sync::Arc;

use reqwest::Method;
use reqwest::header::HeaderMap;
use serde_json::Value;
use trunkline::endpoint::topology::Topology;
use trunkline::endpoint::{Session, Source};
use trunkline::message::Message;

use crate::broker::{message, open, queue, soon, to_queue};
use crate::daemon::{Daemon, Start, VirtualHost};
use crate::runtime::take;

/// The running bus.
pub(crate) struct Gateway {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) session: Arc<dyn Session>,
    pub(crate) daemon: Daemon,
    /// The host and port of the HTTP listener.
    pub(crate) address: String,
    pub(crate) broker: String,
    client: reqwest::Client,
}

/// A response.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: String,
}

impl Gateway {
    /// Starts a bus with these files in its own virtual host, which has the queues `out` and `participant`.
    pub(crate) async fn start(files: &[(&str, &str)]) -> Self {
        let host = VirtualHost::new().await;
        Self::start_at(host.url(), files).await
    }

    /// Starts a bus with these files at this broker.
    pub(crate) async fn start_at(broker: &str, files: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        write(folder.path(), files);
        let session = open(broker).await;
        let queues = ["out", "participant"].map(|name| queue(&name.into(), &[])).into();
        session.declare(&Topology { queues, ..Topology::default() }).await.expect("declared");
        let (daemon, address) = run(folder.path(), broker).await;
        let client = reqwest::Client::new();
        Self { folder, session, daemon, address, broker: broker.to_owned(), client }
    }

    /// Kills the process and starts it again.
    pub(crate) async fn kill_and_restart(&mut self) {
        self.daemon.kill();
        (self.daemon, self.address) = run(self.folder.path(), &self.broker).await;
    }

    /// Applies other files.
    pub(crate) async fn reload(&self, files: &[(&str, &str)]) {
        write(self.folder.path(), files);
        self.daemon.signal("-HUP");
        self.daemon.logged("reloaded").await;
    }

    pub(crate) async fn request(&self, method: Method, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        let url = format!("http://{}{path}", self.address);
        let mut request = self.client.request(method, url).body(body.to_owned());
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = soon("a response", request.send()).await.expect("is answered");
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        Answer { status, headers, body: soon("a body", response.text()).await.expect("is complete") }
    }

    /// Posts a JSON document.
    pub(crate) async fn post(&self, path: &str, headers: &[(&str, &str)], body: &str) -> Answer {
        self.request(Method::POST, path, &[headers, &[("content-type", "application/json")]].concat(), body).await
    }

    /// Publishes a JSON document to a queue.
    pub(crate) async fn publish(&self, name: &'static str, id: &str, body: &str) {
        let sink = self.session.sink().await.expect("a publisher");
        soon("a confirm", sink.send(&to_queue(&name.into()), message(id, body))).await.expect("confirmed");
    }

    pub(crate) async fn source(&self, name: &str) -> Box<dyn Source> {
        self.session.source(name, 500).await.expect("a consumer")
    }

    /// Takes the next message of a queue.
    pub(crate) async fn next(&self, name: &str) -> Message {
        let mut source = self.source(name).await;
        let next = take(&mut *source, 1).await.remove(0).message;
        source.close().await.expect("closed");
        next
    }

    /// Checks that a queue has no message: the next one is from this function.
    pub(crate) async fn is_empty(&self, name: &'static str) {
        self.publish(name, "last", "last").await;
        let next = self.next(name).await;
        assert_eq!(next.body, "last", "left in `{name}`: {next:?}");
    }
}

impl Answer {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map(|value| value.to_str().expect("is text")).unwrap_or_default()
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

async fn run(folder: &Path, broker: &str) -> (Daemon, String) {
    let daemon = Start::project(folder).at(broker).ready().await;
    let address = address(&daemon).await;
    (daemon, address)
}

/// Returns the host and port of a bus's HTTP listener.
pub(crate) async fn address(daemon: &Daemon) -> String {
    let line: Value = serde_json::from_str(&daemon.logged("listening for HTTP callers").await).expect("is JSON");
    line["address"].as_str().expect("an address").to_owned()
}

fn write(folder: &Path, files: &[(&str, &str)]) {
    for (name, text) in files {
        let path = folder.join(name);
        std::fs::create_dir_all(path.parent().expect("has a folder")).expect("is there");
        std::fs::write(path, text).expect("is written");
    }
}
