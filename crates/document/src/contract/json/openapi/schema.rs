//! Translates one schema of an OpenAPI file. A keyword with a mistake is omitted with a warning, because users cannot
//! correct the file of a vendor.

use crate::contract::json::node::is_held_exactly;
use crate::contract::json::source::below;
use crate::contract::json::sources::Location;
use crate::contract::json::subschemas::{MANY, NAMED, ONE};
use crate::diagnostic::{Diagnostic, codes};
use crate::message::{Members, Text, Value};

use super::Translator;
use super::discriminator::member;

const TYPES: [&str; 7] = ["array", "boolean", "integer", "null", "number", "object", "string"];
/// The keywords that describe a value, and do not restrict it.
const NOTES: [&str; 7] = ["default", "deprecated", "description", "examples", "readOnly", "title", "writeOnly"];
/// The keywords that can refuse `null`, apart from `type` and `enum`.
const COMBINING: [&str; 10] =
    ["$ref", "allOf", "anyOf", "const", "discriminator", "else", "if", "not", "oneOf", "then"];
const COUNTS: [&str; 8] =
    ["maxContains", "maxItems", "maxLength", "maxProperties", "minContains", "minItems", "minLength", "minProperties"];

/// The place of a schema in the schema of an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// The entry itself, or a part of it that describes the same value through `allOf`.
    Whole,
    /// Like `Whole`, for an entry without its discriminator.
    Base,
    Inner,
}

impl Location {
    pub(super) fn below(&self, token: &str) -> Self {
        Self { path: self.path.clone(), at: below(&self.at, token) }
    }
}

/// Creates an object.
pub(super) fn object<const N: usize>(members: [(&str, Value); N]) -> Value {
    members.into_iter().map(|(key, value)| (Text::from(key), value)).collect()
}

/// Returns the items of a member that is an array.
pub(super) fn items<'v>(schema: &'v Value, key: &str) -> &'v [Value] {
    match schema.get(key) {
        Some(Value::Array(items)) => items,
        _ => &[],
    }
}

