//! A program embedded in a user's file. Its errors and failures refer to their position in that file.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

use crate::contract::{Contract, Registry};
use crate::diagnostic::yaml::{Spanned, scalar_offset};
use crate::diagnostic::{Diagnostic, SourceFile};
use crate::message::{Failure, Kind, Limits, Text, Value};

use super::lang::{CompileError, Definitions, Origin, Program, RunError, Shape, Tables};
use super::{Documents, Scope, StepVariables, Uses, VARIABLES, Variables};

/// A compiled program with the file that contains it.
#[derive(Debug)]
pub struct Embedded {
    program: Program,
    file: SourceFile,
    written: Spanned<String>,
    /// The variables of steps that the program reads: their index, their name and their possible values.
    step_variables: Vec<(usize, Text, Arc<Documents>)>,
}

impl Embedded {
    /// Compiles a program that uses [`VARIABLES`].
    ///
    /// # Errors
    /// All mistakes in the program.
    pub fn compile(file: &SourceFile, written: &Spanned<String>, tables: &Tables) -> Result<Self, Vec<Diagnostic>> {
        Self::compile_with(file, written, tables, None)
    }

    /// Compiles a program that can name contracts in `fromxml` and `toxml`.
    ///
    /// # Errors
    /// All mistakes in the program.
    pub fn compile_with(
        file: &SourceFile,
        written: &Spanned<String>,
        tables: &Tables,
        contracts: Option<&Registry>,
    ) -> Result<Self, Vec<Diagnostic>> {
        Self::new(file, written, tables, contracts, None, &StepVariables::new())
    }

    /// Compiles a program of a project, which can also read the variables that steps have set.
    ///
    /// # Errors
    /// All mistakes in the program.
    pub fn compile_in(
        scope: Scope<'_>,
        file: &SourceFile,
        written: &Spanned<String>,
        tables: &Tables,
        variables: &StepVariables,
    ) -> Result<Self, Vec<Diagnostic>> {
        Self::new(file, written, tables, Some(scope.contracts), Some(scope.definitions), variables)
    }

    fn new(
        file: &SourceFile,
        written: &Spanned<String>,
        tables: &Tables,
        contracts: Option<&Registry>,
        definitions: Option<&Definitions>,
        variables: &StepVariables,
    ) -> Result<Self, Vec<Diagnostic>> {
        let further = variables.keys().map(Text::as_str).filter(|name| !VARIABLES.contains(name));
        let names: Vec<&str> = VARIABLES.into_iter().chain(further).collect();
        let program =
            Program::compile_with(&written.value, &names, tables, contracts, definitions).map_err(|errors| {
                let diagnostic = |error: CompileError| {
                    let span = in_file(file, written, &error.span);
                    Diagnostic { hint: error.hint, ..Diagnostic::error(error.code, file, span, error.message) }
                };
                errors.into_iter().map(diagnostic).collect::<Vec<_>>()
            })?;
        let read = names.iter().enumerate().filter(|(at, _)| program.uses(*at)).filter_map(|(at, name)| {
            variables.get_key_value(*name).map(|(name, documents)| (at, name.clone(), Arc::clone(documents)))
        });
        let step_variables = read.collect();
        Ok(Self { program, file: file.clone(), written: written.clone(), step_variables })
    }

    /// Returns the variables that the program reads in addition to [`VARIABLES`].
    pub fn step_variables(&self) -> impl Iterator<Item = &Text> {
        self.step_variables.iter().filter(|(at, ..)| *at >= VARIABLES.len()).map(|(_, name, _)| name)
    }

