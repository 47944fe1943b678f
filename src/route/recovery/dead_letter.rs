//! Dead Letter: the original message with its failure in the headers.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use crate::message::wire::{size_of_header, size_of_headers};
use crate::message::{Author, Failure, Field, Headers, Message, QUOTED, Text, Violations, header_names as names};
use crate::route::notation::{rfc3339, shorten};

use super::progress::Progress;
use super::remaining_parts::mark;

/// The longest reason, in bytes.
const REASON: usize = 2 << 10;
/// The longest list of violations, in bytes of JSON.
const VIOLATIONS: usize = 4 << 10;
/// The longest list of past failures, in bytes of JSON.
const PAST: usize = 6 << 10;
/// The longest detail of a fault, in bytes.
const DETAIL: usize = 8 << 10;
/// The longest step id and path, in bytes.
const SHORT: usize = 512;
/// The most bytes of the header [`names::DROPPED`].
const NOTE: usize = SHORT + 32;
/// The part of a frame that the headers leave free: for the properties, and for headers such as `x-death`, which the
/// broker adds when it moves a letter.
const RESERVED: usize = 8 << 10;

/// A failure after which the message had to wait.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PastFailure {
    /// The time in RFC 3339.
    pub at: String,
    /// The type of the failure, such as `timeout`.
    #[serde(rename = "type")]
    pub kind: String,
    /// One sentence for people.
    pub reason: String,
}

/// The origin of a message, and its attempts.
#[derive(Clone, Debug)]
pub struct Origin<'a> {
    /// The route.
    pub route: &'a str,
    /// The queue from which it was consumed.
    pub queue: &'a str,
    /// The exchange to which it was published.
    pub exchange: &'a str,
    /// The routing key with which it was published.
    pub routing_key: &'a str,
    /// The number of runs.
    pub attempts: u32,
    /// The time of the last failure.
    pub time: SystemTime,
    /// The progress of its attempts.
    pub progress: &'a Progress,
}

/// Composes the dead letter: body, headers and properties of the original, and the failure in `trunkline-…` headers.
///
/// Only data that would make the broker drop, refuse, expire or copy the letter is moved: `x-death…` is removed, and
/// `expiration`, `user_id` and `CC` become `trunkline-…` headers. All headers fit into one frame.
pub fn dead_letter(
    original: &Message,
    failure: &Failure,
    past: &[PastFailure],
    origin: &Origin<'_>,
    frame_max: usize,
) -> Message {
    let mut message = original.clone();
    names::strip_traces(&mut message.headers);
    names::set_copies_aside(&mut message.headers);
    origin.progress.note_id(&mut message);
    let mut ours = Headers::new();
    ours.extend(message.headers.remove_entry(names::MESSAGE_ID));
    let mut put = |name: &'static str, value: &str, longest: usize| {
        ours.insert(Text::borrowed(name), Field::text(shorten(value, longest)));
    };
    put(names::FAILURE_CLASS, failure.class.name(), SHORT);
    put(names::FAILURE_STAGE, failure.stage.name(), SHORT);
    put(names::FAILURE_TYPE, failure.kind.name(), SHORT);
    put(names::FAILURE_REASON, &failure.reason, REASON);
    if let Some(step) = &failure.step {
        put(names::FAILURE_STEP, step, SHORT);
    }
    if let Some(path) = failure.path.as_ref().filter(|path| !path.is_empty()) {
        put(names::FAILURE_PATH, path, SHORT);
    }
    if let Some(json) = failure.violations.as_ref().and_then(violations_json) {
        put(names::FAILURE_VIOLATIONS, &json, VIOLATIONS);
    }
    if let Author::Participant(reply) = &failure.author {
        put(names::FAILURE_REPLY, reply, QUOTED);
    }
    for (name, value) in fault_headers(failure) {
        value.into_iter().for_each(|value| put(name, &value, DETAIL));
    }
    if let Some(json) = past_json(past) {
        put(names::PAST, &json, PAST);
    }
    put(names::ROUTE, origin.route, SHORT);
    put(names::QUEUE, origin.queue, SHORT);
    put(names::EXCHANGE, origin.exchange, SHORT);
    put(names::ROUTING_KEY, origin.routing_key, SHORT);
    put(names::FAILED_AT, &rfc3339(origin.time), SHORT);
    if let Some(expiration) = message.properties.expiration.take() {
        put(names::EXPIRATION, &expiration, SHORT);
    }
    if let Some(user_id) = message.properties.user_id.take() {
        put(names::USER_ID, &user_id, SHORT);
    }
    ours.insert(Text::borrowed(names::ATTEMPTS), Field::digits(origin.attempts));
    if let Some(left) = &failure.left {
        mark(&mut message.headers, left);
    }
    ours.extend(message.headers.remove_entry(names::PARTS_LEFT));
    message.properties.delivery_mode = Some(2);
    fit(&mut message.headers, &mut ours, most_bytes(frame_max));
    message.headers.append(&mut ours);
    message
}

