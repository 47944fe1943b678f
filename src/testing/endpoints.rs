//! The participants of a route by name, as the plan defines them.

use std::collections::BTreeSet;

use crate::endpoint::Address;
use crate::route::Plan;
use crate::route::engine::target::Destination;

/// The name of the reply to the sender.
pub const REPLY: &str = "reply";

/// A participant that receives messages of a route.
#[derive(Clone, Debug)]
pub struct Role {
    /// The name in the test file: a step's id, or an endpoint.
    pub name: String,
    /// Whether the route calls it, and does not only send to it.
    pub calls: bool,
    /// The step, if the name is a step's id.
    step: Option<String>,
    /// Its endpoints; empty for the reply to the sender.
    endpoints: Vec<Destination>,
}

impl Role {
    /// Returns whether a message to this address is for this participant. `step` is the step that sends the message, if
    /// known. `reply_to` is the reply address of the sender.
    pub fn takes(&self, to: &Address, step: Option<&str>, reply_to: Option<&str>) -> bool {
        if is_reply(to, reply_to) {
            return self.name == REPLY;
        }
        let other = self.step.as_deref().zip(step).is_some_and(|(own, sender)| own != sender);
        !other && self.endpoints.iter().any(|endpoint| endpoint.is_at(to))
    }

    /// Returns whether all its endpoints are operations of systems that speak HTTP.
    pub fn is_http(&self) -> bool {
        self.has_only(|endpoint| matches!(endpoint, Destination::Http { .. }))
    }

    /// Returns whether all its endpoints are outside the broker.
    pub(crate) fn is_outside(&self) -> bool {
        self.has_only(|endpoint| endpoint.at_broker().is_none())
    }

    fn has_only(&self, is_wanted: impl Fn(&Destination) -> bool) -> bool {
        !self.endpoints.is_empty() && self.endpoints.iter().all(is_wanted)
    }
}

/// Returns whether a message is the reply to the sender.
pub fn is_reply(to: &Address, reply_to: Option<&str>) -> bool {
    matches!(to, Address::Broker(to) if to.exchange.is_empty() && reply_to == Some(to.routing_key.as_str()))
}

/// All participants and steps of a plan.
#[derive(Debug)]
pub struct Endpoints {
    roles: Vec<Role>,
    steps: BTreeSet<String>,
}

impl Endpoints {
    /// Collects the participants and steps of a plan.
    pub fn of(plan: &Plan) -> Self {
        let mut roles: Vec<Role> = Vec::new();
        let mut steps = BTreeSet::new();
        for placed in plan.all_steps() {
            steps.insert(placed.id.to_string());
            let endpoints: Vec<Destination> = placed.step.targets().iter().map(Destination::of).collect();
            if endpoints.is_empty() {
                continue;
            }
            let calls = placed.step.calls();
            for endpoint in &endpoints {
                let name = endpoint.to_string();
                match roles.iter_mut().find(|role| role.step.is_none() && role.name == name) {
                    Some(role) => role.calls |= calls,
                    None => roles.push(Role { name, calls, step: None, endpoints: vec![endpoint.clone()] }),
                }
            }
            let step = Some(placed.id.to_string());
            roles.insert(0, Role { name: placed.id.to_string(), calls, step, endpoints });
        }
        if plan.reply().is_some() {
            roles.push(Role { name: REPLY.to_owned(), calls: false, step: None, endpoints: Vec::new() });
        }
        Self { roles, steps }
    }

    /// Returns the participant with this name. A step's id takes precedence over an endpoint.
    pub fn role(&self, name: &str) -> Option<Role> {
        self.roles.iter().find(|role| role.name == name).cloned()
    }

    /// Returns the participant that receives messages to this address.
    pub fn at(&self, to: &Address, step: Option<&str>) -> Option<&Role> {
        self.roles.iter().find(|role| role.takes(to, step, None))
    }

    /// Returns all names, for people.
    pub fn names(&self) -> Vec<String> {
        self.roles.iter().map(|role| role.name.clone()).collect()
    }

    /// Returns whether a step has this id.
    pub fn has_step(&self, id: &str) -> bool {
        self.steps.contains(id)
    }

    /// Returns the ids of all steps.
    pub fn steps(&self) -> Vec<&str> {
        self.steps.iter().map(String::as_str).collect()
    }
}
