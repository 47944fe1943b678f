//! Documents as HTML forms.

use crate::message::{Failure, Kind, Limits, Members, Value};

use super::encode::{encode, text};
use super::style::Styles;

/// Writes the members of a document as fields. Without a style, an array is repeated. `null` is omitted.
pub(super) fn flat(document: &Value, styles: &Styles, limits: &Limits) -> Result<String, Failure> {
    let (mut form, members) = (Form::new(limits), members(document)?);
    for (name, value) in members.iter() {
        if let Some(style) = styles.of(name, value) {
            form.add_styled(name, value, style, &|other| members.contains_key(other))?;
            continue;
        }
        let values = if let Value::Array(items) = value { items.as_slice() } else { std::slice::from_ref(value) };
        for value in values.iter().filter_map(text) {
            form.add(&encode(name), &value)?;
        }
    }
    Ok(form.text)
}

/// Writes each value of a document as a field with its path, such as `items[0][price]`. `null` is an empty field.
pub(super) fn nested(document: &Value, limits: &Limits) -> Result<String, Failure> {
    let mut form = Form::new(limits);
    for (name, value) in members(document)?.iter() {
        form.add_nested(&mut key(name, "the document")?, value)?;
    }
    Ok(form.text)
}

/// A form or a query that is being written. It repeats names, so it can be much larger than its document.
pub(super) struct Form {
    pub(super) text: String,
    /// The largest size in bytes.
    most: usize,
}

impl Form {
    pub(super) fn new(limits: &Limits) -> Self {
        Self { text: String::new(), most: limits.body_bytes }
    }

    pub(super) fn add(&mut self, encoded_name: &str, value: &str) -> Result<(), Failure> {
        self.add_encoded(encoded_name, &encode(value))
    }

    pub(super) fn add_encoded(&mut self, name: &str, value: &str) -> Result<(), Failure> {
        let separator = if self.text.is_empty() { "" } else { "&" };
        self.text.extend([separator, name, "=", value]);
        if self.text.len() > self.most {
            return Err(Failure::permanent(Kind::Limit, format!("the form has more than {} bytes", self.most)));
        }
        Ok(())
    }

    /// Adds all values at a path. The limit for the depth of documents bounds the recursion.
    pub(super) fn add_nested(&mut self, path: &mut String, value: &Value) -> Result<(), Failure> {
        match value {
            Value::Array(items) => {
                items.iter().enumerate().try_for_each(|(at, item)| self.add_below(path, &at.to_string(), item))
            }
            Value::Object(members) => members.iter().try_for_each(|(name, member)| self.add_below(path, name, member)),
            other => self.add(path, &text(other).unwrap_or_default()),
        }
    }

    fn add_below(&mut self, path: &mut String, name: &str, value: &Value) -> Result<(), Failure> {
        let (length, key) = (path.len(), key(name, path)?);
        path.extend(["[", key.as_str(), "]"]);
        self.add_nested(path, value)?;
        path.truncate(length);
        Ok(())
    }
}

/// Encodes the name of a member. Receivers decode brackets before they split a path, so a name cannot contain any.
fn key(name: &str, parent: &str) -> Result<String, Failure> {
    if name.is_empty() || name.contains(['[', ']']) {
        let reason = format!("a nested form cannot have the name `{name}` in {parent}: it is empty or has a bracket");
        return Err(Failure::permanent(Kind::Mapping, reason));
    }
    Ok(encode(name))
}

fn members(document: &Value) -> Result<&Members, Failure> {
    match document {
        Value::Object(members) => Ok(members),
        other => Err(Failure::permanent(Kind::Mapping, format!("a form needs an object, not {}", other.type_name()))),
    }
}