/// Adds the failure of the steps in `on_error.finally` to a dead letter. It fits into the reserved part of the frame.
pub(crate) fn note_finally(letter: &mut Message, failure: &Failure) {
    letter.headers.insert(Text::borrowed(names::FAILURE_FINALLY), Field::text(shorten(&failure.to_string(), SHORT)));
}

/// Returns the headers for the fault of a participant, with their values if the failure has them.
pub(crate) fn fault_headers(failure: &Failure) -> [(&'static str, Option<String>); 2] {
    let fault = failure.fault.as_deref();
    [
        (names::FAILURE_CODE, fault.map(|fault| shorten(&fault.code, SHORT))),
        (names::FAILURE_DETAIL, fault.and_then(|fault| Some(shorten(fault.detail.as_ref()?, DETAIL)))),
    ]
}

/// Makes both sets of headers fit into one frame. Removes headers that cannot be encoded, then the details of the
/// failure, then the largest headers of the message.
fn fit(headers: &mut Headers, ours: &mut Headers, most: usize) {
    let mut dropped = Vec::new();
    let mut sizes = Vec::with_capacity(headers.len());
    for (name, field) in headers.iter() {
        match size_of_header(name, field) {
            Ok(size) => sizes.push((size, name.clone())),
            Err(_) => dropped.push(name.clone()),
        }
    }
    let mut all = 4 + sizes.iter().map(|(size, _)| size).sum::<usize>() + if dropped.is_empty() { 0 } else { NOTE };
    let room = |ours: &Headers| most.saturating_sub(size_of_headers(ours).unwrap_or(most));
    for detail in [names::FAILURE_REPLY, names::FAILURE_DETAIL, names::FAILURE_VIOLATIONS, names::PAST] {
        if all > room(ours) {
            ours.remove(detail);
        }
    }
    if all > room(ours)
        && let Some(reason) = ours.get(names::FAILURE_REASON).and_then(Field::as_str).map(|reason| shorten(reason, 256))
    {
        ours.insert(Text::borrowed(names::FAILURE_REASON), Field::text(reason));
    }
    let room = room(ours);
    if all > room {
        all += if dropped.is_empty() { NOTE } else { 0 };
        sizes.sort_unstable();
    }
    while all > room
        && let Some((size, name)) = sizes.pop()
    {
        all -= size;
        dropped.push(name);
    }
    drop_headers(headers, ours, &dropped);
}

/// Removes headers and lists their names in [`names::DROPPED`].
fn drop_headers(headers: &mut Headers, ours: &mut Headers, dropped: &[Text]) {
    if dropped.is_empty() {
        return;
    }
    let earlier = headers.remove(names::DROPPED);
    let mut list: Vec<String> = earlier.iter().filter_map(Field::as_str).map(str::to_owned).collect();
    list.extend(dropped.iter().take(SHORT).map(|name| shorten(name, 64)));
    for name in dropped {
        headers.remove(name);
    }
    ours.insert(Text::borrowed(names::DROPPED), Field::text(shorten(&list.join(", "), SHORT)));
}

/// Returns the size that all headers of a letter may have together.
fn most_bytes(frame_max: usize) -> usize {
    frame_max.saturating_sub(RESERVED)
}

/// Checks whether headers fit into one frame.
pub(crate) fn fits(headers: &Headers, frame_max: usize) -> bool {
    size_of_headers(headers).is_ok_and(|size| size <= most_bytes(frame_max))
}

/// Removes the sender's headers from a dead letter that the broker does not accept with them.
pub fn without_headers(letter: &Message) -> Message {
    let mut bare = letter.clone();
    let is_ours = |name: &Text| name.starts_with(names::PREFIX);
    let dropped: Vec<Text> = letter.headers.keys().filter(|name| !is_ours(name)).cloned().collect();
    let mut ours = Headers::new();
    drop_headers(&mut bare.headers, &mut ours, &dropped);
    bare.headers.append(&mut ours);
    bare
}

/// Returns as many violations as fit, always as a whole JSON array. `None` if not even the first one fits.
fn violations_json(violations: &Violations) -> Option<String> {
    json_list(violations.iter(), VIOLATIONS)
}

/// Returns the past failures that fit, starting with the first one.
fn past_json(past: &[PastFailure]) -> Option<String> {
    json_list(past.iter(), PAST)
}

fn json_list<T: Serialize>(items: impl Iterator<Item = T>, longest: usize) -> Option<String> {
    let mut json = String::from("[");
    for item in items {
        let Ok(one) = serde_json::to_string(&item) else { continue };
        if json.len() + one.len() + 2 > longest {
            break;
        }
        if json.len() > 1 {
            json.push(',');
        }
        json.push_str(&one);
    }
    json.push(']');
    (json.len() > 2).then_some(json)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::message::{Kind, Violation};

    /// The smallest frame with which the bus starts.
    const FRAME: usize = 32 << 10;

    fn headers() -> impl Strategy<Value = Headers> {
        let field = prop_oneof![
            any::<i64>().prop_map(Field::I64),
            "[a-zé]{0,40}".prop_map(Field::text),
            (0_usize..9_000).prop_map(|length| Field::text("x".repeat(length))),
            "[a-z]{0,9}".prop_map(|text| Field::Table([("inner".into(), Field::text(text))].into())),
        ];
        proptest::collection::btree_map("[a-w][a-zé]{0,60}".prop_map(Text::from), field, 0..12)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn fits_and_keeps_what_fits(headers in headers(), reason in ".{0,3000}", values in 0_usize..9) {
            let violation = |at: usize| Violation::new("type", format!("/{at}"), "é".repeat(400));
            let violations = Violations::none_of((0..values).map(violation).collect()).err();
            let failure = Failure { violations, ..Failure::permanent(Kind::Contract, reason) };
            let origin = Origin {
                route: "a",
                queue: "q",
                exchange: "e",
                routing_key: "k",
                attempts: 1,
                time: SystemTime::UNIX_EPOCH,
                progress: &Progress::default(),
            };
            let original = Message { headers, ..Message::default() };
            let letter = dead_letter(&original, &failure, &[], &origin, FRAME);
            prop_assert!(fits(&letter.headers, FRAME));
            for name in [names::FAILURE_CLASS, names::FAILURE_TYPE, names::FAILURE_REASON, names::ATTEMPTS, names::QUEUE] {
                prop_assert!(letter.headers.contains_key(name), "{}", name);
            }
            let dropped = letter.headers.contains_key(names::DROPPED);
            let kept = original.headers.iter().all(|(name, field)| letter.headers.get(name) == Some(field));
            prop_assert_ne!(kept, dropped);
            if let Some(json) = letter.headers.get(names::FAILURE_VIOLATIONS).and_then(Field::as_str) {
                let list: Vec<serde_json::Value> = serde_json::from_str(json).expect("whole JSON");
                prop_assert!(!list.is_empty());
            }
        }
    }
}
