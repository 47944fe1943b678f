//! The settings of a route file as plain data with source positions. No reference is resolved yet.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::yaml::Spanned;
use crate::endpoint::settings::{Endpoint, omitted};

use super::kind::SourceKind;
use super::pattern;
use super::pattern::Settings;

/// A route: a file below `routes/`. The route consumes one queue and runs its steps for each message.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Route {
    /// The purpose of the route, in one sentence.
    #[serde(default)]
    pub description: Option<String>,
    /// The queue that the route consumes, such as `amqp: { queue: shop.orders }`. Every other source puts its
    /// messages into this queue. With such a source, `amqp` can be omitted, and the queue has the name of the route.
    pub from: Spanned<Endpoint<SourceKind>>,
    /// The contract of the incoming messages, such as `chat/order` or `erp/order#Order`. A message that violates it
    /// becomes a dead letter. If omitted, the route reads the body only when a step needs the document.
    #[serde(default)]
    pub accepts: Option<Spanned<String>>,
    /// The steps that process each message, in order.
    #[serde(default)]
    pub steps: Steps,
    /// The reply to the sender. The route sends it after the last step, to the `reply_to` address of the request and
    /// with its `correlation_id`. `reply: {}` sends the message as it is then. If omitted, the route does not reply.
    #[serde(default)]
    pub reply: Option<Spanned<Reply>>,
    /// Whether the route processes its messages strictly in order, one at a time; `false` if omitted. A message that
    /// waits for a retry blocks all later messages.
    #[serde(default)]
    pub ordered: Option<Spanned<bool>>,
    /// A jq expression that returns the order key of a message, such as `$headers.customer`. Messages with the same key
    /// are processed in order, and messages with different keys in parallel. A message that waits for a retry blocks
    /// only the messages with its key. Excludes `ordered`.
    #[serde(default)]
    pub ordered_by: Option<Spanned<String>>,
    /// The error handling of the route: its retries, its circuit breaker, and its steps before a dead letter.
    #[serde(default)]
    pub on_error: OnError,
}

/// Steps that several routes share: a file below `steps/`. A route runs them with the step `run`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubRoute {
    /// The purpose of the steps, in one sentence.
    #[serde(default)]
    pub description: Option<String>,
    /// The contract of the incoming document, such as `chat/order`. The document is validated before the first step. If
    /// omitted, the steps accept every document.
    #[serde(default)]
    pub accepts: Option<Spanned<String>>,
    /// The steps that process each message, in order.
    pub steps: Steps,
}

/// A list of steps that run in order.
pub type Steps = Vec<Spanned<Step>>;

/// The reply to the sender. It has the body of the message after the last step, and the headers and properties that the
/// step `set` has written. It has no other headers or properties of the request.
///
/// If the message fails permanently, the sender gets an error reply: a problem document (RFC 9457) with the reason, and
/// the header `trunkline-error`.
///
/// A reply that cannot be delivered does not fail the message. The bus logs and counts the lost reply.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reply {
    /// The contract of the reply, such as `shop/stock`. A message whose reply would violate the contract fails. If
    /// omitted, the reply is not validated.
    #[serde(default)]
    pub contract: Option<Spanned<String>>,
    /// The body and the property `type` of error replies. If omitted, the body is the problem document.
    #[serde(default)]
    pub error: Option<ErrorBody>,
    /// Additional reply addresses that senders may name in `reply_to`. Write the name of a queue, such as `crm.replies`
    /// or `shop.*.replies`, where `*` matches any text. For Spring's form `exchange/key`, write an exchange and a
    /// routing key, such as `replies/*`. For a queue with a `/` in its name, such as `shop/replies`, write
    /// `/shop/replies`. The names that RPC clients generate are always allowed: `amq.rabbitmq.reply-to*`, `amq.gen-*`,
    /// `amq_` with 32 hexadecimal digits, and names that end in a UUID.
    #[serde(default)]
    pub to: Vec<Spanned<String>>,
}

