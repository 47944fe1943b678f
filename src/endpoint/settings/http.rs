//! The settings of HTTP endpoints in route files.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;

use super::omitted;

/// An HTTP path on which callers reach the route. The bus puts each accepted request into the queue of the route.
///
/// A route with `reply` answers with the reply. Any other route answers as soon as the broker has confirmed the message.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HttpSource {
    /// The path, such as `/api/orders/{id}`. Values in braces become headers of the message with the prefix `path-`.
    pub path: Spanned<String>,
    /// The method; `POST` if omitted.
    #[serde(default)]
    pub method: Option<Spanned<Method>>,
    /// The callers that may use the path: names from `http.callers` of the settings, or `anyone`.
    pub callers: Spanned<AcceptedCallers>,
    /// Roles, of which the caller needs one. If omitted, the caller needs none.
    #[serde(default)]
    pub roles: Vec<Spanned<String>>,
    /// A jq expression that decides whether the caller may send this document, such as
    /// `$headers["path-plant"] == $caller.claims.plant`. It can read the document, `$headers` and `$caller` with `name`,
    /// `roles`, `claims` and `address`.
    #[serde(default)]
    pub allow: Option<Spanned<String>>,
    /// The listener from `http.listeners` of the settings. It can be omitted if there is only one.
    #[serde(default)]
    pub listener: Option<Spanned<String>>,
    /// The maximum time to wait for the reply, such as `5s`; 10 seconds if omitted, at most 15 minutes. A route without
    /// `reply` waits this long for the confirm of the broker.
    #[serde(default)]
    pub timeout: Option<Spanned<String>>,
    /// The request headers that become headers of the message, such as `x-shopify-topic`. No others do.
    #[serde(default)]
    pub headers: Vec<Spanned<String>>,
    /// The query parameters that become headers of the message, with the prefix `query-`. No others do.
    #[serde(default)]
    pub query: Vec<Spanned<String>>,
    /// The response to an accepted message in a route without `reply`. If omitted, it has the id of the message.
    #[serde(default)]
    pub response: Option<FixedResponse>,
    /// Takes the document out of a SOAP envelope, and answers with an envelope or a fault. Write `soap: {}` for the
    /// defaults. Several such routes can share a path if they accept different root elements.
    #[serde(default)]
    pub soap: Option<Box<Spanned<SoapSource>>>,
}

/// A route as an operation of a SOAP service. It accepts the versions 1.1 and 1.2.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SoapSource {
    /// The name of the operation in the WSDL. If omitted, it is the name of the root element.
    #[serde(default)]
    pub operation: Option<Spanned<String>>,
    /// The header elements that the route understands, as contracts such as `erp#Tenant`. Each is validated, and
    /// becomes a header of the message with its XML, such as `soap-Tenant`.
    #[serde(default)]
    pub headers: Vec<Spanned<String>>,
}

/// A method.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    /// Reads something.
    Get,
    /// Sends something. A repeated request may have its effect twice.
    #[default]
    Post,
    /// Replaces something.
    Put,
    /// Changes a part of something.
    Patch,
    /// Removes something.
    Delete,
}

impl Method {
    /// Returns the name in a request.
    pub fn name(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }

    /// Whether a request has a body.
    pub fn has_body(self) -> bool {
        !matches!(self, Self::Get | Self::Delete)
    }

    /// Whether a repeated request has the same effect as a single one (RFC 9110, section 9.2.2).
    pub fn is_idempotent(self) -> bool {
        !matches!(self, Self::Post | Self::Patch)
    }
}

/// The callers of a path.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum AcceptedCallers {
    /// Every caller, even without a proof of its identity.
    Anyone(Anyone),
    /// The named callers.
    Named(Vec<String>),
}

/// The word `anyone`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Anyone {
    /// Every caller.
    Anyone,
}

/// A fixed response, for senders that expect a certain one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct FixedResponse {
    /// The body; empty if omitted.
    pub body: String,
    /// The content type of the body, such as `text/xml`; `text/plain` if omitted.
    pub content_type: Option<String>,
}

