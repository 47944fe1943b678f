//! Requests of web pages from other origins (CORS).

use http::header::{
    ACCESS_CONTROL_ALLOW_CREDENTIALS, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS,
    ACCESS_CONTROL_REQUEST_METHOD, HeaderValue, ORIGIN, VARY,
};
use http::request::Parts;
use http::{Method, StatusCode};
use trunkline_http::server::Response;

use crate::message::header_names as names;

use super::answer::empty;

/// Returns the origin of a request if its pages may call routes.
pub(super) fn allowed(head: &Parts, origins: &[String]) -> Option<HeaderValue> {
    let origin = head.headers.get(ORIGIN)?;
    origins.iter().any(|allowed| allowed == "*" || allowed.as_bytes() == origin.as_bytes()).then(|| origin.clone())
}

/// Whether the settings name the origin of a request. A `*` does not count.
pub(super) fn is_listed(head: &Parts, origins: &[String]) -> bool {
    head.headers.get(ORIGIN).is_some_and(|origin| origins.iter().any(|listed| listed.as_bytes() == origin.as_bytes()))
}

/// Allows the page to send and receive cookies.
pub(super) fn allow_cookies(response: &mut Response) {
    response.headers_mut().insert(ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
}

/// Answers the question of a browser whether a page may send a request.
pub(super) fn preflight(head: &Parts, methods: &str) -> Option<Response> {
    if head.method != Method::OPTIONS || !head.headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD) {
        return None;
    }
    let mut response = empty(StatusCode::NO_CONTENT);
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_str(methods).ok()?);
    if let Some(asked) = head.headers.get(ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, asked.clone());
    }
    headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600"));
    Some(response)
}

/// Allows the page to read the response.
pub(super) fn allow(response: &mut Response, origin: HeaderValue) {
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    let readable =
        [names::MESSAGE_ID, names::OUTCOME, "retry-after, ratelimit-limit, ratelimit-remaining, ratelimit-reset"]
            .join(", ");
    if let Ok(readable) = HeaderValue::from_str(&readable) {
        headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, readable);
    }
    headers.append(VARY, HeaderValue::from_static("origin"));
}