impl Translator<'_> {
    /// Translates the schema of the current entry.
    pub(super) fn entry(&mut self, origin: &Location, is_base: bool) -> Value {
        let schema = self.sources.schema(origin).map_or(Value::Bool(true), |(_, schema)| schema.clone());
        self.schema(&schema, origin, if is_base { Role::Base } else { Role::Whole })
    }

    /// The recursion is no deeper than the file.
    fn schema(&mut self, schema: &Value, place: &Location, role: Role) -> Value {
        let members = match schema {
            Value::Object(members) => members,
            Value::Bool(_) => return schema.clone(),
            _ => {
                self.omit(place, "it is not a schema");
                return Value::Bool(true);
            }
        };
        let is_reference =
            self.ignores_beside_references && members.get("$ref").is_some_and(|to| to.as_str().is_some());
        let choice = self.families.choice(self.sources, schema, place).filter(|_| !is_reference);
        let mut out = Members::default();
        for (key, value) in members.iter() {
            let is_replaced = choice.as_ref().is_some_and(|choice| choice.replaces(key, role == Role::Base));
            if !is_replaced && (!is_reference || key == "$ref" || NOTES.contains(&key.as_str())) {
                out.extend(self.keyword(key, value, (schema, place), role));
            }
        }
        for (flag, bound) in [("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")] {
            // Before version 3.1, it is a flag of the bound.
            if matches!(out.get(flag), Some(Value::Bool(_))) && out.remove(flag) == Some(Value::Bool(true)) {
                let limit = out.remove(bound);
                out.extend(limit.map(|limit| (Text::borrowed(flag), limit)));
            }
        }
        if let Some(choice) = choice.filter(|_| role != Role::Base) {
            out = self.choose(choice, out, place);
        }
        if ["nullable", "x-nullable"].iter().any(|key| members.get(key) == Some(&Value::Bool(true))) {
            allow_null(&mut out);
        }
        Value::object(out)
    }

    /// Translates a keyword of a schema. Returns `None` for a keyword without an effect.
    fn keyword(
        &mut self,
        key: &Text,
        value: &Value,
        (schema, around): (&Value, &Location),
        role: Role,
    ) -> Option<(Text, Value)> {
        let (name, place) = (key.as_str(), around.below(key));
        let translated = match (name, value) {
            ("$ref" | "$dynamicRef", Value::String(reference)) => {
                return Some((Text::borrowed("$ref"), self.reference(reference, &place, role)?));
            }
            ("$defs" | "definitions", _) => return None,
            ("example", _) if schema.get("examples").is_none() => {
                return Some((Text::borrowed("examples"), Value::array(vec![value.clone()])));
            }
            ("type", Value::String(file)) if file == "file" => return None,
            ("required", Value::Array(names)) => self.required(names, around),
            ("items", Value::Array(_)) => return self.omit(&place, "it must be one schema"),
            (_, Value::Array(schemas)) if MANY.contains(&name) && !schemas.is_empty() => {
                let role = if name == "allOf" && role != Role::Inner { Role::Whole } else { Role::Inner };
                let one = |(index, one): (usize, &Value)| self.schema(one, &place.below(&index.to_string()), role);
                schemas.iter().enumerate().map(one).collect()
            }
            ("dependencies", _) => return self.omit(&place, "OpenAPI does not have it"),
            (_, Value::Object(named)) if NAMED.contains(&name) => {
                let mut translated = Members::default();
                for (key, one) in named.iter() {
                    match (name == "patternProperties").then(|| self.sources.patterns.get(key)) {
                        Some(Err(reason)) => drop(self.omit(&place.below(key), &reason)),
                        _ => drop(translated.insert(key.clone(), self.schema(one, &place.below(key), Role::Inner))),
                    }
                }
                Value::object(translated)
            }
            _ if ONE.contains(&name) => self.schema(value, &place, Role::Inner),
            _ => match self.check(name, value)? {
                Ok(()) => value.clone(),
                Err(reason) => return self.omit(&place, &reason),
            },
        };
        Some((key.clone(), translated))
    }

    /// Checks the value of a keyword without subschemas. Returns `None` for an unknown keyword.
    fn check(&self, name: &str, value: &Value) -> Option<Result<(), String>> {
        let is_type = |value: &Value| value.as_str().is_some_and(|name| TYPES.contains(&name));
        let is_held = |value: &Value| !matches!(value, Value::Number(number) if !is_held_exactly(number));
        let is_names =
            |value: &Value| matches!(value, Value::Array(all) if all.iter().all(|one| one.as_str().is_some()));
        let is_valid = match (name, value) {
            ("pattern", Value::String(pattern)) => return Some(self.sources.patterns.get(pattern).map(drop)),
            ("type", Value::Array(types)) => !types.is_empty() && types.iter().all(is_type),
            ("type", _) => is_type(value),
            ("enum", Value::Array(values)) => !values.is_empty() && values.iter().all(is_held),
            ("const", _) => is_held(value),
            ("format", Value::String(_)) | ("uniqueItems", Value::Bool(_)) => true,
            ("minimum" | "maximum", Value::Number(_)) => true,
            ("exclusiveMinimum" | "exclusiveMaximum", Value::Number(_) | Value::Bool(_)) => true,
            ("multipleOf", Value::Number(_)) => *value > Value::from(0),
            ("dependentRequired", Value::Object(named)) => named.values().all(is_names),
            (_, Value::Number(count)) if COUNTS.contains(&name) => count.as_i64().is_some_and(|count| count >= 0),
            ("examples", Value::Array(_)) => true,
            ("examples", _) => return None,
            _ if NOTES.contains(&name) => true,
            ("pattern" | "enum" | "format" | "uniqueItems" | "required" | "dependentRequired", _) => false,
            ("minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" | "multipleOf", _) => false,
            _ if COUNTS.contains(&name) || MANY.contains(&name) || NAMED.contains(&name) => false,
            _ => return None,
        };
        Some(is_valid.then_some(()).ok_or_else(|| "its value is not valid".to_owned()))
    }

    /// Translates `required`. A contract does not know whether it describes a request or a response, so members that
    /// belong to only one of them are optional.
    fn required(&self, names: &[Value], place: &Location) -> Value {
        let is_marked =
            |one: &Value| ["readOnly", "writeOnly"].iter().any(|key| one.get(key) == Some(&Value::Bool(true)));
        // The member can be declared in another part of the same `allOf`.
        let mut whole = place.clone();
        while let Some((outer, _)) = whole.at.rsplit_once("/allOf/").filter(|(_, index)| !index.contains('/')) {
            whole.at.truncate(outer.len());
        }
        let is_one_way = |name: &str| member(self.sources, &whole, name, true).into_iter().any(is_marked);
        let mut required: Vec<&str> = Vec::new();
        for name in names.iter().filter_map(Value::as_str) {
            if !required.contains(&name) && !is_one_way(name) {
                required.push(name);
            }
        }
        required.into_iter().map(Value::from).collect()
    }

    fn reference(&mut self, reference: &str, place: &Location, role: Role) -> Option<Value> {
        let source = self.sources.source(&place.path)?;
        match self.sources.resolve(source.resources.base_at(&place.at), reference) {
            Ok(target) => {
                let current = &self.description.entries.get(self.current)?.origin;
                let is_base = role != Role::Inner && self.families.is_chosen_by(self.sources, current, &target);
                Some(self.refer_to(target, is_base))
            }
            Err(unresolved) => {
                let entry = self.description.entries.get_mut(self.current)?;
                entry.errors.extend(unresolved.diagnostic(self.sources, source, &place.at));
                None
            }
        }
    }

    /// Warns that the keyword at a place has no effect.
    fn omit(&mut self, place: &Location, reason: &str) -> Option<(Text, Value)> {
        let source = self.sources.source(&place.path)?;
        let key = crate::format::json::pointer::tokens(&place.at).last().unwrap_or_default();
        let message = format!("`{key}` has no effect here: {reason}");
        let found =
            Diagnostic::warning(codes::CONTRACT_KEYWORD, &source.file, source.key_span(&place.at, &key), message);
        self.description.warnings.push(found.hint("the other rules of the schema apply; tell the author of the file"));
        None
    }
}

/// Makes a translated schema accept `null`.
fn allow_null(schema: &mut Members) {
    for (key, null) in [("type", Value::from("null")), ("enum", Value::Null)] {
        if let Some(allowed) = schema.get_mut(key) {
            let mut all = if let Value::Array(all) = allowed { all.to_vec() } else { vec![allowed.clone()] };
            all.extend((!all.contains(&null)).then_some(null));
            *allowed = Value::array(all);
        }
    }
    let combining: Members =
        COMBINING.iter().filter_map(|key| Some((Text::borrowed(key), schema.remove(key)?))).collect();
    if !combining.is_empty() {
        let condition = [Value::object(combining), object([("type", Value::from("null"))])];
        schema.insert(Text::borrowed("anyOf"), Value::array(condition.into()));
    }
}
