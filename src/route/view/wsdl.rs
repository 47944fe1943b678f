//! The SOAP operations of one path as a WSDL 1.1, in the style document/literal with bindings for SOAP 1.1 and 1.2.
//!
//! The schemas are documents of their own, which the WSDL imports.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::contract::Contract;
use crate::contract::xsd::Published;
use crate::format::xml::{ExpandedName, escaped};
use crate::route::plan::Plan;
use crate::route::plan::door::root_of;

/// The query parameter with the number of a schema.
pub(crate) const SCHEMA: &str = "xsd";
/// The prefixes of the bindings, with their namespaces.
const BINDINGS: [(&str, &str); 2] =
    [("soap", "http://schemas.xmlsoap.org/wsdl/soap/"), ("soap12", "http://schemas.xmlsoap.org/wsdl/soap12/")];

/// The description of a service.
pub(crate) struct Description {
    name: String,
    /// The WSDL up to its element `service`.
    start: String,
    /// The schemas by their numbers.
    schemas: BTreeMap<usize, Published>,
}

/// An operation whose request has a known element.
struct Operation<'p> {
    name: String,
    documentation: Option<&'p str>,
    /// The input, the output and the fault: the name of their element in the port type, and their contracts.
    messages: Vec<(&'static str, Option<&'p Arc<Contract>>)>,
    headers: &'p [Arc<Contract>],
}

impl<'p> Operation<'p> {
    fn of(plan: &'p Plan) -> Option<Self> {
        let soap = plan.door()?.soap.as_ref().filter(|soap| soap.root.is_some())?;
        let fault =
            plan.error_form().and_then(|form| form.contract.as_ref()).filter(|contract| root_of(contract).is_some());
        let mut messages = vec![("input", plan.accepts())];
        messages.extend(plan.reply().map(|_| ("output", soap.response.as_ref())));
        messages.extend(fault.map(|contract| ("fault", Some(contract))));
        Some(Self {
            name: soap.name.as_ref()?.to_string(),
            documentation: plan.description(),
            messages,
            headers: &soap.headers,
        })
    }

    fn contracts(&self) -> impl Iterator<Item = &'p Arc<Contract>> {
        self.messages.iter().filter_map(|(_, contract)| *contract).chain(self.headers)
    }
}

impl Description {
    /// Describes the routes of a path.
    pub(crate) fn new(path: &str, plans: &[Arc<Plan>]) -> Self {
        let operations: Vec<Operation<'_>> = plans.iter().filter_map(|plan| Operation::of(plan)).collect();
        let last = path.rsplit('/').next().unwrap_or_default().trim_matches(['{', '}']);
        let name: String = last.chars().filter(char::is_ascii_alphanumeric).skip_while(char::is_ascii_digit).collect();
        let name = if name.is_empty() { "Trunkline".to_owned() } else { name };
        // Some clients drop the last segment of the path if a location has only a query. The name of a parameter serves as
        // its value.
        let location = |number: usize| format!("{last}?{SCHEMA}={number}");
        let schemas = publish(&operations, &location);
        let own = escaped(&format!("urn:trunkline:soap:{}", path.trim_matches('/').replace(['{', '}'], "")));
        let mut out = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<wsdl:definitions name=\"{name}\" targetNamespace=\"{own}\" xmlns:tns=\"{own}\"\n    \
             xmlns:wsdl=\"http://schemas.xmlsoap.org/wsdl/\" xmlns:xs=\"http://www.w3.org/2001/XMLSchema\""
        );
        out.extend(BINDINGS.map(|(prefix, uri)| format!("\n    xmlns:{prefix}=\"{uri}\"")));
        let mut namespaces: Vec<&str> = operations
            .iter()
            .flat_map(Operation::contracts)
            .filter_map(|one| Some(root_of(one)?.namespace.as_str()))
            .collect();
        namespaces.sort_unstable();
        namespaces.dedup();
        namespaces.retain(|uri| !uri.is_empty());
        out.extend(
            namespaces.iter().zip(1..).map(|(uri, number)| format!("\n    xmlns:ns{number}=\"{}\"", escaped(uri))),
        );
        out += ">\n  <wsdl:types>\n";
        for (number, schema) in schemas.iter().filter(|(_, schema)| schema.is_direct) {
            // Several clients cannot import a schema without a namespace.
            let (target, directive) = match schema.namespace.as_str() {
                "" => (String::new(), "include".to_owned()),
                uri => {
                    (format!(" targetNamespace=\"{own}:{number}\""), format!("import namespace=\"{}\"", escaped(uri)))
                }
            };
            let location = escaped(&location(*number));
            out += &format!(
                "    <xs:schema{target}>\n      <xs:{directive} schemaLocation=\"{location}\"/>\n    </xs:schema>\n"
            );
        }
        out += "  </wsdl:types>\n";
        let qualified = |name: &ExpandedName| match namespaces.iter().position(|uri| name.namespace == *uri) {
            Some(at) => format!("ns{}:{}", at + 1, name.local),
            None => name.local.to_string(),
        };
        out.extend(operations.iter().map(|operation| messages(operation, &qualified)));
        out += &format!(
            "  <wsdl:portType name=\"{name}\">\n{}  </wsdl:portType>\n",
            operations.iter().map(declaration).collect::<String>()
        );
        for (prefix, _) in BINDINGS {
            out += &format!(
                "  <wsdl:binding name=\"{name}_{prefix}\" type=\"tns:{name}\">\n    \
                 <{prefix}:binding style=\"document\" transport=\"http://schemas.xmlsoap.org/soap/http\"/>\n{}  </wsdl:binding>\n",
                operations.iter().map(|operation| binding(operation, prefix)).collect::<String>()
            );
        }
        Self { name, start: out, schemas }
    }

    /// Returns the WSDL for the URL under which a client has reached the service.
    pub(crate) fn wsdl(&self, url: &str) -> String {
        let (Self { name, start, .. }, url) = (self, escaped(url));
        let port = |(prefix, _)| {
            format!(
                "    <wsdl:port name=\"{name}_{prefix}\" binding=\"tns:{name}_{prefix}\">\n      <{prefix}:address location=\"{url}\"/>\n    </wsdl:port>\n"
            )
        };
        format!(
            "{start}  <wsdl:service name=\"{name}Service\">\n{}  </wsdl:service>\n</wsdl:definitions>\n",
            BINDINGS.map(port).concat()
        )
    }

    /// Returns the text of a schema.
    pub(crate) fn schema(&self, number: usize) -> Option<&str> {
        self.schemas.get(&number).map(|schema| schema.text.as_str())
    }
}

