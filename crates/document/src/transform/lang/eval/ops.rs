//! Operators and access to parts of values.

use std::sync::Arc;

use jaq_core::ops::Math;

use crate::message::{Members, Near, Number, Text, Value};

use super::num;
use super::run::Run;
use super::stop::{Flow, Stop, fail, limit};

/// A `null` to borrow for missing values.
pub(crate) static NULL: Value = Value::Null;
/// Maximum depth of `*` between objects. The readers reject deeper documents.
const MAX_MERGE_DEPTH: usize = 512;

/// Returns whether a value is neither `null` nor `false`.
pub(crate) fn truthy(value: &Value) -> bool {
    !matches!(value, Value::Null | Value::Bool(false))
}

/// Computes `l op r`. `repeat` allows string repetition.
pub(crate) fn math(run: &Run<'_>, op: Math, l: Value, r: &Value, repeat: bool) -> Flow<Value> {
    if let (Value::Number(l), Value::Number(r)) = (&l, r) {
        return run.calculate(op, l, r).map(Value::Number);
    }
    match op {
        Math::Add => add(run, l, r),
        Math::Sub => subtract(run, l, r),
        Math::Mul => multiply(run, l, r, repeat),
        Math::Div => divide(run, l, r),
        Math::Rem => Err(fail(format!("{} and {} have no remainder", described(&l), described(r)))),
    }
}

fn add(run: &Run<'_>, l: Value, r: &Value) -> Flow<Value> {
    Ok(match (l, r) {
        (Value::Null, other) => other.clone(),
        (l, Value::Null) => l,
        (Value::String(mut a), Value::String(b)) => {
            // A string without other references grows in place, so that building one piece by piece takes linear time.
            let copied = if a.as_mut_str().is_some() { 0 } else { a.len() };
            run.charge_text(a.len() + b.len(), copied + b.len())?;
            a.push_str(b);
            Value::String(a)
        }
        (Value::Array(mut a), Value::Array(b)) => {
            let copied = if Arc::get_mut(&mut a).is_some() { 0 } else { a.len() };
            run.charge_items(a.len() + b.len(), copied + b.len())?;
            Arc::make_mut(&mut a).extend(b.iter().cloned());
            Value::Array(a)
        }
        (Value::Object(mut a), Value::Object(b)) => {
            let copied = if Arc::get_mut(&mut a).is_some() { 0 } else { a.len() };
            run.charge_items(a.len() + b.len(), copied + b.len())?;
            Arc::make_mut(&mut a).extend(b.iter().map(|(key, value)| (key.clone(), value.clone())));
            Value::Object(a)
        }
        (l, r) => return Err(fail(format!("{} and {} cannot be added", described(&l), described(r)))),
    })
}

fn subtract(run: &Run<'_>, l: Value, r: &Value) -> Flow<Value> {
    match (l, r) {
        (Value::Array(mut a), Value::Array(b)) => {
            run.charge_pairs(&a, b)?;
            Arc::make_mut(&mut a).retain(|item| !b.contains(item));
            Ok(Value::Array(a))
        }
        (l, r) => Err(fail(format!("{} cannot be subtracted from {}", described(r), described(&l)))),
    }
}

fn multiply(run: &Run<'_>, l: Value, r: &Value, repeat: bool) -> Flow<Value> {
    match (l, r) {
        (Value::Number(count), Value::String(text)) if repeat => repeated(run, text, &count),
        (Value::String(text), Value::Number(count)) if repeat => repeated(run, &text, count),
        (Value::Object(mut a), Value::Object(b)) => {
            merge(run, &mut a, b, 0)?;
            Ok(Value::Object(a))
        }
        (l @ Value::String(_), r @ Value::Number(_)) | (l @ Value::Number(_), r @ Value::String(_)) => {
            let hint = r#"convert the string with `tonumber`, or repeat it with `"\(.text)" * .count`"#;
            Err(fail(format!("{} and {} cannot be multiplied: {hint}", described(&l), described(r))))
        }
        (l, r) => Err(fail(format!("{} and {} cannot be multiplied", described(&l), described(r)))),
    }
}

fn repeated(run: &Run<'_>, text: &Text, count: &Number) -> Flow<Value> {
    run.charge_number(count)?;
    if *count < Number::from(0) {
        return Ok(Value::Null);
    }
    let count = if text.is_empty() { 0 } else { usize::try_from(num::index(count)).unwrap_or(usize::MAX) };
    let len = text.len().saturating_mul(count);
    run.charge_text(len, len)?;
    Ok(Value::String(text.repeat(count)))
}

fn merge(run: &Run<'_>, a: &mut Arc<Members>, b: &Members, depth: usize) -> Flow {
    if depth > MAX_MERGE_DEPTH {
        return Err(limit("the objects to merge are nested too deeply"));
    }
    run.charge_items(a.len() + b.len(), a.len() + b.len())?;
    let a = Arc::make_mut(a);
    for (key, value) in b {
        match (a.get_mut(key), value) {
            (Some(Value::Object(inner)), Value::Object(other)) => merge(run, inner, other, depth + 1)?,
            (Some(inner), other) => *inner = other.clone(),
            (None, other) => drop(a.insert(key.clone(), other.clone())),
        }
    }
    Ok(())
}

fn divide(run: &Run<'_>, l: Value, r: &Value) -> Flow<Value> {
    match (&l, r) {
        (Value::String(text), Value::String(separator)) => split(run, text, separator),
        _ => Err(fail(format!("{} cannot be divided by {}", described(&l), described(r)))),
    }
}

