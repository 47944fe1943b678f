//! Compiles the file of a route to its plan. Resolves all names, and reports all mistakes together.

mod circuit;
mod commons;
mod door;
pub mod document_flow;
mod endpoint;
mod expression;
mod http;
mod order;
mod plan;
mod reply;
mod retry;
mod set;
mod soap;
mod source;
mod stateful;
mod sub_route;
pub mod timeout;
mod variables;
pub mod waits;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use crate::contract::{Contract, Registry};
use crate::diagnostic::yaml::{self, Spanned};
use crate::diagnostic::{Diagnostic, SourceFile, codes, did_you_mean};
use crate::endpoint::topology::{QueueSizes, Topology};
use crate::message::{Limits, Text};
use crate::route::plan::durability::Durability;
use crate::transform::{Embedded, Entrance, Transform, Transforms, Use};

pub(crate) use commons::Commons;
pub use set::check_set;
use stateful::Stateful;
pub use sub_route::SubRoutes;

use super::engine::sequence::{Placed, Sequence};
use super::model::{Route, Step, Steps};
use super::pattern::NAMES;
use super::plan::Plan;
use crate::endpoint::SHORT_STRING;
use document_flow::DocumentFlow;
use sub_route::Within;
use waits::Waits;

const DEFAULT_PREFETCH: u16 = 250;

/// The contracts, transforms and settings that routes refer to.
#[derive(Debug)]
pub struct Library<'a> {
    /// The contracts.
    pub contracts: &'a Registry,
    /// The transforms.
    pub transforms: &'a Transforms,
    /// The transforms with mistakes. The mistakes are reported with their files, not with the routes.
    pub broken_transforms: &'a BTreeSet<String>,
    /// The files of steps that routes run.
    pub sub_routes: &'a SubRoutes,
    /// The limits of documents and mappings.
    pub limits: Limits,
    /// Whether the bus has a store.
    pub store: bool,
    /// The reply queues that the settings allow for all routes.
    pub reply_to: &'a [String],
    /// The sizes of the queues that the bus declares.
    pub queues: QueueSizes,
    /// The names in the section `http` of the settings.
    pub http: HttpNames<'a>,
}

/// The names in the section `http` of the settings.
#[derive(Clone, Copy, Debug, Default)]
pub struct HttpNames<'a> {
    /// The listeners.
    pub listeners: &'a [String],
    /// The callers.
    pub callers: &'a [String],
    /// The targets.
    pub targets: &'a [String],
}

/// Compiles one route. Returns its plan and the warnings, or no plan if there are errors.
pub fn compile(name: &str, file: &SourceFile, library: &Library<'_>) -> (Option<Plan>, Vec<Diagnostic>) {
    compile_with(name, file, library, &Commons::default())
}

/// Does the same in a project with values, functions and rules of targets.
pub(crate) fn compile_with(
    name: &str,
    file: &SourceFile,
    library: &Library<'_>,
    commons: &Commons,
) -> (Option<Plan>, Vec<Diagnostic>) {
    let route: Route = match yaml::parse(file) {
        Ok(route) => route,
        Err(diagnostics) => return (None, diagnostics),
    };
    let mut compiler = Compiler {
        file,
        library,
        commons,
        settings: Vec::new(),
        assignments: Vec::new(),
        no_reply: route.reply.is_none().then_some("the route has no `reply`"),
        pauses: false,
        diagnostics: Vec::new(),
        topology: Topology::default(),
        durability: Vec::new(),
        files: BTreeMap::from([(file.path.clone(), file.clone())]),
        ids: BTreeMap::new(),
        own_retries: BTreeSet::new(),
        uses: Vec::new(),
        entrances: Vec::new(),
        flow: DocumentFlow::default(),
        sends: false,
        divides: false,
        part: None,
        stops: Vec::new(),
        remembers: None,
        waits: Waits::default(),
        within: Within::default(),
        stateful: Stateful::default(),
        timers: Vec::new(),
    };
    let plan = compiler.route(name, &route);
    let errors = compiler.diagnostics.iter().any(|d| d.severity == crate::diagnostic::Severity::Error);
    (plan.filter(|_| !errors), compiler.diagnostics)
}

/// The place of a step.
#[derive(Debug)]
pub struct Place<'a> {
    /// The id of the step.
    pub id: &'a str,
    /// The position of the pattern name in the file.
    pub span: Range<usize>,
}

