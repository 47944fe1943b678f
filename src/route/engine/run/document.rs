//! The body of the message and its document, which is parsed when a step reads it and written when a step changes it.

use std::sync::Arc;

use bytes::Bytes;

use crate::contract::Contract;
use crate::message::{Author, Failure, Message, Stage, Text, Value};
use crate::redaction;
use crate::route::body::{self, Document};
use crate::route::engine::http;
use crate::route::state::claim_check;
use crate::route::state::claim_check::Ticket;

use super::Run;
use super::variables::{HEADERS, PROPERTIES};

impl Run<'_> {
    /// Fetches the body that a claim refers to.
    pub(crate) async fn fetch(&mut self) -> Result<(), Failure> {
        if let Some(body) = claim_check::fetch(self.ports, &self.message).await? {
            body::check_size(&body, self.limits(), Stage::Receive)?;
            self.message.body = body;
            claim_check::drop_claim(&mut self.message.headers);
        }
        Ok(())
    }

    /// Replaces the body with a claim. The document stays the same.
    pub(crate) fn check_in(&mut self, ticket: Ticket) {
        self.whole = Some(Box::new(self.message.clone()));
        claim_check::take_body(&mut self.message, ticket);
        self.variables[HEADERS] = None;
    }

    /// Removes the claim from a message that is about to get its own body.
    fn drop_claim(&mut self) {
        if self.whole.take().is_some() {
            claim_check::drop_claim(&mut self.message.headers);
            self.variables[HEADERS] = None;
        }
    }

    /// Reads the document by the contract that the route accepts, if there is one.
    pub(crate) fn accept(&mut self) -> Result<(), Failure> {
        if let Some(contract) = &self.profile.accepts {
            self.document = Some(Document::read(&self.message, Some(contract), self.limits(), Stage::Receive)?);
        }
        Ok(())
    }

    /// Returns the document. Parses it on first use.
    pub fn document(&mut self) -> Result<&Value, Failure> {
        let document = match self.document.take() {
            Some(document) => document,
            None => self.read_own(None)?,
        };
        Ok(self.document.insert(document).value())
    }

    /// Returns the document of a contract. Parses it again unless it already has this contract.
    pub fn document_as(&mut self, contract: &Arc<Contract>) -> Result<&Value, Failure> {
        let document = match self.document.take() {
            Some(document) if document.is_of(contract) => document,
            _ => self.read_own(Some(contract))?,
        };
        Ok(self.document.insert(document).value())
    }

    fn read_own(&self, contract: Option<&Arc<Contract>>) -> Result<Document, Failure> {
        let read = Document::read(self.readable(), contract, self.limits(), Stage::Process);
        read.map_err(|failure| self.name_author(failure))
    }

    /// Sets the sender as the author of an invalid document, if the body is still the original one.
    pub(crate) fn name_author(&self, failure: Failure) -> Failure {
        Failure { author: self.author(), ..failure }
    }

    /// Returns the author of the current body.
    pub(crate) fn author(&self) -> Author {
        let (body, sent) = (&self.readable().body, &self.delivery.message.body);
        let is_as_sent = (body.as_ptr(), body.len()) == (sent.as_ptr(), sent.len());
        if is_as_sent { Author::Sender } else { Author::Route }
    }

    /// Reads the document of a reply, by its contract or as JSON.
    pub fn read(&self, answer: &Message, contract: Option<&Arc<Contract>>) -> Result<Value, Failure> {
        self.read_reply(answer, contract).map(|document| document.value().clone())
    }

    fn read_reply(&self, answer: &Message, contract: Option<&Arc<Contract>>) -> Result<Document, Failure> {
        if contract.is_none() && http::has_no_content(answer) {
            return Ok(Document::new(Value::Null, None));
        }
        self.inspect(answer, |answer| Document::read(answer, contract, self.limits(), Stage::Process))
    }

    /// Reads a reply. A failure quotes the reply without the secrets of its target.
    fn inspect<T>(&self, answer: &Message, read: impl Fn(&Message) -> Result<T, Failure>) -> Result<T, Failure> {
        redaction::read(answer, self.limits(), |answer| read(answer).map_err(|failure| http::invalid(failure, answer)))
    }

    /// Replaces the document: validates and writes it by its contract, or as JSON without one.
    pub fn set(&mut self, document: Value, contract: Option<&Arc<Contract>>) -> Result<(), Failure> {
        let document = Document::new(document, contract.cloned());
        let written = document.write(self.limits());
        self.drop_claim();
        self.message.body = written?;
        if body::relabel(&mut self.message, document.format(), document.value()) {
            self.variables[HEADERS] = None;
        }
        self.variables[PROPERTIES] = None;
        self.document = Some(document);
        Ok(())
    }

    /// Replaces the body with that of a reply. Keeps the properties and headers, except those that describe the old
    /// body.
    pub fn replace(&mut self, answer: Message, contract: Option<Arc<Contract>>) -> Result<(), Failure> {
        self.inspect(&answer, |answer| body::check_size(&answer.body, self.limits(), Stage::Process))?;
        let is_read = contract.is_some() || http::has_no_content(&answer);
        self.document = is_read.then(|| self.read_reply(&answer, contract.as_ref())).transpose()?;
        let encoding = body::content_encoding(&answer);
        self.put_body(answer.body, answer.properties.content_type.clone(), encoding);
        self.set_reply_headers(redaction::unmarked(answer.headers));
        Ok(())
    }

    /// Replaces the body with the same document in a format that has no contracts.
    pub(crate) fn set_body(&mut self, bytes: Bytes, content_type: Text) {
        self.document = self.document.take().map(|document| Document::new(document.value().clone(), None));
        self.put_body(bytes, Some(content_type), None);
    }

    fn put_body(&mut self, bytes: Bytes, content_type: Option<Text>, encoding: Option<Text>) {
        self.drop_claim();
        if body::remove_descriptions(&mut self.message.headers, content_type.as_deref()) {
            self.variables[HEADERS] = None;
        }
        self.message.properties.content_type = content_type;
        self.message.properties.content_encoding = encoding;
        self.message.body = bytes;
        self.variables[PROPERTIES] = None;
    }

    /// Whether a message has the current body, and not the result of a mapping for one endpoint.
    pub(crate) fn is_current(&self, message: &Message) -> bool {
        message.body.as_ptr() == self.message.body.as_ptr()
    }

    /// Returns the message with its body.
    pub(crate) fn readable(&self) -> &Message {
        self.whole.as_deref().unwrap_or(&self.message)
    }
}
