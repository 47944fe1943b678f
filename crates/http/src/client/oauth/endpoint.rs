//! Requests to a token endpoint. Error messages contain only its status and error code, since its texts may repeat a
//! secret.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderValue, Method, StatusCode, Uri};
use http_body_util::Full;
use serde_json::{Value, json};
use tokio::time::Instant;
use url::form_urlencoded::{Serializer, byte_serialize};

use crate::client::error::{Error, LoginError, refuses_login};
use crate::client::exchange::Exchange;
use crate::client::settings::SettingsError;
use crate::client::tokens::Token;
use crate::client::{Answer, address, headers};

use super::assertion::Key;
use super::{Grant, SecretPlace, Settings};

/// The time limit for a new token, independent of the requests that wait for it.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The same limit for a refresh token. It is long, because a missed answer can hold the only valid token.
pub(super) const REFRESH_TIMEOUT: Duration = Duration::from_secs(60);

/// The error codes for wrong credentials. The last one is Slack's.
const REFUSALS: [&str; 3] = ["invalid_client", "invalid_grant", "invalid_refresh_token"];

/// The types of tokens that need a proof with each request. Providers have many names for bearer tokens, such as `bot`.
const BOUND_TYPES: [&str; 2] = ["mac", "dpop"];

/// The size of the largest answer.
const ANSWER_BYTES: usize = 64 << 10;

/// The life of a signed JWT. Some servers accept no more than three minutes.
const ASSERTION_LIFE: u64 = 150;

/// The longest life of a token. Longer ones are renewed nevertheless.
const LONGEST_LIFE: u64 = 24 * 60 * 60;

/// The result of a request to a token endpoint.
pub(super) struct Issued {
    pub(super) access: Result<Access, LoginError>,
    /// The next refresh token. It must be kept even without a usable access token.
    pub(super) refresh_token: Option<String>,
}

/// An access token.
pub(super) struct Access {
    pub(super) token: String,
    pub(super) life: Option<Duration>,
    /// Whether another client has obtained it.
    pub(super) is_inherited: bool,
}

/// A token endpoint, with the client's credentials for it.
pub(super) struct Endpoint {
    settings: Settings,
    uri: Uri,
    key: Option<Key>,
    exchange: Exchange,
    /// Whether the secret is sent in the form. Each endpoint accepts at least one of both ways.
    is_secret_in_form: AtomicBool,
}

impl Issued {
    fn is_refused(&self) -> bool {
        self.access.as_ref().is_err_and(|error| error.is_refused)
    }
}

impl Endpoint {
    pub(super) fn new(settings: Settings, private: bool, exchange: Exchange) -> Result<Self, SettingsError> {
        let url = &settings.token_url;
        address::check("token_url", url, private)?;
        let wrong = |reason: &str| SettingsError::Url { key: "token_url", reason: reason.to_owned() };
        if url.scheme() != "https" && !private {
            return Err(wrong("must begin with `https://`"));
        }
        let uri = url.as_str().parse().map_err(|_| wrong("is invalid"))?;
        let key = match &settings.grant {
            Grant::ClientCredentials | Grant::RefreshToken(_) => None,
            Grant::JwtBearer { key_pem, .. } => Some(Key::new(key_pem)?),
        };
        let is_secret_in_form = AtomicBool::new(settings.secret_place == Some(SecretPlace::Body));
        Ok(Self { settings, uri, key, exchange, is_secret_in_form })
    }

    /// Requests a token, with the current refresh token for that grant. If the endpoint refuses the client, the secret is
    /// sent once more in the other place, unless the settings name one.
    pub(super) async fn issue(&self, refresh_token: Option<&str>) -> Issued {
        let deadline = Instant::now() + if refresh_token.is_some() { REFRESH_TIMEOUT } else { TIMEOUT };
        let is_in_form = self.is_secret_in_form.load(Ordering::Relaxed);
        let (status, first) = self.attempt(is_in_form, refresh_token, deadline).await;
        let has_other_place = self.settings.client_secret.is_some() && self.settings.secret_place.is_none();
        let is_refused = matches!(status, Some(StatusCode::BAD_REQUEST | StatusCode::UNAUTHORIZED));
        if !is_refused || !has_other_place || first.refresh_token.is_some() {
            return first;
        }
        let (status, second) = self.attempt(!is_in_form, refresh_token, deadline).await;
        if second.access.is_ok() || second.refresh_token.is_some() {
            self.is_secret_in_form.store(!is_in_form, Ordering::Relaxed);
            return second;
        }
        // After an outage, it is unknown whether the other place works.
        let is_outage = status.is_none_or(|status| status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS);
        let is_only_refusal = !first.is_refused() && second.is_refused();
        if is_outage || is_only_refusal { second } else { first }
    }

    /// Returns an access token as the value of its header.
    pub(super) fn token(&self, access: &Access) -> Result<Token<HeaderValue>, LoginError> {
        let is_bare = self.settings.header_name().is_ok_and(|name| name != AUTHORIZATION);
        let value = headers::secret(&format!("{}{}", if is_bare { "" } else { "Bearer " }, access.token));
        let mut token =
            Token::new(value.ok_or_else(|| Error::NotSent("the token is invalid".to_owned()))?, access.life);
        token.is_inherited = access.is_inherited;
        Ok(token)
    }

