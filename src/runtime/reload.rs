//! Replaces the running routes with a new set, without a gap.
//!
//! Unchanged routes are not touched. The new version of a changed route runs beside the old one, which is drained only
//! when the new one consumes messages. So each message is processed by one version only, and a new version that the
//! broker refuses leaves the old one running. If order is kept, the new version prepares everything but its consumer
//! before the old one is drained. Pumps belong to their version of the route.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;
use tokio_util::sync::CancellationToken;

use crate::endpoint::Adapter;
use crate::endpoint::external::{Links, RoutePump};
use crate::endpoint::topology::Topology;
use crate::telemetry::source::SourceTelemetry;
use crate::telemetry::{events, metrics};

use super::bus::Handle;
use super::compiled_route::{CompiledRoute, erased};
use super::pump::PumpTask;
use super::readers::Readers;
use super::status::{RouteStatus, SourceState, State};
use super::supervisor::{Route, supervise};

/// A route and the token that stops it.
pub(super) struct Running {
    pub(super) compiled: Arc<dyn CompiledRoute>,
    pub(super) status: Arc<RouteStatus>,
    stop: CancellationToken,
    /// Stops only the pumps.
    pub(super) stop_pumps: CancellationToken,
    /// The settings of the pumps.
    pump_identities: Vec<String>,
}

/// The result of a reload, by the names of the routes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Reloaded {
    /// New routes.
    pub added: Vec<String>,
    /// Routes with a new version.
    pub changed: Vec<String>,
    /// Routes that end.
    pub removed: Vec<String>,
    /// Routes that were not touched.
    pub unchanged: Vec<String>,
}

impl Handle {
    /// Replaces the running routes, and the adapter of all routes if one is given. Returns before new routes are up and
    /// old ones have ended.
    pub fn reload<W: CompiledRoute>(
        &mut self,
        plans: impl IntoIterator<Item = Arc<W>>,
        adapter: Option<Arc<dyn Adapter>>,
    ) -> Reloaded {
        self.reload_all(erased(plans), adapter, Links::default())
    }

    /// Does the same with drivers and pumps.
    pub(crate) fn reload_all(
        &mut self,
        compiled_routes: Vec<Arc<dyn CompiledRoute>>,
        adapter: Option<Arc<dyn Adapter>>,
        links: Links,
    ) -> Reloaded {
        let reloaded = self.apply(compiled_routes, adapter, links);
        events::reloaded(&reloaded.added, &reloaded.changed, &reloaded.removed);
        metrics::reloaded(true);
        self.shared.status.set_refused(None);
        reloaded
    }

    /// Reports that a reload was refused because the files have errors. The running routes continue.
    pub fn refuse_reload(&self, errors: usize, first: &str) {
        events::reload_refused(errors, first);
        metrics::reloaded(false);
        self.shared.status.set_refused(Some(first.to_owned()));
    }

    pub(super) fn apply(
        &mut self,
        compiled_routes: Vec<Arc<dyn CompiledRoute>>,
        adapter: Option<Arc<dyn Adapter>>,
        links: Links,
    ) -> Reloaded {
        self.drivers.replace(links.drivers);
        let same_broker = adapter.is_none();
        if let Some(adapter) = adapter {
            self.shared.set_adapter(adapter);
        }
        let mut topology = Topology::default();
        compiled_routes.iter().for_each(|compiled| topology.merge(compiled.topology()));
        let transient = compiled_routes.iter().flat_map(|compiled| compiled.transient_exchanges()).collect();
        self.shared.declarations.want(topology, transient);
        self.shared
            .readers
            .send_replace(Readers::of(compiled_routes.iter().map(|compiled| (compiled.queue(), compiled.topology()))));
        let mut before = std::mem::take(&mut self.running);
        let mut reloaded = Reloaded::default();
        let mut running = BTreeMap::new();
        let mut replaced = Vec::new();
        for compiled in compiled_routes {
            let name = compiled.name().to_owned();
            let pumps: Vec<RoutePump> = links.pumps.iter().filter(|pump| pump.route == name).cloned().collect();
            let now = match before.remove(&name) {
                Some(old)
                    if same_broker
                        && old.compiled.version() == compiled.version()
                        && old.pump_identities == identities(&pumps) =>
                {
                    reloaded.unchanged.push(name.clone());
                    old
                }
                Some(old) => {
                    reloaded.changed.push(name.clone());
                    replaced.push(Arc::clone(&old.compiled));
                    let before = compiled.ordered().then(|| Arc::clone(&old.status));
                    let new = self.start(compiled, pumps, before);
                    self.hand_over(old, &new);
                    new
                }
                None => {
                    reloaded.added.push(name.clone());
                    self.start(compiled, pumps, None)
                }
            };
            running.insert(name, now);
        }
        for (name, old) in before {
            reloaded.removed.push(name);
            old.stop.cancel();
            self.retired.push(old.status);
            replaced.push(old.compiled);
        }
        let is_read = |queue: &str| running.values().any(|one: &Running| one.compiled.queue() == queue);
        for compiled in
            replaced.iter().filter(|compiled| !compiled.topology().bindings.is_empty() && !is_read(compiled.queue()))
        {
            events::queue_stays_bound(compiled.queue());
        }
        self.shared.status.set_routes(running.values().map(|one| Arc::clone(&one.status)).collect());
        self.running = running;
        reloaded
    }

    fn start(
        &mut self,
        compiled: Arc<dyn CompiledRoute>,
        pumps: Vec<RoutePump>,
        before: Option<Arc<RouteStatus>>,
    ) -> Running {
        let status = self.shared.status.of_route(&*compiled);
        let stop = self.shared.stop.child_token();
        let (stop_pumps, pump_identities) = (stop.child_token(), identities(&pumps));
        for source in pumps {
            status.set_source(source.kind, SourceState::Starting);
            let task = PumpTask {
                shared: Arc::clone(&self.shared),
                compiled: Arc::clone(&compiled),
                status: Arc::clone(&status),
                telemetry: SourceTelemetry::new(&status.name, source.kind),
                source,
                stop: stop_pumps.clone(),
            };
            self.routes.spawn(self.pumps.track_future(task.supervise()));
        }
        let drivers = self.drivers.of(compiled.endpoints());
        let route =
            Route { compiled: Arc::clone(&compiled), status: Arc::clone(&status), stop: stop.clone(), before, drivers };
        self.routes.spawn_on(supervise(Arc::clone(&self.shared), route), &self.shared.executors.routes);
        Running { compiled, status, stop, stop_pumps, pump_identities }
    }

    /// Drains the old route when the new one consumes messages, waits for the old one, or has been replaced itself.
    fn hand_over(&mut self, old: Running, new: &Running) {
        old.status.retire();
        self.retired.retain(|status| !status.has_stopped());
        self.retired.push(Arc::clone(&old.status));
        let (taken_over, replaced) = (Arc::clone(&new.status), new.stop.clone());
        let replace = async move {
            tokio::select! {
                () = taken_over.reaches(&[State::Up, State::Waiting]) => {}
                () = replaced.cancelled() => {}
            }
            old.stop.cancel();
        };
        self.routes.spawn_on(replace, &self.shared.executors.routes);
    }
}

fn identities(pumps: &[RoutePump]) -> Vec<String> {
    pumps.iter().map(|source| source.pump.identity()).collect()
}
