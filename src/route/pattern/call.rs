//! Request-Reply as a Content Enricher: the reply replaces the document, or is merged into it.

mod errors;

use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::de::MapAccess;
use serde::{Deserialize, Deserializer};

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::settings::Endpoint;
use crate::endpoint::store::Name;
use crate::message::{Failure, Message, Text, Value};
use crate::redaction;
use crate::route::compile::timeout::timeout;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::http::Body;
use crate::route::engine::refresh::Refresh;
use crate::route::engine::request::Request;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::{Destination, Target};
use crate::route::kind::{TargetKind, WithEndpoint, with_endpoint};
use crate::route::state::answer_cache::Stale;
use crate::route::state::claim_check;
use crate::transform::Documents;

use super::Pattern;
use super::cache::{Answers, Cache, Found};
use super::transform::{Mapping, WrittenMapping};

use errors::{Errors, WrittenErrors};

/// Sends the message as a request, waits for the reply, and continues with the document of the reply. With `merge`, the
/// route continues with a document made from both. With `into`, the reply becomes a variable. The message keeps its
/// headers and properties.
///
/// If no reply arrives in time, or if the reply has the header `trunkline-error`, the message has a transient failure.
/// For an HTTP request that is not repeatable, a timeout is a permanent failure of the type `unknown`.
/// If the reply also has the header `trunkline-failure-class: permanent`, the failure is permanent. The error replies
/// of other routes have this header.
#[derive(Debug, Default, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Call {
    /// The participant that gets the request.
    #[schemars(flatten)]
    endpoint: Endpoint<TargetKind>,
    /// The maximum time to wait for the reply, such as `3s`, at most `15m`; `10s` if omitted.
    timeout: Option<Spanned<String>>,
    /// The contract of the reply. If omitted, the reply is not validated.
    accepts: Option<Spanned<String>>,
    /// The cache for replies. If omitted, each message sends a request.
    cache: Option<Cache>,
    /// The mapping from the document to the request: a transform such as `erp/price-request`, or `{ map: …, to: … }`. If
    /// omitted, the request is the message.
    request: Option<WrittenMapping>,
    /// The variable that gets the document of the reply, such as `order` for `$order`. The document of the message stays
    /// the same. Excludes `merge`.
    into: Option<Spanned<String>>,
    /// A jq expression that returns the new document, such as `.message + { stock: .reply.left }`. `.message` is the
    /// current document, and `.reply` is the document of the reply. If omitted, the reply replaces the document.
    /// Without `accepts`, `.reply` is `null` for an HTTP answer without a body.
    /// `$reply_headers` has the headers of the reply, here and in all later steps until the next `call`.
    merge: Option<Spanned<String>>,
    /// The contract of the result of `merge`. If omitted, the result is written as JSON without validation.
    contract: Option<Spanned<String>>,
    /// The errors that are no failures, such as `{ 404: [steps], 4xx: reject }`. A key is a status, `4xx`, or the name of a
    /// SOAP fault. The first key that matches counts. Its steps run in the place of the reply, and can read `$failure`.
    /// `reject` passes the error to the sender, as the step `reject` does. `4xx` excludes 401, 403, 407 and the statuses
    /// that are retried.
    errors: Option<WrittenErrors>,
}

/// The keys of [`Call`] that do not name an endpoint.
const OPTIONS: [&str; 8] = ["timeout", "accepts", "cache", "request", "into", "merge", "contract", "errors"];

impl WithEndpoint for Call {
    const EXPECTED: &'static str = "a call, such as `amqp: { … }` with a `timeout`";

    fn endpoint(&mut self) -> &mut Endpoint<TargetKind> {
        &mut self.endpoint
    }

    fn read<'de, M: MapAccess<'de>>(&mut self, name: &str, map: &mut M) -> Result<bool, M::Error> {
        match name {
            "timeout" => self.timeout = map.next_value()?,
            "accepts" => self.accepts = map.next_value()?,
            "cache" => self.cache = map.next_value()?,
            "request" => self.request = map.next_value()?,
            "into" => self.into = map.next_value()?,
            "errors" => self.errors = map.next_value()?,
            "merge" => self.merge = map.next_value()?,
            "contract" => self.contract = map.next_value()?,
            _ => return Ok(false),
        }
        Ok(true)
    }
}

impl<'de> Deserialize<'de> for Call {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        with_endpoint(deserializer)
    }
}

#[derive(Debug)]
struct Compiled {
    target: Target,
    timeout: Duration,
    request: Option<Mapping>,
    accepts: Option<Arc<Contract>>,
    cache: Option<Answers>,
    result: Use,
    errors: Errors,
}

/// The use of the reply.
#[derive(Debug)]
enum Use {
    /// It replaces the document.
    Document,
    /// It becomes a variable.
    Variable(Text),
    /// It is merged into the document.
    Merged(Merge),
}

