//! The settings of AMQP 0-9-1 endpoints in route files.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::yaml::Spanned;
use crate::endpoint::declaration::Declaration;
use crate::message::Field;

/// A queue that the route consumes (AMQP 0-9-1).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AmqpSource {
    /// The name of the queue. Its dead letters go to `<queue>.dlq`.
    pub queue: Spanned<String>,
    /// The maximum number of unacknowledged messages, from 1 to 1000. If omitted, it is 250, or 50 with `ordered_by`.
    /// For batches of CSV rows, it is 4. With `ordered: true`, it is always 1.
    #[serde(default)]
    pub prefetch: Option<Spanned<u16>>,
    /// The maximum size of all unacknowledged bodies together, such as `8MiB`. If omitted, it is `in_flight.bytes` of
    /// the settings.
    #[serde(default)]
    pub prefetch_bytes: Option<Spanned<String>>,
    /// The way in which the bus declares the queue; `true` if omitted. An existing queue is used as it is.
    #[serde(default)]
    pub declare: Option<Spanned<Declaration>>,
    /// The bindings of the queue to exchanges. Without a binding, the queue receives only messages that are sent to it
    /// directly, through the default exchange.
    #[serde(default)]
    pub bindings: Vec<AmqpBinding>,
}

impl AmqpSource {
    /// Returns the settings of a queue with this name and all defaults.
    pub fn named(queue: Spanned<String>) -> Self {
        Self { queue, prefetch: None, prefetch_bytes: None, declare: None, bindings: Vec::new() }
    }

    /// Returns the way in which the bus declares the queue.
    pub fn declaration(&self) -> Declaration {
        self.declare.as_ref().map(|written| written.value).unwrap_or_default()
    }
}

/// A binding of the source queue to an exchange.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AmqpBinding {
    /// The name of the exchange. The bus declares the exchange if it does not exist.
    pub exchange: Spanned<String>,
    /// The routing key, required for the types `topic` and `direct`. For a topic exchange, it is a pattern such as
    /// `order.*`: `*` matches one word, and `#` any number of words.
    #[serde(default)]
    pub routing_key: Option<Spanned<String>>,
    /// The type of the exchange; `topic` if omitted.
    #[serde(default)]
    pub kind: ExchangeKind,
    /// Whether the exchange survives a restart of the broker. Write `false` if other programs declare it as RabbitMQ's
    /// tutorials do. The value applies to all routes that use the exchange; `true` if all omit it.
    #[serde(default)]
    pub durable: Option<Spanned<bool>>,
    /// The headers that a message must have, with their values, such as `{ country: DE }`. Only for a headers exchange.
    #[serde(default)]
    pub headers: BTreeMap<String, HeaderValue>,
    /// Whether a message must have all of the `headers` or any of them; `all` if omitted. Only for a headers exchange.
    #[serde(default, rename = "match")]
    pub matching: Option<Spanned<Matching>>,
}

/// The number of headers that must match in a binding to a headers exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Matching {
    /// All headers match.
    All,
    /// At least one header matches.
    Any,
}

impl Matching {
    /// Returns the value of the argument `x-match`.
    pub fn name(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Any => "any",
        }
    }
}

/// The expected value of a header: a text, a whole number, `true` or `false`.
#[derive(Clone, Debug, PartialEq)]
pub struct HeaderValue(pub Field);

impl<'de> Deserialize<'de> for HeaderValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Scalar;
        impl Visitor<'_> for Scalar {
            type Value = Field;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a text, a whole number, `true` or `false`")
            }

            fn visit_bool<E>(self, value: bool) -> Result<Field, E> {
                Ok(Field::Bool(value))
            }

            fn visit_i64<E>(self, value: i64) -> Result<Field, E> {
                Ok(Field::I64(value))
            }

            fn visit_u64<E: de::Error>(self, value: u64) -> Result<Field, E> {
                let signed = i64::try_from(value).map_err(|_| E::invalid_value(Unexpected::Unsigned(value), &self));
                signed.map(Field::I64)
            }

            fn visit_str<E>(self, value: &str) -> Result<Field, E> {
                Ok(Field::text(value))
            }
        }
        deserializer.deserialize_any(Scalar).map(Self)
    }
}

impl JsonSchema for HeaderValue {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "HeaderValue".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": ["string", "integer", "boolean"] })
    }
}

/// An exchange and a routing key to which the route publishes (AMQP 0-9-1). Messages are persistent and mandatory, and
/// the broker confirms them.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AmqpTarget {
    /// The name of the exchange. If omitted, it is the default exchange, and the routing key is the name of a queue.
    #[serde(default)]
    pub exchange: Option<Spanned<String>>,
    /// A fixed routing key, such as `order.created`.
    #[serde(default)]
    pub routing_key: Option<Spanned<String>>,
    /// A jq expression that returns the routing key, such as `"order." + .status`. It replaces `routing_key`.
    #[serde(default)]
    pub routing_key_from: Option<Spanned<String>>,
    /// The type of the exchange; `topic` if omitted.
    #[serde(default)]
    pub kind: ExchangeKind,
    /// Whether the exchange survives a restart of the broker. Write `false` if other programs declare it as RabbitMQ's
    /// tutorials do. The value applies to all routes that use the exchange; `true` if all omit it.
    #[serde(default)]
    pub durable: Option<Spanned<bool>>,
    /// Whether the bus declares the exchange. With `false`, the bus only verifies that the exchange exists.
    #[serde(default = "yes")]
    pub declare: bool,
}

/// The type of an exchange.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ExchangeKind {
    /// Delivers to the queues whose binding pattern matches the routing key. In a pattern, `*` matches one word, and
    /// `#` any number of words.
    #[default]
    Topic,
    /// Delivers to the queues whose binding has the same routing key.
    Direct,
    /// Delivers to every bound queue.
    Fanout,
    /// Delivers to the queues whose binding matches the headers of the message. The routing key is ignored.
    Headers,
}

impl ExchangeKind {
    /// Returns the name of the type in AMQP.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Direct => "direct",
            Self::Fanout => "fanout",
            Self::Headers => "headers",
        }
    }

    /// Whether the exchange compares the routing key of a message.
    pub fn uses_routing_key(self) -> bool {
        matches!(self, Self::Topic | Self::Direct)
    }
}

fn yes() -> bool {
    true
}
