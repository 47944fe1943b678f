//! Converts values to text: JSON, and the encodings of `@name`.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};

use crate::message::{Text, Value};
use crate::transform::lang::eval::ops;
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, fail, limit};
use crate::transform::lang::node::Format;

/// Maximum depth of a value that is written as text.
const MAX_DEPTH: usize = 600;

/// Returns the encoding with this name, without `@`.
pub(crate) fn named(name: &str) -> Option<Format> {
    NAMES.iter().find(|(known, _)| *known == name).map(|(_, format)| *format)
}

/// Every encoding.
pub(crate) const NAMES: &[(&str, Format)] = &[
    ("text", Format::Text),
    ("json", Format::Json),
    ("csv", Format::Csv),
    ("tsv", Format::Tsv),
    ("html", Format::Html),
    ("uri", Format::Uri),
    ("urid", Format::Urid),
    ("sh", Format::Sh),
    ("base64", Format::Base64),
    ("base64d", Format::Base64d),
];

/// Encodes a value.
pub(crate) fn encode(run: &Run<'_>, format: Format, value: &Value) -> Flow<Text> {
    if let (Format::Text, Value::String(text)) = (format, value) {
        return Ok(text.clone());
    }
    let text = match format {
        Format::Text | Format::Json => plain(run, value, format == Format::Json)?,
        Format::Csv => row(run, value, ",", |text| format!("\"{}\"", text.replace('"', "\"\"")))?,
        Format::Tsv => row(run, value, "\t", |text| {
            text.replace('\\', "\\\\").replace('\t', "\\t").replace('\n', "\\n").replace('\r', "\\r")
        })?,
        Format::Html => escaped(&plain(run, value, false)?, |c| match c {
            '<' => Some("&lt;"),
            '>' => Some("&gt;"),
            '&' => Some("&amp;"),
            '\'' => Some("&#39;"),
            '"' => Some("&quot;"),
            _ => None,
        }),
        Format::Uri => {
            let mut text = String::new();
            for byte in plain(run, value, false)?.bytes() {
                if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
                    text.push(char::from(byte));
                } else {
                    let _ = write!(text, "%{byte:02X}");
                }
            }
            text
        }
        Format::Urid => decode_uri(&plain(run, value, false)?)?,
        Format::Sh => shell(run, value)?,
        Format::Base64 => STANDARD.encode(plain(run, value, false)?),
        Format::Base64d => {
            let text = plain(run, value, false)?;
            let bytes = STANDARD_NO_PAD.decode(text.replace([' ', '\t', '\r', '\n'], "").trim_end_matches('='));
            let bytes = bytes.map_err(|_| fail("the string is not base64"))?;
            String::from_utf8(bytes).map_err(|_| fail("the decoded bytes are not UTF-8"))?
        }
    };
    run.charge_text(text.len(), text.len())?;
    Ok(Text::from(text))
}

/// Returns a string unchanged unless `quoted` is true, and any other value as JSON.
fn plain(run: &Run<'_>, value: &Value, quoted: bool) -> Flow<String> {
    match value {
        Value::String(text) if !quoted => Ok(text.as_str().to_owned()),
        other => {
            let mut text = String::new();
            write_json(run, other, &mut text, 0)?;
            Ok(text)
        }
    }
}

fn escaped(text: &str, escape: impl Fn(char) -> Option<&'static str>) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match escape(c) {
            Some(escape) => out.push_str(escape),
            None => out.push(c),
        }
    }
    out
}

fn row(run: &Run<'_>, value: &Value, separator: &str, string: impl Fn(&str) -> String) -> Flow<String> {
    let Value::Array(items) = value else {
        return Err(fail(format!("a row must be an array, not {}", ops::described(value))));
    };
    joined(run, items, separator, |item| match item {
        Value::Null => Ok(String::new()),
        Value::Bool(_) | Value::Number(_) => plain(run, item, false),
        Value::String(text) => Ok(string(text)),
        other => Err(fail(format!("{} cannot be a cell of a row", ops::described(other)))),
    })
}

fn shell(run: &Run<'_>, value: &Value) -> Flow<String> {
    let word = |value: &Value| match value {
        Value::String(text) => Ok(format!("'{}'", text.replace('\'', "'\\''"))),
        Value::Array(_) | Value::Object(_) => Err(fail(format!("{} cannot be a shell word", ops::described(value)))),
        other => plain(run, other, false),
    };
    match value {
        Value::Array(items) => joined(run, items, " ", word),
        other => word(other),
    }
}