/// Splits a string at a separator, or into characters if the separator is empty.
pub(crate) fn split(run: &Run<'_>, text: &Text, separator: &str) -> Flow<Value> {
    let part = |part: &str| Value::String(text.try_slice_ref(part).unwrap_or_else(|| Text::from(part)));
    let parts: Vec<Value> = if text.is_empty() {
        Vec::new()
    } else if separator.is_empty() {
        text.chars().map(|c| Value::String(Text::from(c.encode_utf8(&mut [0; 4]) as &str))).collect()
    } else {
        text.as_str().split(separator).map(part).collect()
    };
    run.charge_items(parts.len(), parts.len())?;
    Ok(Value::array(parts))
}

/// Describes a value for messages: its type, and short numbers themselves.
pub(crate) fn described(value: &Value) -> String {
    match value {
        Value::Number(number) => {
            let text = number.to_text();
            if text.len() <= 24 { format!("number {text}") } else { "number".to_owned() }
        }
        other => other.type_name().to_owned(),
    }
}

/// Describes a key for messages.
pub(crate) fn key_name(key: &Value) -> String {
    match key {
        Value::String(text) => {
            let short: String = text.chars().take(40).collect();
            format!("\"{short}\"")
        }
        other => described(other),
    }
}

/// Returns the part of a value under a key, borrowed if possible.
pub(crate) fn index<'v>(value: &'v Value, key: &Value) -> Flow<std::borrow::Cow<'v, Value>> {
    use std::borrow::Cow::{Borrowed, Owned};
    Ok(match (value, key) {
        (Value::Object(members), Value::String(key)) => Borrowed(members.get(key.as_str()).unwrap_or(&NULL)),
        (Value::Array(items), Value::Number(at)) => {
            Borrowed(position(num::index(at), items.len()).and_then(|at| items.get(at)).unwrap_or(&NULL))
        }
        (Value::Null, Value::String(_) | Value::Number(_) | Value::Null) => Borrowed(&NULL),
        (Value::Array(items), Value::Array(part)) => Owned(array_indices(items, part)),
        (Value::Null | Value::Array(_) | Value::String(_), Value::Object(range)) => {
            let bound = |name: &str| range.get(name).unwrap_or(&NULL);
            Owned(slice(value, bound("start"), bound("end"))?)
        }
        _ => return Err(fail(format!("{} cannot be indexed with {}", described(value), key_name(key)))),
    })
}

/// Returns the member of an object, for constant keys.
#[inline(always)]
pub(crate) fn member<'v>(value: &'v Value, key: &Text, near: &Near) -> Flow<&'v Value> {
    match value {
        Value::Object(members) => Ok(near.member(members).unwrap_or(&NULL)),
        Value::Null => Ok(&NULL),
        _ => Err(no_member(value, key)),
    }
}

#[cold]
fn no_member(value: &Value, key: &str) -> Stop {
    fail(format!("{} cannot be indexed with \"{key}\"", described(value)))
}

/// Returns the position of an index, which counts from the end if negative.
pub(crate) fn position(index: i64, len: usize) -> Option<usize> {
    match usize::try_from(index) {
        Ok(index) => (index < len).then_some(index),
        Err(_) => len.checked_sub(usize::try_from(index.unsigned_abs()).ok()?),
    }
}

/// Returns the bounds of a slice, within `0..=len`.
pub(crate) fn bounds(from: &Value, to: &Value, len: usize) -> Flow<(usize, usize)> {
    let bound = |value: &Value, default: usize, up: bool| match value {
        Value::Null => Ok(default),
        Value::Number(number) => {
            let at = num::index(number);
            let at = if up && !number.is_integer() { at.saturating_add(1) } else { at };
            Ok(match usize::try_from(at) {
                Ok(at) => at.min(len),
                Err(_) => len.saturating_sub(usize::try_from(at.unsigned_abs()).unwrap_or(usize::MAX)),
            })
        }
        other => Err(fail(format!("the bounds of a slice must be numbers, not {}", described(other)))),
    };
    let from = bound(from, 0, false)?;
    Ok((from, bound(to, len, true)?.max(from)))
}

/// Returns `.[from:to]`, counted in characters for strings.
pub(crate) fn slice(value: &Value, from: &Value, to: &Value) -> Flow<Value> {
    match value {
        Value::Null => Ok(Value::Null),
        Value::Array(items) => {
            let (from, to) = bounds(from, to, items.len())?;
            Ok(items.get(from..to).unwrap_or_default().iter().cloned().collect())
        }
        Value::String(text) => {
            let len = if text.is_ascii() { text.len() } else { text.chars().count() };
            let (from, to) = bounds(from, to, len)?;
            let byte = |at: usize| {
                if len == text.len() { at } else { text.char_indices().nth(at).map_or(text.len(), |(byte, _)| byte) }
            };
            Ok(Value::String(text.try_slice(byte(from)..byte(to)).unwrap_or_default()))
        }
        other => Err(fail(format!("{} cannot be sliced", described(other)))),
    }
}

/// Returns the positions of `part` in an array. Matches may overlap.
pub(crate) fn array_indices(items: &[Value], part: &[Value]) -> Value {
    if part.is_empty() {
        return Value::array(Vec::new());
    }
    let found = items.windows(part.len()).enumerate().filter(|(_, window)| *window == part);
    found.map(|(at, _)| count(at)).collect()
}

/// Converts a count to a value.
pub(crate) fn count(n: usize) -> Value {
    Value::from(i64::try_from(n).unwrap_or(i64::MAX))
}
