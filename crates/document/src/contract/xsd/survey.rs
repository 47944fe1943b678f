//! The facts about an XSD or a WSDL that decide how it is loaded: its schemas, and what they need from other files.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::contract::plan::XS;
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::message::Text;

use super::document::{Edit, declaration};
use super::markup::{Markup, Tag};
use super::wsdl::{Definitions, WSDL};

/// The namespace of WSDL 2.0.
const WSDL_2: &str = "http://www.w3.org/ns/wsdl";
/// The attributes that name other components.
const NAMING: [&str; 6] = ["base", "itemType", "memberTypes", "ref", "substitutionGroup", "type"];

/// Returns whether the root element of a text is that of a WSDL or an XSD.
pub(crate) fn is_schema(text: &str) -> bool {
    Markup::read(text).get(0).is_some_and(|root| root.is(WSDL, "definitions") || root.is(XS, "schema"))
}

/// The facts about a file.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    /// The only schema of an XSD, or the schemas in a WSDL.
    pub(super) units: Vec<Unit>,
    /// Set for a WSDL.
    pub(super) definitions: Option<Definitions>,
    /// The reason why a WSDL cannot be read. The engine reports the mistakes in an XSD.
    pub(super) error: Option<Diagnostic>,
}

/// An element `xs:schema`.
#[derive(Debug, Default)]
pub(super) struct Unit {
    pub(super) namespace: Text,
    /// The text of the schema in the file.
    pub(super) span: Range<usize>,
    /// The offset after the start tag, where imports can be added.
    pub(super) content: usize,
    /// The prefix of XML Schema with its colon, or empty.
    pub(super) prefix: Text,
    pub(super) directives: Vec<Directive>,
    /// The names that it uses from other namespaces.
    pub(super) uses: BTreeMap<Text, BTreeSet<Text>>,
    /// The names of its global components.
    pub(super) defines: BTreeSet<Text>,
    /// The names of its global elements.
    pub(super) elements: BTreeSet<Text>,
    /// The changes that make the text a document of its own.
    pub(super) edits: Vec<Edit>,
    /// The changes that describe the content of a .NET DataSet.
    pub(super) data_sets: Vec<Edit>,
}

/// An `include`, `redefine` or `import`.
#[derive(Debug)]
pub(super) struct Directive {
    /// The namespace of an import. `None` for the other kinds.
    pub(super) namespace: Option<Text>,
    pub(super) location: Option<Link>,
}

/// An attribute with the location of a file.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) to: Text,
    pub(super) attribute: Range<usize>,
    pub(super) value: Range<usize>,
}

impl Link {
    pub(super) fn of(tag: &Tag, name: &str) -> Option<Self> {
        let found = tag.attribute(name)?;
        Some(Self { to: found.value.clone(), attribute: found.span.clone(), value: found.value_span.clone() })
    }
}

impl Survey {
    pub(crate) fn of(path: &str, file: &SourceFile) -> Self {
        let markup = Markup::read(&file.text);
        let root = markup.get(0);
        let is_wsdl = root.is_some_and(|root| root.is(WSDL, "definitions"));
        if !is_wsdl && (!path.ends_with(".wsdl") || root.is_some_and(|root| root.is(XS, "schema"))) {
            let mut unit = Unit { span: 0..file.text.len(), ..Unit::of(&markup, 0, false) };
            // The text is decoded, so the declared encoding may be wrong now.
            unit.edits.extend(markup.declaration.clone().map(|span| Edit { span, text: String::new() }));
            return Self { units: vec![unit], ..Self::default() };
        }
        let error = match (&markup.error, root) {
            (Some((at, reason)), _) => {
                Some(Diagnostic::error(codes::CONTRACT_SYNTAX, file, *at..*at, reason).hint("correct the XML here"))
            }
            _ if is_wsdl => None,
            (None, root) => {
                let is_later = root.is_some_and(|root| root.name.namespace == WSDL_2);
                let message = if is_later { "WSDL 2.0 is not supported" } else { "the file is not a WSDL" };
                let span = root.map_or(0..0, |root| root.start.start..root.name_end());
                let found = Diagnostic::error(codes::CONTRACT_UNSUPPORTED, file, span, message);
                Some(found.hint(format!("the root element of a WSDL 1.1 is `definitions`, in the namespace `{WSDL}`")))
            }
        };
        let types = markup.children(0).filter(|(_, tag)| tag.is(WSDL, "types") && error.is_none());
        let schemas = types.flat_map(|(at, _)| markup.children(at)).filter(|(_, tag)| tag.is(XS, "schema"));
        let units = schemas.map(|(at, _)| Unit::of(&markup, at, true)).collect();
        Self { units, definitions: Some(Definitions::of(&markup)), error }
    }

