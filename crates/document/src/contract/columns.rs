//! The columns of CSV and their types, from the JSON Schema of one row.
//!
//! The types only choose how a cell is read, and the contract still validates each row. So a keyword that is not
//! followed here, such as `if`, cannot let an invalid row pass.

use std::cell::Cell;
use std::collections::BTreeSet;

use crate::format::csv::{Column, Columns, Type, Types};
use crate::message::{Text, Value};

use super::{Contract, Outline};

/// The largest number of schemas that are visited for one column. It ends cycles of references.
const MOST_VISITS: usize = 256;
const ALTERNATIVES: [&str; 2] = ["anyOf", "oneOf"];
const ANY: [Type; 6] = [Type::Null, Type::Boolean, Type::Integer, Type::Fraction, Type::Date, Type::Text];

impl Contract {
    /// Returns the columns of a table whose rows have this contract; `None` unless it is a JSON Schema of objects.
    pub fn columns(&self) -> Option<Columns> {
        let row = self.json_schema()?.outline()?;
        let certain = reachable(&row, &["allOf"]);
        if certain.iter().any(|schema| type_names(schema).is_some_and(|names| !names.contains(&"object"))) {
            return None;
        }
        let required: Vec<_> =
            certain.iter().flat_map(|schema| list(schema, "required")).filter_map(Value::as_str).collect();
        let possible = reachable(&row, &["allOf", "anyOf", "oneOf"]);
        let mut seen = BTreeSet::new();
        let names = possible.iter().flat_map(properties).chain(required.iter().copied());
        let columns = names.filter(|name| seen.insert(*name)).map(|name| Column {
            name: Text::from(name),
            types: member_types(&row, |schema| keyword(schema, "properties")?.get(name)),
            is_required: required.contains(&name),
        });
        Some(Columns::new(columns.collect(), member_types(&row, |schema| keyword(schema, "additionalProperties"))))
    }
}

/// Returns the types of the member whose schemas `find` returns. A member that allows everything is text.
fn member_types(row: &Outline, find: impl Fn(&Outline) -> Option<&Value>) -> Types {
    let visits = Cell::new(MOST_VISITS);
    let of_member = |schema: &Outline| combined(&schema.part(find(schema)?), &visits, &|cell| Some(own_types(cell)));
    let types = combined(row, &visits, &of_member).filter(|types| *types != Types::from(ANY));
    types.unwrap_or_else(|| Types::from([Type::Text]))
}

/// Combines the types that `own` finds in a schema and in the schemas that it includes.
fn combined(schema: &Outline, visits: &Cell<usize>, own: &dyn Fn(&Outline) -> Option<Types>) -> Option<Types> {
    visits.set(visits.get().checked_sub(1)?);
    let of = |part: Outline| combined(&part, visits, own);
    let all = referred(schema).into_iter().chain(parts(schema, "allOf")).filter_map(of);
    let any = ALTERNATIVES.iter().filter_map(|name| parts(schema, name).filter_map(of).reduce(|a, b| &a | &b));
    own(schema).into_iter().chain(all).chain(any).reduce(common)
}

/// Returns the types that the keywords `type`, `enum`, `const` and `format` of one schema allow.
fn own_types(schema: &Outline) -> Types {
    let by_type = type_names(schema).map(|names| names.into_iter().flat_map(named).collect());
    let by_enum = keyword(schema, "enum").map(|_| list(schema, "enum").iter().filter_map(type_of).collect());
    let by_const = keyword(schema, "const").map(|value| type_of(value).into_iter().collect());
    let is_date = keyword(schema, "format").and_then(Value::as_str) == Some("date");
    let by_format = is_date.then(|| Types::from([Type::Null, Type::Date]));
    [by_type, by_enum, by_const, by_format].into_iter().flatten().fold(Types::from(ANY), common)
}

fn common(a: Types, b: Types) -> Types {
    let allows = |types: &Types, one: &Type| {
        types.contains(one) || (matches!(one, Type::Word(_)) && types.contains(&Type::Text))
    };
    a.union(&b).filter(|one| allows(&a, one) && allows(&b, one)).cloned().collect()
}

fn named(name: &str) -> Vec<Type> {
    match name {
        "null" => vec![Type::Null],
        "boolean" => vec![Type::Boolean],
        "integer" => vec![Type::Integer],
        "number" => vec![Type::Integer, Type::Fraction],
        "string" => vec![Type::Date, Type::Text],
        _ => Vec::new(),
    }
}

fn type_of(value: &Value) -> Option<Type> {
    match value {
        Value::Null => Some(Type::Null),
        Value::Bool(_) => Some(Type::Boolean),
        Value::Number(number) if number.is_integer() => Some(Type::Integer),
        Value::Number(_) => Some(Type::Fraction),
        Value::String(text) => Some(Type::Word(text.clone())),
        Value::Array(_) | Value::Object(_) => None,
    }
}

/// Returns a schema and those that it includes by references and by these keywords, each once and in written order.
fn reachable(start: &Outline, keywords: &[&str]) -> Vec<Outline> {
    let (mut found, mut open) = (Vec::new(), vec![start.clone()]);
    while let Some(schema) = open.pop() {
        if !found.contains(&schema) {
            open.extend(keywords.iter().flat_map(|name| parts(&schema, name)).rev().chain(referred(&schema)));
            found.push(schema);
        }
    }
    found
}

fn referred(schema: &Outline) -> Option<Outline> {
    schema.refers(schema.schema().get("$ref")?.as_str()?)
}

fn keyword<'s>(schema: &'s Outline, name: &str) -> Option<&'s Value> {
    let is_ignored = schema.schema().get("$ref").is_some() && schema.ignores_beside_references();
    schema.schema().get(name).filter(|_| !is_ignored)
}

/// Returns the items of a keyword, or its only value.
fn list<'s>(schema: &'s Outline, name: &str) -> &'s [Value] {
    match keyword(schema, name) {
        Some(Value::Array(items)) => items,
        Some(value) => std::slice::from_ref(value),
        None => &[],
    }
}

fn parts(schema: &Outline, name: &str) -> impl DoubleEndedIterator<Item = Outline> {
    list(schema, name).iter().map(|part| schema.part(part))
}

fn type_names(schema: &Outline) -> Option<Vec<&str>> {
    keyword(schema, "type").map(|_| list(schema, "type").iter().filter_map(Value::as_str).collect())
}

fn properties(schema: &Outline) -> Vec<&str> {
    match keyword(schema, "properties") {
        Some(Value::Object(members)) => members.keys().map(Text::as_str).collect(),
        _ => Vec::new(),
    }
}
