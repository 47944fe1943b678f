//! Normalizer: converts messages of several contracts to one contract.

use std::ops::Range;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Kind, Text};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::sequence::{Placed, Sequence};
use crate::route::engine::step::{Description, Flow, Step};
use crate::transform::{Wanted, of_json};

use super::Pattern;
use super::transform::{Mapping, WrittenMapping};
use super::validate::Validation;

/// Converts messages of several contracts to one contract. The first input whose rule matches the message determines
/// the transform. If no rule matches, the message fails permanently.
///
/// Write rules over headers and properties, such as `$headers.shop == "north"`. A rule over the document reads the body
/// as JSON, so it fails for XML.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Normalize {
    /// The contract of the resulting documents, such as `erp/order`.
    pub to: Spanned<String>,
    /// The kinds of incoming messages. Their rules are evaluated in this order.
    pub inputs: Vec<Spanned<Input>>,
}

/// A kind of incoming messages.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NormalizeInput")]
pub struct Input {
    /// The rule, a jq expression such as `$headers.shop == "north"`. If omitted, the input matches all remaining
    /// messages.
    #[serde(default)]
    pub when: Option<Spanned<String>>,
    /// The transform to the contract in `to`, or `{ map: … }`. If omitted, the message already has that contract and is only validated.
    #[serde(default)]
    pub transform: Option<WrittenMapping>,
}

#[derive(Debug)]
struct Compiled {
    to: String,
    inputs: Vec<(Option<Expression>, Sequence)>,
}

impl Pattern for Normalize {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let to = compiler.contract(&self.to);
        if self.inputs.is_empty() {
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), "`normalize` has no inputs")
                    .hint("write `inputs: [{ when: …, transform: … }]`"),
            );
        }
        let known = compiler.flow.known().next().cloned();
        if let Some(known) = known {
            let message = format!("the document already has the contract `{}`", known.reference());
            compiler.report(
                Diagnostic::error(codes::CONTRACT_MISMATCH, compiler.file, place.span.clone(), message)
                    .hint("put `normalize` first, and remove `accepts` from the route"),
            );
        }
        let mut inputs = Vec::new();
        let mut all_taken = false;
        for (position, input) in (1..).zip(&self.inputs) {
            if all_taken {
                let message = "no message reaches this input: the input before it matches all messages";
                compiler.report(
                    Diagnostic::error(codes::STEP_UNREACHABLE, compiler.file, input.span.clone(), message)
                        .hint("put it before that input, or add a `when` to that input"),
                );
            }
            let when = input.value.when.as_ref().map(|when| compiler.expression(when));
            all_taken |= match &when {
                None => true,
                Some(when) => when.as_ref().and_then(Expression::constant_truth) == Some(true),
            };
            let step = self.step(&input.value, to.as_ref(), &format!("{}.{position}", place.id), compiler);
            inputs.push((when, step));
        }
        follow(&inputs, compiler);
        match &to {
            Some(to) => compiler.flow.becomes(Some(to.clone())),
            None => compiler.flow.becomes_anything(),
        }
        let whole = |(when, step): (Option<Option<Expression>>, Option<Placed>)| {
            Some((when.map_or(Some(None), |when| when.map(Some))?, Sequence { steps: vec![step?] }))
        };
        let inputs = inputs.into_iter().map(whole).collect::<Option<_>>()?;
        Some(Box::new(Compiled { to: to?.reference().to_owned(), inputs }))
    }
}

/// Registers the rules for the analysis. A rule should be true for the documents of its own input, but it also receives
/// those of the other inputs.
fn follow(inputs: &[(Option<Option<Expression>>, Option<Placed>)], compiler: &mut Compiler<'_>) {
    let takes = |step: &Option<Placed>| Some(step.as_ref()?.takes.clone()).filter(|takes| !takes.is_empty());
    let Some(all) = inputs.iter().map(|(_, step)| takes(step)).collect::<Option<Vec<_>>>() else { return };
    let any = of_json(&all.concat());
    for ((when, _), takes) in inputs.iter().zip(&all) {
        if let Some(Some(when)) = when {
            compiler.follow(when, Arc::clone(&any), Wanted::Holds(of_json(takes)));
        }
    }
}

impl Normalize {
    /// Compiles the step of an input.
    fn step(&self, input: &Input, to: Option<&Arc<Contract>>, id: &str, compiler: &mut Compiler<'_>) -> Option<Placed> {
        let placed = |pattern, step: Box<dyn Step>, span: &Range<usize>, from: Option<&Arc<Contract>>| {
            let (takes, gives) = (from.into_iter().cloned().collect(), to.into_iter().cloned().collect());
            Placed { id: Text::from(id), pattern, step, retry: None, span: span.clone(), takes, gives }
        };
        let Some(written) = &input.transform else {
            return Some(placed("validate", Box::new(Validation::of(to?.clone())), &self.to.span, to));
        };
        let mapping = Mapping::compile(written, to, compiler)?;
        if let Some((to, made)) = to.zip(mapping.gives()).filter(|(to, made)| to.reference() != made.reference()) {
            let message = format!("this transform produces `{}`, not `{}`", made.reference(), to.reference());
            let hint = format!("use a transform to `{}`", to.reference());
            compiler.error(codes::CONTRACT_MISMATCH, &written.span, message, hint);
        }
        let from = mapping.takes().cloned();
        Some(placed("transform", Box::new(mapping), &written.span, from.as_ref()))
    }
}

impl Compiled {
    fn choose(&self, run: &mut Run<'_>) -> Result<&Sequence, Failure> {
        for (when, step) in &self.inputs {
            let fits = match when {
                Some(when) => when.holds(run)?,
                None => true,
            };
            if fits {
                return Ok(step);
            }
        }
        let reason = format!("no input for `{}` matches the message", self.to);
        Err(run.name_author(Failure::permanent(Kind::Contract, reason)))
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(async move { self.choose(run)?.run(run).await })
    }

    fn reads(&self) -> Vec<&Arc<Contract>> {
        self.inputs.iter().flat_map(|(_, steps)| steps.reads()).collect()
    }

    fn describe(&self) -> Description<'_> {
        let inputs = self.inputs.iter().map(|(when, step)| match when {
            Some(when) => (format!("when {}", when.source()), step),
            None => ("otherwise".to_owned(), step),
        });
        Description {
            text: format!("convert to {} by the first rule that matches", self.to),
            branches: inputs.collect(),
        }
    }
}
