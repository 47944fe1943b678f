//! Everything that the routes need at the broker, and which routes need it.

use std::sync::Arc;

use crate::endpoint::topology::Topology;
use crate::message::Text;
use crate::route::Plan;
use crate::route::engine::target::Destination;

/// Everything that the routes declare or send to.
pub(super) struct Wanted<'a> {
    plans: &'a [Arc<Plan>],
    pub(super) topology: Topology,
    /// Without duplicates.
    pub(super) destinations: Vec<Destination>,
}

impl<'a> Wanted<'a> {
    pub(super) fn of(plans: &'a [Arc<Plan>]) -> Self {
        let mut topology = Topology::default();
        let mut destinations: Vec<Destination> = Vec::new();
        for plan in plans {
            topology.merge(plan.topology());
            for destination in plan.endpoints() {
                if !destinations.contains(destination) {
                    destinations.push(destination.clone());
                }
            }
        }
        Self { plans, topology, destinations }
    }

    pub(super) fn routes(&self) -> usize {
        self.plans.len()
    }

    /// Returns the names of the routes for which `wants` is true.
    pub(super) fn by(&self, wants: impl Fn(&Plan) -> bool) -> Vec<String> {
        self.plans.iter().filter(|plan| wants(plan)).map(|plan| plan.name().to_owned()).collect()
    }

    pub(super) fn of_exchange(&self, name: &str) -> Vec<String> {
        self.by(|plan| plan.topology().exchanges.iter().any(|exchange| exchange.name == name))
    }

    /// Returns whether a route declares an exchange as not durable.
    pub(super) fn is_transient(&self, exchange: &Text) -> bool {
        self.plans.iter().any(|plan| plan.transient_exchanges().contains(exchange))
    }

    pub(super) fn of_queue(&self, name: &str) -> Vec<String> {
        self.by(|plan| plan.topology().queues.iter().any(|queue| queue.name == name))
    }

    pub(super) fn of_destination(&self, destination: &Destination) -> Vec<String> {
        self.by(|plan| plan.endpoints().contains(destination))
    }

    /// Returns whether the bus consumes from a queue.
    pub(super) fn is_source(&self, queue: &str) -> bool {
        let locks = |plan: &Plan| plan.sources().iter().any(|source| source.lock.as_deref() == Some(queue));
        self.plans.iter().any(|plan| plan.queue() == queue || locks(plan))
    }
}
