//! The messages and operations of a WSDL 1.1, and the elements that the style `rpc` adds to its schemas.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::contract::plan::XS;
use crate::diagnostic::{Diagnostic, codes};
use crate::format::xml::ExpandedName;
use crate::message::Text;

use super::closure::File;
use super::document::{Document, attribute, declaration};
use super::markup::{Markup, Tag};
use super::survey::Link;

/// The namespace of WSDL 1.1.
pub(super) const WSDL: &str = "http://schemas.xmlsoap.org/wsdl/";
/// The namespaces of the bindings for SOAP 1.1 and 1.2.
const SOAP: [&str; 2] = ["http://schemas.xmlsoap.org/wsdl/soap/", "http://schemas.xmlsoap.org/wsdl/soap12/"];
/// The messages of an operation, and the ends of the names of their elements in the style `rpc`.
const DIRECTIONS: [(&str, &str); 2] = [("input", ""), ("output", "Response")];

pub(crate) const ENCODED_HINT: &str =
    "no XSD describes the messages of rpc/encoded; ask the vendor for a WSDL with `use=\"literal\"`";

/// The content of one WSDL file, apart from its schemas.
#[derive(Debug, Default)]
pub(super) struct Definitions {
    pub(super) imports: Vec<Link>,
    messages: BTreeMap<ExpandedName, Message>,
    /// The input and output messages, by port type and operation.
    operations: BTreeMap<(ExpandedName, Text), [Option<ExpandedName>; 2]>,
    bodies: Vec<Body>,
}

#[derive(Debug)]
struct Message {
    offset: usize,
    parts: Vec<Part>,
}

#[derive(Debug)]
struct Part {
    name: Text,
    offset: usize,
    /// The element or the type.
    of: ExpandedName,
    is_element: bool,
}

/// The SOAP binding of a message.
#[derive(Debug)]
struct Body {
    port_type: ExpandedName,
    operation: Text,
    /// The index in [`DIRECTIONS`].
    direction: usize,
    /// The namespace of the element around the parts, in the style `rpc`.
    wrapper: Option<Text>,
    /// The names of the parts in the body, unless all are.
    parts: Option<Text>,
    /// The position of `use="encoded"`.
    encoded: Option<Range<usize>>,
}

impl Definitions {
    pub(super) fn of(markup: &Markup) -> Self {
        let namespace = markup.get(0).and_then(|root| root.value("targetNamespace")).unwrap_or_default();
        let name =
            |tag: &Tag| ExpandedName { namespace: namespace.clone(), local: tag.value("name").unwrap_or_default() };
        let named = |at: usize, local: &'static str| markup.children(at).filter(move |(_, tag)| tag.is(WSDL, local));
        let mut found = Self {
            imports: named(0, "import").filter_map(|(_, tag)| Link::of(tag, "location")).collect(),
            ..Self::default()
        };
        for (at, message) in named(0, "message") {
            let part = |(at, tag): (usize, &Tag)| {
                let element = markup.name_in(at, "element");
                let (name, offset, is_element) = (tag.value("name")?, tag.start.start, element.is_some());
                Some(Part { name, offset, of: element.or_else(|| markup.name_in(at, "type"))?, is_element })
            };
            let parts = named(at, "part").filter_map(part).collect();
            found.messages.insert(name(message), Message { offset: message.start.start, parts });
        }
        for (at, port_type) in named(0, "portType") {
            for (at, operation) in named(at, "operation") {
                let messages = DIRECTIONS.map(|(local, _)| markup.name_in(named(at, local).next()?.0, "message"));
                found.operations.entry((name(port_type), name(operation).local)).or_insert(messages);
            }
        }
        let soap = |at: usize, local: &str| {
            markup.children(at).map(|(_, tag)| tag).find(|tag| SOAP.iter().any(|soap| tag.is(soap, local)))
        };
        for (binding, _) in named(0, "binding") {
            let Some(port_type) = markup.name_in(binding, "type") else { continue };
            for (at, operation) in named(binding, "operation") {
                let style =
                    [soap(at, "operation"), soap(binding, "binding")].into_iter().find_map(|tag| tag?.value("style"));
                for (direction, (local, _)) in DIRECTIONS.into_iter().enumerate() {
                    let Some(body) = named(at, local).next().and_then(|(at, _)| soap(at, "body")) else { continue };
                    found.bodies.push(Body {
                        port_type: port_type.clone(),
                        operation: name(operation).local,
                        direction,
                        wrapper: (style.as_deref() == Some("rpc"))
                            .then(|| body.value("namespace").unwrap_or(namespace.clone())),
                        parts: body.value("parts"),
                        encoded: body.attribute("use").filter(|one| one.value == "encoded").map(|one| one.span.clone()),
                    });
                }
            }
        }
        found
    }
}

/// An operation of a service.
#[derive(Debug, Default)]
pub(crate) struct Operation {
    /// The elements in the bodies of its request and its response.
    pub(crate) elements: Vec<ExpandedName>,
    pub(crate) is_encoded: bool,
}

/// The operations of a WSDL and of the WSDLs that it imports.
#[derive(Default)]
pub(super) struct Service<'c> {
    pub(super) operations: BTreeMap<Text, Operation>,
    /// The elements of all messages, including headers and faults.
    pub(super) elements: BTreeSet<ExpandedName>,
    /// The error of a service that has only encoded operations.
    pub(super) refusal: Option<Diagnostic>,
    wrappers: BTreeMap<ExpandedName, Wrapper<'c>>,
}

