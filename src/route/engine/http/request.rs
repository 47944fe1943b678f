//! From a message to an HTTP request.

use std::sync::Arc;

use bytes::Bytes;

use crate::endpoint::settings::BodyForm;
use crate::endpoint::{Address, HttpRequest};
use crate::format::{json, soap};
use crate::message::{Failure, Kind, Message, Stage, Text, Value};
use crate::route::body;
use crate::route::engine::run::Run;

use super::encode::{encode, header, segment, text};
use super::{Body, Operation, Segment};

impl Operation {
    /// Returns the address of the request for a message, with its path, query and headers.
    pub(crate) fn address(&self, run: &mut Run<'_>) -> Result<Address, Failure> {
        let mut path = String::new();
        for part in &self.path {
            match part {
                Segment::Fixed(text) => path.push_str(text),
                Segment::Value(name, value) => path.push_str(&segment(name, &value.one(run)?)?),
            }
        }
        let mut separator = if path.contains('?') { '&' } else { '?' };
        for (name, value) in &self.query {
            if let Some(value) = text(&value.one(run)?) {
                path.push(separator);
                path.push_str(&encode(name));
                path.push('=');
                path.push_str(&encode(&value));
                separator = '&';
            }
        }
        let mut headers = Vec::with_capacity(self.headers.len() + 2);
        for (name, value) in &self.headers {
            headers.extend(header(name, &value.one(run)?)?.map(|value| (name.clone(), value)));
        }
        if let Body::Soap { version: soap::Version::V11, action } = &self.body {
            let action = action.as_deref().unwrap_or_default();
            headers.push((Text::borrowed("SOAPAction"), Text::from(format!("\"{action}\""))));
        }
        Ok(Address::Http(Arc::new(HttpRequest {
            target: self.target.clone(),
            operation: self.name.clone(),
            method: Text::borrowed(self.method.name()),
            path: Text::from(path),
            is_link: false,
            headers,
            id_header: self.id_header.clone(),
            is_repeatable: self.is_repeatable,
        })))
    }

    /// Writes the body of the request. `request` is the message or what a mapping has made of it.
    pub(crate) fn request(&self, run: &mut Run<'_>, mut request: Message) -> Result<Message, Failure> {
        let content_type = match &self.body {
            Body::Message(BodyForm::Document) if self.method.has_body() => return Ok(request),
            Body::Message(BodyForm::Document | BodyForm::None) => {
                request.body = Bytes::new();
                request.properties.content_type = None;
                request.properties.content_encoding = None;
                return Ok(request);
            }
            Body::Message(BodyForm::Form) => {
                request.body = form(&body::read(&request, None, run.limits(), Stage::Process)?)?.into();
                Text::borrowed(body::form::MEDIA_TYPE)
            }
            Body::Soap { version, action } => {
                request.body = soap::wrap(&body::xml_text(&request, run.limits())?, *version).into();
                match (version, action) {
                    (soap::Version::V11, _) => Text::borrowed("text/xml; charset=utf-8"),
                    (soap::Version::V12, None) => Text::borrowed("application/soap+xml; charset=utf-8"),
                    (soap::Version::V12, Some(action)) => {
                        Text::from(format!("application/soap+xml; charset=utf-8; action=\"{action}\""))
                    }
                }
            }
            Body::GraphQl { query, variables } => {
                let variables = variables.as_ref().map(|variables| variables.one(run)).transpose()?;
                let members = [(Text::borrowed("query"), Value::from(query.clone()))].into_iter();
                let variables = variables.map(|value| (Text::borrowed("variables"), value));
                request.body = json::compact(&members.chain(variables).collect()).into();
                Text::borrowed("application/json")
            }
        };
        request.properties.content_type = Some(content_type);
        request.properties.content_encoding = None;
        Ok(request)
    }
}

/// Writes the members of a document as a form. A member with an array is repeated.
fn form(document: &Value) -> Result<String, Failure> {
    let Value::Object(members) = document else {
        let reason = format!("a form needs an object, not {}", document.type_name());
        return Err(Failure::permanent(Kind::Mapping, reason));
    };
    let mut fields = Vec::new();
    for (name, value) in members.iter() {
        let values = if let Value::Array(items) = value { items.iter().collect() } else { vec![value] };
        let values = values.into_iter().filter_map(text);
        fields.extend(values.map(|value| format!("{}={}", encode(name), encode(&value))));
    }
    Ok(fields.join("&"))
}
