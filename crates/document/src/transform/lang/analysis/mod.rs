//! Static analysis of programs: computes the shapes of their outputs, and finds mistakes that no document can avoid.
//!
//! The output shape contains every possible output (the `soundness` tests verify this), so a value outside it cannot
//! occur. A place in the program is wrong only if it is wrong each time it is reached. Documents without optional parts
//! are analyzed [case by case](cases).

mod calls;
mod cases;
mod env;
mod fit;
mod folds;
mod join;
mod lazy;
mod made;
mod narrow;
mod operators;
mod parts;
mod paths;
mod places;
mod scalars;
mod schema;
mod shape;
#[cfg(test)]
mod soundness;
mod update;
mod walk;
mod words;

use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use crate::diagnostic::codes;

use super::Program;

use cases::{Case, Optional};
pub(in crate::transform) use shape::Shape;

/// A certain or possible mistake in a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::transform) struct Finding {
    /// One of [`crate::diagnostic::codes`].
    pub(in crate::transform) code: &'static str,
    /// Bytes of the source.
    pub(in crate::transform) span: Range<usize>,
    pub(in crate::transform) message: String,
    pub(in crate::transform) hint: String,
    /// Whether it is wrong for every document that reaches it.
    pub(in crate::transform) certain: bool,
}

impl Finding {
    /// Returns whether the finding is reported. Only `strict` includes mistakes that are merely possible.
    pub(in crate::transform) fn is_told(&self, strict: bool) -> bool {
        strict || self.certain || self.code == codes::MAPPING_LACKING
    }
}

/// Requirement on the outputs of a program.
#[derive(Clone, Copy, Debug)]
pub(in crate::transform) struct Target<'a> {
    /// Shape that the outputs must have.
    pub(in crate::transform) shape: &'a Shape,
    /// The name of the contract.
    pub(in crate::transform) name: &'a str,
    /// Whether a string may stand for a number, as in XML.
    pub(in crate::transform) text_for_numbers: bool,
    /// Whether unknown values are reported.
    pub(in crate::transform) tells_unknown: bool,
}

/// The facts about a program that its compiled form lacks.
#[derive(Clone, Copy, Debug)]
pub(in crate::transform) struct Context<'a> {
    pub(in crate::transform) source: &'a str,
    /// The shapes of the global variables. A variable without one can be anything.
    pub(in crate::transform) variables: &'a [Shape],
}

/// Stack size of the analysis thread, which is enough for `walk::MAX_LEVELS`.
const STACK_BYTES: usize = 256 << 20;

/// Maximum number of visited nodes in all cases together.
const MAX_SPENT: usize = 2_000_000;
/// Maximum number of optional members with a case of their own.
const MAX_LACKING: usize = 64;

impl Program {
    /// Analyzes the program for inputs of a shape, and compares the outputs with the target. Documents without optional
    /// parts are analyzed case by case.
    pub(in crate::transform) fn follow(
        &self,
        context: Context<'_>,
        input: &Shape,
        target: Option<Target<'_>>,
    ) -> Vec<Finding> {
        let found = deep(|| {
            let general = self.walk(context, input, target, None)?;
            if general.touched.is_empty() {
                return Some(general.findings);
            }
            // Possible mistakes that have another reason than a missing part.
            let case = |case| self.walk(context, input, target, Some(&Arc::new(case)));
            let unsure = case(Case::All).map(|all| all.findings).unwrap_or_default();
            let mut findings: Vec<Finding> = general.findings.into_iter().filter(|one| one.certain).collect();
            findings.extend(unsure.into_iter().filter(|one| !one.certain));
            let mut spent = 0;
            // The innermost part of a path makes the clearest message.
            let touched: Vec<_> = general.touched.into_iter().rev().take(MAX_LACKING).collect();
            for (lacking, words) in Case::lacking(&touched) {
                if spent >= MAX_SPENT {
                    break;
                }
                let Some(walked) = case(lacking) else { continue };
                spent += walked.spent;
                let fails = walked.findings.into_iter().filter(|one| one.certain && one.code != codes::MAPPING_PATH);
                for one in fails {
                    let is_known = |known: &Finding| {
                        known.span == one.span && (known.certain || known.code == codes::MAPPING_LACKING)
                    };
                    if !findings.iter().any(is_known) {
                        findings.push(lacks(one, &words));
                    }
                }
            }
            Some(sorted(findings))
        });
        found.unwrap_or_default()
    }

    /// Narrows a shape to the documents for which the program, as a condition, holds or does not hold.
    pub(in crate::transform) fn narrows(&self, context: Context<'_>, input: &Shape, holds: bool) -> Shape {
        let narrowed = deep(|| {
            let walk = walk::Walk::new(&self.code, context, false);
            Some(walk.narrowed(&self.code.main, &Rc::new(env::Env::Root), input, holds))
        });
        narrowed.unwrap_or_else(|| input.clone())
    }

    /// Returns the shape of the outputs. With `tells`, a mistake makes its value unknown, so it counts only once.
    pub(in crate::transform) fn gives(&self, context: Context<'_>, input: &Shape, tells: bool) -> Shape {
        let given = deep(|| {
            let mut walk = walk::Walk::new(&self.code, context, false);
            walk.tells = tells;
            let made = walk.program(input);
            walk.findings().map(|_| made)
        });
        given.unwrap_or_else(Shape::anything)
    }

    /// Returns a finding if the program, as a condition, changes a value.
    pub(in crate::transform) fn assignment(&self) -> Option<Finding> {
        operators::assignment(&self.code.main)
    }

    fn walk(
        &self,
        context: Context<'_>,
        input: &Shape,
        target: Option<Target<'_>>,
        case: Option<&Arc<Case>>,
    ) -> Option<Walked> {
        let mut walk = walk::Walk::new(&self.code, context, case.is_some());
        let made = match case {
            Some(case) => walk.program(&input.in_case(case)),
            None => walk.program(input),
        };
        let mut findings = walk.findings()?;
        let spent = walk.spent();
        let whole = self.code.main.span.or_else(|| Some((0, u32::try_from(context.source.len()).ok()?)));
        findings.extend(target.iter().flat_map(|target| fit::fit(&made, *target, whole, &mut walk.touched)));
        Some(Walked { findings: sorted(findings), touched: walk.touched, spent })
    }
}

/// Result of one walk through a program.
struct Walked {
    findings: Vec<Finding>,
    touched: Vec<Arc<Optional>>,
    spent: usize,
}

/// Sorts the findings by position, and removes duplicates.
fn sorted(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by(|a, b| (a.span.start, a.span.end, a.code).cmp(&(b.span.start, b.span.end, b.code)));
    findings.dedup();
    findings
}

/// Turns a failure into a finding about documents that lack a part.
fn lacks(found: Finding, without: &str) -> Finding {
    Finding {
        code: codes::MAPPING_LACKING,
        message: format!("{without}, {}", found.message),
        hint: "add a default value with `//`, or check with `if` that it exists".to_owned(),
        certain: false,
        ..found
    }
}

/// Runs a recursive analysis on a thread with a large stack.
fn deep<T: Send>(work: impl FnOnce() -> Option<T> + Send) -> Option<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work);
        thread.ok().and_then(|thread| thread.join().ok()).flatten()
    })
}

/// Returns the values that do not fit the target, regardless of where they were made.
pub(in crate::transform) fn misfits(made: &Shape, target: Target<'_>) -> Vec<Finding> {
    fit::fit(&made.elsewhere(), target, None, &mut Vec::new())
}
