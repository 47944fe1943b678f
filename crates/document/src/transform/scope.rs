//! The names that a program can use, in addition to those of the language.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::contract::Registry;
use crate::diagnostic::{Diagnostic, SourceFile};
use crate::message::Text;

use super::lang::{CompileError, Definitions, Program};
use super::{Documents, VARIABLES};

/// The variables that the steps of a route have set, with their possible values.
pub type StepVariables = BTreeMap<Text, Arc<Documents>>;

/// The contracts, values and functions of a project.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Scope<'a> {
    /// The contracts.
    pub contracts: &'a Registry,
    /// The values and functions.
    pub definitions: &'a Definitions,
}

impl<'a> Scope<'a> {
    /// Creates the scope of a project.
    pub fn new(contracts: &'a Registry, definitions: &'a Definitions) -> Self {
        Self { contracts, definitions }
    }

    /// Returns the mistakes in a file of functions.
    pub fn check_functions(self, file: &SourceFile) -> Vec<Diagnostic> {
        let diagnostic = |CompileError { code, span, message, hint }| Diagnostic {
            hint,
            ..Diagnostic::error(code, file, span, message)
        };
        Program::check_functions(&file.text, self.contracts, self.definitions).into_iter().map(diagnostic).collect()
    }
}

/// Checks the name of a new variable.
///
/// # Errors
/// The reason why a variable cannot have this name.
pub fn check_variable_name(name: &str) -> Result<(), String> {
    let is_letter = |character: char| character.is_ascii_alphabetic() || character == '_';
    if !name.starts_with(is_letter) || !name.chars().all(|character| is_letter(character) || character.is_ascii_digit())
    {
        return Err(format!("`{name}` is not a name for a variable"));
    }
    if VARIABLES.contains(&name) || ["values", "ENV", "__loc__"].contains(&name) {
        return Err(format!("`${name}` is a variable of the bus"));
    }
    Ok(())
}
