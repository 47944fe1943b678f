//! An HTTP/1.1 server that withstands slow, odd and hostile clients.
//!
//! hyper speaks the protocol. This module adds the limits that hyper lacks: on connections, on the time of a TLS
//! handshake, a request's body and a response, and on the memory of all bodies together. It refuses requests whose
//! framing is ambiguous before the [`Handler`] sees them.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use http_body_util::Full;
use rustls::ServerConfig;
use tokio::net::TcpListener;
use tokio_util::sync::DropGuard;
use tokio_util::task::AbortOnDropHandle;

use crate::BoxFuture;
use crate::network::Network;

mod check;
mod connection;
mod head_scanner;
mod listener;
mod peer;
mod request;
mod slots;
mod socket;
mod streaming;
pub mod tls;

#[cfg(test)]
mod tests;

pub use peer::Peer;
pub use request::{BodyError, Request};
pub use streaming::StreamPermit;

use listener::Listener;

/// A response with a complete body, unless a [`StreamPermit`] has created it.
pub type Response = http::Response<Full<Bytes>>;

/// The settings of a [`Server`].
#[derive(Clone)]
pub struct Settings {
    /// The address to listen on. Port 0 selects a free port.
    pub listen: SocketAddr,
    /// The certificates for HTTPS, from [`tls::config`]. Plain HTTP without them.
    pub tls: Option<Arc<ServerConfig>>,
    /// The proxies whose `X-Forwarded-For` and `X-Forwarded-Proto` headers are believed.
    pub trusted_proxies: Vec<Network>,
    /// The limits.
    pub limits: Limits,
}

/// The limits of a [`Server`].
#[derive(Debug, Clone)]
pub struct Limits {
    /// The largest request head in bytes: the request line and all headers.
    pub headers: usize,
    /// The longest time to receive a request head. It is also the longest time that a connection may be idle, so behind
    /// a load balancer it must exceed the balancer's idle timeout, which is often 60 seconds.
    pub header_time: Duration,
    /// The longest time to receive a request body, and the longest time that a client may take to read a response.
    pub body_time: Duration,
    /// The most bytes of all request bodies that are in memory at the same time.
    pub bodies: usize,
    /// The most open connections.
    pub connections: usize,
    /// The most open connections of one client: an IPv4 address, or an IPv6 network of 64 bits. Trusted proxies are
    /// exempt.
    pub connections_per_address: usize,
    /// The most responses that stay open. Their connections count only here.
    pub streams: usize,
    /// The most open responses of one client, also behind a trusted proxy.
    pub streams_per_address: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            headers: 16 << 10,
            header_time: Duration::from_secs(10),
            body_time: Duration::from_secs(30),
            bodies: 64 << 20,
            connections: 1_000,
            connections_per_address: 100,
            streams: 10_000,
            streams_per_address: 100,
        }
    }
}

/// The code that answers requests.
pub trait Handler: Send + Sync + 'static {
    /// Answers a request.
    ///
    /// The future is dropped at its current `await` if the client disconnects, or if the server stops and the deadline
    /// expires. Spawn a task for work that must complete. A panic is answered with status 500.
    fn handle(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response>;
}

/// A running server. Dropping it closes all connections at once.
pub struct Server {
    address: SocketAddr,
    listener: Arc<Listener>,
    accepting: AbortOnDropHandle<()>,
    _abort: DropGuard,
}

impl Server {
    /// Binds the address and starts to accept connections.
    ///
    /// # Errors
    /// The address is in use, not an address of this machine, or not permitted.
    pub async fn start(settings: Settings, handler: Arc<dyn Handler>) -> io::Result<Self> {
        let socket = TcpListener::bind(settings.listen).await?;
        let address = socket.local_addr()?;
        let listener = Arc::new(Listener::new(settings, handler));
        let accepting = AbortOnDropHandle::new(tokio::spawn(Arc::clone(&listener).accept(socket)));
        let abort = listener.abort.clone().drop_guard();
        Ok(Self { address, listener, accepting, _abort: abort })
    }

    /// Returns the address that the server listens on, with its actual port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Replaces the certificates. Open connections keep theirs.
    pub fn set_tls(&self, config: Option<Arc<ServerConfig>>) {
        self.listener.tls.send_replace(config);
    }

    /// Returns the number of open connections, without those of open responses.
    pub fn connections(&self) -> usize {
        self.listener.slots.taken()
    }

    /// Stops accepting connections, closes idle ones, ends open responses, and waits until the current requests are answered.
    ///
    /// Requests that are still unanswered at the deadline are aborted. Handlers that wait should answer before.
    pub async fn stop(self, deadline: Duration) {
        self.listener.stop.cancel();
        let finished = async {
            // The task never panics, and nobody else aborts it.
            let _ = self.accepting.await;
            self.listener.tasks.close();
            self.listener.tasks.wait().await;
        };
        if tokio::time::timeout(deadline, finished).await.is_err() {
            tracing::warn!(
                connections = self.listener.slots.taken(),
                "the server stops before all requests are answered"
            );
        }
    }
}

/// Creates an error response without details, as `application/problem+json` (RFC 9457).
pub fn problem(status: StatusCode) -> Response {
    let title = status.canonical_reason().unwrap_or("Error");
    let body = format!(r#"{{"type":"about:blank","title":"{title}","status":{}}}"#, status.as_u16());
    let mut response = Response::new(Full::from(body));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    response
}
