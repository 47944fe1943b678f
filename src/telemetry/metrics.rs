//! The metrics: the recorder of the process, and the handles of a route.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use metrics::{Counter, Gauge, Histogram, Label, counter, gauge, histogram};
use metrics_process::Collector;
use metrics_prometheus::Recorder;
use prometheus::{GaugeVec, HistogramOpts, HistogramVec, IntCounterVec, Opts, Registry, TextEncoder};

use crate::message::{Failure, Kind};
use crate::route::Outcome;
use crate::route::ports::Handler;

use super::names::{self, Metric, MetricKind};

/// Reads the metrics.
#[derive(Clone)]
pub struct Metrics {
    registry: Registry,
    /// Two readers at the same time would count the process's counters twice.
    process: Arc<Mutex<Collector>>,
}

/// The metrics cannot be set up.
#[derive(Clone, Debug, thiserror::Error)]
#[error("the metrics cannot be set up: {0}")]
pub struct Error(String);

/// Sets up the metrics of this process. A second call returns the result of the first one.
///
/// Without it, all counts are dropped at no cost.
pub fn install() -> Result<Metrics, Error> {
    static INSTALLED: OnceLock<Result<Metrics, Error>> = OnceLock::new();
    INSTALLED.get_or_init(set_up).clone()
}

fn set_up() -> Result<Metrics, Error> {
    let registry = Registry::new();
    let recorder = Recorder::builder().with_registry(&registry).try_build_and_install();
    let recorder = recorder.map_err(|error| Error(error.to_string()))?;
    for metric in names::METRICS {
        register(&recorder, metric).map_err(|error| Error(error.to_string()))?;
    }
    gauge!(names::BUILD_INFO, names::VERSION => env!("CARGO_PKG_VERSION")).set(1.0);
    log_lines_dropped(0);
    let process = Collector::default();
    process.describe();
    Ok(Metrics { registry, process: Arc::new(Mutex::new(process)) })
}

fn register(recorder: &Recorder, metric: &Metric) -> prometheus::Result<()> {
    let Metric { name, help, labels, .. } = *metric;
    match metric.kind {
        MetricKind::Counter => recorder.try_register_metric(IntCounterVec::new(Opts::new(name, help), labels)?),
        MetricKind::Gauge => recorder.try_register_metric(GaugeVec::new(Opts::new(name, help), labels)?),
        MetricKind::Histogram => {
            let options = HistogramOpts::new(name, help).buckets(names::SECONDS_BUCKETS.to_vec());
            recorder.try_register_metric(HistogramVec::new(options, labels)?)
        }
    }
}

impl Metrics {
    /// Returns all metrics in the text format of Prometheus.
    pub fn render(&self) -> String {
        let process = self.process.lock().unwrap_or_else(PoisonError::into_inner);
        process.collect();
        // Only metrics with wrong names cannot be encoded, and tests check the names.
        TextEncoder::new().encode_to_string(&self.registry.gather()).unwrap_or_default()
    }
}

/// The metrics of a route, registered once so that counting needs no lookup.
pub struct RouteMetrics {
    route: String,
    /// See [`names::ROUTE_UP`].
    pub up: Gauge,
    /// See [`names::ROUTE_PAUSED`].
    pub paused: Gauge,
    /// See [`names::ROUTE_RECONNECTS`].
    pub reconnects: Counter,
    /// See [`names::ROUTE_RECEIVED`].
    pub received: Counter,
    /// See [`names::ROUTE_RECEIVED_BYTES`].
    pub received_bytes: Counter,
    /// See [`names::ROUTE_REDELIVERED`].
    pub redelivered: Counter,
    /// See [`names::ROUTE_FORGED`].
    pub forged: Counter,
    /// See [`names::ROUTE_RETRIES`].
    pub retries: Counter,
    /// See [`names::ROUTE_IN_FLIGHT`].
    pub in_flight: Gauge,
    /// See [`names::ROUTE_IN_FLIGHT_BYTES`].
    pub in_flight_bytes: Gauge,
    /// See [`names::ROUTE_HELD`].
    pub held: Gauge,
    /// See [`names::ROUTE_DURATION`].
    pub duration: Histogram,
    /// See [`names::CONFIRM_DURATION`].
    pub confirm: Histogram,
    /// See [`names::CALL_DURATION`].
    pub call: Histogram,
    /// See [`names::CALLS_PENDING`].
    pub calls_pending: Gauge,
    /// See [`names::LATE_ANSWERS`].
    pub late_answers: Counter,
    delivered: Counter,
    filtered: Counter,
    duplicate: Counter,
    expired: Counter,
    gathered: Counter,
    buffered: Counter,
    rejected: Counter,
    postponed: Counter,
    dead_lettered: Counter,
}

