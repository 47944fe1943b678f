//! Serves the chat client.

use std::sync::LazyLock;

use http::StatusCode;
use http::header::{CACHE_CONTROL, ETAG, HeaderValue, IF_NONE_MATCH, X_CONTENT_TYPE_OPTIONS};
use http::request::Parts;
use trunkline_http::server::Response;

use crate::gateway::answer::{empty, with};
use crate::route::notation::digest;

const SCRIPT: &str = include_str!("client.js");

static TAG: LazyLock<String> = LazyLock::new(|| format!("\"{:.16}\"", digest(SCRIPT.as_bytes())));

/// Returns the script, unless the browser has this version.
pub(super) fn script(head: &Parts) -> Response {
    let mut response = match is_known(head) {
        true => empty(StatusCode::NOT_MODIFIED),
        false => with(StatusCode::OK, Some("text/javascript; charset=utf-8"), SCRIPT),
    };
    let headers = response.headers_mut();
    headers.extend(HeaderValue::from_str(&TAG).ok().map(|tag| (ETAG, tag)));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("max-age=300"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// Whether the browser has this version. A proxy that compresses the script makes its tag weak.
fn is_known(head: &Parts) -> bool {
    let lists = head.headers.get_all(IF_NONE_MATCH).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|tag| tag.trim().trim_start_matches("W/") == TAG.as_str())
}
