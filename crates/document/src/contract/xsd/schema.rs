//! A compiled XSD or WSDL. All contracts for its root elements share it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use xsd_schema::SchemaSet;

use crate::contract::catalog::Catalog;
use crate::contract::plan::Prefixes;
use crate::diagnostic::Diagnostic;
use crate::format::xml::{ExpandedName, Tree, locate};
use crate::message::{Text, Violation, Violations};

use super::closure::Closure;
use super::document::{Document, Published, documents};
use super::engine::with_engine;
use super::load::{Loaded, load};
use super::validate::{Found, Root, validate};
use super::wsdl::{Operation, Service};

/// A compiled schema file with all files that it refers to.
///
/// The engine's component model can move between threads, but only one thread can use it at a time. So each thread that
/// validates has its own model, which is created on first use and dropped with the schema. The first thread uses the
/// model from loading, which until then is available to [`Schema::with_set`].
pub struct Schema {
    catalog: Arc<Catalog>,
    path: Arc<str>,
    roots: Vec<ExpandedName>,
    /// The number of roots in the file's own namespace, or in the messages of a WSDL. They come first.
    own_roots: usize,
    /// The paths of all loaded files. This file comes first.
    documents: Vec<String>,
    prefixes: Prefixes,
    operations: BTreeMap<Text, Operation>,
    has_names_in_values: bool,
    spare: Mutex<Option<Box<SchemaSet>>>,
    /// The engines of all threads use this value to detect whether the schema still exists.
    life: Arc<()>,
}

impl Schema {
    /// Loads and compiles a file.
    pub(crate) fn load(catalog: &Arc<Catalog>, path: &str) -> Result<Self, Vec<Diagnostic>> {
        let Loaded { set, paths, prefixes, has_names_in_values, operations, messages } = load(catalog, path)?;
        let (roots, own_roots) = roots(&set, messages.as_ref());
        Ok(Self {
            catalog: Arc::clone(catalog),
            path: path.into(),
            roots,
            own_roots,
            documents: paths,
            prefixes,
            operations,
            has_names_in_values,
            spare: Mutex::new(Some(Box::new(set))),
            life: Arc::new(()),
        })
    }

    /// Returns the path of the file, such as `erp/order.xsd`.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns the global elements that are not abstract. Those in the file's own namespace come first, sorted by name.
    pub fn roots(&self) -> &[ExpandedName] {
        &self.roots
    }

    /// Returns the root element for contracts that do not name one. There is one only if the file's own namespace has
    /// exactly one global element that is not abstract.
    pub fn only_root(&self) -> Option<&ExpandedName> {
        match self.own_roots() {
            [root] => Some(root),
            _ => None,
        }
    }

    pub(crate) fn own_roots(&self) -> &[ExpandedName] {
        self.roots.get(..self.own_roots).unwrap_or_default()
    }

    /// Returns an operation of a WSDL.
    pub(crate) fn operation(&self, name: &str) -> Option<&Operation> {
        self.operations.get(name)
    }

    pub(crate) fn prefixes(&self) -> &Prefixes {
        &self.prefixes
    }

