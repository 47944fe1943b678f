//! The accept loop, and everything that its connections share.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper_util::rt::TokioTimer;
use rustls::ServerConfig;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::network::Network;

use super::slots::Slots;
use super::{Handler, Settings};

/// The most headers of a request.
const HEADERS: usize = 64;
/// hyper's buffer for reads, which by default grows to 400 KB for each connection.
const READ_BUFFER: usize = 64 << 10;
/// The pause after an error that affects all connections, such as too many open files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(250);

/// The shared state of all connections.
pub(super) struct Listener {
    pub(super) http: http1::Builder,
    pub(super) handler: Arc<dyn Handler>,
    pub(super) tls: watch::Sender<Option<Arc<ServerConfig>>>,
    pub(super) trusted_proxies: Vec<Network>,
    pub(super) slots: Arc<Slots>,
    /// The slots of open responses.
    pub(super) streams: Arc<Slots>,
    /// The bytes that request bodies may still use.
    pub(super) bodies: Arc<Semaphore>,
    pub(super) body_time: Duration,
    /// Ends the accept loop. Connections end after their current request.
    pub(super) stop: CancellationToken,
    /// Ends all connections at once.
    pub(super) abort: CancellationToken,
    pub(super) tasks: TaskTracker,
}

impl Listener {
    pub(super) fn new(settings: Settings, handler: Arc<dyn Handler>) -> Self {
        let limits = settings.limits;
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new())
            .header_read_timeout(limits.header_time)
            .max_headers(HEADERS)
            .max_header_size(limits.headers)
            .max_buf_size(limits.headers.max(READ_BUFFER));
        Self {
            http,
            handler,
            tls: watch::Sender::new(settings.tls),
            trusted_proxies: settings.trusted_proxies,
            slots: Arc::new(Slots::new(limits.connections, limits.connections_per_address)),
            streams: Arc::new(Slots::new(limits.streams, limits.streams_per_address)),
            bodies: Arc::new(Semaphore::new(limits.bodies.min(Semaphore::MAX_PERMITS))),
            body_time: limits.body_time,
            stop: CancellationToken::new(),
            abort: CancellationToken::new(),
            tasks: TaskTracker::new(),
        }
    }

    /// Accepts connections until the server stops.
    pub(super) async fn accept(self: Arc<Self>, socket: TcpListener) {
        let mut failing = false;
        while let Some(accepted) = self.stop.run_until_cancelled(socket.accept()).await {
            match accepted {
                Ok((stream, address)) => {
                    failing = false;
                    self.serve(stream, address.ip().to_canonical());
                }
                Err(error) if concerns_one_connection(&error) => (),
                Err(error) => {
                    if !failing {
                        tracing::warn!(%error, "the server cannot accept connections; retrying");
                    }
                    failing = true;
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    /// Serves a connection in a task of its own, or closes it if there are too many.
    fn serve(self: &Arc<Self>, stream: TcpStream, address: IpAddr) {
        let client = (!self.trusts(address)).then_some(address);
        let Some(slot) = self.slots.take(client) else {
            tracing::debug!(%address, "connection closed: too many are open");
            return;
        };
        let connection = Arc::clone(self).connection(stream, address, slot);
        self.tasks.spawn(self.abort.clone().run_until_cancelled_owned(connection));
    }

    /// Returns whether an address is that of a trusted proxy.
    pub(super) fn trusts(&self, address: IpAddr) -> bool {
        self.trusted_proxies.iter().any(|proxy| proxy.contains(address))
    }
}

fn concerns_one_connection(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset, Interrupted};
    matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset | Interrupted)
}
