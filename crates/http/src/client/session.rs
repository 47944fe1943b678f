//! Sessions with a target: one request gets cookies and headers, such as a CSRF token, that all other requests repeat.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http::header::COOKIE;
use http::{HeaderMap, HeaderName, Method};
use jiff::Timestamp;
use tokio::time::Instant;

use super::cookies::Cookies;
use super::error::{LoginError, refuses_login};
use super::sender::{Call, Prepared, Sender};
use super::tokens::{Source, Token, Tokens};
use super::{Answer, Error, Request, SettingsError, headers};

/// The time limit for a new session, independent of the requests that wait for it.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The length from which a value of a session counts as a secret. Shorter ones are languages, clients and flags.
const SHORTEST_SECRET: usize = 12;

/// The request that opens a session, and the parts of its answer that are kept.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Settings {
    /// The method.
    pub method: Method,
    /// The path and query after the URL of the target.
    pub path: String,
    /// The headers of the request. They are treated as secrets.
    pub headers: Vec<(String, String)>,
    /// The body of the request.
    pub body: Bytes,
    /// The headers of the answer that later requests repeat.
    pub kept_headers: Vec<String>,
    /// Whether later requests carry the cookies of the target.
    pub keeps_cookies: bool,
    /// The statuses with which the target refuses a session that has ended.
    pub renew_on: Vec<u16>,
}

/// The current session of a client.
pub(super) struct Sessions {
    tokens: Tokens<Session>,
    renew_on: Vec<u16>,
}

/// The data that each request of a session carries.
struct Session {
    headers: HeaderMap,
    cookies: Option<Mutex<Cookies>>,
}

/// Opens sessions.
struct Opener {
    sender: Arc<Sender>,
    request: Prepared,
    kept_headers: Vec<HeaderName>,
    keeps_cookies: bool,
}

impl Sessions {
    pub(super) fn new(settings: Settings, sender: &Arc<Sender>) -> Result<Self, SettingsError> {
        let Settings { method, path, headers, body, kept_headers, keeps_cookies, renew_on } = settings;
        let request = sender.prepare(Request { method, path, headers: headers::secrets(&headers)?, body });
        let opener = Arc::new(Opener {
            sender: Arc::clone(sender),
            request: request
                .map_err(|error| SettingsError::Url { key: "session", reason: format!("is invalid: {error}") })?,
            kept_headers: kept_headers.iter().map(|name| headers::name(name)).collect::<Result<_, _>>()?,
            keeps_cookies,
        });
        let source: Source<Session> = Arc::new(move || {
            let opener = Arc::clone(&opener);
            Box::pin(async move {
                let session = opener.open().await.map_err(|error| error.summarized("no session"))?;
                Ok(Arc::new(Token::new(session, None)))
            })
        });
        Ok(Self { tokens: Tokens::new(source), renew_on })
    }

    /// Opens a session, unless there is one.
    pub(super) async fn open(&self, deadline: Instant) -> Result<(), Error> {
        self.tokens.current(deadline).await.map(drop).map_err(|failed| failed.error)
    }

    /// Sends a request. If the target refuses the session, sends it once more in a new one.
    pub(super) async fn send(&self, sender: &Sender, request: Prepared, call: &mut Call) -> Result<Answer, Error> {
        let session = call.logged_in(self.tokens.current(call.deadline).await)?;
        let answer = session.value.send(sender, request.clone(), call).await?;
        if !self.renew_on.contains(&answer.status.as_u16()) {
            return Ok(answer);
        }
        let is_discarded = self.tokens.discard(&session);
        // A redirect also follows a form that the target has processed.
        if answer.status.is_redirection() && !call.is_repeatable {
            return Ok(answer);
        }
        if !is_discarded {
            return Err(call.postponed(answer.status));
        }
        let session = call.logged_in(self.tokens.current(call.deadline).await)?;
        session.value.send(sender, request, call).await
    }
}

impl Opener {
    async fn open(&self) -> Result<Session, LoginError> {
        // A second session does no harm.
        let mut call = Call::new(true, Instant::now() + TIMEOUT);
        let answer = self.sender.send(self.request.clone(), &mut call).await;
        let answer = answer.map_err(|error| LoginError { error, is_refused: call.refused_with.is_some() })?;
        // The login of a form ends with a redirect.
        if !answer.status.is_success() && !answer.status.is_redirection() {
            let error = Error::NotSent(answer.status.to_string());
            return Err(LoginError { error, is_refused: refuses_login(answer.status) });
        }
        let mut headers = HeaderMap::new();
        for name in &self.kept_headers {
            let missing = || Error::NotSent(format!("the answer has no header `{name}`"));
            let mut value = answer.headers.get(name).cloned().ok_or_else(missing)?;
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        let session = Session { headers, cookies: self.keeps_cookies.then(Mutex::default) };
        if let Some(mut cookies) = session.cookies() {
            cookies.update(&answer.headers, self.request.uri().path(), Timestamp::now());
        }
        Ok(session)
    }
}

impl Session {
    async fn send(&self, sender: &Sender, mut request: Prepared, call: &mut Call) -> Result<Answer, Error> {
        self.add_to(request.headers_mut(), call);
        let uri = request.uri().clone();
        let mut answer = sender.send(request, call).await?;
        self.take_from(&mut answer, uri.path(), call);
        Ok(answer)
    }

    fn add_to(&self, headers: &mut HeaderMap, call: &mut Call) {
        headers.extend(self.headers.clone());
        note_secrets(self.headers.values().filter_map(|value| value.to_str().ok()), call);
        let Some(mut cookies) = self.cookies() else { return };
        cookies.remove_expired(Timestamp::now());
        note_secrets(cookies.iter().map(|(_, value)| value), call);
        let others = headers.get_all(COOKIE).iter().filter_map(|line| line.to_str().ok()).map(str::to_owned);
        let all: Vec<String> = cookies.iter().map(|(name, value)| format!("{name}={value}")).chain(others).collect();
        if let Some(line) = headers::secret(&all.join("; ")).filter(|line| !line.is_empty()) {
            headers.insert(COOKIE, line);
        }
    }

    /// Keeps the cookies of the answer from a path. Removes the headers of the session from it, since they are secrets.
    fn take_from(&self, answer: &mut Answer, path: &str, call: &mut Call) {
        for name in self.headers.keys() {
            note_secrets(answer.headers.get_all(name).iter().filter_map(|value| value.to_str().ok()), call);
            answer.headers.remove(name);
        }
        if let Some(mut cookies) = self.cookies() {
            cookies.update(&answer.headers, path, Timestamp::now());
            note_secrets(cookies.iter().map(|(_, value)| value), call);
        }
    }

    fn cookies(&self) -> Option<MutexGuard<'_, Cookies>> {
        Some(self.cookies.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

fn note_secrets<'v>(values: impl Iterator<Item = &'v str>, call: &mut Call) {
    for value in values.filter(|value| value.len() >= SHORTEST_SECRET) {
        if !call.tokens.iter().any(|known| known == value) {
            call.tokens.push(value.to_owned());
        }
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Settings").field("method", &self.method).finish_non_exhaustive()
    }
}