impl RouteMetrics {
    /// Registers the metrics of a route.
    pub fn new(route: &str) -> Self {
        let name = || route.to_owned();
        for kind in Kind::ALL {
            // Prometheus does not see an increase in a counter that begins at 1.
            counter!(names::ROUTE_DEAD_LETTERS, failure_labels(route, kind, None)).increment(0);
        }
        let completed = |outcome: Outcome| counter!(names::ROUTE_COMPLETED, names::ROUTE => name(), names::OUTCOME => outcome.name());
        Self {
            up: gauge!(names::ROUTE_UP, names::ROUTE => name()),
            paused: gauge!(names::ROUTE_PAUSED, names::ROUTE => name()),
            reconnects: counter!(names::ROUTE_RECONNECTS, names::ROUTE => name()),
            received: counter!(names::ROUTE_RECEIVED, names::ROUTE => name()),
            received_bytes: counter!(names::ROUTE_RECEIVED_BYTES, names::ROUTE => name()),
            redelivered: counter!(names::ROUTE_REDELIVERED, names::ROUTE => name()),
            forged: counter!(names::ROUTE_FORGED, names::ROUTE => name()),
            retries: counter!(names::ROUTE_RETRIES, names::ROUTE => name()),
            in_flight: gauge!(names::ROUTE_IN_FLIGHT, names::ROUTE => name()),
            in_flight_bytes: gauge!(names::ROUTE_IN_FLIGHT_BYTES, names::ROUTE => name()),
            held: gauge!(names::ROUTE_HELD, names::ROUTE => name()),
            duration: histogram!(names::ROUTE_DURATION, names::ROUTE => name()),
            confirm: histogram!(names::CONFIRM_DURATION, names::ROUTE => name()),
            call: histogram!(names::CALL_DURATION, names::ROUTE => name()),
            calls_pending: gauge!(names::CALLS_PENDING, names::ROUTE => name()),
            late_answers: counter!(names::LATE_ANSWERS, names::ROUTE => name()),
            delivered: completed(Outcome::Delivered),
            filtered: completed(Outcome::Filtered),
            duplicate: completed(Outcome::Duplicate),
            expired: completed(Outcome::Expired),
            gathered: completed(Outcome::Gathered),
            buffered: completed(Outcome::Buffered),
            rejected: completed(Outcome::Rejected),
            postponed: completed(Outcome::Postponed),
            dead_lettered: completed(Outcome::DeadLettered),
            route: name(),
        }
    }

    /// Counts settled messages.
    pub fn completed(&self, outcome: Outcome) {
        match outcome {
            Outcome::Delivered => self.delivered.increment(1),
            Outcome::Filtered => self.filtered.increment(1),
            Outcome::Duplicate => self.duplicate.increment(1),
            Outcome::Expired => self.expired.increment(1),
            Outcome::Gathered => self.gathered.increment(1),
            Outcome::Buffered => self.buffered.increment(1),
            Outcome::Rejected => self.rejected.increment(1),
            Outcome::Postponed => self.postponed.increment(1),
            Outcome::DeadLettered => self.dead_lettered.increment(1),
            // The broker redelivers the message, which then completes.
            Outcome::Kept => {}
        }
    }

    /// Counts a failed attempt and the rules that the document broke.
    pub fn failed(&self, failure: &Failure) {
        let stage = Label::new(names::STAGE, failure.stage.name());
        counter!(names::ROUTE_FAILURES, failure_labels(&self.route, failure.kind, Some(stage))).increment(1);
        for violation in failure.violations.iter().flat_map(|violations| violations.iter()) {
            let contract = violation.contract.clone().unwrap_or_default();
            counter!(names::ROUTE_VIOLATIONS, names::ROUTE => self.route.clone(), names::CONTRACT => contract)
                .increment(1);
        }
    }

    /// Counts a failure after which the message has continued.
    pub(crate) fn handled(&self, handler: Handler, failure: &Failure) {
        let handler = Label::new(names::HANDLER, handler.name());
        counter!(names::ROUTE_HANDLED, failure_labels(&self.route, failure.kind, Some(handler))).increment(1);
    }

    /// Counts a reply that was not delivered.
    pub fn reply_lost(&self, failure: &Failure) {
        counter!(names::REPLIES_LOST, failure_labels(&self.route, failure.kind, None)).increment(1);
    }

    /// Counts a published dead letter.
    pub fn dead_letter(&self, failure: &Failure) {
        counter!(names::ROUTE_DEAD_LETTERS, failure_labels(&self.route, failure.kind, None)).increment(1);
    }
}

/// Returns the labels of a metric that counts failures. The type has its old name, too.
fn failure_labels(route: &str, kind: Kind, more: Option<Label>) -> Vec<Label> {
    let types = [names::TYPE, names::KIND].map(|name| Label::new(name, kind.name()));
    [Label::new(names::ROUTE, route.to_owned())].into_iter().chain(types).chain(more).collect()
}

/// The metrics of a route's queues.
pub struct QueueMetrics {
    messages: [Gauge; 3],
    filled: [Gauge; 3],
}

impl QueueMetrics {
    /// Registers the metrics of a route's queues.
    pub fn new(route: &str) -> Self {
        let name = || route.to_owned();
        let filled = |queue: &'static str| gauge!(names::QUEUE_FILLED, names::ROUTE => name(), names::QUEUE => queue);
        Self {
            messages: [
                gauge!(names::ROUTE_WAITING, names::ROUTE => name()),
                gauge!(names::ROUTE_POSTPONED, names::ROUTE => name()),
                gauge!(names::DEAD_LETTERS, names::ROUTE => name()),
            ],
            filled: ["source", "waiting", "dead_letters"].map(filled),
        }
    }

