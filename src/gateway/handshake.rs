//! Handshakes of webhook senders, which want a proof that the path is theirs. They never reach the route.

use http::StatusCode;
use http::request::Parts;
use trunkline_http::server::Response;

use crate::endpoint::settings::FixedResponse;

use super::Now;
use super::answer::{fixed, problem};
use super::table::{Found, Table};

/// The longest challenge, in bytes.
const LONGEST: usize = 1 << 10;

/// Answers `{"type":"url_verification","challenge":…}` of Slack, which is signed like any other request.
pub(super) fn challenge(body: &[u8]) -> Option<Response> {
    if body.len() > 4 * LONGEST || !body.starts_with(b"{") {
        return None;
    }
    let document: serde_json::Value = serde_json::from_slice(body).ok()?;
    if document.get("type")?.as_str()? != "url_verification" {
        return None;
    }
    let challenge = document.get("challenge")?.as_str()?;
    Some(text(challenge))
}

/// Answers `GET ?hub.mode=subscribe&hub.challenge=…&hub.verify_token=…` of Meta on a path with signed webhooks.
pub(super) fn subscribe(head: &Parts, now: &Now, table: Option<&Table>, path: &str) -> Option<Response> {
    if head.method != http::Method::GET {
        return None;
    }
    let query: std::collections::BTreeMap<_, _> =
        url::form_urlencoded::parse(head.uri.query()?.as_bytes()).into_owned().collect();
    let (challenge, token) = (query.get("hub.challenge")?, query.get("hub.verify_token")?);
    let Found::Route { door, .. } = table?.find(&http::Method::POST, path) else { return None };
    let accepted = door.callers.as_ref()?;
    let is_known =
        accepted.iter().filter_map(|name| now.settings.verify_tokens.get(&**name)).any(|known| known == token);
    Some(if is_known { text(challenge) } else { problem(StatusCode::FORBIDDEN, "The verify token is wrong") })
}

fn text(challenge: &str) -> Response {
    let body: String = challenge.chars().take(LONGEST).collect();
    fixed(&FixedResponse { body, content_type: None })
}
