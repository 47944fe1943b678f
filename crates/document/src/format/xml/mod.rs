//! XML 1.0 with namespaces: a strict reader, a flat document tree, a writer, and the canonical form.

mod canonical;
mod chars;
mod content;
mod cursor;
mod declaration;
mod decode;
mod doctype;
mod excerpt;
mod names;
mod path;
mod reader;
mod recent;
mod scope;
mod tree;
mod writer;

#[cfg(test)]
mod tests;

pub use canonical::{canonical, canonical_at};
pub use chars::{Look, is_char, is_ncname, look, not_char};
pub(super) use decode::decode;
pub use excerpt::root_text;
pub(crate) use excerpt::{Excerpt, element_span};
pub use names::Names;
pub use path::path;
pub use reader::{read, read_text};
pub use scope::XML_NAMESPACE;
pub use tree::{Attribute, Binding, Element, ExpandedName, NameId, Node, PrefixId, Tree};
pub(crate) use writer::push_value;
pub use writer::{escaped, pretty, write};

/// Returns the line and column of an offset in the text that [`read_text`] has read. Both start at 1.
pub fn locate(text: &str, offset: u32) -> (u32, u32) {
    super::line_column(text.as_bytes(), offset as usize)
}
