//! A compiled JSON Schema: a whole file, or the schema at a pointer.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use jsonschema::{ValidationError, Validator};
use serde_json::{Map, Value as Json, json};

use crate::contract::Outline;
use crate::contract::place::SCHEME;
use crate::diagnostic::{Diagnostic, codes};
use crate::format::backtracker::EXHAUSTED;
use crate::format::json::pointer;
use crate::message::{MAX_VIOLATIONS, Text, Value, Violation};

use super::bundle::{bundle, location_of, uri_of};
use super::message::message;
use super::node::Document;
use super::pattern::within_budget;
use super::refs::start;
use super::source::Source;
use super::sources::{Location, Sources};
use super::{keywords, meta};

type Compiled = Result<Arc<Validator<Document>>, Diagnostic>;

/// The validators of a project. Each is compiled once.
///
/// The schemas of an OpenAPI file refer to each other a lot, so they share one validator. It validates an object whose
/// only key is the number of a schema.
#[derive(Default)]
pub(crate) struct Validators(Mutex<HashMap<Location, Compiled>>);

impl Validators {
    /// Compiles the schema at a pointer of a file, which must have passed [`super::diagnose`].
    pub(crate) fn compile(
        &self,
        sources: &Arc<Sources>,
        (path, source): (&str, &Source),
        at: &str,
    ) -> Result<JsonSchema, Diagnostic> {
        let place = |at: &str| Location { path: path.into(), at: at.to_owned() };
        let reference = |location: &Location| json!({ "$ref": uri_of(sources, location) });
        let shared = source.description.as_ref().map(|description| description.schemas()).unwrap_or_default();
        let number = shared.iter().position(|known| known == at);
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let validator = match number {
            Some(_) => known.entry(place("")).or_insert_with(|| {
                let schemas: Vec<Location> = shared.iter().map(|at| place(at)).collect();
                let keys = (0_usize..).map(|number| number.to_string());
                let properties: Map<String, Json> = keys.zip(schemas.iter().map(reference)).collect();
                build(sources, source, &json!({ "properties": properties, "additionalProperties": false }), schemas)
            }),
            None => {
                let compile = || build(sources, source, &reference(&place(at)), vec![place(at)]);
                known.entry(place(at)).or_insert_with(compile)
            }
        };
        let key = number.map(|number| Text::from(number.to_string()));
        Ok(JsonSchema { validator: validator.clone()?, key, sources: Arc::clone(sources), location: place(at) })
    }
}

/// Compiles a schema that refers to `schemas`. An error without a place is reported in `source`.
fn build(sources: &Sources, source: &Source, schema: &Json, schemas: Vec<Location>) -> Compiled {
    let failed = |source: &Source, at: &str, reason: String| {
        let found = Diagnostic::error(codes::CONTRACT_INVALID, &source.file, source.span(at), reason);
        found.hint("correct or remove this keyword")
    };
    // A schema can refer to the meta-schema of any draft.
    let registry = referencing::SPECIFICATIONS.extend(bundle(sources, schemas)).and_then(|builder| builder.prepare());
    let registry = registry.map_err(|error| failed(source, "", error.to_string().replace(SCHEME, "")))?;
    let options = keywords::options(&sources.patterns).with_base_uri(SCHEME).with_registry(&registry);
    options.build(schema).map(Arc::new).map_err(|error| {
        let location = keyword_location(sources, &error);
        match location.as_ref().and_then(|location| Some((sources.source(&location.path)?, &location.at))) {
            Some((source, at)) => failed(source, at, meta::reason(&error)),
            None => failed(source, error.schema_path().as_str(), meta::reason(&error)),
        }
    })
}

fn keyword_location(sources: &Sources, error: &ValidationError<'_>) -> Option<Location> {
    location_of(sources, error.absolute_keyword_location()?.as_str())
}

/// A compiled JSON Schema. Several threads can validate with it at the same time.
pub struct JsonSchema {
    validator: Arc<Validator<Document>>,
    /// The key under which a shared validator expects the document.
    key: Option<Text>,
    sources: Arc<Sources>,
    location: Location,
}

impl JsonSchema {
    /// Returns all schema files.
    pub(crate) fn sources(&self) -> &Sources {
        &self.sources
    }

    pub(crate) fn location(&self) -> &Location {
        &self.location
    }

    /// Returns a view of the schema for analysis.
    pub(crate) fn outline(&self) -> Option<Outline> {
        start(self).map(|at| Outline::in_files(&self.sources, &at))
    }

    /// Returns the first violations of a document, without positions in the text.
    pub(crate) fn validate(&self, document: &Value) -> Vec<Violation> {
        let keyed = self.key.as_ref().map(|key| Value::from_iter([(key.clone(), document.clone())]));
        let value = keyed.as_ref().unwrap_or(document);
        if within_budget(|| self.validator.is_valid(value)) == Ok(true) {
            return Vec::new();
        }
        let violations = || {
            let errors = self.validator.iter_errors(value).take(MAX_VIOLATIONS);
            errors.map(|error| self.violation(document, &error)).collect::<Vec<_>>()
        };
        within_budget(violations).unwrap_or_else(|found| {
            // After a search has failed, other violations may be wrong.
            let first = found.into_iter().find(|violation| violation.message.starts_with(EXHAUSTED));
            vec![first.unwrap_or_else(|| Violation::new("pattern", "", EXHAUSTED))]
        })
    }

    fn violation(&self, document: &Value, error: &ValidationError<'_>) -> Violation {
        let root = self.key.as_ref().map(|key| format!("/{key}")).unwrap_or_default();
        let path = error.instance_path().as_str();
        let path = path.strip_prefix(&root).unwrap_or(path);
        let value = pointer::resolve(document, path).unwrap_or(document);
        let location = keyword_location(&self.sources, error);
        let known = location.as_ref().map(|location| self.properties(location)).unwrap_or_default();
        let rule = error.schema_path().as_str().rsplit('/').next().filter(|rule| keywords::is_own(rule));
        let rule = rule.unwrap_or_else(|| error.kind().keyword());
        let mut violation = Violation::new(rule, path, message(error, &known, &root));
        if !matches!(value, Value::Object(_) | Value::Array(_)) {
            violation = violation.with_value(&shown(value));
        }
        violation.schema_location = location.map(|location| {
            let description = self.sources.source(&location.path).and_then(|source| source.description.as_ref());
            let Location { path, at } = description.and_then(|all| all.origin(&location.at)).unwrap_or(location);
            format!("{path}#{at}")
        });
        violation
    }

    /// Returns the names in the `properties` beside a keyword.
    fn properties(&self, Location { path, at }: &Location) -> Vec<String> {
        let (schema, _) = at.rsplit_once('/').unwrap_or_default();
        match self.sources.schema(&Location { path: path.clone(), at: format!("{schema}/properties") }) {
            Some((_, Value::Object(members))) => members.keys().map(ToString::to_string).collect(),
            _ => Vec::new(),
        }
    }
}

impl fmt::Debug for JsonSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JsonSchema").finish_non_exhaustive()
    }
}

/// Formats a value for a message. Strings have no quotes.
fn shown(value: &Value) -> String {
    value.as_str().map_or_else(|| crate::format::json::compact(value), ToOwned::to_owned)
}
