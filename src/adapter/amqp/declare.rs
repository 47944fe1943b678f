//! Declares the topology, or verifies it.

use std::time::Duration;

use lapin::Channel;
use lapin::options::{QueueBindOptions, QueueDeclareOptions};
use lapin::types::FieldTable;

use crate::endpoint::found::Found;
use crate::endpoint::topology::{Binding, Exchange, Owner, Part, Queue, Topology, Undeclared, is_limit};
use crate::endpoint::{Count, DECLARE_TIMEOUT, EndpointError, of_other_type};
use crate::message::Text;
use crate::telemetry::events;

use super::error::{refused, within, within_time};
use super::session::Link;
use super::shape::Shape;
use super::source::Owned;
use super::table::{short, table_to_lapin};

/// The number of parts without a response after which the broker counts as slow. The routes declare the rest.
const MOST_SILENT: usize = 5;

/// Declares each part of a topology, or verifies it if the topology says so.
pub(super) async fn declare(
    link: &Link,
    topology: &Topology,
    patience: Duration,
) -> Result<Vec<Undeclared>, EndpointError> {
    let mut run = Run::new(link, patience);
    for exchange in &topology.exchanges {
        let declared = run.declare_exchange(exchange).await?;
        run.note(exchange.part(), declared);
    }
    for queue in &topology.queues {
        let declared = run.declare_queue(queue).await?;
        run.note(queue.part(), declared);
    }
    for binding in &topology.bindings {
        // The broker would refuse a binding if its queue or exchange is missing.
        if !binding.needs(&run.undeclared) {
            let bound = run.attempt(Wanted::Binding(binding)).await?;
            run.note(binding.part(), bound);
        }
    }
    if !run.other_limits.is_empty() {
        events::queues_with_other_limits(&run.other_limits);
    }
    Ok(run.undeclared)
}

/// Removes bindings. If the queue or exchange is gone, so is the binding.
pub(super) async fn unbind(link: &Link, bindings: &[Binding]) -> Result<(), EndpointError> {
    let mut run = Run::new(link, DECLARE_TIMEOUT);
    for binding in bindings {
        match run.attempt(Wanted::NoBinding(binding)).await? {
            Err(EndpointError::Refused(reason)) if reason.contains("NOT_FOUND") => {}
            unbound => drop(unbound?),
        }
    }
    Ok(())
}

