//! From the answer of a target to a message.

use std::time::SystemTime;

use http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG, LOCATION, RETRY_AFTER};
use http::{HeaderMap, HeaderName, HeaderValue};
use trunkline_http::client::Answer;

use crate::endpoint::STATUS;
use crate::message::{Field, Headers, Message, Properties, Text, header_names as names};

/// Converts an answer to a message, with its status in the header `status`. The client accepts at most 100 headers.
pub(super) fn message(answer: Answer) -> Message {
    let coding = value(&answer.headers, &CONTENT_ENCODING).filter(|_| !answer.body.is_empty());
    let properties = Properties {
        content_type: value(&answer.headers, &CONTENT_TYPE).map(Text::from),
        content_encoding: coding.as_deref().and_then(standard_coding),
        ..Properties::default()
    };
    let readable = answer.headers.keys().filter(|name| is_readable(name.as_str()));
    let field = |name: &HeaderName| Some((Text::from(name.as_str()), Field::text(value(&answer.headers, name)?)));
    let mut headers: Headers = readable.filter_map(field).collect();
    headers.insert(Text::borrowed(STATUS), Field::I64(answer.status.as_u16().into()));
    Message { headers, properties: properties.into(), body: answer.body }
}

/// Whether a route can read a header. Cookies are secrets, and the other names control the bus.
fn is_readable(name: &str) -> bool {
    match name {
        // The gateway of another bus sends these two.
        names::MESSAGE_ID | names::OUTCOME => true,
        "set-cookie" | "http-status" | "compression" => false,
        _ => !name.starts_with(names::PREFIX),
    }
}

/// Returns the value of a header. The lines of a repeated header are one list (RFC 9110, section 5.3). If the header
/// cannot be a list, its last line counts.
fn value(headers: &HeaderMap, name: &HeaderName) -> Option<String> {
    let mut lines = headers.get_all(name).iter().map(text);
    if name == RETRY_AFTER {
        lines.next_back().as_deref().map(seconds)
    } else if [CONTENT_LENGTH, CONTENT_TYPE, ETAG, LOCATION].contains(name) {
        lines.next_back()
    } else {
        lines.reduce(|list, line| list + ", " + &line)
    }
}

/// Decodes a line as UTF-8, or else as ISO-8859-1.
fn text(line: &HeaderValue) -> String {
    let bytes = line.as_bytes();
    std::str::from_utf8(bytes).map_or_else(|_| bytes.iter().copied().map(char::from).collect(), str::to_owned)
}

/// Returns the standard name of a content coding; `None` if the body is not encoded.
fn standard_coding(coding: &str) -> Option<Text> {
    match coding.to_ascii_lowercase().as_str() {
        "" | "identity" => None,
        "x-gzip" => Some(Text::borrowed("gzip")),
        other => Some(Text::from(other)),
    }
}

/// Converts a `Retry-After` with a date to seconds.
fn seconds(retry_after: &str) -> String {
    let date = jiff::fmt::rfc2822::parse(retry_after).and_then(|date| SystemTime::try_from(date.timestamp()));
    match date {
        Ok(date) => date.duration_since(SystemTime::now()).unwrap_or_default().as_secs().to_string(),
        Err(_) => retry_after.to_owned(),
    }
}
