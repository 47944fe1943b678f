//! RabbitMQ over AMQP 0-9-1, with `lapin`.
//!
//! lapin's automatic recovery is never enabled, because it hides lost acknowledgements. A failed session is dropped,
//! and its users open a new one.

mod size_probe;
mod alone;
mod count;
mod declare;
mod envelope;
mod error;
mod exchanges;
mod guard;
mod inspect;
mod known;
mod maintenance;
mod publisher;
mod probe;
mod replies;
mod session;
mod shape;
mod silence;
mod sink;
mod source;
pub mod table;
mod troubles;
mod uri;
mod window;

use std::sync::Arc;
use std::time::{Duration, Instant};

use lapin::tcp::{OwnedIdentity, OwnedTLSConfig};
use lapin::{Connection, ConnectionProperties};
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio_util::context::TokioContext;

use crate::endpoint::{Adapter, BoxFuture, EndpointError, Session};
use error::within;
pub use inspect::{Inspection, State as Standing};
use known::AsFound;
pub(crate) use maintenance::{Maintenance, MoveError, Pinned};
use session::{AmqpSession, Link};
use silence::{Aside, Silent};
pub use size_probe::Acceptance;
pub use uri::Error as UriError;
pub use uri::FRAME_MIN;

/// The address of the broker, and the credentials for it.
#[derive(Clone, PartialEq, Eq)]
pub struct AmqpSettings {
    /// `amqp://user:password@host:port/vhost`, or `amqps://…`.
    pub url: String,
    /// The CA certificates for the broker's certificate, in PEM. `None` uses those of the system.
    pub ca: Option<String>,
    /// The client certificate and its key in PEM, if the broker requires them.
    pub identity: Option<(String, String)>,
    /// The secrets for signing the bus' own headers, the current one first. If empty, the broker's password is used.
    pub signing_keys: Vec<String>,
    /// The time limit for confirms. After that, the message fails temporarily, and messages for other queues continue.
    pub confirm_timeout: Duration,
}

impl Default for AmqpSettings {
    fn default() -> Self {
        Self {
            url: String::new(),
            ca: None,
            identity: None,
            signing_keys: Vec::new(),
            confirm_timeout: Duration::from_secs(30),
        }
    }
}

/// A RabbitMQ broker. Holds the live session, which all routes share.
pub struct Amqp {
    uri: lapin::uri::AMQPUri,
    settings: AmqpSettings,
    /// The runtime for the sockets, in which this value was created. Routes may run in another one.
    sockets: Option<Handle>,
    as_found: Arc<AsFound>,
    state: Mutex<State>,
    /// The queues that did not respond to a consumer. `None` in an adapter for these queues.
    silent: Option<Silent>,
}

#[derive(Default)]
struct State {
    live: Option<Arc<AmqpSession>>,
    /// The error of the last attempt, if it failed.
    failed: Option<(Instant, EndpointError)>,
    /// Whether the last attempt got no response at all.
    silent: bool,
}

impl Amqp {
    /// Checks the settings. [`Adapter::open`] connects, using the current runtime if there is one.
    pub fn new(settings: AmqpSettings) -> Result<Self, UriError> {
        let uri = uri::parse(&settings.url)?;
        let silent = Some(Silent::default());
        Ok(Self {
            uri,
            settings,
            sockets: Handle::try_current().ok(),
            as_found: Arc::default(),
            state: Mutex::default(),
            silent,
        })
    }

    /// Creates the adapter with separate connections for queues that do not respond.
    fn aside(&self) -> Option<Aside> {
        let silent = self.silent.clone()?;
        let (uri, settings, sockets) = (self.uri.clone(), self.settings.clone(), self.sockets.clone());
        let (as_found, state) = (Arc::clone(&self.as_found), Mutex::default());
        let broker = Box::new(Self { uri, settings, sockets, as_found, state, silent: None });
        Some(Aside { broker, silent })
    }

    /// Returns `host:port`.
    pub fn address(&self) -> String {
        format!("{}:{}", self.uri.authority.host, self.uri.authority.port)
    }

