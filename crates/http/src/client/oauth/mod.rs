//! OAuth 2.0: tokens for targets that require them.

mod assertion;
mod endpoint;
mod rotation;
mod vault;

use std::fmt;
use std::sync::Arc;

use http::header::AUTHORIZATION;
use http::{HeaderName, HeaderValue};
use url::Url;

use super::exchange::Exchange;
use super::headers;
use super::sender::{Call, Prepared};
use super::settings::SettingsError;
use super::tokens::{Source, Tokens};

use endpoint::Endpoint;
use rotation::Rotation;
pub use vault::Vault;

/// A client of a token endpoint.
#[derive(Clone)]
pub struct Settings {
    /// The token endpoint. It must use `https` unless private addresses are allowed.
    pub token_url: Url,
    /// The way to prove the identity.
    pub grant: Grant,
    /// The client's id.
    pub client_id: String,
    /// The client's secret.
    pub client_secret: Option<String>,
    /// The place of the secret. Without it, the client tries the other place if the endpoint refuses one.
    pub secret_place: Option<SecretPlace>,
    /// The header in which the target expects the bare token. The default is `Authorization: Bearer`.
    pub header: Option<String>,
    /// The scopes of the tokens, separated by spaces.
    pub scope: Option<String>,
    /// The audience: a parameter for [`Grant::ClientCredentials`], the claim `aud` for [`Grant::JwtBearer`]. The
    /// default of the claim is the token URL.
    pub audience: Option<String>,
}

/// The place of the client's secret in a request for a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SecretPlace {
    /// The header `Authorization`.
    Basic,
    /// The form in the body.
    Body,
}

/// A way to prove the client's identity to the token endpoint.
#[derive(Clone)]
pub enum Grant {
    /// The client's id and secret (RFC 6749, section 4.4).
    ClientCredentials,
    /// A signed JWT (RFC 7523). An RSA key signs with RS256, a P-256 key with ES256.
    JwtBearer {
        /// The private key, as PEM.
        key_pem: Vec<u8>,
        /// The claim `sub`.
        subject: String,
        /// The claim `iss`.
        issuer: String,
    },
    /// A refresh token (RFC 6749, section 6). The [`Vault`] of the client keeps the tokens that replace it.
    RefreshToken(String),
}

impl Settings {
    /// Returns the header for the token.
    pub(super) fn header_name(&self) -> Result<HeaderName, SettingsError> {
        self.header.as_deref().map_or(Ok(AUTHORIZATION), headers::name)
    }
}

/// The access tokens of a client. They are requested through the connections of the client.
pub(super) struct Login {
    pub(super) tokens: Tokens<HeaderValue>,
    header: HeaderName,
    rotation: Option<Arc<Rotation>>,
}

impl Login {
    pub(super) fn new(settings: Settings, private: bool, exchange: Exchange) -> Result<Self, SettingsError> {
        let (header, rotation) = (settings.header_name()?, Rotation::of(&settings).map(Arc::new));
        let shared = (Arc::new(Endpoint::new(settings, private, exchange)?), rotation.clone());
        let source: Source<HeaderValue> = Arc::new(move || {
            let (endpoint, rotation) = shared.clone();
            Box::pin(async move {
                let access = match rotation {
                    Some(rotation) => rotation.next(&endpoint).await,
                    None => endpoint.issue(None).await.access,
                };
                access.and_then(|access| endpoint.token(&access)).map(Arc::new).map_err(|error| endpoint.named(error))
            })
        });
        Ok(Self { tokens: Tokens::new(source), header, rotation })
    }

    pub(super) fn use_vault(&self, vault: &Arc<dyn Vault>) {
        self.rotation.iter().for_each(|rotation| rotation.use_vault(vault));
    }

    /// Whether other clients can renew this login, too.
    pub(super) fn is_shared(&self) -> bool {
        self.rotation.is_some()
    }

    /// Whether the login needs a vault and has none.
    pub(super) fn lacks_vault(&self) -> bool {
        self.rotation.as_ref().is_some_and(|rotation| !rotation.has_vault())
    }

    /// Adds a token to a request.
    pub(super) fn authorized(&self, mut request: Prepared, token: &HeaderValue, call: &mut Call) -> Prepared {
        call.tokens.push(String::from_utf8_lossy(token.as_bytes()).trim_start_matches("Bearer ").to_owned());
        request.headers_mut().insert(&self.header, token.clone());
        request
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Settings")
            .field("token_host", &self.token_url.host_str())
            .field("grant", &self.grant)
            .field("client_id", &self.client_id)
            .field("scope", &self.scope)
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for Grant {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ClientCredentials => formatter.write_str("ClientCredentials"),
            Self::RefreshToken(_) => formatter.write_str("RefreshToken(..)"),
            Self::JwtBearer { subject, issuer, .. } => {
                let mut grant = formatter.debug_struct("JwtBearer");
                grant.field("subject", subject).field("issuer", issuer).finish_non_exhaustive()
            }
        }
    }
}