/// An operation of a system that speaks HTTP. The URL of the system and its login are in the settings, under
/// `http.targets`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HttpTarget {
    /// The name of the target in the settings.
    pub target: Spanned<String>,
    /// The method; `POST` if omitted. With `GET` and `DELETE`, the request has no body.
    #[serde(default)]
    pub method: Option<Spanned<Method>>,
    /// The path below the URL of the target, such as `/orders/{id}`. `values` has an expression for each name in braces.
    /// Required without `url_from`.
    #[serde(default = "omitted")]
    pub path: Spanned<String>,
    /// A jq expression that returns the whole URL, such as `.response_url`. The URL must be below that of the target.
    /// Excludes `path`.
    #[serde(default)]
    pub url_from: Option<Spanned<String>>,
    /// The values of the path: jq expressions, such as `{ id: .order.id }`. Each value is encoded as one segment.
    #[serde(default)]
    pub values: BTreeMap<String, Spanned<String>>,
    /// The query parameters: jq expressions, such as `{ since: .from }`. A parameter whose value is `null` is omitted.
    #[serde(default)]
    pub query: BTreeMap<String, Spanned<String>>,
    /// The headers of the request: jq expressions, such as `{ X-Tenant: $headers.tenant }`. A header whose value is
    /// `null` is omitted. Headers of the message are not sent.
    #[serde(default)]
    pub headers: BTreeMap<String, Spanned<String>>,
    /// The form of the body; `document` if omitted.
    #[serde(default)]
    pub body: BodyForm,
    /// The notation of arrays and objects in query parameters and in the fields of `body: form`, by name, such as
    /// `{ tags: { style: form, explode: false } }`. The name `*` stands for all others. Without a style, an array is
    /// repeated in a form, and anything else is JSON text.
    #[serde(default)]
    pub styles: BTreeMap<String, Spanned<ParameterStyle>>,
    /// Puts the document into a SOAP envelope, and takes the answer out of its envelope. A fault is a failure.
    #[serde(default)]
    pub soap: Option<Soap>,
    /// Sends a GraphQL query instead of the document. The answer is `data`. An answer with `errors` or without `data` is
    /// a failure.
    #[serde(default)]
    pub graphql: Option<GraphQl>,
    /// A jq expression that decides whether an answer is a success, such as `.body.ok`. Its input has `status`, `headers`
    /// and `body`. It returns `true`, `{ retry: "30s" }` or `{ retry: 30 }` for a transient failure, or
    /// `{ fail: "the reason" }` for a permanent one. If omitted, a status from 200 to 299 is a success. Any other
    /// status also decides if the expression fails or returns something else.
    #[serde(default)]
    pub success: Option<Spanned<String>>,
    /// A jq expression that finds the next page of a list, such as `.links.next`. Its input has `status`, `headers` and
    /// `body` of the answer, and `links` with the URLs of the header `Link`. It returns a URL below that of the target, or
    /// an object with the query parameters that change, such as `{ page: 2 }`, or `null` after the last page. The reply is
    /// an array with the documents of all pages. A relative URL refers to the page that has just arrived.
    #[serde(default)]
    pub next_page: Option<Spanned<String>>,
    /// Whether a repeated request does no harm. If omitted, `GET`, `PUT`, `DELETE` and GraphQL queries are repeatable,
    /// and no others. A request that is not repeatable is never sent twice: if its outcome is unknown, the message
    /// becomes a dead letter.
    #[serde(default)]
    pub repeatable: Option<bool>,
    /// The header in which the target expects a unique id of the request, such as `Idempotency-Key`. It makes the request
    /// repeatable.
    #[serde(default)]
    pub idempotency_header: Option<Spanned<String>>,
}

/// The form of a request body.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum BodyForm {
    /// The document as it is, in JSON or XML.
    #[default]
    Document,
    /// The members of the document as an HTML form (`application/x-www-form-urlencoded`).
    Form,
    /// No body.
    None,
    /// A form with the path of each value as its name, such as `metadata[order]=1`. Stripe and PHP read this notation.
    NestedForm,
    /// The document is a string, which is sent as `text/plain` in UTF-8. `headers` can set another `Content-Type`.
    Text,
}

/// The notation of a parameter, as OpenAPI defines it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct ParameterStyle {
    /// The style; `form` if omitted.
    pub style: Style,
    /// Whether each item or member is a parameter of its own. If omitted, it is true for `form` and `deepObject`.
    pub explode: Option<bool>,
}

/// A style of OpenAPI.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum Style {
    /// `tags=a&tags=b`, or `tags=a,b` without `explode`.
    #[default]
    Form,
    /// `tags=a%20b`.
    SpaceDelimited,
    /// `tags=a%7Cb`.
    PipeDelimited,
    /// `filter[state]=open`. Items have their index, such as `tags[0]=a`.
    DeepObject,
}

/// A SOAP operation.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Soap {
    /// The version, `"1.1"` or `"1.2"`; `"1.1"` if omitted.
    #[serde(default)]
    pub version: SoapVersion,
    /// The action, such as `urn:erp:order:create`.
    #[serde(default)]
    pub action: Option<String>,
    /// Header elements by their contracts. Each value is a jq expression that returns the content of the element, such
    /// as `{ 'erp#Session': '{ id: $headers.session }' }`. An element whose value is `null` is omitted.
    #[serde(default)]
    pub headers: BTreeMap<String, Spanned<String>>,
    /// Header elements without a contract: jq expressions that return an element as `fromxml` does, such as
    /// `{ name: "Tenant", ns: "urn:erp", children: [.tenant] }`, or `null`.
    #[serde(default)]
    pub elements: Vec<Spanned<String>>,
}

/// A version of SOAP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
pub enum SoapVersion {
    /// SOAP 1.1.
    #[default]
    #[serde(rename = "1.1")]
    V11,
    /// SOAP 1.2.
    #[serde(rename = "1.2")]
    V12,
}

/// A GraphQL operation.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GraphQl {
    /// The text of the query or mutation.
    pub query: Spanned<String>,
    /// A jq expression that returns the variables, such as `{ sku: .sku }`. If omitted, the query has none.
    #[serde(default)]
    pub variables: Option<Spanned<String>>,
}
