//! Errors that a route expects from a participant. They are answers, so they cause no retry and no dead letter.

use std::fmt;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::format::json;
use crate::message::{Author, Class, Failure, Fault, Message, Text, Value};
use crate::route::compile::document_flow::DocumentFlow;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::run::{Run, failure};
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::Flow;
use crate::route::model::Steps;
use crate::route::pattern::fail::reason;
use crate::route::pattern::forms::{Entries, LongForm, TextOr};
use crate::route::pattern::reject::STATUSES;
use crate::route::recovery::problem::REJECTION;

/// The statuses that concern the login of the bus, and not the message.
const OF_LOGIN: [u16; 3] = [401, 403, 407];

/// The key `errors` of a call.
pub(super) type WrittenErrors = Entries<Spanned<TextOr<Steps>>>;

impl LongForm for Steps {
    const EXPECTED: &'static str = "`reject`, or a list of steps";
}

/// A kind of errors.
#[derive(Debug)]
enum Expected {
    Status(u16),
    /// Any status for a mistake in the message.
    OfSender,
    /// A SOAP fault, by its code or by the element of its details.
    Fault(String),
}

/// The expected errors of a call with their steps. An error without steps rejects the message.
#[derive(Debug)]
pub(super) struct Errors(Vec<(Expected, Option<Sequence>)>);

impl Errors {
    /// Compiles the branches, which start with the flow `before` the call. Joins their ends with the current flow.
    pub(super) fn compile(
        Entries(entries): &WrittenErrors,
        before: &DocumentFlow,
        is_soap: bool,
        place: &Place<'_>,
        compiler: &mut Compiler<'_>,
    ) -> Self {
        let (mut errors, mut ends) = (Vec::new(), vec![compiler.flow.clone()]);
        for (position, (key, written)) in (1..).zip(entries) {
            let expected = Expected::parse(key, is_soap, compiler);
            let steps = match TextOr::text(written, compiler.file) {
                Ok(word) if word.value == "reject" => {
                    compiler.rejects(&word.span);
                    None
                }
                Ok(word) => {
                    let hint = "write `reject`, or a list of steps, which can be `[]`";
                    compiler.error(codes::STEP_SHAPE, &word.span, format!("`{}` handles no error", word.value), hint);
                    None
                }
                Err(steps) => {
                    compiler.flow = before.clone();
                    let prefix = format!("{}.errors.{position}", place.id);
                    let steps = compiler.after_failure(|compiler| compiler.guarded("errors", steps, &prefix));
                    ends.push(compiler.flow.clone());
                    Some(steps)
                }
            };
            errors.push((expected, steps));
        }
        if ends.len() > 1 {
            compiler.flow.join(ends);
        }
        Self(errors)
    }

    /// Handles a failure of a request if it is expected. The variable for the reply is `null` then.
    pub(super) async fn handle(
        &self,
        request: &Text,
        failure: Failure,
        into: Option<&Text>,
        run: &mut Run<'_>,
    ) -> Result<Flow, Failure> {
        match self.0.iter().find(|(expected, _)| expected.matches(&failure)) {
            None => Err(failure),
            Some((_, None)) => {
                let status = failure.status().filter(|status| STATUSES.contains(status) && !OF_LOGIN.contains(status));
                Ok(run.reject(status.unwrap_or(REJECTION), words(&failure)))
            }
            Some((expected, Some(steps))) => {
                let failure = failure::value(&failure);
                let kept = Message { body: json::compact(&failure).into(), ..Message::default() };
                // The error is the answer, so a retry must take the same branch.
                run.keep_answer(&expected.name_after(request), kept);
                branch(steps, failure, into, run).await
            }
        }
    }

    /// Returns the branch that an earlier attempt has taken after a request, with its `$failure`.
    pub(super) fn taken(&self, request: &Text, run: &Run<'_>) -> Option<(&Sequence, Value)> {
        self.0.iter().find_map(|(expected, steps)| {
            let kept = run.answer(&expected.name_after(request), None)?;
            Some((steps.as_ref()?, json::read(&kept.body, run.limits()).ok()?))
        })
    }

