//! SOAP services: the routes of a path as its operations. The element in the body selects the route, so the body is read
//! before the route is known. From there, a request takes the same way as any other.

mod response;

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HOST};
use http::{Method, StatusCode};
use trunkline_http::callers::Denied;
use trunkline_http::server::{self, Request, Response};

use crate::format::soap::{Body, Envelope, VERSION_MISMATCH, Version};
use crate::format::xml::ExpandedName;
use crate::message::{Failure, Field, Kind, Limits, Message, Properties, Stage, Text};
use crate::route::body;
use crate::route::plan::door::{Door, SoapOperation, root_of};
use crate::route::view::wsdl::{Description, SCHEMA};
use crate::route::{Plan, weight};
use crate::runtime::LARGE;
use crate::telemetry::http::Access;

use super::answer::{of_failure, problem, with};
use super::callers::{Identified, identify};
use super::entrance::{self, Refused, Visit};
use super::table::Found;
use super::{Door as Entrance, Now, message};

/// The prefix of the message's headers that hold header elements.
const HEADER_PREFIX: &str = "soap-";
/// The size of such a header in bytes. It includes the namespace declarations of the envelope.
const LARGEST_HEADER: usize = 16 << 10;
/// The content type of a document, and of a description.
const XML: &str = "text/xml; charset=utf-8";

/// The SOAP routes of one path.
pub(super) struct Service {
    path: Text,
    plans: Vec<Arc<Plan>>,
    /// The callers of any operation; `None` if one is open to anyone.
    callers: Option<Vec<Arc<str>>>,
    description: OnceLock<Description>,
}

impl Service {
    /// Returns the service of a path, if it has SOAP routes.
    pub(super) fn of(path: &str, plans: &[Arc<Plan>]) -> Option<Self> {
        let plans: Vec<Arc<Plan>> = plans.iter().filter(|plan| operation(plan).is_some()).cloned().collect();
        let callers: Option<Vec<_>> = plans.iter().map(|plan| plan.door()?.callers.clone()).collect();
        let callers = callers.map(|lists| lists.concat().into_iter().collect::<BTreeSet<_>>().into_iter().collect());
        (!plans.is_empty()).then(|| Self { path: path.into(), plans, callers, description: OnceLock::new() })
    }

    /// Answers a request to the path.
    pub(super) async fn answer(
        self: &Arc<Self>,
        entrance: &Entrance,
        now: &Now,
        request: &mut Request,
        access: &mut Access,
    ) -> Response {
        if let Some(response) = self.describe(entrance, now, request).await {
            return response;
        }
        let (Some(first), &Method::POST) = (self.plans.first(), &request.head.method) else {
            return entrance::route(entrance, now, request, access).await;
        };
        let label = request.head.headers.get(CONTENT_TYPE).and_then(|label| label.to_str().ok()).unwrap_or_default();
        // Until the envelope is read, the content type tells the version. With MTOM, it is in a parameter.
        let mut version =
            if label.to_ascii_lowercase().contains("application/soap+xml") { Version::V12 } else { Version::V11 };
        let response = match self.open(entrance, now, first, request, access).await {
            Ok((_, Err(failure))) if is_version_mismatch(&failure) => return response::version_mismatch(),
            Ok((_, Err(failure))) => of_failure(&failure, None),
            Err(refused) => *refused,
            Ok((body, Ok(envelope))) => {
                version = envelope.version;
                match self.visit(entrance, now, request, (body, envelope)) {
                    Ok(visit) => {
                        let has_response = visit.door.soap.as_ref().is_some_and(|soap| soap.response.is_some());
                        let response = entrance::accept(entrance, now, request, visit, access).await;
                        match response.unwrap_or_else(|refused| *refused) {
                            // Clients cannot read an empty body in the place of the element that the WSDL promises.
                            empty if has_response && empty.status() == StatusCode::NO_CONTENT => {
                                return response::without_reply(version);
                            }
                            response => response,
                        }
                    }
                    Err(fault) => return *fault,
                }
            }
        };
        response::enveloped(response, version, first.limits(), &entrance.shared.large).await
    }

    /// Reads the envelope, if the caller may use any operation.
    async fn open(
        &self,
        entrance: &Entrance,
        now: &Now,
        first: &Plan,
        request: &mut Request,
        access: &mut Access,
    ) -> Result<(Bytes, Result<Envelope, Failure>), Refused> {
        let most = entrance::body_limit(entrance, now, first, &request.head)?;
        let _connection = entrance::share(&entrance.connections, &self.path, 1, "limits.connections", access)?;
        let (url, callers) = (entrance::url(entrance, now, &request.head), self.callers.as_deref());
        let mut identified = identify(now, callers, &request.head, &request.peer, &url, None).await;
        let mut body = Bytes::new();
        if !matches!(identified, Identified::Denied(_)) {
            body = entrance::read_body(request, most).await?;
        }
        if matches!(identified, Identified::NeedsBody) {
            identified = identify(now, callers, &request.head, &request.peer, &url, Some(&body)).await;
        }
        match identified {
            Identified::Caller(caller) => access.caller = Some(caller.name),
            Identified::Denied(denied) => return Err(entrance::deny(denied, access).into()),
            Identified::NeedsBody => {
                return Err(entrance::deny(Denied::Unidentified("no proof".to_owned()), access).into());
            }
        }
        let label = |name| message::one(&request.head, name).map_err(|failure| Box::new(of_failure(&failure, None)));
        let properties = Properties {
            content_type: label(&CONTENT_TYPE)?,
            content_encoding: label(&CONTENT_ENCODING)?,
            ..Properties::default()
        };
        let (sent, limits) = (
            Message { body: body.clone(), properties: properties.into(), ..Message::default() },
            first.limits().clone(),
        );
        let bytes = weight(&sent);
        let read = move || {
            let text = body::soap::envelope_text(&sent, &limits, Stage::Receive)?;
            Envelope::read(&text, &limits).map_err(|violation| body::failure(violation.into(), Stage::Receive))
        };
        let envelope = entrance.shared.large.run(bytes, read).await;
        Ok((body, envelope.ok_or_else(|| server::problem(StatusCode::INTERNAL_SERVER_ERROR))?))
    }