    /// Returns the virtual host.
    pub fn virtual_host(&self) -> &str {
        &self.uri.vhost
    }

    /// Returns the user name.
    pub fn user(&self) -> &str {
        &self.uri.authority.userinfo.username
    }

    /// Returns the live session, or connects. Concurrent callers share one attempt and its result.
    async fn join(&self) -> Result<Arc<AmqpSession>, EndpointError> {
        let asked = Instant::now();
        let mut state = self.state.lock().await;
        if let Some(session) = state.live.as_ref().filter(|session| session.link.is_live()) {
            return Ok(session.clone());
        }
        if let Some(dead) = state.live.take() {
            dead.link.dead.cancel();
        }
        if let Some((_, error)) = state.failed.as_ref().filter(|(at, _)| *at >= asked) {
            return Err(error.clone());
        }
        // Stays set if this future is dropped while it connects.
        let was_silent = std::mem::replace(&mut state.silent, true);
        let opened = self.connect_both(was_silent).await;
        state.silent = false;
        match opened {
            Ok(link) => {
                let session = Arc::new(AmqpSession { link, aside: self.aside() });
                state.live = Some(session.clone());
                Ok(session)
            }
            Err(Failed { error, silent }) => {
                state.silent = silent;
                state.failed = Some((Instant::now(), error.clone()));
                Err(error)
            }
        }
    }

    async fn connect_both(&self, was_silent: bool) -> Result<Arc<Link>, Failed> {
        let authority = &self.uri.authority;
        if was_silent && !probe::answers(&authority.host, authority.port).await {
            let error = format!("{}:{} accepts connections but does not respond", authority.host, authority.port);
            return Err(Failed { error: EndpointError::Unavailable(error), silent: true });
        }
        let consume = self.connect("consume").await?;
        let frame = consume.configuration().frame_max();
        if frame != 0 && frame < uri::FRAME_MIN {
            let error = format!(
                "the broker accepts frames of {frame} bytes, but the headers of a dead letter need at least {}. \
                 Raise `frame_max` on the broker",
                uri::FRAME_MIN
            );
            return Err(Failed { error: EndpointError::Refused(error), silent: false });
        }
        let publish = self.connect("publish").await?;
        Ok(Link::new(consume, publish, self.settings.confirm_timeout, Arc::clone(&self.as_found)))
    }

    async fn connect(&self, name: &str) -> Result<Connection, Failed> {
        let properties = ConnectionProperties::default().with_connection_name(format!("trunkline {name}").into());
        let tls = OwnedTLSConfig {
            identity: self.settings.identity.as_ref().map(|(certificate, key)| OwnedIdentity::PKCS8 {
                pem: certificate.clone().into_bytes(),
                key: key.clone().into_bytes(),
            }),
            cert_chain: self.settings.ca.clone(),
        };
        let what = format!("connecting to {}:{}", self.uri.authority.host, self.uri.authority.port);
        let started = Instant::now();
        let connect = guard::connect(self.uri.clone(), properties, tls);
        let connected = within(&what, connect).await;
        connected.map_err(|error| Failed { error, silent: started.elapsed() >= error::OPERATION_TIMEOUT })
    }
}

/// A failed attempt to connect.
struct Failed {
    error: EndpointError,
    silent: bool,
}

impl Adapter for Amqp {
    fn name(&self) -> &'static str {
        "amqp"
    }

    fn secrets(&self) -> Vec<String> {
        match self.settings.signing_keys.as_slice() {
            [] => vec![self.uri.authority.userinfo.password.clone()],
            keys => keys.to_vec(),
        }
    }

    fn open(&self) -> BoxFuture<'_, Result<Arc<dyn Session>, EndpointError>> {
        Box::pin(async move {
            let session = match &self.sockets {
                Some(sockets) => TokioContext::new(self.join(), sockets.clone()).await,
                None => self.join().await,
            };
            Ok(session? as Arc<dyn Session>)
        })
    }
}
