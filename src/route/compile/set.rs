//! Checks for conflicts between routes.

use std::collections::BTreeMap;

use matchit::{InsertError, Router};

use crate::diagnostic::{Diagnostic, codes};
use crate::route::plan::Plan;
use crate::route::plan::door::Door;

/// Returns the conflicts between routes that are valid on their own.
pub fn check_set<'a>(plans: impl IntoIterator<Item = &'a Plan>) -> Vec<Diagnostic> {
    let mut diagnostics = Vec::new();
    let mut queues: BTreeMap<&str, &Plan> = BTreeMap::new();
    let mut kinds: BTreeMap<&str, (&str, &Plan)> = BTreeMap::new();
    let mut durable: BTreeMap<&str, (bool, &Plan)> = BTreeMap::new();
    let mut paths = Paths::default();
    for plan in plans {
        let at = |code, message: String| Diagnostic::error(code, &plan.file, plan.queue_span.clone(), message);
        if let Some(other) = queues.insert(plan.queue(), plan) {
            let message = format!("the queue `{}` is already consumed by the route `{}`", plan.queue(), other.name());
            diagnostics.push(at(codes::ROUTE_SOURCE_SHARED, message).hint("give each route a separate queue"));
        }
        for exchange in plan.topology.exchanges.iter().filter(|exchange| exchange.declare) {
            let (kind, other) = *kinds.entry(&exchange.name).or_insert((&exchange.kind, plan));
            if kind != exchange.kind {
                let message = format!(
                    "this route declares the exchange `{}` as {}, but the route `{}` as {kind}",
                    exchange.name,
                    exchange.kind,
                    other.name()
                );
                diagnostics.push(at(codes::VALUE_INVALID, message).hint("write the same `kind` in both"));
            }
        }
        for one in &plan.durability {
            let (first, other) = *durable.entry(&one.exchange).or_insert((one.durable, plan));
            if first != one.durable {
                let (route, exchange) = (other.name(), &one.exchange);
                let message = format!("the route `{route}` declares the exchange `{exchange}` with `durable: {first}`");
                let conflict = Diagnostic::error(codes::VALUE_INVALID, &one.file, one.span.clone(), message);
                diagnostics.push(conflict.hint("write the same `durable` in both, or remove one"));
            }
        }
        diagnostics.extend(plan.door().and_then(|door| paths.add(plan, door)));
    }
    diagnostics
}

/// The HTTP entrances of all routes.
#[derive(Default)]
struct Paths<'a> {
    /// The paths of each listener, as the gateway searches them.
    listeners: BTreeMap<&'a str, Router<()>>,
    /// The routes of each path, by listener and path.
    routes: BTreeMap<(&'a str, String), Vec<(&'a Plan, &'a Door)>>,
}

impl<'a> Paths<'a> {
    /// Adds an entrance. Returns an error if the gateway cannot tell its requests from those of another route.
    fn add(&mut self, plan: &'a Plan, door: &'a Door) -> Option<Diagnostic> {
        let (listener, path, method) = (door.listener.as_str(), door.path.as_str(), door.method.name());
        let at = |message| Diagnostic::error(codes::HTTP_PATH_SHARED, &plan.file, door.span.clone(), message);
        let inserted = self.listeners.entry(listener).or_default().insert(path, ());
        let same = match inserted {
            Err(InsertError::Conflict { with }) => with,
            // The compiler of the route has checked the form of the path.
            Ok(()) | Err(_) => path.to_owned(),
        };
        let routes = self.routes.entry((listener, same.clone())).or_default();
        let competes = |other: &Door| match (&other.soap, &door.soap) {
            (Some(theirs), Some(ours)) => theirs.root == ours.root || (ours.name.is_some() && theirs.name == ours.name),
            _ => other.method == door.method,
        };
        if let Some((other, theirs)) = routes.iter().find(|(_, other)| competes(other)) {
            let message = format!("`{method} {same}` is already the entrance of the route `{}`", other.name());
            return Some(at(message).hint(match theirs.soap.is_some() && door.soap.is_some() {
                true => "SOAP routes share a path only with different root elements and operations",
                false => "give each route a different path or method",
            }));
        }
        if same != path
            && let Some((other, _)) = routes.first()
        {
            let message = format!("the route `{}` has the same path with other names: `{same}`", other.name());
            return Some(at(message).hint(format!("write `path: {same}`")));
        }
        routes.push((plan, door));
        None
    }
}
