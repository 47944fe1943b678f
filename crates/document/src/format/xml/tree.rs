//! An XML document with resolved namespaces, stored as a flat list of nodes in document order.
//!
//! The nodes can be processed in a loop without recursion. To skip an element, continue at its `end`.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::ops::Range;
use std::sync::Arc;

use crate::message::Text;

use super::names::{Names, Written};

/// The number of different names for which a tree has room at first.
const USUAL_NAMES: usize = 32;

/// The index of an expanded name in its tree.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NameId(pub u32);

/// The id of a prefix in its tree. The default is no prefix.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PrefixId(pub(super) Option<NonZeroU32>);

/// A name with its namespace (Namespaces in XML 1.0). An empty URI means no namespace.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ExpandedName {
    /// The namespace's URI, or empty.
    pub namespace: Text,
    /// The local part.
    pub local: Text,
}

/// A node of a document.
#[derive(Clone, Debug)]
pub enum Node {
    /// The start of an element. Its content follows, up to the matching [`Node::End`].
    Start(Element),
    /// Character data. CDATA and references are resolved, and adjacent pieces are joined.
    Text {
        /// The characters.
        text: Text,
        /// Whether the text is known to need no escaping.
        plain: bool,
        /// The byte offset in the decoded body.
        offset: u32,
    },
    /// A processing instruction inside the root element. It is kept so that conversion can refuse it.
    Instruction {
        /// The target.
        target: Text,
        /// The byte offset in the decoded body.
        offset: u32,
    },
    /// The end of an element.
    End,
}

/// The start of an element.
#[derive(Clone, Debug)]
pub struct Element {
    /// The expanded name.
    pub name: NameId,
    /// The prefix as written, for [`Tree::prefix`].
    pub prefix: PrefixId,
    /// The attributes without `xmlns…`: a range for [`Tree::attributes`].
    pub attributes: Range<u32>,
    /// The namespace declarations: a range for [`Tree::bindings`].
    pub bindings: Range<u32>,
    /// The index of the matching [`Node::End`].
    pub end: u32,
    /// The byte offset of the `<` in the decoded body.
    pub offset: u32,
}

/// An attribute.
#[derive(Clone, Debug)]
pub struct Attribute {
    /// The expanded name. An attribute without a prefix has no namespace.
    pub name: NameId,
    /// The prefix as written, for [`Tree::prefix`].
    pub prefix: PrefixId,
    /// The value after normalization (XML 1.0 section 3.3.3, CDATA).
    pub value: Text,
}

/// A namespace declaration: `xmlns:prefix="uri"`, or `xmlns="uri"` with an empty prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    /// The prefix, or empty for the default namespace.
    pub prefix: Text,
    /// The URI. An empty URI removes the default namespace.
    pub uri: Text,
}

/// A complete document. The reader and the conversion build it in document order.
#[derive(Clone, Debug, Default)]
pub struct Tree {
    /// The common names and prefixes, whose ids precede those of the tree.
    common: Option<Arc<Names>>,
    names: Vec<ExpandedName>,
    ids: HashMap<ExpandedName, NameId, foldhash::fast::RandomState>,
    prefixes: Vec<Text>,
    nodes: Vec<Node>,
    attributes: Vec<Attribute>,
    bindings: Vec<Binding>,
    /// The index of the first attribute of the next element. `next_binding` is the same for namespace declarations.
    next_attribute: u32,
    next_binding: u32,
    open: Vec<u32>,
}

pub(super) fn index(len: usize) -> u32 {
    u32::try_from(len).unwrap_or(u32::MAX)
}

fn range(range: &Range<u32>) -> Range<usize> {
    range.start as usize..range.end as usize
}

impl Tree {
    /// Creates an empty tree with capacity for a number of nodes.
    pub fn with_capacity(nodes: usize) -> Self {
        Self {
            nodes: Vec::with_capacity(nodes),
            attributes: Vec::with_capacity(nodes / 8),
            open: Vec::with_capacity(16),
            ..Self::default()
        }
    }

