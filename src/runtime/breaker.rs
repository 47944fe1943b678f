//! The circuit breakers of one route, one for each endpoint. They hold back the messages that need a failing endpoint,
//! so that these do not use up their retries.
//!
//! A failing endpoint gets only a few test messages after each pause. If every message of the route needs the endpoint,
//! the route consumes only these. Breakers outlive the sessions of the route. While nothing fails, they cost an atomic
//! read or two for each message.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use metrics::Gauge;
use serde::Serialize;
use tokio::sync::watch;

use crate::endpoint::Address;
use crate::message::{Failure, Kind, Stage};
use crate::route::engine::target::Destination;
use crate::route::plan::breaker::Breaker;
use crate::route::ports::Identity;
use crate::telemetry::events;
use crate::telemetry::metrics::breaker_state;

use super::circuit::{Change, Circuit};
use super::compiled_route::CompiledRoute;

const CLOSED: f64 = 0.0;
const HALF_OPEN: f64 = 1.0;
const OPEN: f64 = 2.0;

/// The interval at which a message that waits for room in the store checks again.
const LOOK: Duration = Duration::from_secs(1);

/// A circuit breaker that is not closed, as in `/readyz`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BreakerReport {
    /// The queue, or exchange and routing key.
    pub endpoint: String,
    /// `open` or `half_open`.
    pub state: &'static str,
    /// The last failure.
    pub reason: String,
}

/// The number of messages that a route may consume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Permit {
    /// As many as fit.
    All,
    /// This many messages, which test the endpoint.
    Few(usize),
    /// None until this time, or until something changes.
    Nothing(Option<Instant>),
}

/// The circuit breakers of one route.
pub(super) struct Breakers {
    route: Arc<str>,
    settings: Option<Breaker>,
    points: Vec<Point>,
    state: Mutex<State>,
    /// Whether any endpoint has failed since its last success.
    troubled: AtomicBool,
    /// Whether the metrics under these names belong to a newer version of the route.
    retired: AtomicBool,
    /// Reports every change. The value counts how often a circuit has closed.
    changes: watch::Sender<usize>,
}

struct Point {
    endpoint: Destination,
    name: String,
    /// Whether every message of the route needs the endpoint.
    is_needed: bool,
    gauge: Gauge,
}

#[derive(Default)]
struct State {
    /// In the order of the endpoints.
    circuits: Vec<Circuit>,
    /// Messages in flight that test the endpoints that all messages need.
    trials: usize,
}

/// A message in flight that tests an endpoint that all messages need. Dropping it makes room for another one.
pub(super) struct Trial {
    of: Arc<Breakers>,
}

