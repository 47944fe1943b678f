//! Message Translator: maps a document to another one.

use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Message};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::Target;
use crate::route::identity::caller;
use crate::transform::{Documents, Uses};

use super::Pattern;
use super::call::named;
use super::forms::{LongForm, TextOr};

/// Maps the document and replaces the body with the result. The value is the name of a file below `transforms/`, such as
/// `chat/order-to-erp`, or a mapping such as `{ map: '{ text: .answer }', to: chat/reply }`. The result is validated
/// against its contract, and written as JSON or XML.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Transform(WrittenMapping);

/// The name of a transform, or a mapping in its place.
pub type WrittenMapping = Spanned<TextOr<InlineMapping>>;

/// A mapping in a route, in the place of a transform's name.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InlineMapping {
    /// A jq expression that returns the new document, such as `{ Email: .email }`.
    map: Spanned<String>,
    /// The contract of the result. If omitted, the result is written as JSON without validation.
    #[serde(default)]
    to: Option<Spanned<String>>,
}

impl LongForm for InlineMapping {
    const EXPECTED: &'static str = "the name of a transform, or `{ map: …, to: … }`";
}

/// A compiled mapping.
#[derive(Debug)]
pub(super) enum Mapping {
    /// A transform, with the variables that it uses.
    File { transform: Arc<crate::transform::Transform>, uses: Uses, caller: caller::Access },
    /// An expression, with the contract and the possible values of its result.
    Inline { map: Expression, to: Option<Arc<Contract>>, result: Arc<Documents> },
}

impl Pattern for Transform {
    fn compile(&self, _: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let mapping = Mapping::of_document(&self.0, compiler);
        match &mapping {
            Some(Mapping::Inline { to: None, result, .. }) => compiler.flow.becomes_made(Arc::clone(result)),
            Some(mapping) => compiler.flow.becomes(mapping.gives().cloned()),
            None => compiler.flow.becomes_anything(),
        }
        Some(Box::new(mapping?))
    }
}

impl Mapping {
    /// Compiles a mapping. An inline mapping without a contract gets `default`.
    pub(super) fn compile(
        written: &WrittenMapping,
        default: Option<&Arc<Contract>>,
        compiler: &mut Compiler<'_>,
    ) -> Option<Self> {
        match TextOr::text(written, compiler.file) {
            Ok(name) => {
                let transform = compiler.transform(&name)?;
                Some(Self::File { uses: transform.uses(), caller: caller::Access::of(transform.program()), transform })
            }
            Err(InlineMapping { map, to }) => {
                let to = named(to.as_ref(), compiler).map(|to| to.or_else(|| default.cloned()));
                let (map, result) = compiler.document_expression(map, to.as_ref().and_then(Option::as_ref));
                Some(Self::Inline { map: map?, to: to?, result })
            }
        }
    }

    /// Compiles a mapping whose input is the document at this place.
    fn of_document(written: &WrittenMapping, compiler: &mut Compiler<'_>) -> Option<Self> {
        let mapping = Self::compile(written, None, compiler)?;
        if let Some(from) = mapping.takes() {
            compiler.expect(from, &Spanned { value: String::new(), span: written.span.clone() }, "input");
        }
        Some(mapping)
    }

    /// Compiles the optional key `request` of a step. Returns `None` if it is wrong.
    pub(super) fn of_request(
        written: Option<&WrittenMapping>,
        target: Option<&Target>,
        compiler: &mut Compiler<'_>,
    ) -> Option<Option<Self>> {
        let Some(written) = written else { return Some(None) };
        if matches!(target, Some(Target::Http(operation)) if !operation.sends_document()) {
            let message = "`request` has no effect, because this operation does not send the document";
            let hint = "remove `request`; the expressions of `http` read the original document";
            compiler.no_effect(&written.span, message, hint);
        }
        Self::of_document(written, compiler).map(Some)
    }

    /// Returns the contract of the result, if it has one.
    pub(super) fn gives(&self) -> Option<&Arc<Contract>> {
        match self {
            Self::File { transform, .. } => Some(transform.to()),
            Self::Inline { to, .. } => to.as_ref(),
        }
    }

    /// Returns the contract of the input, if it has one.
    pub(super) fn takes(&self) -> Option<&Arc<Contract>> {
        match self {
            Self::File { transform, .. } => Some(transform.from()),
            Self::Inline { .. } => None,
        }
    }

    /// Returns a copy of the message with the result of the mapping. The message of the run does not change.
    pub(super) fn aside(&self, run: &mut Run<'_>) -> Result<Message, Failure> {
        // The run keeps the parsed document for later steps.
        match self {
            Self::File { transform, .. } => run.document_as(transform.from()).map(drop)?,
            Self::Inline { map, .. } if map.reads_document() => run.document().map(drop)?,
            Self::Inline { .. } => {}
        }
        let mut fork = run.fork();
        self.apply(&mut fork)?;
        Ok(fork.message().clone())
    }

    /// Replaces the document with the result of the mapping.
    fn apply(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let output = match self {
            Self::File { transform, uses, caller } => {
                let input = run.document_as(transform.from())?.clone();
                let variables = run.variables_of(transform.program(), *uses, caller)?;
                transform.run(&input, &run.bind(transform.program(), &variables), run.limits())?
            }
            Self::Inline { map, .. } => map.evaluate(run)?,
        };
        run.set(output, self.gives())?;
        Ok(Flow::Continue)
    }
}

/// The text in `explain`.
impl fmt::Display for Mapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File { transform, .. } => {
                write!(
                    f,
                    "transform {}: {} -> {}",
                    transform.name(),
                    transform.from().reference(),
                    transform.to().reference()
                )
            }
            Self::Inline { map, to: Some(to), .. } => write!(f, "map {} -> {}", map.source(), to.reference()),
            Self::Inline { map, to: None, .. } => write!(f, "map {}", map.source()),
        }
    }
}

impl Step for Mapping {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.apply(run)))
    }

    fn reads(&self) -> Vec<&Arc<Contract>> {
        self.takes().into_iter().collect()
    }

    fn describe(&self) -> Description<'_> {
        Description::line(self.to_string())
    }
}
