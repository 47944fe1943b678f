//! The state of the bus and its routes, for probes and metrics.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use serde::Serialize;
use tokio::sync::watch;

use crate::endpoint::Session;
use crate::telemetry::events;
use crate::telemetry::metrics::{BusMetrics, RouteMetrics};

use super::breaker::{BreakerReport, Breakers};
use super::budget::Budget;
use super::compiled_route::CompiledRoute;
use super::depths::{QueueReport, Queues};
use super::rate_limiter::RateLimiter;

/// The state of a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The route connects for the first time.
    Starting,
    /// The route is connected. It keeps order, so it waits until its previous version has finished.
    Waiting,
    /// The route consumes messages.
    Up,
    /// The route has no session, and retries.
    Down,
    /// The broker refuses something that the route needs. An operator must change something.
    Refused,
    /// Messages do not flow: a dead letter cannot be published, the store or a source does not work, or an endpoint
    /// that every message needs fails.
    Paused,
    /// The route finishes the messages in flight and consumes no more.
    Draining,
    /// The route has ended.
    Stopped,
}

/// The state of a route, as in `/readyz`.
#[derive(Clone, Debug, Serialize)]
pub struct RouteReport {
    /// The name of the route.
    pub name: String,
    /// The state of the route.
    pub state: State,
    /// The reason if the route is not up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The number of unsettled messages.
    pub in_flight: usize,
    /// The messages in the route's queues, after the first count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queues: Option<QueueReport>,
    /// The circuit breakers that are not closed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub breakers: Vec<BreakerReport>,
}

/// The state of the broker, as in `/readyz`.
#[derive(Clone, Debug, Serialize)]
pub struct BrokerReport {
    /// The kind of broker.
    pub adapter: &'static str,
    /// Whether there is a session.
    pub connected: bool,
    /// The reason if the broker accepts no messages.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blocked: Option<String>,
    /// A note about this kind of broker for the operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<&'static str>,
}

/// The state of the bus, as in `/readyz`.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// Whether all routes consume messages.
    pub ready: bool,
    /// The broker.
    pub broker: BrokerReport,
    /// Every route.
    pub routes: Vec<RouteReport>,
    /// The reason if the last reload was refused, so that the current files are not in effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reload_refused: Option<String>,
}

/// The origin of the messages in a queue of a route.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Of {
    /// The senders of the route's messages.
    Senders,
    /// The route itself.
    Route,
}

/// The state of a source outside the broker.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum SourceState {
    Starting,
    Up,
    /// The source has failed for this reason, and retries.
    Down(String),
}

/// The state of one route, written by its task.
pub(super) struct RouteStatus {
    pub(super) name: Arc<str>,
    pub(super) metrics: RouteMetrics,
    pub(super) breakers: Arc<Breakers>,
    pub(super) rate_limiter: RateLimiter,
    pub(super) queues: Queues,
    state: Mutex<(State, Option<String>)>,
    sources: Mutex<BTreeMap<&'static str, SourceState>>,
    /// Messages and bytes in flight, by their origin.
    in_flight: [(AtomicUsize, AtomicUsize); 2],
    /// Notified of each change of a route's state.
    changes: watch::Sender<()>,
    /// The number of messages that pause the route, and the reason of the last one.
    stuck: watch::Sender<(usize, String)>,
    /// Whether the metrics of this name belong to a newer version of the route.
    retired: AtomicBool,
}

impl RouteStatus {
    pub(super) fn new(compiled: &dyn CompiledRoute, changes: &watch::Sender<()>) -> Self {
        let name = Arc::from(compiled.name());
        Self {
            changes: changes.clone(),
            metrics: RouteMetrics::new(&name),
            breakers: Arc::new(Breakers::new(&name, compiled)),
            rate_limiter: RateLimiter::default(),
            queues: Queues::of(compiled),
            name,
            state: Mutex::new((State::Starting, None)),
            sources: Mutex::default(),
            in_flight: Default::default(),
            stuck: watch::Sender::default(),
            retired: AtomicBool::new(false),
        }
    }

    fn state(&self) -> MutexGuard<'_, (State, Option<String>)> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the state. Returns whether the change deserves a log line.
    pub(super) fn set(&self, state: State, reason: Option<String>) -> bool {
        let new = (state, reason);
        let mut current = self.state();
        let changed = *current != new;
        *current = new;
        drop(current);
        self.changes.send_replace(());
        if self.is_retired() {
            return changed;
        }
        self.metrics.up.set(if matches!(state, State::Up | State::Draining) { 1.0 } else { 0.0 });
        changed
    }

