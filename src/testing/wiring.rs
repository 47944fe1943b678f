//! The queues and bindings through which the routes of a project reach each other.

use std::collections::BTreeMap;
use std::sync::Arc;

use trunkline_http::callers::visitor;

use crate::adapter::embedded::exchange::{Exchange, Kind};
use crate::config::Project;
use crate::endpoint::BrokerAddress;
use crate::message::{Headers, Text, Value};
use crate::route::Plan;

/// The routes of a project, with the exchanges that they bind to.
#[derive(Debug)]
pub(crate) struct Wiring {
    plans: Vec<Arc<Plan>>,
    exchanges: BTreeMap<Text, Exchange>,
    /// The callers that are anonymous visitors.
    visitors: Vec<String>,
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
        Self { plans: plans.to_vec(), exchanges, visitors: Vec::new() }
    }

    /// Does the same for all routes of a project, and knows its callers.
    pub(crate) fn of_project(project: &Project) -> Self {
        let visitors = project.settings.http.callers.iter().filter(|(_, caller)| caller.visitor.is_some());
        Self { visitors: visitors.map(|(name, _)| name.clone()).collect(), ..Self::of(&project.plans) }
    }

    /// Returns the claims of a caller as the gateway passes them on. Steps recognize a visitor by the issuer.
    pub(crate) fn claims(&self, caller: &str, written: Option<Value>) -> Option<Value> {
        match written {
            Some(Value::Object(claims)) if self.visitors.iter().any(|name| name == caller) => {
                let others =
                    claims.iter().filter(|(name, _)| *name != "iss").map(|(name, value)| (name.clone(), value.clone()));
                Some(others.chain([(Text::borrowed("iss"), Value::from(visitor::ISSUER))]).collect())
            }
            other => other,
        }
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
