//! Tests of the client with real servers on this machine.

mod guard;
mod login;
mod proxy;
mod refresh;
mod sending;
mod server;
mod sessions;
mod tls;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::resolver::Lookup;
use super::*;

/// A timeout that no test reaches.
const LONG: Duration = Duration::from_secs(20);

fn settings(port: u16) -> Settings {
    Settings { private: true, ..Settings::new(format!("http://127.0.0.1:{port}/v1").parse().unwrap()) }
}

fn client(port: u16) -> Client {
    Client::new(settings(port)).unwrap()
}

fn post(path: &str, body: impl Into<Bytes>) -> Request {
    Request { method: Method::POST, body: body.into(), ..Request::get(path) }
}

/// Returns a lookup that finds every name on this machine.
fn local() -> Lookup {
    Arc::new(|_| Box::pin(async { Ok(vec![SocketAddr::from(([127, 0, 0, 1], 0))]) }))
}
