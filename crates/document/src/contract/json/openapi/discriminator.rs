//! The keyword `discriminator`: the value of a member selects the schema of an object.
//!
//! The choices are the alternatives of `oneOf` or `anyOf`, or else the schemas that extend the schema with `allOf`. They
//! become an `anyOf` whose alternatives exclude each other. A choice refers back to a copy of the schema without the
//! discriminator, so there is no cycle.

use std::collections::{HashMap, HashSet};

use serde_json::{Map, Value as Json, json};

use crate::contract::json::sources::{Location, Sources};
use crate::format::json::pointer;
use crate::message::{Members, Text, Value};

use super::schema::{items, object};
use super::{NAMED, Translator};

/// The maximum number of schemas that describe one value through `allOf` and `$ref`.
const MOST_PARTS: usize = 200;

/// The schemas that a discriminator selects.
pub(super) struct Choice {
    property: Text,
    /// The keyword with the alternatives, or `None` if the choices extend the schema.
    keyword: Option<&'static str>,
    /// Each schema with the values that select it.
    branches: Vec<(Location, Vec<Value>)>,
    /// Whether every choice extends the schema, and so has its rules.
    is_family: bool,
    /// Whether an alternative allows other values than objects. No member can select it.
    has_others: bool,
}

impl Choice {
    /// Returns whether the choice takes the place of a keyword. `is_base` is true for the copy without the choice.
    pub(super) fn replaces(&self, keyword: &str, is_base: bool) -> bool {
        self.keyword == Some(keyword) && (is_base || !self.has_others)
    }
}

/// The named schemas that extend other schemas.
pub(super) struct Families {
    descendants: HashMap<Location, Vec<Location>>,
}

impl Families {
    pub(super) fn new(sources: &Sources, schemas: &[Location]) -> Self {
        let mut descendants: HashMap<Location, Vec<Location>> = HashMap::new();
        for named in schemas.iter().filter(|schema| name_of(schema).is_some()) {
            for (ancestor, schema) in parts(sources, named, true).into_iter().skip(1) {
                if schema.get("discriminator").is_some() {
                    descendants.entry(ancestor).or_default().push(named.clone());
                }
            }
        }
        Self { descendants }
    }

    /// Returns whether the discriminator of `parent` can select a schema, or one that extends it.
    pub(super) fn is_chosen_by(&self, sources: &Sources, schema: &Location, parent: &Location) -> bool {
        let choice = sources.schema(parent).and_then(|(_, value)| self.choice(sources, value, parent));
        let mut branches = choice.into_iter().flat_map(|choice| choice.branches);
        branches.any(|(branch, _)| parts(sources, &branch, true).iter().any(|(part, _)| part == schema))
    }

