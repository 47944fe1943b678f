//! The settings of a client. Their `Debug` output shows no secrets.

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use url::Url;

use super::{oauth, session};

/// The target of a client, and how to reach it.
#[derive(Clone)]
pub struct Settings {
    /// The URL in front of all request paths, without a query.
    pub url: Url,
    /// Headers for each request, such as an API key. They are treated as secrets.
    pub headers: Vec<(String, String)>,
    /// The client's credentials for the target.
    pub authentication: Option<Authentication>,
    /// The session that all requests share, if the target needs one.
    pub session: Option<session::Settings>,
    /// The only certificate authorities to trust, as PEM. The default is those of the operating system.
    pub ca: Option<Vec<u8>>,
    /// The client's certificate chain and private key, as PEM.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
    /// An HTTP proxy, such as `http://proxy:3128`. `https` targets are reached with `CONNECT`.
    pub proxy: Option<Url>,
    /// Whether the target may have a private address. With a proxy, only addresses in the URL are checked.
    pub private: bool,
    /// The number of concurrent requests. Further ones wait.
    pub in_flight: Option<usize>,
    /// The number of requests in any period of this length. Further ones wait.
    pub rate: Option<(u32, Duration)>,
    /// The size of the largest answer that is accepted.
    pub answer_bytes: usize,
}

/// Credentials for a target, sent in the `Authorization` header.
#[derive(Clone)]
#[expect(clippy::large_enum_variant, reason = "each target has only one")]
pub enum Authentication {
    /// A user with a password.
    Basic {
        /// The user.
        user: String,
        /// The password.
        password: String,
    },
    /// A fixed token.
    Bearer(String),
    /// Tokens of an OAuth 2.0 token endpoint.
    OAuth(oauth::Settings),
}

/// A reason why a client cannot be created. No message shows a secret.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// A URL cannot be used.
    #[error("`{key}` {reason}")]
    Url {
        /// The setting.
        key: &'static str,
        /// The reason.
        reason: String,
    },
    /// The host of a URL is a private address.
    #[error("`{key}` has the private address {address}, which is allowed only with `private: true`")]
    Private {
        /// The setting.
        key: &'static str,
        /// The address.
        address: IpAddr,
    },
    /// A header cannot be sent.
    #[error("header `{name}` {reason}")]
    Header {
        /// The name.
        name: String,
        /// The reason.
        reason: &'static str,
    },
    /// A certificate or the client's private key cannot be used.
    #[error("{0}")]
    Tls(String),
    /// The private key for JWTs cannot be used.
    #[error("the private key for tokens {0}")]
    Key(&'static str),
}

impl Settings {
    /// Creates settings for a public target without authentication and limits, with answers of up to 1 MiB.
    pub fn new(url: Url) -> Self {
        Self {
            url,
            headers: Vec::new(),
            authentication: None,
            session: None,
            ca: None,
            identity: None,
            proxy: None,
            private: false,
            in_flight: None,
            rate: None,
            answer_bytes: 1 << 20,
        }
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Settings")
            .field("host", &self.url.host_str())
            .field("authentication", &self.authentication)
            .field("private", &self.private)
            .finish_non_exhaustive()
    }
}

impl fmt::Debug for Authentication {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Basic { user, .. } => formatter.debug_struct("Basic").field("user", user).finish_non_exhaustive(),
            Self::Bearer(_) => formatter.write_str("Bearer(..)"),
            Self::OAuth(settings) => formatter.debug_tuple("OAuth").field(settings).finish(),
        }
    }
}
