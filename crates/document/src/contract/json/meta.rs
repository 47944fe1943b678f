//! Validation of a schema file against the meta-schema of its draft.

use jsonschema::ValidationError;
use jsonschema::error::ValidationErrorKind as Kind;
use serde_json::Value as Json;

use crate::diagnostic::{Diagnostic, codes, did_you_mean};

use super::draft::Draft;
use super::lint::REFERENCES;
use super::message::message;
use super::node::to_serde;
use super::source::Source;
use super::{pattern, subschemas};

/// Returns the first place where a file violates its meta-schema.
pub(super) fn violation(source: &Source) -> Option<Diagnostic> {
    let json = without_own_checks(source);
    let error = jsonschema::meta::validate(&json).err()?;
    let at = error.instance_path().as_str();
    let words = reason(&error);
    let message = match at.rsplit('/').next() {
        Some(key) if !key.is_empty() => format!("`{key}` is not valid in JSON Schema: {words}"),
        _ => format!("the file is not a valid JSON Schema: {words}"),
    };
    let diagnostic = Diagnostic::error(codes::CONTRACT_INVALID, &source.file, source.span(at), message);
    Some(match meant(&error) {
        Some(meant) => diagnostic.hint(format!("did you mean `{meant}`?")),
        None => diagnostic.hint("correct it, or write it as `$comment` if it is a note"),
    })
}

/// Copies a schema without its patterns and URIs. The lint checks these, and allows more than the meta-schema.
fn without_own_checks(source: &Source) -> Json {
    let mut json = to_serde(&source.value);
    let mut with_patterns = Vec::new();
    subschemas::all(&source.value, &mut String::new(), &mut |members, at| {
        let Some(Json::Object(schema)) = json.pointer_mut(at) else { return };
        for key in ["$id", "id", "pattern"].iter().chain(&REFERENCES) {
            if schema.get(*key).is_some_and(Json::is_string) {
                schema.remove(*key);
            }
        }
        if let Some(Json::String(uri)) = schema.get_mut("$schema") {
            Draft::declared_by(members).unwrap_or(Draft::Of2020).uri().clone_into(uri);
        }
        with_patterns.extend(members.contains_key("patternProperties").then(|| at.to_owned()));
    });
    for at in with_patterns.iter().rev() {
        if let Some(Json::Object(named)) = json.pointer_mut(at).and_then(|schema| schema.get_mut("patternProperties")) {
            pattern::translate_keys(named);
        }
    }
    json
}

/// Returns the allowed value that is most similar to the actual one.
fn meant(error: &ValidationError<'_>) -> Option<String> {
    let given = error.instance().as_str()?;
    match error.kind() {
        Kind::Enum { options } => {
            did_you_mean(given, options.as_array()?.iter().filter_map(Json::as_str)).map(str::to_owned)
        }
        Kind::AnyOf { context } => context.iter().flatten().find_map(meant),
        _ => None,
    }
}

/// Describes why a schema is refused, for the author of the schema.
pub(super) fn reason(error: &ValidationError<'_>) -> String {
    match error.kind() {
        Kind::AnyOf { context } => match context.iter().flatten().next() {
            Some(first) => reason(first),
            None => message(error, &[], ""),
        },
        Kind::Referencing(error) => error.to_string().replace(crate::contract::place::SCHEME, ""),
        _ => message(error, &[], ""),
    }
}
