//! Checks the HTTP targets: whether they can be reached, and whether the login works.

use std::path::Path;

use futures_util::stream::{self, StreamExt};

use crate::config::http::Http;
use crate::endpoint::{Connector, EndpointError};
use crate::route::Plan;
use crate::route::engine::target::Destination;

use super::super::gateway;
use super::finding::Finding;
use super::wanted::Wanted;

/// Number of targets that are checked at the same time.
pub(super) const AT_ONCE: usize = 16;

/// Connects to all targets, and logs in where a target needs a token.
pub(super) async fn of_targets(dir: &Path, http: &Http, wanted: &Wanted<'_>) -> Vec<Finding> {
    let connector = match gateway::Running::new(dir, http) {
        Ok(running) => running.connector(),
        Err(reason) => return vec![Finding::difference("HTTP targets").there(reason).remedy("correct the settings")],
    };
    let connector = &*connector;
    let looks = http.targets.keys().map(|name| async move {
        let error = connector.probe(name).await.err()?;
        let remedy = match error {
            EndpointError::Refused(_) => format!("correct `http.targets.{name}` in `trunkline.yaml`"),
            _ => format!("start the system, or correct `http.targets.{name}` in `trunkline.yaml`"),
        };
        let finding = Finding::difference(format!("HTTP target `{name}`")).declared("reachable, with a valid login");
        Some(finding.there(error.to_string()).remedy(remedy).of(&wanted.by(|plan| uses(plan, name))))
    });
    stream::iter(looks).buffered(AT_ONCE).filter_map(std::future::ready).collect().await
}

fn uses(plan: &Plan, name: &str) -> bool {
    plan.endpoints().iter().any(|endpoint| matches!(endpoint, Destination::Http { target, .. } if *target == *name))
}
