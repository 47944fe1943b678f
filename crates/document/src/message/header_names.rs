//! All headers that the bus itself writes or reads. The bus writes only text headers, because Watermill refuses
//! messages with headers of other types.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::{Field, Headers, Text};

/// The prefix of all our headers.
pub const PREFIX: &str = "trunkline-";

/// Set by a participant on an error response. The value is the error text.
pub const ERROR: &str = "trunkline-error";

/// Set on a request: the time until which the caller waits for the reply, in RFC 3339 format.
pub const DEADLINE: &str = "trunkline-deadline";

/// Set by a route on a reply without content: the outcome of the request, such as `filtered`. It is `duplicate` if the
/// first reply to a repeated request is no longer available.
pub const OUTCOME: &str = "trunkline-outcome";

/// The name of the caller that has sent the message over HTTP.
pub const CALLER: &str = "trunkline-caller";
/// The claims, roles and address of that caller, as JSON after a seal. Only the queues of its route have it.
pub const CALLER_CLAIMS: &str = "trunkline-caller-claims";
/// The owner of an HTTP request and the digest of its `Idempotency-Key`, as JSON after a seal.
pub const REQUEST: &str = "trunkline-request";
/// Marks a waiting or dead message whose requests have ids that depend on its headers or its routing key.
pub const ID_FORMAT: &str = "trunkline-id-format";

/// Set on an error reply: the status code of the problem in HTTP.
pub const FAILURE_STATUS: &str = "trunkline-failure-status";
/// `transient` or `permanent`.
pub const FAILURE_CLASS: &str = "trunkline-failure-class";
/// `receive`, `process` or `send`.
pub const FAILURE_STAGE: &str = "trunkline-failure-stage";
/// The type of the failure, such as `contract` or `timeout`.
pub const FAILURE_TYPE: &str = "trunkline-failure-type";
/// The id of the step that failed.
pub const FAILURE_STEP: &str = "trunkline-failure-step";
/// The path in the document.
pub const FAILURE_PATH: &str = "trunkline-failure-path";
/// A description of the problem in one sentence.
pub const FAILURE_REASON: &str = "trunkline-failure-reason";
/// The violated rules, as a JSON array of violations.
pub const FAILURE_VIOLATIONS: &str = "trunkline-failure-violations";
/// The beginning of a participant's reply that the route could not process. Only dead letters have it.
pub const FAILURE_REPLY: &str = "trunkline-failure-reply";
/// The code of a SOAP fault, without its prefix. Subcodes follow after dots.
pub const FAILURE_CODE: &str = "trunkline-failure-code";
/// The detail of a SOAP fault as XML: its only element, or else the whole element `detail`. It is cut after 8 KiB.
pub const FAILURE_DETAIL: &str = "trunkline-failure-detail";
/// The failure of the steps in `on_error.finally`, if they have failed, too.
pub const FAILURE_FINALLY: &str = "trunkline-failure-finally";
/// The time of the failure, in RFC 3339 format.
pub const FAILED_AT: &str = "trunkline-failed-at";
/// The number of times that the route has processed the message.
pub const ATTEMPTS: &str = "trunkline-attempts";
/// The number of waits for a delayed retry so far. Only waiting messages have it.
pub const WAITS: &str = "trunkline-waits";
/// The failure before each delayed retry, as a JSON array of `at`, `type` and `reason`.
pub const PAST: &str = "trunkline-past-failures";
/// The time when the `expiration` of the message ends, in RFC 3339 format. Only waiting messages have it.
pub const EXPIRES_AT: &str = "trunkline-expires-at";
/// The name of the route.
pub const ROUTE: &str = "trunkline-route";
/// The queue from which the message was consumed.
pub const QUEUE: &str = "trunkline-original-queue";
/// The exchange to which the message was published.
pub const EXCHANGE: &str = "trunkline-original-exchange";
/// The routing key with which the message was published.
pub const ROUTING_KEY: &str = "trunkline-original-routing-key";
/// The property `expiration` of the message. It would remove the message from a dead-letter queue.
pub const EXPIRATION: &str = "trunkline-original-expiration";
/// The property `user_id` of the message. A broker accepts it only from that user.
pub const USER_ID: &str = "trunkline-original-user-id";
/// An id that the bus assigned to a message without one, so that every attempt sends with the same id. It is used only
/// if the property `message_id` is missing, which the sender may set as well.
pub const MESSAGE_ID: &str = "trunkline-message-id";
/// The offset of the saved replies that follow the body of a waiting message, and their SHA-256: `1203 9f86d0…`.
pub const ANSWERS: &str = "trunkline-answers";
/// The header `CC` of the message, as a JSON list. With `CC`, the broker would copy every message that the bus sends.
pub const COPIES: &str = "trunkline-original-cc";
/// The status, class, type and route of an error reply that waits or is a dead letter, as a JSON object. The headers
/// with these names then describe its own failure.
pub const ORIGINAL_ERROR: &str = "trunkline-original-error";
/// The name of a body that was moved to the store: its SHA-256 in hexadecimal digits.
pub const CLAIM: &str = "trunkline-claim";
/// The size of that body in bytes.
pub const CLAIM_BYTES: &str = "trunkline-claim-bytes";
/// The time until which the store keeps that body at least, in RFC 3339 format.
pub const CLAIM_UNTIL: &str = "trunkline-claim-until";
/// Marks a message that is a complete group, with its route and step: `route#step`. The route continues after that
/// step.
pub const AGGREGATE: &str = "trunkline-aggregate";
/// The reason why the group is complete: `count`, `condition` or `timeout`.
pub const AGGREGATE_BY: &str = "trunkline-aggregate-by";
/// Marks a timer message for the timeout of a group, with the route and the step: `route#step`.
pub const AGGREGATE_TIMER: &str = "trunkline-aggregate-timer";
/// The number of missing sequence numbers directly before this message that the resequencer has skipped.
pub const RESEQUENCE_MISSING: &str = "trunkline-resequence-missing";
/// Marks a timer message for the timeout of a resequencer, with the route and the step: `route#step`.
pub const RESEQUENCE_TIMER: &str = "trunkline-resequence-timer";
/// The names of headers that were removed because all headers together did not fit into one frame.
pub const DROPPED: &str = "trunkline-dropped-headers";
/// The remaining parts of a message, as JSON. A waiting or dead message has it if some parts failed and the others are
/// done.
pub const PARTS_LEFT: &str = "trunkline-parts-left";
/// The replaced values of a message that clients cannot parse. An adapter sets it on a delivery, and the route removes
/// it. Adapters remove this header if the sender has set it.
pub const UNREADABLE: &str = "trunkline-unreadable";
/// The position of a part among the parts of its message, from 1.
pub const PART_POSITION: &str = "trunkline-part-position";
/// The number of parts of the message.
pub const PART_COUNT: &str = "trunkline-part-count";
/// The id of the message that was split into parts.
pub const PART_OF: &str = "trunkline-part-of";
/// The routes that the message has passed, with the time: `2026-11-20T10:15:30.000Z shop/new-order`, separated by `, `.
pub const HISTORY: &str = "trunkline-history";

