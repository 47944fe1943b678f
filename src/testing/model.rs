//! The content of a test file: the cases of one route.

use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::yaml::Spanned;
use crate::route::Outcome;

use super::json::Json;

/// A case: a message, the responses of the participants, and the expectations.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Case {
    /// A short description of the behavior that the case tests.
    pub name: Spanned<String>,
    /// Messages that the route processes first, in order. Their results are not checked.
    #[serde(default)]
    pub before: Vec<Spanned<Message>>,
    /// The state of conversations at the beginning, by the name of their `state` and the key, such as
    /// `{ chat: { s-1: { asked: 2 } } }`.
    #[serde(default)]
    pub state: Named<Named<Json>>,
    /// The message to process, unless the case has `turns`. If the route replies, the message has a `reply_to` unless
    /// `properties` say otherwise.
    #[serde(default = "unwritten")]
    pub send: Spanned<Message>,
    /// The time that passes after the message, such as `10m`. Groups of an `aggregate` that expire in this time are
    /// complete, and messages that have waited this long in a `resequence` continue.
    #[serde(default)]
    pub wait: Option<Spanned<String>>,
    /// The delivery of the message.
    #[serde(default)]
    pub arrives: Option<Arrives>,
    /// The responses of the endpoints that the route calls and sends to, by the id of the step, or by the endpoint as
    /// in `explain`: `queue`, or `exchange/routing key`. Endpoints that the route only sends to accept every message by
    /// default. Every endpoint that it calls needs a reply.
    #[serde(default)]
    pub participants: Named<OneOrMany<Answer>>,
    /// The expectations. Everything that is not listed is not checked.
    #[serde(default)]
    pub expect: Option<Spanned<Expect>>,
    /// The turns of a conversation. Their messages pass through all routes that they reach, and the store and the clock
    /// continue from turn to turn. The case can then have only `name`, `state` and `arrives` besides.
    #[serde(default)]
    pub turns: Option<Spanned<Vec<Spanned<Turn>>>>,
}

impl Case {
    /// Returns whether the case has the key `send`.
    pub(super) fn has_send(&self) -> bool {
        self.send.span != unwritten().span
    }
}

/// Returns the empty message of a case or turn without `send`.
pub(super) fn unwritten() -> Spanned<Message> {
    Spanned { value: Message::default(), span: 0..0 }
}

/// A turn of a conversation: a message or a wait, and the expectations. Steps of all routes that the conversation reaches
/// can be named. Write `route#id` if several of them have the same id.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Turn {
    /// The route that receives the message; the route of the test file if omitted.
    #[serde(default)]
    pub route: Option<Spanned<String>>,
    /// The message. A turn without one only waits.
    #[serde(default)]
    pub send: Option<Spanned<Message>>,
    /// The delivery of the message, without `at`. For the route of the test file, the default is that of the case.
    #[serde(default)]
    pub arrives: Option<Arrives>,
    /// The time that passes after the message, such as `10m`.
    #[serde(default)]
    pub wait: Option<Spanned<String>>,
    /// The responses of endpoints during this turn. A reply takes the place of a route that would be called.
    #[serde(default)]
    pub participants: Named<OneOrMany<Answer>>,
    /// The expectations. `sent` may omit messages between routes. The outcome is that of the first message that fails in
    /// any route, or else that of the turn's message.
    #[serde(default)]
    pub expect: Option<Spanned<Expect>>,
}

/// The delivery of a message.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Arrives {
    /// The exchange to which it was published; the default exchange if omitted.
    #[serde(default)]
    pub exchange: Option<String>,
    /// The routing key; the route's queue if omitted.
    #[serde(default)]
    pub routing_key: Option<String>,
    /// The time of arrival, such as `2026-01-31T12:00:00Z`; 1970 if omitted. Only delays and timeouts advance the
    /// clock.
    #[serde(default)]
    pub at: Option<Spanned<String>>,
    /// The HTTP caller that has sent the message. Values of the path and the query are headers in `send`, such as
    /// `path-id`.
    #[serde(default)]
    pub caller: Option<Spanned<String>>,
    /// The claims of the caller's token, such as `{ sub: "17" }`. Steps read them as `$caller.claims`.
    #[serde(default)]
    pub claims: Option<Spanned<Json>>,
    /// The roles of the caller. Steps read them as `$caller.roles`.
    #[serde(default)]
    pub roles: Option<Spanned<Vec<String>>>,
}

