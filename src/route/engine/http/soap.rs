//! SOAP: the envelope of a request, and the document or the fault in an answer.

use std::sync::Arc;

use crate::contract::Contract;
use crate::format::generic;
use crate::format::soap::{self, Body, Envelope, Version};
use crate::message::{Class, Failure, Fault, Limits, Message, Stage, Text, Value, Violation};
use crate::route::body;
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::notation::shorten;
use crate::route::recovery::quotes::SOAP_FAULT;

use super::Operation;
use super::answer::{LONGEST, invalid, reported, status, with_body};

/// A header element of a request.
#[derive(Debug)]
pub(crate) struct SoapHeader {
    /// The contract and its root element. Without one, the value is an element in generic form.
    pub(crate) contract: Option<(Arc<Contract>, Text)>,
    pub(crate) value: Expression,
}

/// Writes the header elements for a message.
pub(super) fn header_elements(headers: &[SoapHeader], run: &mut Run<'_>) -> Result<String, Failure> {
    let mut elements = String::new();
    for header in headers {
        match (header.value.optional(run)?, &header.contract) {
            (Value::Null, _) => {}
            (element, None) => elements += &generic::element_to_text(&element, run.limits()).map_err(malformed)?,
            (content, Some((contract, root))) => {
                let written = contract.write_element(&Value::from_iter([(root.clone(), content)]), run.limits());
                elements += &written.map_err(|violations| body::failure(violations, Stage::Process))?;
            }
        }
    }
    Ok(elements)
}

/// Puts the body of a message into an envelope. It is empty for an operation without input.
pub(super) fn envelope(headers: &str, request: &Message, version: Version, limits: &Limits) -> Result<String, Failure> {
    Ok(soap::wrap_with(headers, &body::soap::element(request, limits)?, version))
}

impl Operation {
    /// Takes the document out of the envelope of an answer.
    pub(super) fn soap_reply(
        &self,
        answer: &Message,
        check_status: impl Fn() -> Result<(), Failure>,
        limits: &Limits,
    ) -> Result<Message, Failure> {
        let content = content(answer, limits);
        // A fault has the status 500. In SOAP 1.2, a fault of the sender has 400.
        if !matches!((&content, status(answer)), (Ok(Body::Fault(_)), 400 | 500)) {
            let with_fault = |failure| Failure { fault: content.as_ref().ok().and_then(fault), ..failure };
            check_status().map_err(with_fault)?;
        }
        match content.map_err(|failure| invalid(failure, answer))? {
            Body::Document(document) => Ok(with_body(answer, document.text, "text/xml")),
            ref content @ Body::Fault(ref report) => {
                // A fault of the service itself often has the text of an exception.
                let (class, words) = match (report.is_of_login(), report.is_of_sender()) {
                    (true, _) => (Class::Permanent, ""),
                    (false, true) => (Class::Permanent, &*report.reason),
                    (false, false) => (self.transient(), ""),
                };
                let reason = format!("{SOAP_FAULT}: {}", shorten(&report.reason, LONGEST));
                Err(Failure { fault: fault(content), ..reported(class, reason, words) })
            }
            _ => Ok(with_body(answer, String::new(), "text/xml")),
        }
    }
}

fn fault(content: &Body) -> Option<Box<Fault>> {
    let Body::Fault(report) = content else { return None };
    Some(Box::new(Fault::new(report.code.clone(), report.detail.clone())))
}

fn content(answer: &Message, limits: &Limits) -> Result<Body, Failure> {
    // The answer to a one-way operation has no envelope (WS-I Basic Profile, R2714).
    if answer.body.trim_ascii().is_empty() {
        return Ok(Body::Empty);
    }
    let text = body::soap::envelope_text(answer, limits, Stage::Process)?;
    Envelope::read(&text, limits).map(|envelope| envelope.body).map_err(malformed)
}

fn malformed(violation: Violation) -> Failure {
    body::failure(violation.into(), Stage::Process)
}
