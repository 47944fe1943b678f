//! The bus with zeep as its client, and with the package `soap` from npm as its target.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use reqwest::Method;

use crate::runtime::header;

use super::{SERVICE, start};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the folder with the libraries.
fn installed() -> PathBuf {
    assert!(Command::new(root().join("scripts/soap-peers")).status().expect("the script runs").success());
    root().join(".test/soap-peers")
}

/// The running server.
struct Server(Child);

impl Server {
    /// Returns the server and its URL.
    fn start() -> (Self, String) {
        let mut node = Command::new("node");
        node.arg(root().join("tests/peers/depot_server.js")).env("NODE_PATH", installed().join("node_modules"));
        let mut server = Self(node.stdout(Stdio::piped()).spawn().expect("node starts"));
        let port = BufReader::new(server.0.stdout.take().expect("is piped")).lines().next().expect("prints its port");
        (server, format!("http://127.0.0.1:{}", port.expect("is text")))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.0.kill().and_then(|()| self.0.wait()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn zeep_calls_routes_through_their_wsdl() {
    let mut client = Command::new(installed().join("python/bin/python"));
    let plain =
        r#"<x:schema xmlns:x="http://www.w3.org/2001/XMLSchema"><x:element name="Echo" type="x:int"/></x:schema>"#;
    let echo = "from: { http: { path: /depot, callers: anyone, soap: {} } }\naccepts: plain\nreply: {}";
    let bus = start("", &[SERVICE[0], SERVICE[1], ("schemas/plain.xsd", plain), ("routes/echo.yaml", echo)]).await;
    client.arg(root().join("tests/peers/depot_client.py")).arg(format!("http://{}/depot", bus.address));
    let output = client.output().expect("the client runs");
    let [printed, errors] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert_eq!(printed, "8\nNone\n7\nsoap:Client\n8\nNone\n7\nsoap:Sender\n", "{errors}");
    assert!(header(&bus.next("out").await, "soap-Session").contains("Id>007</"));
    assert!(String::from_utf8_lossy(&bus.next("participant").await.body).contains("Sku>A1</"));
}

#[tokio::test(flavor = "multi_thread")]
async fn route_logs_in_by_header() {
    let (_server, url) = Server::start();
    let route = "
from: { http: { path: /in, callers: anyone } }
accepts: depot#GetStock
steps:
  - call:
      http:
        target: depot
        path: /depot
        soap: { action: 'urn:depot:stock', headers: { 'depot#Session': '{ Id: .GetStock.Sku }' } }
      accepts: depot#Stock
reply: {}
";
    for (token, status) in [
        ("password: 'p&ss<wörd>'", 200),
        ("password: 'p&ss<wörd>', digest: true, timestamp: 5m", 200),
        ("password: wrong, digest: true", 502),
    ] {
        let soap = format!("headers: ['<Tenant>oak &amp; pine</Tenant>'], username_token: {{ user: bus, {token} }}");
        let settings = format!("targets: {{ depot: {{ url: '{url}', private: true, soap: {{ {soap} }} }} }}");
        let bus = start(&settings, &[("routes/in.yaml", route)]).await;
        let request = r#"<GetStock xmlns="urn:depot"><Sku>A&amp;1</Sku></GetStock>"#;
        let answer = bus.request(Method::POST, "/in", &[("content-type", "text/xml")], request).await;
        assert_eq!((answer.status, answer.body.contains("Count>4<")), (status, status == 200), "{token}: {answer:?}");
    }
}
