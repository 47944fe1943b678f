//! Requests of a route: to participants at the broker, and to systems outside it.

mod once;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};

use crate::endpoint::settings::Method;
use crate::endpoint::{Address, HttpRequest, Refusal};
use crate::message::{Class, Failure, Field, Kind, Limits, Message, Text, header_names as names};
use crate::redaction;
use crate::route::ports::{Identity, Ports};
use crate::route::recovery::effects::Effects;
use crate::route::recovery::error_reply::error_of;

use super::deadline;
use super::expression::Expression;
use super::http::{Listed, Operation, Pages, status};

pub(crate) use once::Once;

/// The status of an answer that has not changed.
const NOT_MODIFIED: u16 = 304;

/// A request that is ready to be sent.
#[derive(Clone, Debug)]
pub struct Request {
    pub(crate) to: Address,
    pub(crate) message: Message,
    pub(crate) timeout: Duration,
    pub(crate) asker: Identity,
    /// The operation, for systems that speak HTTP.
    pub(crate) operation: Option<Arc<Operation>>,
    /// Set if the store must prevent a repetition.
    pub(crate) once: Option<Box<Once>>,
    /// The effects of the message that causes the request.
    pub(crate) effects: Effects,
    /// The answer that the bus already has. A target can confirm that it is unchanged.
    pub(crate) known: Option<Box<Message>>,
}

/// A failed request.
struct Failed {
    failure: Failure,
    effect: Effect,
}

/// The effect of a failed request on its receiver.
enum Effect {
    /// The request has not arrived or has no valid login, or the receiver asks for it at a later time.
    None,
    /// The receiver has rejected the request as invalid.
    Rejected,
    /// The receiver may have processed the request. The value is its answer, if there is one.
    Possible(Option<Box<Message>>),
}

impl From<Failure> for Failed {
    fn from(failure: Failure) -> Self {
        Self { failure, effect: Effect::Possible(None) }
    }
}

impl Request {
    /// Sends the request and returns the reply.
    ///
    /// # Errors
    /// There is no reply, or it reports an error.
    pub(crate) async fn send(self, ports: &dyn Ports, limits: &Limits) -> Result<Message, Failure> {
        self.effects.add();
        let answered = match (self.to.outside(), &self.once) {
            (Some(to), Some(once)) => Box::pin(self.send_once(to, once, ports, limits)).await,
            _ => self.exchange(ports, limits).await,
        };
        let only_reads = matches!(&self.to, Address::Http(to) if to.is_repeatable && to.method == Method::Get.name());
        if only_reads || matches!(answered, Err(Failed { effect: Effect::None, .. })) {
            self.effects.take_back();
        }
        answered.map_err(|failed| failed.failure)
    }

    async fn exchange(&self, ports: &dyn Ports, limits: &Limits) -> Result<Message, Failed> {
        if let Address::External(_) = &self.to {
            return self.call(&self.to, self.message.clone(), ports).await;
        }
        let (Some(operation), Address::Http(first)) = (&self.operation, &self.to) else {
            let mut message = self.message.clone();
            // Many participants copy the headers of a request, and their reply would then look like an error.
            message.headers.retain(|name, _| name != names::ERROR && name != names::OUTCOME);
            deadline::set(&mut message, ports.now(), self.timeout);
            let mut answer = self.call(&self.to, message, ports).await?;
            // Only the connector of HTTP targets may mark secrets.
            answer.headers = redaction::unmarked(answer.headers);
            return error_of(&answer, limits).map_or(Ok(answer), |failure| Err(failure.into()));
        };
        let Some(next_page) = &operation.next_page else { return self.page(operation, first, ports, limits).await };
        let list = Box::pin(self.list(operation, next_page, first, ports, limits));
        match select(list, pin!(async { ports.wait(self.timeout).await })).await {
            Either::Left((list, _)) => list,
            Either::Right(_) => {
                let reason = format!("the list was not complete within {:?}", self.timeout);
                Err(Failure::from(Refusal::not_answered(first, &reason)).into())
            }
        }
    }

    /// Returns the answer of the receiver, which may report an error.
    async fn call(&self, to: &Address, message: Message, ports: &dyn Ports) -> Result<Message, Failed> {
        if let Some(failure) = ports.call_refusal(to, self.asker) {
            return Err(Failed { failure, effect: Effect::None });
        }
        ports.call(to, message, self.timeout, self.asker).await.map_err(|failure| match failure.kind {
            Kind::Unknown | Kind::Timeout | Kind::Connection | Kind::Nack => failure.into(),
            _ => Failed { failure, effect: Effect::None },
        })
    }

    /// Sends one HTTP request, and judges its answer.
    async fn page(
        &self,
        operation: &Operation,
        to: &Arc<HttpRequest>,
        ports: &dyn Ports,
        limits: &Limits,
    ) -> Result<Message, Failed> {
        let answer = self.call(&Address::Http(Arc::clone(to)), self.message.clone(), ports).await?;
        if let Some(known) = self.known.as_deref().filter(|_| status(&answer) == NOT_MODIFIED) {
            return Ok(known.clone());
        }
        operation.judge(answer.clone(), limits).map_err(|failure| {
            let effect = match (failure.class, status(&answer)) {
                _ if failure.unavailable => Effect::None,
                (Class::Transient, _) if !to.is_repeatable => Effect::None,
                (Class::Transient, 400..500 | 503) | (_, 401 | 403) => Effect::None,
                (_, 400..500) => Effect::Rejected,
                _ => Effect::Possible(operation.next_page.is_none().then(|| Box::new(answer))),
            };
            Failed { failure, effect }
        })
    }

    /// Requests all pages of a list.
    async fn list(
        &self,
        operation: &Operation,
        next_page: &Expression,
        first: &Arc<HttpRequest>,
        ports: &dyn Ports,
        limits: &Limits,
    ) -> Result<Message, Failed> {
        // A retry begins with the first page, which the target has processed. The error of a later page is not the
        // answer to the call, so `errors` must not handle it.
        let later = |Failed { failure, .. }| {
            let class = if first.is_repeatable { failure.class } else { Class::Permanent };
            Failure { class, answer: None, ..failure }
        };
        let (mut to, mut pages) = (Arc::clone(first), Pages::default());
        let mut page = self.page(operation, &to, ports, limits).await?;
        loop {
            match pages.add(next_page, &to, page, limits)? {
                Listed::Next(next) => to = next,
                Listed::Whole(list) => return Ok(list),
            }
            page = self.page(operation, &to, ports, limits).await.map_err(later)?;
        }
    }

    /// Asks the target for an answer only if it differs from the known one. This works if the known one has an `ETag`.
    pub(crate) fn unless_unchanged(&mut self, known: Message) {
        let is_list = self.operation.as_ref().is_some_and(|operation| operation.next_page.is_some());
        if let (Address::Http(to), Some(tag)) = (&mut self.to, known.headers.get("etag").and_then(Field::as_str))
            && to.method == Method::Get.name()
            && !is_list
        {
            Arc::make_mut(to).headers.push((Text::borrowed("If-None-Match"), Text::from(tag)));
            self.known = Some(Box::new(known));
        }
    }
}
