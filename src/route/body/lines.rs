//! NDJSON: one JSON value on each line. The document is the array of these values.

use crate::format::json;
use crate::message::{Limits, Value, Violation};

use super::labels::{is_one_of, media_type};

const MEDIA_TYPES: [&str; 5] = [
    "application/x-ndjson",
    "application/ndjson",
    "application/jsonl",
    "application/jsonlines",
    "application/x-jsonlines",
];

pub(super) fn is_named_by(content_type: &str) -> bool {
    is_one_of(media_type(content_type), &MEDIA_TYPES)
}

/// Reads all lines. Empty lines are skipped, and the limits apply to the whole array.
pub(super) fn read(text: &str, limits: &Limits) -> Result<Value, Violation> {
    let mut left = Limits { depth: limits.depth.saturating_sub(1), ..limits.clone() };
    let mut values = Vec::new();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim_ascii().is_empty()) {
        let value = json::read_text(line, &left).map_err(|violation| Violation {
            path: format!("/{}{}", values.len(), violation.path),
            line: Some(number),
            ..violation
        })?;
        left.nodes = left.nodes.saturating_sub(nodes(&value));
        values.push(value);
    }
    Ok(Value::array(values))
}

/// The recursion is no deeper than the limit of the reader.
fn nodes(value: &Value) -> usize {
    1 + match value {
        Value::Array(items) => items.iter().map(nodes).sum(),
        Value::Object(members) => members.values().map(nodes).sum(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_is_one_item() {
        let lines = |text| read(text, &Limits::default()).map(|value| json::compact(&value));
        assert_eq!(lines("{\"id\":1.10}\r\n\n 2\n").as_deref(), Ok(r#"[{"id":1.10},2]"#));
        assert_eq!(lines("").as_deref(), Ok("[]"));
        let refused = lines("1\n\n2, 3").unwrap_err();
        assert_eq!((refused.path.as_str(), refused.line), ("/1", Some(3)));
    }

    #[test]
    fn all_lines_share_the_limit() {
        let limits = Limits { nodes: 4, ..Limits::default() };
        assert!(read("[1]\n[2]", &limits).is_ok());
        assert_eq!(read("[1]\n[2]\n3", &limits).unwrap_err().rule, "limit-nodes");
    }
}
