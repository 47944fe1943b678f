//! Repeated requests with `Idempotency-Key`: the caller gets the first response again, and the message is sent once.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use http::StatusCode;
use http::header::HeaderName;
use http::request::Parts;
use http_body_util::BodyExt;
use serde::{Deserialize, Serialize};
use trunkline_http::callers::Caller;
use trunkline_http::server::Response;

use crate::endpoint::store::{Change, Expect, LONGEST_KEY, Name, Store, StoreError, WhenFull};
use crate::message::{Message, Text, header_names as names};
use crate::route::Plan;
use crate::route::engine::http::QUERY_PREFIX;
use crate::route::notation::digest;

use super::answer::{problem, unavailable};

/// The name of the header.
pub(super) const HEADER: &str = "idempotency-key";
/// The time for which a response is kept.
const KEPT: Duration = Duration::from_secs(24 * 60 * 60);
/// The largest response that is kept, in bytes.
const LARGEST: usize = 256 << 10;

/// The headers of a response that are kept. The id of the message is the same anyway.
const HEADERS: [&str; 3] = ["content-type", "content-encoding", names::OUTCOME];

/// A request in the store, in front of the body of its response.
#[derive(Debug, Serialize, Deserialize)]
struct Record {
    /// The [`fingerprint`] of the request.
    request: String,
    /// The status of the response; 0 while the request is running.
    status: u16,
    /// The headers that describe the response and its body.
    headers: Vec<(String, String)>,
}

/// Returns the name under which the store keeps the request, if the caller has sent a key.
pub(super) fn key(head: &Parts, plan: &Plan, caller: &Caller) -> Result<Option<Name>, Box<Response>> {
    let mut values = head.headers.get_all(HEADER).iter();
    let Some(first) = values.next() else { return Ok(None) };
    let text = first.to_str().ok().filter(|text| !text.is_empty() && text.len() <= LONGEST_KEY / 2);
    let Some(text) = text.filter(|_| values.next().is_none()) else {
        return Err(Box::new(problem(StatusCode::BAD_REQUEST, "The header `Idempotency-Key` is not valid")));
    };
    // Each caller has separate keys for each path, so that no request gets the response of another one.
    let key = format!("{}\n{}\n{}\n{text}", plan.name(), caller.name, head.uri.path());
    Ok(Some(Name { space: Text::borrowed("http"), key: Text::from(digest(key.as_bytes())) }))
}

/// Returns the id of the message for a request with a key. It is the same in each repetition, so a route can recognize a
/// message that it has processed although the caller got no response.
pub(super) fn message_id(name: &Name, message: &Message) -> Text {
    let digest = digest(&[name.key.as_bytes(), fingerprint(message).as_bytes()].concat());
    Text::from(digest.get(..32).unwrap_or_default())
}

/// Returns the SHA-256 of the body, followed by that of each query parameter. Headers can differ in a repetition.
fn fingerprint(message: &Message) -> String {
    let query = message.headers.iter().filter(|(name, _)| name.starts_with(QUERY_PREFIX));
    let query = query.map(|(name, value)| digest(format!("{name}={}", value.as_str().unwrap_or_default()).as_bytes()));
    std::iter::once(digest(&message.body)).chain(query).collect()
}

/// Delivers a message unless a request with this key was processed before.
pub(super) async fn once<F: Future<Output = Response>>(
    store: &dyn Store,
    name: Name,
    message: Message,
    timeout: Duration,
    deliver: impl FnOnce(Message) -> F,
) -> Response {
    let request = fingerprint(&message);
    let running = Record { request: request.clone(), status: 0, headers: Vec::new() };
    // If the bus crashes, the key is free again after the timeout of the request.
    match put(store, &name, Expect::Nothing, &running, b"", timeout).await {
        Ok(true) => {}
        Ok(false) => return again(store, &name, &request).await,
        Err(_) => return unavailable(),
    }
    let response = deliver(message).await;
    let (head, body) = response.into_parts();
    // A complete body in memory has no errors.
    let body = body.collect().await.map(|body| body.to_bytes()).unwrap_or_default();
    let keeps = head.status.as_u16() < 500 && head.status != StatusCode::TOO_MANY_REQUESTS && body.len() <= LARGEST;
    let header = |name: &str| Some((name.to_owned(), head.headers.get(name)?.to_str().ok()?.to_owned()));
    let headers = HEADERS.into_iter().filter_map(header).collect();
    let done = Record { status: head.status.as_u16(), headers, ..running };
    // The request has its response. If it cannot be kept, a repetition is a new request.
    let _kept = match keeps {
        true => put(store, &name, Expect::Anything, &done, &body, KEPT).await,
        false => {
            let forget = Change { name, expect: Expect::Anything, to: None };
            store.commit(&[forget], WhenFull::Pass, SystemTime::now()).await
        }
    };
    Response::from_parts(head, http_body_util::Full::new(body))
}

async fn put(
    store: &dyn Store,
    name: &Name,
    expect: Expect,
    record: &Record,
    body: &[u8],
    keep: Duration,
) -> Result<bool, StoreError> {
    let now = SystemTime::now();
    // A record of texts and numbers is always written.
    let mut value = serde_json::to_vec(record).unwrap_or_default();
    value.push(b'\n');
    value.extend_from_slice(body);
    let change = Change { name: name.clone(), expect, to: Some((value.into(), now.checked_add(keep))) };
    store.commit(&[change], WhenFull::Refuse, now).await
}

/// Returns the response to a request that was sent before.
async fn again(store: &dyn Store, name: &Name, request: &str) -> Response {
    let Ok(record) = store.load(name, SystemTime::now()).await else { return unavailable() };
    let known = record.and_then(|record| {
        let end = record.value.iter().position(|byte| *byte == b'\n')?;
        let head: Record = serde_json::from_slice(record.value.get(..end)?).ok()?;
        Some((head, record.value.slice(end + 1..)))
    });
    match known {
        Some((head, _)) if head.request != request => {
            problem(StatusCode::UNPROCESSABLE_ENTITY, "The same `Idempotency-Key` was used for another request")
        }
        Some((Record { status: 0, .. }, _)) | None => {
            problem(StatusCode::CONFLICT, "The first request with this `Idempotency-Key` is still running")
        }
        Some((head, body)) => kept(&head, body),
    }
}

fn kept(head: &Record, body: Bytes) -> Response {
    let mut response = Response::new(http_body_util::Full::new(body));
    *response.status_mut() = StatusCode::from_u16(head.status).unwrap_or(StatusCode::OK);
    for (name, value) in &head.headers {
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), value.parse()) {
            response.headers_mut().insert(name, value);
        }
    }
    response
}
