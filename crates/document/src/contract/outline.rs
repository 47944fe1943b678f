//! A read-only view of a contract as a JSON Schema, for analysis instead of validation.

use std::sync::Arc;

use crate::format::json::pointer;
use crate::message::Value;

use super::json::{At, Base, Sources, allows, target};
use super::plan::{PATTERN, TIES};

/// A place in the JSON Schema of a contract. For an XSD, it is the schema of its documents in JSON form.
#[derive(Clone, Debug)]
pub struct Outline {
    at: Value,
    document: Value,
    files: Option<(Arc<Sources>, Base)>,
    /// The reference of the contract.
    name: Arc<str>,
}

impl Outline {
    /// The keyword for the original pattern of an XSD's type, beside the translated `pattern`.
    pub const PATTERN: &str = PATTERN;
    /// The keyword for the dependencies between optional members of an XSD's type, beside `properties`.
    pub const TIES: &str = TIES;

    /// Creates an outline of a schema that refers only to itself.
    pub(super) fn alone(schema: Value) -> Self {
        Self { at: schema.clone(), document: schema, files: None, name: Arc::default() }
    }

    /// Creates an outline of a schema in one of the files.
    pub(super) fn in_files(sources: &Arc<Sources>, at: &At<'_>) -> Self {
        let document = sources.source(&at.base.path).map_or(at.schema, |source| &source.value).clone();
        let files = Some((Arc::clone(sources), at.base.clone()));
        Self { at: at.schema.clone(), document, files, name: Arc::default() }
    }

    /// Sets the reference of the contract.
    pub(super) fn of(self, contract: &str) -> Self {
        Self { name: contract.into(), ..self }
    }

    /// Returns the reference of the contract.
    pub fn name(&self) -> &Arc<str> {
        &self.name
    }

    /// Returns the schema at this place.
    pub fn schema(&self) -> &Value {
        &self.at
    }

    /// Returns whether a string or number satisfies some keywords of a schema, such as `{ "maxLength": 3 }`.
    pub fn allows(keywords: &Value, value: &Value) -> bool {
        allows(keywords, value)
    }

    /// Returns a number that identifies the schema at this place while the outline exists.
    pub fn id(&self) -> usize {
        match &self.at {
            Value::Object(members) => Arc::as_ptr(members).addr(),
            _ => 0,
        }
    }

    /// Returns the outline of a schema inside this one.
    pub fn part(&self, schema: &Value) -> Self {
        Self { at: schema.clone(), ..self.clone() }
    }

    /// Resolves a reference in this schema.
    pub fn refers(&self, reference: &str) -> Option<Self> {
        match &self.files {
            Some((sources, base)) => {
                let outline = Self::in_files(sources, &target(sources, base, reference)?);
                Some(Self { name: self.name.clone(), ..outline })
            }
            None => {
                let at = pointer::resolve(&self.document, reference.strip_prefix('#')?)?.clone();
                Some(Self { at, ..self.clone() })
            }
        }
    }

    /// Returns whether the schema has its own `$id`, so that references inside it are not relative to the file.
    pub fn has_own_base(&self) -> bool {
        self.at.get("$id").or_else(|| self.at.get("id")).is_some_and(|id| id.as_str().is_some()) && !self.is_whole()
    }

    /// Returns whether the keywords beside a `$ref` have no effect, as in drafts before 2019-09.
    pub fn ignores_beside_references(&self) -> bool {
        self.files.as_ref().is_some_and(|(_, base)| base.draft.ignores_beside_references())
    }

    fn is_whole(&self) -> bool {
        is_same(&self.at, &self.document)
    }
}

/// Compares by identity. Equal schemas at different places are not the same outline.
impl PartialEq for Outline {
    fn eq(&self, other: &Self) -> bool {
        is_same(&self.at, &other.at)
    }
}

fn is_same(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Object(a), Value::Object(b)) => Arc::ptr_eq(a, b),
        (Value::Bool(a), Value::Bool(b)) => a == b,
        _ => false,
    }
}
