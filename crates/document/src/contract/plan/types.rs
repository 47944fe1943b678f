//! The tables of a plan. They refer to each other by index, so that types can be recursive.

use crate::message::Text;

use super::rules::Pattern;

/// Index of a name.
pub(crate) type NameIx = u32;
/// Index of a simple type.
pub(crate) type SimpleIx = u32;
/// Index of a type.
pub(crate) type TypeIx = u32;
/// Index of a namespace. 0 is no namespace.
pub(crate) type NamespaceIx = u16;

/// A namespace, and its prefix in the contract.
#[derive(Clone, Debug)]
pub(crate) struct Namespace {
    pub(crate) uri: Text,
    pub(crate) prefix: Text,
}

/// An expanded name.
#[derive(Clone, Debug)]
pub(crate) struct Name {
    pub(crate) namespace: NamespaceIx,
    pub(crate) local: Text,
}

/// The `whiteSpace` facet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Whitespace {
    Preserve,
    Replace,
    Collapse,
}

/// The JSON type of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    String,
    /// A string with the contract's prefix, for `xs:QName` and `xs:NOTATION`.
    QName,
    Integer,
    Decimal,
    Double,
    /// A boolean. The lexical forms of true and false satisfy the patterns of the type.
    Boolean {
        yes: &'static str,
        no: &'static str,
    },
    List(SimpleIx),
}

/// A simple type, as far as conversion and the derived JSON Schema need it.
#[derive(Clone, Debug)]
pub(crate) struct Simple {
    pub(crate) kind: Kind,
    pub(crate) whitespace: Whitespace,
    pub(crate) facets: Facets,
}

/// The facets that the derived JSON Schema or the outline contains. All of them are optional.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facets {
    /// The values, sorted.
    pub(crate) enumeration: Option<Vec<Text>>,
    pub(crate) min_length: Option<u64>,
    pub(crate) max_length: Option<u64>,
    /// Patterns in the syntax of XML Schema. One pattern of each list must match. The derived JSON Schema omits them.
    pub(crate) patterns: Vec<Vec<String>>,
    /// The patterns of a numeric type, which decide how a number is written. One pattern of each list must match.
    pub(crate) notations: Vec<Vec<Pattern>>,
    pub(crate) minimum: Option<(Text, bool)>,
    pub(crate) maximum: Option<(Text, bool)>,
}

/// A simple or complex type.
#[derive(Clone, Debug)]
pub(crate) enum Type {
    Simple(SimpleIx),
    Complex(Box<Complex>),
}

/// A complex type.
#[derive(Clone, Debug)]
pub(crate) struct Complex {
    /// The name of the type, if it has one.
    pub(crate) name: Option<NameIx>,
    /// Whether the type is `xs:anyType`, which allows any content.
    pub(crate) is_any_type: bool,
    /// The directly derived types. `xsi:type` can name them.
    pub(crate) derived: Vec<TypeIx>,
    pub(crate) is_abstract: bool,
    /// The attributes in the declared order.
    pub(crate) attributes: Vec<Attribute>,
    pub(crate) any_attribute: Option<Wildcard>,
    pub(crate) content: Content,
}

impl Complex {
    /// Returns whether the type has or admits attributes.
    pub(crate) fn has_attributes(&self) -> bool {
        !self.attributes.is_empty() || self.any_attribute.is_some()
    }
}

/// A declared attribute.
#[derive(Clone, Debug)]
pub(crate) struct Attribute {
    pub(crate) name: NameIx,
    /// The key in JSON, with its `@`.
    pub(crate) key: Text,
    pub(crate) simple: SimpleIx,
    pub(crate) required: bool,
    pub(crate) fixed: Option<Text>,
    /// Whether the attribute is allowed only because a wildcard admits it.
    pub(crate) by_wildcard: bool,
}

/// The content of a complex type.
#[derive(Clone, Debug)]
pub(crate) enum Content {
    Empty,
    Simple(SimpleIx),
    Elements(Elements),
}

/// Element content.
#[derive(Clone, Debug)]
pub(crate) struct Elements {
    /// Every allowed element, including the elements that wildcards admit.
    pub(crate) children: Vec<Child>,
    /// Indexes of `children`, sorted by name.
    pub(crate) by_name: Vec<(NameIx, u16)>,
    /// Indexes of `children`, sorted by key.
    pub(crate) by_key: Vec<u16>,
    /// Children that every valid document has.
    pub(crate) required: Vec<u16>,
    pub(crate) wildcards: Vec<Wildcard>,
    pub(crate) order: Order,
    /// Children whose presence depends on other children.
    pub(crate) ties: Vec<Tie>,
}

/// A child that other children depend on, or that depends on them.
#[derive(Clone, Debug)]
pub(crate) struct Tie {
    /// Index of the child.
    pub(crate) child: u16,
    /// The optional groups that contain the child, outermost first. Empty if the child can be in several places.
    pub(crate) groups: Vec<u16>,
    /// Whether the child is one of several alternatives, of which one is always present.
    pub(crate) alternative: bool,
}

/// The slot of elements that only a wildcard admits. All other slots are indexes of children.
pub(crate) const ANY: u16 = u16::MAX;

/// An element that a content model allows.
#[derive(Clone, Debug)]
pub(crate) struct Child {
    pub(crate) key: Text,
    pub(crate) element: Element,
    /// Whether the element can occur more than once. Its JSON form is then an array.
    pub(crate) repeated: bool,
    /// The position in the program of [`Order::Names`], if that program is plain.
    pub(crate) position: u16,
}

/// An element declaration.
#[derive(Clone, Debug)]
pub(crate) struct Element {
    pub(crate) name: NameIx,
    pub(crate) type_ix: TypeIx,
    pub(crate) nillable: bool,
    /// The value of an empty element: its default or fixed value.
    pub(crate) default: Option<Text>,
}

/// The way in which JSON preserves the order of child elements.
#[derive(Clone, Debug)]
pub(crate) enum Order {
    /// The order follows from the names.
    Names {
        /// The instructions for writing the children.
        program: Vec<Emit>,
        /// Whether a document can have the children in any order (`xs:all`).
        any: bool,
        /// Whether the program is a list of whole slots.
        plain: bool,
        /// The position of [`ANY`] in a plain program.
        any_position: u16,
    },
    /// The order is kept in `#seq`.
    Sequence,
    /// The order is kept in `#mixed`.
    Mixed,
}

/// An instruction for writing children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Emit {
    /// All remaining values of a slot.
    All(u16),
    /// The next values of a slot, up to a count.
    Take(u16, u32),
    /// A group that repeats while one of its slots has values left.
    Loop(Vec<(u16, u32)>),
}

/// `xs:any` or `xs:anyAttribute`.
#[derive(Clone, Debug)]
pub(crate) struct Wildcard {
    pub(crate) namespaces: Namespaces,
    /// Whether an undeclared element or attribute is refused.
    pub(crate) strict: bool,
    /// Whether declarations are ignored.
    pub(crate) skip: bool,
}

/// A namespace constraint by URIs. The empty URI is no namespace.
#[derive(Clone, Debug)]
pub(crate) enum Namespaces {
    Any,
    Not(Vec<Text>),
    Only(Vec<Text>),
}

impl Namespaces {
    pub(crate) fn admits(&self, uri: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Not(list) => !list.iter().any(|one| one == uri),
            Self::Only(list) => list.iter().any(|one| one == uri),
        }
    }
}
