//! Collects the references between files from their plain YAML, to find unused files.

use std::collections::BTreeSet;
use std::fmt;

use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::{SourceFile, yaml};

/// The names that are scalar values of certain keys.
#[derive(Debug, Default)]
pub(super) struct References {
    /// Values of `accepts`, `contract`, `validate`, `from` and `to`.
    pub(super) contracts: BTreeSet<String>,
    /// Values of `run`.
    pub(super) steps: BTreeSet<String>,
    /// Values of `transform` and `request`.
    pub(super) transforms: BTreeSet<String>,
}

impl References {
    /// Adds the references of a file. A file that is not YAML has only those of its programs.
    pub(super) fn add(&mut self, file: &SourceFile) {
        let pairs = yaml::parse(file).map(|Scan(pairs)| pairs).unwrap_or_default();
        for (key, value) in pairs {
            match key.as_str() {
                "run" => drop(self.steps.insert(value)),
                "transform" | "request" => drop(self.transforms.insert(value)),
                "accepts" | "contract" | "validate" | "from" | "to" => self.add_contract(&value),
                _ => {}
            }
        }
        // SOAP headers, `fromxml` and `toxml` name an element, anywhere in the file.
        let words = file.text.split(|character: char| character.is_whitespace() || "\"'()[]{},".contains(character));
        words.filter(|word| word.contains('#')).for_each(|word| self.add_contract(word));
        let arguments = file.text.split("schema(").skip(1).filter_map(|rest| rest.split('"').nth(1));
        arguments.for_each(|reference| self.add_contract(reference.trim_end_matches('\\')));
    }

    fn add_contract(&mut self, reference: &str) {
        self.contracts.insert(reference.split('#').next().unwrap_or_default().to_owned());
    }
}

/// Every key with a scalar value, at any depth.
struct Scan(Vec<(String, String)>);

enum Item {
    Scalar(String),
    Nested(Vec<(String, String)>),
}

impl<'de> Deserialize<'de> for Scan {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Item::deserialize(deserializer)? {
            Item::Scalar(_) => Ok(Self(Vec::new())),
            Item::Nested(pairs) => Ok(Self(pairs)),
        }
    }
}

impl<'de> Deserialize<'de> for Item {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ItemVisitor)
    }
}

struct ItemVisitor;

impl<'de> Visitor<'de> for ItemVisitor {
    type Value = Item;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_none<E>(self) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_bool<E>(self, _: bool) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_i64<E>(self, _: i64) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_u64<E>(self, _: u64) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_f64<E>(self, _: f64) -> Result<Item, E> {
        Ok(Item::Nested(Vec::new()))
    }

    fn visit_str<E>(self, text: &str) -> Result<Item, E> {
        Ok(Item::Scalar(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Item, A::Error> {
        let mut all = Vec::new();
        while let Some(item) = items.next_element()? {
            if let Item::Nested(pairs) = item {
                all.extend(pairs);
            }
        }
        Ok(Item::Nested(all))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Item, A::Error> {
        let mut all = Vec::new();
        while let Some(key) = entries.next_key::<String>()? {
            if key == "map" {
                entries.next_value::<IgnoredAny>()?;
                continue;
            }
            match entries.next_value()? {
                Item::Scalar(value) => all.push((key, value)),
                Item::Nested(pairs) => all.extend(pairs),
            }
        }
        Ok(Item::Nested(all))
    }
}
