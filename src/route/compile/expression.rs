//! Compiles the jq expressions of a route, and registers them for the analysis.

use std::sync::Arc;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::format::json;
use crate::route::engine::expression::Expression;
use crate::transform::lang::Tables;
use crate::transform::{Documents, Embedded, Scope, Use, Wanted};

use super::Compiler;

impl Compiler<'_> {
    /// Compiles a jq expression.
    pub fn expression(&mut self, written: &Spanned<String>) -> Option<Expression> {
        if ["${env:", "${file:"].iter().any(|reference| written.contains(reference)) {
            let hint =
                "add the value below `values` in `trunkline.yaml`, and read `$values.name`; secrets belong to a target";
            self.no_effect(&written.span, "`${…}` stays text in an expression", hint);
        }
        let scope = Scope::new(self.library.contracts, &self.commons.definitions);
        match Embedded::compile_in(scope, self.file, written, &Tables::new(), self.flow.variables()) {
            Ok(program) => {
                self.depends_on(&program);
                self.provides_state(&program, &written.span);
                let expression = Expression::of(program, &self.library.limits);
                self.caller_members(&expression, written);
                Some(expression)
            }
            Err(diagnostics) => {
                self.diagnostics.extend(diagnostics);
                None
            }
        }
    }

    /// Adds everything that a program names to the version of the route.
    pub(super) fn depends_on(&mut self, program: &Embedded) {
        program.contracts().iter().for_each(|contract| self.made_of(contract.reference()));
        self.files.extend(program.included().iter().map(|file| (file.path.clone(), file.clone())));
        self.settings.extend(program.values().iter().map(json::compact));
    }

    /// Compiles an expression that makes a value from the document at this place, optionally of a contract. Also returns
    /// the possible values.
    pub(crate) fn document_expression(
        &mut self,
        written: &Spanned<String>,
        contract: Option<&Arc<Contract>>,
    ) -> (Option<Expression>, Arc<Documents>) {
        let expression =
            self.expression_of_document(written, contract.cloned().map_or(Wanted::Anything, Wanted::Document));
        let documents = match (&expression, contract) {
            (Some(expression), None) => Documents::made(expression.program(), self.flow.documents()),
            _ => Documents::of(contract),
        };
        (expression, documents)
    }

    /// Compiles a jq expression whose input is the document at this place.
    pub fn expression_of_document(&mut self, written: &Spanned<String>, wanted: Wanted) -> Option<Expression> {
        let mut expression = self.expression(written)?;
        expression.is_key = matches!(wanted, Wanted::Key(_));
        let documents = Arc::clone(self.flow.documents());
        self.follow(&expression, documents, wanted);
        Some(expression)
    }

    /// Compiles a condition over the document at this place.
    pub fn condition(&mut self, written: &Spanned<String>) -> Option<Expression> {
        let documents = Arc::clone(self.flow.documents());
        self.expression_of_document(written, Wanted::Holds(documents))
    }

    /// Registers an expression for the analysis, with its input and the expected result.
    pub fn follow(&mut self, expression: &Expression, input: Arc<Documents>, wanted: Wanted) {
        self.uses.push(Use { expression: Arc::clone(expression.program()), input, wanted });
    }

    /// Sets the document to the result of an expression. The input of the expression has the current document in
    /// `.message`, and the replies in the field `name`.
    pub fn becomes_merged(
        &mut self,
        expression: &Expression,
        name: &'static str,
        answered: Arc<Documents>,
        contract: Option<&Arc<Contract>>,
    ) {
        let message = Arc::clone(self.flow.documents());
        let input = Documents::object([("message", message, true), (name, answered, true)]);
        let made = Documents::made(expression.program(), &input);
        self.follow(expression, input, contract.cloned().map_or(Wanted::Anything, Wanted::Document));
        match contract {
            Some(contract) => self.flow.becomes(Some(contract.clone())),
            None => self.flow.becomes_made(made),
        }
    }
}
