//! The section `values` of the settings, which mappings and expressions read as `$values`.

use std::borrow::Cow;
use std::collections::BTreeMap;

use config::ValueKind;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::ser::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::diagnostic::{Diagnostic, codes};
use crate::format::json;
use crate::message::{Members, Number, Text, Value};
use crate::transform::Cell;

use super::layers::{Layers, Places};

/// The name of the section.
const SECTION: &str = "values";

/// The members of `$values`.
#[derive(Clone, Debug, Default)]
pub struct Values(pub(super) Members);

impl Values {
    /// Restores the digits of numbers from their files, and reports references to secrets.
    pub(super) fn restore(&mut self, layers: &Layers, wrong: &mut Vec<Diagnostic>) {
        self.0 = restored_members(&self.0, &mut vec![SECTION.to_owned()], layers, wrong);
    }
}

/// Whether the path of a setting leads into the section.
pub(super) fn is_value(path: &[String]) -> bool {
    matches!(path, [section, _, ..] if section == SECTION)
}

/// Converts the text of an environment variable to the type that its value has in the files. The path gets the capitals
/// that it has there.
///
/// # Errors
/// The type that the text lacks.
pub(super) fn overriding(
    path: &mut Vec<String>,
    text: &str,
    known: &BTreeMap<Vec<String>, Places>,
) -> Result<ValueKind, &'static str> {
    let is_same = |other: &[String]| other.iter().map(|key| key.to_ascii_lowercase()).eq(path.iter().cloned());
    let found = known.get_key_value(path).or_else(|| known.iter().find(|(other, _)| is_same(other)));
    let Some((written_path, Places { value: place, .. })) = found else { return Ok(text.into()) };
    path.clone_from(written_path);
    let written = place.file.text.get(place.span.clone()).unwrap_or_default().trim();
    if written.to_ascii_lowercase().parse::<bool>().is_ok() {
        return text.to_ascii_lowercase().parse().map(ValueKind::Boolean).map_err(|_| "`true` or `false`");
    }
    match (Number::parse(written), Number::parse(text)) {
        (None, _) => Ok(text.into()),
        // The digits are restored from the place of the value.
        (Some(_), Some(_)) => Ok(ValueKind::I64(0)),
        (Some(_), None) => Err("a number"),
    }
}

fn restored_members(
    members: &Members,
    path: &mut Vec<String>,
    layers: &Layers,
    wrong: &mut Vec<Diagnostic>,
) -> Members {
    members.iter().map(|(name, value)| (name.clone(), restored(name.to_string(), value, path, layers, wrong))).collect()
}

/// The depth of the recursion is that of the YAML file, which is limited.
fn restored(key: String, value: &Value, path: &mut Vec<String>, layers: &Layers, wrong: &mut Vec<Diagnostic>) -> Value {
    path.push(key);
    let place = layers.place_of(path);
    let written = place.file.text.get(place.span.clone());
    let value = match value {
        Value::Object(members) => Value::object(restored_members(members, path, layers, wrong)),
        Value::Array(items) => {
            items.iter().enumerate().map(|(at, item)| restored(at.to_string(), item, path, layers, wrong)).collect()
        }
        _ if written.is_some_and(|text| text.contains("${")) => {
            let message = "a value cannot refer to a secret, because routes can send and log it";
            let found = Diagnostic::error(codes::SETTING_INVALID, &place.file, place.span.clone(), message);
            wrong.push(found.hint("put a secret into its target; override a value with `TRUNKLINE__VALUES__NAME`"));
            Value::Null
        }
        scalar => Cell(scalar.clone()).as_written(written),
    };
    path.pop();
    value
}

impl<'de> Deserialize<'de> for Values {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let cells = BTreeMap::<String, Cell>::deserialize(deserializer)?;
        Ok(Self(cells.into_iter().map(|(name, Cell(value))| (Text::from(name), value)).collect()))
    }
}

impl Serialize for Values {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let text = json::compact(&Value::object(self.0.clone()));
        serde_json::from_str::<serde_json::Value>(&text).map_err(S::Error::custom)?.serialize(serializer)
    }
}

impl JsonSchema for Values {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Values".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "object" })
    }
}