/// The element around the parts of a message in the style `rpc`.
struct Wrapper<'c> {
    file: File<'c>,
    offset: usize,
    parts: Vec<&'c Part>,
}

impl<'c> Service<'c> {
    pub(super) fn of(files: &[File<'c>]) -> Self {
        let all = || files.iter().filter_map(|file| Some((*file, file.survey.definitions.as_ref()?)));
        let parts = all().flat_map(|(_, one)| one.messages.values()).flat_map(|message| &message.parts);
        let mut service = Self {
            elements: parts.filter(|part| part.is_element).map(|part| part.of.clone()).collect(),
            ..Self::default()
        };
        let mut is_literal = false;
        for (bound_in, body) in all().flat_map(|(file, one)| one.bodies.iter().map(move |body| (file, body))) {
            let operation = service.operations.entry(body.operation.clone()).or_default();
            if let Some(span) = &body.encoded {
                operation.is_encoded = operation.elements.is_empty();
                let found = Diagnostic::error(
                    codes::CONTRACT_UNSUPPORTED,
                    bound_in.source,
                    span.clone(),
                    "the service is rpc/encoded, which is not supported",
                );
                service.refusal.get_or_insert(found.hint(ENCODED_HINT));
                continue;
            }
            (is_literal, operation.is_encoded) = (true, false);
            let key = (body.port_type.clone(), body.operation.clone());
            let name = all().find_map(|(_, one)| one.operations.get(&key)?.get(body.direction)?.as_ref());
            let Some((file, message)) = all().find_map(|(file, one)| Some((file, one.messages.get(name?)?))) else {
                continue;
            };
            let is_in_body = |part: &&Part| {
                body.parts.as_ref().is_none_or(|names| names.split_ascii_whitespace().any(|name| part.name == name))
            };
            let parts: Vec<&Part> = message.parts.iter().filter(is_in_body).collect();
            let element = match (&body.wrapper, DIRECTIONS.get(body.direction)) {
                (Some(namespace), Some((_, end))) => {
                    let name =
                        ExpandedName { namespace: namespace.clone(), local: format!("{}{end}", body.operation).into() };
                    service.wrappers.entry(name.clone()).or_insert(Wrapper { file, offset: message.offset, parts });
                    service.elements.insert(name.clone());
                    Some(name)
                }
                _ => parts.iter().find(|part| part.is_element).map(|part| part.of.clone()),
            };
            operation.elements.extend(element.filter(|element| !operation.elements.contains(element)));
        }
        // A schema cannot have two elements with one name, so the vendor's element wins.
        let units = || files.iter().flat_map(|file| &file.survey.units);
        service.wrappers.retain(|name, _| {
            !units().any(|unit| unit.namespace == name.namespace && unit.elements.contains(&name.local))
        });
        service.refusal = service.refusal.filter(|_| !is_literal);
        service
    }

    /// Returns the namespaces of the elements and types that the wrappers use.
    pub(super) fn uses(&self) -> BTreeSet<&Text> {
        self.wrappers.values().flat_map(|wrapper| &wrapper.parts).map(|part| &part.of.namespace).collect()
    }

    /// Writes the schemas of the wrappers: one for each file and namespace. Their parts have no namespace.
    pub(super) fn documents(&self) -> Vec<Document<'c>> {
        let mut groups: BTreeMap<(&str, &Text), Vec<(&Text, &Wrapper<'c>)>> = BTreeMap::new();
        for (name, wrapper) in &self.wrappers {
            groups.entry((wrapper.file.path, &name.namespace)).or_default().push((&name.local, wrapper));
        }
        let used: Vec<&Text> = self.uses().into_iter().filter(|uri| !uri.is_empty() && **uri != XS).collect();
        let qualified = |name: &ExpandedName| match used.iter().position(|uri| **uri == name.namespace) {
            Some(number) => format!("ns{}:{}", number + 1, name.local),
            None if name.namespace == XS => format!("xs:{}", name.local),
            None => name.local.to_string(),
        };
        let write = |((_, namespace), mut wrappers): ((&str, &Text), Vec<(&Text, &Wrapper<'c>)>)| {
            wrappers.sort_by_key(|(_, wrapper)| wrapper.offset);
            let mut document = Document::new(Some(wrappers.first()?.1.file), namespace.clone());
            let bindings: String =
                used.iter().zip(1..).map(|(uri, number)| declaration(&format!("ns{number}"), uri)).collect();
            let target = attribute("targetNamespace", namespace);
            document.add(0, &format!(r#"<xs:schema xmlns:xs="{XS}"{bindings}{target}>"#));
            for uri in self.uses().into_iter().filter(|uri| *uri != namespace && **uri != XS) {
                document.add(0, &format!("<xs:import{}/>", attribute("namespace", uri)));
            }
            for (name, Wrapper { offset, parts, .. }) in wrappers {
                document.add(*offset, &format!("<xs:element{}><xs:complexType><xs:sequence>", attribute("name", name)));
                for Part { name, offset, of, is_element } in parts {
                    let attributes = match is_element {
                        true => attribute("ref", &qualified(of)),
                        false => format!(
                            r#"{}{} nillable="true""#,
                            attribute("name", name),
                            attribute("type", &qualified(of))
                        ),
                    };
                    document.add(*offset, &format!("<xs:element{attributes}/>"));
                }
                document.add(*offset, "</xs:sequence></xs:complexType></xs:element>");
            }
            document.add(0, "</xs:schema>");
            Some(document)
        };
        groups.into_iter().filter_map(write).collect()
    }
}
