//! Checks of a message before it is published: its media type, the contract of the route, and the condition for callers.

use crate::format::Format;
use crate::message::{Failure, Kind, Message, Stage, Value};
use crate::route::body::{check_size, form, http_coding, media_type, names_notation, refused};
use crate::route::engine::variables;
use crate::route::{Plan, names_format, read};
use crate::transform::Variables;

/// Checks the message of a caller. `caller` is the value of `$caller`.
pub(super) fn check(plan: &Plan, message: &mut Message, caller: Value) -> Result<(), Failure> {
    let allow = plan.door().and_then(|door| door.allow.as_ref());
    let needs_document = plan.accepts().is_some() || allow.is_some_and(|allow| allow.reads_document());
    let document = if needs_document { document(plan, message)? } else { Value::Null };
    let Some(allow) = allow else { return Ok(()) };
    let [headers, properties] = [variables::headers(&message.headers), variables::properties(&message.properties)];
    let known: Variables = [headers, properties, Value::Null, Value::Null, Value::Null, Value::Null, caller];
    // An expression that fails is a refusal.
    if let Ok(Ok(Value::Bool(true))) = allow.program().only(&document, &known, plan.limits()) {
        return Ok(());
    }
    Err(refused(Kind::Permission, "the caller may not send this document".to_owned()))
}

/// Reads the document. NDJSON and a multipart form become JSON, as every other form does.
fn document(plan: &Plan, message: &mut Message) -> Result<Value, Failure> {
    let label = message.properties.content_type.as_deref();
    let (is_notation, is_text) = (label.is_some_and(names_notation), label.is_some_and(is_plain_text));
    // Clients of the broker often set no content type, or a wrong one. In HTTP, it is part of the request.
    if let Some(other) = label.filter(|name| !names_format(name) && !is_notation && !is_text) {
        return Err(refused(Kind::ContentType, format!("`{other}` is neither JSON nor XML")));
    }
    let document = read(message, plan.accepts().map(AsRef::as_ref), plan.limits(), Stage::Receive)?;
    // An expanded body would wait for the broker outside the listener's limit for bodies.
    if is_notation
        && plan.accepts().is_none_or(|contract| contract.format() == Format::Json)
        && http_coding(message).is_none()
    {
        form::replace(message, &document);
        check_size(&message.body, plan.limits(), Stage::Receive)?;
    }
    Ok(document)
}

/// Browsers and some webhooks send documents with this type.
fn is_plain_text(content_type: &str) -> bool {
    media_type(content_type).eq_ignore_ascii_case("text/plain")
}
