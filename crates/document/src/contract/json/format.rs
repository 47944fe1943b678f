//! The keyword `format`: the formats of all drafts and those of OpenAPI, in every draft.

use std::sync::OnceLock;

use jsonschema::paths::Location;
use jsonschema::{Keyword, ValidationError, Validator};
use serde_json::{Map, Value as Json, json};

use crate::message::{Number, Value};

use super::keywords::Made;
use super::node::Document;

/// The formats that the engine checks.
const STANDARD: [&str; 19] = [
    "date",
    "date-time",
    "duration",
    "email",
    "hostname",
    "idn-email",
    "idn-hostname",
    "ipv4",
    "ipv6",
    "iri",
    "iri-reference",
    "json-pointer",
    "regex",
    "relative-json-pointer",
    "time",
    "uri",
    "uri-reference",
    "uri-template",
    "uuid",
];

/// The formats of integers, with their bounds.
const INTEGERS: [(&str, i128, i128); 8] = [
    ("int8", i8::MIN as i128, i8::MAX as i128),
    ("int16", i16::MIN as i128, i16::MAX as i128),
    ("int32", i32::MIN as i128, i32::MAX as i128),
    ("int64", i64::MIN as i128, i64::MAX as i128),
    ("uint8", 0, u8::MAX as i128),
    ("uint16", 0, u16::MAX as i128),
    ("uint32", 0, u32::MAX as i128),
    ("uint64", 0, u64::MAX as i128),
];

/// The other formats of OpenAPI. The last three allow every value.
const OTHERS: [&str; 6] = ["float", "double", "byte", "binary", "password", "decimal"];

/// Returns the names of all known formats.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    STANDARD.into_iter().chain(INTEGERS.map(|(name, ..)| name)).chain(OTHERS)
}

/// Builds the keyword. An unknown format allows every value.
pub(super) fn keyword<'a>(_: &'a Map<String, Json>, name: &'a Json, _: Location) -> Made<'a> {
    let name = name.as_str().unwrap_or_default();
    let integer = INTEGERS.iter().find(|(known, ..)| *known == name);
    let check = match (name, integer) {
        (_, Some((_, least, most))) => Check::Integer(Number::of_scaled(*least, 0), Number::of_scaled(*most, 0)),
        ("float", _) => Check::Float,
        ("double", _) => Check::Double,
        ("byte", _) => Check::Base64,
        _ => standard(name).map_or(Check::Nothing, Check::Standard),
    };
    Ok(Box::new(Format { name: name.to_owned(), check }))
}

/// Returns the engine's check of a format, as the latest draft defines it.
fn standard(name: &str) -> Option<&'static Validator<Document>> {
    static VALIDATORS: [OnceLock<Option<Validator<Document>>>; STANDARD.len()] =
        [const { OnceLock::new() }; STANDARD.len()];
    let validator = VALIDATORS.get(STANDARD.iter().position(|known| *known == name)?)?;
    let options = || jsonschema::options_for::<Document>().should_validate_formats(true);
    validator.get_or_init(|| options().build(&json!({ "format": name })).ok()).as_ref()
}

struct Format {
    name: String,
    check: Check,
}

enum Check {
    Standard(&'static Validator<Document>),
    /// The least and the greatest value.
    Integer(Number, Number),
    Float,
    Double,
    Base64,
    Nothing,
}

impl<'i> Keyword<'i, Document> for Format {
    fn validate(&self, value: &'i Value) -> Result<(), ValidationError<'i>> {
        match self.is_valid(value) {
            true => Ok(()),
            false => Err(ValidationError::custom(format!("the {} is not a valid `{}`", value.type_name(), self.name))),
        }
    }

    fn is_valid(&self, value: &'i Value) -> bool {
        match (&self.check, value) {
            (Check::Standard(validator), _) => validator.is_valid(value),
            (Check::Integer(least, most), Value::Number(number)) => {
                number.is_integer() && (least..=most).contains(&number)
            }
            // Many APIs send large integers as strings, because JavaScript would round them.
            (Check::Integer(least, most), Value::String(text)) => text
                .parse::<i128>()
                .ok()
                .and_then(|int| Number::parse(&int.to_string()))
                .is_some_and(|number| (least..=most).contains(&&number)),
            (Check::Float, Value::Number(number)) => number.to_text().parse().is_ok_and(f32::is_finite),
            (Check::Double, Value::Number(number)) => number.to_text().parse().is_ok_and(f64::is_finite),
            (Check::Base64, Value::String(text)) => is_base64(text),
            _ => true,
        }
    }
}

/// Returns whether a text is Base64 in either alphabet of RFC 4648. Line breaks are allowed, and padding is optional.
fn is_base64(text: &str) -> bool {
    let data = text.trim_end().trim_end_matches('=');
    let mut digits = data.bytes().filter(|byte| !matches!(byte, b'\r' | b'\n'));
    let padding = text.trim_end().len() - data.len();
    let rest = digits.clone().count() % 4;
    digits.all(|byte| byte.is_ascii_alphanumeric() || b"+/-_".contains(&byte))
        && rest != 1
        && (padding == 0 || (rest > 0 && rest + padding == 4))
}
