//! The mapping language: jq with a limit on its steps, compiled to our own tree.
//!
//! `jaq-core` provides the lexer and the parser; everything after that is our own. Every accepted program ends on every
//! input: there is no recursion and no infinite generator, and steps, depth and sizes are limited. Numbers are exact.

mod analysis;
mod builtins;
mod compile;
mod definitions;
mod eval;
mod node;
mod origin;
mod syntax;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use jaq_core::load::parse::Term;

use crate::contract::{Contract, Registry};
use crate::diagnostic::{SourceFile, codes};
use crate::message::{Limits, Text, Value};

use builtins::format;
use compile::lower;
use eval::{env, ops, run, stop};

pub(super) use analysis::{Context, Finding, Shape, Target, misfits};
pub use definitions::Definitions;
pub use origin::Origin;

/// Named lookup tables, for `table("name")`.
pub type Tables = BTreeMap<String, BTreeMap<Text, Value>>;

/// Maximum size of a program in bytes.
const MAX_SOURCE: usize = 256 << 10;

/// A compiled program. It is immutable and shared between threads.
#[derive(Debug)]
pub struct Program {
    code: Code,
    source_len: usize,
}

/// The tree of a program and its functions.
#[derive(Debug)]
struct Code {
    main: node::Node,
    defs: Vec<Option<node::Def>>,
    reads_input: bool,
    globals: Vec<GlobalRead>,
    keys: Vec<Keys>,
    /// The contracts of `fromxml`, `toxml` and `schema`.
    contracts: Vec<Arc<Contract>>,
    /// The included files.
    files: Vec<SourceFile>,
    /// The parts of `$values` that are read.
    values: Vec<Value>,
}

/// A place in the source that reads a global variable.
#[derive(Debug)]
struct GlobalRead {
    variable: usize,
    /// The member, if the place reads only this one.
    member: Option<Text>,
}

/// An object in the source, and its constant keys with their positions.
#[derive(Debug)]
struct Keys {
    object: node::Span,
    keys: Vec<(Text, node::Span)>,
}

impl Default for Code {
    fn default() -> Self {
        let main = node::Node { kind: node::Kind::Empty, span: None, one: false, members: 0 };
        Self {
            main,
            defs: Vec::new(),
            reads_input: false,
            globals: Vec::new(),
            keys: Vec::new(),
            contracts: Vec::new(),
            files: Vec::new(),
            values: Vec::new(),
        }
    }
}

/// A mistake in a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CompileError {
    /// One of [`crate::diagnostic::codes`].
    pub code: &'static str,
    /// Bytes of the program's source.
    pub span: Range<usize>,
    /// Description of the mistake, in one sentence.
    pub message: String,
    /// Suggested fix.
    pub hint: Option<String>,
}

/// Failure of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct RunError {
    /// Description of the failure, or the message of `error(…)`.
    pub message: String,
    /// The bytes of the source that were being evaluated.
    pub span: Range<usize>,
    /// Whether the run reached a limit of [`Limits`].
    pub limit: bool,
}

impl Program {
    /// Compiles a source. `variables` are the global variables that a run will bind, without `$`, in order.
    pub fn compile(source: &str, variables: &[&str], tables: &Tables) -> Result<Self, Vec<CompileError>> {
        Self::compile_with(source, variables, tables, None, None)
    }

    /// Compiles a source that can name the contracts and the definitions of a project.
    pub(super) fn compile_with(
        source: &str,
        variables: &[&str],
        tables: &Tables,
        contracts: Option<&Registry>,
        definitions: Option<&Definitions>,
    ) -> Result<Self, Vec<CompileError>> {
        let code = on_large_stack(source, || {
            let (tables, (includes, term)) = (lower::shared(tables), syntax::program(source)?);
            lower::Lower::new(source, variables, &tables, contracts, definitions).program(&includes, &term)
        });
        code.map(|code| Self { code, source_len: source.len() })
    }

    /// Returns the mistakes in a file of functions.
    pub(super) fn check_functions(source: &str, contracts: &Registry, definitions: &Definitions) -> Vec<CompileError> {
        let code = on_large_stack(source, || {
            let (tables, term) = (lower::SharedTables::new(), Term::Def(syntax::definitions(source)?, Term::Id.into()));
            lower::Lower::new(source, &[], &tables, Some(contracts), Some(definitions)).program(&[], &term)
        });
        code.err().unwrap_or_default()
    }

