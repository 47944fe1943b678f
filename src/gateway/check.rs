//! Checks of a message before it is published: its media type, the contract of the route, and the condition for callers.

use crate::message::{Failure, Kind, Message, Stage, Value};
use crate::route::body::refused;
use crate::route::engine::variables;
use crate::route::{Plan, names_format, read};
use crate::transform::Variables;

/// Checks the message of a caller. `caller` is the value of `$caller`.
pub(super) fn check(plan: &Plan, message: &Message, caller: Value) -> Result<(), Failure> {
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

fn document(plan: &Plan, message: &Message) -> Result<Value, Failure> {
    // Clients of the broker often set no content type, or a wrong one. In HTTP, it is part of the request.
    if let Some(other) = message.properties.content_type.as_deref().filter(|name| !names_format(name)) {
        return Err(refused(Kind::ContentType, format!("`{other}` is neither JSON nor XML")));
    }
    read(message, plan.accepts().map(AsRef::as_ref), plan.limits(), Stage::Receive)
}
