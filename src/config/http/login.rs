//! The logins of the bus at its targets: OAuth 2.0 and sessions.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use trunkline_http::client::{oauth, session};

/// The name for all cookies in `keep`.
const COOKIES: &str = "cookies";

/// An OAuth 2.0 login.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OAuth {
    /// The URL of the token endpoint.
    pub token_url: String,
    /// The grant.
    pub grant: Grant,
    /// The id of the bus.
    pub client_id: String,
    /// The secret of the bus.
    pub client_secret: Option<String>,
    /// The place of the secret in the request for a token. If omitted, the bus tries both.
    pub client_auth: Option<ClientAuth>,
    /// The header in which the target expects the bare token, such as `X-Shopify-Access-Token`. If omitted, the token is
    /// sent as `Authorization: Bearer`.
    pub header: Option<String>,
    /// The first refresh token, for `refresh_token`. The store keeps the tokens that replace it.
    pub refresh_token: Option<String>,
    /// The scope, if the provider needs it.
    pub scope: Option<String>,
    /// The audience, if the provider needs it.
    pub audience: Option<String>,
    /// The private key in PEM form, for `jwt_bearer`.
    pub key: Option<String>,
    /// The subject, for `jwt_bearer`.
    pub subject: Option<String>,
}

/// The grant of an OAuth 2.0 login.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Grant {
    /// The bus shows its id and secret.
    #[default]
    ClientCredentials,
    /// The bus signs a token with its private key (RFC 7523).
    JwtBearer,
    /// The bus shows a refresh token. All instances share the current one through the store.
    RefreshToken,
}

/// The place of the secret in the request for a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ClientAuth {
    /// The header `Authorization`, as in HTTP Basic authentication.
    Basic,
    /// The form in the body.
    Body,
}

/// A session: one request gets cookies and headers that all other requests repeat. Each instance has its own.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Session {
    /// The path of that request, below the URL of the target.
    pub path: String,
    /// Its method. If omitted, it is `POST` with a `body`, and `GET` without one.
    pub method: Option<String>,
    /// Its headers, in addition to those of the target, such as `{ x-csrf-token: fetch }`.
    pub headers: BTreeMap<String, String>,
    /// The members of its body, such as a user and a password. They are sent as JSON, or as a form if `headers` has that
    /// `Content-Type`.
    pub body: BTreeMap<String, String>,
    /// The headers of its answer that all other requests repeat. `cookies` stands for the cookies of all answers.
    pub keep: Vec<String>,
    /// The statuses after which the bus opens a new session, and sends the request once more. After a redirect, it
    /// sends only a repeatable request again.
    pub renew_on: Vec<u16>,
}

impl Default for Session {
    fn default() -> Self {
        let (path, keep) = ("/".to_owned(), vec![COOKIES.to_owned()]);
        Self { path, method: None, headers: BTreeMap::new(), body: BTreeMap::new(), keep, renew_on: vec![401, 403] }
    }
}

impl Session {
    pub(super) fn settings(&self) -> Result<session::Settings, String> {
        // After any other status, the target may have processed the request.
        if let Some(status) = self.renew_on.iter().find(|status| !(300..500).contains(*status)) {
            return Err(format!("`renew_on` has {status}, which is not a status from 300 to 499"));
        }
        let method = self.method.as_deref().unwrap_or(if self.body.is_empty() { "GET" } else { "POST" });
        let mut settings = session::Settings::default();
        settings.method = method.to_uppercase().parse().map_err(|_| format!("`{method}` is not an HTTP method"))?;
        settings.path.clone_from(&self.path);
        settings.headers = self.headers.clone().into_iter().collect();
        if !self.body.is_empty() {
            settings.body = self.write_body(&mut settings.headers).into();
        }
        settings.keeps_cookies = self.keep.iter().any(|name| name == COOKIES);
        settings.kept_headers = self.keep.iter().filter(|name| *name != COOKIES).cloned().collect();
        settings.renew_on.clone_from(&self.renew_on);
        Ok(settings)
    }

    /// Writes the body in the form that the headers name. Adds the default type to them.
    fn write_body(&self, headers: &mut Vec<(String, String)>) -> String {
        match headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type")) {
            Some((_, label)) if label.contains("x-www-form-urlencoded") => {
                return url::form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.body).finish();
            }
            Some(_) => {}
            None => headers.push(("content-type".to_owned(), "application/json".to_owned())),
        }
        serde_json::json!(self.body).to_string()
    }
}

impl OAuth {
    pub(super) fn settings(&self) -> Result<oauth::Settings, String> {
        let grant = match self.grant {
            Grant::RefreshToken => {
                oauth::Grant::RefreshToken(self.refresh_token.clone().ok_or("this grant needs a `refresh_token`")?)
            }
            _ if self.refresh_token.is_some() => return Err("`refresh_token` needs `grant: refresh_token`".to_owned()),
            Grant::ClientCredentials => oauth::Grant::ClientCredentials,
            Grant::JwtBearer => oauth::Grant::JwtBearer {
                key_pem: self.key.clone().ok_or("`jwt_bearer` needs a `key`")?.into_bytes(),
                subject: self.subject.clone().ok_or("`jwt_bearer` needs a `subject`")?,
                issuer: self.client_id.clone(),
            },
        };
        let token_url =
            self.token_url.parse().map_err(|error| format!("`{}` is not a URL: {error}", self.token_url))?;
        Ok(oauth::Settings {
            token_url,
            grant,
            client_id: self.client_id.clone(),
            client_secret: self.client_secret.clone(),
            secret_place: self.client_auth.map(|place| match place {
                ClientAuth::Basic => oauth::SecretPlace::Basic,
                ClientAuth::Body => oauth::SecretPlace::Body,
            }),
            header: self.header.clone(),
            scope: self.scope.clone(),
            audience: self.audience.clone(),
        })
    }
}

hides_secrets!(OAuth, Session);
