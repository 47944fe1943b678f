//! Error handling for some steps of a route.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes, did_you_mean};
use crate::endpoint::BoxFuture;
use crate::message::{Failure, Field, Kind, Text, header_names};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::model::Steps;
use crate::route::ports::Handler;
use crate::route::recovery::dead_letter::fault_headers;

use super::Pattern;
use super::split::has_no_steps;

/// Runs `steps` and handles their failures. If one of them fails, the first `catch` that matches the failure runs, with
/// the message as it was before `steps`. Then the route continues. If no `catch` matches, the message fails.
/// Each caught failure is logged, and counted in `trunkline_route_handled_failures_total`.
///
/// If a step fails, the messages of `steps` are not sent. Finished calls are not undone. To compensate for them, make
/// another `call` in the `catch`, and end it with `fail` if the message must fail.
///
/// In a `catch`, `$failure` has `type`, `class`, `step` and `reason`. If a participant has answered, it has its `status` and
/// `body`, and for a SOAP fault its `code` and `detail`. The headers `trunkline-failure-class`, `trunkline-failure-type`,
/// `trunkline-failure-step` and `trunkline-failure-reason` describe the failure, too. A SOAP fault adds `trunkline-failure-code` and
/// `trunkline-failure-detail`. The messages that the `catch` sends have these headers, too.
///
/// A `catch` cannot handle a lost connection. It also cannot handle a message that the broker refuses, because the
/// route sends its messages only after the last step. If the message is retried after a `catch`, all its calls are
/// repeated.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Try {
    /// The steps whose failures are handled.
    pub steps: Spanned<Steps>,
    /// The error handlers. Only the first one that matches the failure runs.
    pub catch: Vec<Catch>,
}

/// An error handler of a `try`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Catch {
    /// The types of failures that the handler matches, such as `[timeout, participant]`; all types if omitted.
    #[serde(default)]
    pub on: Option<Vec<Spanned<String>>>,
    /// A further condition, a jq expression such as `$failure.status == 409`.
    #[serde(default)]
    pub when: Option<Spanned<String>>,
    /// The steps that run after the failure.
    pub steps: Steps,
}

#[derive(Debug)]
struct Compiled {
    steps: Sequence,
    catches: Vec<Handling>,
}

/// A compiled `catch`.
#[derive(Debug)]
struct Handling {
    kinds: Option<Vec<Kind>>,
    when: Option<Expression>,
    steps: Sequence,
}

impl Handling {
    fn matches(&self, failure: &Failure, run: &Run<'_>) -> Result<bool, Failure> {
        if failure.kind == Kind::Connection || self.kinds.as_ref().is_some_and(|kinds| !kinds.contains(&failure.kind)) {
            return Ok(false);
        }
        let Some(when) = &self.when else { return Ok(true) };
        let mut fork = run.fork();
        fork.set_failure(failure);
        when.holds(&mut fork)
    }

    async fn handle(&self, failure: &Failure, run: &mut Run<'_>) -> Result<Flow, Failure> {
        run.ports().handled(Handler::Try, Some(&run.original().properties), failure);
        // The `catch` can undo the effects of earlier calls, so a later attempt must not reuse their replies.
        run.progress().begin_anew();
        let before = set_headers(run, describing(failure));
        let flow = run.after_failure(failure, &self.steps).await?;
        set_headers(run, before);
        Ok(flow)
    }

    fn name(&self) -> String {
        let kinds =
            self.kinds.as_ref().map(|kinds| kinds.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", "));
        let when = self.when.as_ref().map(|when| format!(" when {}", when.source()));
        format!("catch {}{}", kinds.as_deref().unwrap_or("any failure"), when.unwrap_or_default())
    }
}

