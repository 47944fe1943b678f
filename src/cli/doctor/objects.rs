//! Checks of exchanges and queues that are possible with AMQP.

use crate::adapter::amqp::{Inspection, Standing};
use crate::endpoint::found::{Difference, Found, MIGRATE, SINGLE_ACTIVE_CONSUMER, shown};
use crate::endpoint::topology::{Binding, Exchange, Owner, Queue, Topology, is_limit};
use crate::message::{Field, Text};
use crate::route::Plan;

use super::finding::{Finding, Level};
use super::wanted::Wanted;

/// The property of exchanges that survive a restart of the broker.
const DURABLE: &str = "durable";

/// Returns the queues that steps send to by the default exchange and that no route declares.
pub(super) fn foreign_queues(wanted: &Wanted<'_>) -> Topology {
    let mut queues: Vec<Queue> = Vec::new();
    for name in wanted.destinations.iter().filter_map(|destination| destination.queue()) {
        let known = wanted.topology.queues.iter().chain(&queues).any(|queue| queue.name == *name);
        if !known {
            queues.push(Queue { name: name.clone(), arguments: Default::default(), owner: Owner::Others });
        }
    }
    Topology { queues, ..Topology::default() }
}

/// Compares exchanges and queues with their state at the broker.
pub(super) fn compare(wanted: &Wanted<'_>, found: &Inspection, user: &str) -> Vec<Finding> {
    let Topology { exchanges, queues, .. } = &wanted.topology;
    let exchanges = exchanges.iter().zip(&found.exchanges).flat_map(|(exchange, state)| {
        let routes = wanted.of_exchange(&exchange.name);
        of_exchange(exchange, wanted.is_transient(&exchange.name), state, user)
            .into_iter()
            .map(move |finding| finding.of(&routes))
    });
    let queues = queues.iter().zip(&found.queues).flat_map(|(queue, state)| {
        let routes = wanted.of_queue(&queue.name);
        of_queue(queue, state, user).into_iter().map(move |finding| finding.of(&routes))
    });
    exchanges.chain(queues).chain(bindings_to_come(wanted, found)).collect()
}

/// Returns the bindings of missing exchanges and queues, which must be missing, too. AMQP does not report the others.
fn bindings_to_come(wanted: &Wanted<'_>, found: &Inspection) -> impl Iterator<Item = Finding> {
    let Topology { exchanges, queues, bindings } = &wanted.topology;
    let is_missing = |state: &Standing| matches!(state, Standing::Missing);
    let exchanges = exchanges.iter().map(|exchange| &exchange.name).zip(&found.exchanges);
    let queues = queues.iter().map(|queue| &queue.name).zip(&found.queues);
    let missing: Vec<&Text> =
        exchanges.chain(queues).filter(|(_, state)| is_missing(state)).map(|(name, _)| name).collect();
    let to_come = bindings.iter().filter(move |one| missing.contains(&&one.exchange) || missing.contains(&&one.queue));
    to_come.map(|binding| binding_to_come(binding, &wanted.of_queue(&binding.queue)))
}

/// Returns a finding for a binding that the bus creates at startup.
pub(super) fn binding_to_come(binding: &Binding, routes: &[String]) -> Finding {
    let arguments = binding.arguments.iter().map(|(name, value)| format!(", {name} {}", shown(Some(value))));
    let declared = format!("routing key `{}`{}", binding.routing_key, arguments.collect::<String>());
    Finding::to_be_made(
        format!("binding of queue `{}` to exchange `{}`", binding.queue, binding.exchange),
        declared,
        routes,
    )
}

fn of_exchange(exchange: &Exchange, is_transient: bool, state: &Standing, user: &str) -> Vec<Finding> {
    let subject = format!("exchange `{}`", exchange.name);
    let declared = format!("type `{}`{}", exchange.kind, if is_transient { ", not durable" } else { "" });
    match state {
        Standing::Missing if exchange.declare => vec![Finding::to_be_made(subject, declared, &[])],
        Standing::Missing => vec![must_be_there(subject)],
        Standing::Refused(reason) => vec![refused(subject, declared, reason, user)],
        Standing::There { differs, .. } => with_durability(differs, is_transient && exchange.declare)
            .iter()
            .map(|one| match (one.property.as_str(), kind(one)) {
                ("type", Some(kind)) => differing(Level::Difference, &subject, one)
                    .remedy(format!("write `kind: {kind}` in the routes if that is intended, or delete the exchange")),
                ("type", None) => differing(Level::Difference, &subject, one).remedy("delete the exchange"),
                (DURABLE, _) if is_transient => differing(Level::Difference, &subject, one)
                    .remedy("delete the exchange and restart the bus, or remove `durable: false` from the routes"),
                (DURABLE, _) => differing(Level::Note, &subject, one)
                    .remedy("write `durable: false` in a route, so that other programs can also start after the bus"),
                _ => differing(Level::Note, &subject, one).remedy("nothing: the bus uses the exchange as it is"),
            })
            .collect(),
    }
}

