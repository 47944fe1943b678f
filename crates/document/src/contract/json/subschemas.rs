//! The keywords of JSON Schema that contain schemas, of all drafts.

use crate::format::json::pointer;
use crate::message::{Members, Value};

/// Keywords whose value is one schema.
pub const ONE: [&str; 12] = [
    "additionalItems",
    "additionalProperties",
    "contains",
    "contentSchema",
    "else",
    "if",
    "items",
    "not",
    "propertyNames",
    "then",
    "unevaluatedItems",
    "unevaluatedProperties",
];
/// Keywords whose value is an array of schemas (`items` in older drafts).
pub const MANY: [&str; 5] = ["allOf", "anyOf", "items", "oneOf", "prefixItems"];
/// Keywords whose value is an object of schemas.
pub const NAMED: [&str; 6] =
    ["$defs", "definitions", "dependencies", "dependentSchemas", "patternProperties", "properties"];

/// Visits the schemas directly inside a schema. During each visit, `at` is extended to the pointer of that schema.
pub(crate) fn each<'v>(schema: &'v Value, at: &mut String, mut visit: impl FnMut(&'v Value, &mut String)) {
    let Value::Object(members) = schema else { return };
    let mut inside = |tokens: &[&str], value: &'v Value| {
        let length = at.len();
        tokens.iter().for_each(|token| pointer::push(at, token));
        visit(value, at);
        at.truncate(length);
    };
    for (key, value) in members.iter() {
        let key = key.as_str();
        match value {
            Value::Array(items) if MANY.contains(&key) => {
                items.iter().enumerate().for_each(|(index, item)| inside(&[key, &index.to_string()], item));
            }
            Value::Object(named) if NAMED.contains(&key) => {
                named.iter().for_each(|(name, member)| inside(&[key, name], member));
            }
            _ if ONE.contains(&key) => inside(&[key], value),
            _ => {}
        }
    }
}

/// Visits a schema and all schemas in it, with their pointers. The recursion is no deeper than the file.
pub(crate) fn all<'v>(schema: &'v Value, at: &mut String, visit: &mut impl FnMut(&'v Members, &str)) {
    if let Value::Object(members) = schema {
        visit(members, at);
        each(schema, at, |inner, at| all(inner, at, visit));
    }
}
