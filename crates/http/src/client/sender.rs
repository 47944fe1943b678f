//! Sends requests to the target with its headers, its OAuth token and its rate.

use bytes::Bytes;
use http::header::CONTENT_LENGTH;
use http::{HeaderValue, Method, StatusCode};
use http_body_util::Full;
use tokio::time::Instant;

use super::address::Base;
use super::error::LoginError;
use super::exchange::Exchange;
use super::headers::FixedHeaders;
use super::limits::Limits;
use super::oauth::Login;
use super::resolver::Lookup;
use super::{Answer, Authentication, Error, Request, Settings, SettingsError};

/// The most tokens with which one request is sent: the current one, one of another client, and a new one.
const MOST_TOKENS: usize = 3;

/// A request with its whole URL and the headers of the settings.
pub(super) type Prepared = http::Request<Full<Bytes>>;

/// One request of a caller, which logins can repeat.
pub(super) struct Call {
    pub(super) is_repeatable: bool,
    pub(super) deadline: Instant,
    /// The secrets of logins that were sent or received.
    pub(super) tokens: Vec<String>,
    pub(super) refused_with: Option<StatusCode>,
}

impl Call {
    pub(super) fn new(is_repeatable: bool, deadline: Instant) -> Self {
        Self { is_repeatable, deadline, tokens: Vec::new(), refused_with: None }
    }

    /// Returns the result of a login, and notes whether it was refused.
    pub(super) fn logged_in<T>(&mut self, login: Result<T, LoginError>) -> Result<T, Error> {
        login.map_err(|LoginError { error, is_refused }| {
            self.refused_with = is_refused.then_some(StatusCode::UNAUTHORIZED);
            error
        })
    }

    /// Returns the error for a request whose token or session was refused and cannot be replaced yet. The request
    /// itself may be valid.
    pub(super) fn postponed(&mut self, status: StatusCode) -> Error {
        self.refused_with = Some(status);
        Error::NotSent(format!("the target answers {status}, and the next login is not due yet"))
    }
}

/// The parts of a client that requests and sessions share.
pub(super) struct Sender {
    pub(super) base: Base,
    headers: FixedHeaders,
    pub(super) login: Option<Login>,
    pub(super) limits: Limits,
    pub(super) exchange: Exchange,
    answer_bytes: usize,
}

impl Sender {
    pub(super) fn new(settings: Settings, lookup: Lookup) -> Result<Self, SettingsError> {
        let base = Base::new(&settings.url, settings.private)?;
        let headers = FixedHeaders::new(&settings)?;
        let exchange = Exchange::new(&settings, lookup)?;
        let limits = Limits::new(settings.in_flight, settings.rate);
        let login = match settings.authentication {
            Some(Authentication::OAuth(oauth)) => Some(Login::new(oauth, settings.private, exchange.clone())?),
            _ => None,
        };
        Ok(Self { base, headers, login, limits, exchange, answer_bytes: settings.answer_bytes })
    }

    pub(super) fn prepare(&self, request: Request) -> Result<Prepared, Error> {
        if request.method == Method::CONNECT {
            return Err(Error::Refused("the method `CONNECT` is not supported".to_owned()));
        }
        let uri = self.base.join(&request.path).map_err(|reason| Error::Refused(format!("the path {reason}")))?;
        let mut headers = self.headers.add_to(request.headers)?;
        if request.body.is_empty() && matches!(request.method, Method::POST | Method::PUT | Method::PATCH) {
            // hyper omits it, and some servers then answer 411.
            headers.insert(CONTENT_LENGTH, HeaderValue::from_static("0"));
        }
        let mut prepared = http::Request::new(Full::new(request.body));
        *prepared.method_mut() = request.method;
        *prepared.uri_mut() = uri;
        *prepared.headers_mut() = headers;
        Ok(prepared)
    }

    /// Sends a request. If the target refuses its OAuth token, sends it once more with a new one.
    pub(super) async fn send(&self, request: Prepared, call: &mut Call) -> Result<Answer, Error> {
        let Some(login) = &self.login else { return self.attempt(request, call).await };
        for earlier in 0..MOST_TOKENS {
            let token = call.logged_in(login.tokens.current(call.deadline).await)?;
            let answer = self.attempt(login.authorized(request.clone(), &token.value, call), call).await?;
            let is_new = earlier > 0 && !token.is_inherited;
            if answer.status != StatusCode::UNAUTHORIZED || is_new {
                return Ok(answer);
            }
            if !login.tokens.discard(&token) {
                // A refresh by any other client can end a recent token. Other grants have tokens of their own.
                return if login.is_shared() { Err(call.postponed(answer.status)) } else { Ok(answer) };
            }
        }
        Err(call.postponed(StatusCode::UNAUTHORIZED))
    }

    async fn attempt(&self, request: Prepared, call: &Call) -> Result<Answer, Error> {
        self.limits.pace(call.deadline).await?;
        self.exchange.send(request, call.is_repeatable, self.answer_bytes, call.deadline).await
    }
}
