//! The way of a request through the gateway. Everything that can be refused without the body is refused before it is read.

use std::sync::Arc;

use bytes::Bytes;
use http::header::{ALLOW, CONNECTION, CONTENT_LENGTH, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE};
use http::request::Parts;
use http::{Method, StatusCode};
use trunkline_http::callers::{Caller, Denied};
use trunkline_http::rate::{Quota, Rate};
use trunkline_http::server::{self, Request, Response};

use crate::endpoint::settings::FixedResponse;
use crate::format::soap::Envelope;
use crate::message::{Message, Text};
use crate::route::body::form;
use crate::route::plan::door::Door;
use crate::route::{Plan, weight};
use crate::telemetry::http::Access;

use super::answer::{accepted, busy, empty, fixed, of_failure, problem, replied, unavailable, undelivered};
use super::callers::{Identified, count, has_role, identify, seconds};
use super::check::check;
use super::delivery::{Delivered, Undelivered, deliver};
use super::repeated::{Key, KeyedRequest};
use super::sender::Sender;
use super::shares::{Share, Shares};
use super::table::Found;
use super::{Door as Entrance, Now, coding, cors, handshake, message, push, soap};

/// The path of the OpenAPI document.
const OPENAPI: &str = "/openapi.json";
/// The path for the health checks of load balancers.
const READY: &str = "/readyz";