impl Pattern for Try {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        if self.steps.is_empty() {
            has_no_steps(compiler, &place.span, "try");
        }
        if self.catch.is_empty() {
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), "`try` has no `catch`")
                    .hint("write `catch: [{ steps: […] }]`"),
            );
        }
        let before = compiler.flow.clone();
        let steps = compiler.guarded("try", &self.steps, &format!("{}.steps", place.id));
        let mut ends = vec![compiler.flow.clone()];
        let mut catches = Vec::new();
        for (position, catch) in (1..).zip(&self.catch) {
            let kinds = catch.on.as_ref().map(|names| names.iter().filter_map(|name| kind(compiler, name)).collect());
            compiler.flow = before.clone();
            let (when, steps) = compiler.after_failure(|compiler| {
                let when = catch.when.as_ref().and_then(|when| compiler.condition(when));
                (when, compiler.guarded("try", &catch.steps, &format!("{}.catch.{position}", place.id)))
            });
            ends.push(compiler.flow.clone());
            catches.push(Handling { kinds, when, steps });
        }
        compiler.flow.join(ends);
        Some(Box::new(Compiled { steps, catches }))
    }
}

fn kind(compiler: &mut Compiler<'_>, name: &Spanned<String>) -> Option<Kind> {
    let kinds = Kind::ALL.iter().filter(|kind| **kind != Kind::Connection);
    let found = kinds.clone().find(|kind| kind.name() == name.value).copied();
    if found.is_none() {
        let names: Vec<_> = kinds.map(|kind| kind.name()).collect();
        let hint = match name.value.as_str() {
            "connection" => "remove it: if the connection is lost, the broker redelivers the message".into(),
            _ => similar(&name.value, &names),
        };
        let message = format!("`{}` is not a type of failure that `catch` can handle", name.value);
        compiler.report(Diagnostic::error(codes::VALUE_INVALID, compiler.file, name.span.clone(), message).hint(hint));
    }
    found
}

fn similar(name: &str, names: &[&'static str]) -> String {
    match did_you_mean(name, names.iter().copied()) {
        Some(similar) => format!("write `{similar}`"),
        None => format!("types of failures: {}", names.join(", ")),
    }
}

impl Compiled {
    async fn attempt(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let mut fork = run.fork();
        let failure = match self.steps.run(&mut fork).await {
            Ok(flow) => {
                run.adopt(fork);
                return Ok(flow);
            }
            Err(failure) => failure,
        };
        drop(fork);
        for catch in &self.catches {
            if catch.matches(&failure, run)? {
                return catch.handle(&failure, run).await;
            }
        }
        Err(failure)
    }
}

/// Headers with their values. `None` stands for a missing header.
type Told = Vec<(&'static str, Option<Field>)>;

/// Returns the headers that describe a failure to a `catch`.
fn describing(failure: &Failure) -> Told {
    let reason: String = failure.reason.chars().take(500).collect();
    let always = [
        (header_names::FAILURE_CLASS, failure.class.name()),
        (header_names::FAILURE_TYPE, failure.kind.name()),
        (header_names::FAILURE_STEP, failure.step.as_deref().unwrap_or_default()),
        (header_names::FAILURE_REASON, &reason),
    ];
    let of_fault = fault_headers(failure).map(|(name, value)| (name, value.map(Field::text)));
    always.into_iter().map(|(name, value)| (name, Some(Field::text(value)))).chain(of_fault).collect()
}

/// Sets or removes headers. Returns their previous values, because a `catch` can be inside another one.
fn set_headers(run: &mut Run<'_>, headers: Told) -> Told {
    let set = |(name, value): (&'static str, Option<Field>)| match value {
        Some(value) => (name, run.headers_mut().insert(Text::borrowed(name), value)),
        None => (name, run.headers_mut().remove(name)),
    };
    headers.into_iter().map(set).collect()
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.attempt(run))
    }

    fn describe(&self) -> Description<'_> {
        let mut branches = vec![("try".to_owned(), &self.steps)];
        branches.extend(self.catches.iter().map(|catch| (catch.name(), &catch.steps)));
        Description { text: "run these steps and handle their failures".to_owned(), branches }
    }
}
