//! The deadline of a request: after it, the caller no longer waits for the reply.

use std::time::{Duration, SystemTime};

use crate::message::{Field, Message, Text, header_names as names};
use crate::route::notation::{parse_rfc3339, rfc3339};

/// Notes on a request until when its caller waits for the reply.
pub(crate) fn set(request: &mut Message, now: SystemTime, timeout: Duration) {
    if let Some(deadline) = now.checked_add(timeout) {
        request.headers.insert(Text::borrowed(names::DEADLINE), Field::text(rfc3339(deadline)));
    }
}

/// Whether the caller has stopped waiting for the reply.
///
/// Without `reply_to`, no caller is waiting. If the broker itself has dead-lettered the message, an operator has put it
/// back and wants it to be processed.
pub(crate) fn has_passed(request: &Message, now: SystemTime) -> bool {
    let Message { headers, properties, .. } = request;
    if properties.reply_to.is_none() || headers.contains_key(names::BROKER_DEATHS) {
        return false;
    }
    let deadline = headers.get(names::DEADLINE).and_then(Field::as_str);
    deadline.and_then(parse_rfc3339).is_some_and(|end| end < now)
}