    pub(crate) fn is_wsdl(&self) -> bool {
        self.definitions.is_some()
    }
}

impl Unit {
    fn of(markup: &Markup, at: usize, is_inline: bool) -> Self {
        let Some(schema) = markup.get(at) else { return Self::default() };
        let inherited = markup.inherited(at).into_iter().map(|(prefix, uri)| declaration(prefix, uri));
        let mut unit = Self {
            namespace: schema.value("targetNamespace").unwrap_or_default(),
            span: schema.start.start..schema.end,
            content: schema.start.end,
            prefix: schema.prefix.clone(),
            edits: vec![Edit::insert(schema.name_end(), inherited.collect())],
            ..Self::default()
        };
        for (_, tag) in markup.children(at).filter(|(_, tag)| tag.name.namespace == XS) {
            let location = Link::of(tag, "schemaLocation");
            unit.elements.extend(tag.value("name").filter(|_| tag.name.local == "element"));
            match tag.name.local.as_str() {
                "import" => unit
                    .directives
                    .push(Directive { namespace: Some(tag.value("namespace").unwrap_or_default()), location }),
                "include" | "redefine" => unit.directives.push(Directive { namespace: None, location }),
                _ => unit.defines.extend(tag.value("name")),
            }
        }
        for (at, tag) in markup.within(at).filter(|(_, tag)| tag.name.namespace == XS) {
            let values = NAMING.iter().filter_map(|name| tag.attribute(name));
            for name in values
                .flat_map(|one| one.value.as_str().split_ascii_whitespace())
                .filter_map(|name| markup.resolve(at, name))
            {
                if name.namespace != XS && name.namespace != unit.namespace {
                    unit.uses.entry(name.namespace).or_default().insert(name.local);
                }
            }
            unit.add_dot_net(markup, (at, tag), is_inline);
        }
        unit
    }

    /// .NET describes any XML with a wildcard that it never validates. A DataSet is its schema, followed by such a
    /// wildcard.
    fn add_dot_net(&mut self, markup: &Markup, (at, tag): (usize, &Tag), is_inline: bool) {
        let is_schema =
            |at: usize| markup.name_in(at, "ref").is_some_and(|name| name.namespace == XS && name.local == "schema");
        if tag.name.local == "element" && is_schema(at) {
            let bounds =
                ["minOccurs", "maxOccurs"].iter().filter_map(|name| Some(format!(r#" {name}="{}""#, tag.value(name)?)));
            let text = format!(
                r#"<{}any namespace="{XS}" processContents="skip"{}/>"#,
                tag.prefix,
                bounds.collect::<String>()
            );
            self.data_sets.push(Edit { span: tag.start.start..tag.end, text });
        }
        let Some(parent) = tag.parent.filter(|_| tag.name.local == "any" && tag.attribute("processContents").is_none())
        else {
            return;
        };
        let mut particles = markup.children(parent).filter(|(_, sibling)| sibling.name.local != "annotation");
        match (particles.next(), particles.next()) {
            (Some((first, _)), Some((second, _))) if is_schema(first) && second == at => {
                self.data_sets.push(Edit::insert(tag.name_end(), r#" processContents="skip""#.to_owned()));
            }
            (_, None) if is_inline => {
                self.edits.push(Edit::insert(tag.name_end(), r#" processContents="lax""#.to_owned()))
            }
            _ => {}
        }
    }
}
