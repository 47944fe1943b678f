//! Reads an envelope: its header elements, and the document or the fault in its body.

use std::sync::Arc;

use crate::format::generic;
use crate::format::xml::{self, Excerpt, ExpandedName};
use crate::message::{Limits, Value, Violation};

use super::{Report, Version};

/// The rule that an envelope in an unknown namespace violates.
pub const VERSION_MISMATCH: &str = "xml-soap-version";

/// The roles that the last receiver of a message has, in SOAP 1.1 and 1.2.
const OWN_ROLES: [&str; 4] = [
    "",
    "http://schemas.xmlsoap.org/soap/actor/next",
    "http://www.w3.org/2003/05/soap-envelope/role/next",
    "http://www.w3.org/2003/05/soap-envelope/role/ultimateReceiver",
];
/// The maximum number of header elements.
const MOST_HEADERS: usize = 64;

/// A SOAP message.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Envelope {
    /// The version, by the namespace of the envelope.
    pub version: Version,
    /// The header elements for the last receiver. Those for other actors or roles are omitted.
    pub headers: Vec<Block>,
    /// The content of the body.
    pub body: Body,
}

/// The content of a body.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Body {
    /// No element.
    Empty,
    /// One element.
    Document(Block),
    /// A fault.
    Fault(Report),
}

/// An element of the header or the body.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Block {
    /// The name of the element.
    pub name: ExpandedName,
    /// The element as a document of its own.
    pub text: String,
    /// Whether a receiver that does not know the element must refuse the message.
    pub must_understand: bool,
}

impl Envelope {
    /// Reads a message.
    ///
    /// # Errors
    /// The text is no SOAP envelope with at most one element in its body.
    pub fn read(text: &str, limits: &Limits) -> Result<Self, Violation> {
        let invalid = |message: &str| Violation::new("xml-soap", "", message);
        // The envelope does not count towards the depth of the document.
        let tree = xml::read_text(text, &Limits { depth: limits.depth.saturating_add(2), ..limits.clone() })?;
        let envelope = Excerpt::root(&tree).filter(|root| root.local() == "Envelope");
        let envelope = envelope.ok_or_else(|| invalid("the document is no SOAP envelope"))?;
        let version = [Version::V11, Version::V12].into_iter().find(|one| one.namespace() == envelope.namespace());
        let unknown = || Violation::new(VERSION_MISMATCH, "", "the document is no SOAP envelope of version 1.1 or 1.2");
        let version = version.ok_or_else(unknown)?;
        let soap = version.namespace();
        let [mut headers, mut bodies] = ["Header", "Body"]
            .map(|local| envelope.children().filter(move |one| one.local() == local && one.namespace() == soap));
        let (header, body) = (headers.next(), bodies.next().ok_or_else(|| invalid("the SOAP envelope has no body"))?);
        if headers.chain(bodies).next().is_some() {
            return Err(invalid("the SOAP envelope has several headers or bodies"));
        }
        if header.is_some_and(|header| header.children().count() > MOST_HEADERS) {
            return Err(invalid(&format!("the SOAP header has more than {MOST_HEADERS} elements")));
        }
        let block = |one: &Excerpt<'_>| Block {
            name: tree.name(one.element.name).clone(),
            text: one.cut(text),
            must_understand: one
                .attribute(soap, "mustUnderstand")
                .is_some_and(|value| matches!(value.trim(), "1" | "true")),
        };
        let is_own = |one: &Excerpt<'_>| {
            ["actor", "role"]
                .iter()
                .filter_map(|name| one.attribute(soap, name))
                .all(|role| OWN_ROLES.contains(&role.trim()))
        };
        let mut content = body.children();
        let body = match (content.next(), content.next()) {
            (Some(fault), _) if fault.local() == "Fault" && fault.namespace() == soap => {
                Body::Fault(Report::read(&fault, text))
            }
            (Some(_), Some(next))
                if next.attribute("", "id").is_some() || next.attribute(soap, "encodingStyle").is_some() =>
            {
                return Err(invalid("the message is rpc/encoded, which is not supported"));
            }
            (Some(_), Some(_)) => return Err(invalid("the SOAP body has more than one element")),
            _ if body.has_text() => return Err(invalid("the SOAP body has text outside of an element")),
            (Some(only), None) => Body::Document(block(&only)),
            (None, _) => Body::Empty,
        };
        let headers = header.iter().flat_map(Excerpt::children).filter(is_own).map(|one| block(&one)).collect();
        Ok(Self { version, headers, body })
    }
}

impl Block {
    /// Returns the element without the attributes of SOAP, such as `mustUnderstand`. Contracts rarely declare them.
    ///
    /// # Errors
    /// The element has a processing instruction, or exceeds the limits.
    pub fn without_soap_attributes(&self, version: Version, limits: &Limits) -> Result<String, Violation> {
        let mut root = generic::xml_to_value(&xml::read_text(&self.text, limits)?, &self.text)?;
        if let Value::Object(members) = &mut root
            && let Some(Value::Array(attributes)) = Arc::make_mut(members).get_mut("attributes")
        {
            let is_of_soap = |one: &Value| one.get("ns").and_then(|ns| ns.as_str()) == Some(version.namespace());
            Arc::make_mut(attributes).retain(|one| !is_of_soap(one));
        }
        generic::element_to_text(&root, limits)
    }
}
