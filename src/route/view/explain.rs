//! Explains a route, or the whole bus, as text.

mod bus;

pub use bus::explain_bus;

use std::fmt::{self, Write};

use crate::message::Field;
use crate::route::engine::reply_address::ALWAYS_ALLOWED;
use crate::route::engine::sequence::Sequence;
use crate::route::notation::spell;
use crate::route::plan::Plan;
use crate::route::plan::door::Door;
use crate::route::plan::order::Order;
use crate::route::recovery::retry::wait_queue;

/// Explains a route: its flow, its failure handling, and its exchanges and queues at the broker.
pub fn explain(plan: &Plan) -> String {
    let mut text = String::new();
    // Writing to a string does not fail.
    let _ = write_all(&mut text, plan);
    text
}

fn write_all(out: &mut String, plan: &Plan) -> fmt::Result {
    writeln!(out, "Route {} ({})", plan.name(), plan.file().path)?;
    if let Some(description) = plan.description() {
        writeln!(out, "{}", description.trim())?;
    }
    writeln!(out)?;
    flow(out, plan)?;
    writeln!(out, "\nWhen a message fails")?;
    failures(out, plan)?;
    writeln!(out, "\nAt the broker")?;
    broker(out, plan)
}

fn flow(out: &mut String, plan: &Plan) -> fmt::Result {
    if let Some(door) = plan.door() {
        entrance(out, plan, door)?;
    }
    for source in plan.sources() {
        writeln!(out, "  {source}")?;
        source.feed.details().iter().try_for_each(|line| writeln!(out, "   |   {line}"))?;
        writeln!(out, "   v")?;
    }
    match plan.order() {
        Order::None => writeln!(out, "  from queue {}, at most {} messages at a time", plan.queue(), plan.prefetch())?,
        Order::Strict => writeln!(out, "  from queue {}, strictly in order, one message at a time", plan.queue())?,
        Order::ByKey(key) => {
            writeln!(out, "  from queue {}, at most {} messages at a time,", plan.queue(), plan.prefetch())?;
            writeln!(out, "   |   in order for each value of {}", key.source())?;
        }
    }
    if let Some(bytes) = plan.prefetch_bytes() {
        writeln!(out, "   |   at most {bytes} bytes of bodies at a time")?;
    }
    match plan.accepts() {
        Some(contract) => writeln!(out, "   |   accepts {}", contract.reference())?,
        None => writeln!(out, "   |   accepts any body")?,
    }
    sequence(out, plan.steps(), "  ")?;
    match plan.reply() {
        Some(Some(contract)) => {
            writeln!(out, "   v\n  reply to the sender's reply_to, contract {}", contract.reference())?;
            reply_addresses(out, plan)
        }
        Some(None) => {
            writeln!(out, "   v\n  reply to the sender's reply_to")?;
            reply_addresses(out, plan)
        }
        None => writeln!(out, "   v\n  done: acknowledged when the broker has confirmed all sent messages"),
    }
}

/// Explains the HTTP entrance.
fn entrance(out: &mut String, plan: &Plan, door: &Door) -> fmt::Result {
    writeln!(out, "  HTTP {door}, listener {}", door.listener)?;
    writeln!(out, "   |   from {}", door.accepted().join(", "))?;
    if !door.roles.is_empty() {
        writeln!(out, "   |   with one of the roles {}", door.roles.join(", "))?;
    }
    if let Some(allow) = &door.allow {
        writeln!(out, "   |   only if {}", allow.source())?;
    }
    match plan.reply() {
        Some(_) => writeln!(out, "   |   the caller waits up to {} for the reply", spell(door.timeout))?,
        None => writeln!(out, "   |   the caller gets a response when the broker has confirmed the message")?,
    }
    writeln!(out, "   v")
}

fn reply_addresses(out: &mut String, plan: &Plan) -> fmt::Result {
    writeln!(out, "      if it matches one of these; other replies are dropped, logged and counted:")?;
    let allowed = ALWAYS_ALLOWED.into_iter().chain(plan.reply_addresses().patterns());
    writeln!(out, "      {}", allowed.collect::<Vec<_>>().join(", "))
}

fn sequence(out: &mut String, steps: &Sequence, indent: &str) -> fmt::Result {
    for placed in steps.iter() {
        let description = placed.step.describe();
        writeln!(out, "{indent} v\n{indent}[{}] {}", placed.id, description.text)?;
        if let Some(retry) = placed.retry {
            writeln!(out, "{indent} |   immediate attempts: {}, set in this step", retry.saturating_add(1))?;
        }
        for (name, branch) in &description.branches {
            writeln!(out, "{indent} +-- {name}")?;
            sequence(out, branch, &format!("{indent} |   "))?;
        }
    }
    Ok(())
}

