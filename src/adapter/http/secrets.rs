//! Finds the secrets in the settings of a target.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;
use trunkline_http::client::oauth::Grant;
use trunkline_http::client::{Authentication, Settings, session};
use url::{Url, form_urlencoded};

use crate::redaction::Secrets;

/// Words in the names of headers and fields with credentials.
const CREDENTIALS: [&str; 9] = ["auth", "cookie", "credential", "key", "pass", "pw", "secret", "session", "token"];
/// The length from which a part of a secret is a secret itself, in bytes.
const SHORTEST_PART: usize = 12;

/// Returns the secrets that are no ordinary data: credentials, and the tokens in `hidden` values. The environment also has
/// values such as a stage, a year or a host.
pub(super) fn certain(settings: &Settings, hidden: &[String]) -> Secrets {
    let origin = settings.url.origin().ascii_serialization();
    let parts = hidden.iter().flat_map(|value| value.split('/')).filter(|part| !origin.contains(part));
    let tokens = parts.filter(|part| part.len() >= SHORTEST_PART || part.contains(':'));
    of(settings, &tokens.map(str::to_owned).collect::<Vec<_>>())
        .with(literal(settings, hidden).filter(|it| it.contains(':')))
}

/// Returns all texts that no failure may quote.
pub(super) fn possible(settings: &Settings, hidden: &[String]) -> Secrets {
    of(settings, hidden).with(literal(settings, hidden))
}

/// Returns the segments of the URL that are written in the file, and can be tokens: long ones with a digit.
fn literal(settings: &Settings, hidden: &[String]) -> impl Iterator<Item = String> {
    let segments = settings.url.path().split('/').filter(|segment| !hidden.iter().any(|value| segment.contains(value)));
    let is_token = |segment: &&str| segment.len() >= SHORTEST_PART && segment.contains(|it: char| it.is_ascii_digit());
    segments.filter(is_token).map(decoded)
}

/// Returns the credentials of a target and its `hidden` values, with the parts that a target may repeat separately.
fn of(settings: &Settings, hidden: &[String]) -> Secrets {
    let mut secrets = hidden.to_vec();
    for value in hidden {
        secrets.push(decoded(value));
        // An error page repeats only the path of a URL.
        let url = Url::parse(value).ok().filter(Url::has_host);
        secrets.extend(url.map(|url| decoded(url.path().trim_matches('/'))));
    }
    secrets.extend(settings.session.iter().flat_map(of_login_fields));
    let of_session = settings.session.iter().flat_map(|session| &session.headers);
    // The value `fetch` only asks for a CSRF token.
    for (name, value) in
        settings.headers.iter().chain(of_session.filter(|(_, value)| !value.eq_ignore_ascii_case("fetch")))
    {
        if is_credential(name) {
            secrets.push(value.clone());
            // The credentials follow a scheme, such as `Token`.
            secrets.extend(value.split_once(' ').map(|(_, credentials)| credentials.to_owned()));
        }
    }
    let mut logins = Vec::new();
    match &settings.authentication {
        Some(Authentication::Basic { user, password }) => {
            logins.push(format!("{user}:{password}"));
            secrets.push(password.clone());
            // Stripe and others expect the key as the user, with an empty password or `X`.
            secrets.extend((password.len() <= 1).then(|| user.clone()));
        }
        Some(Authentication::Bearer(token)) => secrets.push(token.clone()),
        Some(Authentication::OAuth(login)) => {
            secrets.extend(login.client_secret.clone());
            if let Grant::RefreshToken(token) = &login.grant {
                secrets.push(token.clone());
            }
        }
        None => {}
    }
    if let Some(proxy) = &settings.proxy
        && let Some(password) = proxy.password()
    {
        logins.push(decoded(&format!("{}:{password}", proxy.username())));
        secrets.push(decoded(password));
    }
    let parts = secrets.iter().flat_map(|secret| secret.split(['/', ':', ';', ',', '=', '&', '@', '"', ' ']));
    Secrets::default().with(&secrets).with(logins).with(parts.filter(|part| part.len() >= SHORTEST_PART))
}

/// Returns the values in the body and the query of a session's login that are named like credentials, or long.
fn of_login_fields(session: &session::Settings) -> Vec<String> {
    let form = |text: &[u8]| form_urlencoded::parse(text).into_owned().collect::<BTreeMap<String, String>>();
    let body = serde_json::from_slice(&session.body).unwrap_or_else(|_| form(&session.body));
    let query = form(session.path.split_once('?').unwrap_or_default().1.as_bytes());
    let fields = body.into_iter().chain(query);
    fields.filter(|(name, value)| is_credential(name) || value.len() >= SHORTEST_PART).map(|(_, value)| value).collect()
}

fn is_credential(name: &str) -> bool {
    CREDENTIALS.iter().any(|word| name.to_ascii_lowercase().contains(word))
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