/// The expression that merges the reply into the document, and the contract of the result.
#[derive(Debug)]
struct Merge {
    expression: Expression,
    contract: Option<Arc<Contract>>,
}

/// Resolves an optional contract. Returns `None` if the reference is wrong.
pub(super) fn named(reference: Option<&Spanned<String>>, compiler: &mut Compiler<'_>) -> Option<Option<Arc<Contract>>> {
    match reference {
        Some(reference) => compiler.contract(reference).map(Some),
        None => Some(None),
    }
}

impl Call {
    /// Compiles the use of the reply, and sets the flow after it.
    fn result(&self, accepts: Option<Option<&Arc<Contract>>>, compiler: &mut Compiler<'_>) -> Option<Use> {
        let answer = Documents::of(accepts.flatten());
        let merge = self.merge(Arc::clone(&answer), compiler);
        match (merge, &self.into) {
            (Some(None), Some(name)) => compiler.sets_variable(name, answer).map(Use::Variable),
            (Some(Some(_)), Some(name)) => {
                compiler.error(
                    codes::STEP_SHAPE,
                    &name.span,
                    "`into` and `merge` exclude each other",
                    "keep one of them",
                );
                None
            }
            (Some(Some(merge)), None) => Some(Use::Merged(merge)),
            (Some(None), None) if accepts.is_some() => {
                compiler.flow.becomes(accepts.flatten().cloned());
                Some(Use::Document)
            }
            _ => {
                compiler.flow.becomes_anything();
                None
            }
        }
    }

    fn merge(&self, answer: Arc<Documents>, compiler: &mut Compiler<'_>) -> Option<Option<Merge>> {
        if let (None, Some(contract)) = (&self.merge, &self.contract) {
            let message = "`contract` describes the result of `merge`, but there is no `merge`";
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, contract.span.clone(), message)
                    .hint("write the contract of the reply in `accepts`, or add `merge`"),
            );
        }
        let contract = named(self.contract.as_ref(), compiler);
        let Some(written) = &self.merge else { return Some(None) };
        let (expression, contract) = (compiler.expression(written)?, contract?);
        compiler.becomes_merged(&expression, "reply", answer, contract.as_ref());
        Some(Some(Merge { expression, contract }))
    }
}

impl Pattern for Call {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.sends = true;
        let target = compiler.called_target(&self.endpoint, &OPTIONS, &place.span);
        let timeout = timeout(self.timeout.as_ref(), compiler);
        compiler.waits.call(timeout.unwrap_or_default(), target.as_ref().is_none_or(Target::is_repeatable));
        let request = Mapping::of_request(self.request.as_ref(), target.as_ref(), compiler);
        let accepts = named(self.accepts.as_ref(), compiler);
        let cache = match &self.cache {
            Some(cache) => cache.compile(place, compiler).map(Some),
            None => Some(None),
        };
        let from = request.as_ref().and_then(|request| request.as_ref()?.takes());
        if let (Some(from), None) = (from, &self.cache) {
            // The transform of the request has read the document by its source contract.
            compiler.flow.becomes(Some(from.clone()));
        }
        let mut before = compiler.flow.clone();
        let result = self.result(accepts.as_ref().map(Option::as_ref), compiler);
        if let Some(Use::Variable(name)) = &result {
            before.set_variable(name.clone(), Documents::null());
        }
        let is_soap = matches!(&target, Some(Target::Http(operation)) if matches!(operation.body, Body::Soap { .. }));
        let errors = Errors::compile(
            self.errors.as_ref().unwrap_or(&WrittenErrors::default()),
            &before,
            is_soap,
            place,
            compiler,
        );
        Some(Box::new(Compiled {
            target: target?,
            timeout: timeout?,
            request: request?,
            accepts: accepts?,
            cache: cache?,
            result: result?,
            errors,
        }))
    }
}

impl Compiled {
    async fn call(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let id = run.request_id("");
        if let Some((steps, failure)) = self.errors.taken(&id, run) {
            return Box::pin(errors::branch(steps, failure, self.variable(), run)).await;
        }
        let (answer, name) = match run.answer(&id, self.accepts.as_ref()) {
            Some(answer) => (answer, None),
            None => match self.answer(run, &id).await {
                Ok(answered) => answered,
                Err(failure) => return Box::pin(self.failed(&id, failure, run)).await,
            },
        };
        let flow = self.take(run, answer.clone())?;
        if let Some((cache, name)) = self.cache.as_ref().zip(name) {
            cache.keep(run.ports(), name, answer.clone()).await;
        }
        run.note_fetched(&answer.body);
        run.keep_answer(&id, answer);
        Ok(flow)
    }

    async fn failed(&self, id: &Text, failure: Failure, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let failure = failure.in_step(run.step().map(Text::as_str).unwrap_or_default());
        self.errors.handle(id, failure, self.variable(), run).await
    }

    /// Returns the variable for the reply, if there is one.
    fn variable(&self) -> Option<&Text> {
        if let Use::Variable(name) = &self.result { Some(name) } else { None }
    }

