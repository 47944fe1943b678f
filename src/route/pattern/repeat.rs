//! Repeats steps, up to a maximum number of rounds.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Kind};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::model::Steps;
use crate::transform::Wanted;

use super::Pattern;
use super::split::{has_no_steps, number};

const MOST_ROUNDS: u32 = 1000;

/// Repeats `steps` while a condition is true. Each round continues with the result of the previous one. If the
/// condition is still true after `at_most` rounds, the message fails permanently with the type `limit`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Loop {
    /// The condition, a jq expression that is evaluated before each round. As in jq, every value except `false` and
    /// `null` is true.
    #[serde(rename = "while")]
    pub condition: Spanned<String>,
    /// The maximum number of rounds, from 1 to 1000.
    pub at_most: Spanned<u32>,
    /// The steps of each round.
    pub steps: Spanned<Steps>,
}

#[derive(Debug)]
struct Compiled {
    condition: Expression,
    at_most: u32,
    steps: Sequence,
}

impl Pattern for Loop {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        if self.steps.is_empty() {
            has_no_steps(compiler, &place.span, "loop");
        }
        let before = compiler.flow.clone();
        let round = compiler.flow.begins_round();
        let condition = compiler.expression(&self.condition);
        if let Some(holds) = condition.as_ref().and_then(Expression::constant_truth) {
            let message = if holds { "this condition never ends the loop" } else { "this loop never runs" };
            compiler.report(
                Diagnostic::error(codes::STEP_UNREACHABLE, compiler.file, self.condition.span.clone(), message)
                    .hint("write a condition over the document, such as `.next != null`"),
            );
        }
        let at_most = number(compiler, Some(&self.at_most), MOST_ROUNDS).unwrap_or(1);
        let steps = compiler.guarded("loop", &self.steps, place.id);
        let references = |flow: &crate::route::compile::document_flow::DocumentFlow| -> Vec<String> {
            flow.known().map(|contract| contract.reference().to_owned()).collect()
        };
        let (begins, ends) = (references(&before), references(&compiler.flow));
        if !begins.is_empty() && !ends.is_empty() && begins != ends {
            let message =
                format!("the steps begin with `{}`, but end with `{}`", begins.join("`, `"), ends.join("`, `"));
            compiler.report(
                Diagnostic::error(codes::CONTRACT_MISMATCH, compiler.file, place.span.clone(), message)
                    .hint("end the steps with the contract that they begin with"),
            );
        }
        let ends = compiler.flow.clone();
        round.comes_around(&ends.left());
        compiler.flow.join(vec![before, ends]);
        if let Some(condition) = &condition {
            let documents = Arc::clone(compiler.flow.documents());
            compiler.follow(condition, Arc::clone(&documents), Wanted::Holds(documents));
        }
        Some(Box::new(Compiled { condition: condition?, at_most, steps }))
    }
}

impl Compiled {
    async fn rounds(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        for round in 1..=self.at_most {
            if !self.condition.holds(run)? {
                return Ok(Flow::Continue);
            }
            match run.round(round, &self.steps).await? {
                Flow::Continue => {}
                end => return Ok(end),
            }
        }
        if self.condition.holds(run)? {
            let reason = format!("after {} rounds, the condition is still true", self.at_most);
            return Err(Failure::permanent(Kind::Limit, reason));
        }
        Ok(Flow::Continue)
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.rounds(run))
    }

    fn describe(&self) -> Description<'_> {
        let text = format!("repeat while {}, at most {} times", self.condition.source(), self.at_most);
        Description { text, branches: vec![("each round".to_owned(), &self.steps)] }
    }
}