    /// Sets the state of a source. Returns whether it has changed.
    pub(super) fn set_source(&self, kind: &'static str, state: SourceState) -> bool {
        let before = self.sources.lock().unwrap_or_else(PoisonError::into_inner).insert(kind, state.clone());
        let changed = before != Some(state);
        if changed {
            self.changes.send_replace(());
        }
        changed
    }

    /// Returns the state of a route that consumes messages, as far as it depends on its sources.
    fn state_of_sources(&self) -> (State, Option<String>) {
        let sources = self.sources.lock().unwrap_or_else(PoisonError::into_inner);
        let trouble = sources.iter().find_map(|(kind, state)| match state {
            SourceState::Up => None,
            SourceState::Starting => Some((State::Starting, None)),
            SourceState::Down(reason) => Some((State::Paused, Some(format!("the source `{kind}` is down: {reason}")))),
        });
        trouble.unwrap_or((State::Up, None))
    }

    pub(super) fn set_in_flight(&self, of: Of, messages: usize, bytes: usize) {
        let [senders, route] = &self.in_flight;
        let own = if of == Of::Senders { senders } else { route };
        own.0.store(messages, Ordering::Relaxed);
        own.1.store(bytes, Ordering::Relaxed);
        let (messages, bytes) =
            (self.in_flight(), self.in_flight.iter().map(|one| one.1.load(Ordering::Relaxed)).sum::<usize>());
        if self.is_retired() {
            return;
        }
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
        {
            self.metrics.in_flight.set(messages as f64);
            self.metrics.in_flight_bytes.set(bytes as f64);
        }
    }

    pub(super) fn in_flight(&self) -> usize {
        self.in_flight.iter().map(|one| one.0.load(Ordering::Relaxed)).sum()
    }

    /// Subscribes to the pauses of this route. The value has the number of blocked messages.
    pub(super) fn pauses(&self) -> watch::Receiver<(usize, String)> {
        self.stuck.subscribe()
    }

    /// Pauses the route until the guard is dropped.
    pub(super) fn pause(self: &Arc<Self>, reason: String) -> Pause {
        if self.stuck.borrow().0 == 0 {
            events::route_paused(&self.name, &reason);
        }
        self.stuck.send_modify(|stuck| *stuck = (stuck.0 + 1, reason));
        self.metrics.paused.set(1.0);
        self.changes.send_replace(());
        Pause { status: Arc::clone(self) }
    }

    /// Counts a message as waiting in its place until the guard is dropped.
    pub(super) fn hold(self: &Arc<Self>) -> Held {
        self.metrics.held.increment(1.0);
        Held { status: Arc::clone(self) }
    }

    /// Records the number of messages that the broker keeps when the bus ends. A replaced version of the route has left
    /// its messages to the next one.
    pub(super) fn leave(&self, messages: usize) {
        let messages = if self.is_retired() { 0 } else { messages };
        self.in_flight[0].0.store(messages, Ordering::Relaxed);
        self.in_flight[1].0.store(0, Ordering::Relaxed);
    }

    /// Leaves the metrics to the next version of the route.
    pub(super) fn retire(&self) {
        self.retired.store(true, Ordering::Relaxed);
        self.breakers.retire();
    }

    pub(super) fn is_retired(&self) -> bool {
        self.retired.load(Ordering::Relaxed)
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.state().0 == State::Stopped
    }

    /// Waits until the route is in one of these states.
    pub(super) async fn reaches(&self, states: &[State]) {
        let mut changes = self.changes.subscribe();
        while !states.contains(&self.state().0) {
            // This status keeps the sender alive.
            let _changed = changes.changed().await;
        }
    }

    fn report(&self) -> RouteReport {
        let (state, reason) = self.state().clone();
        let stuck = self.stuck.borrow();
        let breakers = self.breakers.report();
        let (state, reason) = match (state, stuck.0) {
            (State::Up | State::Draining, 1..) => (State::Paused, Some(stuck.1.clone())),
            (State::Up, _) => match breakers.first().and_then(|_| self.breakers.stops()) {
                Some(reason) => (State::Paused, Some(reason)),
                None => self.state_of_sources(),
            },
            _ => (state, reason),
        };
        let (name, queues) = (self.name.to_string(), self.queues.report());
        RouteReport { name, state, reason, in_flight: self.in_flight(), queues, breakers }
    }
}

