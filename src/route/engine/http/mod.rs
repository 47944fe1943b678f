//! Operations of systems that speak HTTP: from a message to a request, and from an answer to a reply.

mod answer;
mod encode;
mod form;
mod graphql;
// The two parsers are public for their fuzz targets.
#[doc(hidden)]
pub mod graphql_query;
mod inputs;
#[doc(hidden)]
pub mod links;
mod pages;
mod request;
mod soap;
mod style;

use std::sync::Arc;

use crate::endpoint::settings::{BodyForm, Method};
use crate::format::soap::Version;
use crate::message::Text;
use crate::transform::Embedded;

use super::expression::Expression;

pub(super) use answer::{has_no_content, invalid, status};
pub(super) use pages::{Listed, Pages};
pub(crate) use soap::SoapHeader;
pub(crate) use style::Styles;

pub use crate::route::identity::caller::{PATH_PREFIX, QUERY_PREFIX};

/// A compiled operation.
#[derive(Debug)]
pub struct Operation {
    /// The name of the target in the settings.
    pub(crate) target: Text,
    /// Method and path as the route names them, such as `POST /orders/{id}`.
    pub(crate) name: Text,
    pub(crate) method: Method,
    pub(crate) path: Vec<Segment>,
    pub(crate) query: Vec<(Text, Expression)>,
    pub(crate) headers: Vec<(Text, Expression)>,
    pub(crate) body: Body,
    pub(crate) styles: Styles,
    /// Decides whether an answer is a success.
    pub(crate) success: Option<Arc<Expression>>,
    pub(crate) rules: Arc<TargetRules>,
    /// The expressions from which the variables in the URL or in the headers can have their values.
    pub(crate) assignments: Vec<Arc<Embedded>>,
    /// Finds the next page of a list.
    pub(crate) next_page: Option<Expression>,
    /// The header with the unique id of the request.
    pub(crate) id_header: Option<Text>,
    pub(crate) is_repeatable: bool,
}

/// The rules of a target for all its answers.
#[derive(Debug, Default)]
pub(crate) struct TargetRules {
    /// Decides whether an answer is a success, or leaves that to the status.
    pub(crate) success: Option<Expression>,
    /// The statuses after which messages wait for the target.
    pub(crate) pause_on: Vec<u16>,
}

/// A piece of a path.
#[derive(Debug)]
pub(crate) enum Segment {
    /// Text of the route.
    Fixed(String),
    /// A value of the message.
    Value(String, Expression),
    /// A whole URL from the message, which must be below that of the target.
    Url(Expression),
}

/// The body of a request.
#[derive(Debug)]
pub(crate) enum Body {
    /// The body of the message in this form.
    Message(BodyForm),
    /// The document in a SOAP envelope.
    Soap {
        /// The version.
        version: Version,
        /// The action.
        action: Option<Text>,
        /// The header elements.
        headers: Vec<SoapHeader>,
    },
    /// A GraphQL query with its variables.
    GraphQl {
        /// The query.
        query: Text,
        /// The variables.
        variables: Option<Expression>,
    },
}
