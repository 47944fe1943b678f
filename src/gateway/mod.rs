//! The HTTP gateway: each request of a caller becomes a message in the queue of a route.
//!
//! The gateway identifies the caller, checks the limits and the contract, and publishes the message. A route with `reply`
//! answers the request. Any other request is answered as soon as the broker has confirmed the message. Retries, order,
//! dead letters and reloads are left to the route.

mod answer;
mod callers;
mod check;
mod coding;
mod cors;
mod delivery;
mod entrance;
mod handshake;
mod large;
mod message;
pub(crate) mod push;
mod quotas;
mod repeated;
mod sender;
mod shares;
mod soap;
mod table;

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock, PoisonError, RwLock};
use std::time::Duration;

use http::StatusCode;
use tokio_util::sync::CancellationToken;
use trunkline_http::BoxFuture;
use trunkline_http::callers::Callers;
use trunkline_http::rate::Rate;
use trunkline_http::server::{self, Handler, Request, Response, Server};

use crate::endpoint::store::Store;
use crate::message::header_names as names;
use crate::route::Plan;
use crate::runtime::Inlet;
use crate::telemetry::http::Access;

use large::LargeBodies;
pub use push::Push;
use quotas::Quotas;
use shares::Shares;
use table::Table;

/// A listener with the properties that the gateway needs.
#[derive(Clone)]
pub struct Listener {
    /// The settings of the server.
    pub server: server::Settings,
    /// The URL under which callers reach the listener.
    pub url: Option<String>,
    /// The origins of web pages that may call routes.
    pub origins: Vec<String>,
    /// The size of a body.
    pub body: usize,
}

/// An OpenAPI document, which is written when it is first requested.
pub type Document = LazyLock<String, Box<dyn FnOnce() -> String + Send>>;

/// The settings that a reload can replace.
pub struct Settings {
    /// The listeners by name.
    pub listeners: BTreeMap<String, Listener>,
    /// The callers.
    pub callers: Callers,
    /// The rates of the callers by name.
    pub rates: BTreeMap<String, Rate>,
    /// The tokens with which Meta verifies the paths of its callers, by caller.
    pub verify_tokens: BTreeMap<String, String>,
    /// The OpenAPI document of each listener.
    pub documents: BTreeMap<String, Document>,
    /// The paths of streams and visitors.
    pub push: Push,
}

/// The gateway cannot listen.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on `{address}`: {error}; choose another address in `http.listeners`")]
pub struct Error {
    address: SocketAddr,
    error: io::Error,
}

/// The running gateway.
pub struct Gateway {
    servers: BTreeMap<String, Server>,
    shared: Arc<Shared>,
}

/// The state of all listeners.
struct Shared {
    inlet: Inlet,
    /// The store for idempotency keys and streams.
    store: Option<Arc<dyn Store>>,
    quotas: Quotas,
    large: LargeBodies,
    now: RwLock<Arc<Now>>,
}

/// The state since the last reload.
struct Now {
    settings: Settings,
    tables: BTreeMap<String, Table>,
    /// Cancelled by the next reload, which may withdraw the permission for an open stream.
    replaced: CancellationToken,
}

impl Now {
    fn new(settings: Settings, plans: &[Arc<Plan>]) -> Arc<Self> {
        let table = |name: &String| (name.clone(), Table::new(name, plans));
        let tables = settings.listeners.keys().map(table).collect();
        Arc::new(Self { settings, tables, replaced: CancellationToken::new() })
    }
}

impl Gateway {
    /// Starts all listeners.
    pub async fn start(
        settings: Settings,
        plans: &[Arc<Plan>],
        inlet: Inlet,
        store: Option<Arc<dyn Store>>,
    ) -> Result<Self, Error> {
        let listeners = settings.listeners.clone();
        let (quotas, now) = (Quotas::new(store.clone()), RwLock::new(Now::new(settings, plans)));
        let shared = Arc::new(Shared { inlet, store, quotas, large: LargeBodies::default(), now });
        let mut servers = BTreeMap::new();
        for (name, listener) in listeners {
            let address = listener.server.listen;
            let limits = &listener.server.limits;
            let (connections, bodies) = (Shares::new(limits.connections), Shares::new(limits.bodies));
            let handler = Arc::new(Door { listener: name.clone(), shared: Arc::clone(&shared), connections, bodies });
            let server = Server::start(listener.server, handler).await.map_err(|error| Error { address, error })?;
            crate::telemetry::events::http_listening(&name, &server.address().to_string());
            servers.insert(name, server);
        }
        Ok(Self { servers, shared })
    }

    /// Returns the address of a listener. With port 0 in the settings, it has the port that was found.
    pub fn address(&self, listener: &str) -> Option<SocketAddr> {
        self.servers.get(listener).map(Server::address)
    }

    /// Uses other routes, callers and certificates from now on. The addresses of the listeners stay. Open streams end,
    /// and their clients resume.
    pub fn reload(&self, settings: Settings, plans: &[Arc<Plan>]) {
        for (name, server) in &self.servers {
            if let Some(listener) = settings.listeners.get(name) {
                server.set_tls(listener.server.tls.clone());
            }
        }
        let (before, now) = (self.shared.now(), Now::new(settings, plans));
        *self.shared.now.write().unwrap_or_else(PoisonError::into_inner) = now;
        before.replaced.cancel();
        self.shared.inlet.retain(|queue| plans.iter().any(|plan| plan.queue() == queue));
    }

    /// Returns the callers, whose public keys a reload keeps.
    pub fn callers(&self, settings: Vec<trunkline_http::callers::Settings>) -> Result<Callers, String> {
        let reloaded = self.shared.now().settings.callers.reload(settings);
        reloaded.map_err(|error| error.to_string())
    }

    /// Returns the inlet, through which requests reach their routes.
    pub fn inlet(&self) -> &Inlet {
        &self.shared.inlet
    }

    /// Accepts no further connections, and lets running requests finish.
    pub async fn stop(self, deadline: Duration) {
        let servers = self.servers.into_values().map(|server| server.stop(deadline));
        futures_util::future::join_all(servers).await;
    }
}

impl Shared {
    fn now(&self) -> Arc<Now> {
        Arc::clone(&self.now.read().unwrap_or_else(PoisonError::into_inner))
    }
}

/// The handler of one listener.
struct Door {
    listener: String,
    shared: Arc<Shared>,
    connections: Shares,
    bodies: Shares,
}

impl Handler for Door {
    fn handle(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        let can_be_repeated = request.head.headers.contains_key(repeated::HEADER);
        let answer = self.answer(request);
        if !can_be_repeated {
            return Box::pin(answer);
        }
        // The request must complete even if the client disconnects, so that a repetition gets its response.
        let answer = tokio::spawn(answer);
        let panicked = |_| server::problem(StatusCode::INTERNAL_SERVER_ERROR);
        Box::pin(async move { answer.await.unwrap_or_else(panicked) })
    }
}

impl Door {
    async fn answer(self: Arc<Self>, request: Request) -> Response {
        let mut access = Access::begin(&request.head, request.peer.address);
        let now = self.shared.now();
        let mut response = entrance::enter(&self, &now, request, &mut access).await;
        if let Some(id) = access.message_id.as_deref().and_then(|id| id.parse().ok()) {
            response.headers_mut().insert(names::MESSAGE_ID, id);
        }
        if let Some((rate, quota)) = access.quota {
            entrance::limits(&mut response, rate, quota);
        }
        access.end(response.status());
        response
    }
}
