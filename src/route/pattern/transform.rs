//! Message Translator: maps a document of one contract to another contract.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Message};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::identity::caller;
use crate::transform::Uses;

use super::Pattern;

/// Maps the document with a transform and replaces the body with the result. The value is the name of a file below
/// `transforms/`, such as `chat/order-to-erp`. The result is validated against the target contract of the transform,
/// and written as JSON or XML.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Transform(Spanned<String>);

/// A compiled transform with the variables that it uses.
#[derive(Debug)]
pub(super) struct Mapping {
    transform: Arc<crate::transform::Transform>,
    uses: Uses,
    caller: caller::Access,
}

impl Pattern for Transform {
    fn compile(&self, _: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let Some(transform) = compiler.transform(&self.0) else {
            compiler.flow.becomes_anything();
            return None;
        };
        compiler.expect(transform.from(), &self.0, "input");
        compiler.flow.becomes(Some(transform.to().clone()));
        Some(Box::new(Mapping::of(transform)))
    }
}

impl Mapping {
    pub(super) fn of(transform: Arc<crate::transform::Transform>) -> Self {
        Self { uses: transform.uses(), caller: caller::Access::of(transform.program()), transform }
    }

    /// Returns the contract of the result.
    pub(super) fn gives(&self) -> &Arc<Contract> {
        self.transform.to()
    }

    /// Returns the contract of the input.
    pub(super) fn from(&self) -> &Arc<Contract> {
        self.transform.from()
    }

    /// Returns a copy of the message with the result of the transform. The message of the run does not change.
    pub(super) fn aside(&self, run: &mut Run<'_>) -> Result<Message, Failure> {
        run.document_as(self.transform.from())?;
        let mut fork = run.fork();
        self.apply(&mut fork)?;
        Ok(fork.message().clone())
    }

    /// Replaces the document with the result of the transform.
    fn apply(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let input = run.document_as(self.transform.from())?.clone();
        let variables = run.variables_of(self.transform.program(), self.uses, &self.caller)?;
        let output = self.transform.run(&input, &variables, run.limits())?;
        drop(input);
        run.set(output, Some(self.transform.to()))?;
        Ok(Flow::Continue)
    }
}

impl Step for Mapping {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.apply(run)))
    }

    fn reads(&self) -> Vec<&Arc<Contract>> {
        vec![self.transform.from()]
    }

    fn describe(&self) -> Description<'_> {
        let (from, to) = (self.transform.from().reference(), self.transform.to().reference());
        Description::line(format!("transform {}: {from} -> {to}", self.transform.name()))
    }
}
