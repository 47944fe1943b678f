//! Message Endpoint: sends the message.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{MapAccess, SeqAccess, Visitor, value::MapAccessDeserializer};
use serde::{Deserialize, Deserializer};

use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::settings::Endpoint;
use crate::message::Failure;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::{Destination, Target};
use crate::route::kind::TargetKind;

use super::Pattern;

/// Sends the current message to one or more endpoints.
///
/// The route publishes all its messages together after the last step, in the order of the steps. So a message that
/// fails in a step has sent nothing, and a retry does not send anything twice. The message is acknowledged when the
/// broker has confirmed all of them.
#[derive(Debug)]
pub struct To(Vec<Endpoint<TargetKind>>);

#[derive(Debug)]
struct Compiled {
    targets: Vec<Target>,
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
        let targets: Vec<_> = self.0.iter().map(|endpoint| compiler.target(endpoint, &[], &place.span)).collect();
        let targets = targets.into_iter().collect::<Option<_>>()?;
        Some(Box::new(Compiled { targets }))
    }
}

impl Compiled {
    fn send(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        for (position, target) in self.targets.iter().enumerate() {
            target.send(run, self.targets.get(..position).unwrap_or_default())?;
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

    fn needs(&self) -> Vec<Destination> {
        self.targets.iter().map(Destination::of).collect()
    }

    fn reads_body(&self) -> bool {
        self.targets.iter().any(Target::reads_body)
    }

    fn describe(&self) -> Description<'_> {
        let targets: Vec<_> = self.targets.iter().map(ToString::to_string).collect();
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
        Endpoint::deserialize(MapAccessDeserializer::new(map)).map(|endpoint| To(vec![endpoint]))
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
        let one = generator.subschema_for::<Endpoint<TargetKind>>();
        json_schema!({
            "description": "Sends the current message to one or more endpoints.",
            "oneOf": [one, { "type": "array", "items": one, "minItems": 1 }],
        })
    }
}
