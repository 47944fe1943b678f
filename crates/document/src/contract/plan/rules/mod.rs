//! The rules for valid documents, as far as they can be checked without the engine.
//!
//! The rules are sound but not complete. A document that satisfies them is valid, and any other document is checked by
//! the engine. Rare or subtle cases are always left to the engine (`xsi:type`, `xs:ID`, bounds of dates, attributes
//! that a wildcard admits, …).

mod beyond;
mod compile;
pub(in crate::contract) mod date;
mod decimal;
mod identity;
mod letters;
mod model;
mod pattern;
mod runs;
mod value;
mod within;

pub(crate) use beyond::Beyond;
pub(crate) use identity::{Constraint, Field};
pub(crate) use letters::Letter;
pub(crate) use model::{Graph, Leaf, Letters, Model, State, Step};
pub(crate) use pattern::{Pattern, translate};
pub(crate) use value::{Check, Form, Identity, is_uri};

use std::collections::HashMap;
use std::sync::Arc;

use crate::message::Text;

use super::types::{NameIx, TypeIx};

/// Index of a use of an element declaration.
pub(crate) type UseIx = u32;

/// The rules of a plan.
#[derive(Debug, Default)]
pub(crate) struct Rules {
    pub(crate) uses: Vec<Use>,
    /// Indexed by [`TypeIx`].
    pub(crate) types: Vec<TypeRules>,
    /// Every global element. Elements that a wildcard of the plan admits also have their declarations.
    pub(crate) globals: HashMap<NameIx, Option<UseIx>, foldhash::fast::RandomState>,
    /// Every global attribute.
    pub(crate) global_attributes: Vec<NameIx>,
    /// The root element.
    pub(crate) root: Option<(NameIx, UseIx)>,
    /// Whether a wildcard is lax. Global declarations then apply to its content.
    pub(crate) has_lax: bool,
    /// Whether any element has identity constraints.
    pub(crate) has_constraints: bool,
}

/// The use of an element declaration in a content model.
#[derive(Debug)]
pub(crate) struct Use {
    pub(crate) type_ix: TypeIx,
    pub(crate) nillable: bool,
    /// The default or fixed value.
    pub(crate) value: Option<Value>,
    /// `None` if these rules cannot check one of the constraints.
    pub(crate) constraints: Option<Vec<Constraint>>,
}

/// A default or fixed value.
#[derive(Clone, Debug)]
pub(crate) struct Value {
    pub(crate) text: Text,
    pub(crate) is_fixed: bool,
}

/// The rules of a type.
#[derive(Debug)]
pub(crate) enum TypeRules {
    Simple(Arc<Check>),
    Complex(Box<ComplexRules>),
    /// A type that only the engine can check.
    Unknown,
}

/// The rules of a complex type.
#[derive(Debug)]
pub(crate) struct ComplexRules {
    pub(crate) attributes: Vec<AttributeRule>,
    /// The number of required attributes.
    pub(crate) required: usize,
    pub(crate) content: ContentRules,
}

/// An attribute that the type declares. All other attributes are left to the engine.
#[derive(Debug)]
pub(crate) struct AttributeRule {
    pub(crate) name: NameIx,
    pub(crate) required: bool,
    pub(crate) check: Arc<Check>,
    pub(crate) fixed: Option<Text>,
}

/// The rules for the content of a complex type.
#[derive(Debug)]
pub(crate) enum ContentRules {
    Empty,
    Simple(Arc<Check>),
    Elements { model: Model, mixed: bool },
}