    /// Returns the choice that a schema describes. Returns `None` if it has no discriminator, or if the values do not
    /// tell all alternatives apart. Then the alternatives apply as they are written.
    pub(super) fn choice(&self, sources: &Sources, schema: &Value, place: &Location) -> Option<Choice> {
        let discriminator = schema.get("discriminator")?;
        let property = Text::from(discriminator.get("propertyName").unwrap_or(discriminator).as_str()?);
        let keyword = ["oneOf", "anyOf"].into_iter().find(|keyword| !items(schema, keyword).is_empty());
        let mut branches: Vec<(Location, Vec<Value>)> = Vec::new();
        for (value, target) in mapping(sources, discriminator, place) {
            match branches.iter_mut().find(|(known, _)| *known == target) {
                Some((_, values)) => values.push(value),
                None => branches.push((target, vec![value])),
            }
        }
        let candidates: Vec<Location> = match keyword {
            Some(keyword) => {
                let places = (0..items(schema, keyword).len()).map(|at| place.below(keyword).below(&at.to_string()));
                places.map(|inline| referred(sources, &inline).unwrap_or(inline)).collect()
            }
            None => self.descendants.get(place).cloned().unwrap_or_default(),
        };
        let mut has_others = false;
        for candidate in candidates {
            let types = types(sources, &candidate);
            has_others |= keyword.is_some() && types.iter().any(|name| *name != "object");
            if !types.is_empty() && !types.contains(&"object") {
                continue;
            }
            if branches.iter().all(|(known, _)| *known != candidate) {
                let (_, own) = sources.schema(&candidate)?;
                let mut values = allowed(sources, &candidate, &property);
                let renamed = ["x-discriminator-value", "x-ms-discriminator-value"].iter().find_map(|key| own.get(key));
                let name = renamed.cloned().or_else(|| name_of(&candidate));
                values.extend(name.filter(|name| !values.contains(name)));
                branches.push((candidate, values));
            }
        }
        if keyword.is_none() && !branches.is_empty() && branches.iter().all(|(known, _)| known != place) {
            // The schema itself stands for its name, and for the allowed values that select no other schema.
            let mut values = allowed(sources, place, &property);
            values.extend(name_of(place).filter(|name| !values.contains(name)));
            values.retain(|value| branches.iter().all(|(_, taken)| !taken.contains(value)));
            branches.extend((!values.is_empty()).then(|| (place.clone(), values)));
        }
        let mut all: Vec<&Value> = branches.iter().flat_map(|(_, values)| values).collect();
        all.sort_unstable();
        let is_clear = all.windows(2).all(|pair| pair.first() != pair.last());
        let is_complete = !branches.is_empty() && branches.iter().all(|(_, values)| !values.is_empty());
        let extends = |branch: &Location| parts(sources, branch, true).iter().any(|(part, _)| part == place);
        let is_family = !has_others && branches.iter().all(|(branch, _)| extends(branch));
        (is_clear && is_complete).then_some(Choice { property, keyword, branches, is_family, has_others })
    }
}

impl Translator<'_> {
    /// Adds a choice to the translation of its schema.
    pub(super) fn choose(&mut self, choice: Choice, mut schema: Members, place: &Location) -> Members {
        let Choice { property, keyword, branches, is_family, .. } = choice;
        let mut alternative = |(target, values): (Location, Vec<Value>)| {
            let is_base = target == *place;
            object([
                ("required", Value::array(vec![Value::String(property.clone())])),
                ("properties", object([(&property, object([("enum", Value::array(values))]))])),
                ("$ref", self.refer_to(target, is_base)),
            ])
        };
        let mut choice = Members::default();
        choice.insert(Text::borrowed("anyOf"), branches.into_iter().map(&mut alternative).collect());
        choice.insert(Text::borrowed("discriminator"), object([("propertyName", Value::String(property))]));
        if let Some((keyword, written)) = keyword.and_then(|keyword| Some((keyword, schema.remove(keyword)?))) {
            let is_object = object([("type", Value::from("object"))]);
            let parts = [("if", is_object), ("then", Value::object(choice)), ("else", object([(keyword, written)]))];
            choice = parts.into_iter().map(|(key, part)| (Text::borrowed(key), part)).collect();
        }
        if is_family {
            // Otherwise the rules of the schema would apply twice, at each level of a recursive document.
            let kept = ["description", "title", "type"].into_iter();
            choice.extend(kept.filter_map(|key| Some((Text::borrowed(key), schema.remove(key)?))));
            return choice;
        }
        let others = schema.get("allOf").map_or(&[][..], |all| if let Value::Array(all) = all { all } else { &[] });
        let all = others.iter().cloned().chain([Value::object(choice)]).collect();
        schema.insert(Text::borrowed("allOf"), all);
        schema
    }
}

