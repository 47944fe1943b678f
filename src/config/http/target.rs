//! Targets: the systems that routes call or send to.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use trunkline_http::client::{self, Authentication};

use crate::adapter::http;
use crate::config::units::Size;
use crate::diagnostic::SourceFile;

use super::Rate;
use super::caller::Signature;
use super::login::{OAuth, Session};
use super::soap::TargetSoap;

/// A system that routes call or send to.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Target {
    /// The URL in front of all paths, such as `https://api.example.com`.
    pub url: String,
    /// The user and password for HTTP Basic authentication.
    pub basic: Option<Basic>,
    /// The token for `Authorization: Bearer`.
    pub bearer: Option<String>,
    /// An OAuth 2.0 login. The bus renews the token before it expires, and once more after status 401.
    pub oauth: Option<OAuth>,
    /// A session with cookies or a CSRF token. It can be combined with the other logins.
    pub session: Option<Session>,
    /// A jq expression that decides whether an answer is a success, like `success` of a step. If it returns `null`, the
    /// status decides.
    pub success: Option<String>,
    /// The statuses after which messages wait for the target and use up no retries, such as `[401]`. Only 4xx and 503
    /// are allowed. A refused login counts as 401.
    pub pause_on: Vec<u16>,
    /// Headers for each request, such as an API key. They replace headers of a route with the same name.
    pub headers: BTreeMap<String, String>,
    /// The header elements for each SOAP request, such as a login.
    pub soap: TargetSoap,
    /// The certificates, if the target needs others than a public web site.
    pub tls: TargetTls,
    /// The URL of an HTTP proxy. The proxy settings of the environment are ignored.
    pub proxy: Option<String>,
    /// Whether the target may be in a private network or on this machine. Otherwise the bus refuses such addresses.
    pub private: bool,
    /// The number of concurrent requests of each instance. If omitted, it is not limited.
    pub in_flight: Option<usize>,
    /// The number of requests per time, for all instances with the same Redis together. If omitted, it is not
    /// limited.
    pub rate: Option<Rate>,
    /// The size of the largest answer.
    pub answer: Size,
    /// The signature of the requests, for webhooks. `standard-webhooks` suits most receivers. Each secret signs if
    /// the scheme allows several signatures.
    pub sign: Option<Signature>,
    /// The texts in these settings that come from `${…}` or from the environment. They are removed from error texts.
    #[serde(skip)]
    pub hidden: Vec<String>,
    /// The file and the bytes of `success`.
    #[serde(skip)]
    pub success_place: Option<(SourceFile, Range<usize>)>,
}

/// User and password.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Basic {
    /// The user.
    pub user: String,
    /// The password.
    pub password: String,
}

/// Certificates for a target: paths of PEM files, relative to the project's folder.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TargetTls {
    /// The authority of the target's certificate. If omitted, the authorities of this machine.
    pub ca: Option<String>,
    /// The certificate of the bus, if the target requires one.
    pub certificate: Option<String>,
    /// The key of that certificate.
    pub key: Option<String>,
}

impl Default for Target {
    fn default() -> Self {
        Self {
            url: String::new(),
            basic: None,
            bearer: None,
            oauth: None,
            session: None,
            success: None,
            pause_on: Vec::new(),
            headers: BTreeMap::new(),
            soap: TargetSoap::default(),
            tls: TargetTls::default(),
            proxy: None,
            private: false,
            in_flight: None,
            rate: None,
            answer: Size(16 << 20),
            sign: None,
            hidden: Vec::new(),
            success_place: None,
        }
    }
}

impl Target {
    /// Creates the connection. It connects with the first request.
    pub fn connect(&self, folder: &Path) -> Result<http::Target, String> {
        if let Some(status) = self.pause_on.iter().find(|status| !matches!(status, 400..500 | 503)) {
            let hint = "after others, the target may have processed the request, so use `errors` and retries for them";
            return Err(format!("`pause_on` has {status}, which is not 503 or a status from 400 to 499; {hint}"));
        }
        let url = |text: &String| text.parse::<url::Url>().map_err(|error| format!("`{text}` is not a URL: {error}"));
        let read = |path: &Option<String>| {
            let read = |path: &String| {
                std::fs::read(folder.join(path)).map_err(|error| format!("the file `{path}` cannot be read: {error}"))
            };
            path.as_ref().map(read).transpose()
        };
        let settings = client::Settings {
            headers: self.headers.iter().map(|(name, value)| (name.clone(), value.clone())).collect(),
            authentication: self.authentication()?,
            session: self.session.as_ref().map(Session::settings).transpose()?,
            ca: read(&self.tls.ca)?,
            identity: read(&self.tls.certificate)?.zip(read(&self.tls.key)?),
            proxy: self.proxy.as_ref().map(url).transpose()?,
            private: self.private,
            in_flight: self.in_flight,
            rate: self.rate.map(|rate| (rate.messages, rate.per.0)),
            answer_bytes: self.answer.0,
            ..client::Settings::new(url(&self.url)?)
        };
        let signature = match &self.sign {
            Some(sign) => {
                let scheme = sign.compile()?;
                let (secret, others) = sign.secrets.split_first().ok_or("`sign` needs a secret")?;
                let key = scheme.key(secret).map_err(|error| error.to_string())?;
                // `check` warns about further secrets that are malformed.
                let others = others.iter().filter_map(|secret| scheme.key(secret).ok());
                let keys = std::iter::once(key).chain(others).collect();
                Some((scheme, keys))
            }
            None => None,
        };
        let password = self.soap.username_token.iter().map(|token| token.password.clone());
        let hidden: Vec<String> = self.hidden.iter().cloned().chain(password).collect();
        let target = http::Target::with_secrets(settings, signature, &hidden).map_err(|error| error.to_string())?;
        Ok(target.with_soap(self.soap.headers()?))
    }

    fn authentication(&self) -> Result<Option<Authentication>, String> {
        match (&self.basic, &self.bearer, &self.oauth) {
            (None, None, None) => Ok(None),
            (Some(Basic { user, password }), None, None) => {
                Ok(Some(Authentication::Basic { user: user.clone(), password: password.clone() }))
            }
            (None, Some(token), None) => Ok(Some(Authentication::Bearer(token.clone()))),
            (None, None, Some(login)) => login.settings().map(|login| Some(Authentication::OAuth(login))),
            _ => Err("`basic`, `bearer` and `oauth` exclude each other".to_owned()),
        }
    }
}

hides_secrets!(Target, Basic);
