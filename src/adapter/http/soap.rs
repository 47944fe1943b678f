//! The header elements that a target adds to each SOAP request: fixed ones, and the username token of WS-Security.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use sha1::{Digest, Sha1};
use uuid::Uuid;

use crate::format::xml::escaped;

/// The start of the URIs of WS-Security 1.0.
const WSS: &str = "http://docs.oasis-open.org/wss/2004/01/oasis-200401-wss";

/// The header elements of a target.
#[derive(Default)]
pub(crate) struct SoapHeaders {
    /// Well-formed elements.
    pub(crate) fixed: String,
    pub(crate) token: Option<UsernameToken>,
}

/// A login by the UsernameToken Profile 1.0.
pub(crate) struct UsernameToken {
    pub(crate) user: String,
    pub(crate) password: String,
    pub(crate) is_digest: bool,
    pub(crate) has_nonce: bool,
    /// The time after which the receiver must refuse the request.
    pub(crate) expires: Option<Duration>,
}

impl SoapHeaders {
    /// Writes the elements for one request. A receiver refuses a nonce that it has seen, so each attempt needs new ones.
    /// Also returns the digest of the password, which is a secret as well.
    pub(super) fn write(&self) -> (String, Option<String>) {
        let security = self.token.as_ref().map(|token| token.write(Uuid::new_v4().as_bytes(), Timestamp::now()));
        let (security, digest) = security.unwrap_or_default();
        (security + &self.fixed, digest)
    }
}

impl UsernameToken {
    fn write(&self, nonce: &[u8], now: Timestamp) -> (String, Option<String>) {
        let time = |at: Timestamp| at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
        let created = time(now);
        let (kind, password) = match self.is_digest {
            true => (
                "Digest",
                STANDARD.encode(Sha1::digest([nonce, created.as_bytes(), self.password.as_bytes()].concat())),
            ),
            false => ("Text", escaped(&self.password)),
        };
        let mut out = format!(
            "<wsse:Security xmlns:wsse=\"{WSS}-wssecurity-secext-1.0.xsd\" xmlns:wsu=\"{WSS}-wssecurity-utility-1.0.xsd\" soap:mustUnderstand=\"1\">"
        );
        if let Some(expires) = self.expires.and_then(|after| now.checked_add(after).ok()) {
            out += &format!(
                "<wsu:Timestamp><wsu:Created>{created}</wsu:Created><wsu:Expires>{}</wsu:Expires></wsu:Timestamp>",
                time(expires)
            );
        }
        out += &format!(
            "<wsse:UsernameToken><wsse:Username>{}</wsse:Username>\
             <wsse:Password Type=\"{WSS}-username-token-profile-1.0#Password{kind}\">{password}</wsse:Password>",
            escaped(&self.user)
        );
        if self.is_digest || self.has_nonce {
            out += &format!(
                "<wsse:Nonce EncodingType=\"{WSS}-soap-message-security-1.0#Base64Binary\">{}</wsse:Nonce><wsu:Created>{created}</wsu:Created>",
                STANDARD.encode(nonce)
            );
        }
        (out + "</wsse:UsernameToken></wsse:Security>", self.is_digest.then_some(password))
    }
}
