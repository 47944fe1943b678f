//! Creates the drivers and pumps that a project needs.

use std::path::Path;
use std::sync::Arc;

use crate::diagnostic::Diagnostic;
use crate::endpoint::external::{Driver, Links, Pump, RoutePump};
use crate::route::Plan;
use crate::route::engine::external::ExternalTarget;
use crate::route::plan::source::ExternalSource;

/// The factory of one kind. If the kind has a section in the settings, the type of this section implements it.
///
/// `project` is the folder of the project. The methods return `None` for the sources and targets of other kinds.
pub(crate) trait Connector {
    /// Returns the mistakes that only the settings or other routes reveal.
    fn check(&self, _plans: &[Arc<Plan>]) -> Vec<Diagnostic> {
        Vec::new()
    }

    /// Creates the pump of a source.
    fn pump(&self, _project: &Path, _plan: &Plan, _source: &ExternalSource) -> Option<Arc<dyn Pump>> {
        None
    }

    /// Creates the driver for the system of a target. It does its I/O in the current runtime.
    fn driver(&self, _project: &Path, _target: &ExternalTarget) -> Option<Arc<dyn Driver>> {
        None
    }
}

/// Creates one pump for each source, and one driver for each system. A kind that no route uses creates nothing.
pub(crate) fn links(project: &Path, connectors: &[&dyn Connector], plans: &[Arc<Plan>]) -> Result<Links, String> {
    let missing = |kind| format!("the kind `{kind}` has no connector; this is a defect of the bus");
    let mut links = Links::default();
    for plan in plans {
        for source in plan.sources() {
            let pump = connectors.iter().find_map(|connector| connector.pump(project, plan, source));
            let (route, kind, lock) = (plan.name().to_owned(), source.kind, source.lock.clone());
            links.pumps.push(RoutePump { route, kind, lock, pump: pump.ok_or_else(|| missing(kind))? });
        }
        for target in plan.external_targets() {
            let system = &target.operation.system;
            if !links.drivers.contains_key(system) {
                let driver = connectors.iter().find_map(|connector| connector.driver(project, target));
                links.drivers.insert(system.clone(), driver.ok_or_else(|| missing(system.kind))?);
            }
        }
    }
    Ok(links)
}
