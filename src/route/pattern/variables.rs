//! Variables: values that later steps read, and that are no part of the message.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Text};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};

use super::Pattern;
use super::call::named;
use super::forms::{Entries, LongForm, TextOr};

/// Sets variables for all later steps, in the written order. `let: { asked: .text }` sets `$asked` to the result of a jq
/// expression. With `let: { intent: { value: .content | fromjson, contract: intent } }`, the value must match a contract.
///
/// A variable stays when the document changes, and is never sent. If a branch that sets it does not run, it is `null`. A
/// part of a message gets a copy of the variables. After `aggregate`, there are none.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Let(Entries<Spanned<TextOr<CheckedValue>>>);

/// The value of a variable, with its contract.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckedValue {
    /// The value, a jq expression.
    value: Spanned<String>,
    /// The contract of the value. If omitted, the value is not validated.
    #[serde(default)]
    contract: Option<Spanned<String>>,
}

impl LongForm for CheckedValue {
    const EXPECTED: &'static str = "a jq expression, or `{ value: …, contract: … }`";
}

#[derive(Debug)]
struct Assignment {
    name: Text,
    value: Expression,
    contract: Option<Arc<Contract>>,
}

#[derive(Debug)]
struct Compiled(Vec<Assignment>);

impl Pattern for Let {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let Self(Entries(entries)) = self;
        if entries.is_empty() {
            compiler.error(codes::STEP_SHAPE, &place.span, "`let` sets no variable", "write `let: { asked: .text }`");
        }
        let assignments: Vec<_> = entries.iter().map(|(name, value)| assignment(name, value, compiler)).collect();
        Some(Box::new(Compiled(assignments.into_iter().collect::<Option<_>>()?)))
    }
}

fn assignment(
    name: &Spanned<String>,
    written: &Spanned<TextOr<CheckedValue>>,
    compiler: &mut Compiler<'_>,
) -> Option<Assignment> {
    let (value, contract) = match TextOr::text(written, compiler.file) {
        Ok(value) => (value, Some(None)),
        Err(CheckedValue { value, contract }) => (value.clone(), named(contract.as_ref(), compiler)),
    };
    let (value, documents) = compiler.document_expression(&value, contract.as_ref().and_then(Option::as_ref));
    let name = compiler.sets_variable(name, documents);
    let mut value = value?;
    // The variable can become a key, which must not be the same for all callers without a certain claim.
    value.is_key = true;
    compiler.assigns(&value);
    Some(Assignment { name: name?, value, contract: contract? })
}

impl Compiled {
    fn assign(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        for Assignment { name, value, contract } in &self.0 {
            let value = value.one(run)?;
            run.validate(&value, contract.as_deref(), || format!("`${name}`"))?;
            run.set_variable(name, value);
        }
        Ok(Flow::Continue)
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.assign(run)))
    }

    fn describe(&self) -> Description<'_> {
        let assignments = self.0.iter().map(|Assignment { name, value, contract }| match contract {
            Some(contract) => format!("${name} = {} (contract {})", value.source(), contract.reference()),
            None => format!("${name} = {}", value.source()),
        });
        Description::line(format!("let {}", assignments.collect::<Vec<_>>().join(", ")))
    }
}
