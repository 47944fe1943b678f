//! The documents that are possible at one place of a route, known before any message arrives.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use crate::contract::{Contract, Format};
use crate::message::Text;

use super::Embedded;
use super::lang::Shape;

/// Maximum nesting of expressions that use each other's documents. Deeper documents count as unknown.
const MAX_DEPTH: usize = 64;

/// The documents that are possible at one place of a route, defined by their contracts or by the expressions that make
/// them. Their shapes are computed on demand, so that running a route costs only the names.
#[derive(Debug)]
pub struct Documents {
    what: What,
    depth: usize,
    shape: OnceLock<Shape>,
}

#[derive(Debug)]
enum What {
    Anything,
    Null,
    Of(Arc<Contract>),
    /// Members, each with a flag that is true if the member is always present.
    Object(Vec<(Text, Arc<Documents>, bool)>),
    /// An array of these documents, with a flag that is true if it has at least one.
    Array(Arc<Documents>, bool),
    /// An item of such an array.
    Item(Arc<Documents>),
    /// The outputs of an expression for these documents.
    Made(Arc<Embedded>, Arc<Documents>),
    OneOf(Vec<Arc<Documents>>),
    /// The documents for which a condition holds or does not hold.
    Where(Arc<Documents>, Arc<Embedded>, bool),
    /// These documents, if every later round gets documents of the same contracts.
    Round(Arc<Documents>, OnceLock<bool>),
}

impl Documents {
    fn new(what: What, parts: &[&Arc<Self>]) -> Arc<Self> {
        let depth = parts.iter().map(|part| part.depth).max().map_or(0, |deepest| deepest.saturating_add(1));
        let what = if depth > MAX_DEPTH { What::Anything } else { what };
        Arc::new(Self { what, depth, shape: OnceLock::new() })
    }

    /// Returns documents about which nothing is known.
    pub fn anything() -> Arc<Self> {
        Self::new(What::Anything, &[])
    }

    /// Returns the value `null`.
    pub fn null() -> Arc<Self> {
        Self::new(What::Null, &[])
    }

    /// Returns the documents of a contract. Without a contract, nothing is known about them.
    pub fn of(contract: Option<&Arc<Contract>>) -> Arc<Self> {
        Self::new(contract.map_or(What::Anything, |contract| What::Of(contract.clone())), &[])
    }

