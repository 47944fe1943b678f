//! Callers: the ways in which they prove their identity.

use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use trunkline_http::callers::{self, ProviderOptions, introspection, jwt, visitor};
use trunkline_http::signature::{Description, Scheme};

use crate::config::units::Duration;

use super::egress::{ProviderTls, egress};
use super::{Rate, Visitor, claim_path};

/// A caller. It needs one of the proofs `api_keys`, `jwt`, `introspection`, `visitor`, `signature` and `certificate`.
/// With `from` alone, its address is the proof.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Caller {
    /// The SHA-256 digests of API keys, in hexadecimal digits. `trunkline token new` creates a key with its digest. List
    /// two during a rotation. The caller sends the key as `X-API-Key: KEY` or `Authorization: Bearer KEY`.
    pub api_keys: Vec<String>,
    /// JSON Web Tokens of an identity provider.
    pub jwt: Option<Jwt>,
    /// Other tokens of an identity provider, which the bus verifies by asking the provider (RFC 7662).
    pub introspection: Option<Introspection>,
    /// Tokens that the bus gives to anonymous visitors.
    pub visitor: Option<Visitor>,
    /// The signature of webhooks.
    #[serde(deserialize_with = "Signature::read")]
    pub signature: Option<Signature>,
    /// The token with which Meta verifies a path (`hub.verify_token`).
    pub verify_token: Option<String>,
    /// A name in the client certificate, such as `plant-7.example.com`. The listener needs `client_ca`.
    pub certificate: Option<String>,
    /// The networks of the caller, such as `203.0.113.0/24`. Requests from other addresses are not of this caller.
    pub from: Vec<String>,
    /// The roles of the caller. A route can require one of several roles.
    pub roles: Vec<String>,
    /// The number of requests that the caller may send to each route. If omitted, it is not limited. Each visitor
    /// has this rate alone, by default 30 per minute.
    pub rate: Option<Rate>,
}

/// JSON Web Tokens.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Jwt {
    /// The issuer, exactly as in the tokens, such as `https://login.example.com/realms/erp`.
    pub issuer: String,
    /// The audience that the tokens must have.
    pub audience: String,
    /// The accepted algorithms, such as `RS256`.
    pub algorithms: Vec<String>,
    /// The URL of the public keys. If omitted, the discovery document of the issuer has it.
    pub jwks_url: Option<String>,
    /// The path of the claim with the roles, such as `realm_access.roles` or `https://example.com/roles`. Other names
    /// with dots need quotes: `resource_access["shop.web"].roles`.
    pub roles: Option<String>,
    /// The URL of an HTTP proxy for requests to the provider. The proxy settings of the environment are ignored.
    pub proxy: Option<String>,
    /// The authority for connections to the provider, if it is not that of a public web site.
    pub tls: ProviderTls,
}

/// The introspection endpoint of an identity provider.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Introspection {
    /// The URL of the endpoint.
    pub url: String,
    /// The id of the bus at the provider.
    pub client_id: String,
    /// The secret of the bus at the provider.
    pub client_secret: String,
    /// The audience that the tokens must have. If omitted, tokens for any audience are accepted.
    pub audience: Option<String>,
    /// The `token_type` that the provider must report, such as `Bearer`. It keeps out the refresh tokens of a provider
    /// that reports no type for them.
    pub token_type: Option<String>,
    /// The path of the member with the roles, such as `scope`. The notation is the same as in `jwt`.
    pub roles: Option<String>,
    /// The URL of an HTTP proxy for requests to the provider. The proxy settings of the environment are ignored.
    pub proxy: Option<String>,
    /// The authority for connections to the provider, if it is not that of a public web site.
    pub tls: ProviderTls,
}

