//! A contract: converts between bodies and documents, and validates both.

use std::borrow::Cow;
use std::sync::Arc;

use bytes::Bytes;

use crate::format::json;
use crate::format::xml::{ExpandedName, root_text};
use crate::message::{Limits, Value, Violations};

use super::Format;
use super::json::JsonSchema;
use super::outline::Outline;
use super::plan::Plan;
use super::xml::XmlContract;
use super::xsd::Schema;

/// A named, compiled description of a document.
#[derive(Debug)]
pub struct Contract {
    reference: String,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    Json(JsonSchema),
    Xml(XmlContract),
}

impl Contract {
    pub(crate) fn json(reference: &str, schema: JsonSchema) -> Self {
        Self { reference: reference.to_owned(), kind: Kind::Json(schema) }
    }

    pub(crate) fn xml(reference: &str, contract: XmlContract) -> Self {
        Self { reference: reference.to_owned(), kind: Kind::Xml(contract) }
    }

    /// Returns the reference that the contract was resolved from, such as `erp/order-status#OrderStatusRequest`.
    pub fn reference(&self) -> &str {
        &self.reference
    }

    /// Returns the path of the file with the schema, below the folder of schemas.
    pub fn path(&self) -> &str {
        match &self.kind {
            Kind::Json(schema) => &schema.location().path,
            Kind::Xml(contract) => contract.schema().0.path(),
        }
    }

    /// Returns JSON for a JSON Schema and XML for an XSD.
    pub fn format(&self) -> Format {
        match self.kind {
            Kind::Json(_) => Format::Json,
            Kind::Xml(_) => Format::Xml,
        }
    }

    /// Returns the compiled JSON Schema, or `None` for an XSD.
    pub(crate) fn json_schema(&self) -> Option<&JsonSchema> {
        match &self.kind {
            Kind::Json(schema) => Some(schema),
            Kind::Xml(_) => None,
        }
    }

    /// Returns the compiled XSD and its root element, if known. Returns `None` for a JSON Schema.
    pub fn xml_schema(&self) -> Option<(&Schema, Option<&ExpandedName>)> {
        match &self.kind {
            Kind::Json(_) => None,
            Kind::Xml(contract) => Some(contract.schema()),
        }
    }

    /// Returns the plan that converts documents of an XSD. Returns `None` if their root element is not known.
    pub fn xml_plan(&self) -> Option<Arc<Plan>> {
        match &self.kind {
            Kind::Json(_) => None,
            Kind::Xml(contract) => contract.known_plan(),
        }
    }

    /// Returns a JSON Schema of the documents in JSON form. Returns `None` if their root element is not known.
    pub fn outline(&self) -> Option<Outline> {
        let outline = match &self.kind {
            Kind::Json(schema) => schema.outline(),
            Kind::Xml(contract) => Some(Outline::alone(contract.known_plan()?.outline(&self.reference))),
        };
        outline.map(|outline| outline.of(&self.reference))
    }

    /// Returns a JSON Schema of documents with the root element `root`, for a reference that allows several root
    /// elements.
    pub fn outline_of(&self, root: &str) -> Option<Outline> {
        match &self.kind {
            Kind::Json(_) => None,
            Kind::Xml(contract) => {
                let outline = Outline::alone(contract.plan_of(root)?.outline(&self.reference));
                Some(outline.of(&self.reference))
            }
        }
    }

    /// Reads a body strictly, validates it and returns the document. XML is converted by the contract's plan.
    pub fn read(&self, body: &Bytes, limits: &Limits) -> Result<Value, Violations> {
        self.decode(body, limits).and_then(|text| self.read_text(&text, limits))
    }

    /// Reads a body like [`Contract::read`], from text that is already decoded.
    pub fn read_text(&self, text: &str, limits: &Limits) -> Result<Value, Violations> {
        self.read_valid(text, limits).map_err(|violations| violations.of_contract(&self.reference))
    }

    /// Validates and reads a body like [`Contract::read`]. The outer error explains why the body is not valid. The
    /// inner error explains why a valid XML document has no JSON form.
    pub fn examine(&self, body: &Bytes, limits: &Limits) -> Result<Result<Value, Violations>, Violations> {
        let named = |violations: Violations| violations.of_contract(&self.reference);
        match &self.kind {
            Kind::Json(_) => self.read(body, limits).map(Ok),
            Kind::Xml(contract) => {
                let examined = contract.examine(&self.decode(body, limits)?, limits).map_err(named)?;
                Ok(examined.map_err(|violation| named(violation.into())))
            }
        }
    }

    /// Validates a document and writes its body: the reverse of [`Contract::read`].
    pub fn write(&self, document: &Value, limits: &Limits) -> Result<Bytes, Violations> {
        self.write_body(document, limits).map_err(|violations| violations.of_contract(&self.reference))
    }

    /// Writes an XML document like [`Contract::write`], but only its root element, for a place inside other text.
    pub fn write_element(&self, document: &Value, limits: &Limits) -> Result<String, Violations> {
        let body = self.write(document, limits)?;
        Ok(root_text(&String::from_utf8_lossy(&body)).unwrap_or_default().to_owned())
    }

    /// Validates the result of a mapping, like [`Contract::write`] does.
    pub fn validate(&self, document: &Value, limits: &Limits) -> Result<(), Violations> {
        match &self.kind {
            Kind::Json(schema) => Violations::none_of(schema.validate(document))
                .map_err(|violations| violations.of_contract(&self.reference)),
            Kind::Xml(_) => self.write(document, limits).map(drop),
        }
    }

    fn decode<'a>(&self, body: &'a Bytes, limits: &Limits) -> Result<Cow<'a, str>, Violations> {
        let decoded = self.format().decode(body, None, limits);
        decoded.map_err(|violation| Violations::from(violation).of_contract(&self.reference))
    }

    fn read_valid(&self, text: &str, limits: &Limits) -> Result<Value, Violations> {
        match &self.kind {
            Kind::Json(schema) => {
                let value = json::read_text(text, limits)?;
                let mut violations = schema.validate(&value);
                for violation in &mut violations {
                    if let Some((line, column)) = json::locate(text, &violation.path) {
                        (violation.line, violation.column) = (Some(line), Some(column));
                    }
                }
                Violations::none_of(violations).map(|()| value)
            }
            Kind::Xml(contract) => contract.read(text, limits),
        }
    }

    fn write_body(&self, document: &Value, limits: &Limits) -> Result<Bytes, Violations> {
        match &self.kind {
            Kind::Json(schema) => {
                Violations::none_of(schema.validate(document))?;
                Ok(json::write(document, limits)?.into())
            }
            Kind::Xml(contract) => contract.write(document, limits),
        }
    }
}
