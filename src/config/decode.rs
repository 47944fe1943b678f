//! Decodes the merged settings into plain data, or returns a diagnostic at the place of the error.

use std::fmt;

use config::{Value, ValueKind};
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Error as _, Expected, IntoDeserializer,
    MapAccess, SeqAccess, Unexpected, VariantAccess, Visitor,
};

use crate::diagnostic::yaml::in_words;
use crate::diagnostic::{Diagnostic, codes, did_you_mean};

use super::layers::{Layers, Place};

/// A cause of an error that an absent secret can have, with its path.
#[derive(Debug)]
pub(super) enum Cause {
    /// A hidden text is not valid, although another text would be.
    Text(Vec<String>),
    /// A map lacks a key.
    MissingKey(Vec<String>),
}

/// Decodes the merged settings.
pub(super) fn decode<T: DeserializeOwned>(layers: &Layers) -> Result<T, Box<(Diagnostic, Option<Cause>)>> {
    let root = Node { layers, value: &layers.root, path: Vec::new() };
    T::deserialize(&root).map_err(|mut error| {
        let cause = error.cause.take().map(|cause| *cause);
        Box::new((error.diagnostic(layers.place_of::<&str>(&[])), cause))
    })
}

/// A value of the merged settings, with its path.
struct Node<'a> {
    layers: &'a Layers,
    value: &'a Value,
    path: Vec<String>,
}

impl<'a> Node<'a> {
    fn below(&self, key: &str, value: &'a Value) -> Self {
        let path = self.path.iter().cloned().chain([key.to_owned()]).collect();
        Self { layers: self.layers, value, path }
    }

    fn place(&self) -> &'a Place {
        self.layers.place_of(&self.path)
    }

    fn is_hidden(&self) -> bool {
        self.layers.places.get(&self.path).is_some_and(|places| places.is_hidden)
    }

    /// Returns the text of a hidden value, which can represent any scalar type.
    fn text(&self) -> Option<&'a str> {
        match &self.value.kind {
            ValueKind::String(text) if self.is_hidden() => Some(text),
            _ => None,
        }
    }
}

/// An error, with its place once that is known.
#[derive(Debug)]
pub(super) struct Error {
    code: &'static str,
    message: String,
    expected: Option<String>,
    hint: String,
    place: Option<Box<Place>>,
    cause: Option<Box<Cause>>,
}

impl Error {
    fn new(code: &'static str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), expected: None, hint: hint.into(), place: None, cause: None }
    }

    /// Sets the place unless an inner one is known, and removes a hidden value from the message.
    fn at(mut self, node: &Node<'_>) -> Self {
        if self.place.is_none() {
            self.place = Some(Box::new(node.place().clone()));
            self.cause = match self.code {
                codes::VALUE_INVALID if node.text().is_some() => Some(Box::new(Cause::Text(node.path.clone()))),
                codes::YAML_MISSING_KEY => Some(Box::new(Cause::MissingKey(node.path.clone()))),
                _ => None,
            };
            if node.is_hidden() {
                self.message = match &self.expected {
                    Some(expected) => format!("the value given here is not {expected}"),
                    None => "the value given here is not valid".to_owned(),
                };
            }
        }
        self
    }

    fn diagnostic(self, whole: &Place) -> Diagnostic {
        let place = self.place.as_deref().unwrap_or(whole);
        Diagnostic::error(self.code, &place.file, first_line(place), self.message).hint(self.hint)
    }
}

/// Returns the range of the first line. It represents a whole map.
fn first_line(place: &Place) -> std::ops::Range<usize> {
    let span = place.span.clone();
    let end = place.file.text.get(span.clone()).and_then(|text| text.find('\n')).map(|at| span.start + at);
    span.start..end.unwrap_or(span.end)
}

fn backticks(names: &[&str]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

fn unknown(code: &'static str, what: &str, name: &str, expected: &'static [&'static str]) -> Error {
    let hint = match did_you_mean(name, expected.iter().copied()) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => format!("expected one of {}", backticks(expected)),
    };
    Error::new(code, format!("unknown {what} `{name}`"), hint)
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Error {}

impl de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Self {
        let message = message.to_string();
        match message.split_once(" | ") {
            Some((message, hint)) => Self::new(codes::VALUE_INVALID, message, hint),
            None => Self::new(codes::VALUE_INVALID, message, "see the valid values in the reference of the settings"),
        }
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let expected = expected.to_string();
        let expected = in_words(&expected);
        let found = match found {
            Unexpected::Str(text) => format!("`{text}`"),
            Unexpected::Map => "a map".to_owned(),
            Unexpected::Seq => "a list".to_owned(),
            found => found.to_string(),
        };
        let message = format!("expected {expected}, found {found}");
        let error = Self::new(codes::YAML_WRONG_TYPE, message, format!("write {expected} here"));
        Self { expected: Some(expected.to_owned()), ..error }
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let found = match found {
            Unexpected::Str(text) => format!("`{text}`"),
            found => found.to_string(),
        };
        let error =
            Self::new(codes::VALUE_INVALID, format!("{found} is not {expected}"), format!("write {expected} here"));
        Self { expected: Some(expected.to_string()), ..error }
    }

    fn unknown_variant(name: &str, expected: &'static [&'static str]) -> Self {
        let error = unknown(codes::VALUE_INVALID, "value", name, expected);
        Self { expected: Some(format!("one of {}", backticks(expected))), ..error }
    }

    fn unknown_field(name: &str, expected: &'static [&'static str]) -> Self {
        unknown(codes::YAML_UNKNOWN_KEY, "key", name, expected)
    }

    fn missing_field(name: &'static str) -> Self {
        Self::new(codes::YAML_MISSING_KEY, format!("the key `{name}` is missing"), format!("add `{name}: …`"))
    }
}

