//! Schemas for other programs: in draft 2020-12, and without references to the files of the project.

use std::collections::VecDeque;

use crate::message::{Members, Text, Value};

use super::subschemas::{MANY, NAMED, ONE};
use super::{Contract, Outline};

/// Keywords that name schemas, and notes for their authors. The new references do not need these names.
const OMITTED: [&str; 11] = [
    "$anchor",
    "$comment",
    "$defs",
    "$dynamicAnchor",
    "$id",
    "$recursiveAnchor",
    "$schema",
    "$vocabulary",
    "definitions",
    "discriminator",
    "id",
];

/// A function that returns the new reference to a schema. It also gets the reference as it is written.
type Refer<'r> = dyn FnMut(Outline, &str) -> String + 'r;

impl Contract {
    /// Returns one JSON Schema of the documents in JSON form, with all schemas that it refers to in `$defs`. Returns `None`
    /// if their root element is not known.
    pub fn standalone_schema(&self) -> Option<Value> {
        if self.xml_schema().is_some() {
            return Some(self.xml_plan()?.json_schema(self.reference()));
        }
        let root = self.outline()?;
        let (mut known, mut open) = (vec![(root.clone(), "#".to_owned())], VecDeque::from([(root, String::new())]));
        let mut schemas = Members::default();
        while let Some((outline, name)) = open.pop_front() {
            let schema = outline.portable(&mut |target, written| {
                if let Some((_, reference)) = known.iter().find(|(known, _)| *known == target) {
                    return reference.clone();
                }
                let reference = |name: &str| format!("#/$defs/{name}");
                let mut name = last_word(written).to_owned();
                if name.is_empty() || known.iter().any(|(_, known)| *known == reference(&name)) {
                    name = format!("{name}.{}", known.len());
                }
                known.push((target.clone(), reference(&name)));
                open.push_back((target, name.clone()));
                reference(&name)
            });
            schemas.append(name.into(), schema);
        }
        Some(match schemas.remove("")? {
            Value::Object(root) if !schemas.is_empty() => {
                let members = root.iter().map(|(key, value)| (key.clone(), value.clone()));
                members.chain([(Text::borrowed("$defs"), Value::object(schemas))]).collect()
            }
            root => root,
        })
    }
}

/// Returns the last word of a reference, such as `money` for `common.json#/$defs/money`.
fn last_word(reference: &str) -> &str {
    let is_separator = |character: char| !character.is_ascii_alphanumeric() && !matches!(character, '-' | '_');
    reference.trim_end_matches('#').trim_end_matches(".json").rsplit(is_separator).next().unwrap_or_default()
}

impl Outline {
    /// Returns the schema in draft 2020-12, with the references that `refer` returns.
    pub fn portable(&self, refer: &mut Refer<'_>) -> Value {
        self.converted(refer, false)
    }

    /// `has_own_base` is set below an `$id` inside a file. References there are omitted, because they are not relative to
    /// the file.
    fn converted(&self, refer: &mut Refer<'_>, has_own_base: bool) -> Value {
        let Value::Object(members) = self.schema() else { return self.schema().clone() };
        let has_own_base = has_own_base || (self.has_own_base() && !is_anchor(self.schema()));
        let is_reference_only = self.ignores_beside_references() && members.contains_key("$ref");
        let (mut schema, mut references) = (Members::default(), Vec::new());
        for (key, value) in members.iter() {
            match key.as_str() {
                "$ref" | "$dynamicRef" | "$recursiveRef" => {
                    let reference = value.as_str().filter(|_| !has_own_base);
                    let target = reference.and_then(|reference| Some((self.refers(reference)?, reference)));
                    references.extend(target.map(|(target, written)| match target.schema() {
                        Value::Bool(schema) => Value::Bool(*schema),
                        _ => Value::from(refer(target, written).as_str()),
                    }));
                }
                name if OMITTED.contains(&name) || (is_reference_only && name != "description") => {}
                name => {
                    let mut part = |value: &Value| self.part(value).converted(refer, has_own_base);
                    let value = match value {
                        Value::Array(items) if MANY.contains(&name) => items.iter().map(part).collect(),
                        Value::Object(named) if NAMED.contains(&name) => {
                            named.iter().map(|(name, value)| (name.clone(), part(value))).collect()
                        }
                        value if ONE.contains(&name) => part(value),
                        value => value.clone(),
                    };
                    schema.insert(key.clone(), value);
                }
            }
        }
        references.into_iter().for_each(|reference| add_reference(&mut schema, reference));
        modernize(&mut schema);
        Value::object(schema)
    }
}

/// Adds a reference or a boolean schema.
fn add_reference(schema: &mut Members, reference: Value) {
    let key = Text::borrowed("$ref");
    let further = match reference {
        Value::String(_) if !schema.contains_key(&key) => return schema.append(key, reference),
        Value::String(_) => Value::from_iter([(key, reference)]),
        boolean => boolean,
    };
    let all = if let Some(Value::Array(all)) = schema.get("allOf") { all.to_vec() } else { Vec::new() };
    schema.insert(Text::borrowed("allOf"), all.into_iter().chain([further]).collect());
}

/// Replaces keywords of older drafts.
fn modernize(schema: &mut Members) {
    let named = |name: &'static str| move |value| (Text::borrowed(name), value);
    let rest = schema.remove("additionalItems");
    if let Some(Value::Array(_)) = schema.get("items") {
        let items = schema.remove("items");
        schema.extend(items.map(named("prefixItems")));
        schema.extend(rest.map(named("items")));
    }
    if let Some(Value::Object(dependencies)) = schema.remove("dependencies") {
        let all = dependencies.iter().map(|(name, needed)| (name.clone(), needed.clone()));
        let (required, schemas): (Members, Members) = all.partition(|(_, needed)| matches!(needed, Value::Array(_)));
        for (keyword, mut members) in [("dependentRequired", required), ("dependentSchemas", schemas)] {
            if let Some(Value::Object(written)) = schema.get(keyword) {
                members.extend(written.iter().map(|(name, needed)| (name.clone(), needed.clone())));
            }
            schema.extend((!members.is_empty()).then(|| Value::object(members)).map(named(keyword)));
        }
    }
    for (exclusive, bound) in [("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")] {
        if let Some(&Value::Bool(is_exclusive)) = schema.get(exclusive) {
            schema.remove(exclusive);
            let value = if is_exclusive { schema.remove(bound) } else { None };
            schema.extend(value.map(named(exclusive)));
        }
    }
}

/// Whether the `$id` of a schema is only an anchor, as in older drafts.
fn is_anchor(schema: &Value) -> bool {
    let id = schema.get("$id").or_else(|| schema.get("id"));
    id.and_then(Value::as_str).is_some_and(|id| id.starts_with('#'))
}
