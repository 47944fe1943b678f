//! Responses as envelopes and faults.

use http::StatusCode;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderValue, VARY};
use http_body_util::Full;
use trunkline_http::server::{self, Response};

use crate::format::json;
use crate::format::soap::{Code, Version, wrap_with};
use crate::format::xml::{ExpandedName, escaped, is_ncname};
use crate::gateway::answer::with;
use crate::gateway::large::LargeBodies;
use crate::message::{Limits, Message, Properties, Stage, Text, Value};
use crate::route::body;
use crate::route::recovery::problem::MEDIA_TYPE;
use crate::route::weight;

/// The namespace of problem documents in XML (RFC 9457, appendix B).
const PROBLEM: &str = "urn:ietf:rfc:7807";
/// The statuses that a fault keeps, because proxies and HTTP libraries act on them.
const KEPT: [u16; 8] = [401, 403, 408, 409, 413, 415, 429, 503];

/// Converts any response of the gateway. Its headers stay.
pub(super) async fn enveloped(response: Response, version: Version, limits: &Limits, large: &LargeBodies) -> Response {
    let (mut head, content) = response.into_parts();
    let mut label = |name| head.headers.remove(name).and_then(|value| value.to_str().ok().map(Text::from));
    let properties = Properties {
        content_type: label(CONTENT_TYPE),
        content_encoding: label(CONTENT_ENCODING),
        ..Properties::default()
    };
    head.headers.remove(VARY);
    // The response to a one-way operation has no envelope (WS-I Basic Profile, R2714).
    if head.status == StatusCode::ACCEPTED && properties.content_type.as_deref() == Some("application/json") {
        return Response::from_parts(head, Full::default());
    }
    let reply =
        Message { body: content.into_inner().unwrap_or_default(), properties: properties.into(), ..Message::default() };
    let (status, limits) = (head.status, limits.clone());
    let Some((status, envelope)) = large.run(weight(&reply), move || envelope(status, &reply, version, &limits)).await
    else {
        return server::problem(StatusCode::INTERNAL_SERVER_ERROR);
    };
    head.status = status;
    head.headers.insert(CONTENT_TYPE, HeaderValue::from_static(version.content_type()));
    Response::from_parts(head, Full::new(envelope.into()))
}

/// Returns the status and the envelope for a reply. The XML body of an error is the detail of its fault.
fn envelope(status: StatusCode, reply: &Message, version: Version, limits: &Limits) -> (StatusCode, String) {
    let is_problem = reply.properties.content_type.as_deref() == Some(MEDIA_TYPE);
    let problem = is_problem.then(|| body::read(reply, None, limits, Stage::Process).ok()).flatten();
    let element =
        problem.as_ref().map_or_else(|| body::soap::element(reply, limits).ok(), |problem| Some(as_xml(problem)));
    let code = if status.is_client_error() { Code::Sender } else { Code::Receiver };
    let reason = match (&element, problem.as_ref().and_then(|problem| problem.get("detail")?.as_str())) {
        (Some(element), _) if status.is_success() => return (StatusCode::OK, wrap_with("", element, version)),
        (None, _) if status.is_success() => "The request was processed, but its reply is not XML",
        (_, Some(detail)) => detail,
        (_, None) => status.canonical_reason().unwrap_or("Error"),
    };
    let fault = code.fault(version, reason, &element.unwrap_or_default());
    (if KEPT.contains(&status.as_u16()) { status } else { status_of(code, version) }, wrap_with("", &fault, version))
}

/// Returns the status of a fault, as the HTTP bindings of SOAP define it.
fn status_of(code: Code, version: Version) -> StatusCode {
    if (code, version) == (Code::Sender, Version::V12) {
        StatusCode::BAD_REQUEST
    } else {
        StatusCode::INTERNAL_SERVER_ERROR
    }
}

fn as_xml(problem: &Value) -> String {
    format!("<problem xmlns=\"{PROBLEM}\">{}</problem>", content(problem))
}

/// The recursion is no deeper than the limit of the reader.
fn content(value: &Value) -> String {
    match value {
        Value::Object(members) => members
            .iter()
            .filter(|(name, _)| is_ncname(name))
            .map(|(name, value)| format!("<{name}>{}</{name}>", content(value)))
            .collect(),
        Value::Array(items) => items.iter().map(|item| format!("<i>{}</i>", content(item))).collect(),
        Value::String(text) => escaped(text),
        other => json::compact(other),
    }
}

fn fault(code: Code, version: Version, reason: &str, headers: &str) -> Response {
    let envelope = wrap_with(headers, &code.fault(version, reason, ""), version);
    with(status_of(code, version), Some(version.content_type()), envelope)
}

/// Returns the fault for a request that no route accepts.
pub(super) fn refusal(version: Version, reason: &str) -> Response {
    fault(Code::Sender, version, reason, "")
}

/// Returns the fault for a request that a route has dropped, for example with `filter`.
pub(super) fn without_reply(version: Version) -> Response {
    fault(Code::Receiver, version, "The request was processed without a reply", "")
}

/// Returns the fault for mandatory header elements that the operation does not know (SOAP 1.2, section 5.4.8).
pub(super) fn not_understood(version: Version, names: &[&ExpandedName]) -> Response {
    let block = |name: &&ExpandedName| match name.namespace.as_str() {
        "" => format!("<soap:NotUnderstood qname=\"{}\"/>", name.local),
        namespace => format!("<soap:NotUnderstood qname=\"h:{}\" xmlns:h=\"{}\"/>", name.local, escaped(namespace)),
    };
    let headers: String = names.iter().filter(|_| version == Version::V12).map(block).collect();
    let locals: Vec<String> = names.iter().map(|name| format!("`{}`", name.local)).collect();
    fault(
        Code::MustUnderstand,
        version,
        &format!("The operation does not understand the header {}", locals.join(", ")),
        &headers,
    )
}

/// Returns the fault for an envelope in an unknown namespace (SOAP 1.2, appendix A).
pub(super) fn version_mismatch() -> Response {
    let supported =
        |version: Version| format!("<up:SupportedEnvelope qname=\"v:Envelope\" xmlns:v=\"{}\"/>", version.namespace());
    let versions = [Version::V12, Version::V11].map(supported).concat();
    let upgrade = format!("<up:Upgrade xmlns:up=\"{}\">{versions}</up:Upgrade>", Version::V12.namespace());
    fault(Code::VersionMismatch, Version::V11, "The envelope is not of SOAP 1.1 or 1.2", &upgrade)
}
