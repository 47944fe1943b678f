//! From a message to an HTTP request.

use std::sync::Arc;

use bytes::Bytes;

use crate::endpoint::settings::BodyForm;
use crate::endpoint::{Address, HttpRequest};
use crate::format::{json, soap};
use crate::message::{Failure, Message, Stage, Text, Value};
use crate::route::body;
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;

use super::encode::{encode, header, segment, text};
use super::form::Form;
use super::soap::{envelope, header_elements};
use super::{Body, Operation, Segment, form};

impl Operation {
    /// Returns the address of the request for a message, with its path, query and headers.
    pub(crate) fn address(&self, run: &mut Run<'_>) -> Result<Address, Failure> {
        self.refuse_claims()?;
        let mut path = String::new();
        for part in &self.path {
            match part {
                Segment::Fixed(text) => path.push_str(text),
                Segment::Value(name, value) => path.push_str(&segment(name, &value.one(run)?)?),
                Segment::Url(url) => match url.one(run)? {
                    Value::String(url) => path.push_str(url.as_str().split('#').next().unwrap_or_default()),
                    other => {
                        let reason = format!("`url_from` must return a URL, not {}", other.type_name());
                        return Err(url.program().failure(&reason));
                    }
                },
            }
        }
        let query = self.query(run)?;
        if !query.is_empty() {
            path.extend([if path.contains('?') { "&" } else { "?" }, &query]);
        }
        let mut headers = Vec::with_capacity(self.headers.len() + 2);
        for (name, value) in &self.headers {
            headers.extend(header(name, &value.optional(run)?)?.map(|value| (name.clone(), value)));
        }
        if let Body::Soap { version: soap::Version::V11, action, .. } = &self.body {
            let action = action.as_deref().unwrap_or_default();
            headers.push((Text::borrowed("SOAPAction"), Text::from(format!("\"{action}\""))));
        }
        Ok(Address::Http(Arc::new(HttpRequest {
            target: self.target.clone(),
            operation: self.name.clone(),
            method: Text::borrowed(self.method.name()),
            path: Text::from(path),
            is_link: matches!(self.path.as_slice(), [Segment::Url(_)]),
            pause_on: self.rules.pause_on.clone(),
            headers,
            id_header: self.id_header.clone(),
            is_repeatable: self.is_repeatable,
            is_soap: matches!(self.body, Body::Soap { .. }),
        })))
    }

    fn query(&self, run: &mut Run<'_>) -> Result<String, Failure> {
        let mut query = Form::new(run.limits());
        let in_path = self.name.as_str().split_once('?').map_or("", |(_, fixed)| fixed);
        let is_fixed = |name: &str| in_path.split('&').any(|field| field.split('=').next() == Some(name));
        let is_parameter = |name: &str| is_fixed(name) || self.query.iter().any(|(known, _)| known == name);
        for (name, expression) in &self.query {
            let value = expression.optional(run)?;
            match (self.styles.of(name, &value), text(&value)) {
                (Some(style), _) => query.add_styled(name, &value, style, &is_parameter)?,
                (None, Some(text)) => query.add(&encode(name), &text)?,
                (None, None) => {}
            }
        }
        Ok(query.text)
    }

    /// Fails if an expression over the answer reads the claims of the caller, because it would see `null`.
    fn refuse_claims(&self) -> Result<(), Failure> {
        let mut programs = self.success.as_deref().into_iter().chain(&self.next_page).map(Expression::program);
        match programs.find(|program| program.members("caller").any(|read| read.is_none_or(|name| name == "claims"))) {
            Some(program) => Err(program.failure("`success` and `next_page` cannot read `$caller.claims`")),
            None => Ok(()),
        }
    }

    /// Whether the body of a request is made of the document.
    pub(crate) fn sends_document(&self) -> bool {
        match self.body {
            Body::Message(BodyForm::Document) => self.method.has_body(),
            Body::Message(BodyForm::Form | BodyForm::NestedForm | BodyForm::Text) | Body::Soap { .. } => true,
            Body::Message(BodyForm::None) | Body::GraphQl { .. } => false,
        }
    }

    /// Writes the body of the request. `request` is the message or what a mapping has made of it.
    pub(crate) fn request(&self, run: &mut Run<'_>, mut request: Message) -> Result<Message, Failure> {
        let soap_headers =
            if let Body::Soap { headers, .. } = &self.body { header_elements(headers, run)? } else { String::new() };
        let is_mapped = !run.is_current(&request);
        let name_author = |failure| if is_mapped { failure } else { run.name_author(failure) };
        let content_type = match &self.body {
            Body::Message(BodyForm::Document) if self.method.has_body() => {
                if let Some(coding) = body::http_coding(&request) {
                    request.properties.content_encoding = Some(Text::borrowed(coding));
                }
                return Ok(request);
            }
            Body::Message(BodyForm::Document | BodyForm::None) => {
                request.body = Bytes::new();
                request.properties.content_type = None;
                request.properties.content_encoding = None;
                return Ok(request);
            }
            Body::Message(notation @ (BodyForm::Form | BodyForm::NestedForm)) => {
                let document = body::read(&request, None, run.limits(), Stage::Process).map_err(name_author)?;
                request.body = match notation {
                    BodyForm::Form => form::flat(&document, &self.styles, run.limits())?.into(),
                    _ => form::nested(&document, run.limits())?.into(),
                };
                Text::borrowed(body::form::MEDIA_TYPE)
            }
            Body::Message(BodyForm::Text) => {
                let document = body::read(&request, None, run.limits(), Stage::Process).map_err(name_author)?;
                request.body = body::text(&document)?;
                Text::borrowed(body::PLAIN_TEXT)
            }
            Body::Soap { version, action, .. } => {
                request.body = envelope(&soap_headers, &request, *version, run.limits()).map_err(name_author)?.into();
                match action.as_ref().filter(|_| *version == soap::Version::V12) {
                    Some(action) => Text::from(format!("{}; action=\"{action}\"", version.content_type())),
                    None => Text::borrowed(version.content_type()),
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
