//! References between schemas, within a file and across files, for the tools that read schemas.

use crate::message::Value;

use super::resources::Base;
use super::schema::JsonSchema;
use super::sources::{Location, Sources};

/// A schema and the base of its references.
#[derive(Clone, Debug)]
pub(crate) struct At<'s> {
    /// The base that the references in the schema are relative to.
    pub(crate) base: Base,
    pub(crate) schema: &'s Value,
}

impl<'s> At<'s> {
    fn of(sources: &'s Sources, location: &Location) -> Option<Self> {
        let (source, schema) = sources.schema(location)?;
        Some(Self { base: source.resources.base_at(&location.at).clone(), schema })
    }

    /// Returns a part of the schema, in the same file.
    pub(crate) fn part(&self, schema: &'s Value) -> Self {
        Self { base: self.base.of_inner(schema).unwrap_or_else(|| self.base.clone()), schema }
    }
}

/// Returns the place of a compiled schema.
pub(crate) fn start(schema: &JsonSchema) -> Option<At<'_>> {
    At::of(schema.sources(), schema.location())
}

/// Returns the schema that a `$ref` refers to.
pub(crate) fn target<'s>(sources: &'s Sources, from: &Base, reference: &str) -> Option<At<'s>> {
    At::of(sources, &sources.resolve(from, reference).ok()?)
}
