//! Compares CSV bodies.

use crate::format::Charset;
use crate::message::Message;
use crate::route::body::charset_of;

use super::diff::Difference;
use super::message::Body;

/// Returns the text of a body as a test file shows it: without a byte order mark, and with line feeds.
pub(super) fn text(message: &Message) -> String {
    let named = message.properties.content_type.as_deref().and_then(charset_of).and_then(Charset::named);
    let (charset, bytes) = Charset::of_mark(&message.body).unwrap_or((named.unwrap_or(Charset::Utf8), &message.body));
    charset.decode(bytes, "").unwrap_or_else(|_| String::from_utf8_lossy(bytes)).replace("\r\n", "\n")
}

/// Returns the first difference. An inline body is compared line by line, and a file byte for byte.
pub(super) fn difference(expected: &Body, found: &Message) -> Option<Difference> {
    if expected.file.is_some() {
        let lines = |bytes: &[u8]| -> Vec<String> {
            bytes.split_inclusive(|byte| *byte == b'\n').map(|line| line.escape_ascii().to_string()).collect()
        };
        return first_difference(&lines(&expected.bytes), &lines(&found.body));
    }
    let lines = |text: &str| -> Vec<String> { text.lines().map(str::to_owned).collect() };
    first_difference(&lines(&String::from_utf8_lossy(&expected.bytes)), &lines(&text(found)))
}

fn first_difference(expected: &[String], found: &[String]) -> Option<Difference> {
    let at = (0..expected.len().max(found.len())).find(|at| expected.get(*at) != found.get(*at))?;
    let [expected, found] = [expected, found].map(|lines| lines.get(at).map(String::as_str));
    Some(Difference::new(format!("line {}", at + 1), expected, found))
}
