//! An HTTP/1.1 client for one target. It never repeats a request blindly, and its errors show whether the target may
//! have received the request.
//!
//! The client does not follow redirects, does not read proxies from the environment and does not connect to private
//! addresses unless the settings allow it.

mod address;
mod connector;
mod cookies;
mod error;
mod exchange;
mod headers;
mod limits;
pub mod oauth;
mod resolver;
mod sender;
pub mod session;
mod settings;
mod stream;
#[cfg(test)]
mod tests;
mod tls;
mod tokens;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method, StatusCode};
use tokio::time::Instant;

pub use error::Error;
pub use settings::{Authentication, Settings, SettingsError};

use resolver::Lookup;
use sender::{Call, Sender};
use session::Sessions;

/// The longest timeout of a request. Longer ones are shortened to it.
const LONGEST: Duration = Duration::from_secs(24 * 60 * 60);

/// A client for one target, with its connections and tokens.
pub struct Client {
    sender: Arc<Sender>,
    sessions: Option<Sessions>,
}

/// A request to the target.
#[derive(Clone)]
pub struct Request {
    /// The method. `CONNECT` is refused.
    pub method: Method,
    /// The path and query after the URL of the settings, already encoded. Empty, or begins with `/` or `?`.
    pub path: String,
    /// Headers. Those of the settings replace headers with the same name.
    pub headers: HeaderMap,
    /// The body.
    pub body: Bytes,
}

/// The target's response, with any status. Redirects and errors are answers, too.
#[derive(Clone)]
pub struct Answer {
    /// The status.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The complete body, as it was sent. It may be compressed if the request asked for that.
    pub body: Bytes,
}

/// The result of [`Client::call`].
#[non_exhaustive]
pub struct Outcome {
    /// The answer, or the reason why there is none.
    pub answer: Result<Answer, Error>,
    /// The OAuth tokens and the secrets of sessions that the request carried or received. The answer may repeat them.
    pub tokens: Vec<String>,
    /// The status that is the reason why there is no answer: 401 if the login was refused, or the status with which the
    /// target refused a token or a session that cannot be replaced yet.
    pub refused_with: Option<StatusCode>,
}

impl From<Error> for Outcome {
    fn from(error: Error) -> Self {
        Self { answer: Err(error), tokens: Vec::new(), refused_with: None }
    }
}

impl Client {
    /// Creates a client. It connects when the first request is sent.
    ///
    /// # Errors
    /// The settings are invalid, or the URL contains a private address that is not allowed.
    pub fn new(settings: Settings) -> Result<Self, SettingsError> {
        Self::with_lookup(settings, resolver::system())
    }

    fn with_lookup(mut settings: Settings, lookup: Lookup) -> Result<Self, SettingsError> {
        let session = settings.session.take();
        let sender = Arc::new(Sender::new(settings, lookup)?);
        let sessions = session.map(|session| Sessions::new(session, &sender)).transpose()?;
        Ok(Self { sender, sessions })
    }

    /// Keeps refresh tokens in this vault, unless the client has one. Without a vault, it uses no refresh token.
    pub fn use_vault(&self, vault: &Arc<dyn oauth::Vault>) {
        self.sender.login.iter().for_each(|login| login.use_vault(vault));
    }

    /// Sends a request and returns the answer. The timeout covers everything: the wait for a slot, the login, the
    /// request and the whole answer.
    ///
    /// If the target refuses an OAuth token or a session, the request is sent once more with a new one. If the future is
    /// dropped, the target may have received the request.
    ///
    /// # Errors
    /// There is no complete answer. See [`Error`] for when to retry.
    pub async fn send(&self, request: Request, timeout: Duration) -> Result<Answer, Error> {
        let is_repeatable = request.method.is_idempotent();
        self.call(request, is_repeatable, timeout).await.answer
    }

    /// Sends a request like [`send`](Self::send), for a caller that knows whether a repetition does harm. A request that
    /// is not repeatable takes only a connection that was idle very briefly.
    pub async fn call(&self, request: Request, is_repeatable: bool, timeout: Duration) -> Outcome {
        let mut call = Call::new(is_repeatable, deadline(timeout));
        let answer = self.answer(request, &mut call).await;
        Outcome { answer, tokens: call.tokens, refused_with: call.refused_with }
    }

    async fn answer(&self, request: Request, call: &mut Call) -> Result<Answer, Error> {
        let request = self.sender.prepare(request)?;
        let _slot = self.sender.limits.slot(call.deadline).await?;
        match &self.sessions {
            Some(sessions) => sessions.send(&self.sender, request, call).await,
            None => self.sender.send(request, call).await,
        }
    }

    /// Connects to the target, including TLS, and logs in if it needs an OAuth token or a session. Sends no other request
    /// to the target. Skips a login that would use up a refresh token without a vault.
    ///
    /// # Errors
    /// The target or the token endpoint is unavailable, or refuses the client.
    pub async fn probe(&self, timeout: Duration) -> Result<(), Error> {
        let (sender, deadline) = (&self.sender, deadline(timeout));
        sender.exchange.connect(sender.base.root(), deadline).await?;
        match &sender.login {
            Some(login) if login.lacks_vault() => return Ok(()),
            Some(login) => drop(login.tokens.current(deadline).await.map_err(|failed| failed.error)?),
            None => {}
        }
        match &self.sessions {
            Some(sessions) => sessions.open(deadline).await,
            None => Ok(()),
        }
    }
}

impl Request {
    /// Creates a `GET` request without headers.
    pub fn get(path: impl Into<String>) -> Self {
        Self { method: Method::GET, path: path.into(), headers: HeaderMap::new(), body: Bytes::new() }
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Client").field("target", &self.sender.base.root()).finish_non_exhaustive()
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut request = formatter.debug_struct("Request");
        request.field("method", &self.method).field("body_bytes", &self.body.len()).finish_non_exhaustive()
    }
}

impl fmt::Debug for Answer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut answer = formatter.debug_struct("Answer");
        answer.field("status", &self.status).field("body_bytes", &self.body.len()).finish_non_exhaustive()
    }
}

fn deadline(timeout: Duration) -> Instant {
    Instant::now() + timeout.min(LONGEST)
}