    /// Sends one request. Returns its result, with the status if there is an answer.
    async fn attempt(
        &self,
        is_secret_in_form: bool,
        refresh_token: Option<&str>,
        deadline: Instant,
    ) -> (Option<StatusCode>, Issued) {
        let answer = match self.request(is_secret_in_form, refresh_token, deadline).await {
            Ok(answer) => answer,
            Err(error) => return (None, Issued { access: Err(error.into()), refresh_token: None }),
        };
        let document: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let next = document.get("refresh_token").and_then(Value::as_str).filter(|token| !token.is_empty());
        let access = self.read(answer.status, &document, refresh_token);
        (Some(answer.status), Issued { access, refresh_token: next.map(str::to_owned) })
    }

    async fn request(
        &self,
        is_secret_in_form: bool,
        refresh_token: Option<&str>,
        deadline: Instant,
    ) -> Result<Answer, Error> {
        let form = self
            .form(is_secret_in_form, refresh_token)
            .ok_or_else(|| Error::NotSent("no JWT can be signed".to_owned()))?;
        let mut request = http::Request::new(Full::new(Bytes::from(form)));
        *request.method_mut() = Method::POST;
        *request.uri_mut() = self.uri.clone();
        let headers = request.headers_mut();
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
        if let (Some(secret), false) = (&self.settings.client_secret, is_secret_in_form) {
            // RFC 6749, section 2.3.1: both are encoded like a form first.
            let encoded = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
            headers.extend(
                headers::basic(&encoded(&self.settings.client_id), &encoded(secret)).map(|v| (AUTHORIZATION, v)),
            );
        }
        // A second access token does no harm, but a refresh token may work only once.
        let is_repeatable = refresh_token.is_none();
        self.exchange.send(request, is_repeatable, ANSWER_BYTES, deadline).await
    }

    fn form(&self, is_secret_in_form: bool, refresh_token: Option<&str>) -> Option<String> {
        let Settings { grant, client_id, client_secret, scope, audience, .. } = &self.settings;
        let mut form = Serializer::new(String::new());
        match grant {
            Grant::ClientCredentials => {
                form.append_pair("grant_type", "client_credentials");
                form.extend_pairs(audience.iter().map(|audience| ("audience", audience)));
            }
            Grant::JwtBearer { subject, issuer, .. } => {
                form.append_pair("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer");
                form.append_pair("assertion", &self.assertion(subject, issuer)?);
            }
            Grant::RefreshToken(first) => {
                form.append_pair("grant_type", "refresh_token");
                form.append_pair("refresh_token", refresh_token.unwrap_or(first));
            }
        }
        form.extend_pairs(scope.iter().map(|scope| ("scope", scope)));
        if (is_secret_in_form || client_secret.is_none()) && !client_id.is_empty() {
            form.append_pair("client_id", client_id);
        }
        if is_secret_in_form {
            form.extend_pairs(client_secret.iter().map(|secret| ("client_secret", secret)));
        }
        Some(form.finish())
    }

    fn assertion(&self, subject: &str, issuer: &str) -> Option<String> {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs();
        let mut claims = json!({
            "iss": issuer,
            "sub": subject,
            "aud": self.settings.audience.as_deref().unwrap_or(self.settings.token_url.as_str()),
            "iat": now,
            "exp": now + ASSERTION_LIFE,
            "jti": format!("{:032x}", fastrand::u128(..)),
        });
        // Google reads the scope here instead of in the form.
        if let (Some(scope), Some(claims)) = (&self.settings.scope, claims.as_object_mut()) {
            claims.insert("scope".to_owned(), Value::from(scope.as_str()));
        }
        self.key.as_ref()?.sign(&claims)
    }

    fn read(&self, status: StatusCode, document: &Value, refresh_token: Option<&str>) -> Result<Access, LoginError> {
        let text = |name: &str| document.get(name).and_then(Value::as_str);
        // Slack and GitHub report errors with status 200.
        if !status.is_success() || (text("access_token").is_none() && text("error").is_some()) {
            let code = text("error").filter(|code| self.is_harmless(code, refresh_token)).unwrap_or("no error code");
            let is_refused = refuses_login(status) || text("error").is_some_and(|code| REFUSALS.contains(&code));
            return Err(LoginError { error: Error::NotSent(format!("{status} ({code})")), is_refused });
        }
        let wrong = |reason: &str| LoginError::from(Error::NotSent(reason.to_owned()));
        let is_bound = |kind: &str| BOUND_TYPES.iter().any(|bound| kind.eq_ignore_ascii_case(bound));
        if self.settings.header.is_none() && text("token_type").is_some_and(is_bound) {
            return Err(wrong("the token is not a bearer token"));
        }
        let token = text("access_token").ok_or_else(|| wrong("the answer has no access token"))?.to_owned();
        // Some servers send the number as a string.
        let life = document.get("expires_in").and_then(|life| life.as_u64().or_else(|| life.as_str()?.parse().ok()));
        Ok(Access { token, life: life.map(|life| Duration::from_secs(life.min(LONGEST_LIFE))), is_inherited: false })
    }

    /// Reports whether a text is an error code, such as `invalid_scope`, and not something that repeats a secret.
    fn is_harmless(&self, code: &str, refresh_token: Option<&str>) -> bool {
        let is_code =
            code.len() <= 64 && code.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
        let mut secrets = self.settings.client_secret.as_deref().into_iter().chain(refresh_token);
        is_code && !secrets.any(|secret| code.contains(secret))
    }

    /// Adds the endpoint's host to an error.
    pub(super) fn named(&self, error: LoginError) -> LoginError {
        error.summarized(&format!("no access token from {}", self.uri.host().unwrap_or_default()))
    }
}
