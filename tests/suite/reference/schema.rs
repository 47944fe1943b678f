//! Reads the keys, fixed values and alternatives of a JSON Schema.

use serde_json::Value;

/// A key of a map.
#[derive(PartialEq)]
pub(super) struct Key<'s> {
    pub(super) name: &'s str,
    pub(super) schema: &'s Value,
    pub(super) description: &'s str,
}

pub(super) fn description(schema: &Value) -> &str {
    schema["description"].as_str().unwrap_or_default()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

pub(super) fn required(schema: &Value) -> impl Iterator<Item = &str> {
    list(&schema["required"]).iter().filter_map(Value::as_str)
}

/// Returns the alternatives except `null`, which only makes a key optional.
pub(super) fn alternatives(schema: &Value) -> impl Iterator<Item = &Value> {
    list(&schema["oneOf"]).iter().chain(list(&schema["anyOf"])).filter(|one| one["type"] != "null")
}

/// Returns the JSON types except `null`.
pub(super) fn types(schema: &Value) -> impl Iterator<Item = &str> {
    list(&schema["type"]).iter().chain([&schema["type"]]).filter_map(Value::as_str).filter(|name| *name != "null")
}

/// Returns the alternatives if all of them are fixed values or keys, as for an enum of Rust.
fn variants(schema: &Value) -> impl Iterator<Item = &Value> {
    let is_variant = |one: &Value| ["const", "enum", "properties"].iter().any(|keyword| one.get(keyword).is_some());
    let is_enum = alternatives(schema).all(is_variant);
    alternatives(schema).filter(move |_| is_enum)
}

/// Returns the keys of a map and of its variants. Required keys are first.
pub(super) fn keys(schema: &Value) -> Vec<Key<'_>> {
    let mut keys = Vec::new();
    for (map, fallback) in [(schema, "")].into_iter().chain(variants(schema).map(|one| (one, description(one)))) {
        for (name, schema) in map["properties"].as_object().into_iter().flatten() {
            let key = Key { name, schema, description: schema["description"].as_str().unwrap_or(fallback) };
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    }
    keys.sort_by_key(|key| required(schema).position(|name| name == key.name).unwrap_or(usize::MAX));
    keys
}

/// Returns the fixed values in backticks, with their descriptions.
pub(super) fn constants(schema: &Value) -> Vec<(String, &str)> {
    let mut constants = Vec::new();
    for (one, meaning) in [(schema, "")].into_iter().chain(variants(schema).map(|one| (one, description(one)))) {
        let values = list(&one["enum"]).iter().chain(one.get("const")).filter(|value| !value.is_null());
        constants.extend(values.map(|value| (literal(value), meaning)));
    }
    constants
}

/// Returns a value in backticks.
pub(super) fn literal(value: &Value) -> String {
    value.as_str().map_or_else(|| format!("`{value}`"), |text| format!("`{text}`"))
}

/// Returns a value and all values in it.
pub(super) fn descendants(value: &Value) -> Vec<&Value> {
    let members = value.as_object().into_iter().flat_map(|members| members.values());
    [value].into_iter().chain(members.chain(list(value)).flat_map(descendants)).collect()
}