impl Breakers {
    pub(super) fn new(route: &Arc<str>, compiled: &dyn CompiledRoute) -> Self {
        let point = |endpoint: &Destination| {
            let name = endpoint.to_string();
            let gauge = breaker_state(route, &name);
            gauge.set(CLOSED);
            let is_needed = compiled.needed().contains(endpoint);
            Point { endpoint: endpoint.clone(), name, is_needed, gauge }
        };
        let settings = compiled.breaker().cloned();
        let watched = if settings.is_some() { compiled.endpoints() } else { &[] };
        // An exact address takes precedence over an exchange with any routing key.
        let (exact, open): (Vec<_>, Vec<_>) = watched.iter().partition(|endpoint| endpoint.is_exact());
        let points: Vec<Point> = exact.into_iter().chain(open).map(point).collect();
        let circuits = points.iter().map(|_| Circuit::default()).collect();
        Self {
            route: Arc::clone(route),
            settings,
            points,
            state: Mutex::new(State { circuits, trials: 0 }),
            troubled: AtomicBool::new(false),
            retired: AtomicBool::new(false),
            changes: watch::Sender::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that an endpoint has accepted a message or replied to it.
    pub(super) fn succeeded(&self, at: &Address) {
        if self.troubled.load(Ordering::Relaxed) {
            self.observe(at, Circuit::succeeded);
        }
    }

    /// Records that an endpoint has failed for a message. If its circuit is open, the message waits for the endpoint.
    pub(super) fn failed(&self, at: &Address, message: Identity, failure: Failure) -> Failure {
        if let Some(settings) = &self.settings {
            let last = (failure.kind, failure.reason.as_str());
            self.observe(at, |circuit| circuit.failed(message, Instant::now(), settings, last));
        }
        Failure { unavailable: self.is_open(at), ..failure }
    }

    /// Records that an endpoint refuses all messages, for example because of the login. Its circuit opens at once.
    pub(super) fn refused(&self, at: &Address, message: Identity, reason: &str) {
        if let Some(settings) = &self.settings {
            let at_once = Breaker { failures: 1, ..*settings };
            self.observe(at, |circuit| circuit.failed(message, Instant::now(), &at_once, (Kind::Participant, reason)));
        }
    }

    fn is_open(&self, at: &Address) -> bool {
        let Some((index, _)) = self.find(at) else { return false };
        self.state().circuits.get(index).is_some_and(|circuit| circuit.next_round().is_some())
    }

    /// Returns the reason if a message must wait instead of being sent to an endpoint.
    pub(super) fn refusal(&self, at: &Address, message: impl FnOnce() -> Identity) -> Option<Failure> {
        if !self.troubled.load(Ordering::Relaxed) {
            return None;
        }
        let (index, point) = self.find(at)?;
        let state = self.state();
        let circuit = state.circuits.get(index)?;
        let kind = circuit.refuses(message(), Instant::now())?;
        let stage = if kind == Kind::Nack { Stage::Send } else { Stage::Process };
        let reason = format!("the circuit breaker of `{}` is open: {}", point.name, circuit.reason);
        Some(Failure::unavailable(stage, kind, reason))
    }

    /// Records that a message is on its way to an endpoint.
    pub(super) fn begins(&self, at: &Address, message: impl FnOnce() -> Identity) {
        if !self.troubled.load(Ordering::Relaxed) {
            return;
        }
        let (Some((index, point)), Some(settings)) = (self.find(at), &self.settings) else { return };
        let mut state = self.state();
        if state.circuits.get_mut(index).is_some_and(|circuit| circuit.begins(message(), Instant::now(), settings)) {
            self.show(point, HALF_OPEN);
        }
    }

    fn find(&self, at: &Address) -> Option<(usize, &Point)> {
        self.points.iter().enumerate().find(|(_, point)| point.endpoint.is_at(at))
    }

    fn observe(&self, at: &Address, what: impl FnOnce(&mut Circuit) -> Change) {
        let Some((index, point)) = self.find(at) else { return };
        let mut state = self.state();
        let Some(circuit) = state.circuits.get_mut(index) else { return };
        let change = what(circuit);
        let reason = circuit.reason.clone();
        self.troubled.store(state.circuits.iter().any(Circuit::is_troubled), Ordering::Relaxed);
        drop(state);
        let pause = self.settings.as_ref().map(|settings| settings.pause).unwrap_or_default();
        match change {
            Change::None => return,
            Change::Opened => events::breaker_opened(&self.route, &point.name, &reason, pause, point.is_needed),
            Change::Failed => return self.show(point, OPEN),
            Change::Closed => events::breaker_closed(&self.route, &point.name),
        }
        let closed = change == Change::Closed;
        self.show(point, if closed { CLOSED } else { OPEN });
        self.changes.send_modify(|count| *count = count.wrapping_add(closed.into()));
    }

    fn show(&self, point: &Point, state: f64) {
        if !self.retired.load(Ordering::Relaxed) {
            point.gauge.set(state);
        }
    }

    /// Leaves the metrics to the next version of the route.
    pub(super) fn retire(&self) {
        self.points.iter().for_each(|point| self.show(point, CLOSED));
        self.retired.store(true, Ordering::Relaxed);
    }

    /// Subscribes to the changes that affect the intake.
    pub(super) fn changes(&self) -> watch::Receiver<usize> {
        self.changes.subscribe()
    }

    /// Returns the number of messages that the route may consume now.
    pub(super) fn intake(&self) -> Permit {
        if !self.troubled.load(Ordering::Relaxed) {
            return Permit::All;
        }
        self.intake_of(&self.state())
    }

    fn intake_of(&self, state: &State) -> Permit {
        let Some(settings) = &self.settings else { return Permit::All };
        let now = Instant::now();
        let needed = self.points.iter().zip(&state.circuits).filter(|(point, _)| point.is_needed);
        let open = needed.filter_map(|(_, circuit)| Some((circuit.trials(now, settings)?, circuit.next_round()?)));
        let Some((trials, next_round)) = open.min() else { return Permit::All };
        if trials == 0 {
            return Permit::Nothing(Some(next_round));
        }
        let [trials, most] = [trials, settings.failures].map(|number| usize::try_from(number).unwrap_or(usize::MAX));
        match trials.min(most.saturating_sub(state.trials)) {
            0 => Permit::Nothing(None),
            few => Permit::Few(few),
        }
    }

    /// Counts a consumed message as a test if an endpoint that all messages need is due for one.
    pub(super) fn try_trial(self: &Arc<Self>) -> Option<Trial> {
        if !self.troubled.load(Ordering::Relaxed) {
            return None;
        }
        let mut state = self.state();
        if !matches!(self.intake_of(&state), Permit::Few(_)) {
            return None;
        }
        state.trials += 1;
        Some(Trial { of: Arc::clone(self) })
    }

    /// Waits until an endpoint works again, or until the time is up.
    pub(super) async fn until_available(&self, longest: Duration) {
        // Subscribes before it looks, so that no change in between is missed.
        let mut changes = self.changes();
        let before = *changes.borrow_and_update();
        let is_open = self.state().circuits.iter().any(|circuit| circuit.next_round().is_some());
        let longest = if is_open { longest } else { longest.min(LOOK) };
        let _timed_out = tokio::time::timeout(longest, changes.wait_for(|count| *count != before)).await;
    }

    /// Returns the reason if a failing endpoint stops the whole route.
    pub(super) fn stops(&self) -> Option<String> {
        let state = self.state();
        let mut circuits = self.points.iter().zip(&state.circuits);
        let (point, circuit) = circuits.find(|(point, circuit)| point.is_needed && circuit.next_round().is_some())?;
        Some(format!("the circuit breaker of `{}` is open: {}", point.name, circuit.reason))
    }

    /// Returns the circuit breakers that are not closed.
    pub(super) fn report(&self) -> Vec<BreakerReport> {
        let now = Instant::now();
        let state = self.state();
        let circuits = self.points.iter().zip(&state.circuits);
        let open = circuits.filter(|(_, circuit)| circuit.next_round().is_some());
        open.map(|(point, circuit)| BreakerReport {
            endpoint: point.name.clone(),
            state: if circuit.is_half_open(now) { "half_open" } else { "open" },
            reason: circuit.reason.clone(),
        })
        .collect()
    }
}

/// Waits for a change, or until this time.
pub(super) async fn wait(changes: &mut watch::Receiver<usize>, until: Option<Instant>) {
    let time = async {
        match until {
            Some(until) => tokio::time::sleep_until(until.into()).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        // The sender outlives this receiver.
        _changed = changes.changed() => {}
        () = time => {}
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        let in_flight = &mut self.of.state().trials;
        *in_flight = in_flight.saturating_sub(1);
        self.of.changes.send_modify(|_| {});
    }
}