/// The steps of the route at which the message has already waited, as JSON.
pub const WAITED: &str = "trunkline-waited";

/// The signature of the headers that [`signed`] lists.
pub const SIGNATURE: &str = "trunkline-signature";

/// Control headers, in which the bus stores the processing state of a message. They count only with a valid
/// [`SIGNATURE`]. Without one, they are removed when the message is received. A header that changes how a route treats
/// a message belongs in this list.
pub const CONTROL: [&str; 14] = [
    CALLER,
    MESSAGE_ID,
    ANSWERS,
    WAITS,
    ATTEMPTS,
    PAST,
    EXPIRES_AT,
    EXCHANGE,
    ROUTING_KEY,
    PARTS_LEFT,
    WAITED,
    AGGREGATE,
    AGGREGATE_TIMER,
    RESEQUENCE_TIMER,
];

/// Other headers that a signature covers. They are also sent without a signature, because no route acts on them.
const COVERED: [&str; 3] = [ROUTE, EXPIRATION, USER_ID];

/// Our headers that belong to the message itself. [`strip_traces`] keeps them.
const KEPT: [&str; 22] = [
    ERROR,
    ORIGINAL_ERROR,
    OUTCOME,
    CALLER,
    CALLER_CLAIMS,
    REQUEST,
    MESSAGE_ID,
    ANSWERS,
    CLAIM,
    CLAIM_BYTES,
    CLAIM_UNTIL,
    HISTORY,
    PARTS_LEFT,
    PART_POSITION,
    PART_COUNT,
    PART_OF,
    WAITED,
    AGGREGATE,
    AGGREGATE_BY,
    AGGREGATE_TIMER,
    RESEQUENCE_MISSING,
    RESEQUENCE_TIMER,
];

/// The broker's record of how often it has dead-lettered a message, and where.
pub const BROKER_DEATHS: &str = "x-death";

/// Returns all headers that begin with our prefix. If a message has none, this takes one lookup.
fn ours(headers: &Headers) -> impl Iterator<Item = (&Text, &Field)> {
    let from_prefix = (Bound::Included(PREFIX), Bound::Unbounded);
    headers.range::<str, _>(from_prefix).take_while(|(name, _)| name.starts_with(PREFIX))
}

