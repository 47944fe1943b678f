//! The callers that may send requests, and the ways to prove that a request comes from one of them.
//!
//! A caller has one or more proofs, and one of them is enough: an API key, a token of an identity provider or
//! of a visitor, a signature, a client certificate or an address.

mod api_key;
mod bearer;
mod certificates;
mod claims;
mod credentials;
mod egress;
mod failed_attempts;
mod fetch;
mod identify;
mod known_caller;
mod provider_url;
pub mod introspection;
pub mod jwt;
pub mod visitor;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use http::HeaderMap;
use serde_json::Value;

use crate::network::Network;
use crate::{server, signature};

pub use api_key::{api_key_digest, new_api_key};
pub use egress::Egress;
pub use identify::Callers;

/// A caller, and the ways in which it can prove its identity.
#[derive(Clone, Default)]
pub struct Settings {
    /// The name, which routes refer to.
    pub name: String,
    /// The SHA-256 digests of its API keys. It has two while one is being replaced.
    pub api_keys: Vec<[u8; 32]>,
    /// The tokens of an identity provider that are verified with its public keys.
    pub jwt: Option<jwt::Settings>,
    /// The tokens that only their identity provider can verify.
    pub introspection: Option<introspection::Settings>,
    /// The tokens of anonymous visitors.
    pub visitor: Option<visitor::Tokens>,
    /// The signature of a webhook.
    pub signature: Option<Signature>,
    /// A DNS name, URI or email address in the client certificate.
    pub certificate: Option<String>,
    /// The networks that the caller sends from. Without another proof, the address is the proof.
    pub from: Vec<Network>,
    /// The roles of the caller.
    pub roles: Vec<String>,
    /// The options for the providers that verify the proofs.
    pub providers: ProviderOptions,
}

/// The options for the providers of a caller. The defaults suit providers that the bus reaches directly.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct ProviderOptions {
    /// The connection for the discovery document and the public keys of an issuer.
    pub keys: Egress,
    /// The connection to the introspection endpoint.
    pub introspection: Egress,
    /// The connection for the certificates of a sender of webhooks.
    pub certificates: Egress,
    /// The `token_type` that the introspection endpoint must report, in any case.
    pub token_type: Option<String>,
}

/// A signature scheme with the keys of one sender.
#[derive(Clone, Debug)]
pub struct Signature {
    /// The scheme.
    pub scheme: signature::Scheme,
    /// The keys. Any of them may fit.
    pub keys: Vec<signature::Key>,
}

/// The parts of a request that can prove an identity.
#[derive(Clone, Copy)]
pub struct Attempt<'a> {
    /// The method, such as `POST`.
    pub method: &'a str,
    /// The URL as the sender sees it.
    pub url: &'a str,
    /// The headers.
    pub headers: &'a HeaderMap,
    /// The other side of the connection.
    pub peer: &'a server::Peer,
    /// The raw body. Signatures are not checked without it.
    pub body: Option<&'a [u8]>,
}

/// An identified caller.
#[derive(Clone, Debug, PartialEq)]
pub struct Caller {
    /// The name in the settings.
    pub name: Arc<str>,
    /// The roles from the settings and from the token.
    pub roles: Vec<String>,
    /// The claims of the token. An empty object without a token.
    pub claims: Value,
    /// The id of a signed delivery, which all of its repetitions share.
    pub delivery_id: Option<String>,
}

impl Caller {
    /// Returns the id of the caller if it is an anonymous visitor.
    pub fn visitor(&self) -> Option<&str> {
        self.claims.get("sub")?.as_str().filter(|_| self.claims.get("iss").is_some_and(|iss| iss == visitor::ISSUER))
    }
}

/// A refusal to accept a request. The reasons are for the log, not for the sender, and have no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denied {
    /// No credential proves an accepted identity (401).
    #[error("the caller is unidentified: {0}")]
    Unidentified(String),
    /// The address has sent too many invalid credentials, and this one is invalid, too (429).
    #[error("too many failed attempts; the next one is allowed in {0:?}")]
    TooMany(Duration),
    /// The identity provider is unavailable, and no other credential proves an accepted identity (503).
    #[error("the caller cannot be identified now: {0}")]
    Unavailable(String),
}

/// A mistake in the settings of a caller.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("caller `{caller}`: {reason}")]
pub struct SettingsError {
    /// The name of the caller.
    pub caller: String,
    /// The mistake.
    pub reason: String,
}

/// A reason why a credential does not prove an identity.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Failure {
    /// The credential is invalid.
    Invalid(String),
    /// The credential is refused, but it is no new guess: it has expired, it was refused before, or the settings are at
    /// fault. It does not count as a failed attempt.
    Excused(String),
    /// The identity provider is unavailable, so the credential may be valid.
    Unavailable(String),
}

impl Failure {
    fn reason(&self) -> &str {
        match self {
            Self::Invalid(reason) | Self::Excused(reason) | Self::Unavailable(reason) => reason,
        }
    }

    /// Replaces the reason.
    fn with_reason(&self, reason: String) -> Self {
        match self {
            Self::Invalid(_) => Self::Invalid(reason),
            Self::Excused(_) => Self::Excused(reason),
            Self::Unavailable(_) => Self::Unavailable(reason),
        }
    }

    /// Adds the name of the caller that the credential would have proved.
    fn of(&self, caller: &str) -> Self {
        self.with_reason(format!("`{caller}`: {}", self.reason()))
    }

    /// Returns the failure that blames the sender least, with the reasons of all.
    fn mildest(failures: &[Self]) -> Option<Self> {
        let mildest = failures.iter().min_by_key(|failure| match failure {
            Self::Unavailable(_) => 0,
            Self::Excused(_) => 1,
            Self::Invalid(_) => 2,
        })?;
        Some(mildest.with_reason(failures.iter().map(Self::reason).collect::<Vec<_>>().join("; ")))
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut settings = formatter.debug_struct("Settings");
        settings.field("name", &self.name).field("roles", &self.roles).finish_non_exhaustive()
    }
}