/// Returns the differences from the routes' exchange. An inspection has compared with a durable one.
fn with_durability(differs: &[Difference], is_transient: bool) -> Vec<Difference> {
    let mut differs = differs.to_vec();
    if is_transient {
        let (ours, theirs) = (Some(Field::Bool(false)), Some(Field::Bool(true)));
        match differs.iter().position(|one| one.property == DURABLE) {
            Some(position) => drop(differs.remove(position)),
            None => differs.push(Difference { property: Text::borrowed(DURABLE), ours, theirs }),
        }
    }
    differs
}

/// Returns the type of the exchange, if a route can name it.
fn kind(one: &Difference) -> Option<&str> {
    one.theirs.as_ref()?.as_str().filter(|kind| ["direct", "topic", "fanout", "headers"].contains(kind))
}

fn of_queue(queue: &Queue, state: &Standing, user: &str) -> Vec<Finding> {
    let subject = format!("queue `{}`", queue.name);
    match state {
        Standing::Missing if queue.is_declared() => {
            vec![Finding::to_be_made(subject, arguments(queue), &[])]
        }
        Standing::Missing => vec![must_be_there(subject)],
        Standing::Refused(reason) => vec![refused(subject, arguments(queue), reason, user)],
        Standing::There { found, messages, .. } => of_existing_queue(queue, found, *messages),
    }
}

fn of_existing_queue(queue: &Queue, found: &Found, messages: u32) -> Vec<Finding> {
    let subject = format!("queue `{}`", queue.name);
    let holds = match messages {
        0 => "it is empty now".to_owned(),
        1 => "it holds 1 message now".to_owned(),
        more => format!("it holds {more} messages now"),
    };
    let obstacle = found.obstacle(queue);
    let missing = found.missing(queue);
    let used = format!(
        "nothing: the bus uses the queue as it is. For other arguments, delete the queue when it is empty ({holds}), or set \
         a policy"
    );
    let differences = found.differences(queue).into_iter().map(|one| match &obstacle {
        Some(obstacle) if !is_limit(&one.property) => {
            differing(Level::Difference, &subject, &one).remedy(format!("{obstacle} ({holds})"))
        }
        _ if one.property == SINGLE_ACTIVE_CONSUMER && queue.is_declared() => {
            differing(Level::Note, &subject, &one).remedy(format!("only one instance works at a time. {MIGRATE}"))
        }
        _ => differing(Level::Note, &subject, &one).remedy(&used),
    });
    let lacks = (obstacle.is_none() && !missing.is_empty()).then(|| {
        let finding = Finding::note(&subject).declared("all guarantees of a queue that the bus declares");
        finding.there(missing.join("; ")).remedy("see \"Who declares a queue\" in docs/queues.md")
    });
    differences.chain(lacks).collect()
}

fn differing(level: Level, subject: &str, one: &Difference) -> Finding {
    let said = |value| format!("{} {}", one.property, shown(value));
    Finding::new(level, subject).declared(said(one.ours.as_ref())).there(said(one.theirs.as_ref()))
}

fn must_be_there(subject: String) -> Finding {
    let finding =
        Finding::difference(subject).declared("must exist (`declare: false`)").there("nothing with that name");
    finding.remedy("create it, or remove `declare: false` so that the bus does")
}

fn refused(subject: String, declared: String, reason: &str, user: &str) -> Finding {
    let remedy = match reason.contains("ACCESS_REFUSED") {
        true => format!("let the user `{user}` configure it: `rabbitmqctl set_permissions`"),
        false => "make sure that the broker can respond".to_owned(),
    };
    Finding::difference(subject).declared(declared).there(format!("the broker reports: {reason}")).remedy(remedy)
}

/// Returns the arguments of a queue, such as ``x-queue-type `quorum` ``.
fn arguments(queue: &Queue) -> String {
    let all = queue.arguments.iter().map(|(name, value)| format!("{name} {}", shown(Some(value))));
    all.collect::<Vec<_>>().join(", ")
}

/// Finds queues that steps send to and that do not exist.
pub(super) fn compare_foreign(wanted: &Wanted<'_>, asked: &Topology, found: &Inspection) -> Vec<Finding> {
    let states = asked.queues.iter().zip(&found.queues);
    let missing = states.filter(|(_, state)| matches!(state, Standing::Missing)).map(|(queue, _)| &queue.name);
    missing.map(|name| nobody_takes(wanted, name)).collect()
}

fn nobody_takes(wanted: &Wanted<'_>, name: &Text) -> Finding {
    let sends = |plan: &Plan| plan.endpoints().iter().any(|one| one.queue() == Some(name));
    Finding::difference(format!("queue `{name}`"))
        .declared("steps send to it; no route declares it")
        .there("nothing with that name")
        .remedy("let its consumer declare it before messages arrive; until then each message becomes a dead letter")
        .of(&wanted.by(sends))
}
