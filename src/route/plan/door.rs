//! The HTTP entrance of a route: a path in front of its queue.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use crate::contract::Contract;
use crate::endpoint::settings::{FixedResponse, Method};
use crate::format::xml::ExpandedName;
use crate::message::Text;
use crate::route::engine::expression::Expression;

/// The name of callers that need no proof of their identity.
pub const ANYONE: &str = "anyone";

/// The HTTP entrance of a route.
#[derive(Debug)]
pub struct Door {
    /// The listener from the settings.
    pub listener: Text,
    /// The path, such as `/api/orders/{id}`.
    pub path: String,
    /// The method.
    pub method: Method,
    /// The accepted callers; `None` for anyone.
    pub callers: Option<Vec<Arc<str>>>,
    /// Roles, of which the caller needs one. If empty, the caller needs none.
    pub roles: Vec<String>,
    /// Decides whether the caller may send the document.
    pub allow: Option<Expression>,
    /// The maximum time to wait for the reply, or for the broker's confirm.
    pub timeout: Duration,
    /// The request headers that become headers of the message.
    pub headers: Vec<String>,
    /// The query parameters that become headers of the message.
    pub query: Vec<String>,
    /// The response to an accepted message in a route without a reply.
    pub response: Option<FixedResponse>,
    /// The position of the path in the file of the route.
    pub span: Range<usize>,
    /// Set if the route is an operation of a SOAP service.
    pub(crate) soap: Option<SoapOperation>,
}

/// A route as an operation of a SOAP service.
#[derive(Debug)]
pub(crate) struct SoapOperation {
    /// The name in the WSDL.
    pub(crate) name: Option<Text>,
    /// The element in the body. Without one, the route gets the requests that no other route of the path accepts.
    pub(crate) root: Option<ExpandedName>,
    /// The header elements that the route understands.
    pub(crate) headers: Vec<Arc<Contract>>,
    /// The contract of the replies, if it is known.
    pub(crate) response: Option<Arc<Contract>>,
}

/// Returns the root element of an XML contract, if it has only one.
pub(crate) fn root_of(contract: &Contract) -> Option<&ExpandedName> {
    contract.xml_schema()?.1
}

impl Door {
    /// Returns the names of the accepted callers.
    pub fn accepted(&self) -> Vec<&str> {
        self.callers.as_ref().map_or_else(|| vec![ANYONE], |callers| callers.iter().map(AsRef::as_ref).collect())
    }
}

/// Method and path, such as `POST /api/orders/{id}`.
impl fmt::Display for Door {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method.name(), self.path)?;
        match self.soap.as_ref().map(|soap| &soap.name) {
            Some(Some(operation)) => write!(f, " (SOAP {operation})"),
            Some(None) => f.write_str(" (SOAP)"),
            None => Ok(()),
        }
    }
}
