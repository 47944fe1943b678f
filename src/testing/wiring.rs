//! The queues and bindings through which the routes of a project reach each other.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::adapter::embedded::exchange::{Exchange, Kind};
use crate::endpoint::BrokerAddress;
use crate::message::{Headers, Text};
use crate::route::Plan;

/// The routes of a project, with the exchanges that they bind to.
#[derive(Debug)]
pub(crate) struct Wiring {
    plans: Vec<Arc<Plan>>,
    exchanges: BTreeMap<Text, Exchange>,
}

impl Wiring {
    /// Binds the queues of these routes, as the bus does at its start.
    pub(crate) fn of(plans: &[Arc<Plan>]) -> Self {
        let mut exchanges = BTreeMap::new();
        for topology in plans.iter().map(|plan| plan.topology()) {
            for binding in &topology.bindings {
                let declared = topology.exchanges.iter().find(|exchange| exchange.name == binding.exchange);
                let Some(kind) = declared.and_then(|exchange| Kind::parse(&exchange.kind)) else { continue };
                let exchange = exchanges.entry(binding.exchange.clone()).or_insert_with(|| Exchange::new(kind));
                // The compiler of routes makes only valid bindings.
                let _valid = exchange.bind(binding);
            }
        }
        Self { plans: plans.to_vec(), exchanges }
    }

    /// Returns all routes.
    pub(super) fn plans(&self) -> &[Arc<Plan>] {
        &self.plans
    }

    /// Returns the routes that receive a message.
    pub(super) fn consumers(&self, to: &BrokerAddress, headers: &Headers) -> Vec<Arc<Plan>> {
        let queues = match self.exchanges.get(&to.exchange) {
            Some(exchange) => exchange.queues(&to.routing_key, headers),
            None if to.exchange.is_empty() => vec![to.routing_key.clone()],
            None => Vec::new(),
        };
        self.plans.iter().filter(|plan| queues.contains(plan.queue())).cloned().collect()
    }

    /// Returns these routes, and all that their messages may reach.
    pub(crate) fn reachable<'a>(&'a self, first: impl IntoIterator<Item = &'a Arc<Plan>>) -> Vec<&'a Plan> {
        let mut reached: Vec<&Plan> = Vec::new();
        let mut open: Vec<&Arc<Plan>> = first.into_iter().collect();
        while let Some(plan) = open.pop() {
            if !reached.iter().any(|known| known.name() == plan.name()) {
                reached.push(plan);
                open.extend(self.plans.iter().filter(|other| self.may_send(plan, other)));
            }
        }
        reached
    }

    fn may_send(&self, from: &Plan, to: &Plan) -> bool {
        let reaches = |(exchange, key): (&Text, Option<&Text>)| match (self.exchanges.get(exchange), key) {
            (None, key) => exchange.is_empty() && key.is_none_or(|key| key == to.queue()),
            (Some(bound), Some(key)) if bound.kind != Kind::Headers => {
                bound.queues(key, &Headers::new()).contains(to.queue())
            }
            (Some(_), _) => to.topology().bindings.iter().any(|binding| binding.exchange == *exchange),
        };
        from.dead_letter_address().routing_key == *to.queue()
            || from.endpoints().iter().filter_map(|endpoint| endpoint.at_broker()).any(reaches)
    }
}