/// The retries of a message whose target has no queue.
const UNROUTABLE: &str = "unroutable (the target has no queue): no immediate retries, only delayed ones";

fn failures(out: &mut String, plan: &Plan) -> fmt::Result {
    let dead = plan.dead_letter_address().routing_key;
    writeln!(out, "  transient (timeout, nack, ...): {}, then dead letter", plan.retries())?;
    for delay in &plan.retries().delayed {
        match plan.order() {
            Order::None => writeln!(out, "    waits {} in queue {}", spell(*delay), wait_queue(plan.queue(), *delay))?,
            Order::Strict => writeln!(out, "    waits {} in its place, and blocks all later messages", spell(*delay))?,
            Order::ByKey(_) => {
                writeln!(out, "    waits {} in its place, and blocks later messages of its key", spell(*delay))?
            }
        }
    }
    writeln!(out, "  {UNROUTABLE}")?;
    match plan.breaker() {
        Some(_) if plan.endpoints().is_empty() => {}
        Some(breaker) => {
            writeln!(out, "  {breaker}")?;
            left_alone(out, plan)?;
        }
        None => writeln!(out, "  failures of an endpoint never stop the route")?,
    }
    writeln!(out, "  permanent (contract, mapping, ...): 1 attempt, then dead letter")?;
    writeln!(out, "  connection lost: the message stays in its queue and is redelivered")?;
    if !plan.finally.steps.is_empty() {
        writeln!(out, "  before the dead letter, with the original message and $failure:")?;
        sequence(out, &plan.finally, "    ")?;
    }
    writeln!(out, "  dead letters: queue {dead}, with the reason in the headers `trunkline-failure-...`")?;
    if plan.reply().is_some() {
        write!(out, "  the sender then gets an error reply: ")?;
        match plan.error_form() {
            Some(form) => writeln!(out, "{form}")?,
            None => writeln!(out, "a problem document with the reason")?,
        }
        if let Some(kind) = &plan.error_type {
            writeln!(out, "    with the property type = {kind}")?;
        }
    }
    Ok(())
}

/// Explains the handling of messages while the circuit breaker of an endpoint is open.
fn left_alone(out: &mut String, plan: &Plan) -> fmt::Result {
    let waits = match (plan.retries().pause, plan.order()) {
        (None, _) => "fail immediately, because the sender waits for a reply".to_owned(),
        (Some(pause), Order::None) => {
            format!("wait in queue {} and use up no retries; others continue", wait_queue(plan.queue(), pause))
        }
        (Some(_), _) => "wait in their place and use up no retries".to_owned(),
    };
    writeln!(out, "    messages that need it {waits}")?;
    match plan.needed() {
        [] => Ok(()),
        needed => {
            let needed: Vec<_> = needed.iter().map(ToString::to_string).collect();
            writeln!(out, "    every message needs {}, so the route stops consuming", needed.join(" and "))
        }
    }
}

fn broker(out: &mut String, plan: &Plan) -> fmt::Result {
    let (topology, transient) = (plan.topology(), plan.transient_exchanges());
    let how = |declare: bool| if declare { "declared" } else { "must exist" };
    for exchange in &topology.exchanges {
        let durability = if transient.contains(&exchange.name) { ", not durable" } else { "" };
        writeln!(out, "  exchange {} ({}{durability}), {}", exchange.name, exchange.kind, how(exchange.declare))?;
    }
    for queue in &topology.queues {
        write!(out, "  queue {}, {}", queue.name, how(queue.is_declared()))?;
        if queue.is_declared() {
            for (name, value) in &queue.arguments {
                write!(out, ", {name}={}", Argument(value))?;
            }
        }
        writeln!(out)?;
    }
    for binding in &topology.bindings {
        let (queue, exchange, key) = (&binding.queue, &binding.exchange, &binding.routing_key);
        write!(out, "  binding {exchange} -> {queue}")?;
        if binding.arguments.is_empty() {
            write!(out, ", routing key {key}")?;
        }
        for (name, value) in &binding.arguments {
            write!(out, ", {name}={}", Argument(value))?;
        }
        writeln!(out)?;
    }
    Ok(())
}

struct Argument<'a>(&'a Field);

impl fmt::Display for Argument<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Field::I64(int) => int.fmt(f),
            Field::Bool(flag) => flag.fmt(f),
            other => match other.as_str() {
                Some("") => f.write_str("\"\""),
                Some(text) => f.write_str(text),
                None => write!(f, "{other:?}"),
            },
        }
    }
}
