//! Finds migrations that were interrupted. The bus does not read the messages in their queues.

use std::sync::Arc;

use crate::adapter::amqp::{Amqp, Standing};
use crate::cli::migrate::{arrivals_queue, backlog_queue};
use crate::endpoint::topology::{Owner, Queue, Topology};
use crate::endpoint::{EndpointError, SHORT_STRING};
use crate::route::Plan;

use super::finding::Finding;

/// Returns a finding for each queue of a migration.
pub(super) async fn unfinished(plans: &[Arc<Plan>], amqp: &Amqp) -> Result<Vec<Finding>, EndpointError> {
    let (mut routes, mut topology) = (Vec::new(), Topology::default());
    for plan in plans {
        let consumed = [plan.queue()].into_iter().chain(plan.internal_queue());
        let names = consumed.flat_map(|queue| [backlog_queue(queue), arrivals_queue(queue)]);
        for name in names.filter(|name| name.len() <= SHORT_STRING) {
            routes.push(plan.name());
            topology.queues.push(Queue { name, arguments: Default::default(), owner: Owner::Others });
        }
    }
    let states = amqp.inspect(&topology).await?.queues;
    let finding = |((queue, state), route): ((&Queue, Standing), &str)| {
        let Standing::There { messages, .. } = state else { return None };
        let finding = Finding::difference(format!("queue `{}`", queue.name)).declared("only during a migration");
        let finding = finding.there(format!("an unfinished migration; waiting messages: {messages}"));
        Some(finding.remedy(format!("run `trunkline migrate {route} --yes`")).of(&[route.to_owned()]))
    };
    Ok(topology.queues.iter().zip(states).zip(routes).filter_map(finding).collect())
}