/// Joins the items as text. A result that gets too long ends the run before it is complete.
fn joined(run: &Run<'_>, items: &[Value], separator: &str, text: impl Fn(&Value) -> Flow<String>) -> Flow<String> {
    let mut joined = String::new();
    for (at, item) in items.iter().enumerate() {
        if at > 0 {
            joined.push_str(separator);
        }
        joined.push_str(&text(item)?);
        run.charge_text(joined.len(), 0)?;
    }
    Ok(joined)
}

fn decode_uri(text: &str) -> Flow<String> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let Some((byte, tail)) = rest.split_first() {
        rest = tail;
        let hex = |byte: &u8| char::from(*byte).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
        match (byte, tail) {
            (b'%', [high, low, after @ ..]) if hex(high).is_some() && hex(low).is_some() => {
                bytes.push(hex(high).unwrap_or(0) * 16 + hex(low).unwrap_or(0));
                rest = after;
            }
            (byte, _) => bytes.push(*byte),
        }
    }
    String::from_utf8(bytes).map_err(|_| fail("the decoded bytes are not UTF-8"))
}

/// Writes compact JSON. Keys keep their order, and numbers are as written.
fn write_json(run: &Run<'_>, value: &Value, out: &mut String, depth: usize) -> Flow {
    if depth > MAX_DEPTH {
        return Err(limit(format!("a value with more than {MAX_DEPTH} levels cannot be written")));
    }
    // Values can share parts, so the text can be much longer than the document.
    run.charge_text(out.len(), 0)?;
    match value {
        Value::Null => out.push_str("null"),
        Value::Bool(truth) => out.push_str(if *truth { "true" } else { "false" }),
        Value::Number(number) => drop(write!(out, "{number}")),
        Value::String(text) => write_string(text, out),
        Value::Array(items) => {
            out.push('[');
            for (at, item) in items.iter().enumerate() {
                if at > 0 {
                    out.push(',');
                }
                write_json(run, item, out, depth + 1)?;
            }
            out.push(']');
        }
        Value::Object(members) => {
            out.push('{');
            for (at, (key, item)) in members.iter().enumerate() {
                if at > 0 {
                    out.push(',');
                }
                write_string(key, out);
                out.push(':');
                write_json(run, item, out, depth + 1)?;
            }
            out.push('}');
        }
    }
    Ok(())
}

fn write_string(text: &str, out: &mut String) {
    out.push('"');
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\u{8}' => out.push_str("\\b"),
            '\u{c}' => out.push_str("\\f"),
            c if c < ' ' || c == '\u{7f}' => drop(write!(out, "\\u{:04x}", u32::from(c))),
            c => out.push(c),
        }
    }
    out.push('"');
}

/// Returns whether a value has more levels than this.
pub(crate) fn deeper_than(value: &Value, levels: usize) -> bool {
    Depths::default().exceeds(value, levels)
}

/// A search for deep values. A mapping can repeat a value exponentially often, so a long search visits it only once.
#[derive(Default)]
struct Depths {
    visits: usize,
    /// The shared lists by address, with the fewest levels into which they are known to fit.
    fitting: BTreeMap<usize, usize>,
}

impl Depths {
    /// The number of lists in a short search.
    const SHORT: usize = 4096;

    fn exceeds(&mut self, value: &Value, levels: usize) -> bool {
        let Some(inner) = levels.checked_sub(1) else { return true };
        match value {
            Value::Array(items) => self.is_new(items, levels) && items.iter().any(|item| self.exceeds(item, inner)),
            Value::Object(all) => self.is_new(all, levels) && all.values().any(|member| self.exceeds(member, inner)),
            _ => false,
        }
    }

    fn is_new<T>(&mut self, list: &Arc<T>, levels: usize) -> bool {
        self.visits += 1;
        if self.visits < Self::SHORT || Arc::strong_count(list) == 1 {
            return true;
        }
        let known = self.fitting.entry(Arc::as_ptr(list).addr()).or_insert(usize::MAX);
        levels < std::mem::replace(known, levels.min(*known))
    }
}

/// Looks up a key in a table.
pub(crate) fn lookup<'t>(run: &Run<'_>, name: &str, table: &'t BTreeMap<Text, Value>, key: &Value) -> Flow<&'t Value> {
    let found = match key {
        Value::String(text) => table.get(text.as_str()),
        Value::Bool(_) | Value::Number(_) => table.get(plain(run, key, false)?.as_str()),
        other => return Err(fail(format!("a key of table `{name}` must be a string, not {}", ops::described(other)))),
    };
    found.ok_or_else(|| fail(format!("table `{name}` has no key {}", ops::key_name(key))))
}

/// Returns a value as shortened JSON, for a message.
pub(crate) fn shown(run: &Run<'_>, value: &Value) -> String {
    let mut text = String::new();
    if write_json(run, value, &mut text, 0).is_err() {
        return value.type_name().to_owned();
    }
    let mut short: String = text.chars().take(200).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}