    /// Whether an error rejects the message.
    pub(super) fn reject(&self) -> bool {
        self.0.iter().any(|(_, steps)| steps.is_none())
    }

    /// Returns the text about the rejected errors for `explain`.
    pub(super) fn rejected(&self) -> String {
        let rejected = self.0.iter().filter(|(_, steps)| steps.is_none());
        rejected.map(|(expected, _)| format!("; reject after {expected}")).collect()
    }

    /// Returns the branches with their names.
    pub(super) fn branches(&self) -> Vec<(String, &Sequence)> {
        self.0.iter().filter_map(|(expected, steps)| Some((expected.to_string(), steps.as_ref()?))).collect()
    }
}

/// Runs the steps for an error. `failure` is the value of `$failure`.
pub(super) async fn branch(
    steps: &Sequence,
    failure: Value,
    into: Option<&Text>,
    run: &mut Run<'_>,
) -> Result<Flow, Failure> {
    // The call can have retries of its own, which must not repeat the sends of these steps.
    let mut fork = run.fork();
    if let Some(name) = into {
        fork.set_variable(name, Value::Null);
    }
    let flow = fork.with_failure(failure, steps).await?;
    run.adopt(fork);
    Ok(flow)
}

impl Expected {
    /// Returns the name under which later attempts find this error of a request.
    fn name_after(&self, request: &Text) -> Text {
        format!("{request} {self}").into()
    }

    fn parse(key: &Spanned<String>, is_soap: bool, compiler: &mut Compiler<'_>) -> Self {
        match (key.parse(), key.as_str()) {
            (Ok(status @ 200..=599), _) => return Self::Status(status),
            (_, "4xx" | "4XX") => return Self::OfSender,
            (_, name) if is_soap && name.starts_with(char::is_alphabetic) => {}
            (_, name) => {
                let hint = "write a status such as `404`, or `4xx`, or with `soap` the name of a fault";
                compiler.error(codes::VALUE_INVALID, &key.span, format!("`{name}` is not an error of this call"), hint);
            }
        }
        // The codes of faults are compared without their prefixes.
        Self::Fault(key.rsplit(':').next().unwrap_or_default().to_owned())
    }

    fn matches(&self, failure: &Failure) -> bool {
        match self {
            _ if failure.unavailable || failure.answer.is_none() => false,
            Self::Status(status) => failure.status() == Some(*status),
            Self::OfSender => {
                let is_of_sender = |status| STATUSES.contains(&status) && !OF_LOGIN.contains(&status);
                failure.class == Class::Permanent && failure.status().is_some_and(is_of_sender)
            }
            Self::Fault(name) => failure.fault.as_deref().is_some_and(|fault| has_name(fault, name)),
        }
    }
}

/// Whether a name is the code of a fault, a part of the code, or the element of its details.
fn has_name(fault: &Fault, name: &str) -> bool {
    let tag = fault.detail.as_deref().and_then(|detail| detail.strip_prefix('<'));
    let element = tag.and_then(|tag| tag.split(['>', '/', ' ', '\t', '\r', '\n']).next()?.rsplit(':').next());
    fault.code == name || fault.code.split('.').any(|code| code == name) || element == Some(name)
}

/// Returns the words of the participant for the sender.
fn words(failure: &Failure) -> String {
    match (&failure.author, &failure.answer) {
        (Author::Reporter(words), _) if !words.is_empty() => words.to_string(),
        (_, Some(answer)) if failure.fault.is_none() && answer.body.as_str() != Some("") => reason(&answer.body),
        _ => failure.reason.clone(),
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Status(status) => write!(f, "status {status}"),
            Self::OfSender => f.write_str("status 4xx"),
            Self::Fault(name) => write!(f, "fault {name}"),
        }
    }
}