macro_rules! scalar {
    ($($method:ident => $visit:ident as $type:ty;)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match self.text().map(str::parse::<$type>) {
                Some(Ok(value)) => visitor.$visit(value).map_err(|error: Error| error.at(self)),
                Some(Err(_)) => self.deserialize_any(visitor).map_err(|error| {
                    Error { cause: Some(Box::new(Cause::Text(self.path.clone()))), ..error }
                }),
                None => self.deserialize_any(visitor),
            }
        })*
    };
}

impl<'de> Deserializer<'de> for &Node<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let result = match &self.value.kind {
            ValueKind::Nil => visitor.visit_unit(),
            ValueKind::Boolean(value) => visitor.visit_bool(*value),
            ValueKind::I64(value) => match u64::try_from(*value) {
                Ok(value) => visitor.visit_u64(value),
                Err(_) => visitor.visit_i64(*value),
            },
            ValueKind::U64(value) => visitor.visit_u64(*value),
            ValueKind::I128(value) => visitor.visit_i128(*value),
            ValueKind::U128(value) => visitor.visit_u128(*value),
            ValueKind::Float(value) => visitor.visit_f64(*value),
            ValueKind::String(text) => visitor.visit_str(text),
            ValueKind::Array(items) => visitor.visit_seq(Items { list: self, rest: items.iter().enumerate() }),
            ValueKind::Table(entries) => visitor.visit_map(Entries { map: self, rest: entries.iter(), value: None }),
        };
        result.map_err(|error: Error| error.at(self))
    }

    scalar! {
        deserialize_bool => visit_bool as bool;
        deserialize_i8 => visit_i64 as i64;
        deserialize_i16 => visit_i64 as i64;
        deserialize_i32 => visit_i64 as i64;
        deserialize_i64 => visit_i64 as i64;
        deserialize_u8 => visit_u64 as u64;
        deserialize_u16 => visit_u64 as u64;
        deserialize_u32 => visit_u64 as u64;
        deserialize_u64 => visit_u64 as u64;
        deserialize_f32 => visit_f64 as f64;
        deserialize_f64 => visit_f64 as f64;
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.value.kind {
            ValueKind::Nil => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &'static str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let result = match &self.value.kind {
            ValueKind::String(text) => visitor.visit_enum(text.as_str().into_deserializer()),
            ValueKind::Table(entries) => match entries.iter().next() {
                Some((name, value)) if entries.len() == 1 => {
                    visitor.visit_enum(Variant { name, node: self.below(name, value) })
                }
                _ => Err(Error::invalid_type(Unexpected::Map, &backticks(variants).as_str())),
            },
            _ => Err(Error::invalid_type(Unexpected::Other("another type"), &backticks(variants).as_str())),
        };
        result.map_err(|error: Error| error.at(self))
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    serde::forward_to_deserialize_any! {
        char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map struct identifier
    }
}

struct Items<'a, 'n> {
    list: &'n Node<'a>,
    rest: std::iter::Enumerate<std::slice::Iter<'a, Value>>,
}

impl<'de> SeqAccess<'de> for Items<'_, '_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        let next = self.rest.next().map(|(position, value)| self.list.below(&position.to_string(), value));
        next.map(|item| seed.deserialize(&item)).transpose()
    }
}

struct Entries<'a, 'n, I> {
    map: &'n Node<'a>,
    rest: I,
    value: Option<Node<'a>>,
}

impl<'a, 'de, I: Iterator<Item = (&'a String, &'a Value)>> MapAccess<'de> for Entries<'a, '_, I> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        let Some((name, value)) = self.rest.next() else { return Ok(None) };
        let node = self.map.below(name, value);
        let key = seed.deserialize(name.as_str().into_deserializer());
        let key = key.map(Some).map_err(|error: Error| {
            let own = node.layers.places.get(&node.path).map(|places| Box::new(places.key.clone()));
            Error { place: error.place.or(own), ..error }
        });
        self.value = Some(node);
        key
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        match self.value.take() {
            Some(node) => seed.deserialize(&node),
            None => Err(Error::custom("a value was requested before its key")),
        }
    }
}

struct Variant<'a> {
    name: &'a str,
    node: Node<'a>,
}

impl<'de, 'a> EnumAccess<'de> for Variant<'a> {
    type Error = Error;
    type Variant = Node<'a>;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Node<'a>), Error> {
        Ok((seed.deserialize(self.name.into_deserializer())?, self.node))
    }
}

impl<'de> VariantAccess<'de> for Node<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Err(Error::invalid_type(Unexpected::Map, &"a single word").at(&self))
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(&self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        (&self).deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &'static [&'static str], visitor: V) -> Result<V::Value, Error> {
        (&self).deserialize_any(visitor)
    }
}
