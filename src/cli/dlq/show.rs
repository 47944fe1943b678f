//! `trunkline dlq show`: a dead letter with its reason, headers and body.

use std::fmt::Write;

use crate::format::json;
use crate::message::{Field, Message, Value, header_names as names};
use crate::route::engine::variables;
use crate::route::recovery::answers::unload;

use super::letter::Letter;

/// Headers that [`page`] prints separately.
const SHOWN: [&str; 3] = [names::FAILURE_REASON, names::FAILURE_VIOLATIONS, names::PAST];

/// Returns a page with everything that an operator needs to know about one letter.
pub(super) fn page(message: &Message) -> String {
    let mut message = message.clone();
    // A letter that the broker moved out of a wait queue has answers after its body. Remove them.
    let _answers = unload(&mut message);
    let message = &message;
    let mut page = format!("{}\n", Letter::of(message));
    list(&mut page, "broken rules", message, names::FAILURE_VIOLATIONS, |rule| {
        let line = rule.get("line").and_then(serde_json::Value::as_u64).map(|line| format!("line {line}"));
        let parts = [line.as_deref().unwrap_or_default(), text(rule, "path"), text(rule, "message")];
        parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(": ")
    });
    list(&mut page, "earlier attempts", message, names::PAST, |past| {
        // Older letters have `kind` instead of `type`.
        let kind = if past.get("type").is_some() { "type" } else { "kind" };
        format!("{} {}: {}", text(past, "at"), text(past, kind), text(past, "reason"))
    });
    members(&mut page, "properties", &variables::properties(&message.properties));
    members(&mut page, "headers", &variables::headers(&message.headers));
    let size = message.body.len();
    match std::str::from_utf8(&message.body) {
        // Control characters could change what the terminal shows.
        Ok(body) => {
            let shown = body.replace(|c: char| c.is_control() && !matches!(c, '\n' | '\t'), "\u{fffd}");
            line(&mut page, &format!("\nbody, {size} bytes:\n{}", shown.trim_end()));
        }
        Err(_) => {
            line(&mut page, &format!("\nbody: {size} bytes that are not UTF-8; `--format json` prints them as base64"))
        }
    }
    page
}

/// Adds the items of a header that holds a JSON array.
fn list(page: &mut String, title: &str, message: &Message, header: &str, item: impl Fn(&serde_json::Value) -> String) {
    let written = message.headers.get(header).and_then(Field::as_str);
    let items: Vec<serde_json::Value> = written.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default();
    if !items.is_empty() {
        line(page, &format!("\n{title}:"));
        items.iter().for_each(|one| line(page, &format!("  {}", item(one).replace(char::is_control, " "))));
    }
}

fn members(page: &mut String, title: &str, value: &Value) {
    let Value::Object(members) = value else { return };
    let shown: Vec<_> = members.iter().filter(|(name, _)| !SHOWN.contains(&name.as_str())).collect();
    if !shown.is_empty() {
        line(page, &format!("\n{title}:"));
        // JSON escapes control characters.
        shown
            .iter()
            .for_each(|(name, value)| line(page, &format!("  {}: {}", name.escape_debug(), json::compact(value))));
    }
}

fn text<'a>(value: &'a serde_json::Value, name: &str) -> &'a str {
    value.get(name).and_then(serde_json::Value::as_str).unwrap_or_default()
}

fn line(page: &mut String, text: &str) {
    // Writing to a string does not fail.
    let _ = writeln!(page, "{text}");
}
