//! jq expressions of routes: conditions, headers, keys.

use std::sync::Arc;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, SourceFile};
use crate::message::{Failure, Limits, Value};
use crate::route::identity::caller;
use crate::transform::lang::Tables;
use crate::transform::{Embedded, Uses, Variables};

use super::run::Run;

/// A compiled expression that produces exactly one value.
#[derive(Debug)]
pub struct Expression {
    program: Arc<Embedded>,
    /// The source on one line, for people.
    source: String,
    uses: Uses,
    pub(crate) caller: caller::Access,
    constant: Option<Value>,
    /// Whether the value is the key of stored data, or can become one.
    pub(crate) is_key: bool,
}

impl Expression {
    /// Compiles an expression of a route file.
    ///
    /// # Errors
    /// All errors in the expression.
    pub fn compile(file: &SourceFile, written: &Spanned<String>, limits: &Limits) -> Result<Self, Vec<Diagnostic>> {
        Ok(Self::of(Embedded::compile(file, written, &Tables::new())?, limits))
    }

    /// Creates the expression of a compiled program.
    pub(crate) fn of(program: Embedded, limits: &Limits) -> Self {
        let program = Arc::new(program);
        let uses = program.uses();
        let reads_more = program.step_variables().next().is_some() || !program.values().is_empty();
        let constant = if program.reads_input() || uses.contains(&true) || reads_more {
            None
        } else {
            let outputs = program.run(&Value::Null, &Variables::default(), limits).unwrap_or_default();
            <[Value; 1]>::try_from(outputs).ok().map(|[value]| value)
        };
        let source = program.source().split_whitespace().collect::<Vec<_>>().join(" ");
        Self { caller: caller::Access::of(&program), program, source, uses, constant, is_key: false }
    }

    /// Returns the program.
    pub fn program(&self) -> &Arc<Embedded> {
        &self.program
    }

    /// Returns the source on one line.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Whether it produces the same value for every message.
    pub fn is_constant(&self) -> bool {
        self.constant.is_some()
    }

    /// Whether it reads the document, and not only headers, properties and other variables.
    pub fn reads_document(&self) -> bool {
        self.program.reads_input()
    }

    /// Returns the result of a condition that is the same for every message.
    pub fn constant_truth(&self) -> Option<bool> {
        self.constant.as_ref().map(truth)
    }

    /// Checks the condition as jq does: everything except `false` and `null` is true.
    pub fn holds(&self, run: &mut Run<'_>) -> Result<bool, Failure> {
        self.one(run).map(|value| truth(&value))
    }

    /// Does the same for another document than the message's.
    pub fn holds_for(&self, document: Value, run: &mut Run<'_>) -> Result<bool, Failure> {
        self.over(run, document).map(|value| truth(&value))
    }

    /// Returns the value of the expression for a message.
    pub fn one(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        if self.is_key {
            self.require_claims(run)?;
        }
        let value = self.evaluate(run)?;
        if let Some(observer) = run.observer() {
            observer.evaluates(&self.source, &value);
        }
        Ok(value)
    }

    /// Returns the value of a query parameter or a header, which `null` omits. A missing claim must not cause that.
    pub(crate) fn optional(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        let value = self.one(run)?;
        if value == Value::Null {
            self.require_claims(run)?;
        }
        Ok(value)
    }

    fn require_claims(&self, run: &mut Run<'_>) -> Result<(), Failure> {
        let [.., known] = run.variables_of(&self.program, self.uses, &self.caller)?;
        self.caller.require(&self.program, &known, |_| true)
    }

    /// Returns the value of the expression for another input than the document.
    pub fn over(&self, run: &mut Run<'_>, input: Value) -> Result<Value, Failure> {
        let value = self.compute(run, &input)?;
        if let Some(observer) = run.observer() {
            observer.evaluates(&self.source, &value);
        }
        Ok(value)
    }

    /// Returns the value of the expression for a message, without a report to the observer.
    pub(crate) fn evaluate(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        if let Some(value) = &self.constant {
            return Ok(value.clone());
        }
        let input = if self.program.reads_input() { run.document()?.clone() } else { Value::Null };
        self.compute(run, &input)
    }

    fn compute(&self, run: &mut Run<'_>, input: &Value) -> Result<Value, Failure> {
        let variables = run.variables_of(&self.program, self.uses, &self.caller)?;
        let outputs = self.program.run(input, &run.bind(&self.program, &variables), run.limits())?;
        <[Value; 1]>::try_from(outputs).map(|[value]| value).map_err(|outputs| {
            self.program.failure(&format!("the expression must produce one value, but produced {}", outputs.len()))
        })
    }
}

fn truth(value: &Value) -> bool {
    !matches!(value, Value::Null | Value::Bool(false))
}
