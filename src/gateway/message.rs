//! From a request to the message of a route.

use bytes::Bytes;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderName};
use http::request::Parts;
use trunkline_http::callers::Caller;
use uuid::Uuid;

use crate::message::{Failure, Field, Headers, Kind, Message, Properties, Text, header_names as names};
use crate::route::body::{form, refused};
use crate::route::engine::http::{PATH_PREFIX, QUERY_PREFIX};
use crate::route::plan::door::Door;

/// The longest value of a header, in bytes.
const LONGEST: usize = 4 << 10;

/// Returns the message for a request. Only the headers and query parameters that the route names are copied.
pub(super) fn of_request(
    head: &Parts,
    body: Bytes,
    door: &Door,
    values: Vec<(String, Vec<u8>)>,
    caller: &Caller,
) -> Result<Message, Failure> {
    let mut headers = Headers::new();
    let mut add = |prefix: &str, name: &str, value: &[u8]| {
        let earlier = headers.insert(Text::from([prefix, name].concat()), Field::text(text(name, value)?));
        earlier.map_or(Ok(()), |_| Err(repeated(name)))
    };
    for (name, value) in values {
        add(PATH_PREFIX, &name, &value)?;
    }
    for (name, value) in &head.headers {
        if door.headers.iter().any(|wanted| wanted == name.as_str()) {
            add("", name.as_str(), value.as_bytes())?;
        }
    }
    for [name, value] in form::fields(head.uri.query().unwrap_or_default().as_bytes()) {
        if let Some(name) = door.query.iter().find(|wanted| wanted.as_bytes() == name) {
            add(QUERY_PREFIX, name, &value)?;
        }
    }
    add("", names::CALLER, caller.name.as_bytes())?;
    let properties = Properties {
        content_type: one(head, &CONTENT_TYPE)?,
        content_encoding: one(head, &CONTENT_ENCODING)?,
        delivery_mode: Some(2),
        message_id: Some(Text::from(Uuid::now_v7().to_string())),
        ..Properties::default()
    };
    Ok(Message { headers, properties: properties.into(), body })
}

/// Returns the value of a header that must not come twice.
pub(super) fn one(head: &Parts, name: &HeaderName) -> Result<Option<Text>, Failure> {
    let mut values = head.headers.get_all(name).iter();
    let first = values.next();
    if values.next().is_some() {
        return Err(repeated(name.as_str()));
    }
    first.map(|value| text(name.as_str(), value.as_bytes()).map(Text::from)).transpose()
}

/// Checks the value of a header or a parameter.
fn text<'v>(name: &str, value: &'v [u8]) -> Result<&'v str, Failure> {
    if value.len() > LONGEST {
        return Err(refused(Kind::Limit, format!("the value of `{name}` is longer than {LONGEST} bytes")));
    }
    if value.contains(&0) {
        return Err(refused(Kind::Syntax, format!("the value of `{name}` contains a null character")));
    }
    std::str::from_utf8(value).map_err(|_| refused(Kind::Syntax, format!("the value of `{name}` is not UTF-8")))
}

pub(super) fn repeated(name: &str) -> Failure {
    refused(Kind::Syntax, format!("`{name}` comes more than once"))
}