    /// Returns the values for a run: those of [`VARIABLES`], and those that `value_of` has for the variables of steps.
    pub fn bind<'v>(&self, fixed: &'v Variables, value_of: impl Fn(&str) -> Value) -> Cow<'v, [Value]> {
        let mut values = Cow::Borrowed(fixed.as_slice());
        for (at, name, _) in self.step_variables.iter().filter(|(at, ..)| *at >= VARIABLES.len()) {
            values.to_mut().resize(*at, Value::Null);
            values.to_mut().push(value_of(name));
        }
        values
    }

    /// Returns the possible values of the variables that steps have set.
    pub(super) fn variable_documents(&self) -> impl Iterator<Item = &Arc<Documents>> {
        self.step_variables.iter().map(|(.., documents)| documents)
    }

    /// Returns the shapes of the variables by their index.
    pub(super) fn variable_shapes(&self) -> Vec<Shape> {
        let mut shapes = Vec::new();
        for (at, _, documents) in &self.step_variables {
            shapes.resize_with(*at, Shape::anything);
            shapes.push(documents.shape().clone());
        }
        shapes
    }

    /// Returns the included files of functions.
    pub fn included(&self) -> &[SourceFile] {
        self.program.files()
    }

    /// Returns the parts of `$values` that the program reads.
    pub fn values(&self) -> &[Value] {
        self.program.values()
    }

    pub(super) fn program(&self) -> &Program {
        &self.program
    }

    /// Converts a byte range of the program to a byte range of the file.
    pub(super) fn place(&self, span: &Range<usize>) -> Range<usize> {
        in_file(&self.file, &self.written, span)
    }

    /// Returns the contracts that the program names.
    pub fn contracts(&self) -> &[Arc<Contract>] {
        self.program.contracts()
    }

    /// Returns the source of the program.
    pub fn source(&self) -> &str {
        &self.written.value
    }

    /// Returns the file that contains the program.
    pub fn file(&self) -> &SourceFile {
        &self.file
    }

    /// Returns whether the program reads its input.
    pub fn reads_input(&self) -> bool {
        self.program.reads_input()
    }

    /// Returns which variables the program reads.
    pub fn uses(&self) -> Uses {
        std::array::from_fn(|at| self.program.uses(at))
    }

    /// Returns the member of each place that reads one of [`VARIABLES`], such as `shop` for `$headers.shop`. A place that
    /// reads the whole variable has `None`.
    pub fn members(&self, variable: &str) -> impl Iterator<Item = Option<&str>> + use<'_> {
        VARIABLES.iter().position(|name| *name == variable).into_iter().flat_map(|at| self.program.members(at))
    }

    /// Returns all outputs. `variables` are the values of [`VARIABLES`] in their order.
    ///
    /// # Errors
    /// A failure whose reason begins with the position, such as `transforms/chat/order.yaml:12:7: …`.
    pub fn run(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<Vec<Value>, Failure> {
        self.program.run(input, variables, limits).map_err(|error| self.stopped(error))
    }

    /// Returns the only output, or the number of outputs if it is not one. `variables` are as for [`Self::run`].
    ///
    /// # Errors
    /// See [`Self::run`].
    pub fn only(&self, input: &Value, variables: &[Value], limits: &Limits) -> Result<Result<Value, usize>, Failure> {
        self.program.only(input, variables, limits).map_err(|error| self.stopped(error))
    }

    /// Returns the place in one of [`VARIABLES`] from which the only output is copied, or `None` if it is computed.
    pub fn origin(&self, input: &Value, variables: &[Value], limits: &Limits) -> Option<Origin> {
        self.program.origin(input, variables, limits)
    }

    fn stopped(&self, RunError { message, span, limit }: RunError) -> Failure {
        self.failed(if limit { Kind::Limit } else { Kind::Mapping }, &span, &message)
    }

    /// Returns a failure of the whole program.
    pub fn failure(&self, message: &str) -> Failure {
        self.failed(Kind::Mapping, &(0..0), message)
    }

    fn failed(&self, kind: Kind, span: &Range<usize>, message: &str) -> Failure {
        let span = in_file(&self.file, &self.written, span);
        let (line, column) = self.file.line_column(span.start);
        Failure::permanent(kind, format!("{}:{line}:{column}: {message}", self.file.path))
    }
}

/// Converts a byte range of the program to a byte range of the file.
fn in_file(file: &SourceFile, written: &Spanned<String>, span: &Range<usize>) -> Range<usize> {
    let offset = |at| scalar_offset(file, &written.span, &written.value, at);
    let start = offset(span.start);
    start..offset(span.end).max(start)
}
