//! The files of a contract in the form that the engine compiles.
//!
//! All `$id`s and references are replaced with URIs of our own. So the engine finds the same schemas as the other
//! tools, even if two files have the same `$id`.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use serde_json::{Map, Value as Json, json};

use crate::contract::place::{SCHEME, from_location, to_location};
use crate::format::percent::decoded;
use crate::message::{Members, Value};

use super::draft::Draft;
use super::lint::REFERENCES;
use super::node::{is_held_exactly, to_serde};
use super::source::Source;
use super::sources::{Location, Sources};
use super::{exact, openapi, pattern, subschemas};

/// The converted files.
pub(super) struct Bundle<'s> {
    sources: &'s Sources,
    files: BTreeMap<Arc<str>, Json>,
    converted: HashSet<Location>,
    next: Vec<Location>,
    /// The schemas whose parts get other pointers. They are changed last.
    moving: Vec<Location>,
}

/// Converts the files of these schemas and of all that they refer to. Returns them by their URIs.
pub(super) fn bundle(sources: &Sources, schemas: Vec<Location>) -> Vec<(String, Json)> {
    let mut bundle =
        Bundle { sources, files: BTreeMap::new(), converted: HashSet::new(), next: schemas, moving: Vec::new() };
    while let Some(location) = bundle.next.pop() {
        bundle.add(location);
    }
    bundle.moving.sort_by_key(|location| std::cmp::Reverse(location.at.len()));
    for Location { path, at } in &bundle.moving {
        let Some(Json::Object(schema)) = bundle.files.get_mut(path).and_then(|file| file.pointer_mut(at)) else {
            continue;
        };
        if let Some(Json::Object(named)) = schema.get_mut("patternProperties") {
            pattern::translate_keys(named);
        }
        if sources.source(path).is_some_and(|source| source.description.is_some()) {
            openapi::select_by_condition(schema);
        }
    }
    bundle.files.into_iter().map(|(path, json)| (to_location(&path), json)).collect()
}

impl Bundle<'_> {
    fn add(&mut self, location: Location) {
        let sources = self.sources;
        let Some((source, schema)) = sources.schema(&location).filter(|_| !self.converted.contains(&location)) else {
            return;
        };
        let Location { path, mut at } = location;
        let mut file = self.files.remove(&path).unwrap_or_else(|| {
            // The engine reads all references in a file, even those that the contract does not use.
            self.next.push(Location { path: path.clone(), at: String::new() });
            to_serde(&source.value)
        });
        subschemas::all(schema, &mut at, &mut |members, at| {
            let location = Location { path: path.clone(), at: at.to_owned() };
            if let Some(Json::Object(copy)) = file.pointer_mut(at).filter(|_| self.converted.insert(location.clone())) {
                self.convert(source, members, copy, location);
            }
        });
        self.files.insert(path, file);
    }

    fn convert(&mut self, source: &Source, schema: &Members, copy: &mut Map<String, Json>, location: Location) {
        let number = source.resources.around(&location.at);
        let resource = source.resources.get(number);
        for key in ["$id", "id", "$schema", "$anchor"] {
            copy.remove(key);
        }
        if resource.at == location.at && (number == 0 || keeps_resources(source)) {
            let draft = resource.base.draft;
            copy.insert("$schema".to_owned(), json!(draft.uri()));
            copy.insert(draft.id_keyword().to_owned(), json!(resource_uri(&location.path, number)));
        }
        for (key, value) in schema.iter() {
            let converted = match value {
                Value::String(reference) if REFERENCES.contains(&key.as_str()) => {
                    self.reference(source, &location, key, reference)
                }
                Value::Number(limit) if exact::KEYWORDS.contains(&key.as_str()) && !is_held_exactly(limit) => {
                    Some(limit.to_string())
                }
                _ => None,
            };
            copy.extend(converted.map(|converted| (key.to_string(), converted.into())));
        }
        if schema.contains_key("patternProperties") || schema.contains_key("discriminator") {
            self.moving.push(location);
        }
    }

    /// Returns the engine's form of a reference, and adds its target to the bundle.
    fn reference(&mut self, source: &Source, from: &Location, keyword: &str, reference: &str) -> Option<String> {
        let target = self.sources.resolve(source.resources.base_at(&from.at), reference).ok()?;
        let (_, schema) = self.sources.schema(&target)?;
        let uri = uri_of(self.sources, &target);
        self.next.push(target);
        let anchor = reference.split_once('#').map(|(_, anchor)| anchor);
        let is_dynamic = anchor.is_some() && schema.get("$dynamicAnchor").and_then(Value::as_str) == anchor;
        match keyword {
            "$recursiveRef" => None,
            "$dynamicRef" if is_dynamic => Some(format!("{}#{}", uri.split('#').next()?, anchor?)),
            _ => Some(uri),
        }
    }
}

/// Returns whether the schemas with an `$id` in a file stay resources for the engine. Only the later drafts need that,
/// for dynamic references and for schemas of another draft.
fn keeps_resources(source: &Source) -> bool {
    source.resources.get(0).base.draft >= Draft::Of2019
}

fn resource_uri(path: &str, number: usize) -> String {
    if number == 0 { to_location(path) } else { format!("{}?{number}", to_location(path)) }
}

/// Returns the engine's URI of a schema.
pub(super) fn uri_of(sources: &Sources, Location { path, at }: &Location) -> String {
    let resources = sources.source(path).filter(|source| keeps_resources(source)).map(|source| &source.resources);
    let number = resources.map_or(0, |resources| resources.around(at));
    let outer = resources.map_or(0, |resources| resources.get(number).at.len());
    let fragment = to_location(at.get(outer..).unwrap_or_default());
    format!("{}#{}", resource_uri(path, number), fragment.trim_start_matches(SCHEME))
}

/// Returns the place that a URI of the engine names: the reverse of [`uri_of`].
pub(super) fn location_of(sources: &Sources, uri: &str) -> Option<Location> {
    let (resource, fragment) = uri.split_once('#')?;
    let number = resource.split_once('?').and_then(|(_, number)| number.parse().ok()).unwrap_or(0);
    let path = from_location(resource)?;
    let at = format!("{}{}", sources.source(&path)?.resources.get(number).at, decoded(fragment));
    Some(Location { path: path.into(), at })
}
