//! Responses: replies of routes, and problem documents.

use bytes::Bytes;
use http::StatusCode;
use http::header::{CONNECTION, CONTENT_ENCODING, CONTENT_TYPE, HeaderValue, RETRY_AFTER, VARY};
use http_body_util::Full;
use trunkline_http::server::Response;

use crate::endpoint::settings::FixedResponse;
use crate::format::json;
use crate::message::{Failure, Field, Kind, Message, Text, Value, header_names as names};
use crate::route::recovery::problem::{MEDIA_TYPE, Problem};
use crate::route::state::http_reply;
use crate::runtime::InletError;

use super::coding;
use super::delivery::Undelivered;

/// The pause that status 503 asks for.
const RETRY_SECONDS: u64 = 5;

/// Returns a response without a body.
pub(super) fn empty(status: StatusCode) -> Response {
    with(status, None, Bytes::new())
}

pub(super) fn with(status: StatusCode, content_type: Option<&str>, body: impl Into<Bytes>) -> Response {
    let mut response = http::Response::new(Full::new(body.into()));
    *response.status_mut() = status;
    if let Some(value) = content_type.and_then(|value| HeaderValue::from_str(value).ok()) {
        response.headers_mut().insert(CONTENT_TYPE, value);
    }
    response
}

/// Returns a problem document (RFC 9457) without a type of its own.
pub(super) fn problem(status: StatusCode, detail: &str) -> Response {
    let member = |name: &'static str, value: Value| (Text::borrowed(name), value);
    let document: Value = [
        member("type", Value::from("about:blank")),
        member("title", Value::from(status.canonical_reason().unwrap_or("Error"))),
        member("status", i64::from(status.as_u16()).into()),
        member("detail", Value::from(detail)),
    ]
    .into_iter()
    .collect();
    with(status, Some(MEDIA_TYPE), json::compact(&document))
}

/// Returns the response to a message that the gateway does not accept.
pub(super) fn of_failure(failure: &Failure, message_id: Option<&Text>) -> Response {
    if failure.kind == Kind::Permission {
        return problem(StatusCode::FORBIDDEN, "The caller may not send this document");
    }
    let problem = Problem::new(failure);
    let status = StatusCode::from_u16(problem.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    with(status, Some(MEDIA_TYPE), json::compact(&problem.document(message_id)))
}

/// Returns the response to an accepted message.
pub(super) fn accepted(message_id: Option<&Text>) -> Response {
    let id = message_id.map(|id| (Text::borrowed("message_id"), Value::from(id.clone())));
    with(StatusCode::ACCEPTED, Some("application/json"), json::compact(&id.into_iter().collect()))
}

/// Returns the response that a route defines for accepted messages.
pub(super) fn fixed(response: &FixedResponse) -> Response {
    let default = if response.body.is_empty() { None } else { Some("text/plain; charset=utf-8") };
    with(StatusCode::OK, response.content_type.as_deref().or(default), response.body.clone())
}

/// Returns the response while the broker, the store or an identity provider is unavailable.
pub(super) fn unavailable() -> Response {
    retry_later("The service is temporarily unavailable")
}

fn retry_later(detail: &str) -> Response {
    let mut response = problem(StatusCode::SERVICE_UNAVAILABLE, detail);
    response.headers_mut().insert(RETRY_AFTER, RETRY_SECONDS.into());
    response
}

/// Returns the response of a route at its limit. It ends the connection, which other routes may need.
pub(super) fn busy() -> Response {
    let mut response = retry_later("Too many requests are waiting");
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

/// Returns the response for a request without a result.
pub(super) fn undelivered(reason: &Undelivered) -> Response {
    match reason {
        Undelivered::Inlet(error) => of_inlet(error),
        Undelivered::Store(_) => unavailable(),
        Undelivered::NoStore => problem(
            StatusCode::BAD_REQUEST,
            "The header `Idempotency-Key` is not supported, because the bus has no store",
        ),
        Undelivered::OtherRequest => {
            problem(StatusCode::UNPROCESSABLE_ENTITY, "The same `Idempotency-Key` was used for another request")
        }
    }
}

/// Returns the response for a request that the broker has not accepted, or that has no reply.
fn of_inlet(error: &InletError) -> Response {
    match error {
        InletError::Unavailable(_) => unavailable(),
        InletError::Busy => busy(),
        InletError::Invalid(_) => problem(StatusCode::PAYLOAD_TOO_LARGE, "The headers of the message are too large"),
        InletError::NoReply(_) => {
            problem(StatusCode::GATEWAY_TIMEOUT, "There was no reply in time. The request may have been processed")
        }
    }
}

/// Converts the reply of a route.
pub(super) fn replied(reply: &Message) -> Response {
    let status = StatusCode::from_u16(http_reply::status(reply)).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = with(status, reply.properties.content_type.as_deref(), reply.body.clone());
    let headers = response.headers_mut();
    if let Some(coding) = coding::of(reply) {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static(coding));
        headers.insert(VARY, HeaderValue::from_static("accept-encoding"));
    }
    if let Some(outcome) = reply.headers.get(names::OUTCOME).and_then(Field::as_str).and_then(|text| text.parse().ok())
    {
        headers.insert(names::OUTCOME, outcome);
    }
    if http_reply::is_running(reply) {
        headers.insert(RETRY_AFTER, 1_u64.into());
    } else if status == StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(RETRY_AFTER, RETRY_SECONDS.into());
    }
    response
}
