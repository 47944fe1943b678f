//! Recipient List: sends the message to the recipients that an expression names.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::settings::Endpoint;
use crate::message::{Failure, Kind, Text, Value};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::run::parts::{How, OnFailure};
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::Target;
use crate::route::kind::TargetKind;
use crate::transform::Wanted;

use super::Pattern;
use super::split::on_failure;

/// Sends the current message to each recipient that an expression names. If a name is not in `allow`, the message fails
/// permanently, and nothing is sent. A recipient that is named twice gets the message once.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecipientList {
    /// A jq expression that returns the names as an array of strings, such as `.channels`.
    pub names: Spanned<String>,
    /// The allowed recipients: their names and endpoints.
    pub allow: BTreeMap<String, Spanned<Endpoint<TargetKind>>>,
    /// The effect of a failed recipient on the other recipients; `together` if omitted.
    #[serde(default)]
    pub on_failure: Option<Spanned<OnFailure>>,
}

#[derive(Debug)]
struct Compiled {
    names: Expression,
    allowed: Vec<Text>,
    targets: Vec<Target>,
    nothing: Sequence,
    how: How,
}

impl Pattern for RecipientList {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.sends = true;
        if self.allow.is_empty() {
            let message = "`recipient_list` allows no recipient";
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), message)
                    .hint("write `allow: { name: { amqp: { exchange: …, routing_key: … } } }`"),
            );
        }
        let names = compiler.expression_of_document(&self.names, Wanted::Names("names"));
        let targets: Vec<_> =
            self.allow.values().map(|endpoint| compiler.target(&endpoint.value, &[], &endpoint.span)).collect();
        let on_failure = on_failure(compiler, self.on_failure.as_ref(), OnFailure::Together);
        Some(Box::new(Compiled {
            names: names?,
            allowed: self.allow.keys().map(|name| Text::from(name.as_str())).collect(),
            targets: targets.into_iter().collect::<Option<_>>()?,
            nothing: Sequence::default(),
            how: How { noun: "recipient", parallel: 1, on_failure, goes_on: false },
        }))
    }
}

impl Compiled {
    /// Returns the named recipients, each once.
    fn recipients(&self, run: &mut Run<'_>) -> Result<Vec<&Target>, Failure> {
        let names = names(&self.names.one(run)?)?;
        let mut recipients: Vec<usize> = Vec::new();
        for name in names {
            let Some(at) = self.allowed.iter().position(|allowed| *allowed == name) else {
                let reason = format!("`{}` is not an allowed recipient", brief(&name));
                return Err(Failure::permanent(Kind::Mapping, reason));
            };
            if !recipients.contains(&at) {
                recipients.push(at);
            }
        }
        Ok(recipients.into_iter().filter_map(|at| self.targets.get(at)).collect())
    }

    async fn send(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let recipients = self.recipients(run)?;
        let count = u32::try_from(recipients.len()).unwrap_or(u32::MAX);
        run.in_parts(self.how, count, |position, fork| {
            if let Some(target) = recipients.get((position as usize).saturating_sub(1)) {
                target.send(fork, None, &[])?;
            }
            Ok(&self.nothing)
        })
        .await?;
        Ok(Flow::Continue)
    }
}

/// Returns the strings of an array of names.
pub(super) fn names(value: &Value) -> Result<Vec<Text>, Failure> {
    let wrong = |found: &str| Failure::permanent(Kind::Mapping, format!("expected an array of names, found {found}"));
    let Value::Array(names) = value else { return Err(wrong(value.type_name())) };
    let name = |name: &Value| match name {
        Value::String(name) => Ok(name.clone()),
        other => Err(wrong(&format!("an item of type {}", other.type_name()))),
    };
    names.iter().map(name).collect()
}

/// Shortens a name from a message for the reason of a failure.
pub(super) fn brief(name: &str) -> String {
    name.chars().take(60).collect()
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.send(run))
    }

    fn targets(&self) -> &[Target] {
        &self.targets
    }

    fn describe(&self) -> Description<'_> {
        let allowed = self.allowed.iter().zip(&self.targets).map(|(name, target)| format!("{name} ({target})"));
        let allowed = allowed.collect::<Vec<_>>().join(", ");
        let (names, fails) = (self.names.source(), self.how.on_failure);
        Description::line(format!("send to each recipient in {names}; allowed: {allowed}; {fails}"))
    }
}
