//! An endpoint in a route file: a map with the name of its kind as the key.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::yaml::Spanned;

/// A list of kinds of endpoints.
pub trait Kind: Sized {
    /// The names of the kinds in route files.
    const NAMES: &'static [&'static str];

    /// Whether an endpoint can have several kinds at the same time.
    const COMBINES: bool;

    /// Reads the settings of the kind `name`. Returns `None` and reads nothing if there is no such kind.
    fn read<'de, M: MapAccess<'de>>(name: &str, map: &mut M) -> Result<Option<Self>, M::Error>;

    /// Returns the name and the JSON Schema of the settings for each kind.
    fn schemas(generator: &mut SchemaGenerator) -> Vec<(&'static str, Schema)>;
}

/// An endpoint: a map with its kind as the key. Other keys are kept, so that the compiler can report them.
#[derive(Clone, Debug)]
pub struct Endpoint<K> {
    /// The kinds with their settings.
    pub kinds: Vec<(Spanned<String>, K)>,
    /// The keys that name no kind of endpoint.
    pub unknown: Vec<Spanned<String>>,
}

impl<K> Default for Endpoint<K> {
    fn default() -> Self {
        Self { kinds: Vec::new(), unknown: Vec::new() }
    }
}

impl<K: Kind> Endpoint<K> {
    /// Reads the value of a key that is no other setting of the map.
    pub fn read<'de, M: MapAccess<'de>>(&mut self, key: Spanned<String>, map: &mut M) -> Result<(), M::Error> {
        match K::read(&key.value, map)? {
            Some(kind) => self.kinds.push((key, kind)),
            None => {
                map.next_value::<IgnoredAny>()?;
                self.unknown.push(key);
            }
        }
        Ok(())
    }
}

impl<'de, K: Kind> Deserialize<'de> for Endpoint<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(EndpointVisitor(PhantomData))
    }
}

struct EndpointVisitor<K>(PhantomData<K>);

impl<'de, K: Kind> Visitor<'de> for EndpointVisitor<K> {
    type Value = Endpoint<K>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an endpoint, such as `amqp: { … }`")
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Self::Value, M::Error> {
        let mut endpoint = Endpoint::default();
        while let Some(key) = map.next_key::<Spanned<String>>()? {
            endpoint.read(key, &mut map)?;
        }
        Ok(endpoint)
    }
}

impl<K: Kind> JsonSchema for Endpoint<K> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("Endpoint_{}", K::NAMES.join("_")).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let properties: serde_json::Map<String, serde_json::Value> =
            K::schemas(generator).into_iter().map(|(name, schema)| (name.to_owned(), schema.to_value())).collect();
        let choice = if K::COMBINES { "anyOf" } else { "oneOf" };
        let required: Vec<Schema> = K::NAMES.iter().map(|name| json_schema!({ "required": [name] })).collect();
        json_schema!({
            "type": "object",
            "properties": properties,
            choice: required,
            "additionalProperties": false,
        })
    }
}
