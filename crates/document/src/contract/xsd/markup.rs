//! The tags of an XSD or a WSDL, with their positions.
//!
//! The reader of messages is too strict for these files: schemas of the W3C have an internal DTD subset.

use std::borrow::Cow;
use std::ops::Range;

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::contract::plan::XML;
use crate::format::xml::ExpandedName;
use crate::message::Text;

/// An element of a file.
pub(super) struct Tag {
    pub(super) name: ExpandedName,
    /// The prefix with its colon, or empty.
    pub(super) prefix: Text,
    pub(super) parent: Option<usize>,
    /// The index of the first tag after this element.
    after: usize,
    /// The start tag.
    pub(super) start: Range<usize>,
    /// The offset after the end tag.
    pub(super) end: usize,
    attributes: Vec<Attribute>,
}

/// An attribute or a namespace declaration.
pub(super) struct Attribute {
    name: Text,
    pub(super) value: Text,
    /// The name, the value and its quotes.
    pub(super) span: Range<usize>,
    pub(super) value_span: Range<usize>,
}

impl Tag {
    pub(super) fn is(&self, namespace: &str, local: &str) -> bool {
        self.name.local == local && self.name.namespace == namespace
    }

    pub(super) fn attribute(&self, name: &str) -> Option<&Attribute> {
        self.attributes.iter().find(|attribute| attribute.name == name)
    }

    pub(super) fn value(&self, name: &str) -> Option<Text> {
        self.attribute(name).map(|attribute| attribute.value.clone())
    }

    /// Returns the offset after the name in the start tag.
    pub(super) fn name_end(&self) -> usize {
        self.start.start + 1 + self.prefix.len() + self.name.local.len()
    }

    /// Returns the namespace declarations. The default namespace has an empty prefix.
    fn bindings(&self) -> impl Iterator<Item = (&str, &Text)> {
        self.attributes.iter().filter_map(|Attribute { name, value, .. }| {
            match name.as_str().strip_prefix("xmlns")? {
                "" => Some(("", value)),
                prefixed => Some((prefixed.strip_prefix(':')?, value)),
            }
        })
    }
}

/// The elements of a file in document order, up to its first syntax error.
pub(super) struct Markup {
    tags: Vec<Tag>,
    /// The XML declaration.
    pub(super) declaration: Option<Range<usize>>,
    /// The offset and the description of the syntax error.
    pub(super) error: Option<(usize, String)>,
}

impl Markup {
    /// The deepest nesting that is read. Each level adds to the cost of resolving a prefix.
    const DEEPEST: usize = 512;

    pub(super) fn read(text: &str) -> Self {
        let mut markup = Self { tags: Vec::new(), declaration: None, error: None };
        let mut reader = Reader::from_str(text);
        let offset = |position: u64| usize::try_from(position).unwrap_or(usize::MAX);
        let mut open: Vec<usize> = Vec::new();
        markup.error = loop {
            let start = offset(reader.buffer_position());
            let event = reader.read_event();
            let span = start..offset(reader.buffer_position());
            match &event {
                Ok(Event::Start(tag) | Event::Empty(tag)) => {
                    if open.len() >= Self::DEEPEST {
                        break Some((start, format!("elements are nested deeper than {} levels", Self::DEEPEST)));
                    }
                    if let Err(reason) = markup.open(text, tag, span.clone(), open.last().copied()) {
                        break Some((start, reason));
                    }
                    open.push(markup.tags.len() - 1);
                }
                Ok(Event::Decl(_)) => markup.declaration = Some(span.clone()),
                Ok(Event::Eof) => break open.last().map(|_| (start, "the file ends inside an element".to_owned())),
                Err(error) => break Some((offset(reader.error_position()), error.to_string())),
                Ok(_) => {}
            }
            if matches!(event, Ok(Event::Empty(_) | Event::End(_))) {
                let after = markup.tags.len();
                if let Some(tag) = open.pop().and_then(|at| markup.tags.get_mut(at)) {
                    (tag.after, tag.end) = (after, span.end);
                }
            }
        };
        markup
    }