/// A signature over the raw body. A `scheme` describes known senders. For any other sender, describe the signature with
/// `header`, `form` and `signed`.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Signature {
    /// The scheme of a known sender: `github`, `hubspot`, `mailgun`, `meta`, `paypal`, `sendgrid`, `shopify`, `slack`,
    /// `standard-webhooks`, `stripe`, `svix`, `telegram`, `twilio`, `woocommerce` or `zendesk`.
    pub scheme: Option<String>,
    /// The secrets, or the public keys of the sender. List two during a rotation. For PayPal, it is the id of the
    /// webhook.
    pub secrets: Vec<String>,
    /// The header with the signature, such as `X-Acme-Signature`.
    pub header: Option<String>,
    /// The separator, if the header is a list, such as `,`.
    pub items: Option<String>,
    /// The form of a signature, such as `v1={hex}` or `{base64}`.
    pub form: Option<String>,
    /// The time of the signature: the name of a header, or an item of the list such as `t={}`.
    pub timestamp: Option<String>,
    /// The unit of the time: `s`, `ms` or `iso`.
    pub unit: String,
    /// The largest difference between the time and the clock, also with `scheme`. If omitted, it is 5 minutes, or 24
    /// hours and 5 minutes for SendGrid.
    #[serde(rename = "tolerance")]
    written_tolerance: Option<Duration>,
    /// The written tolerance, or 5 minutes.
    #[serde(skip)]
    pub tolerance: Duration,
    /// The signed text, such as `{timestamp}.{body}`. It can have `{timestamp}`, `{id}`, `{method}`, `{url}` and `{body}`.
    pub signed: String,
    /// The header with the id of the delivery. It becomes the `message_id`.
    pub id: Option<String>,
    /// The algorithm: `hmac-sha256`, `hmac-sha1`, `hmac-sha512`, `ed25519` or `ecdsa-p256`.
    pub algorithm: String,
    /// The URL of an HTTP proxy for the download of PayPal's certificates. The proxy settings of the environment are ignored.
    pub proxy: Option<String>,
    /// The authority for the download of PayPal's certificates, if it is not that of a public web site.
    pub tls: ProviderTls,
}

impl Default for Signature {
    fn default() -> Self {
        let Description { unit, tolerance, signed, algorithm, .. } = Description::new("", "");
        Self {
            scheme: None,
            secrets: Vec::new(),
            header: None,
            items: None,
            form: None,
            timestamp: None,
            unit: unit.to_owned(),
            written_tolerance: None,
            tolerance: Duration(tolerance),
            signed: signed.to_owned(),
            id: None,
            algorithm: algorithm.to_owned(),
            proxy: None,
            tls: ProviderTls::default(),
        }
    }
}

impl Signature {
    /// Returns the scheme.
    pub(super) fn compile(&self) -> Result<Scheme, String> {
        let scheme = match (&self.scheme, &self.header, &self.form) {
            (Some(name), None, None) => Scheme::known(name),
            (None, Some(header), Some(form)) => Description {
                items: self.items.as_deref(),
                timestamp: self.timestamp.as_deref(),
                unit: &self.unit,
                signed: &self.signed,
                id: self.id.as_deref(),
                algorithm: &self.algorithm,
                ..Description::new(header, form)
            }
            .compile(),
            _ => return Err("a signature needs either `scheme`, or both `header` and `form`".to_owned()),
        };
        let scheme = scheme.map_err(|error| error.to_string())?;
        // A known scheme has a default of its own.
        let is_chosen = self.written_tolerance.is_some() || self.scheme.is_none();
        Ok(if is_chosen { scheme.with_tolerance(self.tolerance.0) } else { scheme })
    }

    /// Reads the signature of a caller, and applies its tolerance.
    fn read<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Self>, D::Error> {
        let written = Option::<Self>::deserialize(deserializer)?;
        Ok(written.map(|it| Self { tolerance: it.written_tolerance.unwrap_or(it.tolerance), ..it }))
    }
}

fn url(text: &str) -> Result<url::Url, String> {
    text.parse().map_err(|error| format!("`{text}` is not a URL: {error}"))
}

