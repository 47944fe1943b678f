//! Splits schemas into alternatives. Each alternative has one JSON type and a list of schemas that must all match.

use bigdecimal::BigDecimal;

use crate::contract::json::{At, Pattern, Sources, target};
use crate::message::Value;

/// The maximum number of alternatives at one place. Further `anyOf` and `oneOf` are ignored.
const MOST: usize = 64;
/// The maximum number of schemas at one place. It also ends recursive references.
const MOST_SCHEMAS: usize = 200;
/// The maximum number of references and subschemas that are followed at one place.
const MOST_STEPS: usize = 10_000;

/// All types. Numbers are split into integers and fractions.
pub(super) const TYPES: [&str; 7] = ["object", "array", "string", "integer", "fraction", "boolean", "null"];

/// The values of one type that match all schemas.
#[derive(Clone, Debug)]
pub(super) struct Alternative<'s> {
    pub(super) kind: &'static str,
    pub(super) schemas: Vec<At<'s>>,
}

/// Returns the types that the keyword `type` allows.
pub(super) fn kinds(given: &Value) -> Vec<&'static str> {
    let named: Vec<&str> = match given {
        Value::Array(all) => all.iter().filter_map(Value::as_str).collect(),
        one => one.as_str().into_iter().collect(),
    };
    let allows =
        |kind: &&str| named.contains(kind) || (named.contains(&"number") && matches!(*kind, "integer" | "fraction"));
    TYPES.into_iter().filter(allows).collect()
}

/// Returns the type of a value.
pub(super) fn kind_of(value: &Value) -> &'static str {
    match value {
        Value::Number(number) if number.is_integer() => "integer",
        Value::Number(_) => "fraction",
        other => other.type_name(),
    }
}

/// Splits schemas that must all match. Only `$ref`, `allOf`, `anyOf` and `oneOf` are resolved.
pub(super) fn alternatives<'s>(sources: &'s Sources, schemas: Vec<At<'s>>) -> Vec<Alternative<'s>> {
    let mut done: Vec<Vec<At<'s>>> = Vec::new();
    // Pairs of schemas that still have to be resolved, and schemas that are already resolved.
    let mut open: Vec<(Vec<At<'s>>, Vec<At<'s>>)> = vec![(schemas, Vec::new())];
    let mut steps = 0;
    while let Some((mut rest, mut flat)) = open.pop() {
        steps += 1;
        // After too many steps, the remaining schemas are ignored. The alternative then allows more values than the
        // contract.
        let Some(at) = rest.pop().filter(|_| steps < MOST_STEPS) else {
            done.push(flat);
            continue;
        };
        let members = match at.schema {
            Value::Bool(false) => continue,
            Value::Object(members) if flat.len() < MOST_SCHEMAS => members,
            // An ignored schema can only make the alternative allow more values, never fewer.
            _ => {
                open.push((rest, flat));
                continue;
            }
        };
        let reference = members.get("$ref").and_then(Value::as_str);
        rest.extend(reference.and_then(|reference| target(sources, &at.base, reference)));
        if reference.is_some() && at.base.draft.ignores_beside_references() {
            open.push((rest, flat));
            continue;
        }
        if let Some(Value::Array(all)) = members.get("allOf") {
            rest.extend(all.iter().map(|one| at.part(one)));
        }
        let mut branches: Vec<Vec<At<'s>>> = vec![rest];
        for key in ["anyOf", "oneOf"] {
            let Some(Value::Array(some)) = members.get(key) else { continue };
            if branches.len().saturating_mul(some.len()) + open.len() + done.len() > MOST {
                continue;
            }
            let with = |one: &'s Value, rest: &Vec<At<'s>>| rest.iter().cloned().chain([at.part(one)]).collect();
            branches = branches.iter().flat_map(|rest| some.iter().map(move |one| with(one, rest))).collect();
        }
        flat.push(at.clone());
        open.extend(branches.into_iter().map(|rest| (rest, flat.clone())));
    }
    let of_type = |schemas: Vec<At<'s>>| {
        TYPES.into_iter().filter_map(move |kind| {
            let one = Alternative { kind, schemas: schemas.clone() };
            one.is_possible().then_some(one)
        })
    };
    done.into_iter().flat_map(of_type).collect()
}

impl<'s> Alternative<'s> {
    fn is_possible(&self) -> bool {
        let is_allowed = |given: &Value| kinds(given).contains(&self.kind);
        self.all("type").all(is_allowed) && self.values().is_none_or(|values| !values.is_empty())
    }

