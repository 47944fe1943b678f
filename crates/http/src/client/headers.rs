//! Headers that every request of a client has.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{AUTHORIZATION, USER_AGENT};
use http::{HeaderMap, HeaderName, HeaderValue};

use super::error::Error;
use super::settings::{Authentication, Settings, SettingsError};

/// The most headers of a request, without those of the settings.
const MOST: usize = 256;

/// The headers of the settings, with the credentials.
pub(super) struct FixedHeaders(HeaderMap);

impl FixedHeaders {
    pub(super) fn new(settings: &Settings) -> Result<Self, SettingsError> {
        let mut headers = secrets(&settings.headers)?;
        let of_login = match &settings.authentication {
            Some(Authentication::OAuth(oauth)) => Some(oauth.header_name()?),
            other => other.as_ref().map(|_| AUTHORIZATION),
        };
        if let Some(name) = of_login.filter(|name| headers.contains_key(name)) {
            return Err(SettingsError::Header { name: name.to_string(), reason: "conflicts with the authentication" });
        }
        let authorization = match &settings.authentication {
            Some(Authentication::Basic { user, .. }) if user.contains(':') => None,
            Some(Authentication::Basic { user, password }) => basic(user, password),
            Some(Authentication::Bearer(token)) => secret(&format!("Bearer {token}")),
            Some(Authentication::OAuth(_)) | None => return Ok(Self(headers)),
        };
        let wrong = || SettingsError::Header { name: "authorization".to_owned(), reason: "has an invalid value" };
        headers.insert(AUTHORIZATION, authorization.ok_or_else(wrong)?);
        Ok(Self(headers))
    }

    /// Adds the fixed headers to those of a request. They replace headers with the same name.
    pub(super) fn add_to(&self, mut headers: HeaderMap) -> Result<HeaderMap, Error> {
        if headers.len() > MOST {
            return Err(Error::Refused(format!("the request has more than {MOST} headers")));
        }
        if let Some(name) = headers.keys().find(|name| is_reserved(name)) {
            return Err(Error::Refused(format!("the header `{name}` is set by the client itself")));
        }
        headers.extend(self.0.clone());
        if !headers.contains_key(USER_AGENT) {
            headers.insert(USER_AGENT, HeaderValue::from_static(concat!("trunkline/", env!("CARGO_PKG_VERSION"))));
        }
        Ok(headers)
    }
}

/// Converts headers of the settings. No `Debug` output shows their values.
pub(super) fn secrets(written: &[(String, String)]) -> Result<HeaderMap, SettingsError> {
    let mut headers = HeaderMap::new();
    for (text, value) in written {
        let wrong = |reason| SettingsError::Header { name: text.clone(), reason };
        let (name, value) = (name(text)?, secret(value).ok_or_else(|| wrong("has an invalid value"))?);
        headers.try_append(name, value).map_err(|_| wrong("is one too many"))?;
    }
    Ok(headers)
}

/// Parses the name of a header in the settings.
pub(super) fn name(text: &str) -> Result<HeaderName, SettingsError> {
    let wrong = |reason| SettingsError::Header { name: text.to_owned(), reason };
    let name = HeaderName::try_from(text).map_err(|_| wrong("has an invalid name"))?;
    if is_reserved(&name) { Err(wrong("is set by the client itself")) } else { Ok(name) }
}

/// Returns the credentials of a user for `Authorization` or `Proxy-Authorization`.
pub(super) fn basic(user: &str, password: &str) -> Option<HeaderValue> {
    secret(&format!("Basic {}", STANDARD.encode(format!("{user}:{password}"))))
}

/// Returns a value that no `Debug` output shows, or `None` if it has characters that a header cannot have.
pub(super) fn secret(value: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_str(value).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// Reports whether a header belongs to the connection. From outside, it could split a request in two.
fn is_reserved(name: &HeaderName) -> bool {
    matches!(
        name.as_str(),
        "connection"
            | "content-length"
            | "expect"
            | "host"
            | "keep-alive"
            | "proxy-authorization"
            | "proxy-connection"
            | "te"
            | "trailer"
            | "transfer-encoding"
            | "upgrade"
    )
}