/// Returns whether a message has control headers, with or without a valid signature.
pub fn has_control(headers: &Headers) -> bool {
    ours(headers).any(|(name, _)| name == SIGNATURE || CONTROL.contains(&name.as_str()))
}

/// Returns the headers that a signature covers, sorted by name.
pub fn signed(headers: &Headers) -> impl Iterator<Item = (&Text, &Field)> {
    ours(headers).filter(|(name, _)| CONTROL.contains(&name.as_str()) || COVERED.contains(&name.as_str()))
}

/// Removes the control headers and their signature.
pub fn strip_control(headers: &mut Headers) {
    headers.retain(|name, _| name != SIGNATURE && !CONTROL.contains(&name.as_str()));
}

/// Returns whether a header was added by the broker: a trace of dead-lettering, which the broker uses to drop messages
/// in a cycle, or a delivery count, which is wrong in any other queue.
pub fn is_broker_trace(name: &str) -> bool {
    name == BROKER_DEATHS
        || name == "x-delivery-count"
        || name == "x-acquired-count"
        || name.starts_with("x-first-death-")
        || name.starts_with("x-last-death-")
}

/// The header in which a publisher lists additional routing keys (RabbitMQ's sender-selected distribution).
const CC: &str = "CC";

/// Renames the header `CC`, because it applies only to the exchange to which the message was first published.
pub fn set_copies_aside(headers: &mut Headers) {
    if let Some(keys) = headers.remove(CC) {
        headers.insert(Text::borrowed(COPIES), in_json(&keys).unwrap_or(keys));
    }
}

/// Converts a list of routing keys to JSON. Returns `None` if a key is not text.
fn in_json(keys: &Field) -> Option<Field> {
    let Field::Array(keys) = keys else { return None };
    let keys = keys.iter().map(Field::as_str).collect::<Option<Vec<_>>>()?;
    serde_json::to_string(&keys).ok().map(Field::text)
}

/// Undoes [`set_copies_aside`].
pub fn restore_copies(headers: &mut Headers) {
    if let Some(keys) = headers.remove(COPIES) {
        let list = keys.as_str().and_then(|json| serde_json::from_str::<Vec<String>>(json).ok());
        let list = list.map(|list| Field::Array(list.into_iter().map(Field::text).collect()));
        headers.insert(Text::borrowed(CC), list.unwrap_or(keys));
    }
}

/// The headers that describe the error of an error reply. Dead letters use the same names.
const ERROR_DETAILS: [&str; 4] = [FAILURE_STATUS, FAILURE_CLASS, FAILURE_TYPE, ROUTE];

/// Copies the details of an error reply to [`ORIGINAL_ERROR`], unless an earlier attempt has done that.
fn set_error_aside(headers: &mut Headers) {
    if headers.contains_key(ERROR) && !headers.contains_key(ORIGINAL_ERROR) {
        let detail = |name: &'static str| Some((name, headers.get(name)?.as_str()?));
        let details: serde_json::Value = ERROR_DETAILS.into_iter().filter_map(detail).collect();
        headers.insert(Text::borrowed(ORIGINAL_ERROR), Field::text(details.to_string()));
    }
}

/// Restores the details of an error reply after [`strip_traces`].
pub fn restore_error(headers: &mut Headers) {
    let Some(aside) = headers.remove(ORIGINAL_ERROR) else { return };
    let mut details: BTreeMap<String, String> =
        aside.as_str().and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default();
    let detail = |name: &'static str| Some((Text::borrowed(name), Field::text(details.remove(name)?)));
    headers.extend(ERROR_DETAILS.into_iter().filter_map(detail));
}

/// Returns whether a step has sent the message to its own route: a complete group, a message that is next in its
/// sequence, a message whose delay is complete, or a timer.
pub fn is_own(headers: &Headers) -> bool {
    [AGGREGATE, AGGREGATE_TIMER, RESEQUENCE_TIMER, WAITED].iter().any(|name| headers.contains_key(*name))
}

/// Removes the headers that mark a group or a timer, because they do not apply to the messages that the route sends.
pub fn strip_own(headers: &mut Headers) {
    headers.remove(AGGREGATE);
    headers.remove(AGGREGATE_TIMER);
    headers.remove(RESEQUENCE_TIMER);
}

/// Removes the traces of earlier dead-lettering, which a redelivered message has: those of the broker and our own. The
/// remaining parts stay. The details of an error reply move to [`ORIGINAL_ERROR`].
pub fn strip_traces(headers: &mut Headers) {
    set_error_aside(headers);
    let is_trace = |name: &str| is_broker_trace(name) || name.starts_with(PREFIX) && !KEPT.contains(&name);
    if headers.keys().any(|name| is_trace(name)) {
        headers.retain(|name, _| !is_trace(name));
    }
}
