//! The plan of an XSD contract: everything that conversion needs, compiled from the schema for one root element. A plan
//! is immutable and does not refer to the XSD engine, so threads can share it.

mod attributes;
mod compile;
mod elements;
mod json_schema;
mod model;
mod order;
mod prefixes;
pub(crate) mod rules;
mod simple;
mod ties;
pub(crate) mod types;

use std::collections::HashMap;
use std::sync::Arc;

use xsd_schema::SchemaSet;

pub(crate) use json_schema::{PATTERN, TIES};
pub use prefixes::Prefixes;
pub(crate) use prefixes::{XML, XS, XSI};

use crate::format::xml::{ExpandedName, NameId, Names, PrefixId};
use crate::message::Text;
use rules::{ContentRules, TypeRules};
use types::{
    Attribute, Child, Complex, Element, Elements, Name, NameIx, Namespace, NamespaceIx, Simple, SimpleIx, Type, TypeIx,
};

/// Index of the namespace of `xsi:type` and `xsi:nil` in every plan.
pub(crate) const XSI_IX: NamespaceIx = 1;

/// A compiled contract for documents with one root element (or a member of its substitution group).
#[derive(Debug)]
pub struct Plan {
    pub(crate) roots: Vec<Element>,
    pub(crate) namespaces: Vec<Namespace>,
    pub(crate) names: Vec<Name>,
    pub(crate) simples: Vec<Simple>,
    pub(crate) types: Vec<Type>,
    pub(crate) type_names: HashMap<NameIx, TypeIx>,
    /// The names that all converted trees share: `names` by their index, and the names of `xsi`.
    shared: Arc<Names>,
    /// The written forms of `names`.
    written: Vec<Written>,
    /// `xsi:type` and `xsi:nil` in `shared`.
    pub(crate) xsi: [(NameId, PrefixId); 2],
    /// Indexed by [`NamespaceIx`].
    prefix_ids: Vec<PrefixId>,
    by_prefix: HashMap<Text, NamespaceIx, foldhash::fast::RandomState>,
    /// The namespace that is written without a prefix.
    pub(crate) default_namespace: Option<NamespaceIx>,
    pub(crate) rules: rules::Rules,
}

/// A name with its prefixes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Written {
    pub(crate) namespace: NamespaceIx,
    pub(crate) of_element: PrefixId,
    pub(crate) of_attribute: PrefixId,
}

/// The reason why a schema has no plan.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A name without a declaration.
    #[error("no {kind} `{name}` is declared")]
    Unresolved {
        /// The kind of component.
        kind: &'static str,
        /// The name of the component.
        name: String,
    },
    /// Nesting or derivation that is too deep.
    #[error("`{name}` has more than 100 levels of nesting or derivation")]
    Depth {
        /// The type or group.
        name: String,
    },
    /// More elements in one content model than a plan can hold.
    #[error("the content model of `{name}` has more than 65,534 elements")]
    Size {
        /// The type.
        name: String,
    },
}

impl Plan {
    /// Compiles the plan for documents with this global element as their root.
    pub fn compile(set: &SchemaSet, root: &ExpandedName, prefixes: Prefixes) -> Result<Self, Error> {
        compile::compile(set, &root.namespace, &root.local, prefixes)
    }