    /// Creates an empty tree that uses a table of common names. The ids of the table are valid in the tree.
    pub fn of_names(names: Arc<Names>, nodes: usize) -> Self {
        Self { common: Some(names), ..Self::with_capacity(nodes) }
    }

    /// Returns whether the tree uses this table of common names.
    pub fn is_of(&self, names: &Arc<Names>) -> bool {
        self.common.as_ref().is_some_and(|own| Arc::ptr_eq(own, names))
    }

    /// Returns the nodes. The first [`Node::Start`] is the root element.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns an expanded name.
    pub fn name(&self, id: NameId) -> &ExpandedName {
        static NONE: ExpandedName = ExpandedName { namespace: Text::borrowed(""), local: Text::borrowed("") };
        let at = id.0 as usize;
        let found = match &self.common {
            Some(common) => common.name(id).or_else(|| self.names.get(at.checked_sub(common.len())?)),
            None => self.names.get(at),
        };
        found.unwrap_or(&NONE)
    }

    /// Returns a prefix, which may be empty.
    pub fn prefix(&self, id: PrefixId) -> &str {
        let Some(at) = id.0.map(|id| id.get() as usize - 1) else { return "" };
        let common = self.common.as_ref().map_or(&[][..], |common| common.prefixes());
        let found = common.get(at).or_else(|| self.prefixes.get(at.checked_sub(common.len())?));
        found.map_or("", Text::as_str)
    }

