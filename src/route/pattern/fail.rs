//! Fails a message for a reason that the route defines.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::format::json;
use crate::message::{self, Failure, Kind, Stage, Value};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::transform::Wanted;

use super::Pattern;

/// The longest reason, in characters.
const LONGEST: usize = 2000;

/// Fails the message with the type `rejected` and a reason that the route defines.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Fail {
    /// Whether the message is retried: `permanent` or `transient`; `permanent` if omitted.
    #[serde(default)]
    pub class: Class,
    /// The reason, a jq expression such as `"no price for \(.sku)"`, with its quotes. A result that is not a string is
    /// written as JSON. Only the first 2000 characters are kept.
    pub reason: Spanned<String>,
}

/// The class of the failure, which determines whether the message is retried.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "FailClass")]
pub enum Class {
    /// The message becomes a dead letter.
    #[default]
    Permanent,
    /// The message is retried as `on_error` defines.
    Transient,
}

#[derive(Debug)]
struct Compiled {
    class: message::Class,
    reason: Expression,
}

impl Pattern for Fail {
    fn compile(&self, _: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let reason = compiler.expression_of_document(&self.reason, Wanted::Anything);
        compiler.flow.end("the `fail` before it ends every message");
        compiler.sends = true;
        let class = match self.class {
            Class::Permanent => message::Class::Permanent,
            Class::Transient => message::Class::Transient,
        };
        Some(Box::new(Compiled { class, reason: reason? }))
    }
}

impl Compiled {
    fn fail(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let reason = reason(&self.reason.one(run)?);
        // Forgets the replies of this attempt, because only other replies can change the result of the next one.
        run.progress().begin_anew();
        Err(Failure::new(self.class, Stage::Process, Kind::Rejected, reason))
    }
}

/// Converts a value to a reason.
pub(super) fn reason(value: &Value) -> String {
    match value {
        Value::String(text) => text.chars().take(LONGEST).collect(),
        other => json::compact(other).chars().take(LONGEST).collect(),
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.fail(run)))
    }

    fn may_end(&self) -> bool {
        true
    }

    fn describe(&self) -> Description<'_> {
        Description::line(format!("fail, {}: {}", self.class, self.reason.source()))
    }
}
