//! Turns a message into its document: decompresses the body, decodes the text, and parses the document. The limits
//! apply at each stage.

mod document;
pub(crate) mod form;
mod labels;
mod lines;
mod multipart;
mod relabel;
pub(crate) mod soap;
pub(crate) mod table;

use std::borrow::Cow;

use bytes::Bytes;

use crate::contract::{Contract, Format};
use crate::format::{Charset, InflateError, inflate, json};
use crate::message::{Failure, Kind, Limits, Message, Stage, Value, Violation, Violations};
use crate::redaction::plain_body;

use labels::{Encoding, check_format, is_compressed};

pub(crate) use document::Document;
pub(crate) use labels::{charset_of, content_encoding, media_type, names_format};
pub(crate) use relabel::{relabel, remove_descriptions};

/// The content type of a text that a route writes.
pub(crate) const PLAIN_TEXT: &str = "text/plain; charset=utf-8";
/// The factor by which a compressed body may expand. It is limited because only the compressed size counts in flight.
const EXPANSION: usize = 100;
/// The size in bytes to which every compressed body may expand.
const SMALL: usize = 64 << 10;

/// Refuses a body that is larger than the limits allow.
pub(crate) fn check_size(body: &Bytes, limits: &Limits, stage: Stage) -> Result<(), Failure> {
    if body.len() <= limits.body_bytes {
        return Ok(());
    }
    let reason = format!("the body has {} bytes; at most {} are allowed", body.len(), limits.body_bytes);
    Err(Failure { stage, ..Failure::permanent(Kind::Limit, reason) })
}

/// Reads the body of an answer that can be an error page.
pub(crate) fn document_or_text(answer: &Message, limits: &Limits) -> Value {
    let as_text =
        |_| Value::from(&*String::from_utf8_lossy(&plain_body(answer, limits.body_bytes).unwrap_or_default()));
    read(answer, None, limits, Stage::Process).unwrap_or_else(as_text)
}

/// Reads the body of a message by a contract. Without one it must be JSON, because XML needs a contract.
pub(crate) fn read(
    message: &Message,
    contract: Option<&Contract>,
    limits: &Limits,
    stage: Stage,
) -> Result<Value, Failure> {
    check_size(&message.body, limits, stage)?;
    let unreadable = |reason| Failure { stage, ..Failure::permanent(Kind::ContentType, reason) };
    check_format(message, contract).map_err(unreadable)?;
    let (bytes, charset) = plain(message, limits, stage)?;
    let invalid = |violation: Violation| match contract {
        Some(contract) => Violations::from(violation).of_contract(contract.reference()),
        None => violation.into(),
    };
    let format = contract.map_or(Format::Json, Contract::format);
    let content_type = message.properties.content_type.as_deref().filter(|_| format == Format::Json);
    let document = match content_type.and_then(|label| read_notation(label, &bytes, charset, limits)) {
        Some(read) => read.map_err(invalid).and_then(|document| {
            contract.map_or(Ok(()), |contract| contract.validate(&document, limits)).map(|()| document)
        }),
        None => format.decode(&bytes, charset, limits).map_err(invalid).and_then(|text| match contract {
            Some(contract) => contract.read_text(&text, limits),
            None => json::read_text(&text, limits).map_err(invalid),
        }),
    };
    document.map_err(|violations| failure(violations, stage))
}

/// Reads a body whose content type names a notation of JSON values: NDJSON or a multipart form.
fn read_notation(
    content_type: &str,
    bytes: &[u8],
    charset: Option<Charset>,
    limits: &Limits,
) -> Option<Result<Value, Violation>> {
    if lines::is_named_by(content_type) {
        return Some(Format::Json.decode(bytes, charset, limits).and_then(|text| lines::read(&text, limits)));
    }
    multipart::is_named_by(content_type).then(|| multipart::read(content_type, bytes, limits))
}

/// Whether a content type names NDJSON or a multipart form.
pub(crate) fn names_notation(content_type: &str) -> bool {
    lines::is_named_by(content_type) || multipart::is_named_by(content_type)
}

/// Returns the body for a document that is a string.
pub(crate) fn text(document: &Value) -> Result<Bytes, Failure> {
    let refused =
        || Failure::permanent(Kind::Mapping, format!("a text body needs a string, not {}", document.type_name()));
    document.as_str().map(|text| Bytes::copy_from_slice(text.as_bytes())).ok_or_else(refused)
}

/// Returns the name that HTTP has for the compression of a body. AMQP clients have several others.
pub(crate) fn http_coding(message: &Message) -> Option<&'static str> {
    is_compressed(message).then(|| if message.body.starts_with(b"\x1f\x8b") { "gzip" } else { "deflate" })
}

/// Returns a body without its compression, for a receiver that gets no labels.
pub(crate) fn uncompressed(message: &Message, limits: &Limits) -> Result<Bytes, Failure> {
    if is_compressed(message) {
        return Ok(plain(message, limits, Stage::Process)?.0.into_owned().into());
    }
    Ok(message.body.clone())
}

/// Returns a body without its compression, and the charset that its labels name.
fn plain<'m>(message: &'m Message, limits: &Limits, stage: Stage) -> Result<(Cow<'m, [u8]>, Option<Charset>), Failure> {
    let unreadable = |reason| Failure { stage, ..Failure::permanent(Kind::ContentType, reason) };
    let encoding = Encoding::of(message).map_err(unreadable)?;
    let bytes = if encoding.is_compressed { expand(&message.body, limits, stage)? } else { (&*message.body).into() };
    Ok((bytes, encoding.charset))
}

fn expand(body: &Bytes, limits: &Limits, stage: Stage) -> Result<Cow<'static, [u8]>, Failure> {
    let most = most_expanded(body.len()).min(limits.body_bytes);
    inflate(body, most).map(Cow::Owned).map_err(|error| {
        let kind = match error {
            InflateError::TooLarge(_) => Kind::Limit,
            InflateError::Corrupt => Kind::Syntax,
        };
        Failure { stage, ..Failure::permanent(kind, error.to_string()) }
    })
}

fn most_expanded(bytes: usize) -> usize {
    bytes.saturating_mul(EXPANSION).max(SMALL)
}

/// Returns the bytes that a message counts for while it is in flight in a route that reads bodies. A compressed body
/// counts for the most that it may expand to.
pub(crate) fn weight(message: &Message) -> usize {
    let bytes = message.body.len();
    if is_compressed(message) { most_expanded(bytes) } else { bytes }
}

/// Returns the failure of a message that is refused on arrival.
pub(crate) fn refused(kind: Kind, reason: String) -> Failure {
    Failure { stage: Stage::Receive, ..Failure::permanent(kind, reason) }
}

/// Returns the type of failure for the first broken rule.
fn kind_of(violations: &Violations) -> Kind {
    let rule = violations.iter().next().map(|first| first.rule.as_str()).unwrap_or_default();
    match rule.split('-').next().unwrap_or_default() {
        "limit" => Kind::Limit,
        "json" | "xml" | "csv" | "multipart" => Kind::Syntax,
        "convert" => Kind::Conversion,
        "internal" => Kind::Internal,
        _ => Kind::Contract,
    }
}

/// Converts violations into a failure.
pub(crate) fn failure(violations: Violations, stage: Stage) -> Failure {
    let contract = violations.iter().next().and_then(|first| first.contract.clone());
    let failure = Failure::of_violations(stage, kind_of(&violations), violations);
    match contract {
        Some(contract) => Failure { reason: format!("not valid under {contract}: {}", failure.reason), ..failure },
        None => failure,
    }
}
