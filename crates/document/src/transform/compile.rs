//! Compiles a transform file, or reports all its mistakes.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::contract::{Contract, Registry};
use crate::diagnostic::yaml::{self, Spanned};
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::message::Text;

use super::lang::{Definitions, Tables};
use super::model::{Cell, Model};
use super::{Documents, Embedded, Scope, StepVariables, Uses, check_variable_name};

/// A mapping from documents of one contract to documents of another. It is immutable and shared between messages.
#[derive(Debug)]
pub struct Transform {
    name: String,
    from: Arc<Contract>,
    to: Arc<Contract>,
    pub(super) map: Arc<Embedded>,
}

impl Transform {
    /// Compiles a transform file. `name` is its path below `transforms/` without the extension.
    pub fn compile(name: &str, file: &SourceFile, registry: &Registry) -> Result<Self, Vec<Diagnostic>> {
        Self::compile_in(Scope::new(registry, &Definitions::default()), name, file)
    }

    /// Does the same in a project with values and functions.
    pub fn compile_in(scope: Scope<'_>, name: &str, file: &SourceFile) -> Result<Self, Vec<Diagnostic>> {
        let model: Model = yaml::parse(file)?;
        let mut wrong = Vec::new();
        let from = resolve(scope.contracts, file, &model.from, &mut wrong);
        let to = resolve(scope.contracts, file, &model.to, &mut wrong);
        let variables = variables(file, &model.variables, &mut wrong);
        let map = Embedded::compile_in(scope, file, &model.map, &tables(file, &model.tables), &variables);
        match (from, to, map.map_err(|mistakes| wrong.extend(mistakes))) {
            (Some(from), Some(to), Ok(map)) if wrong.is_empty() => {
                Ok(Self { name: name.to_owned(), from, to, map: Arc::new(map) })
            }
            _ => Err(wrong),
        }
    }

    /// Returns the name, such as `chat/order-status-to-erp`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the contract of the input documents.
    pub fn from(&self) -> &Arc<Contract> {
        &self.from
    }

    /// Returns the contract of the output documents.
    pub fn to(&self) -> &Arc<Contract> {
        &self.to
    }

    /// Returns all contracts that the transform needs.
    pub fn contracts(&self) -> impl Iterator<Item = &Arc<Contract>> {
        [&self.from, &self.to].into_iter().chain(self.map.contracts())
    }

    /// Returns the transform file.
    pub fn file(&self) -> &SourceFile {
        self.map.file()
    }

    /// Returns which variables the mapping reads.
    pub fn uses(&self) -> Uses {
        self.map.uses()
    }
}

fn resolve(
    registry: &Registry,
    file: &SourceFile,
    reference: &Spanned<String>,
    wrong: &mut Vec<Diagnostic>,
) -> Option<Arc<Contract>> {
    match registry.resolve(reference) {
        Ok(contract) => Some(contract),
        Err(error) => {
            if error.diagnostics.is_empty() {
                let diagnostic = Diagnostic::error(error.code, file, reference.span.clone(), error.message);
                wrong.push(Diagnostic { hint: error.hint, ..diagnostic });
            }
            // Mistakes in the schema are reported once, at the schema.
            wrong.extend(error.diagnostics);
            None
        }
    }
}

fn variables(file: &SourceFile, names: &[Spanned<String>], wrong: &mut Vec<Diagnostic>) -> StepVariables {
    for name in names {
        if let Err(reason) = check_variable_name(name) {
            let found = Diagnostic::error(codes::VALUE_INVALID, file, name.span.clone(), reason);
            wrong.push(found.hint("list the variables that routes set with `let` or `into`, without `$`"));
        }
    }
    names.iter().map(|name| (Text::from(name.as_str()), Documents::anything())).collect()
}

fn tables(file: &SourceFile, written: &BTreeMap<String, BTreeMap<String, Spanned<Cell>>>) -> Tables {
    let value = |cell: &Spanned<Cell>| cell.as_written(file.text.get(cell.span.clone()));
    let table = |cells: &BTreeMap<String, Spanned<Cell>>| {
        cells.iter().map(|(key, cell)| (Text::from(key.as_str()), value(cell))).collect()
    };
    written.iter().map(|(name, cells)| (name.clone(), table(cells))).collect()
}