    /// Returns the reply from the cache or from the participant. For a new reply, also returns the name under which the
    /// cache must keep it.
    async fn answer(&self, run: &mut Run<'_>, id: &Text) -> Result<(Message, Option<Name>), Failure> {
        let Some(cache) = &self.cache else { return Ok((self.ask(run, id).await?, None)) };
        let Found { name, answer } = cache.find(run, self.timeout).await?;
        // A kept reply can violate the contract if the contract has changed since then.
        if let Some((answer, stale)) = answer
            && self.accepts.as_ref().is_none_or(|contract| run.read(&answer, Some(contract)).is_ok())
        {
            if let Some(stale) = stale {
                let refresh = self.refresh(run, id, cache, stale, answer.clone())?;
                run.ask_later(refresh);
            }
            return Ok((answer, None));
        }
        Ok((self.ask(run, id).await?, Some(name)))
    }

    async fn ask(&self, run: &mut Run<'_>, id: &Text) -> Result<Message, Failure> {
        let request = self.request(run, id)?;
        request.send(run.ports(), run.limits()).await
    }

    fn request(&self, run: &mut Run<'_>, id: &Text) -> Result<Request, Failure> {
        let request = match &self.request {
            Some(mapping) => mapping.aside(run)?,
            None => run.message().clone(),
        };
        self.target.request(run, request, id, self.timeout)
    }

    fn refresh(
        &self,
        run: &mut Run<'_>,
        id: &Text,
        cache: &Answers,
        stale: Stale,
        known: Message,
    ) -> Result<Refresh, Failure> {
        let mut request = self.request(run, id)?;
        request.unless_unchanged(known);
        Ok(Refresh { request, accepts: self.accepts.clone(), stale, lifetime: cache.lifetime() })
    }

    fn take(&self, run: &mut Run<'_>, answer: Message) -> Result<Flow, Failure> {
        match &self.result {
            Use::Document => run.replace(answer, self.accepts.clone())?,
            Use::Variable(name) => {
                let reply = self.read(run, answer)?;
                run.set_variable(name, reply);
            }
            Use::Merged(Merge { expression, contract }) => {
                let reply = self.read(run, answer)?;
                let document = merged(run, expression, "reply", reply)?;
                run.set(document, contract.as_ref())?;
            }
        }
        Ok(Flow::Continue)
    }

    /// Returns the document of a reply, and sets `$reply_headers`.
    fn read(&self, run: &mut Run<'_>, answer: Message) -> Result<Value, Failure> {
        let reply = run.read(&answer, self.accepts.as_ref())?;
        run.set_reply_headers(redaction::unmarked(answer.headers));
        Ok(reply)
    }
}

/// Evaluates an expression over the document (`.message`) and the replies (under `name`).
pub(super) fn merged(
    run: &mut Run<'_>,
    expression: &Expression,
    name: &'static str,
    answered: Value,
) -> Result<Value, Failure> {
    // The call has taken effect, so a request without a body must not fail here.
    let is_empty = run.message().body.is_empty() && claim_check::claimed(&run.message().headers).is_none();
    let message = if is_empty { Value::Null } else { run.document()?.clone() };
    let input = [(Text::borrowed("message"), message), (Text::borrowed(name), answered)].into_iter().collect();
    expression.over(run, input)
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.call(run))
    }

    fn targets(&self) -> &[Target] {
        std::slice::from_ref(&self.target)
    }

    fn needs(&self) -> Vec<Destination> {
        // With a cache, not every message sends a request.
        if self.cache.is_some() { Vec::new() } else { vec![Destination::of(&self.target)] }
    }

    fn calls(&self) -> bool {
        true
    }

    fn sends(&self) -> Option<&Arc<Contract>> {
        self.request.as_ref()?.gives()
    }

    fn mapped(&self, _target: usize) -> Option<Option<&Arc<Contract>>> {
        self.request.as_ref().map(Mapping::gives)
    }

    fn rejects(&self) -> bool {
        self.errors.reject()
    }

    fn answers(&self) -> &[Option<Arc<Contract>>] {
        std::slice::from_ref(&self.accepts)
    }

    fn describe(&self) -> Description<'_> {
        let answer = match &self.accepts {
            Some(contract) => format!("a reply of contract {}", contract.reference()),
            None => "any reply".to_owned(),
        };
        let result = match &self.result {
            Use::Document => String::new(),
            Use::Variable(name) => format!("; keep it as ${name}"),
            Use::Merged(merge) => format!("; continue with {}", merge.expression.source()),
        };
        let (target, timeout, rejected) = (&self.target, self.timeout, self.errors.rejected());
        let mut text = format!("call {target}, wait up to {timeout:?} for {answer}{result}{rejected}");
        if let Some(cache) = &self.cache {
            text.push_str(&format!("; {}", cache.text()));
        }
        Description { text, branches: self.errors.branches() }
    }
}