    /// Sets the number of messages in the route's queue, wait queues and dead-letter queue, and how full these are.
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
    pub fn set(&self, messages: [u64; 3], filled: [f64; 3]) {
        self.messages.iter().zip(messages).for_each(|(gauge, messages)| gauge.set(messages as f64));
        self.filled.iter().zip(filled).for_each(|(gauge, filled)| gauge.set(filled));
    }
}

/// See [`names::BREAKER_STATE`].
pub fn breaker_state(route: &str, endpoint: &str) -> Gauge {
    gauge!(names::BREAKER_STATE, names::ROUTE => route.to_owned(), names::ENDPOINT => endpoint.to_owned())
}

/// See [`names::LOG_DROPPED`].
pub(super) fn log_lines_dropped(lines: u64) {
    counter!(names::LOG_DROPPED).increment(lines);
}

/// Counts a reload; see [`names::RELOADS`].
pub fn reloaded(done: bool) {
    reloads(done).increment(1);
}

fn reloads(done: bool) -> Counter {
    counter!(names::RELOADS, names::RESULT => if done { "done" } else { "refused" })
}

/// The metrics of the bus as a whole.
pub struct BusMetrics {
    /// See [`names::READY`].
    pub ready: Gauge,
    /// See [`names::BROKER_UP`].
    pub broker_up: Gauge,
    /// See [`names::BROKER_BLOCKED`].
    pub broker_blocked: Gauge,
    /// See [`names::IN_FLIGHT`].
    pub in_flight: Gauge,
    /// See [`names::IN_FLIGHT_BYTES`].
    pub in_flight_bytes: Gauge,
}

impl BusMetrics {
    /// Registers the metrics of the bus with this kind of broker.
    pub fn new(adapter: &'static str) -> Self {
        for done in [true, false] {
            reloads(done).increment(0);
        }
        Self {
            ready: gauge!(names::READY),
            broker_up: gauge!(names::BROKER_UP, names::ADAPTER => adapter),
            broker_blocked: gauge!(names::BROKER_BLOCKED, names::ADAPTER => adapter),
            in_flight: gauge!(names::IN_FLIGHT),
            in_flight_bytes: gauge!(names::IN_FLIGHT_BYTES),
        }
    }
}

/// The metrics of the store of keys.
#[derive(Clone)]
pub struct StoreMetrics {
    /// See [`names::STORE_EVICTED`].
    pub evicted: Counter,
    /// See [`names::STORE_WRITE`].
    pub write: Histogram,
    keys: Gauge,
    records: Gauge,
    size: Gauge,
    pending: Gauge,
}

impl StoreMetrics {
    /// Registers the metrics of the store.
    pub fn register() -> Self {
        Self {
            evicted: counter!(names::STORE_EVICTED),
            write: histogram!(names::STORE_WRITE),
            keys: gauge!(names::STORE_KEYS),
            records: gauge!(names::STORE_RECORDS),
            size: gauge!(names::STORE_SIZE),
            pending: gauge!(names::STORE_PENDING),
        }
    }

    /// Sets the number of keys that messages in flight hold.
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
    pub fn pending(&self, keys: usize) {
        self.pending.set(keys as f64);
    }

    /// Sets the number of keys, the size of the records, and the size of the file.
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
    pub fn holds(&self, keys: u64, records: u64, file: u64) {
        self.keys.set(keys as f64);
        self.records.set(records as f64);
        self.size.set(file as f64);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::process::{Command, Stdio};

    use super::*;
    use crate::message::{Violation, Violations};

    #[test]
    fn promtool_finds_nothing_to_say() {
        let installed = install().unwrap();
        let route = RouteMetrics::new("promtool");
        let none = installed.render();
        let series = r#"trunkline_route_dead_letters_total{kind="contract",route="promtool",type="contract"} 0"#;
        assert!(none.contains(series), "{none}");
        let violations = Violations::from(Violation::new("type", "/a", "wrong")).of_contract("chat/order");
        let failure = Failure::of_violations(crate::message::Stage::Receive, Kind::Contract, violations);
        route.failed(&failure);
        route.dead_letter(&failure);
        route.completed(Outcome::DeadLettered);
        route.duration.record(0.01);
        BusMetrics::new("embedded").ready.set(1.0);
        let text = installed.render();
        assert!(
            text.contains("trunkline_route_completed_total{outcome=\"dead_lettered\",route=\"promtool\"} 1"),
            "{text}"
        );
        assert!(text.contains("process_resident_memory_bytes"), "{text}");
        let command =
            Command::new("promtool").args(["check", "metrics"]).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut promtool = command.expect("promtool is installed (Debian package `prometheus`)");
        promtool.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        let said = promtool.wait_with_output().unwrap();
        let complaints = format!("{}{}", String::from_utf8_lossy(&said.stdout), String::from_utf8_lossy(&said.stderr));
        assert!(said.status.success() && complaints.is_empty(), "{complaints}\n{text}");
    }
}
