//! Parts of a well-formed document, as they are written.

use std::ops::Range;

use quick_xml::Reader;
use quick_xml::events::Event;

use super::writer::push_value;
use super::{Element, Node, Tree};

/// Returns the range of the element that starts at an offset.
pub(crate) fn element_span(text: &str, start: usize) -> Option<Range<usize>> {
    let mut reader = Reader::from_str(text.get(start..)?);
    if let Event::Start(tag) = reader.read_event().ok()? {
        reader.read_to_end(tag.name()).ok()?;
    }
    Some(start..start + usize::try_from(reader.buffer_position()).ok()?)
}

/// Returns the root element of a document, without the prolog and the comments around it.
pub fn root_text(text: &str) -> Option<&str> {
    let mut reader = Reader::from_str(text);
    loop {
        let start = usize::try_from(reader.buffer_position()).ok()?;
        match reader.read_event().ok()? {
            Event::Start(_) | Event::Empty(_) => return text.get(element_span(text, start)?),
            Event::Eof => return None,
            _ => {}
        }
    }
}

/// An element of a document, with the elements around it.
#[derive(Clone, Copy)]
pub(crate) struct Excerpt<'t> {
    pub(crate) tree: &'t Tree,
    pub(crate) element: &'t Element,
    at: usize,
    parent: Option<&'t Excerpt<'t>>,
}

impl<'t> Excerpt<'t> {
    pub(crate) fn root(tree: &'t Tree) -> Option<Self> {
        let Node::Start(element) = tree.nodes().first()? else { return None };
        Some(Self { tree, element, at: 0, parent: None })
    }

    pub(crate) fn namespace(&self) -> &'t str {
        &self.tree.name(self.element.name).namespace
    }

    pub(crate) fn local(&self) -> &'t str {
        &self.tree.name(self.element.name).local
    }

    pub(crate) fn attribute(&self, namespace: &str, local: &str) -> Option<&'t str> {
        let mut attributes = self.tree.attributes(self.element).iter();
        let found = attributes
            .find(|one| self.tree.name(one.name).local == local && self.tree.name(one.name).namespace == namespace);
        found.map(|attribute| attribute.value.as_str())
    }

    /// Returns the nodes directly in the element, with their indexes.
    fn nodes(&self) -> impl Iterator<Item = (usize, &'t Node)> + use<'t> {
        let tree = self.tree;
        let node = move |at: usize| Some((at, tree.nodes().get(at).filter(|node| !matches!(node, Node::End))?));
        std::iter::successors(node(self.at + 1), move |(at, last)| match last {
            Node::Start(element) => node(element.end as usize + 1),
            _ => node(at + 1),
        })
    }

    pub(crate) fn children(&self) -> impl Iterator<Item = Excerpt<'_>> {
        self.nodes().filter_map(|(at, node)| match node {
            Node::Start(element) => Some(Excerpt { tree: self.tree, element, at, parent: Some(self) }),
            _ => None,
        })
    }

    /// Returns the first child with a local name.
    pub(crate) fn child(&self, local: &str) -> Option<Excerpt<'_>> {
        self.children().find(|child| child.local() == local)
    }

    /// Returns whether the element directly contains text other than white space.
    pub(crate) fn has_text(&self) -> bool {
        self.nodes().any(|(_, node)| matches!(node, Node::Text { text, .. } if !text.trim_ascii().is_empty()))
    }

    /// Returns all text in the element, without white space at its ends.
    pub(crate) fn content(&self) -> String {
        let nodes = self.tree.nodes().get(self.at..self.element.end as usize).unwrap_or_default();
        let texts =
            nodes.iter().filter_map(|node| if let Node::Text { text, .. } = node { Some(text.as_str()) } else { None });
        texts.collect::<String>().trim().to_owned()
    }

    /// Cuts the element out of the text of its document. It declares the namespaces that it has inherited.
    pub(crate) fn cut(&self, text: &str) -> String {
        let written =
            element_span(text, self.element.offset as usize).and_then(|span| text.get(span)).unwrap_or_default();
        let (name, rest) = written.split_at(written.find([' ', '\t', '\r', '\n', '/', '>']).unwrap_or(0));
        let mut document = String::with_capacity(written.len() + 64);
        document.push_str(name);
        let own = self.tree.bindings(self.element).iter().map(|binding| binding.prefix.as_str());
        let mut declared: std::collections::HashSet<&str> = own.collect();
        for outer in std::iter::successors(self.parent, |outer| outer.parent) {
            for binding in self.tree.bindings(outer.element).iter().filter(|one| declared.insert(&one.prefix)) {
                document.extend([if binding.prefix.is_empty() { " xmlns" } else { " xmlns:" }, &binding.prefix, "=\""]);
                push_value(&binding.uri, &mut document);
                document.push('"');
            }
        }
        document + rest
    }
}
