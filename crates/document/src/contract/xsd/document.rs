//! The schemas of a contract as documents of their own, with complete imports and namespace declarations.
//!
//! A document has the same lines as its file, and each of its positions maps to one in the file.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::contract::plan::XS;
use crate::format::xml::push_value;
use crate::message::Text;

use super::built_in;
use super::closure::{Closure, File};
use super::survey::Unit;
use super::wsdl::Service;

/// A change of a file's text.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    pub(super) span: Range<usize>,
    pub(super) text: String,
}

impl Edit {
    pub(super) fn insert(at: usize, text: String) -> Self {
        Self { span: at..at, text }
    }
}

/// Writes an attribute with a space before it. An empty value writes nothing.
pub(super) fn attribute(name: &str, value: &str) -> String {
    let mut out = String::new();
    if !value.is_empty() {
        out = format!(" {name}=\"");
        push_value(value, &mut out);
        out.push('"');
    }
    out
}

/// Writes a namespace declaration like an attribute.
pub(super) fn declaration(prefix: &str, uri: &str) -> String {
    attribute(&if prefix.is_empty() { "xmlns".to_owned() } else { format!("xmlns:{prefix}") }, uri)
}

/// A schema document for the clients of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Published {
    /// The name, which is the same in every contract that has this document. It is the path of an XSD.
    pub name: String,
    /// The target namespace, or empty.
    pub namespace: String,
    /// The XSD, without an XML declaration.
    pub text: String,
    /// Whether a description must import it. Other documents refer to the rest.
    pub is_direct: bool,
}

/// A schema document.
pub(super) struct Document<'c> {
    /// `None` for a built-in schema.
    pub(super) file: Option<File<'c>>,
    pub(super) namespace: Text,
    pub(super) text: String,
    /// Whether the engine gets it directly, and not through a `schemaLocation`.
    pub(super) is_direct: bool,
    pieces: Vec<Piece>,
    /// The offset in the file up to which the lines have been written.
    reached: usize,
}

/// A part of a document's text.
struct Piece {
    start: usize,
    /// The offset in the file.
    origin: usize,
    is_copy: bool,
}

impl<'c> Document<'c> {
    pub(super) fn new(file: Option<File<'c>>, namespace: Text) -> Self {
        Self { file, namespace, text: String::new(), is_direct: true, pieces: Vec::new(), reached: 0 }
    }

    /// Adds text that stands for an offset of the file.
    pub(super) fn add(&mut self, origin: usize, text: &str) {
        let skipped = self.file.and_then(|file| file.source.text.get(self.reached..origin)).unwrap_or_default();
        self.text.extend(skipped.matches('\n'));
        self.reached = self.reached.max(origin);
        self.pieces.push(Piece { start: self.text.len(), origin, is_copy: false });
        self.text.push_str(text);
    }

    fn copy(&mut self, span: Range<usize>) {
        self.add(span.start, "");
        self.pieces.push(Piece { start: self.text.len(), origin: span.start, is_copy: true });
        self.text.push_str(self.file.and_then(|file| file.source.text.get(span.clone())).unwrap_or_default());
        self.reached = span.end;
    }

    /// Returns the offset in the file for an offset in the text.
    pub(super) fn origin(&self, offset: usize) -> usize {
        let piece = self.pieces.iter().rfind(|piece| piece.start <= offset);
        piece.map_or(0, |piece| piece.origin + if piece.is_copy { offset - piece.start } else { 0 })
    }
}

/// Writes all documents. `locate` returns the `schemaLocation` of a document from its index and its file.
pub(super) fn documents<'c>(
    closure: &Closure<'c>,
    service: &Service<'c>,
    locate: &dyn Fn(usize, &str) -> String,
) -> Vec<Document<'c>> {
    let mut documents: Vec<_> = closure.units().map(|(file, unit)| write(closure, file, unit, locate)).collect();
    documents.extend(service.documents());
    let used: BTreeSet<&Text> = closure.units().flat_map(|(_, unit)| unit.uses.keys()).chain(service.uses()).collect();
    for namespace in used.into_iter().filter(|namespace| !closure.has(namespace)) {
        let text = built_in::schema(namespace);
        documents.extend(text.map(|text| Document { text, ..Document::new(None, namespace.clone()) }));
    }
    documents
}

fn write<'c>(
    closure: &Closure<'c>,
    file: File<'c>,
    unit: &Unit,
    locate: &dyn Fn(usize, &str) -> String,
) -> Document<'c> {
    let mut edits = unit.edits.clone();
    if !closure.has(XS) {
        edits.extend(unit.data_sets.iter().cloned());
    }
    for link in unit.directives.iter().filter_map(|directive| directive.location.as_ref()) {
        let target = closure.linked(file, link).filter(|target| !target.survey.is_wsdl());
        let location = target.and_then(|target| {
            Some(locate(closure.units().position(|(known, _)| known.path == target.path)?, target.path))
        });
        edits.push(Edit {
            span: link.attribute.clone(),
            text: attribute("schemaLocation", &location.unwrap_or_default()),
        });
    }
    // The schemas of a WSDL often use each other without an import.
    let is_imported = |namespace: &Text| unit.directives.iter().any(|one| one.namespace.as_ref() == Some(namespace));
    let is_known = |namespace: &Text| closure.has(namespace) || built_in::has(namespace);
    for namespace in unit.uses.keys().filter(|used| file.survey.is_wsdl() && !is_imported(used) && is_known(used)) {
        edits
            .push(Edit::insert(unit.content, format!("<{}import{}/>", unit.prefix, attribute("namespace", namespace))));
    }
    edits.sort_by_key(|edit| (edit.span.start, edit.span.end));
    let mut document =
        Document { is_direct: closure.direct.contains(file.path), ..Document::new(Some(file), unit.namespace.clone()) };
    let mut copied = unit.span.start;
    for Edit { span, text } in edits {
        if span.start >= copied {
            document.copy(copied..span.start);
            document.add(span.start, &text);
            copied = span.end;
        }
    }
    document.copy(copied..unit.span.end);
    document
}
