//! Checks the sources and targets that have a connector.

use std::path::Path;

use futures_util::stream::{self, StreamExt};

use crate::config::Project;
use crate::endpoint::external::Link;
use crate::endpoint::{DECLARE_TIMEOUT, EndpointError};
use crate::route::Plan;

use super::finding::Finding;
use super::targets::AT_ONCE;
use super::wanted::Wanted;

/// Probes all pumps and drivers.
pub(super) async fn of_links(dir: &Path, project: &Project) -> Vec<Finding> {
    let links = match project.links(dir) {
        Ok(links) => links,
        Err(reason) => return vec![Finding::difference("sources and targets").there(reason)],
    };
    let wanted = Wanted::of(&project.plans);
    let sources = links.pumps.iter().map(|source| {
        let finding = Finding::difference(format!("source `{}`", source.kind));
        probe(&*source.pump, finding.of(std::slice::from_ref(&source.route)))
    });
    let mut drivers: Vec<_> = links.drivers.iter().collect();
    drivers.sort_by_key(|(system, _)| *system);
    let targets = drivers.into_iter().map(|(system, driver)| {
        let uses = |plan: &Plan| plan.external_targets().any(|target| target.operation.system == *system);
        probe(&**driver, Finding::difference(format!("target `{system}`")).of(&wanted.by(uses)))
    });
    stream::iter(sources.chain(targets)).buffered(AT_ONCE).filter_map(std::future::ready).collect().await
}

/// Completes the finding if the probe fails.
async fn probe(link: &dyn Link, finding: Finding) -> Option<Finding> {
    let late = |_| Err(EndpointError::Unavailable(format!("no answer within {DECLARE_TIMEOUT:?}")));
    let error = tokio::time::timeout(DECLARE_TIMEOUT, link.probe()).await.unwrap_or_else(late).err()?;
    Some(finding.there(error.to_string()).remedy("make it available, or correct the route or `trunkline.yaml`"))
}
