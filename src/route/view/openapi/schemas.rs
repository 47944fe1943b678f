//! The schemas of an OpenAPI document. Each contract and each schema that it refers to becomes a component.
//!
//! The components have no `$id`, because it would change the base of the references below it.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Map, Value as Json, json};

use crate::contract::{Contract, Format, Outline};
use crate::format::json::compact;
use crate::message::Value;
use crate::route::recovery::problem;

use super::Names;

/// The name of the schema of problem documents.
pub(super) const PROBLEM: &str = "problem";

/// The schemas that the operations use.
pub(super) struct Schemas {
    /// The schemas by name.
    pub(super) components: Map<String, Json>,
    names: Names,
    /// The schemas that have a component, with its name.
    known: Vec<(Outline, String)>,
    /// The components that are not written yet.
    open: Vec<Open>,
}

/// A component that is not written yet.
struct Open {
    name: String,
    /// The place of the schema, such as `chat/common#/$defs/money`.
    place: String,
    outline: Outline,
}

impl Schemas {
    /// Creates the schemas with that of problem documents.
    pub(super) fn new() -> Self {
        let (components, names) = (Map::new(), Names::default());
        let mut schemas = Self { components, names, known: Vec::new(), open: Vec::new() };
        if let Some(contract) = problem::contract() {
            schemas.schema(contract);
        }
        // The listener refuses some requests itself. These problems have the type `about:blank` and no details.
        let problem = schemas.components.entry(PROBLEM).or_insert_with(|| json!({}));
        if let Some(Json::Array(types)) = problem.pointer_mut("/properties/type/enum") {
            types.push("about:blank".into());
        }
        if let Some(Json::Array(required)) = problem.get_mut("required") {
            required.retain(|name| name != "detail");
        }
        schemas
    }

    /// Returns the media types of bodies that match one of the contracts. Without contracts, any body matches.
    pub(super) fn content(&mut self, contracts: &[&Arc<Contract>]) -> Json {
        if contracts.is_empty() {
            return json!({ "*/*": {} });
        }
        let mut content: BTreeMap<&str, Vec<Json>> = BTreeMap::new();
        for contract in contracts {
            let (media_type, schema) = match contract.format() {
                Format::Json => ("application/json", self.schema(contract)),
                Format::Xml => ("application/xml", xml(contract)),
            };
            content.entry(media_type).or_default().push(schema);
        }
        let media_type = |(name, mut schemas): (&str, Vec<Json>)| {
            let schema = match schemas.pop() {
                Some(only) if schemas.is_empty() => only,
                last => {
                    schemas.extend(last);
                    json!({ "anyOf": schemas })
                }
            };
            (name.to_owned(), json!({ "schema": schema }))
        };
        content.into_iter().map(media_type).collect()
    }

    /// Returns a reference to the schema of a JSON contract.
    fn schema(&mut self, contract: &Contract) -> Json {
        let Some(outline) = contract.outline() else { return true.into() };
        if let Value::Bool(schema) = outline.schema() {
            return (*schema).into();
        }
        let reference = self.component(outline, contract.reference().to_owned());
        while let Some(Open { name, place, outline }) = self.open.pop() {
            let schema = outline.portable(&mut |target, to| self.component(target, place_of(&place, to)));
            self.components.insert(name, to_json(&schema));
        }
        json!({ "$ref": reference })
    }

    /// Returns a reference to the component of a schema.
    fn component(&mut self, outline: Outline, place: String) -> String {
        let known = self.known.iter().find(|(known, _)| *known == outline).map(|(_, name)| name.clone());
        let name = known.unwrap_or_else(|| {
            let is_shown = |part: &&str| !["", "$defs", "definitions", "properties"].contains(part);
            let name = self.names.unique(&place.split(['/', '#']).filter(is_shown).collect::<Vec<_>>().join("."));
            self.known.push((outline.clone(), name.clone()));
            self.open.push(Open { name: name.clone(), place, outline });
            name
        });
        format!("#/components/schemas/{name}")
    }
}

/// Returns the place that a reference in a schema refers to, for the name of its component.
fn place_of(from: &str, reference: &str) -> String {
    let from = from.split('#').next().unwrap_or_default();
    let (file, fragment) = reference.split_once('#').unwrap_or((reference, ""));
    if file.is_empty() {
        return format!("{from}#{fragment}");
    }
    // A URL identifies a file of the project by its `$id`. Its last segment is the best name.
    let file = if file.contains("://") { file.rsplit('/').next().unwrap_or(file) } else { file };
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in file.trim_end_matches(".json").split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    format!("{}#{fragment}", parts.join("/"))
}

fn to_json(value: &Value) -> Json {
    serde_json::from_str(&compact(value)).unwrap_or_default()
}

/// Describes an XML document in words, because OpenAPI has no place for an XSD.
fn xml(contract: &Contract) -> Json {
    let file = contract.reference().split('#').next().unwrap_or_default();
    let root = contract.xml_schema().and_then(|(_, root)| root).map(|root| match root.namespace.as_str() {
        "" => format!(" with the root element `{}`", root.local),
        namespace => format!(" with the root element `{}` in the namespace `{namespace}`", root.local),
    });
    let description = format!("An XML document{}. It must match the XSD `{file}`.", root.unwrap_or_default());
    json!({ "type": "string", "description": description })
}
