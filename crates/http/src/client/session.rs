//! Sessions with a target: one request gets cookies and headers, such as a CSRF token, that all other requests repeat.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http::header::COOKIE;
use http::{HeaderMap, HeaderName, Method};
use tokio::time::Instant;

use super::cookies::Cookies;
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
                let session = opener.open().await.map_err(|error| error.of_login("no session"))?;
                Ok(Arc::new(Token::new(session, None)))
            })
        });
        Ok(Self { tokens: Tokens::new(source), renew_on })
    }

    /// Opens a session, unless there is one.
    pub(super) async fn open(&self, deadline: Instant) -> Result<(), Error> {
        self.tokens.current(deadline).await.map(drop)
    }

    /// Sends a request. If the target refuses the session, sends it once more in a new one.
    pub(super) async fn send(&self, sender: &Sender, request: Prepared, call: &mut Call) -> Result<Answer, Error> {
        let session = call.logged_in(self.tokens.current(call.deadline).await)?;
        let answer = session.value.send(sender, request.clone(), call).await?;
        if !self.renew_on.contains(&answer.status.as_u16()) {
            return Ok(answer);
        }
        match call.logged_in(self.tokens.replace(&session, call.deadline).await)? {
            Some(session) => session.value.send(sender, request, call).await,
            None => Ok(answer),
        }
    }
}

impl Opener {
    async fn open(&self) -> Result<Session, Error> {
        // A second session does no harm.
        let mut call = Call::new(true, Instant::now() + TIMEOUT);
        let answer = self.sender.send(self.request.clone(), &mut call).await?;
        // The login of a form ends with a redirect.
        if !answer.status.is_success() && !answer.status.is_redirection() {
            return Err(Error::NotSent(answer.status.to_string()));
        }
        let mut headers = HeaderMap::new();
        for name in &self.kept_headers {
            let missing = || Error::NotSent(format!("the answer has no header `{name}`"));
            let mut value = answer.headers.get(name).cloned().ok_or_else(missing)?;
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        let session = Session { headers, cookies: self.keeps_cookies.then(Mutex::default) };
        session.take_cookies(&answer);
        Ok(session)
    }
}

impl Session {
    async fn send(&self, sender: &Sender, mut request: Prepared, call: &mut Call) -> Result<Answer, Error> {
        self.add_to(request.headers_mut(), call);
        sender.send(request, call).await.inspect(|answer| self.take_cookies(answer))
    }

    fn add_to(&self, headers: &mut HeaderMap, call: &mut Call) {
        let mut note = |value: &str| call.tokens.extend((value.len() >= SHORTEST_SECRET).then(|| value.to_owned()));
        headers.extend(self.headers.clone());
        self.headers.values().filter_map(|value| value.to_str().ok()).for_each(&mut note);
        let Some(cookies) = self.cookies() else { return };
        cookies.iter().for_each(|(_, value)| note(value));
        let others = headers.get_all(COOKIE).iter().filter_map(|line| line.to_str().ok()).map(str::to_owned);
        let all: Vec<String> = cookies.iter().map(|(name, value)| format!("{name}={value}")).chain(others).collect();
        if let Some(line) = headers::secret(&all.join("; ")).filter(|line| !line.is_empty()) {
            headers.insert(COOKIE, line);
        }
    }

    fn take_cookies(&self, answer: &Answer) {
        if let Some(mut cookies) = self.cookies() {
            cookies.update(&answer.headers);
        }
    }

    fn cookies(&self) -> Option<MutexGuard<'_, Cookies>> {
        Some(self.cookies.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Settings").field("method", &self.method).finish_non_exhaustive()
    }
}