/// Counts a message as waiting in its place.
pub(super) struct Held {
    status: Arc<RouteStatus>,
}

impl Drop for Held {
    fn drop(&mut self) {
        self.status.metrics.held.decrement(1.0);
    }
}

/// Keeps a route paused.
pub(super) struct Pause {
    status: Arc<RouteStatus>,
}

impl Drop for Pause {
    fn drop(&mut self) {
        let mut left = 0;
        self.status.stuck.send_modify(|stuck| {
            stuck.0 = stuck.0.saturating_sub(1);
            left = stuck.0;
        });
        if left == 0 {
            self.status.metrics.paused.set(0.0);
            events::route_resumed(&self.status.name);
            self.status.changes.send_replace(());
        }
    }
}

/// The state of the bus.
pub(super) struct Status {
    adapter: &'static str,
    metrics: BusMetrics,
    /// The budget of all routes.
    pub(super) budget: Arc<Budget>,
    session: Mutex<Option<Weak<dyn Session>>>,
    changes: watch::Sender<()>,
    routes: Mutex<Vec<Arc<RouteStatus>>>,
    refused: Mutex<Option<String>>,
}

impl Status {
    /// Creates the state of a bus without routes.
    pub(super) fn new(adapter: &'static str, budget: Budget) -> Self {
        Self {
            adapter,
            metrics: BusMetrics::new(adapter),
            budget: Arc::new(budget),
            session: Mutex::default(),
            changes: watch::Sender::default(),
            routes: Mutex::default(),
            refused: Mutex::default(),
        }
    }

    /// Creates the state of a route that starts.
    pub(super) fn of_route(&self, compiled: &dyn CompiledRoute) -> Arc<RouteStatus> {
        Arc::new(RouteStatus::new(compiled, &self.changes))
    }

    /// Reports these routes from now on.
    pub(super) fn set_routes(&self, routes: Vec<Arc<RouteStatus>>) {
        *self.routes.lock().unwrap_or_else(PoisonError::into_inner) = routes;
        self.changes.send_replace(());
    }

    /// Returns the routes that are reported.
    pub(super) fn routes(&self) -> Vec<Arc<RouteStatus>> {
        self.routes.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the reason why the last reload was refused, or clears it.
    pub(super) fn set_refused(&self, reason: Option<String>) {
        *self.refused.lock().unwrap_or_else(PoisonError::into_inner) = reason;
        self.changes.send_replace(());
    }

    /// Returns a note about this kind of broker for the operator.
    pub(super) fn note(&self) -> Option<&'static str> {
        (self.adapter == "embedded").then_some("embedded broker: not durable")
    }

    /// Subscribes to the changes of all routes' states.
    pub(super) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    pub(super) fn set_session(&self, session: &Arc<dyn Session>) {
        *self.session.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::downgrade(session));
    }

    /// Returns the session that the routes share, if one is alive.
    pub(super) fn session(&self) -> Option<Arc<dyn Session>> {
        self.session.lock().unwrap_or_else(PoisonError::into_inner).as_ref().and_then(Weak::upgrade)
    }

    /// Returns the current state, and updates the metrics of the whole bus.
    pub(super) fn report(&self) -> Report {
        let routes: Vec<RouteReport> = self.routes().iter().map(|route| route.report()).collect();
        let connected = routes
            .iter()
            .any(|route| !matches!(route.state, State::Starting | State::Down | State::Refused | State::Stopped));
        let blocked = self.session().and_then(|session| session.blocked());
        let ready = blocked.is_none() && routes.iter().all(|route| route.state == State::Up);
        let number = |yes: bool| if yes { 1.0 } else { 0.0 };
        let (messages, bytes) = self.budget.used();
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
        {
            self.metrics.in_flight.set(messages as f64);
            self.metrics.in_flight_bytes.set(bytes as f64);
        }
        self.metrics.ready.set(number(ready));
        self.metrics.broker_up.set(number(connected));
        self.metrics.broker_blocked.set(number(blocked.is_some()));
        let broker = BrokerReport { adapter: self.adapter, connected, blocked, note: self.note() };
        let reload_refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Report { ready, broker, routes, reload_refused }
    }
}