/// A custom form of error replies, made from the problem document. The headers stay the same, so other routes still
/// recognize the error. If the mapping fails, the sender gets the problem document itself.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ErrorBody {
    /// A jq expression that returns the body, such as `{ code: .status, text: .title }`. Its input is the problem
    /// document with `type`, `title`, `status` and `detail`. If they are known, it also has `message_id` and
    /// `violations`. If omitted, the body is the problem document.
    #[serde(default = "omitted")]
    pub map: Spanned<String>,
    /// The contract of the body, for JSON or XML. If omitted, the body is JSON.
    #[serde(default)]
    pub contract: Option<Spanned<String>>,
    /// The AMQP property `type` of error replies, as plain text. The `JsonRPC` of aio-pika needs `error`.
    #[serde(default, rename = "type")]
    pub kind: Option<Spanned<String>>,
}

impl ErrorBody {
    /// Returns `map`, unless it is omitted.
    pub(crate) fn written_map(&self) -> Option<&Spanned<String>> {
        (self.map.span != omitted().span).then_some(&self.map)
    }
}

/// The error handling of a route. Transient failures are retried immediately, and then after delays. A message that
/// fails permanently, or after the last retry, becomes a dead letter in `<queue>.dlq`.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OnError {
    /// The retries after a transient failure, such as a timeout or a nack. Permanent failures are not retried.
    #[serde(default)]
    pub retry: Retry,
    /// The circuit breaker for failing endpoints, or `off` to disable it.
    #[serde(default)]
    pub breaker: BreakerSetting,
    /// Steps that run after the last retry, directly before the message becomes a dead letter, for example to apologize to
    /// the customer. They start with the original message, and can read `$failure`. If they fail, the dead letter says so.
    #[serde(default)]
    pub finally: Steps,
}

/// The setting `breaker`: a circuit breaker, or `off`.
#[derive(Debug)]
pub enum BreakerSetting {
    /// The route has no circuit breaker.
    Off,
    /// Each endpoint has a circuit breaker with these settings.
    On(Breaker),
}

/// The circuit breaker of each endpoint that the route sends to or calls. It opens when several messages in a row have
/// failed at the endpoint, with a timeout or a nack. A message counts once, however often it is retried. Any reply
/// closes the breaker, even an error reply.
///
/// While the breaker is open, messages that need the endpoint wait in a broker queue and use up no retries. All other
/// messages continue. If every message needs the endpoint, the route stops consuming. After each pause, a few messages
/// try the endpoint.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Breaker {
    /// The number of consecutive failed messages that opens the breaker, from 1 to 10000; 20 if omitted. After each
    /// pause, at most this number of new messages try the endpoint.
    #[serde(default)]
    pub failures: Option<Spanned<u32>>,
    /// The time for which the route does not use the endpoint, from `100ms` to `10m`; `30s` if omitted.
    #[serde(default)]
    pub pause: Option<Spanned<String>>,
}

impl Default for BreakerSetting {
    fn default() -> Self {
        Self::On(Breaker::default())
    }
}

impl<'de> Deserialize<'de> for BreakerSetting {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct OffOrMap;
        impl<'de> Visitor<'de> for OffOrMap {
            type Value = BreakerSetting;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("`off`, or a map such as `{ failures: 20, pause: 30s }`")
            }

            fn visit_str<E: de::Error>(self, word: &str) -> Result<BreakerSetting, E> {
                match word {
                    "off" => Ok(BreakerSetting::Off),
                    word => Err(E::invalid_value(de::Unexpected::Str(word), &self)),
                }
            }

            fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<BreakerSetting, M::Error> {
                Breaker::deserialize(MapAccessDeserializer::new(map)).map(BreakerSetting::On)
            }
        }
        deserializer.deserialize_any(OffOrMap)
    }
}