/// Answers a request.
pub(super) async fn enter(entrance: &Entrance, now: &Now, mut request: Request, access: &mut Access) -> Response {
    let Some(listener) = now.settings.listeners.get(&entrance.listener) else {
        return problem(StatusCode::NOT_FOUND, "The listener was removed");
    };
    let origin = cors::allowed(&request.head, &listener.origins);
    let table = now.tables.get(&entrance.listener);
    let pushed = push::answer(entrance, now, &mut request, access).await;
    let mut response = match (pushed, table.and_then(|table| table.service(request.head.uri.path()))) {
        (Some(response), _) => response,
        (None, Some(service)) => Box::pin(service.answer(entrance, now, &mut request, access)).await,
        (None, None) => route(entrance, now, &mut request, access).await,
    };
    if let Some(origin) = origin {
        cors::allow(&mut response, origin);
    }
    if !request.finish().await {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

/// A response that ends the way of a request.
pub(super) type Refused = Box<Response>;

fn refuse<T>(response: Response) -> Result<T, Refused> {
    Err(Box::new(response))
}

/// Answers a request by the route with its path and method.
pub(super) async fn route(entrance: &Entrance, now: &Now, request: &mut Request, access: &mut Access) -> Response {
    let path = request.head.uri.path().to_owned();
    let table = now.tables.get(&entrance.listener);
    match table.map_or(Found::Nothing, |table| table.find(&request.head.method, &path)) {
        Found::Route { plan, door, values } => {
            let visit = Visit { plan, door, values, envelope: None };
            accept(entrance, now, request, visit, access).await.unwrap_or_else(|refused| *refused)
        }
        Found::OtherMethods(methods) => {
            let special = cors::preflight(&request.head, &methods);
            special.or_else(|| handshake::subscribe(request, now, table, &path)).unwrap_or_else(|| {
                let mut response = problem(StatusCode::METHOD_NOT_ALLOWED, "The path does not have this method");
                response.headers_mut().extend(HeaderValue::from_str(&methods).ok().map(|methods| (ALLOW, methods)));
                response
            })
        }
        Found::Nothing => without_route(entrance, now, &request.head),
    }
}

/// A request for a known route.
pub(super) struct Visit<'v> {
    pub(super) plan: &'v Arc<Plan>,
    pub(super) door: &'v Door,
    /// The values in the path.
    pub(super) values: Vec<(String, Vec<u8>)>,
    /// The body of a SOAP request, which has been read to find the route, and its envelope.
    pub(super) envelope: Option<(Bytes, Envelope)>,
}

/// Returns the size of the largest body, unless the request announces a larger one.
pub(super) fn body_limit(entrance: &Entrance, now: &Now, plan: &Plan, head: &Parts) -> Result<usize, Refused> {
    let listener = now.settings.listeners.get(&entrance.listener);
    let most = listener.map_or(0, |listener| listener.body).min(plan.limits().body_bytes);
    let length = head.headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
    if length.is_some_and(|length: usize| length > most) {
        return refuse(problem(StatusCode::PAYLOAD_TOO_LARGE, &format!("The body is larger than {most} bytes")));
    }
    Ok(most)
}

/// Returns the URL of a request as its signature covers it.
pub(super) fn url(entrance: &Entrance, now: &Now, head: &Parts) -> String {
    let base = now.settings.listeners.get(&entrance.listener).and_then(|listener| listener.url.as_deref());
    format!("{}{}", base.unwrap_or_default().trim_end_matches('/'), head.uri)
}

pub(super) async fn read_body(request: &mut Request, most: usize) -> Result<Bytes, Refused> {
    request.body(most).await.map_err(|error| Box::new(problem(error.status(), &error.to_string())))
}

/// Checks a request, and delivers it to its route.
pub(super) async fn accept(
    entrance: &Entrance,
    now: &Now,
    request: &mut Request,
    Visit { plan, door, values, envelope }: Visit<'_>,
    access: &mut Access,
) -> Result<Response, Refused> {
    access.route = Some(Text::from(plan.name()));
    let most = body_limit(entrance, now, plan, &request.head)?;
    entrance.shared.inlet.accepts().map_err(|error| fail(&error.into(), access))?;
    let _connection = share(&entrance.connections, plan.queue(), 1, "limits.connections", access)?;
    let (url, accepted_callers) = (url(entrance, now, &request.head), door.callers.as_deref());
    // Most callers are known by a header. A signature covers the body, which is read first then.
    let early = identify(now, accepted_callers, &request.head, &request.peer, &url, None).await;
    let early = match early {
        Identified::NeedsBody => None,
        Identified::Denied(denied) => return refuse(deny(denied, access)),
        Identified::Caller(caller) => Some(admit(entrance, now, plan, door, caller, access).await?),
    };
    let (body, envelope) = match envelope {
        Some((body, envelope)) => (body, Some(envelope)),
        None => (read_body(request, most).await?, None),
    };
    let caller = match early {
        Some(caller) => caller,
        None => match identify(now, accepted_callers, &request.head, &request.peer, &url, Some(&body)).await {
            Identified::Caller(caller) => admit(entrance, now, plan, door, caller, access).await?,
            Identified::Denied(denied) => {
                return handshake::ping(request, now, door, &body).ok_or_else(|| Box::new(deny(denied, access)));
            }
            Identified::NeedsBody => return refuse(deny(Denied::Unidentified("no proof".to_owned()), access)),
        },
    };
    if push::is_foreign(&caller, &values) {
        return refuse(problem(StatusCode::FORBIDDEN, "A visitor may use only their own conversation"));
    }
    push::count_bytes(entrance, now, &caller, request, body.len(), access).await?;
    if let Some(response) = handshake::challenge(request, now, &caller, &body) {
        return Ok(response);
    }
    // `body` counts towards the limit of the listener until the response, also after a form is converted.
    let message = message::of_request(&request.head, body.clone(), door, values, &caller)
        .map_err(|failure| Box::new(of_failure(&failure, None)))?;
    let _memory = share(&entrance.bodies, plan.queue(), body.len(), "limits.bodies", access)?;
    let key = Key::of(&request.head)
        .map_err(|_| Box::new(problem(StatusCode::BAD_REQUEST, "The header `Idempotency-Key` is not valid")))?;
    let sender = Sender::new(plan.name(), &caller, &now.settings.callers, request, &body);
    let (message, keyed) = checked(entrance, plan, (message, envelope), key, sender, access).await?;
    let delivered = deliver(&entrance.shared, plan, door, message, keyed.as_ref()).await;
    Ok(match (delivered.map_err(|reason| fail(&reason, access))?, &door.response) {
        (Delivered::Replied(reply), _) => respond(entrance, plan, &request.head, reply, access).await,
        (Delivered::Accepted, Some(response)) => fixed(response),
        // Some senders of webhooks retry after any other status than 200.
        (Delivered::Accepted, None) if can_sign(now, &caller) => empty(StatusCode::OK),
        (Delivered::Accepted, None) => accepted(access.message_id.as_ref()),
    })
}

/// Takes a part of one of the listener's limits for a request. `holder` is the queue of a route, or the path of a service.
pub(super) fn share<'s>(
    shares: &'s Shares,
    holder: &Text,
    amount: usize,
    setting: &str,
    access: &mut Access,
) -> Result<Share<'s>, Refused> {
    shares.take(holder, amount).ok_or_else(|| {
        access.failed = Some(format!("the waiting requests of the route have used up its share of `{setting}`"));
        Box::new(busy())
    })
}

fn fail(reason: &Undelivered, access: &mut Access) -> Refused {
    access.failed = Some(reason.to_string());
    Box::new(undelivered(reason))
}