    /// Returns the tags of a common name, if it has its usual prefix.
    pub(super) fn written(&self, name: NameId, prefix: PrefixId) -> Option<Written<'_>> {
        self.common.as_deref()?.written(name, prefix)
    }

    /// Returns all expanded names, ordered by id. Common names are included even if the tree does not use them.
    pub fn names(&self) -> impl Iterator<Item = &ExpandedName> {
        self.common.iter().flat_map(|common| common.iter()).chain(&self.names)
    }

    /// Returns the attributes of an element in document order.
    pub fn attributes(&self, element: &Element) -> &[Attribute] {
        self.attributes.get(range(&element.attributes)).unwrap_or_default()
    }

    /// Returns the number of attributes in the document.
    pub fn attribute_count(&self) -> usize {
        self.attributes.len()
    }

    /// Returns the namespace declarations of an element.
    pub fn bindings(&self, element: &Element) -> &[Binding] {
        self.bindings.get(range(&element.bindings)).unwrap_or_default()
    }

    /// Returns the id of an expanded name, and adds the name if it is new.
    pub fn intern(&mut self, namespace: &Text, local: &Text) -> NameId {
        let name = ExpandedName { namespace: namespace.clone(), local: local.clone() };
        let mut before = 0;
        if let Some(common) = &self.common {
            if let Some(id) = common.id(&name) {
                return id;
            }
            before = common.len();
        }
        if self.names.is_empty() {
            self.names.reserve(USUAL_NAMES);
            self.ids.reserve(USUAL_NAMES);
        }
        *self.ids.entry(name).or_insert_with_key(|name| {
            self.names.push(name.clone());
            NameId(index(before + self.names.len() - 1))
        })
    }

    /// Adds a prefix and returns its id. A prefix can have several ids. The empty prefix has none.
    pub fn add_prefix(&mut self, prefix: Text) -> PrefixId {
        if prefix.is_empty() {
            return PrefixId::default();
        }
        self.prefixes.push(prefix);
        let before = self.common.as_ref().map_or(0, |common| common.prefixes().len());
        PrefixId(NonZeroU32::new(index(before + self.prefixes.len())))
    }

    /// Adds an attribute to the next element.
    pub fn attribute(&mut self, attribute: Attribute) {
        self.attributes.push(attribute);
    }

    /// Adds a namespace declaration to the next element.
    pub fn binding(&mut self, binding: Binding) {
        self.bindings.push(binding);
    }

    /// Returns the attributes of the next element.
    pub fn next_attributes(&self) -> &[Attribute] {
        self.attributes.get(self.next_attribute as usize..).unwrap_or_default()
    }

    /// Returns the namespace declarations of the next element.
    pub fn next_bindings(&self) -> &[Binding] {
        self.bindings.get(self.next_binding as usize..).unwrap_or_default()
    }

    /// Removes and returns the attributes of the next element.
    pub fn take_attributes(&mut self) -> Vec<Attribute> {
        self.attributes.split_off(self.attributes.len().min(self.next_attribute as usize))
    }

    /// Removes the attributes and namespace declarations of the next element.
    pub fn forget_next(&mut self) {
        self.attributes.truncate(self.next_attribute as usize);
        self.bindings.truncate(self.next_binding as usize);
    }

    /// Opens an element.
    pub fn start(&mut self, name: NameId, prefix: PrefixId, offset: u32) {
        let element = self.element(name, prefix, offset);
        self.open.push(index(self.nodes.len()));
        self.nodes.push(Node::Start(element));
    }

    /// Adds an element that contains only text, or nothing. For `plain`, see [`Node::Text`].
    #[inline]
    pub fn leaf(&mut self, name: NameId, prefix: PrefixId, text: Text, plain: bool) {
        let mut element = self.element(name, prefix, 0);
        self.nodes.reserve(3);
        if text.is_empty() {
            element.end = index(self.nodes.len() + 1);
            self.nodes.push(Node::Start(element));
        } else {
            element.end = index(self.nodes.len() + 2);
            self.nodes.push(Node::Start(element));
            self.nodes.push(Node::Text { text, plain, offset: 0 });
        }
        self.nodes.push(Node::End);
    }

    fn element(&mut self, name: NameId, prefix: PrefixId, offset: u32) -> Element {
        let attributes = self.next_attribute..index(self.attributes.len());
        let bindings = self.next_binding..index(self.bindings.len());
        (self.next_attribute, self.next_binding) = (attributes.end, bindings.end);
        Element { name, prefix, attributes, bindings, end: 0, offset }
    }

    /// Adds namespace declarations to the root element. Some writers know only at the end of the document which
    /// declarations are needed.
    pub fn bind_root(&mut self, bindings: impl IntoIterator<Item = Binding>) {
        let root = self.nodes.iter_mut().find_map(|node| match node {
            Node::Start(element) => Some(element),
            _ => None,
        });
        let Some(root) = root else { return };
        let own = self.bindings.get(range(&root.bindings)).map(<[Binding]>::to_vec).unwrap_or_default();
        let first = index(self.bindings.len());
        self.bindings.extend(own.into_iter().chain(bindings));
        self.next_binding = index(self.bindings.len());
        root.bindings = first..self.next_binding;
    }

    /// Closes the innermost open element.
    pub fn end(&mut self) {
        let end = index(self.nodes.len());
        self.nodes.push(Node::End);
        if let Some(start) = self.open.pop()
            && let Some(Node::Start(element)) = self.nodes.get_mut(start as usize)
        {
            element.end = end;
        }
    }

    /// Adds character data. It is joined to text that is directly before it.
    pub fn text(&mut self, text: Text, offset: u32) {
        match self.nodes.last_mut() {
            Some(Node::Text { text: before, plain, .. }) => {
                before.push_str(&text);
                *plain = false;
            }
            _ => self.nodes.push(Node::Text { text, plain: false, offset }),
        }
    }

    /// Adds a processing instruction.
    pub fn instruction(&mut self, target: Text, offset: u32) {
        self.nodes.push(Node::Instruction { target, offset });
    }

    /// Returns the number of open elements.
    pub fn depth(&self) -> usize {
        self.open.len()
    }
}