impl Caller {
    /// Returns the rate that applies.
    pub(crate) fn effective_rate(&self) -> Option<Rate> {
        self.rate.or(self.visitor.as_ref().map(|_| Visitor::RATE))
    }

    /// Returns the proofs of the caller's identity. The paths of files are relative to the working directory.
    pub fn identity(&self, name: &str) -> Result<callers::Settings, String> {
        self.identity_in(name, Path::new("."))
    }

    /// Returns the proofs of the caller's identity, with the files of a project's folder.
    pub(super) fn identity_in(&self, name: &str, folder: &Path) -> Result<callers::Settings, String> {
        let jwt = |jwt: &Jwt| {
            let algorithm = |name: &String| name.parse().map_err(|_| format!("`{name}` is not an algorithm"));
            Ok::<_, String>(jwt::Settings {
                issuer: jwt.issuer.clone(),
                audience: jwt.audience.clone(),
                algorithms: jwt.algorithms.iter().map(algorithm).collect::<Result<_, _>>()?,
                jwks_url: jwt.jwks_url.as_deref().map(url).transpose()?,
                leeway: jwt::LEEWAY,
                roles: jwt.roles.as_deref().map(claim_path::members),
            })
        };
        let introspection = |endpoint: &Introspection| {
            Ok::<_, String>(introspection::Settings {
                url: url(&endpoint.url)?,
                client_id: endpoint.client_id.clone(),
                client_secret: endpoint.client_secret.clone(),
                audience: endpoint.audience.clone(),
                roles: endpoint.roles.as_deref().map(claim_path::members),
            })
        };
        let signature = |signature: &Signature| {
            let scheme = signature.compile()?;
            let keys = signature.secrets.iter().map(|secret| scheme.key(secret)).collect::<Result<Vec<_>, _>>();
            Ok::<_, String>(callers::Signature { keys: keys.map_err(|error| error.to_string())?, scheme })
        };
        let tokens = |visitor: &Visitor| visitor::Tokens::new(name, &visitor.secrets, visitor.keep.0);
        let network = |text: &String| text.parse().map_err(|error| format!("`{text}`: {error}"));
        Ok(callers::Settings {
            name: name.to_owned(),
            api_keys: self.api_keys.iter().map(|digest| read_digest(digest)).collect::<Result<_, _>>()?,
            jwt: self.jwt.as_ref().map(jwt).transpose()?,
            introspection: self.introspection.as_ref().map(introspection).transpose()?,
            visitor: self.visitor.as_ref().map(tokens).transpose()?,
            signature: self.signature.as_ref().map(signature).transpose()?,
            certificate: self.certificate.clone(),
            from: self.from.iter().map(network).collect::<Result<_, String>>()?,
            roles: self.roles.clone(),
            providers: self.providers(folder)?,
        })
    }

    fn providers(&self, folder: &Path) -> Result<ProviderOptions, String> {
        let mut options = ProviderOptions::default();
        if let Some(Jwt { proxy, tls, .. }) = &self.jwt {
            options.keys = egress(proxy.as_deref(), tls, folder)?;
        }
        if let Some(Introspection { proxy, tls, token_type, .. }) = &self.introspection {
            options.introspection = egress(proxy.as_deref(), tls, folder)?;
            options.token_type.clone_from(token_type);
        }
        if let Some(Signature { proxy, tls, .. }) = &self.signature {
            options.certificates = egress(proxy.as_deref(), tls, folder)?;
        }
        Ok(options)
    }
}

/// Reads a SHA-256 digest in hexadecimal digits.
fn read_digest(text: &str) -> Result<[u8; 32], String> {
    hex::FromHex::from_hex(text.trim()).map_err(|_| {
        "an API key is given by its SHA-256 digest, 64 hexadecimal digits; `trunkline token new` creates both"
            .to_owned()
    })
}

hides_secrets!(Caller, Jwt, Introspection, Signature);