/// The shared state for the compilation of the steps of a route.
#[derive(Debug)]
pub struct Compiler<'a> {
    /// The file that is being compiled.
    pub file: &'a SourceFile,
    /// The contracts, transforms and settings that the route refers to.
    pub library: &'a Library<'a>,
    /// The possible documents at the current place.
    pub flow: DocumentFlow,
    /// Whether an earlier step has an effect outside the route.
    pub sends: bool,
    /// Whether a step creates parts of a message that can fail separately.
    pub divides: bool,
    /// The pattern that owns the current steps, and runs them separately from the message or several times.
    pub part: Option<&'static str>,
    /// The possible documents at each `stop`.
    pub stops: Vec<DocumentFlow>,
    /// The waits of the route.
    pub waits: Waits,
    commons: &'a Commons,
    /// The parts of the settings that the route depends on.
    settings: Vec<String>,
    /// The expressions whose values have become variables.
    assignments: Vec<Arc<Embedded>>,
    /// The reason why a step at this place cannot reply to the sender, if there is one.
    no_reply: Option<&'static str>,
    /// Whether a target can ask the route to pause.
    pauses: bool,
    /// The place of the compiler in files of shared steps.
    within: Within,
    /// The position of the step `idempotent`.
    remembers: Option<Range<usize>>,
    stateful: Stateful,
    /// The durations of the timers that steps start.
    timers: Vec<Duration>,
    diagnostics: Vec<Diagnostic>,
    topology: Topology,
    durability: Vec<Durability>,
    /// The files of contracts and transforms that were resolved, by path.
    files: BTreeMap<Arc<str>, SourceFile>,
    ids: BTreeMap<String, Range<usize>>,
    /// The ids of the steps with a separate `retry`.
    own_retries: BTreeSet<String>,
    /// The expressions with their inputs and the expected results.
    uses: Vec<Use>,
    /// The places where documents must have a certain contract.
    entrances: Vec<Entrance>,
}