    pub(super) fn all(&self, key: &str) -> impl Iterator<Item = &'s Value> {
        self.schemas.iter().filter_map(move |at| at.schema.get(key))
    }

    /// Returns the allowed values, if the schemas list them.
    pub(super) fn values(&self) -> Option<Vec<Value>> {
        let listed: Option<Vec<Value>> = match self.kind {
            "null" => Some(vec![Value::Null]),
            "boolean" => Some(vec![Value::Bool(true), Value::Bool(false)]),
            _ => None,
        };
        let lists = self.schemas.iter().flat_map(|at| {
            let constant = at.schema.get("const").map(|value| vec![value.clone()]);
            let list = match at.schema.get("enum") {
                Some(Value::Array(all)) => Some(all.to_vec()),
                _ => None,
            };
            constant.into_iter().chain(list)
        });
        let mut lists = listed.into_iter().chain(lists);
        let mut values = lists.next()?;
        for list in lists {
            values.retain(|value| list.contains(value));
        }
        values.retain(|value| kind_of(value) == self.kind);
        Some(values)
    }

    /// Returns the largest value of a keyword.
    pub(super) fn most(&self, key: &str) -> Option<BigDecimal> {
        self.all(key).filter_map(decimal).max()
    }

    /// Returns the smallest value of a keyword.
    pub(super) fn least(&self, key: &str) -> Option<BigDecimal> {
        self.all(key).filter_map(decimal).min()
    }

    /// Returns whether a member is required.
    pub(super) fn requires(&self, name: &str) -> bool {
        self.all("required").any(|list| has(list, name))
    }

    /// Returns the names that the schemas define.
    pub(super) fn names(&self) -> Vec<&'s str> {
        let objects = self.all("properties").filter_map(|properties| match properties {
            Value::Object(members) => Some(members),
            _ => None,
        });
        objects.flat_map(|members| members.keys().map(|name| name.as_str())).collect()
    }

    /// Returns the schemas of a property, or `None` if the property is not allowed.
    pub(super) fn property(&self, name: &str) -> Option<Vec<At<'s>>> {
        let mut found = Vec::new();
        for at in &self.schemas {
            let own = of_name(at, name);
            if own.iter().any(|one| *one.schema == Value::Bool(false)) {
                return None;
            }
            found.extend(own);
        }
        Some(found)
    }

    /// Returns the schemas of properties that no name or pattern matches, or `None` if such properties are not allowed.
    pub(super) fn others(&self) -> Option<Vec<At<'s>>> {
        let mut found = Vec::new();
        for at in &self.schemas {
            match at.schema.get("additionalProperties") {
                Some(Value::Bool(false)) => return None,
                Some(schema) => found.push(at.part(schema)),
                None => {}
            }
        }
        Some(found)
    }

    /// Returns the patterns for names, with the schemas of matching properties.
    pub(super) fn patterns(&self) -> Vec<(&'s str, At<'s>)> {
        let of = |at: &At<'s>| match at.schema.get("patternProperties") {
            Some(Value::Object(members)) => {
                members.iter().map(|(pattern, schema)| (pattern.as_str(), at.part(schema))).collect()
            }
            _ => Vec::new(),
        };
        self.schemas.iter().flat_map(of).collect()
    }

    /// Returns the schemas of the item at a position, or `None` if no item is allowed there.
    pub(super) fn item(&self, position: usize) -> Option<Vec<At<'s>>> {
        let longest = self.least("maxItems");
        if longest.is_some_and(|longest| longest <= u64::try_from(position).unwrap_or(u64::MAX)) {
            return None;
        }
        let found: Vec<At<'s>> = self.schemas.iter().filter_map(|at| of_item(at, position)).collect();
        let is_never = found.iter().any(|one| *one.schema == Value::Bool(false));
        (!is_never).then_some(found)
    }

    /// Returns the length of the longest tuple.
    pub(super) fn positions(&self) -> usize {
        self.schemas.iter().map(|at| tuple(at.schema).len()).max().unwrap_or(0)
    }
}

/// Returns whether a list contains a text.
pub(super) fn has(list: &Value, text: &str) -> bool {
    match list {
        Value::Array(all) => all.iter().any(|one| one.as_str() == Some(text)),
        _ => false,
    }
}

pub(super) fn decimal(value: &Value) -> Option<BigDecimal> {
    match value {
        Value::Number(number) => number.to_text().parse().ok(),
        _ => None,
    }
}

/// Returns the schemas that apply to a property in one schema.
pub(super) fn of_name<'s>(at: &At<'s>, name: &str) -> Vec<At<'s>> {
    let mut found: Vec<At<'s>> = Vec::new();
    found.extend(at.schema.get("properties").and_then(|properties| properties.get(name)).map(|own| at.part(own)));
    if let Some(Value::Object(patterns)) = at.schema.get("patternProperties") {
        let matching = patterns.iter().filter(|(pattern, _)| Pattern::matches(pattern, name));
        found.extend(matching.map(|(_, schema)| at.part(schema)));
    }
    if found.is_empty() {
        found.extend(at.schema.get("additionalProperties").map(|schema| at.part(schema)));
    }
    found
}

pub(super) fn tuple(schema: &Value) -> &[Value] {
    match (schema.get("prefixItems"), schema.get("items")) {
        (Some(Value::Array(all)), _) | (None, Some(Value::Array(all))) => all,
        _ => &[],
    }
}

/// Returns the schema that applies to the item at a position in one schema.
pub(super) fn of_item<'s>(at: &At<'s>, position: usize) -> Option<At<'s>> {
    let own = tuple(at.schema).get(position);
    let rest = || at.schema.get("items").filter(|items| !matches!(items, Value::Array(_)));
    // `additionalItems` only applies after a tuple of older drafts.
    let older = || at.schema.get("additionalItems").filter(|_| matches!(at.schema.get("items"), Some(Value::Array(_))));
    own.or_else(rest).or_else(older).map(|schema| at.part(schema))
}
