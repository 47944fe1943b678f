//! The custom body of a route's error replies.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;

use crate::contract::{Contract, Format};
use crate::endpoint::Delivery;
use crate::message::{Failure, Message, Text, Value, header_names as names};
use crate::route::body::Document;
use crate::route::engine::expression::Expression;
use crate::route::engine::variables;
use crate::route::identity::caller;
use crate::route::ports::Ports;
use crate::route::recovery::error_reply::error_reply;
use crate::route::recovery::problem::Problem;
use crate::transform::Variables;

use super::Plan;

/// The custom body of a route's error replies.
#[derive(Debug)]
pub struct ErrorForm {
    /// Converts the problem document into the body.
    pub(crate) map: Expression,
    /// The contract of the body. Without it the body is JSON.
    pub(crate) contract: Option<Arc<Contract>>,
}

impl Plan {
    /// Composes the reply to a request that has become a dead letter, with the custom body of the route.
    pub fn error_reply(
        &self,
        failure: &Failure,
        request: &Delivery,
        message_id: Option<&Text>,
        ports: &dyn Ports,
    ) -> Message {
        let mut reply = error_reply(failure, self.name(), message_id);
        reply.properties.kind.clone_from(&self.error_type);
        let Some(form) = self.error_form() else { return reply };
        match form.write(&Problem::new(failure).document(message_id), self, request, ports) {
            Ok((written, format)) => {
                reply.body = written;
                reply.properties.content_type = Some(Text::borrowed(match format {
                    Format::Json => "application/json",
                    Format::Xml => "application/xml",
                }));
            }
            Err(failure) => {
                let reason = format!("sent a problem document, because `error` of `reply` failed: {}", failure.reason);
                ports.log(tracing::Level::WARN, &request.message.properties, &reason);
            }
        }
        reply
    }
}

/// The text in `explain`.
impl fmt::Display for ErrorForm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.map.source())?;
        match &self.contract {
            Some(contract) => write!(f, ", contract {}", contract.reference()),
            None => Ok(()),
        }
    }
}

impl ErrorForm {
    fn write(
        &self,
        problem: &Value,
        plan: &Plan,
        request: &Delivery,
        ports: &dyn Ports,
    ) -> Result<(Bytes, Format), Failure> {
        let program = self.map.program();
        let document = program.only(problem, &known_variables(&self.map, plan, request, ports)?, plan.limits())?;
        let document = document.map_err(|count| {
            program.failure(&format!("the expression must produce one value, but produced {count}"))
        })?;
        let document = Document::new(document, self.contract.clone());
        Ok((document.write(plan.limits())?, document.format()))
    }
}

/// Returns the variables of the mapping. The compiler refuses variables that exist only during a run.
fn known_variables(map: &Expression, plan: &Plan, request: &Delivery, ports: &dyn Ports) -> Result<Variables, Failure> {
    let [headers, properties, route, message, ..] = map.program().uses();
    let Message { headers: mut sent, properties: labels, .. } = request.message.clone();
    sent.retain(|name, _| name != names::CALLER_CLAIMS && name != names::REQUEST);
    let value = |is_used: bool, make: &dyn Fn() -> Value| if is_used { make() } else { Value::Null };
    Ok([
        value(headers, &|| variables::headers(&sent)),
        value(properties, &|| variables::properties(&labels)),
        value(route, &|| variables::route(plan.name(), plan.queue())),
        value(message, &|| variables::message(request, ports.now())),
        Value::Null,
        Value::Null,
        map.caller.read(map.program(), &request.message, &caller::Proof::default(), plan.name(), ports.signer())?,
    ])
}