/// Returns the message with its final body and id, if the route accepts it from this sender.
async fn checked(
    entrance: &Entrance,
    plan: &Arc<Plan>,
    (mut message, envelope): (Message, Option<Envelope>),
    key: Option<Key>,
    sender: Sender,
    access: &mut Access,
) -> Result<(Message, Option<KeyedRequest>), Refused> {
    let signer = entrance.shared.inlet.signer().map_err(|error| fail(&error.into(), access))?;
    let (plan, bytes) = (Arc::clone(plan), weight(&message));
    let work = move || {
        let (route, door) = (plan.name(), plan.door()?);
        let converted = match envelope.zip(door.soap.as_ref()) {
            Some((envelope, operation)) => soap::unpack(envelope, operation, &mut message, plan.limits()),
            None => form::to_json(&mut message, plan.limits()),
        };
        let verdict = converted.and_then(|()| check(&plan, &mut message, sender.value.clone()));
        // After the conversion, the order of a form's fields makes no difference.
        let keyed = key.map(|key| KeyedRequest::new(&key, route, door, &sender, &message));
        sender.mark(&mut message, route, door, keyed.as_ref(), &signer);
        Some((verdict, message, keyed))
    };
    let Some((verdict, message, keyed)) = entrance.shared.large.run(bytes, work).await.flatten() else {
        return refuse(server::problem(StatusCode::INTERNAL_SERVER_ERROR));
    };
    access.message_id = message.properties.message_id.clone();
    match verdict {
        Ok(()) => Ok((message, keyed)),
        Err(failure) => refuse(of_failure(&failure, access.message_id.as_ref())),
    }
}

/// Returns the response with the reply of a route.
async fn respond(entrance: &Entrance, plan: &Plan, head: &Parts, reply: Message, access: &mut Access) -> Response {
    match coding::fit(reply, &head.headers, plan.limits().body_bytes, &entrance.shared.large).await {
        Ok(reply) => replied(&reply),
        Err(reason) => {
            access.failed = Some(reason);
            problem(StatusCode::BAD_GATEWAY, "The request was processed, but its compressed reply cannot be expanded")
        }
    }
}

/// Answers a request to a path that no route has. Two of these paths belong to the gateway.
fn without_route(entrance: &Entrance, now: &Now, head: &Parts) -> Response {
    let nothing = || problem(StatusCode::NOT_FOUND, "There is nothing at this path");
    match head.uri.path() {
        _ if head.method != Method::GET && head.method != Method::HEAD => nothing(),
        // One route that is paused must not keep requests from all others, so only the broker counts.
        READY if entrance.shared.inlet.accepts().is_ok() => empty(StatusCode::OK),
        READY => unavailable(),
        OPENAPI => now.settings.documents.get(&entrance.listener).map_or_else(nothing, |document| {
            let body = String::clone(document);
            fixed(&FixedResponse { body, content_type: Some("application/json".to_owned()) })
        }),
        _ => nothing(),
    }
}

/// Checks roles and quotas of an identified caller.
async fn admit(
    entrance: &Entrance,
    now: &Now,
    plan: &Plan,
    door: &Door,
    caller: Caller,
    access: &mut Access,
) -> Result<Caller, Refused> {
    access.caller = Some(caller.name.clone());
    if !has_role(door, &caller) {
        return refuse(problem(StatusCode::FORBIDDEN, "The caller may not use this path"));
    }
    if let Some((rate, quota)) = count(&entrance.shared.quotas, now, &caller, plan.name()).await {
        within_quota(rate, quota, access)?;
    }
    Ok(caller)
}

/// Refuses a request that exceeds its rate.
pub(super) fn within_quota(rate: Rate, quota: Quota, access: &mut Access) -> Result<(), Refused> {
    access.quota = Some((rate, quota));
    let Some(wait) = quota.retry_after else { return Ok(()) };
    let mut response = problem(StatusCode::TOO_MANY_REQUESTS, "The caller has sent too many requests");
    response.headers_mut().insert(RETRY_AFTER, seconds(wait).into());
    refuse(response)
}

/// Tells the caller its rate limit.
pub(super) fn limits(response: &mut Response, rate: Rate, quota: Quota) {
    let headers = response.headers_mut();
    headers.insert("ratelimit-limit", u64::from(rate.events).into());
    headers.insert("ratelimit-remaining", u64::from(quota.remaining).into());
    headers.insert("ratelimit-reset", seconds(quota.reset).into());
}

pub(super) fn deny(denied: Denied, access: &mut Access) -> Response {
    match denied {
        Denied::Unidentified(reason) => {
            access.denied = Some(reason);
            let mut response = problem(StatusCode::UNAUTHORIZED, "The caller is unknown");
            response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
            response
        }
        Denied::TooMany(wait) => {
            access.denied = Some("too many failed attempts from this address".to_owned());
            let mut response = problem(StatusCode::TOO_MANY_REQUESTS, "Too many failed attempts");
            response.headers_mut().insert(RETRY_AFTER, seconds(wait).into());
            response
        }
        Denied::Unavailable(reason) => {
            access.denied = Some(reason);
            unavailable()
        }
    }
}

/// Whether the caller sends signed webhooks. Not all of them have the id of their delivery.
fn can_sign(now: &Now, caller: &Caller) -> bool {
    now.settings.callers.needs_body(std::slice::from_ref(&caller.name))
}