/// A message. Its body is one of `json`, `json_file`, `xml`, `xml_file`, `csv`, `csv_file` and `text`, or empty. Paths
/// are relative to the test file.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Message {
    /// The body as JSON. Numbers keep their digits.
    #[serde(default)]
    pub json: Option<Spanned<Json>>,
    /// The path of a JSON file.
    #[serde(default)]
    pub json_file: Option<Spanned<String>>,
    /// The body as XML.
    #[serde(default)]
    pub xml: Option<Spanned<String>>,
    /// The path of an XML file.
    #[serde(default)]
    pub xml_file: Option<Spanned<String>>,
    /// The body as CSV. An expectation ignores the charset, the byte order mark and the form of the line ends.
    #[serde(default)]
    pub csv: Option<Spanned<String>>,
    /// The path of a CSV file. An expectation compares it byte for byte.
    #[serde(default)]
    pub csv_file: Option<Spanned<String>>,
    /// The body as text.
    #[serde(default)]
    pub text: Option<Spanned<String>>,
    /// Headers by name. In an expectation, `null` requires that the header is absent, and headers that are not listed
    /// are not checked.
    #[serde(default)]
    pub headers: Option<Spanned<Json>>,
    /// Properties by their names in AMQP, such as `correlation_id` or `type`. If the content type is omitted, it
    /// depends on the body.
    #[serde(default)]
    pub properties: Option<Spanned<Json>>,
    /// In an expectation, the method and path that an HTTP target must receive, such as `POST /orders/17?lang=en`.
    #[serde(default)]
    pub request: Option<Spanned<String>>,
    /// In an expectation, the arguments that another target outside the broker must receive, such as
    /// `{ name: 17.xml }` for a file. Arguments that are not listed are not checked.
    #[serde(default)]
    pub arguments: Option<Spanned<Json>>,
}

/// The response of a participant to a message: it accepts the message, replies, or fails. In a list, each item is for
/// one message, and the last item is also for all later messages.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// The message that the participant must receive.
    #[serde(default)]
    pub expect: Option<Spanned<Message>>,
    /// The reply to a call.
    #[serde(default)]
    pub reply: Option<Spanned<Message>>,
    /// The status with which an HTTP target answers; 200 if omitted. Without `reply`, the answer has no body.
    #[serde(default)]
    pub status: Option<Spanned<u16>>,
    /// The type of failure.
    #[serde(default)]
    pub fail: Option<Spanned<Fail>>,
    /// Whether this response is only for the messages of `before`. The message of the case must then not call the
    /// participant, for example because `idempotent` drops it as a duplicate.
    #[serde(default)]
    pub before: bool,
}

/// The failure of an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Fail {
    /// No reply arrives. Only possible for calls, and for targets outside the broker.
    Timeout,
    /// The broker refuses the message, for example because a queue is full.
    Nack,
    /// No queue is bound.
    Unroutable,
    /// The connection to the broker is lost. The broker keeps the message and redelivers it. A target outside the
    /// broker cannot be reached.
    Connection,
}

/// The expectations of a case.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Expect {
    /// The outcome; `delivered` if omitted.
    #[serde(default)]
    pub outcome: Option<Spanned<Outcome>>,
    /// The reply to the sender, or `none`.
    #[serde(default)]
    pub reply: Option<Spanned<OrNone>>,
    /// The failure.
    #[serde(default)]
    pub failure: Option<Spanned<Failure>>,
    /// The number of attempts.
    #[serde(default)]
    pub attempts: Option<Spanned<u32>>,
    /// The delays between attempts, such as `[5s, 30s]`.
    #[serde(default)]
    pub delays: Option<Spanned<Vec<Spanned<String>>>>,
    /// The dead letter.
    #[serde(default)]
    pub dead_letter: Option<Spanned<Message>>,
    /// All messages that the endpoints of `to` steps have received, by the step's id or the endpoint. Several messages
    /// are a list. Endpoints that are not listed must have received none.
    #[serde(default)]
    pub sent: Option<Spanned<Named<OneOrMany<Message>>>>,
    /// The state of conversations at the end, by the name of their `state` and the key; `null` if there is none.
    /// Conversations that are not listed are not checked.
    #[serde(default)]
    pub state: Option<Spanned<Named<Named<Json>>>>,
    /// The lines of the `log` steps, in order.
    #[serde(default)]
    pub log: Option<Spanned<Vec<Spanned<String>>>>,
}

