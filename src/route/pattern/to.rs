//! Message Endpoint: sends the message.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{MapAccess, SeqAccess, Visitor, value::MapAccessDeserializer};
use serde::{Deserialize, Deserializer};

use crate::contract::Contract;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::settings::Endpoint;
use crate::message::Failure;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::{Destination, Target};
use crate::route::kind::{TargetKind, WithEndpoint, with_endpoint};

use super::Pattern;
use super::transform::{Mapping, WrittenMapping};

/// Sends the current message to one or more endpoints.
///
/// The route publishes all its messages together after the last step, in the order of the steps. So a message that
/// fails in a step has sent nothing, and a retry does not send anything twice. The message is acknowledged when the
/// broker has confirmed all of them.
#[derive(Debug)]
pub struct To(Vec<Recipient>);

/// An endpoint that gets the message.
#[derive(Debug, Default, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct Recipient {
    #[schemars(flatten)]
    endpoint: Endpoint<TargetKind>,
    /// The mapping from the document to the body that this endpoint gets: a transform, or `{ map: …, to: … }`. The
    /// expressions of the endpoint and all later steps read the original document.
    request: Option<WrittenMapping>,
}

impl WithEndpoint for Recipient {
    const EXPECTED: &'static str = "an endpoint, such as `amqp: { … }`";

    fn endpoint(&mut self) -> &mut Endpoint<TargetKind> {
        &mut self.endpoint
    }

    fn read<'de, M: MapAccess<'de>>(&mut self, name: &str, map: &mut M) -> Result<bool, M::Error> {
        if name == "request" {
            self.request = map.next_value()?;
        }
        Ok(name == "request")
    }
}

impl<'de> Deserialize<'de> for Recipient {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        with_endpoint(deserializer)
    }
}

impl Recipient {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<(Target, Option<Mapping>)> {
        let target = compiler.target(&self.endpoint, &["request"], &place.span);
        let request = Mapping::of_request(self.request.as_ref(), target.as_ref(), compiler);
        target.zip(request)
    }
}

#[derive(Debug)]
struct Compiled {
    targets: Vec<Target>,
    /// The mapping of each target.
    requests: Vec<Option<Mapping>>,
}

impl Pattern for To {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.sends = true;
        if self.0.is_empty() {
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), "`to` names no endpoint")
                    .hint("write `to: { amqp: { exchange: …, routing_key: … } }`"),
            );
            return None;
        }
        let recipients: Vec<_> = self.0.iter().map(|recipient| recipient.compile(place, compiler)).collect();
        let (targets, requests) = recipients.into_iter().collect::<Option<_>>()?;
        Some(Box::new(Compiled { targets, requests }))
    }
}

impl Compiled {
    fn send(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        for (position, (target, request)) in self.targets.iter().zip(&self.requests).enumerate() {
            let mapped = request.as_ref().map(|request| request.aside(run)).transpose()?;
            target.send(run, mapped, self.targets.get(..position).unwrap_or_default())?;
        }
        Ok(Flow::Continue)
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.send(run)))
    }

    fn targets(&self) -> &[Target] {
        &self.targets
    }

    fn mapped(&self, target: usize) -> Option<Option<&Arc<Contract>>> {
        self.requests.get(target)?.as_ref().map(Mapping::gives)
    }

    fn needs(&self) -> Vec<Destination> {
        self.targets.iter().map(Destination::of).collect()
    }

    fn reads_body(&self) -> bool {
        self.targets.iter().any(Target::reads_body) || self.requests.iter().any(Option::is_some)
    }

    fn describe(&self) -> Description<'_> {
        let describe = |(target, request): (&Target, &Option<Mapping>)| match request {
            Some(request) => format!("{target} ({request})"),
            None => target.to_string(),
        };
        let targets: Vec<_> = self.targets.iter().zip(&self.requests).map(describe).collect();
        Description::line(format!("send to {}", targets.join(" and ")))
    }
}

impl<'de> Deserialize<'de> for To {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(OneOrMany)
    }
}

struct OneOrMany;

impl<'de> Visitor<'de> for OneOrMany {
    type Value = To;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an endpoint such as `{ amqp: { … } }`, or a list of endpoints")
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<To, M::Error> {
        Recipient::deserialize(MapAccessDeserializer::new(map)).map(|endpoint| To(vec![endpoint]))
    }

    fn visit_seq<S: SeqAccess<'de>>(self, mut list: S) -> Result<To, S::Error> {
        let mut endpoints = Vec::new();
        while let Some(endpoint) = list.next_element()? {
            endpoints.push(endpoint);
        }
        Ok(To(endpoints))
    }
}

impl JsonSchema for To {
    fn schema_name() -> Cow<'static, str> {
        "To".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let one = generator.subschema_for::<Recipient>();
        json_schema!({
            "description": "Sends the current message to one or more endpoints.",
            "oneOf": [one, { "type": "array", "items": one, "minItems": 1 }],
        })
    }
}
