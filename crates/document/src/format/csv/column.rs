//! The columns that a contract names, and the types of their cells.

use std::collections::{BTreeMap, BTreeSet};

use crate::message::Text;

/// A type of value that a cell can contain.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Type {
    Null,
    Boolean,
    Integer,
    /// A number that is not an integer.
    Fraction,
    Date,
    /// Text that is not a date.
    Text,
    /// Exactly this text.
    Word(Text),
}

/// The types that a column allows.
pub(crate) type Types = BTreeSet<Type>;

#[derive(Clone, Debug)]
pub(crate) struct Column {
    pub(crate) name: Text,
    pub(crate) types: Types,
    pub(crate) is_required: bool,
}

/// The columns of a contract. The default names none, so every cell is text.
#[derive(Clone, Debug)]
pub struct Columns {
    named: Vec<Column>,
    /// The indices in `named`, by the name in lower case.
    folded: BTreeMap<String, Vec<usize>>,
    /// The types of all other columns.
    pub(super) others: Types,
}

impl Default for Columns {
    fn default() -> Self {
        Self::new(Vec::new(), Types::from([Type::Text]))
    }
}

impl Columns {
    pub(crate) fn new(named: Vec<Column>, others: Types) -> Self {
        let mut folded = BTreeMap::<_, Vec<_>>::new();
        for (at, column) in named.iter().enumerate() {
            folded.entry(fold(&column.name)).or_default().push(at);
        }
        Self { named, folded, others }
    }

    /// Returns the names in the order of the contract.
    pub fn names(&self) -> impl Iterator<Item = &Text> {
        self.named.iter().map(|column| &column.name)
    }

    /// Returns a required member whose values do not fit into a cell, such as an array.
    pub fn nested(&self) -> Option<&Text> {
        self.required().find(|column| column.types.is_empty()).map(|column| &column.name)
    }

    /// Returns a required column that has none of these names.
    pub fn missing(&self, names: &[Text]) -> Option<&Text> {
        let found: BTreeSet<_> = names.iter().filter_map(|name| self.find(name)).map(|column| &column.name).collect();
        self.required().map(|column| &column.name).find(|name| !found.contains(name))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// Finds a column. Letter case counts only if it is the sole difference between two columns.
    pub(super) fn find(&self, name: &str) -> Option<&Column> {
        let similar = self.folded.get(&fold(name))?;
        similar.iter().filter_map(|at| self.named.get(*at)).find(|column| similar.len() == 1 || column.name == name)
    }

    fn required(&self) -> impl Iterator<Item = &Column> {
        self.named.iter().filter(|column| column.is_required)
    }
}

/// Removes differences of letter case and white space. Upper case comes first, because it turns `ß` into `SS`.
fn fold(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ").to_uppercase().to_lowercase()
}