    /// Finds the route for an envelope. The error is a fault.
    fn visit(
        &self,
        entrance: &Entrance,
        now: &Now,
        request: &Request,
        (body, envelope): (Bytes, Envelope),
    ) -> Result<Visit<'_>, Refused> {
        let root = match &envelope.body {
            Body::Document(document) => Some(&document.name),
            Body::Fault(_) => return Err(response::refusal(envelope.version, "A request cannot be a fault").into()),
            _ => None,
        };
        let with_root = |root: Option<&ExpandedName>| {
            self.plans
                .iter()
                .filter_map(|plan| Some((plan, operation(plan)?)))
                .find(|(_, (_, soap))| soap.root.as_ref() == root)
        };
        let Some((plan, (door, soap))) = with_root(root).or_else(|| with_root(None)) else {
            let reason = root.map_or("The SOAP body is empty".to_owned(), |ExpandedName { namespace, local }| {
                format!(
                    "No operation accepts the element `{local:.200}` of the namespace `{namespace:.200}`",
                    local = local.as_str(),
                    namespace = namespace.as_str()
                )
            });
            return Err(response::refusal(envelope.version, &reason).into());
        };
        let is_known = |name: &ExpandedName| soap.headers.iter().any(|contract| root_of(contract) == Some(name));
        let unknown: Vec<_> = envelope
            .headers
            .iter()
            .filter(|one| one.must_understand && !is_known(&one.name))
            .map(|one| &one.name)
            .collect();
        if !unknown.is_empty() {
            return Err(response::not_understood(envelope.version, &unknown).into());
        }
        let values =
            match now.tables.get(&entrance.listener).map(|table| table.find(&Method::POST, request.head.uri.path())) {
                Some(Found::Route { values, .. }) => values,
                _ => Vec::new(),
            };
        Ok(Visit { plan, door, values, envelope: Some((body, envelope)) })
    }

    /// Answers `?wsdl`, and the requests for its schemas.
    async fn describe(self: &Arc<Self>, entrance: &Entrance, now: &Now, request: &Request) -> Option<Response> {
        let head = &request.head;
        let query = head.uri.query().filter(|_| head.method == Method::GET || head.method == Method::HEAD)?;
        let schema = match query.split_once('=').unwrap_or((query, "")) {
            (name, "") if name.eq_ignore_ascii_case("wsdl") => None,
            (SCHEMA, number) => Some(number.parse().ok()?),
            _ => return None,
        };
        // A listener that hides its OpenAPI document hides its contracts.
        let is_public = now.settings.documents.contains_key(&entrance.listener);
        let listener = now.settings.listeners.get(&entrance.listener).filter(|_| is_public)?;
        let base = listener.url.clone().unwrap_or_else(|| {
            let host = head
                .headers
                .get(HOST)
                .and_then(|host| host.to_str().ok())
                .or(head.uri.authority().map(|host| host.as_str()));
            format!("{}://{}", if request.peer.is_secure { "https" } else { "http" }, host.unwrap_or("localhost"))
        });
        let (service, url) = (Arc::clone(self), format!("{}{}", base.trim_end_matches('/'), head.uri.path()));
        let write = move || {
            let description = service.description.get_or_init(|| Description::new(&service.path, &service.plans));
            schema.map_or_else(|| Some(description.wsdl(&url)), |number| description.schema(number).map(str::to_owned))
        };
        Some(match entrance.shared.large.run(LARGE, write).await.flatten() {
            Some(text) => with(StatusCode::OK, Some(XML), text),
            None => problem(StatusCode::NOT_FOUND, "The service has no such schema"),
        })
    }
}

fn operation(plan: &Plan) -> Option<(&Door, &SoapOperation)> {
    let door = plan.door()?;
    Some((door, door.soap.as_ref()?))
}

fn is_version_mismatch(failure: &Failure) -> bool {
    failure
        .violations
        .iter()
        .flat_map(|violations| violations.iter())
        .any(|violation| violation.rule == VERSION_MISMATCH)
}

/// Replaces the body of a message with the document of its envelope, and adds the header elements of the operation.
pub(super) fn unpack(
    envelope: Envelope,
    operation: &SoapOperation,
    message: &mut Message,
    limits: &Limits,
) -> Result<(), Failure> {
    for block in &envelope.headers {
        let Some(contract) = operation.headers.iter().find(|contract| root_of(contract) == Some(&block.name)) else {
            continue;
        };
        let name = format!("{HEADER_PREFIX}{}", block.name.local);
        let invalid = |violations| body::failure(violations, Stage::Receive);
        let text =
            block.without_soap_attributes(envelope.version, limits).map_err(|violation| invalid(violation.into()))?;
        if text.len() > LARGEST_HEADER {
            return Err(body::refused(Kind::Limit, format!("`{name}` is longer than {LARGEST_HEADER} bytes")));
        }
        contract.read_text(&text, limits).map_err(invalid)?;
        if message.headers.insert(Text::from(name.as_str()), Field::text(text)).is_some() {
            return Err(message::repeated(&name));
        }
    }
    message.body = if let Body::Document(document) = envelope.body { document.text.into() } else { Bytes::new() };
    message.properties.content_type = Some(Text::borrowed(XML));
    message.properties.content_encoding = None;
    body::check_size(&message.body, limits, Stage::Receive)
}
