//! Messages for the validation errors of the engine.

use jsonschema::ValidationError;
use jsonschema::error::{TypeKind, ValidationErrorKind as Kind};
use serde_json::Value as Json;

use crate::diagnostic::did_you_mean;
use crate::format::backtracker::EXHAUSTED;

/// Describes an error in one sentence. The violation carries the value, so the message does not repeat it.
/// `root` is the pointer of the document in the value that the engine has validated.
pub(crate) fn message(error: &ValidationError<'_>, known: &[String], root: &str) -> String {
    match error.kind() {
        Kind::Custom { message, .. } => message.clone(),
        Kind::Required { property } => format!("the member {} is missing", name(property)),
        Kind::AdditionalProperties { unexpected } | Kind::UnevaluatedProperties { unexpected } => {
            unexpected_members(unexpected, known)
        }
        Kind::Type { kind } => format!("{} is not {}", type_of(error.instance()), types(kind)),
        Kind::Enum { options } => match options.as_array().map(Vec::as_slice) {
            Some(options) if options.len() <= 12 => {
                let options: Vec<String> = options.iter().map(name).collect();
                format!("the value is not one of {}", options.join(", "))
            }
            _ => "the value is not one of the allowed values".to_owned(),
        },
        Kind::Constant { expected_value } => format!("the value is not {}", name(expected_value)),
        Kind::Format { format } => format!("the string is not a valid `{format}`"),
        Kind::BacktrackLimitExceeded { .. } => EXHAUSTED.to_owned(),
        Kind::Pattern { pattern } => format!("the string does not match `{pattern}`"),
        Kind::MinLength { limit } => format!("the string is shorter than {limit}"),
        Kind::MaxLength { limit } => format!("the string is longer than {limit}"),
        Kind::MinItems { limit } => format!("the array has fewer than {limit} items"),
        Kind::MaxItems { limit } => format!("the array has more than {limit} items"),
        Kind::AdditionalItems { limit } => format!("the array has more than {limit} items"),
        Kind::MinProperties { limit } => format!("the object has fewer than {limit} members"),
        Kind::MaxProperties { limit } => format!("the object has more than {limit} members"),
        Kind::UniqueItems => "two items of the array are equal".to_owned(),
        Kind::Contains => "no item of the array matches `contains`".to_owned(),
        Kind::FalseSchema => "nothing is allowed here".to_owned(),
        Kind::Not { .. } => "the value matches the schema in `not`".to_owned(),
        Kind::OneOfMultipleValid { .. } => "the value matches more than one alternative of `oneOf`".to_owned(),
        Kind::AnyOf { context } => alternatives("anyOf", context, root),
        Kind::OneOfNotValid { context } => alternatives("oneOf", context, root),
        Kind::PropertyNames { error } => format!("a member's name is not allowed: {}", message(error, known, root)),
        _ => error.masked_with("the value").to_string(),
    }
}

/// Describes the members that are not allowed, and suggests a name for a misspelled one.
fn unexpected_members(unexpected: &[String], known: &[String]) -> String {
    let names: Vec<String> = unexpected.iter().take(5).map(|name| format!("`{name}`")).collect();
    let more = if unexpected.len() > names.len() { ", …" } else { "" };
    let meant = match unexpected {
        [one] => did_you_mean(one, known.iter().map(String::as_str).filter(|known| known != one)),
        _ => None,
    };
    let (members, are) = if unexpected.len() == 1 { ("member", "is") } else { ("members", "are") };
    let hint = meant.map(|meant| format!("; did you mean `{meant}`?")).unwrap_or_default();
    format!("the {members} {}{more} {are} not allowed{hint}", names.join(", "))
}

/// Describes a value that matches none of the alternatives. Includes the closest alternative: the one whose errors are
/// deepest in the value.
fn alternatives(keyword: &str, context: &[Vec<ValidationError<'static>>], root: &str) -> String {
    let depth = |errors: &[ValidationError<'_>]| {
        errors.iter().map(|error| error.instance_path().as_str().matches('/').count()).min().unwrap_or_default()
    };
    let ranked = context.iter().enumerate().filter(|(_, errors)| !errors.is_empty());
    let nearest = ranked
        .max_by_key(|(index, errors)| (depth(errors), std::cmp::Reverse(errors.len()), std::cmp::Reverse(*index)));
    let base = format!("the value matches none of the {} alternatives of `{keyword}`", context.len());
    match nearest.and_then(|(index, errors)| Some((index, errors.first()?))) {
        Some((index, first)) => {
            let path = first.instance_path().as_str();
            let path = path.strip_prefix(root).unwrap_or(path);
            let place = if path.is_empty() { String::new() } else { format!("{path}: ") };
            format!("{base}; the closest is number {}: {place}{}", index + 1, message(first, &[], root))
        }
        None => base,
    }
}

fn name(value: &Json) -> String {
    let text = value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
    format!("`{text}`")
}

fn type_of(value: &Json) -> &'static str {
    match value {
        Json::Null => "null",
        Json::Bool(_) => "a boolean",
        Json::Number(_) => "a number",
        Json::String(_) => "a string",
        Json::Array(_) => "an array",
        Json::Object(_) => "an object",
    }
}

fn types(kind: &TypeKind) -> String {
    let article = |name: String| match name.as_str() {
        "null" => name,
        "integer" | "array" | "object" => format!("an {name}"),
        _ => format!("a {name}"),
    };
    match kind {
        TypeKind::Single(one) => article(one.to_string()),
        TypeKind::Multiple(many) => {
            let names: Vec<String> = many.iter().map(|one| article(one.to_string())).collect();
            names.join(" or ")
        }
    }
}
