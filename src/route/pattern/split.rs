//! Splitter: processes each part of a message separately.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::SHORT_STRING;
use crate::message::{Failure, Field, Kind, Text, Value, header_names};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::run::parts::{How, OnFailure};
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::model::Steps;
use crate::route::recovery::remaining_parts::MOST_PARTS;
use crate::transform::{Documents, Wanted};

use super::Pattern;

const DEFAULT_AT_MOST: u32 = 1000;
pub(super) const MOST_PARALLEL: u32 = 100;

/// Splits the message into parts, one for each item of an array, and runs `steps` for each part. Then the route
/// continues with the original message.
///
/// The message is acknowledged when everything that its parts have sent is confirmed, or when the failed parts are in
/// the dead-letter queue.
///
/// A part has the headers and properties of the message. Its `message_id` is that of the message, followed by a dot and
/// the position of the part, such as `a7.3`. It is the same in every attempt. The headers `trunkline-part-of`,
/// `trunkline-part-position` and `trunkline-part-count` identify the part. A `filter` or `stop` among the steps ends
/// only the part.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Split {
    /// A jq expression that returns the array of parts, such as `.lines`.
    pub by: Spanned<String>,
    /// The contract of each part. If omitted, a part is written as JSON without validation.
    #[serde(default)]
    pub contract: Option<Spanned<String>>,
    /// The steps that process each part.
    pub steps: Steps,
    /// The maximum number of parts, from 1 to 10000; 1000 if omitted. A message with more parts fails.
    #[serde(default)]
    pub at_most: Option<Spanned<u32>>,
    /// The number of parts that are processed in parallel, from 1 to 100; 1 if omitted. The messages that they send are
    /// always published in the order of the parts.
    #[serde(default)]
    pub parallel: Option<Spanned<u32>>,
    /// The effect of a failed part on the other parts; `apart` if omitted. Among the steps of another part, it is
    /// always `together`.
    #[serde(default)]
    pub on_failure: Option<Spanned<OnFailure>>,
}

#[derive(Debug)]
struct Compiled {
    by: Expression,
    contract: Option<Arc<Contract>>,
    steps: Sequence,
    at_most: u32,
    how: How,
}

impl Pattern for Split {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let contract = match &self.contract {
            Some(reference) => compiler.contract(reference).map(Some),
            None => Some(None),
        };
        let wanted = Wanted::Parts(contract.clone().flatten());
        let by = compiler.expression_of_document(&self.by, wanted);
        let before = compiler.flow.clone();
        match (&contract, &by) {
            (Some(Some(contract)), _) => compiler.flow.becomes(Some(contract.clone())),
            (Some(None), Some(by)) => {
                let parts = Documents::made(by.program(), before.documents());
                compiler.flow.becomes_made(Documents::item(&parts));
            }
            _ => compiler.flow.becomes_anything(),
        }
        let steps = compiler.fork("split", &self.steps, place.id);
        compiler.flow = before;
        if self.steps.is_empty() {
            has_no_steps(compiler, &place.span, "split");
        }
        let at_most = number(compiler, self.at_most.as_ref(), MOST_PARTS).unwrap_or(DEFAULT_AT_MOST);
        let parallel = number(compiler, self.parallel.as_ref(), MOST_PARALLEL).unwrap_or(1);
        let on_failure = on_failure(compiler, self.on_failure.as_ref(), OnFailure::Apart);
        let how = How { noun: "part", parallel: parallel as usize, on_failure, goes_on: false };
        Some(Box::new(Compiled { by: by?, contract: contract?, steps, at_most, how }))
    }
}

/// Reports an error for a pattern whose list of steps is empty.
pub(super) fn has_no_steps(compiler: &mut Compiler<'_>, span: &Range<usize>, pattern: &str) {
    let message = format!("`{pattern}` has no steps");
    compiler.report(
        Diagnostic::error(codes::STEP_SHAPE, compiler.file, span.clone(), message)
            .hint("add steps below `steps:`, such as `- to: …`"),
    );
}

