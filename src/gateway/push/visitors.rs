//! Anonymous visitors: their start, their cookie, their quota of bytes, and the limit to their own conversation.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use http::header::{AUTHORIZATION, CACHE_CONTROL, CONTENT_ENCODING, COOKIE, HeaderValue, SET_COOKIE};
use http::{HeaderMap, StatusCode};
use serde_json::json;
use trunkline_http::callers::Caller;
use trunkline_http::callers::visitor::{self, Visitor};
use trunkline_http::rate::Rate;
use trunkline_http::server::{self, Peer, Request, Response};

use crate::gateway::answer::{problem, with};
use crate::gateway::entrance::{Refused, within_quota};
use crate::gateway::{Door, Now};
use crate::telemetry::http::Access;

use super::{KEY, StreamDoor};

/// The name of the cookie with the token.
const COOKIE_NAME: &str = "trunkline.visitor";
/// The name under which the quotas count starts. No route has a name with a space.
const STARTS: &str = "visitor starts";
/// The name under which the quotas count bytes.
const BYTES: &str = "visitor bytes";
/// The bytes that a request counts besides its body: about the overhead of two events in the store.
pub(crate) const REQUEST_BYTES: usize = 1024;
const DAY: Duration = Duration::from_secs(24 * 3600);

/// The path that creates the visitors of a caller.
pub(crate) struct Start {
    pub(crate) caller: Arc<str>,
    /// The rate of each address.
    pub(crate) rate: Rate,
    /// The paths of the streams for which a visitor gets a cookie.
    pub(crate) cookie_paths: Vec<String>,
}

impl Start {
    /// Creates a visitor, and stores nothing.
    pub(super) async fn answer(&self, door: &Door, now: &Now, peer: &Peer, access: &mut Access) -> Response {
        access.caller = Some(Arc::clone(&self.caller));
        let callers = &now.settings.callers;
        let tokens = callers.visitor_tokens(&self.caller).filter(|_| callers.may_send_from(&self.caller, peer.address));
        let Some(tokens) = tokens else { return problem(StatusCode::FORBIDDEN, "The caller may not use this path") };
        let sender = format!("{} {}", self.caller, peer.network()).into();
        let quota = door.shared.quotas.take(&sender, STARTS, self.rate).await;
        if let Err(refused) = within_quota(self.rate, quota, access) {
            return *refused;
        }
        match tokens.issue(SystemTime::now()) {
            Ok(visitor) => self.welcome(&visitor, peer),
            Err(error) => {
                access.failed = Some(error.to_string());
                server::problem(StatusCode::INTERNAL_SERVER_ERROR)
            }
        }
    }

    fn welcome(&self, Visitor { id, token, lifetime, .. }: &Visitor, peer: &Peer) -> Response {
        let seconds = lifetime.as_secs();
        let body = json!({ "conversation": id, "token": token, "expires_in": seconds });
        let mut response = with(StatusCode::OK, Some("application/json"), body.to_string());
        let headers = response.headers_mut();
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        let secure = if peer.is_secure { "; Secure" } else { "" };
        for path in self.cookie_paths.iter().map(|path| path.replace(StreamDoor::KEY_SEGMENT, id)) {
            let cookie =
                format!("{COOKIE_NAME}={token}; Path={path}; Max-Age={seconds}; HttpOnly; SameSite=Strict{secure}");
            if let Ok(cookie) = HeaderValue::try_from(cookie) {
                headers.append(SET_COOKIE, cookie);
            }
        }
        response
    }
}

/// Counts the request of a visitor towards the `daily_bytes` of its address. A visitor costs nothing, so the limits of
/// one visitor cannot keep an address from filling a stream.
pub(in crate::gateway) async fn count_bytes(
    door: &Door,
    now: &Now,
    caller: &Caller,
    request: &Request,
    body_bytes: usize,
    access: &mut Access,
) -> Result<(), Refused> {
    let Some(daily_bytes) = caller.visitor().and_then(|_| now.settings.push.daily_bytes.get(&*caller.name)) else {
        return Ok(());
    };
    // A compressed body would count less than it takes in a stream.
    if request.head.headers.contains_key(CONTENT_ENCODING) {
        return Err(Box::new(problem(StatusCode::UNSUPPORTED_MEDIA_TYPE, "A visitor may not send an encoded body")));
    }
    // At the rate of the requests of this size that fit into a day, each request uses up its share of the day.
    let events = u32::try_from(daily_bytes / body_bytes.saturating_add(REQUEST_BYTES)).unwrap_or(u32::MAX);
    if events == 0 {
        return Err(Box::new(problem(StatusCode::PAYLOAD_TOO_LARGE, "The body is larger than the quota of a day")));
    }
    let (rate, sender) = (Rate { events, per: DAY }, format!("{} {}", caller.name, request.peer.network()).into());
    let quota = door.shared.quotas.take(&sender, BYTES, rate).await;
    // The response to an accepted request describes the rate of the visitor.
    quota.retry_after.map_or(Ok(()), |_| within_quota(rate, quota, access))
}

/// Uses the cookie of a visitor as the bearer token of a request without one.
pub(super) fn accept_cookie(headers: &mut HeaderMap) {
    let cookies = headers.get_all(COOKIE).iter().flat_map(|header| header.as_bytes().split(|byte| *byte == b';'));
    let mut pairs = cookies.filter_map(|cookie| str::from_utf8(cookie).ok()?.trim().split_once('='));
    let token = pairs.find(|(name, value)| *name == COOKIE_NAME && visitor::is_token(value));
    if let Some(Ok(bearer)) = token.map(|(_, token)| HeaderValue::try_from(format!("Bearer {token}"))) {
        headers.entry(AUTHORIZATION).or_insert(bearer);
    }
}

/// Whether a visitor names another conversation as `{key}` in the path of a route.
pub(in crate::gateway) fn is_foreign(caller: &Caller, values: &[(String, Vec<u8>)]) -> bool {
    caller.visitor().is_some_and(|id| values.iter().any(|(name, value)| name == KEY && value != id.as_bytes()))
}
