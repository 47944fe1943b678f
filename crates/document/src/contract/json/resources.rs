//! The URIs of the schemas in one file: `$id` and anchors.

use std::collections::HashMap;

use jsonschema::uri;

use crate::contract::place::{SCHEME, to_location};
use crate::format::json::pointer;
use crate::message::{Members, Value};

use super::draft::Draft;
use super::subschemas;

/// The base of the references in a schema.
#[derive(Clone, Debug)]
pub(crate) struct Base {
    /// The path of the file.
    pub(crate) path: String,
    /// The absolute URI of the innermost schema with an `$id`, or that of the file.
    pub(crate) uri: String,
    pub(crate) draft: Draft,
}

impl Base {
    /// Returns the base of a file. Its `$id` counts in the syntax of any draft, and even beside a `$ref`.
    fn of_file(path: &str, root: &Value) -> Self {
        let draft = root.get("$schema").and_then(Value::as_str).and_then(Draft::named).unwrap_or(Draft::Of2020);
        let file = Self { path: path.to_owned(), uri: to_location(path), draft };
        match written_id(root).and_then(|id| file.join(id)) {
            Some(uri) => Self { uri, ..file },
            None => file,
        }
    }

    /// Returns the base of a schema inside this one, if that schema has its own.
    pub(crate) fn of_inner(&self, schema: &Value) -> Option<Self> {
        let Value::Object(members) = schema else { return None };
        let draft = Draft::declared_by(members).unwrap_or(self.draft);
        let id = members.get(draft.id_keyword())?.as_str().filter(|id| !id.is_empty() && !id.starts_with('#'))?;
        if draft.ignores_beside_references() && members.contains_key("$ref") {
            return None;
        }
        Some(Self { path: self.path.clone(), uri: self.join(id)?, draft })
    }

    /// Resolves a reference to an absolute URI without a fragment (RFC 3986, section 5.2).
    pub(crate) fn join(&self, reference: &str) -> Option<String> {
        let reference = reference.split('#').next().unwrap_or_default();
        if reference.is_empty() {
            return Some(self.uri.clone());
        }
        let base = uri::from_str(&self.uri).ok()?;
        uri::resolve_against(&base.borrow(), reference).ok().map(|uri| uri.as_str().to_owned())
    }

    /// Returns whether the URI is that of a file, and does not come from an absolute `$id`.
    pub(crate) fn is_local(&self) -> bool {
        self.uri.starts_with(SCHEME)
    }
}

/// Returns the `$id` of a file as it is written.
pub(crate) fn written_id(root: &Value) -> Option<&str> {
    Some(root.get("$id").or_else(|| root.get("id"))?.as_str()?.trim_end_matches('#'))
}

/// A schema with its own URI: a whole file, or a schema with an `$id`.
#[derive(Debug)]
pub(crate) struct Resource {
    /// The pointer of the schema in its file.
    pub(crate) at: String,
    pub(crate) base: Base,
    /// The pointers of the schemas that have an anchor, by its name.
    anchors: HashMap<String, String>,
}

impl Resource {
    /// Returns the pointer in the file of the schema with an anchor.
    pub(crate) fn anchor(&self, name: &str) -> Option<&str> {
        self.anchors.get(name).map(String::as_str)
    }
}

/// The resources of a file.
#[derive(Debug)]
pub(crate) struct Resources {
    file: Resource,
    /// An outer resource comes before those in it.
    inner: Vec<Resource>,
}

impl Resources {
    /// Finds the resources in the schemas at these pointers.
    pub(crate) fn new(path: &str, root: &Value, schemas: &[String]) -> Self {
        let file = Resource { at: String::new(), base: Base::of_file(path, root), anchors: HashMap::new() };
        let mut resources = Self { file, inner: Vec::new() };
        for at in schemas {
            if let Some(schema) = pointer::resolve(root, at) {
                resources.add(schema, &mut at.clone(), 0);
            }
        }
        resources
    }

    /// Adds a schema in the resource with this number. The recursion is no deeper than the file.
    fn add(&mut self, schema: &Value, at: &mut String, mut number: usize) {
        let Value::Object(members) = schema else { return };
        if let Some(base) = self.get(number).base.of_inner(schema).filter(|_| !at.is_empty()) {
            self.inner.push(Resource { at: at.clone(), base, anchors: HashMap::new() });
            number = self.inner.len();
        }
        let resource = number.checked_sub(1).and_then(|inner| self.inner.get_mut(inner)).unwrap_or(&mut self.file);
        for name in anchors(members) {
            resource.anchors.entry(name.to_owned()).or_insert_with(|| at.clone());
        }
        subschemas::each(schema, at, |inner, at| self.add(inner, at, number));
    }

    /// Returns a resource by its number. The file has the number 0.
    pub(crate) fn get(&self, number: usize) -> &Resource {
        number.checked_sub(1).and_then(|inner| self.inner.get(inner)).unwrap_or(&self.file)
    }

    /// Returns all resources in the order of their numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Resource> {
        std::iter::once(&self.file).chain(&self.inner)
    }

    /// Returns the number of the innermost resource that contains the schema at a pointer.
    pub(crate) fn around(&self, at: &str) -> usize {
        let contains =
            |one: &Resource| at.strip_prefix(&one.at).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        self.inner.iter().rposition(contains).map_or(0, |inner| inner + 1)
    }

    /// Returns the base of the schema at a pointer.
    pub(crate) fn base_at(&self, at: &str) -> &Base {
        &self.get(self.around(at)).base
    }
}

/// Returns the anchors that a schema declares, in the syntax of any draft.
fn anchors(schema: &Members) -> impl Iterator<Item = &str> {
    let text = |key: &str| schema.get(key).and_then(Value::as_str);
    let older = ["$id", "id"].into_iter().filter_map(move |key| Some(text(key)?.split_once('#')?.1));
    ["$anchor", "$dynamicAnchor"].into_iter().filter_map(text).chain(older).filter(|name| !name.is_empty())
}