    /// Returns the schema as documents that refer only to each other. `locate` returns the URL of the document with a
    /// [name](Published::name).
    pub fn publish(&self, locate: &dyn Fn(&str) -> String) -> Vec<Published> {
        let closure = Closure::of(&self.catalog, &self.path);
        let documents = documents(&closure, &Service::of(&closure.files), &|_, path| locate(path));
        let mut names: Vec<String> = Vec::new();
        let publish = |one: Document<'_>| {
            let source = one.file.map_or(one.namespace.as_str(), |file| file.path);
            // A WSDL has several documents.
            let earlier = names.iter().filter(|known| *known == source).count();
            names.push(source.to_owned());
            Published {
                name: if earlier == 0 { source.to_owned() } else { format!("{source}#{earlier}") },
                namespace: one.namespace.to_string(),
                text: one.text.trim().to_owned(),
                is_direct: one.is_direct,
            }
        };
        documents.into_iter().map(publish).collect()
    }

    /// Returns the text of this file, followed by the texts of all files that it refers to, sorted by path.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        self.documents.iter().filter_map(|path| self.catalog.files().get(path.as_str())).map(|file| &*file.text)
    }

    /// Reads from the engine's component model. Use this only at load time, because it may compile the schema again.
    pub fn with_set<T>(&self, read: impl FnOnce(&SchemaSet) -> T) -> Result<T, Vec<Diagnostic>> {
        let mut spare = self.spare.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(set) = spare.as_deref() {
            return Ok(read(set));
        }
        let set = Box::new(load(&self.catalog, &self.path)?.set);
        let result = read(&set);
        *spare = Some(set);
        Ok(result)
    }

    /// Validates a document whose root element must be `root`, or any global element. `text` is the source of the tree,
    /// for line and column. It is `None` for generated trees.
    ///
    /// # Errors
    /// The first violations in document order. Each has an XPath with indices, a `cvc-…` rule and its place in the
    /// schema.
    pub fn check(&self, tree: &Tree, root: Option<&ExpandedName>, text: Option<&str>) -> Result<(), Violations> {
        let place = |(violation, offset): Found| {
            let Some(text) = text else { return violation };
            let (line, column) = locate(text, offset);
            violation.at(line, column)
        };
        Violations::none_of(self.validate(tree, root).into_iter().map(place).collect())
    }

    /// Returns the first violations of a document whose root element must be `root`, or any global element.
    pub(crate) fn validate(&self, tree: &Tree, root: Option<&ExpandedName>) -> Vec<Found> {
        let root = root.map_or(Root::AnyOf(&self.roots), Root::Only);
        let result = with_engine(&self.life, || self.take_set(), |engine| validate(engine, tree, root));
        result.unwrap_or_else(|| vec![(Violation::new("internal", "", "the schema could not be compiled again"), 0)])
    }

    /// Returns the memory size of the name table in this thread's engine. Documents must not make it grow.
    #[cfg(test)]
    pub(crate) fn name_bytes(&self) -> usize {
        with_engine(&self.life, || self.take_set(), |engine| engine.names().heap_bytes()).unwrap_or_default()
    }

    fn take_set(&self) -> Option<(SchemaSet, bool)> {
        let spare = self.spare.lock().unwrap_or_else(PoisonError::into_inner).take();
        let set = spare.map(|set| *set).or_else(|| Some(load(&self.catalog, &self.path).ok()?.set))?;
        Some((set, self.has_names_in_values))
    }
}

impl fmt::Debug for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Schema").field("path", &self.path).field("roots", &self.roots).finish_non_exhaustive()
    }
}

/// Returns the global elements, and the number of those that come first: the elements of a WSDL's `messages`,
/// or those in an XSD's own namespace.
fn roots(set: &SchemaSet, messages: Option<&BTreeSet<ExpandedName>>) -> (Vec<ExpandedName>, usize) {
    let own = set.documents.first().and_then(|document| document.target_namespace);
    let mut roots = Vec::new();
    for (namespace, table) in &set.namespaces {
        for (name, key) in &table.elements {
            if set.arenas.elements.get(*key).is_some_and(|element| element.is_abstract) {
                continue;
            }
            let uri = namespace.map(|id| set.name_table.resolve(id)).unwrap_or_default();
            let name = ExpandedName { namespace: uri.into(), local: set.name_table.resolve(*name).into() };
            roots.push((messages.map_or(*namespace != own, |all| !all.contains(&name)), name));
        }
    }
    roots.sort_by(|(a_foreign, a), (b_foreign, b)| {
        let key = |name: &ExpandedName| (name.local.to_string(), name.namespace.to_string());
        a_foreign.cmp(b_foreign).then_with(|| key(a).cmp(&key(b)))
    });
    let own = roots.iter().filter(|(foreign, _)| !foreign).count();
    (roots.into_iter().map(|(_, name)| name).collect(), own)
}