/// The failure of a message. The names are those of the dead letter's headers.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    /// `transient` or `permanent`.
    #[serde(default)]
    pub class: Option<Spanned<String>>,
    /// `receive`, `process` or `send`.
    #[serde(default)]
    pub stage: Option<Spanned<String>>,
    /// The type, such as `contract` or `timeout`.
    #[serde(default, rename = "type")]
    pub kind: Option<Spanned<String>>,
    /// The id of the step.
    #[serde(default)]
    pub step: Option<Spanned<String>>,
    /// The path in the document.
    #[serde(default)]
    pub path: Option<Spanned<String>>,
    /// A part of the reason.
    #[serde(default)]
    pub reason: Option<Spanned<String>>,
}

/// A message, or the word `none`.
#[derive(Debug)]
pub enum OrNone {
    /// There must be no message.
    None,
    /// The message.
    Some(Box<Message>),
}

impl<'de> Deserialize<'de> for OrNone {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct WordOrMap;
        impl<'de> Visitor<'de> for WordOrMap {
            type Value = OrNone;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("`none`, or a message such as `{ json: … }`")
            }

            fn visit_str<E: de::Error>(self, word: &str) -> Result<OrNone, E> {
                match word {
                    "none" => Ok(OrNone::None),
                    word => Err(E::invalid_value(de::Unexpected::Str(word), &self)),
                }
            }

            fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<OrNone, M::Error> {
                Message::deserialize(MapAccessDeserializer::new(map)).map(|message| OrNone::Some(Box::new(message)))
            }
        }
        deserializer.deserialize_any(WordOrMap)
    }
}

impl JsonSchema for OrNone {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        "OrNone".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "oneOf": [{ "const": "none" }, generator.subschema_for::<Message>()] })
    }
}

/// A map in the order of the file, with the places of its names.
#[derive(Debug)]
pub struct Named<T>(pub Vec<(Spanned<String>, Spanned<T>)>);

impl<T> Default for Named<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Named<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Names<T>(PhantomData<T>);
        impl<'de, T: Deserialize<'de>> Visitor<'de> for Names<T> {
            type Value = Named<T>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a map by the ids of steps")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Named<T>, M::Error> {
                let mut all = Vec::new();
                while let Some(entry) = map.next_entry()? {
                    all.push(entry);
                }
                Ok(Named(all))
            }
        }
        deserializer.deserialize_map(Names(PhantomData))
    }
}

impl<T: JsonSchema> JsonSchema for Named<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("NamedBy{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "object", "additionalProperties": generator.subschema_for::<T>() })
    }
}

/// One item, or a list.
#[derive(Debug)]
pub enum OneOrMany<T> {
    /// Without brackets.
    One(T),
    /// In brackets.
    Many(Vec<Spanned<T>>),
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for OneOrMany<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Both<T>(PhantomData<T>);
        impl<'de, T: Deserialize<'de>> Visitor<'de> for Both<T> {
            type Value = OneOrMany<T>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a map of keys, or a list of such maps")
            }

            fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<Self::Value, M::Error> {
                T::deserialize(MapAccessDeserializer::new(map)).map(OneOrMany::One)
            }

            fn visit_seq<S: SeqAccess<'de>>(self, mut list: S) -> Result<Self::Value, S::Error> {
                let mut all = Vec::new();
                while let Some(item) = list.next_element()? {
                    all.push(item);
                }
                Ok(OneOrMany::Many(all))
            }
        }
        deserializer.deserialize_any(Both(PhantomData))
    }
}

impl<T: JsonSchema> JsonSchema for OneOrMany<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("OneOrMany{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let one = generator.subschema_for::<T>();
        json_schema!({ "oneOf": [one, { "type": "array", "items": one, "minItems": 1 }] })
    }
}
