//! Ends a request with an error reply, and without a dead letter.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::message::Failure;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::recovery::problem::REJECTION;
use crate::transform::Wanted;

use super::Pattern;
use super::fail::reason;

/// The statuses for a mistake of the sender.
pub(super) const STATUSES: RangeInclusive<u16> = 400..=499;

/// Ends a request with an error reply, because the sender must correct it. Unlike `fail`, it leaves no dead letter, and the
/// message ends as `rejected`. Nothing else is sent, and no state is saved. The route needs a `reply`. A message without
/// `reply_to` becomes a dead letter, because nobody would learn of it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reject {
    /// The status of the error reply, from 400 to 499; 422 if omitted.
    #[serde(default)]
    status: Option<Spanned<u16>>,
    /// The reason for the sender, a jq expression such as `"no order \(.id)"`, with its quotes.
    reason: Spanned<String>,
}

#[derive(Debug)]
struct Compiled {
    status: u16,
    reason: Expression,
}

impl Pattern for Reject {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.rejects(&place.span);
        if let Some(status) = self.status.as_ref().filter(|status| !STATUSES.contains(status)) {
            let message = format!("{} is not a status for a mistake of the sender", status.value);
            compiler.error(
                codes::VALUE_INVALID,
                &status.span,
                message,
                "write a number from 400 to 499, or use `fail`",
            );
        }
        let reason = compiler.expression_of_document(&self.reason, Wanted::Anything);
        compiler.flow.end("the `reject` before it ends every message");
        let status = self.status.as_ref().map_or(REJECTION, |status| status.value);
        Some(Box::new(Compiled { status, reason: reason? }))
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        let reason = self.reason.one(run).map(|value| reason(&value));
        Box::pin(std::future::ready(reason.map(|reason| run.reject(self.status, reason))))
    }

    fn rejects(&self) -> bool {
        true
    }

    fn describe(&self) -> Description<'_> {
        Description::line(format!("reject with status {}: {}", self.status, self.reason.source()))
    }
}