    /// Returns objects with exactly these members. The flag is true if a member is always present.
    pub fn object<const N: usize>(members: [(&'static str, Arc<Self>, bool); N]) -> Arc<Self> {
        Self::members(members.map(|(name, part, certain)| (Text::borrowed(name), part, certain)).into())
    }

    /// Like [`Documents::object`], but with any names.
    pub fn members(members: Vec<(Text, Arc<Self>, bool)>) -> Arc<Self> {
        let depth = members.iter().map(|(_, part, _)| part.depth).max().unwrap_or_default().saturating_add(1);
        let what = if depth > MAX_DEPTH { What::Anything } else { What::Object(members) };
        Arc::new(Self { what, depth, shape: OnceLock::new() })
    }

    /// Returns arrays with at least one such document.
    pub fn array(items: &Arc<Self>) -> Arc<Self> {
        Self::new(What::Array(Arc::clone(items), true), &[items])
    }

    /// Returns arrays with any number of such documents.
    pub fn list(items: &Arc<Self>) -> Arc<Self> {
        Self::new(What::Array(Arc::clone(items), false), &[items])
    }

    /// Returns the items of arrays.
    pub fn item(array: &Arc<Self>) -> Arc<Self> {
        Self::new(What::Item(Arc::clone(array)), &[array])
    }

    /// Returns the outputs of an expression for these documents.
    pub fn made(expression: &Arc<Embedded>, input: &Arc<Self>) -> Arc<Self> {
        let parts: Vec<_> = expression.variable_documents().chain([input]).collect();
        Self::new(What::Made(Arc::clone(expression), Arc::clone(input)), &parts)
    }

    /// Returns the union of these documents.
    pub fn one_of(all: Vec<Arc<Self>>) -> Arc<Self> {
        match <[Arc<Self>; 1]>::try_from(all) {
            Ok([one]) => one,
            Err(all) if all.is_empty() => Self::anything(),
            Err(all) => {
                let depth = all.iter().map(|part| part.depth).max().unwrap_or_default().saturating_add(1);
                let what = if depth > MAX_DEPTH { What::Anything } else { What::OneOf(all) };
                Arc::new(Self { what, depth, shape: OnceLock::new() })
            }
        }
    }

    /// Returns the documents for which a condition holds or does not hold.
    pub fn that(condition: &Arc<Embedded>, documents: &Arc<Self>, holds: bool) -> Arc<Self> {
        if documents.depth >= MAX_DEPTH {
            return Arc::clone(documents);
        }
        Self::new(What::Where(Arc::clone(documents), Arc::clone(condition), holds), &[documents])
    }

    /// Returns the same documents without the conditions on them.
    fn without_conditions(self: &Arc<Self>) -> Arc<Self> {
        match &self.what {
            What::Where(documents, ..) => documents.without_conditions(),
            What::OneOf(all) => Self::one_of(all.iter().map(Self::without_conditions).collect()),
            _ => Arc::clone(self),
        }
    }

    /// Returns whether these are documents of this contract.
    pub(super) fn are_of(&self, contract: &Contract) -> bool {
        self.contracts() == Some([contract.reference()].into())
    }

    /// Returns the documents at the start of a loop. They count as unknown until [`Documents::comes_around`] confirms
    /// that later rounds get documents of the same contracts.
    pub fn round(first: &Arc<Self>) -> Arc<Self> {
        // Later rounds get documents of the same contract, but earlier conditions may not hold for them.
        Self::new(What::Round(first.without_conditions(), OnceLock::new()), &[first])
    }

    /// Sets the documents that the steps pass to the next round.
    pub fn comes_around(&self, left: &[Arc<Self>]) {
        if let What::Round(first, stays) = &self.what {
            let begins = first.contracts();
            let same = |end: &Arc<Self>| match (&begins, end.contracts()) {
                (Some(begins), Some(ends)) => ends.is_subset(begins),
                _ => false,
            };
            // Only the first call sets the result.
            let _told = stays.set(left.iter().all(same));
        }
    }

    /// Returns the names of the contracts, if all documents have one.
    fn contracts(&self) -> Option<BTreeSet<&str>> {
        match &self.what {
            What::Of(contract) => Some([contract.reference()].into()),
            What::OneOf(all) => {
                let all = all.iter().map(|one| one.contracts()).collect::<Option<Vec<_>>>()?;
                Some(all.into_iter().flatten().collect())
            }
            What::Round(first, _) | What::Where(first, ..) => first.contracts(),
            _ => None,
        }
    }

    /// Returns whether the documents are JSON made by expressions, without a contract.
    pub(super) fn are_plain(&self) -> bool {
        match &self.what {
            What::Null | What::Object(_) | What::Array(..) | What::Item(_) | What::Made(..) => true,
            What::OneOf(all) => all.iter().all(|one| one.are_plain()),
            What::Round(first, stays) => stays.get() == Some(&true) && first.are_plain(),
            What::Where(documents, ..) => documents.are_plain(),
            What::Anything | What::Of(_) => false,
        }
    }

    /// Returns the members about which nothing is known.
    pub(super) fn unknown_members(&self) -> Vec<&Text> {
        match &self.what {
            What::Object(members) => {
                members.iter().filter(|(_, part, _)| part.shape().is_unknown()).map(|(name, ..)| name).collect()
            }
            What::Where(documents, ..) => documents.unknown_members(),
            _ => Vec::new(),
        }
    }

    /// Returns the names of the contracts for a message, if there are any.
    pub(super) fn names(&self) -> Option<String> {
        let names: Vec<&str> = self.contracts()?.into_iter().collect();
        Some(format!("`{}`", names.join("` or `")))
    }

    pub(super) fn shape(&self) -> &Shape {
        self.shape.get_or_init(|| match &self.what {
            What::Anything => Shape::anything(),
            What::Null => Shape::null(),
            What::Of(contract) => shape(contract),
            What::Object(members) => {
                let members = members.iter().map(|(name, part, certain)| (name.clone(), part.shape(), *certain));
                Shape::object_of(members)
            }
            What::Array(items, is_filled) => Shape::array_of(items.shape(), *is_filled),
            What::Item(array) => array.shape().items(),
            What::Made(expression, input) => expression.gives(input.shape(), true).made(),
            What::OneOf(all) => all.iter().map(|one| one.shape().clone()).reduce(Shape::join).unwrap_or_default(),
            // A condition on an unknown document does not make its shape known.
            What::Where(documents, ..) if documents.shape().is_unknown() => Shape::anything(),
            What::Where(documents, condition, holds) => condition.narrows(documents.shape(), *holds),
            What::Round(first, stays) => match stays.get() {
                Some(true) => first.shape().clone(),
                _ => Shape::anything(),
            },
        })
    }
}

/// Returns the shape that documents of a contract must have. If the reference to an XSD names no root element, the
/// member names of `made` select it.
pub(super) fn wanted_shape(contract: &Contract, made: impl FnOnce() -> Shape) -> Shape {
    let open = contract.xml_schema().filter(|(_, root)| root.is_none()).map(|(schema, _)| schema);
    let Some(schema) = open else { return shape(contract) };
    let names = made().names();
    let of_names = names.iter().filter_map(|name| contract.outline_of(name)).map(|outline| Shape::of(&outline));
    let any_root = || {
        let anything = Shape::anything();
        Shape::object_of(schema.roots().iter().map(|root| (root.local.clone(), &anything, false)))
    };
    of_names.reduce(Shape::join).unwrap_or_else(any_root)
}

/// Returns the shape of the documents of a contract.
pub(super) fn shape(contract: &Contract) -> Shape {
    contract.outline().map_or_else(Shape::anything, |outline| Shape::of(&outline))
}

/// Returns the documents of those contracts that are JSON.
pub fn of_json(contracts: &[Arc<Contract>]) -> Arc<Documents> {
    let json = contracts.iter().filter(|contract| contract.format() == Format::Json);
    Documents::one_of(json.map(|contract| Documents::of(Some(contract))).collect())
}
