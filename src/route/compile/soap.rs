//! Compiles the SOAP settings of operations and of entrances.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::contract::{Contract, Format};
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::settings::{HttpSource, Method, Soap, SoapSource, SoapVersion};
use crate::format::soap::Version;
use crate::format::xml::{ExpandedName, is_ncname};
use crate::message::Text;
use crate::route::engine::http::{Body, SoapHeader};
use crate::route::model::Route;
use crate::route::plan::door::{SoapOperation, root_of};
use crate::transform::Wanted;

use super::Compiler;

impl Compiler<'_> {
    /// Compiles the envelope of a request.
    pub(super) fn soap_body(&mut self, soap: &Soap) -> Option<Body> {
        let mut headers = Vec::new();
        for (reference, written) in &soap.headers {
            let contract = self.element(&Spanned { value: reference.clone(), span: written.span.clone() });
            let value = self.expression_of_document(written, Wanted::Anything);
            headers.push(
                contract
                    .zip(value)
                    .map(|((contract, root), value)| SoapHeader { contract: Some((contract, root.local)), value }),
            );
        }
        for written in &soap.elements {
            headers.push(
                self.expression_of_document(written, Wanted::Anything)
                    .map(|value| SoapHeader { contract: None, value }),
            );
        }
        let version = match soap.version {
            SoapVersion::V11 => Version::V11,
            SoapVersion::V12 => Version::V12,
        };
        Some(Body::Soap {
            version,
            action: soap.action.as_deref().map(Text::from),
            headers: headers.into_iter().collect::<Option<_>>()?,
        })
    }

    /// Compiles a route as an operation of a service. Its response is known only after the steps.
    pub(super) fn soap_operation(
        &mut self,
        soap: &Spanned<SoapSource>,
        http: &HttpSource,
        route: &Route,
    ) -> Option<SoapOperation> {
        if http.response.is_some() || http.method.as_ref().is_some_and(|method| method.value != Method::Post) {
            let message = "a SOAP operation has the method `POST`, and answers with an envelope";
            self.error(codes::STEP_SHAPE, &soap.span, message, "remove `method` and `response`");
        }
        if let Some(name) = soap.operation.as_ref().filter(|name| !is_ncname(name)) {
            let message = format!("`{}` is not a name in XML", name.value);
            self.error(codes::VALUE_INVALID, &name.span, message, "use letters, digits, `-`, `_` and `.`");
        }
        let (mut headers, mut names) = (Vec::new(), BTreeSet::new());
        for reference in &soap.headers {
            let element = self.element(reference);
            if let Some((_, root)) = element.as_ref().filter(|(_, root)| !names.insert(root.local.clone())) {
                let message = format!("two header elements have the name `{}`", root.local);
                self.error(codes::VALUE_INVALID, &reference.span, message, "a message has only one header for a name");
            }
            headers.push(element.map(|(contract, _)| contract));
        }
        let request = match &route.accepts {
            // The compiler of the route reports a reference that does not resolve.
            Some(reference) => Some(
                self.library.contracts.resolve(reference).ok().and_then(|contract| self.xml(contract, reference))?,
            ),
            None => None,
        };
        let root = request.as_deref().and_then(root_of).cloned();
        let name = soap
            .operation
            .as_ref()
            .map(|name| Text::from(name.as_str()))
            .or(root.as_ref().map(|root| root.local.clone()));
        Some(SoapOperation { name, root, headers: headers.into_iter().collect::<Option<_>>()?, response: None })
    }

    /// Returns the contract of the responses of an operation, if it is known.
    pub(super) fn soap_response(&mut self, route: &Route, contract: Option<&Arc<Contract>>) -> Option<Arc<Contract>> {
        let at = Spanned { value: String::new(), span: route.reply.as_ref()?.span.clone() };
        let possible: Vec<_> =
            contract.map_or_else(|| self.flow.known().cloned().collect(), |only| vec![Arc::clone(only)]);
        let checked: Vec<_> = possible.into_iter().filter_map(|contract| self.xml(contract, &at)).collect();
        let only = checked.first().filter(|first| checked.iter().all(|other| other.reference() == first.reference()));
        if route.accepts.is_some() && only.and_then(|contract| root_of(contract)).is_none() {
            let message = "the WSDL cannot describe the response, so generated clients ignore it";
            let found = Diagnostic::warning(codes::CONTRACT_MISMATCH, self.file, at.span, message);
            self.report(found.hint("name its element, as in `reply: { contract: 'erp#Order' }`"));
        }
        only.cloned()
    }

    /// Resolves a contract that names one XML element.
    fn element(&mut self, reference: &Spanned<String>) -> Option<(Arc<Contract>, ExpandedName)> {
        let contract = self.contract(reference)?;
        let contract = self.xml(contract, reference)?;
        let root = root_of(&contract).cloned();
        if root.is_none() {
            let message = format!("`{}` has several root elements", reference.value);
            self.error(
                codes::CONTRACT_ROOT,
                &reference.span,
                message,
                format!("name one, such as `{}#Session`", reference.value),
            );
        }
        Some(contract).zip(root)
    }

    fn xml(&mut self, contract: Arc<Contract>, at: &Spanned<String>) -> Option<Arc<Contract>> {
        if contract.format() == Format::Json {
            let message = format!("a SOAP envelope holds XML, but `{}` is a JSON Schema", contract.reference());
            self.error(codes::CONTRACT_MISMATCH, &at.span, message, "use a contract from an XSD or a WSDL");
            return None;
        }
        Some(contract)
    }
}
