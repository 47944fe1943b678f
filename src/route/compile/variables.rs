//! The variables that steps set and expressions read.

use std::sync::Arc;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::message::Text;
use crate::route::engine::expression::Expression;
use crate::route::engine::run::failure::{self, FAILURE};
use crate::transform::{Documents, Transform, check_variable_name};

use super::Compiler;

impl Compiler<'_> {
    /// Registers a variable with its possible values. Returns its name if it is valid.
    pub(crate) fn sets_variable(&mut self, name: &Spanned<String>, documents: Arc<Documents>) -> Option<Text> {
        let checked = match name.as_str() {
            "failure" => Err("`$failure` is a variable of the bus".to_owned()),
            other => check_variable_name(other),
        };
        if let Err(reason) = checked {
            let hint = "choose a name of letters, digits and `_`, without `$`, such as `order`";
            self.error(codes::VALUE_INVALID, &name.span, reason, hint);
            return None;
        }
        let name = Text::from(name.as_str());
        self.flow.set_variable(name.clone(), documents);
        Some(name)
    }

    /// Registers an expression whose value becomes a variable.
    pub(crate) fn assigns(&mut self, value: &Expression) {
        self.assignments.push(Arc::clone(value.program()));
    }

    /// Compiles steps or expressions that can read `$failure`.
    pub(crate) fn after_failure<T>(&mut self, compile: impl FnOnce(&mut Self) -> T) -> T {
        let outer = self.flow.variables_mut().insert(FAILURE, failure::documents());
        let compiled = compile(self);
        self.flow.variables_mut().remove(&FAILURE);
        self.flow.variables_mut().extend(outer.map(|documents| (FAILURE, documents)));
        compiled
    }

    /// Compiles an expression that is evaluated outside of a run, where the variables of steps do not exist.
    pub(super) fn expression_without_variables(&mut self, written: &Spanned<String>) -> Option<Expression> {
        let variables = std::mem::take(self.flow.variables_mut());
        let expression = self.expression(written);
        *self.flow.variables_mut() = variables;
        expression
    }

    /// Reports the variables that a transform reads, and that no earlier step sets.
    pub(super) fn provides_variables(&mut self, transform: &Transform, at: &Spanned<String>) {
        self.provides_state(transform.program(), &at.span);
        for name in transform.program().step_variables() {
            if !self.flow.variables().contains_key(name) {
                let message = format!("this transform reads `${name}`, which no earlier step sets");
                self.error(codes::MAPPING_UNKNOWN, &at.span, message, format!("put `let: {{ {name}: … }}` before it"));
            }
        }
    }
}