    fn open(
        &mut self,
        text: &str,
        tag: &BytesStart<'_>,
        start: Range<usize>,
        parent: Option<usize>,
    ) -> Result<(), String> {
        // The reader borrows names and values from the text, so their addresses tell their positions.
        let position = |part: &[u8]| part.as_ptr().addr().wrapping_sub(text.as_ptr().addr());
        let mut attributes = Vec::new();
        for attribute in tag.attributes() {
            let attribute = attribute.map_err(|error| error.to_string())?;
            let value_span = position(&attribute.value)..position(&attribute.value) + attribute.value.len();
            let value = attribute.normalized_value(XmlVersion::default());
            let value = value.unwrap_or_else(|_| Cow::Borrowed(text.get(value_span.clone()).unwrap_or_default()));
            attributes.push(Attribute {
                name: String::from_utf8_lossy(attribute.key.as_ref()).as_ref().into(),
                value: value.trim().into(),
                span: position(attribute.key.as_ref())..value_span.end + 1,
                value_span,
            });
        }
        let written = String::from_utf8_lossy(tag.name().into_inner());
        let (prefix, local) = written.split_at(written.find(':').map_or(0, |colon| colon + 1));
        let name = ExpandedName { namespace: Text::new(), local: local.into() };
        let (after, end) = (usize::MAX, text.len());
        self.tags.push(Tag { name, prefix: prefix.into(), parent, after, start, end, attributes });
        let name = self.resolve(self.tags.len() - 1, &written);
        if let (Some(tag), Some(name)) = (self.tags.last_mut(), name) {
            tag.name = name;
        }
        Ok(())
    }

    pub(super) fn get(&self, at: usize) -> Option<&Tag> {
        self.tags.get(at)
    }

    /// Returns an element and all elements in it, with their indexes.
    pub(super) fn within(&self, at: usize) -> impl Iterator<Item = (usize, &Tag)> {
        let after = self.get(at).map_or(0, |tag| tag.after);
        self.tags.iter().enumerate().take(after).skip(at)
    }

    /// Returns the children of an element, with their indexes.
    pub(super) fn children(&self, parent: usize) -> impl Iterator<Item = (usize, &Tag)> {
        let child = move |at: usize| Some((at, self.get(at).filter(|tag| tag.parent == Some(parent))?));
        std::iter::successors(child(parent + 1), move |(_, tag)| child(tag.after))
    }

    /// Returns the namespace declarations in scope of an element, the innermost first.
    fn scope(&self, at: usize) -> impl Iterator<Item = (&str, &Text)> {
        std::iter::successors(self.get(at), |tag| self.get(tag.parent?)).flat_map(Tag::bindings)
    }

    /// Returns the namespace declarations that an element inherits.
    pub(super) fn inherited(&self, at: usize) -> Vec<(&str, &Text)> {
        let own = self.get(at).map_or(0, |tag| tag.bindings().count());
        let mut seen = std::collections::HashSet::new();
        self.scope(at).filter(|(prefix, _)| seen.insert(*prefix)).skip(own).collect()
    }

    /// Resolves a qualified name in the scope of an element.
    pub(super) fn resolve(&self, at: usize, name: &str) -> Option<ExpandedName> {
        let (prefix, local) = name.split_once(':').unwrap_or(("", name));
        let namespace = match self.scope(at).find(|(known, _)| *known == prefix) {
            Some((_, uri)) => uri.clone(),
            None if prefix == "xml" => Text::borrowed(XML),
            None => prefix.is_empty().then(Text::new)?,
        };
        Some(ExpandedName { namespace, local: local.into() })
    }

    /// Resolves the qualified name in an attribute of an element.
    pub(super) fn name_in(&self, at: usize, attribute: &str) -> Option<ExpandedName> {
        self.resolve(at, &self.get(at)?.attribute(attribute)?.value)
    }
}