/// Returns the schemas of all contracts. They get numbers, because their names are those of the project's files.
fn publish(operations: &[Operation<'_>], location: &dyn Fn(usize) -> String) -> BTreeMap<usize, Published> {
    let numbers: RefCell<BTreeMap<String, usize>> = RefCell::default();
    let number = |name: &str| {
        let next = numbers.borrow().len() + 1;
        *numbers.borrow_mut().entry(name.to_owned()).or_insert(next)
    };
    let all = operations.iter().flat_map(Operation::contracts).filter_map(|contract| contract.xml_schema());
    let by_path: BTreeMap<_, _> = all.map(|(schema, _)| (schema.path(), schema)).collect();
    let mut schemas: BTreeMap<usize, Published> = BTreeMap::new();
    for document in by_path.values().flat_map(|schema| schema.publish(&|name| location(number(name)))) {
        let is_direct = document.is_direct;
        schemas.entry(number(&document.name)).or_insert(document).is_direct |= is_direct;
    }
    schemas
}

fn messages(operation: &Operation<'_>, qualified: &dyn Fn(&ExpandedName) -> String) -> String {
    let part = |name: &str, contract: &Contract| {
        root_of(contract).map(|root| format!("    <wsdl:part name=\"{name}\" element=\"{}\"/>\n", qualified(root)))
    };
    let message = |role: &str, parts: String| {
        format!("  <wsdl:message name=\"{}_{role}\">\n{parts}  </wsdl:message>\n", operation.name)
    };
    let mut all: String = operation
        .messages
        .iter()
        .map(|(role, contract)| message(role, contract.and_then(|one| part("parameters", one)).unwrap_or_default()))
        .collect();
    if !operation.headers.is_empty() {
        all +=
            &message("headers", operation.headers.iter().filter_map(|one| part(&root_of(one)?.local, one)).collect());
    }
    all
}

fn declaration(Operation { name, documentation, messages, .. }: &Operation<'_>) -> String {
    let mut out = format!("    <wsdl:operation name=\"{name}\">\n");
    out.extend(
        documentation.map(|text| format!("      <wsdl:documentation>{}</wsdl:documentation>\n", escaped(text.trim()))),
    );
    out.extend(
        messages
            .iter()
            .map(|(role, _)| format!("      <wsdl:{role} name=\"{name}_{role}\" message=\"tns:{name}_{role}\"/>\n")),
    );
    out + "    </wsdl:operation>\n"
}

fn binding(Operation { name, messages, headers, .. }: &Operation<'_>, prefix: &str) -> String {
    let mut out = format!("    <wsdl:operation name=\"{name}\">\n      <{prefix}:operation soapAction=\"\"/>\n");
    for (role, _) in messages {
        let mut content = match *role {
            "fault" => format!("<{prefix}:fault name=\"{name}_fault\" use=\"literal\"/>"),
            _ => format!("<{prefix}:body use=\"literal\"/>"),
        };
        for header in headers.iter().filter(|_| *role == "input").filter_map(|contract| root_of(contract)) {
            content +=
                &format!("<{prefix}:header message=\"tns:{name}_headers\" part=\"{}\" use=\"literal\"/>", header.local);
        }
        out += &format!("      <wsdl:{role} name=\"{name}_{role}\">{content}</wsdl:{role}>\n");
    }
    out + "    </wsdl:operation>\n"
}
