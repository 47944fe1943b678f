//! The responses of an OpenAPI document.

use serde_json::{Map, Value, json};

use crate::endpoint::settings::FixedResponse;
use crate::route::plan::Plan;
use crate::route::plan::door::Door;
use crate::route::recovery::problem::MEDIA_TYPE;

use super::schemas::{PROBLEM, Schemas};

/// The name of the response to an accepted message.
const ACCEPTED: &str = "accepted";

/// The error responses: status, name and description.
const PROBLEMS: [(u16, &str, &str); 11] = [
    (400, "bad_request", "The request cannot be read."),
    (401, "unauthorized", "The identity of the caller is not proven."),
    (403, "forbidden", "The caller is not allowed to send this request."),
    (413, "content_too_large", "The body or a parameter is too large."),
    (415, "unsupported_media_type", "The content type or the content encoding is not supported."),
    (422, "unprocessable_content", "The body does not match its schema, or the request was rejected."),
    (429, "too_many_requests", "The caller has sent too many requests."),
    (500, "internal_server_error", "The request could not be processed."),
    (502, "bad_gateway", "A system behind the bus reported an error."),
    (503, "service_unavailable", "The service is temporarily unavailable. Retry the request later."),
    (504, "gateway_timeout", "There was no reply in time. The request may have been processed."),
];

/// The response of a route that rejects requests. It stands for all other statuses from 400 to 499.
const REJECTED: (u16, &str, &str) = (499, "rejected", "The request was rejected.");

/// The responses that several operations share.
#[derive(Debug, Default)]
pub(super) struct Responses {
    /// The used responses by name.
    pub(super) components: Map<String, Value>,
}

impl Responses {
    /// Returns the responses of a route by status.
    pub(super) fn of(&mut self, plan: &Plan, door: &Door, schemas: &mut Schemas) -> Value {
        let mut responses = Map::new();
        let mut add = |status: u16, response: Value| {
            responses.insert(if status == REJECTED.0 { "4XX".to_owned() } else { status.to_string() }, response);
        };
        match (plan.reply(), &door.response) {
            (Some(contract), _) => {
                let contracts: Vec<_> = contract.into_iter().collect();
                add(200, json!({ "description": "The reply.", "content": schemas.content(&contracts) }));
                add(204, json!({ "description": "The request was accepted, but there is no reply to it." }));
            }
            (None, Some(response)) => add(200, fixed(response)),
            (None, None) => add(202, self.shared(ACCEPTED, accepted)),
        }
        let problems = PROBLEMS.into_iter().filter(|(status, ..)| is_possible(*status, plan, door));
        let rejects = plan.all_steps().iter().any(|placed| placed.step.rejects());
        for (status, name, description) in problems.chain(rejects.then_some(REJECTED)) {
            let response = match plan.error_form() {
                // The bus refuses these requests before they reach the route.
                Some(form) if !matches!(status, 401 | 403 | 429) => {
                    let custom = match &form.contract {
                        Some(contract) => schemas.content(&[contract]),
                        None => json!({ "application/json": {} }),
                    };
                    let mut response = problem(status, description);
                    let content = response.get_mut("content").and_then(Value::as_object_mut);
                    if let (Some(content), Value::Object(custom)) = (content, custom) {
                        content.extend(custom);
                    }
                    response
                }
                _ => self.shared(name, || problem(status, description)),
            };
            add(status, response);
        }
        responses.into()
    }

    /// Returns a reference to a shared response. Creates the response if it does not exist.
    fn shared(&mut self, name: &str, create: impl FnOnce() -> Value) -> Value {
        self.components.entry(name).or_insert_with(create);
        json!({ "$ref": format!("#/components/responses/{name}") })
    }
}

/// Whether a request to the route can fail with this status.
fn is_possible(status: u16, plan: &Plan, door: &Door) -> bool {
    let (has_body, has_reply) = (door.method.has_body(), plan.reply().is_some());
    match status {
        401 | 429 => door.callers.is_some(),
        403 => door.callers.is_some() || door.allow.is_some(),
        415 => has_body,
        422 => has_body || has_reply,
        502 | 504 => has_reply,
        _ => true,
    }
}

fn problem(status: u16, description: &str) -> Value {
    let schema = json!({ "$ref": format!("#/components/schemas/{PROBLEM}") });
    let mut response = json!({ "description": description, "content": { MEDIA_TYPE: { "schema": schema } } });
    let headers = match status {
        401 => json!({ "WWW-Authenticate": {
            "description": "The accepted proofs of identity.",
            "schema": { "type": "string" },
        } }),
        429 | 503 => json!({ "Retry-After": {
            "description": "The number of seconds to wait before the next attempt.",
            "schema": { "type": "integer" },
        } }),
        _ => return response,
    };
    if let Some(response) = response.as_object_mut() {
        response.insert("headers".to_owned(), headers);
    }
    response
}

fn accepted() -> Value {
    json!({
        "description": "The message was accepted. It is processed later.",
        "content": { "application/json": { "schema": {
            "type": "object",
            "properties": { "message_id": { "description": "The id of the message.", "type": "string" } },
            "required": ["message_id"],
        } } },
    })
}

fn fixed(response: &FixedResponse) -> Value {
    let description = "The message was accepted. It is processed later.";
    if response.body.is_empty() {
        return json!({ "description": description });
    }
    let media_type = response.content_type.as_deref().unwrap_or("text/plain");
    let document = media_type.contains("json").then(|| serde_json::from_str(&response.body).ok()).flatten();
    let body = document.unwrap_or_else(|| Value::from(response.body.as_str()));
    json!({ "description": description, "content": { media_type: { "schema": { "const": body } } } })
}
