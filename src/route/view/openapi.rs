//! The HTTP entrances of routes as an OpenAPI 3.1 document, for the developers of callers. The document is generated
//! from the plans, so it matches the running routes.
//!
//! The document contains the schemas of all contracts, so it needs no other file. It omits routes that only webhooks
//! call, because their senders define the requests, and SOAP operations, which have a WSDL.

mod responses;
mod schemas;
mod security;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use crate::route::plan::Plan;
use crate::route::plan::door::Door;

use responses::Responses;
use schemas::Schemas;
use security::Schemes;
pub use security::Security;

/// The version of OpenAPI.
const VERSION: &str = "3.1.0";
/// The draft of JSON Schema. Schemas of older drafts are converted to it.
const DIALECT: &str = "https://json-schema.org/draft/2020-12/schema";
/// Headers that OpenAPI does not allow as parameters, because other parts of the document describe them.
const DESCRIBED_ELSEWHERE: [&str; 3] = ["accept", "authorization", "content-type"];

/// The listener that the document describes, and the details that are not in the plans.
#[derive(Clone, Debug)]
pub struct Listener<'a> {
    /// The name of the listener in the settings. The document has only the routes of this listener.
    pub name: &'a str,
    /// The URL under which callers reach the listener; omitted if `None`.
    pub url: Option<&'a str>,
    /// The title of the document.
    pub title: &'a str,
    /// The version of the interface.
    pub version: &'a str,
}

/// Creates the document. `callers` has the proofs of identity of each caller in the settings; one of them is enough.
pub fn openapi<'a>(
    plans: impl IntoIterator<Item = &'a Plan>,
    listener: &Listener<'_>,
    callers: &BTreeMap<String, Vec<Security>>,
) -> Value {
    let mut writer = Writer {
        paths: BTreeMap::new(),
        names: Names::default(),
        schemas: Schemas::new(),
        responses: Responses::default(),
        schemes: Schemes::new(callers),
    };
    for plan in plans {
        if let Some(door) = plan.door().filter(|door| door.listener.as_str() == listener.name && door.soap.is_none()) {
            writer.route(plan, door);
        }
    }
    let mut document = json!({
        "openapi": VERSION,
        "info": { "title": listener.title, "version": listener.version },
        "jsonSchemaDialect": DIALECT,
        "paths": writer.paths,
        "components": {
            "schemas": writer.schemas.components,
            "responses": writer.responses.components,
            "securitySchemes": writer.schemes.components,
        },
    });
    if let (Some(url), Some(document)) = (listener.url, document.as_object_mut()) {
        document.insert("servers".to_owned(), json!([{ "url": url.trim_end_matches('/') }]));
    }
    document
}

struct Writer<'a> {
    /// The operations by path and method.
    paths: BTreeMap<String, Map<String, Value>>,
    /// The ids of the operations.
    names: Names,
    schemas: Schemas,
    responses: Responses,
    schemes: Schemes<'a>,
}

impl Writer<'_> {
    fn route(&mut self, plan: &Plan, door: &Door) {
        let security = match &door.callers {
            Some(callers) => self.schemes.requirements(callers),
            None => Some(Vec::new()),
        };
        let Some(security) = security else { return };
        let mut operation = Map::new();
        let mut add = |name: &str, value: Value| drop(operation.insert(name.to_owned(), value));
        add("operationId", self.names.unique(&plan.name().replace('/', ".")).into());
        if let Some(text) = plan.description().map(str::trim).filter(|text| !text.is_empty()) {
            let summary = summary(text);
            if summary.len() + 1 < text.len() {
                add("description", text.into());
            }
            add("summary", summary.into());
        }
        add("parameters", parameters(door).into());
        if door.method.has_body() {
            let contracts = plan.taken();
            let content = self.schemas.content(&contracts);
            add("requestBody", json!({ "required": !contracts.is_empty(), "content": content }));
        }
        add("responses", self.responses.of(plan, door, &mut self.schemas));
        add("security", security.into());
        let method = door.method.name().to_ascii_lowercase();
        self.paths.entry(door.path.clone()).or_default().entry(method).or_insert(operation.into());
    }
}

fn parameters(door: &Door) -> Vec<Value> {
    let in_path = door.path.split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}'));
    let headers = door.headers.iter().map(String::as_str).filter(|name| !DESCRIBED_ELSEWHERE.contains(name));
    let all = in_path.map(|name| ("path", name));
    let all = all.chain(door.query.iter().map(|name| ("query", name.as_str())));
    let all = all.chain(headers.map(|name| ("header", name)));
    let mut known = BTreeSet::new();
    all.filter(|one| known.insert(*one)).map(|(place, name)| parameter(place, name)).collect()
}

fn parameter(place: &str, name: &str) -> Value {
    json!({ "name": name, "in": place, "required": place == "path", "schema": { "type": "string" } })
}

/// Returns the first sentence of a description, without the period.
fn summary(description: &str) -> String {
    let paragraph = description.split("\n\n").next().unwrap_or_default();
    let text = paragraph.split_whitespace().collect::<Vec<_>>().join(" ");
    let is_end = |at: &usize| text.get(at + 2..).is_some_and(|rest| rest.starts_with(char::is_uppercase));
    let end = text.match_indices(". ").map(|(at, _)| at).find(is_end);
    let first = end.and_then(|end| text.get(..end)).unwrap_or(&text);
    first.trim_end_matches('.').to_owned()
}

/// Unique names of letters, digits, `.`, `-` and `_`.
#[derive(Debug, Default)]
struct Names(BTreeSet<String>);

impl Names {
    /// Returns a name that was not returned before.
    fn unique(&mut self, wanted: &str) -> String {
        let plain = |char: char| if char.is_ascii_alphanumeric() || "-_.".contains(char) { char } else { '_' };
        let base: String = wanted.chars().map(plain).collect();
        let mut name = base.clone();
        let mut number = 2_usize;
        while !self.0.insert(name.clone()) {
            name = format!("{base}_{number}");
            number += 1;
        }
        name
    }
}