/// The wanted state of one part of a topology.
#[derive(Clone, Copy)]
pub(super) enum Wanted<'a> {
    Exchange(&'a Exchange, &'a Shape),
    Queue(&'a Text, &'a Shape),
    /// A queue that exists.
    Existing(&'a Text),
    Binding(&'a Binding),
    NoBinding(&'a Binding),
}

/// Declares parts one after the other. They share a channel, except that each refusal closes it.
pub(super) struct Run<'a> {
    link: &'a Link,
    patience: Duration,
    channel: Option<Owned>,
    /// The number of parts to which the broker did not respond.
    silent: usize,
    undeclared: Vec<Undeclared>,
    /// Queues that have other size limits, but all guarantees.
    other_limits: Vec<Text>,
}

/// The contents of a queue, or the reason why a part is not declared.
type Declared = Result<Count, EndpointError>;

impl<'a> Run<'a> {
    pub(super) fn new(link: &'a Link, patience: Duration) -> Self {
        Self { link, patience, channel: None, silent: 0, undeclared: Vec::new(), other_limits: Vec::new() }
    }

    /// Declares one part. The outer error ends the session.
    pub(super) async fn attempt(&mut self, wanted: Wanted<'_>) -> Result<Declared, EndpointError> {
        if self.silent >= MOST_SILENT {
            let reason = format!("no response to {MOST_SILENT} declarations within {:?}", self.patience);
            return Ok(Err(EndpointError::Unavailable(reason)));
        }
        let channel = match self.channel.take() {
            Some(channel) => channel,
            None => Owned::new(within("opening a channel", self.link.consume.create_channel()).await?),
        };
        let nothing = |()| Count::default();
        let declared = match wanted {
            Wanted::Exchange(exchange, shape) => {
                declare_exchange(&channel, exchange, shape, self.patience).await.map(nothing)
            }
            Wanted::Queue(queue, shape) => declare_queue(&channel, queue, Some(shape), self.patience).await,
            Wanted::Existing(queue) => declare_queue(&channel, queue, None, self.patience).await,
            Wanted::Binding(binding) => bind(&channel, binding, true, self.patience).await.map(nothing),
            Wanted::NoBinding(binding) => bind(&channel, binding, false, self.patience).await.map(nothing),
        };
        match &declared {
            Ok(_) => self.channel = Some(channel),
            Err(lost) if !self.link.is_live() => return Err(lost.clone()),
            Err(EndpointError::Unavailable(_)) => self.silent += 1,
            Err(EndpointError::Refused(_)) => {}
        }
        Ok(declared)
    }

    /// Declares an exchange, or uses one of the same type as it is.
    async fn declare_exchange(&mut self, exchange: &Exchange) -> Result<Declared, EndpointError> {
        let known = &self.link.as_found.exchanges;
        // An exchange that a restart of the broker has deleted is declared again as its owner declares it.
        let as_found = known.get(&exchange.name).filter(|known| known.kind == exchange.kind).map(Shape::again);
        let mut shape = as_found.unwrap_or_else(|| Shape::of_exchange(exchange));
        shape.durable &= !self.link.transient_exchanges().contains(&exchange.name);
        loop {
            let declared = self.attempt(Wanted::Exchange(exchange, &shape)).await?;
            let Err(EndpointError::Refused(reason)) = &declared else {
                if declared.is_ok() && !shape.learned().is_empty() {
                    known.insert(&exchange.name, shape);
                }
                return Ok(declared);
            };
            if !shape.learn(reason) {
                return Ok(declared);
            }
            if shape.kind != exchange.kind {
                let reason = of_other_type(&exchange.name, &shape.kind, &exchange.kind);
                return Ok(Err(EndpointError::Refused(reason)));
            }
        }
    }

    /// Declares a queue, or uses an existing one where that is possible.
    async fn declare_queue(&mut self, queue: &Queue) -> Result<Declared, EndpointError> {
        let mut shape = Shape::of_queue(queue);
        let known = self.link.as_found.queues.get(&queue.name);
        if known.is_some() || !queue.is_declared() {
            let existing = self.attempt(Wanted::Existing(&queue.name)).await?;
            match (&existing, known) {
                (Ok(_), Some(known)) => return Ok(check(queue, &known.found()).and(existing)),
                (Ok(_), None) if queue.arguments.is_empty() => return Ok(existing),
                (Ok(_), None) => {}
                // The owner of the queue expects it to be deleted, and declares it again.
                (Err(EndpointError::Refused(_)), Some(known)) if known.is_transient() && queue.is_declared() => {
                    shape = known.again();
                }
                (Err(EndpointError::Refused(_)), Some(_)) => self.link.as_found.queues.remove(&queue.name),
                _ => return Ok(existing),
            }
        }
        let declared = loop {
            match self.attempt(Wanted::Queue(&queue.name, &shape)).await? {
                Err(EndpointError::Refused(reason)) if shape.learn(&reason) => {}
                declared => break declared,
            }
        };
        match declared {
            // The last refusal, if there is one: after adopting the differences, other arguments may not make sense.
            Ok(_) | Err(EndpointError::Refused(_)) if !shape.learned().is_empty() => {
                Ok(self.use_as_found(queue, shape).map(|()| Count::default()))
            }
            // The queue exists, but the bus must not declare it.
            Err(EndpointError::Refused(_)) if !queue.is_declared() => Ok(Ok(Count::default())),
            declared => Ok(declared),
        }
    }

    /// Uses an existing queue with other properties, and reports the guarantees that it lacks.
    fn use_as_found(&mut self, queue: &Queue, shape: Shape) -> Result<(), EndpointError> {
        let found = shape.found();
        check(queue, &found)?;
        self.link.as_found.queues.insert(&queue.name, shape);
        let missing = if queue.owner == Owner::Shared { found.missing(queue) } else { Vec::new() };
        if !missing.is_empty() {
            events::queue_as_found(&queue.name, &missing.join("; "));
        } else if queue.is_declared() && found.differences(queue).iter().all(|one| is_limit(&one.property)) {
            self.other_limits.push(queue.name.clone());
        }
        Ok(())
    }

    fn note(&mut self, part: Part, declared: Declared) {
        self.undeclared.extend(declared.err().map(|error| Undeclared { part, error }));
    }
}

/// Refuses a queue that the bus cannot use in its current form.
fn check(queue: &Queue, found: &Found) -> Result<(), EndpointError> {
    found.obstacle(queue).map_or(Ok(()), |obstacle| Err(EndpointError::Refused(obstacle.to_string())))
}

async fn declare_exchange(
    channel: &Channel,
    exchange: &Exchange,
    shape: &Shape,
    patience: Duration,
) -> Result<(), EndpointError> {
    let name = short("exchange", &exchange.name).map_err(refused)?;
    let arguments = table_to_lapin(&shape.arguments).map_err(refused)?;
    let what = format!("{} exchange `{}`", verb(exchange.declare), exchange.name);
    let options = shape.exchange_options(!exchange.declare);
    within_time(patience, &what, channel.exchange_declare(name, shape.exchange_kind(), options, arguments)).await
}

/// Declares a queue. Without a shape, the queue must exist.
pub(super) async fn declare_queue(
    channel: &Channel,
    queue: &str,
    shape: Option<&Shape>,
    patience: Duration,
) -> Declared {
    let passive = QueueDeclareOptions { passive: true, ..QueueDeclareOptions::default() };
    let options = shape.map_or(passive, Shape::queue_options);
    let arguments =
        shape.map_or(Ok(FieldTable::default()), |shape| table_to_lapin(&shape.arguments)).map_err(refused)?;
    let what = format!("{} queue `{queue}`", verb(shape.is_some()));
    let name = short("queue", queue).map_err(refused)?;
    let declared = within_time(patience, &what, channel.queue_declare(name, options, arguments)).await?;
    Ok(Count { messages: declared.message_count(), consumers: declared.consumer_count() })
}

/// Binds a queue, or removes the binding.
pub(super) async fn bind(
    channel: &Channel,
    binding: &Binding,
    is_wanted: bool,
    patience: Duration,
) -> Result<(), EndpointError> {
    let queue = short("queue", &binding.queue).map_err(refused)?;
    let exchange = short("exchange", &binding.exchange).map_err(refused)?;
    let key = short("routing_key", &binding.routing_key).map_err(refused)?;
    let arguments = table_to_lapin(&binding.arguments).map_err(refused)?;
    let Binding { queue: to, exchange: from, .. } = binding;
    if is_wanted {
        let bound = channel.queue_bind(queue, exchange, key, QueueBindOptions::default(), arguments);
        within_time(patience, &format!("binding queue `{to}` to exchange `{from}`"), bound).await
    } else {
        let unbound = channel.queue_unbind(queue, exchange, key, arguments);
        within_time(patience, &format!("unbinding queue `{to}` from exchange `{from}`"), unbound).await
    }
}

fn verb(declare: bool) -> &'static str {
    if declare { "declaring" } else { "looking for" }
}