    /// Runs the program and returns all outputs. `variables` are the values in the order of `compile`.
    pub fn run(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<Vec<Value>, RunError> {
        let mut outputs = Vec::new();
        self.each(input, variables, limits, |value| {
            outputs.push(value);
            true
        })?;
        Ok(outputs)
    }

    /// Runs the program and returns its only output, or the number of outputs if there is not exactly one.
    pub fn only(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<Result<Value, usize>, RunError> {
        let (mut only, mut count) = (Value::Null, 0);
        self.each(input, variables, limits, |value| {
            only = value;
            count += 1;
            true
        })?;
        Ok(if count == 1 { Ok(only) } else { Err(count) })
    }

    /// Runs the program until its first output, and returns it.
    pub fn first(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<Option<Value>, RunError> {
        let mut first = None;
        self.each(input, variables, limits, |value| {
            first = Some(value);
            false
        })?;
        Ok(first)
    }

    /// Returns whether the first output is neither `null` nor `false`, as a condition requires.
    pub fn truthy(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<bool, RunError> {
        Ok(self.first(input, variables, limits)?.is_some_and(|value| ops::truthy(&value)))
    }

    /// Runs the program and passes each output to `take`, until `take` returns false.
    fn each(
        &self,
        input: &Value,
        variables: &[Value],
        limits: &Limits,
        mut take: impl FnMut(Value) -> bool,
    ) -> Result<(), RunError> {
        let run = run::Run::new(&self.code, variables, limits);
        let flow = run.each(&self.code.main, &env::Env::root(), input, &mut |value| {
            if format::deeper_than(&value, limits.depth) {
                return Err(stop::limit(format!("the mapping returns a value with more than {} levels", limits.depth)));
            }
            run.charge(1)?;
            if take(value) { Ok(()) } else { Err(stop::Stop::Break(0)) }
        });
        match flow {
            Ok(()) | Err(stop::Stop::Break(0)) => Ok(()),
            Err(stop::Stop::Break(_)) => Err(self.error("a `break` has no matching label", None, false)),
            Err(stop::Stop::Raised(raised)) => {
                let message = match &raised.value {
                    Value::String(text) => text.as_str().to_owned(),
                    other => format::shown(&run, other),
                };
                Err(self.error(&message, raised.span, raised.limit))
            }
        }
    }

    fn error(&self, message: &str, span: node::Span, limit: bool) -> RunError {
        let span = span.map_or(0..self.source_len, |(start, end)| start as usize..end as usize);
        RunError { message: message.to_owned(), span, limit }
    }

    /// Returns the contracts that the program names.
    pub(super) fn contracts(&self) -> &[Arc<Contract>] {
        &self.code.contracts
    }

    /// Returns the included files.
    pub(super) fn files(&self) -> &[SourceFile] {
        &self.code.files
    }

    /// Returns the parts of `$values` that the program reads.
    pub(super) fn values(&self) -> &[Value] {
        &self.code.values
    }

    /// Returns whether the program reads its input. A constant does not.
    pub fn reads_input(&self) -> bool {
        self.code.reads_input
    }

    /// Returns whether the program reads the variable at this index in the `variables` of `compile`.
    pub fn uses(&self, variable: usize) -> bool {
        self.members(variable).next().is_some()
    }

    /// Returns the member of each place that reads this variable, or `None` for a place that reads all of it.
    pub(super) fn members(&self, variable: usize) -> impl Iterator<Item = Option<&str>> {
        self.code.globals.iter().filter(move |read| read.variable == variable).map(|read| read.member.as_deref())
    }
}

/// Compiles a source on a thread with a large stack, because the parser recurses into nested expressions.
fn on_large_stack(
    source: &str,
    compile: impl FnOnce() -> Result<Code, Vec<CompileError>> + Send,
) -> Result<Code, Vec<CompileError>> {
    let failed = |message: String| {
        vec![CompileError { code: codes::MAPPING_SYNTAX, span: 0..source.len(), message, hint: None }]
    };
    if source.len() > MAX_SOURCE {
        return Err(failed(format!("the program is larger than {MAX_SOURCE} bytes")));
    }
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(syntax::STACK_BYTES).spawn_scoped(scope, compile);
        let thread = thread.map_err(|error| failed(format!("the program cannot be compiled: {error}")))?;
        thread.join().unwrap_or_else(|_| Err(failed("the program cannot be compiled".into())))
    })
}
