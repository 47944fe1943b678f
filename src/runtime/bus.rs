//! The running bus, and the handle to it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::task::TaskTracker;

use crate::endpoint::Adapter;
use crate::endpoint::external::Links;
use crate::telemetry::events;

use super::compiled_route::{CompiledRoute, erased};
use super::connections::Connections;
use super::depths;
use super::drivers::Drivers;
use super::inlet::Inlet;
use super::reload::Running;
use super::settings::Settings;
use super::status::{Report, RouteStatus};
use super::supervisor::Shared;
use super::tap::Tap;
use super::threads::Executors;
use super::wakeups;

/// The time that the session has to close.
const CLOSE_DEADLINE: Duration = Duration::from_secs(5);
/// The time that pumps have to get their last confirms.
const PUMP_DEADLINE: Duration = Duration::from_secs(5);

/// The bus.
pub struct Bus;

/// A running bus. It runs until [`Handle::shutdown`]. If the handle is dropped, the bus stops immediately and the
/// broker redelivers the messages in flight.
pub struct Handle {
    pub(super) shared: Arc<Shared>,
    pub(super) routes: JoinSet<()>,
    /// The routes as of the last reload, by name.
    pub(super) running: BTreeMap<String, Running>,
    /// The earlier routes that may still have messages in flight.
    pub(super) retired: Vec<Arc<RouteStatus>>,
    pub(super) drivers: Drivers,
    /// The pumps among the tasks in `routes`.
    pub(super) pumps: TaskTracker,
}

impl Bus {
    /// Starts every route, and returns before they are ready. Must be called in a tokio runtime.
    pub fn start<W: CompiledRoute>(
        plans: impl IntoIterator<Item = Arc<W>>,
        adapter: Arc<dyn Adapter>,
        settings: Settings,
    ) -> Handle {
        Self::start_with(plans, Connections::to_broker(adapter, None), settings)
    }

    /// Starts every route with these connections.
    pub fn start_with<W: CompiledRoute>(
        plans: impl IntoIterator<Item = Arc<W>>,
        connections: Connections,
        settings: Settings,
    ) -> Handle {
        Self::start_at(Executors::here(), plans, connections, settings)
    }

    /// Starts every route on these executors instead of the current runtime.
    pub fn start_at<W: CompiledRoute>(
        executors: Executors,
        plans: impl IntoIterator<Item = Arc<W>>,
        connections: Connections,
        settings: Settings,
    ) -> Handle {
        Self::start_all(executors, erased(plans), connections, Links::default(), settings)
    }

    /// Does the same with drivers and pumps. The pumps run in the current runtime, which has the sockets.
    pub(crate) fn start_all(
        executors: Executors,
        compiled_routes: Vec<Arc<dyn CompiledRoute>>,
        connections: Connections,
        links: Links,
        settings: Settings,
    ) -> Handle {
        events::starting(connections.adapter.name(), compiled_routes.len());
        let shared = Arc::new(Shared::new(connections, settings, executors));
        if shared.status.note().is_some() {
            events::not_durable();
        }
        let mut handle = Handle {
            shared,
            routes: JoinSet::new(),
            running: BTreeMap::new(),
            retired: Vec::new(),
            drivers: Drivers::default(),
            pumps: TaskTracker::new(),
        };
        handle.apply(compiled_routes, None, links);
        let (shared, stop) = (Arc::clone(&handle.shared), handle.shared.stop.clone());
        let watch = async move {
            let _stopped = stop.run_until_cancelled(depths::watch(shared)).await;
        };
        handle.routes.spawn_on(watch, &handle.shared.executors.routes);
        handle.routes.spawn(wakeups::run(Arc::clone(&handle.shared)));
        handle
    }
}

/// Reads the state of a running bus. It still works after the bus has stopped, and then reports that.
#[derive(Clone)]
pub struct Probe {
    shared: Arc<Shared>,
}

impl Probe {
    /// Returns the current state.
    pub fn report(&self) -> Report {
        self.shared.status.report()
    }

    /// Subscribes to changes of the routes' states.
    pub fn changes(&self) -> watch::Receiver<()> {
        self.shared.status.changes()
    }

    /// Waits until the thread of the routes responds. Never returns while that thread hangs.
    pub async fn respond(&self) {
        self.shared.executors.respond().await;
    }

    /// Waits until every route consumes messages.
    pub async fn ready(&self) {
        let mut changes = self.shared.status.changes();
        while !self.report().ready {
            // This probe keeps the sender alive.
            let _changed = changes.changed().await;
        }
    }
}

impl Handle {
    /// Returns the current state.
    pub fn status(&self) -> Report {
        self.shared.status.report()
    }

    /// Returns a probe, for callers that do not have the handle.
    pub fn probe(&self) -> Probe {
        Probe { shared: Arc::clone(&self.shared) }
    }

    /// Opens an inlet for messages from outside. It runs in the current tokio runtime, so that a reply wakes no thread
    /// except that of the caller.
    pub fn inlet(&mut self) -> Inlet {
        let (inlet, connection) = Inlet::new(Arc::clone(&self.shared));
        self.routes.spawn(connection);
        inlet
    }

    /// Returns the tap, which reports what happens to messages.
    pub fn tap(&self) -> &Tap {
        &self.shared.tap
    }

    /// Waits until every route consumes messages.
    pub async fn ready(&self) {
        self.probe().ready().await;
    }

    fn in_flight(&self) -> usize {
        let running = self.running.values().map(|one| &one.status);
        running.chain(&self.retired).map(|status| status.in_flight()).sum()
    }

    /// Stops the pumps, and waits for their last confirms.
    async fn stop_pumps(&self) {
        self.running.values().for_each(|route| route.stop_pumps.cancel());
        self.pumps.close();
        // An item without a confirm stays at its origin.
        let _late = tokio::time::timeout(PUMP_DEADLINE, self.pumps.wait()).await;
    }

    /// Stops consuming, finishes and acknowledges the messages in flight, and closes the session. Returns the number of
    /// messages that were still in flight at the deadline. The broker redelivers them.
    pub async fn shutdown(mut self) -> usize {
        self.stop_pumps().await;
        events::draining(self.in_flight());
        self.shared.stop.cancel();
        let drain = async { while self.routes.join_next().await.is_some() {} };
        let in_time = tokio::time::timeout(self.shared.settings.drain_deadline, drain).await;
        if in_time.is_err() {
            self.routes.shutdown().await;
        }
        let left = self.in_flight();
        if let Some(session) = self.shared.status.session() {
            // A session that cannot be closed in time is dropped.
            let _closed = tokio::time::timeout(CLOSE_DEADLINE, session.close()).await;
        }
        events::drained(left);
        left
    }
}