/// Returns the written number, if there is one. Reports an error if it is not from 1 to `most`.
pub(super) fn number(compiler: &mut Compiler<'_>, written: Option<&Spanned<u32>>, most: u32) -> Option<u32> {
    let written = written?;
    if !(1..=most).contains(&written.value) {
        let message = format!("{} is out of range", written.value);
        compiler.report(
            Diagnostic::error(codes::VALUE_INVALID, compiler.file, written.span.clone(), message)
                .hint(format!("write a number from 1 to {most}")),
        );
    }
    Some(written.value)
}

/// Returns the effect of a failed part on the others. Among the steps of another part, it is always
/// [`OnFailure::Together`].
pub(super) fn on_failure(
    compiler: &mut Compiler<'_>,
    written: Option<&Spanned<OnFailure>>,
    default: OnFailure,
) -> OnFailure {
    let wanted = written.map_or(default, |written| written.value);
    if let (Some(outer), Some(written), OnFailure::Apart) = (compiler.part, written, wanted) {
        let message = format!("among the steps of `{outer}`, a failure always fails the whole part");
        compiler.report(
            Diagnostic::error(codes::STEP_SHAPE, compiler.file, written.span.clone(), message)
                .hint("remove `on_failure`, or write `together`"),
        );
    }
    if compiler.part.is_some() {
        return OnFailure::Together;
    }
    compiler.divides |= wanted == OnFailure::Apart;
    wanted
}

impl Compiled {
    async fn split(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let parts = match self.by.one(run)? {
            Value::Array(parts) => parts,
            other => {
                let reason = format!("`by` must return an array of parts, not {}", other.type_name());
                return Err(Failure::permanent(Kind::Mapping, reason));
            }
        };
        let count = u32::try_from(parts.len()).ok().filter(|count| *count <= self.at_most).ok_or_else(|| {
            let reason = format!("the message has {} parts, but at most {} are allowed", parts.len(), self.at_most);
            Failure::permanent(Kind::Limit, reason)
        })?;
        let made = AtomicUsize::new(0);
        run.in_parts(self.how, count, |position, fork| {
            let part = parts.get(position as usize - 1).cloned().unwrap_or_default();
            fork.set(part, self.contract.as_ref())?;
            count_bytes(fork, &made)?;
            belongs(fork, position, count);
            Ok(&self.steps)
        })
        .await?;
        Ok(Flow::Continue)
    }
}

/// Adds the body of a part to the bytes that the parts have together, and checks their limit.
pub(super) fn count_bytes(part: &Run<'_>, made: &AtomicUsize) -> Result<(), Failure> {
    let (bytes, most) = (part.message().body.len(), part.limits().output_bytes);
    if made.fetch_add(bytes, Ordering::Relaxed).saturating_add(bytes) > most {
        return Err(Failure::permanent(Kind::Limit, format!("the parts together have more than {most} bytes")));
    }
    Ok(())
}

/// Writes the id and the position of a part to its properties and headers.
pub(super) fn belongs(part: &mut Run<'_>, position: u32, count: u32) {
    let whole = part.message().properties.message_id.clone().unwrap_or_default();
    let id = format!("{whole}.{position}");
    let fits = !whole.is_empty() && id.len() <= SHORT_STRING;
    let id = if fits { Text::from(id) } else { part.ports().new_id() };
    part.properties_mut().message_id = Some(id);
    let headers = part.headers_mut();
    headers.insert(Text::borrowed(header_names::PART_OF), Field::text(whole.as_str()));
    headers.insert(Text::borrowed(header_names::PART_POSITION), Field::digits(position));
    headers.insert(Text::borrowed(header_names::PART_COUNT), Field::digits(count));
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.split(run))
    }

    fn describe(&self) -> Description<'_> {
        let (by, at_most, fails) = (self.by.source(), self.at_most, self.how.on_failure);
        let text = format!("split by {by}, at most {at_most} parts; {fails}");
        Description { text, branches: vec![("each part".to_owned(), &self.steps)] }
    }
}