    fn index(&mut self) {
        let mut shared = Names::default();
        let prefixes: Vec<PrefixId> =
            self.namespaces.iter().map(|namespace| shared.add_prefix(namespace.prefix.clone())).collect();
        let prefix = |ix: NamespaceIx| prefixes.get(usize::from(ix)).copied().unwrap_or_default();
        for name in &self.names {
            let is_default = self.default_namespace == Some(name.namespace);
            let of_attribute = prefix(name.namespace);
            let of_element = if is_default { PrefixId::default() } else { of_attribute };
            let expanded = ExpandedName { namespace: self.uri(name.namespace).clone(), local: name.local.clone() };
            shared.add(expanded, of_element);
            self.written.push(Written { namespace: name.namespace, of_element, of_attribute });
        }
        self.xsi = ["type", "nil"].map(|local| {
            let name = ExpandedName { namespace: self.uri(XSI_IX).clone(), local: Text::borrowed(local) };
            (shared.add(name, prefix(XSI_IX)), prefix(XSI_IX))
        });
        self.prefix_ids = prefixes;
        self.shared = Arc::new(shared);
        let prefixes = self.namespaces.iter().zip(0..).filter(|(namespace, _)| !namespace.prefix.is_empty());
        self.by_prefix = prefixes.map(|(namespace, ix)| (namespace.prefix.clone(), ix)).collect();
    }

    /// Returns the names that converted trees share.
    pub(crate) fn shared(&self) -> &Arc<Names> {
        &self.shared
    }

    pub(crate) fn name_ix(&self, name: &ExpandedName) -> Option<NameIx> {
        self.shared.id(name).and_then(|id| self.name_ix_of(id))
    }

    /// Returns the index of a shared name, if it is one of the plan's `names`.
    pub(crate) fn name_ix_of(&self, id: NameId) -> Option<NameIx> {
        ((id.0 as usize) < self.names.len()).then_some(id.0)
    }

    /// Returns the written form of a name.
    pub(crate) fn written(&self, ix: NameIx) -> Option<Written> {
        self.written.get(ix as usize).copied()
    }

    /// Returns the contract's prefix of a namespace.
    pub(crate) fn prefix_id(&self, ix: NamespaceIx) -> PrefixId {
        self.prefix_ids.get(usize::from(ix)).copied().unwrap_or_default()
    }

    pub(crate) fn uri(&self, ix: NamespaceIx) -> &Text {
        static NONE: Text = Text::borrowed("");
        self.namespaces.get(usize::from(ix)).map_or(&NONE, |namespace| &namespace.uri)
    }

    pub(crate) fn namespace_of_prefix(&self, prefix: &str) -> Option<NamespaceIx> {
        self.by_prefix.get(prefix).copied()
    }

    pub(crate) fn namespace_of_uri(&self, uri: &str) -> Option<NamespaceIx> {
        let found = self.namespaces.iter().position(|namespace| namespace.uri == uri)?;
        NamespaceIx::try_from(found).ok()
    }

    /// Returns a prefix that the contract does not use. `others` is the number of such prefixes that are already taken.
    pub(crate) fn free_prefix_after(&self, others: usize) -> Text {
        let mut free = (1_u32..).map(|number| Text::from(format!("n{number}")));
        free.by_ref().filter(|prefix| !self.by_prefix.contains_key(prefix)).nth(others).unwrap_or_default()
    }

    pub(crate) fn simple(&self, ix: SimpleIx) -> &Simple {
        static STRING: Simple = Simple {
            kind: types::Kind::String,
            whitespace: types::Whitespace::Preserve,
            facets: types::Facets {
                enumeration: None,
                patterns: Vec::new(),
                notations: Vec::new(),
                min_length: None,
                max_length: None,
                minimum: None,
                maximum: None,
            },
        };
        self.simples.get(ix as usize).unwrap_or(&STRING)
    }

