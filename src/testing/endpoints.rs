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
    /// The route of that step.
    route: Option<String>,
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

    /// Returns whether messages of this route can be for the participant.
    pub(super) fn serves(&self, route: &str) -> bool {
        self.route.as_deref().is_none_or(|own| own == route)
    }

    /// Returns the name of its step in the form `route#id`.
    fn qualified(&self) -> Option<String> {
        Some(format!("{}#{}", self.route.as_ref()?, self.step.as_ref()?))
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
#[derive(Clone, Debug)]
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
                    None => {
                        roles.push(Role { name, calls, step: None, route: None, endpoints: vec![endpoint.clone()] })
                    }
                }
            }
            let (step, route) = (Some(placed.id.to_string()), Some(plan.name().to_owned()));
            roles.insert(0, Role { name: placed.id.to_string(), calls, step, route, endpoints });
        }
        if plan.reply().is_some() {
            roles.push(Role { name: REPLY.to_owned(), calls: false, step: None, route: None, endpoints: Vec::new() });
        }
        Self { roles, steps }
    }

    /// Collects those of several routes. A step of another route than `own` is named `route#id` if its id is ambiguous.
    pub(crate) fn across(own: &Plan, all: &[&Plan]) -> Self {
        let Self { roles, mut steps } = Self::of(own);
        let (mut of_steps, mut of_endpoints): (Vec<Role>, Vec<Role>) =
            roles.into_iter().partition(|role| role.step.is_some());
        for other in all.iter().filter(|plan| plan.name() != own.name()).map(|plan| Self::of(plan)) {
            steps.extend(other.steps);
            for role in other.roles.into_iter().filter(|role| !role.endpoints.is_empty()) {
                match of_endpoints.iter_mut().find(|known| known.name == role.name) {
                    _ if role.step.is_some() => of_steps.push(role),
                    Some(known) => known.calls |= role.calls,
                    None => of_endpoints.push(role),
                }
            }
        }
        let names: Vec<String> = of_steps.iter().chain(&of_endpoints).map(|role| role.name.clone()).collect();
        for role in of_steps.iter_mut().filter(|role| !role.serves(own.name())) {
            if names.iter().filter(|name| **name == role.name).count() > 1 {
                role.name = role.qualified().unwrap_or_default();
            }
        }
        of_steps.append(&mut of_endpoints);
        Self { roles: of_steps, steps }
    }

    /// Returns the names of the steps with this id, in backticks.
    pub(super) fn homonyms(&self, id: &str) -> Vec<String> {
        self.roles
            .iter()
            .filter(|role| role.step.as_deref() == Some(id))
            .map(|role| format!("`{}`", role.name))
            .collect()
    }

    /// Returns the participant with this name. A step's id takes precedence over an endpoint.
    pub fn role(&self, name: &str) -> Option<Role> {
        self.roles.iter().find(|role| role.name == name || role.qualified().as_deref() == Some(name)).cloned()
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
