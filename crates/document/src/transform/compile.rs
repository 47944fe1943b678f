//! Compiles a transform file, or reports all its mistakes.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::contract::{Contract, Registry};
use crate::diagnostic::yaml::{self, Spanned};
use crate::diagnostic::{Diagnostic, SourceFile};
use crate::message::{Number, Text, Value};

use super::lang::Tables;
use super::model::{Cell, Model};
use super::{Embedded, Uses};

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
        let model: Model = yaml::parse(file)?;
        let mut wrong = Vec::new();
        let from = resolve(registry, file, &model.from, &mut wrong);
        let to = resolve(registry, file, &model.to, &mut wrong);
        let map = Embedded::compile_with(file, &model.map, &tables(file, &model.tables), Some(registry));
        match (from, to, map.map_err(|mistakes| wrong.extend(mistakes))) {
            (Some(from), Some(to), Ok(map)) => Ok(Self { name: name.to_owned(), from, to, map: Arc::new(map) }),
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

fn tables(file: &SourceFile, written: &BTreeMap<String, BTreeMap<String, Spanned<Cell>>>) -> Tables {
    let value = |cell: &Spanned<Cell>| match (&cell.value.0, file.text.get(cell.span.clone())) {
        // YAML reads 1.10 as a double. The text of the file has the number as written.
        (Value::Number(number), Some(text)) => {
            Value::Number(Number::parse(text.trim()).unwrap_or_else(|| number.clone()))
        }
        (value, _) => value.clone(),
    };
    let table = |cells: &BTreeMap<String, Spanned<Cell>>| {
        cells.iter().map(|(key, cell)| (Text::from(key.as_str()), value(cell))).collect()
    };
    written.iter().map(|(name, cells)| (name.clone(), table(cells))).collect()
}