    /// Returns the JSON form of a type's values.
    pub(crate) fn form(&self, ix: TypeIx) -> Form<'_> {
        match self.types.get(ix as usize) {
            Some(Type::Complex(complex)) => match complex.content {
                types::Content::Simple(simple) if !complex.has_attributes() => Form::Scalar(self.simple(simple)),
                _ => Form::Object(complex),
            },
            Some(Type::Simple(simple)) => Form::Scalar(self.simple(*simple)),
            None => Form::Scalar(self.simple(SimpleIx::MAX)),
        }
    }

    /// Returns whether the values of a simple type can have different types: whether it is a union or
    /// `xs:anySimpleType`.
    pub(crate) fn leaves_type_open(&self, ix: TypeIx) -> bool {
        let any = ExpandedName { namespace: XS.into(), local: Text::borrowed("anySimpleType") };
        if self.name_ix(&any).and_then(|name| self.type_names.get(&name)) == Some(&ix) {
            return true;
        }
        match self.rules.types.get(ix as usize) {
            Some(TypeRules::Simple(check)) => check.is_union(),
            Some(TypeRules::Complex(rules)) => {
                matches!(&rules.content, ContentRules::Simple(check) if check.is_union())
            }
            Some(TypeRules::Unknown) | None => false,
        }
    }

    /// Returns the local part of a name.
    pub(crate) fn local(&self, ix: NameIx) -> &str {
        self.names.get(ix as usize).map_or("", |name| name.local.as_str())
    }

    /// Returns a name with the contract's prefix, such as `p:Name`.
    pub(crate) fn prefixed(&self, ix: NameIx) -> Text {
        let Some(name) = self.names.get(ix as usize) else { return Text::new() };
        match self.namespaces.get(usize::from(name.namespace)) {
            Some(namespace) if !namespace.prefix.is_empty() => {
                Text::from(format!("{}:{}", namespace.prefix, name.local))
            }
            _ => name.local.clone(),
        }
    }

    /// Returns the name for a text such as `p:Name`, with the contract's prefixes.
    pub(crate) fn name_of_prefixed(&self, text: &str) -> Option<NameIx> {
        let (prefix, local) = text.split_once(':').unwrap_or(("", text));
        let namespace = if prefix.is_empty() { 0 } else { self.namespace_of_prefix(prefix)? };
        self.name_ix(&ExpandedName { namespace: self.uri(namespace).clone(), local: local.into() })
    }
}

/// The JSON form of a type's values.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Form<'p> {
    /// The value itself.
    Scalar(&'p Simple),
    /// An object.
    Object(&'p Complex),
}

impl Elements {
    /// Returns the child with a name. Documents follow their schema, so the children at and after `hint` are tried
    /// first.
    pub(crate) fn child_of_name(&self, name: NameIx, hint: u16) -> Option<(u16, &Child)> {
        for at in [hint, hint.saturating_add(1)] {
            if let Some(child) = self.children.get(usize::from(at)).filter(|child| child.element.name == name) {
                return Some((at, child));
            }
        }
        let found = self.by_name.binary_search_by_key(&name, |(name, _)| *name).ok()?;
        let (_, at) = self.by_name.get(found)?;
        Some((*at, self.children.get(usize::from(*at))?))
    }

    /// Returns the child with a key. The children from `hint` on are tried first.
    pub(crate) fn child_of_key(&self, key: &str, hint: u16) -> Option<(u16, &Child)> {
        let near = self.children.get(usize::from(hint)..).unwrap_or_default();
        for (child, at) in near.iter().take(4).zip(hint..) {
            if child.key.as_str() == key {
                return Some((at, child));
            }
        }
        let key_at = |at: &u16| self.children.get(usize::from(*at)).map_or("", |child| child.key.as_str());
        let found = self.by_key.binary_search_by(|at| key_at(at).cmp(key)).ok()?;
        let at = self.by_key.get(found)?;
        Some((*at, self.children.get(usize::from(*at))?))
    }

    /// Returns whether a wildcard admits an undeclared element of the namespace.
    pub(crate) fn admits(&self, uri: &str) -> bool {
        self.wildcards.iter().any(|wildcard| !wildcard.strict && wildcard.namespaces.admits(uri))
    }
}

impl Complex {
    pub(crate) fn attribute_of_name(&self, name: NameIx) -> Option<(usize, &Attribute)> {
        self.attributes.iter().enumerate().find(|(_, attribute)| attribute.name == name)
    }

    pub(crate) fn attribute_of_key(&self, key: &str) -> Option<(usize, &Attribute)> {
        self.attributes.iter().enumerate().find(|(_, attribute)| attribute.key == key)
    }
}
