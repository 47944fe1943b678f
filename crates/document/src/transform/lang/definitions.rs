//! The values and functions that a project shares with all its programs.

use std::collections::BTreeMap;

use crate::diagnostic::SourceFile;
use crate::message::{Members, Value};

/// The values and functions of a project.
#[derive(Clone, Debug)]
pub struct Definitions {
    /// The object `$values`.
    pub(super) values: Value,
    /// The files of functions, by their name in `include`.
    pub(super) functions: BTreeMap<String, SourceFile>,
}

impl Definitions {
    /// Creates the definitions from the members of `$values`, and from the files of functions by name.
    pub fn new(values: Members, functions: BTreeMap<String, SourceFile>) -> Self {
        Self { values: Value::object(values), functions }
    }
}

impl Default for Definitions {
    fn default() -> Self {
        Self::new(Members::default(), BTreeMap::new())
    }
}