impl Compiler<'_> {
    /// Adds a diagnostic.
    pub fn report(&mut self, diagnostic: Diagnostic) {
        self.diagnostics.push(diagnostic);
    }

    /// Adds an error in the current file.
    pub(crate) fn error(
        &mut self,
        code: &'static str,
        span: &Range<usize>,
        message: impl Into<String>,
        hint: impl Into<String>,
    ) {
        self.report(Diagnostic::error(code, self.file, span.clone(), message).hint(hint));
    }

    /// Resolves a contract.
    pub fn contract(&mut self, reference: &Spanned<String>) -> Option<Arc<Contract>> {
        match self.library.contracts.resolve(&reference.value) {
            Ok(contract) => {
                self.made_of(&reference.value);
                Some(contract)
            }
            Err(error) if !error.diagnostics.is_empty() => {
                // Reports only the mistake in the schema, and no second one in this route.
                error.diagnostics.into_iter().for_each(|diagnostic| self.report(diagnostic));
                None
            }
            Err(error) => {
                let diagnostic = Diagnostic::error(error.code, self.file, reference.span.clone(), error.message);
                self.report(match error.hint {
                    Some(hint) => diagnostic.hint(hint),
                    None => diagnostic,
                });
                None
            }
        }
    }

    /// Resolves a transform.
    pub fn transform(&mut self, name: &Spanned<String>) -> Option<Arc<Transform>> {
        let Library { transforms, broken_transforms, .. } = self.library;
        let found = transforms.get(&name.value).cloned();
        if found.is_none() && !broken_transforms.contains(&name.value) {
            let names = transforms.keys().chain(broken_transforms.iter()).map(String::as_str);
            let hint = match did_you_mean(&name.value, names) {
                Some(similar) => format!("write `{similar}`"),
                None => format!("add the file `transforms/{}.yaml`", name.value),
            };
            let message = format!("no transform `{}`", name.value);
            self.error(codes::TRANSFORM_UNKNOWN, &name.span, message, hint);
        }
        if let Some(transform) = &found {
            self.uses.push(transform.reached_by(self.flow.documents()));
            self.files.insert(transform.file().path.clone(), transform.file().clone());
            transform.contracts().for_each(|contract| self.made_of(contract.reference()));
            self.depends_on(transform.program());
            self.provides_variables(transform, name);
        }
        found
    }

    fn made_of(&mut self, contract: &str) {
        let files = self.library.contracts.files_of(contract).into_iter();
        self.files.extend(files.map(|file| (file.path.clone(), file)));
    }

    /// Reports an error if a document of another contract can reach this place.
    pub fn expect(&mut self, contract: &Arc<Contract>, at: &Spanned<String>, role: &str) {
        self.enters(contract, at);
        let other = self.flow.known().find(|known| known.reference() != contract.reference()).cloned();
        if let Some(other) = other {
            let (wanted, found) = (contract.reference(), other.reference());
            let message = format!("this {role} needs the contract `{wanted}`, but gets a document of `{found}`");
            let hint = format!("put a transform from `{found}` to `{wanted}` before it");
            self.error(codes::CONTRACT_MISMATCH, &at.span, message, hint);
        }
    }

    /// Registers that the document at this place must have a contract.
    pub fn enters(&mut self, contract: &Arc<Contract>, at: &Spanned<String>) {
        let documents = Arc::clone(self.flow.documents());
        let (file, span) = (self.file.clone(), at.span.clone());
        self.entrances.push(Entrance { documents, contract: Arc::clone(contract), file, span });
    }

    /// Compiles steps in order. The ids of steps without a written id begin with `prefix`.
    pub fn sequence(&mut self, steps: &Steps, prefix: &str) -> Sequence {
        let mut sequence = Sequence::default();
        self.stateful.nested = !prefix.is_empty();
        for (position, step) in (1..).zip(steps) {
            if let Some(why) = self.flow.take_end() {
                let message = format!("no message reaches this step: {why}");
                let span = step.patterns.first().map_or(&step.span, |(key, _)| &key.span);
                self.error(codes::STEP_UNREACHABLE, span, message, "remove it, or the step that ends the route");
                self.flow.becomes_anything();
            }
            sequence.steps.extend(self.step(step, prefix, position));
            self.stateful.nested = !prefix.is_empty();
        }
        sequence
    }

    /// Compiles the steps for copies of the message that `pattern` creates. Later steps do not see their changes.
    pub fn fork(&mut self, pattern: &'static str, steps: &Steps, prefix: &str) -> Sequence {
        let (flow, part) = (self.flow.clone(), self.part.replace(pattern));
        let stops = std::mem::take(&mut self.stops);
        let no_reply = self.no_reply.replace("a part of a message has no sender");
        let sequence = self.sequence(steps, prefix);
        (self.flow, self.part, self.stops, self.no_reply) = (flow, part, stops, no_reply);
        sequence
    }

    /// Compiles steps that `pattern` can repeat or undo. Among them, no parts fail separately, and no keys are
    /// remembered.
    pub fn guarded(&mut self, pattern: &'static str, steps: &Steps, prefix: &str) -> Sequence {
        let part = self.part.replace(pattern);
        let sequence = self.sequence(steps, prefix);
        self.part = part;
        sequence
    }

    fn step(&mut self, step: &Spanned<Step>, prefix: &str, position: usize) -> Option<Placed> {
        let known = self.shape(step);
        let [(key, Some(settings))] = step.value.patterns.as_slice() else {
            self.flow.becomes_anything();
            self.sends = true;
            return None;
        };
        let (pattern, settings) = settings.pattern();
        let dot = if prefix.is_empty() { "" } else { "." };
        let id = match &step.value.id {
            Some(id) => match &self.within.prefix {
                Some(prefix) => format!("{prefix}.{}", id.value),
                None => id.value.clone(),
            },
            None => format!("{prefix}{dot}{position}-{pattern}"),
        };
        let span = step.value.id.as_ref().map_or(&key.span, |id| &id.span);
        if !self.has_room(span) {
            return None;
        }
        self.identify(&id, span);
        let takes = self.flow.known().cloned().collect();
        let compiled = settings.compile(&Place { id: &id, span: key.span.clone() }, self)?;
        let gives = self.flow.known().cloned().collect();
        let retry = self.step_retry(step.value.retry.as_ref(), pattern, &id);
        let span = self.within.span.clone().unwrap_or_else(|| key.span.clone());
        known.then(|| Placed { id: Text::from(id), pattern, step: compiled, retry, span, takes, gives })
    }

    /// Reports mistakes in the keys of a step. Returns whether there are none.
    fn shape(&mut self, step: &Spanned<Step>) -> bool {
        let before = self.diagnostics.len();
        if let Some(word) = &step.value.word {
            let hint = format!("write `- {word}: …` with its settings");
            self.error(codes::STEP_SHAPE, &step.span, format!("the step `{word}` is not a map"), hint);
            return false;
        }
        for (key, settings) in &step.value.patterns {
            if settings.is_none() {
                let hint = match did_you_mean(&key.value, NAMES.iter().copied()) {
                    Some(similar) => format!("write `{similar}`"),
                    None => format!("known steps: {}", backticks(NAMES)),
                };
                self.error(codes::STEP_UNKNOWN, &key.span, format!("unknown step `{}`", key.value), hint);
            }
        }
        match step.value.patterns.as_slice() {
            [] => {
                let hint = "write the name of a pattern with its settings, such as `transform: chat/order-to-erp`";
                self.error(codes::STEP_SHAPE, &step.span, "the step has no pattern", hint);
            }
            [(first, Some(_)), (second, Some(_)), ..] => {
                let message = format!("`{}` and `{}` are in the same step", first.value, second.value);
                self.error(codes::STEP_SHAPE, &second.span, message, "begin a separate step with `- `");
            }
            _ => {}
        }
        before == self.diagnostics.len()
    }

    fn identify(&mut self, id: &str, span: &Range<usize>) {
        let valid = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        if id.is_empty() || id.len() > SHORT_STRING || !id.chars().all(valid) {
            let message = format!("`{id}` is not a valid id");
            self.error(codes::VALUE_INVALID, span, message, "write letters, digits, `-` and `_`");
        } else if self.ids.insert(id.to_owned(), span.clone()).is_some() || id == "reply" {
            let message = format!("the id `{id}` is already used");
            self.error(codes::STEP_ID_DUPLICATE, span, message, "give each step of a route a unique id");
        }
    }
}

fn backticks(names: &[impl AsRef<str>]) -> String {
    names.iter().map(|name| format!("`{}`", name.as_ref())).collect::<Vec<_>>().join(", ")
}
