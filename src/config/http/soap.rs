//! The SOAP header elements of a target.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::adapter::http;
use crate::config::units::Duration;
use crate::format::soap::{self, Version};
use crate::format::xml;
use crate::message::Limits;

/// The header elements for each SOAP request to a target. They come before those of the route.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct TargetSoap {
    /// Elements as XML, such as `<Session xmlns="urn:erp"><id>${env:ERP_SESSION}</id></Session>`. A secret inside an
    /// element is escaped. The prefix `soap` is declared, for `soap:mustUnderstand`.
    pub headers: Vec<String>,
    /// The username token of WS-Security.
    pub username_token: Option<UsernameToken>,
}

/// A login by WS-Security.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct UsernameToken {
    /// The user.
    pub user: String,
    /// The password.
    pub password: String,
    /// Whether the password is sent as `PasswordDigest`, with a nonce and the time. Otherwise it is `PasswordText`.
    pub digest: bool,
    /// Whether `PasswordText` also has a nonce and the time.
    pub nonce: bool,
    /// The lifetime of a request, such as `5m`. If it is set, the header has a `Timestamp`, which WCF requires.
    pub timestamp: Option<Duration>,
}

impl TargetSoap {
    /// Checks the elements. The reason of an error never quotes them, because they hold secrets.
    pub(super) fn headers(&self) -> Result<http::SoapHeaders, String> {
        for (number, element) in (1..).zip(&self.headers) {
            let is_element = xml::root_text(element) == Some(element.trim());
            if !is_element || xml::read_text(&soap::wrap_with(element, "", Version::V11), &Limits::default()).is_err() {
                return Err(format!(
                    "item {number} of `soap.headers` is not one well-formed XML element with declared prefixes"
                ));
            }
        }
        let token = match &self.username_token {
            Some(UsernameToken { user, password, .. })
                if user.is_empty() || [user, password].iter().any(|text| xml::not_char(text).is_some()) =>
            {
                return Err("`soap.username_token` needs a `user`, and allows only the characters of XML".to_owned());
            }
            token => {
                token.clone().map(|UsernameToken { user, password, digest, nonce, timestamp }| http::UsernameToken {
                    user,
                    password,
                    is_digest: digest,
                    has_nonce: nonce,
                    expires: timestamp.map(|lifetime| lifetime.0),
                })
            }
        };
        Ok(http::SoapHeaders { fixed: self.headers.iter().map(|element| element.trim()).collect(), token })
    }
}

hides_secrets!(TargetSoap, UsernameToken);