/// Replaces a translated choice with conditions, for the engine. It then validates only the selected schema, and
/// reports the violations of that schema.
pub(in crate::contract::json) fn select_by_condition(schema: &mut Map<String, Json>) {
    let Some(Json::String(property)) =
        schema.remove("discriminator").and_then(|mut all| all.get_mut("propertyName").map(Json::take))
    else {
        return;
    };
    let Some(Json::Array(alternatives)) = schema.remove("anyOf") else { return };
    let (mut conditions, mut values) = (Vec::new(), Vec::new());
    for mut alternative in alternatives {
        let selected = alternative.as_object_mut().and_then(|members| members.remove("$ref"));
        let own = alternative.get("properties").and_then(|all| all.get(&property)?.get("enum")?.as_array());
        values.extend(own.into_iter().flatten().cloned());
        conditions.push(json!({ "if": { "type": "object", "allOf": [alternative] }, "then": { "$ref": selected } }));
    }
    conditions
        .push(json!({ "type": "object", "required": [&property], "properties": { &property: { "enum": values } } }));
    schema.insert("allOf".to_owned(), conditions.into());
}

/// Returns the explicit values of a discriminator with their schemas. A schema is a reference or a name.
fn mapping(sources: &Sources, discriminator: &Value, place: &Location) -> Vec<(Value, Location)> {
    let (Some(Value::Object(mapping)), Some(source)) = (discriminator.get("mapping"), sources.source(&place.path))
    else {
        return Vec::new();
    };
    let resolve = |reference: &str| sources.resolve(source.resources.base_at(&place.at), reference).ok();
    let target = |to: &str| resolve(&format!("#/components/schemas/{to}")).or_else(|| resolve(to));
    mapping.iter().filter_map(|(value, to)| Some((Value::String(value.clone()), target(to.as_str()?)?))).collect()
}

/// Returns the schemas of a member of an object. Unless `inherits` is set, extended schemas do not count.
pub(super) fn member<'s>(sources: &'s Sources, place: &Location, name: &str, inherits: bool) -> Vec<&'s Value> {
    let declared = parts(sources, place, inherits).into_iter().map(|(part, _)| part.below("properties").below(name));
    declared.flat_map(|member| parts(sources, &member, true)).map(|(_, schema)| schema).collect()
}

/// Returns the values that a schema itself lists for a member.
fn allowed(sources: &Sources, place: &Location, name: &str) -> Vec<Value> {
    let listed = |one: &Value| items(one, "enum").iter().chain(one.get("const")).cloned().collect::<Vec<_>>();
    member(sources, place, name, false).into_iter().map(listed).find(|values| !values.is_empty()).unwrap_or_default()
}

/// Returns the types that a schema names.
fn types<'s>(sources: &'s Sources, place: &Location) -> Vec<&'s str> {
    let named = |(_, part): (_, &'s Value)| items(part, "type").iter().chain(part.get("type"));
    parts(sources, place, true).into_iter().flat_map(named).filter_map(Value::as_str).collect()
}

/// Returns the name of a named schema.
fn name_of(schema: &Location) -> Option<Value> {
    let (place, _) = schema.at.rsplit_once('/')?;
    pointer::tokens(&schema.at).last().filter(|_| NAMED.contains(&place)).map(|name| Value::from(&*name))
}

/// Returns the target of the schema at a place, if it is a reference.
fn referred(sources: &Sources, place: &Location) -> Option<Location> {
    let (source, schema) = sources.schema(place)?;
    sources.resolve(source.resources.base_at(&place.at), schema.get("$ref")?.as_str()?).ok()
}

/// Returns a schema, and those that describe the same value through `allOf` and, with `follows`, through `$ref`.
fn parts<'s>(sources: &'s Sources, place: &Location, follows: bool) -> Vec<(Location, &'s Value)> {
    let (mut found, mut seen, mut next) = (Vec::new(), HashSet::new(), vec![place.clone()]);
    while let Some(place) = next.pop().filter(|_| found.len() < MOST_PARTS) {
        let Some((_, schema)) = sources.schema(&place).filter(|_| seen.insert(place.clone())) else { continue };
        next.extend((0..items(schema, "allOf").len()).map(|at| place.below("allOf").below(&at.to_string())));
        next.extend(referred(sources, &place).filter(|_| follows));
        found.push((place, schema));
    }
    found
}