impl JsonSchema for BreakerSetting {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "BreakerSetting".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "oneOf": [{ "const": "off" }, generator.subschema_for::<Breaker>()] })
    }
}

/// The retries after a transient failure.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Retry {
    /// The number of immediate retries, from 0 to 100; 2 if omitted. The route repeats them after each delay.
    #[serde(default)]
    pub immediate: Option<Spanned<u32>>,
    /// The delays before further retries, such as `[10s, 1m, 1h]`: at most 20 delays, each from `1ms` to `168h`. If
    /// omitted, they are `[5s, 30s, 5m]`. A route with `reply` has no delays by default, because its sender no longer
    /// waits. During a delay, the message is in the broker queue `<queue>.retry.<ms>`. In a route that keeps order, it
    /// waits in its place, and all delays together may be at most 15 minutes.
    #[serde(default)]
    pub delayed: Option<Spanned<Vec<Spanned<String>>>>,
}

/// The retries of a single step, for `call` and `to`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StepRetry {
    /// The number of immediate retries of this step, from 0 to 100. For failures of this step, it replaces the
    /// `immediate` of the route. After the last retry, the message waits for the delays of the route.
    #[serde(default)]
    pub immediate: Option<Spanned<u32>>,
    /// A setting of the route. The compiler reports an error if a step has it.
    #[serde(default)]
    #[schemars(skip)]
    pub delayed: Option<Spanned<IgnoredAny>>,
}

/// A step: a map with the name of a pattern as its key and, optionally, an `id` and a `retry`.
///
/// Deserialization accepts other maps as well, so that the compiler can report all mistakes of a file together.
#[derive(Debug, Default)]
pub struct Step {
    /// The name of the step in failures, logs and metrics.
    pub id: Option<Spanned<String>>,
    /// The immediate retries of the step, for steps that send.
    pub retry: Option<Spanned<StepRetry>>,
    /// The keys of the map with their settings; `None` if no pattern has this name.
    pub patterns: Vec<(Spanned<String>, Option<Settings>)>,
    /// The text of a step that is a single word instead of a map.
    pub word: Option<String>,
}

impl<'de> Deserialize<'de> for Step {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StepVisitor)
    }
}

struct StepVisitor;

impl<'de> Visitor<'de> for StepVisitor {
    type Value = Step;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a step, such as `transform: chat/order-to-erp`")
    }

    fn visit_str<E: de::Error>(self, word: &str) -> Result<Step, E> {
        Ok(Step { word: Some(word.to_owned()), ..Step::default() })
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Step, M::Error> {
        let mut step = Step::default();
        while let Some(key) = map.next_key::<Spanned<String>>()? {
            if key.value == "id" {
                step.id = Some(map.next_value()?);
                continue;
            }
            if key.value == "retry" {
                step.retry = Some(map.next_value()?);
                continue;
            }
            let settings = Settings::read(&key.value, &mut map)?;
            if settings.is_none() {
                map.next_value::<IgnoredAny>()?;
            }
            step.patterns.push((key, settings));
        }
        Ok(step)
    }
}

impl JsonSchema for Step {
    fn schema_name() -> Cow<'static, str> {
        "Step".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut patterns = Vec::new();
        for (name, settings) in pattern::schemas(generator) {
            patterns.push(json_schema!({
                "type": "object",
                "properties": {
                    "id": { "type": "string", "description": "The name of the step in failures, logs and metrics." },
                    "retry": generator.subschema_for::<StepRetry>(),
                    name: settings,
                },
                "required": [name],
                "additionalProperties": false,
            }));
        }
        json_schema!({
            "description": "A step: the name of a pattern with its settings and, optionally, an `id`. `call` and \
                            `to` also accept `retry: { immediate: 3 }`, the number of immediate retries of this step. \
                            After the last one, the message waits for the delays of the route.",
            "oneOf": patterns,
        })
    }
}
