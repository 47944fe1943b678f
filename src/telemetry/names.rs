//! All names that operators see: metrics with help, unit and labels, and log fields. The reference is generated from
//! them.
//!
//! Labels contain only names from the project's files and fixed values: never an id, an address or data of a customer.

use metrics::Unit;

/// The kind of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    /// Only increases.
    Counter,
    /// Increases and decreases.
    Gauge,
    /// Distribution, in buckets.
    Histogram,
}

impl MetricKind {
    /// Returns the name in Prometheus' text format.
    pub fn name(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
            Self::Histogram => "histogram",
        }
    }
}

/// One metric.
#[derive(Clone, Copy, Debug)]
pub struct Metric {
    /// The full name.
    pub name: &'static str,
    /// The kind.
    pub kind: MetricKind,
    /// The unit.
    pub unit: Unit,
    /// The names of the labels.
    pub labels: &'static [&'static str],
    /// The help text, in one sentence.
    pub help: &'static str,
}

macro_rules! metrics_table {
    ($($ident:ident = $name:literal, $kind:ident, $unit:ident, [$($label:ident),*], $help:literal;)*) => {
        $(#[doc = $help] pub const $ident: &str = $name;)*
        /// Every metric, in the order of the reference.
        pub const METRICS: &[Metric] = &[$(Metric {
            name: $name,
            kind: MetricKind::$kind,
            unit: Unit::$unit,
            labels: &[$($label),*],
            help: $help,
        }),*];
    };
}

/// The route's name.
pub const ROUTE: &str = "route";
/// The outcome of a message.
pub const OUTCOME: &str = "outcome";
/// The type of a failure, as in the header `trunkline-failure-type`.
pub const TYPE: &str = "type";
/// The old name of [`TYPE`], with the same value.
pub const KIND: &str = "kind";
/// The part of a route that has handled a failure: `try`, `scatter_gather`, `cache`, `idempotent`, `finally`.
pub const HANDLER: &str = "handler";
/// The stage of a failure: `receive`, `process`, `send`.
pub const STAGE: &str = "stage";
/// The purpose of a queue: `source`, `waiting`, `dead_letters`.
pub const QUEUE: &str = "queue";
/// A contract's reference.
pub const CONTRACT: &str = "contract";
/// An endpoint that a route sends to or calls, as written in the route.
pub const ENDPOINT: &str = "endpoint";
/// The result of a reload: `done` or `refused`.
pub const RESULT: &str = "result";
/// The version of the bus.
pub const VERSION: &str = "version";
/// The caller of an HTTP request, by its name in the settings.
pub const CALLER: &str = "caller";
/// The status code of an HTTP response.
pub const STATUS: &str = "status";
/// The kind of broker.
pub const ADAPTER: &str = "adapter";
/// The kind of a source, such as `file`.
pub const SOURCE: &str = "source";
/// A stream of events, by its name in the settings.
pub const STREAM: &str = "stream";

metrics_table! {
    BUILD_INFO = "trunkline_build_info", Gauge, Count, [VERSION], "Always 1; the label has the version of the bus.";
    READY = "trunkline_ready", Gauge, Count, [], "1 if all routes consume messages, else 0.";
    BROKER_UP = "trunkline_broker_up", Gauge, Count, [ADAPTER], "1 if there is a session with the broker, else 0.";
    BROKER_BLOCKED = "trunkline_broker_blocked", Gauge, Count, [ADAPTER], "1 while the broker accepts no messages because of an alarm.";
    IN_FLIGHT = "trunkline_in_flight_messages", Gauge, Count, [], "Messages received and not yet settled, of all routes.";
    IN_FLIGHT_BYTES = "trunkline_in_flight_bytes", Gauge, Bytes, [], "Size of the bodies received and not yet settled, of all routes.";
    RELOADS = "trunkline_reloads_total", Counter, Count, [RESULT], "Reloads, by result: `done`, or `refused` because a file has errors.";
    LOG_DROPPED = "trunkline_log_dropped_lines_total", Counter, Count, [], "Log lines dropped because stderr was read too slowly or could not be written.";
    ROUTE_UP = "trunkline_route_up", Gauge, Count, [ROUTE], "1 while the route is connected to its endpoints, else 0.";
    ROUTE_PAUSED = "trunkline_route_paused", Gauge, Count, [ROUTE], "1 while the route consumes no messages because a dead letter cannot be published or the store does not work.";
    ROUTE_RECONNECTS = "trunkline_route_reconnects_total", Counter, Count, [ROUTE], "Number of times that the route lost its session or could not open one.";
    ROUTE_RECEIVED = "trunkline_route_received_total", Counter, Count, [ROUTE], "Messages received from the source.";
    ROUTE_RECEIVED_BYTES = "trunkline_route_received_bytes_total", Counter, Bytes, [ROUTE], "Size of the bodies received from the source.";
    ROUTE_REDELIVERED = "trunkline_route_redelivered_total", Counter, Count, [ROUTE], "Redelivered messages, which may be duplicates.";
    ROUTE_FORGED = "trunkline_route_forged_headers_total", Counter, Count, [ROUTE], "Messages with control headers that the bus did not write, or signed with a key that it no longer accepts. The headers are ignored.";
    ROUTE_COMPLETED = "trunkline_route_completed_total", Counter, Count, [ROUTE, OUTCOME], "Messages settled, by outcome.";
    ROUTE_RETRIES = "trunkline_route_retries_total", Counter, Count, [ROUTE], "Immediate retries. Delayed retries are counted as received messages.";
    ROUTE_FAILURES = "trunkline_route_failures_total", Counter, Count, [ROUTE, TYPE, KIND, STAGE], "Failed attempts, by type and stage. In all metrics, `kind` is the old name of the label `type`.";
    ROUTE_HANDLED = "trunkline_route_handled_failures_total", Counter, Count, [ROUTE, TYPE, KIND, HANDLER], "Failures after which the message continued, by handler: `try` (caught), `scatter_gather` (enough others replied), `cache` (a reply was not renewed or kept), `idempotent` (a reply was not kept) or `finally` (its steps failed).";
    ROUTE_VIOLATIONS = "trunkline_route_contract_violations_total", Counter, Count, [ROUTE, CONTRACT], "Violations of contracts, up to ten for each document.";
    ROUTE_DEAD_LETTERS = "trunkline_route_dead_letters_total", Counter, Count, [ROUTE, TYPE, KIND], "Messages moved to the dead-letter queue, by the type of failure.";
    ROUTE_IN_FLIGHT = "trunkline_route_in_flight_messages", Gauge, Count, [ROUTE], "Messages received and not yet settled.";
    ROUTE_IN_FLIGHT_BYTES = "trunkline_route_in_flight_bytes", Gauge, Bytes, [ROUTE], "Size of the bodies received and not yet settled.";
    ROUTE_HELD = "trunkline_route_held_messages", Gauge, Count, [ROUTE], "Messages in flight that wait in their place, because the route keeps order or a step requires it.";
    ROUTE_WAITING = "trunkline_route_waiting_messages", Gauge, Count, [ROUTE], "Messages in the route's queue that no instance has received yet.";
    ROUTE_POSTPONED = "trunkline_route_postponed_messages", Gauge, Count, [ROUTE], "Messages in the route's wait queues: for a retry, a delay or a timer.";
    DEAD_LETTERS = "trunkline_dead_letters", Gauge, Count, [ROUTE], "Messages in the route's dead-letter queue.";
    QUEUE_FILLED = "trunkline_queue_filled_ratio", Gauge, Count, [ROUTE, QUEUE], "Estimated fill level of a queue: 1 is full. For several wait queues, that of the fullest one.";
    ROUTE_DURATION = "trunkline_route_duration_seconds", Histogram, Seconds, [ROUTE], "Time from receiving a message to its outcome.";
    CONFIRM_DURATION = "trunkline_confirm_duration_seconds", Histogram, Seconds, [ROUTE], "Time from publishing a message to the broker's confirmation.";
    CALL_DURATION = "trunkline_call_duration_seconds", Histogram, Seconds, [ROUTE], "Time from a request to its reply. Requests without a reply are not included.";
    CALLS_PENDING = "trunkline_calls_pending", Gauge, Count, [ROUTE], "Requests that wait for their reply.";
    HTTP_REQUESTS = "trunkline_http_requests_total", Counter, Count, [ROUTE, CALLER, STATUS], "HTTP requests of callers, by route, caller and status code. The route is empty if there is nothing at the path.";
    HTTP_DURATION = "trunkline_http_duration_seconds", Histogram, Seconds, [ROUTE], "Time from the headers of an HTTP request to its response.";
    STREAM_EVENTS = "trunkline_stream_events_total", Counter, Count, [STREAM, OUTCOME], "Events that routes have sent to a stream, by outcome: `stored`, `duplicate` (stored before) or `refused` (no room).";
    STREAM_FILLED = "trunkline_stream_filled_ratio", Gauge, Count, [STREAM], "Reserved part of a stream's `bytes` when this instance last needed room: 1 is full.";
    STREAM_READERS = "trunkline_stream_readers", Gauge, Count, [STREAM], "Open responses with the events of a stream.";
    STREAM_GAPS = "trunkline_stream_gaps_total", Counter, Count, [STREAM], "Number of times that a reader got the event `gap`, because its cursor had expired or was unknown.";
    SOURCE_UP = "trunkline_source_up", Gauge, Count, [ROUTE, SOURCE], "1 while a source such as `file` or `schedule` works or leaves the work to another instance, else 0.";
    SOURCE_ITEMS = "trunkline_source_items_total", Counter, Count, [ROUTE, SOURCE, OUTCOME], "Items of a source, by outcome: `published` (a confirmed message), `rejected` (set aside, such as a file in `failed/`) or `skipped` (left out as the route says).";
    BREAKER_STATE = "trunkline_breaker_state", Gauge, Count, [ROUTE, ENDPOINT], "The circuit breaker of an endpoint: 0 closed, 1 half open (a few messages test it), 2 open (messages that need it wait).";
    LATE_ANSWERS = "trunkline_late_answers_total", Counter, Count, [ROUTE], "Replies without a waiting request: late, duplicate, canceled, or with an unknown or missing correlation id.";
    REPLIES_LOST = "trunkline_replies_lost_total", Counter, Count, [ROUTE, TYPE, KIND], "Replies that were not delivered, by type: `unroutable` (the reply queue is gone), `rejected` (the route may not reply to it), `participant` (the request has no reply_to), `nack` or `connection`.";
    STORE_KEYS = "trunkline_store_keys", Gauge, Count, [], "Keys of processed messages in the embedded store.";
    STORE_RECORDS = "trunkline_store_records_bytes", Gauge, Bytes, [], "Size of the records in the embedded store, limited by `store.bytes`.";
    STORE_SIZE = "trunkline_store_file_bytes", Gauge, Bytes, [], "Size of the embedded store's file.";
    STORE_EVICTED = "trunkline_store_evicted_total", Counter, Count, [], "Keys removed before they expired because the embedded store was full.";
    STORE_PENDING = "trunkline_store_pending", Gauge, Count, [], "Keys claimed by messages in flight.";
    STORE_WRITE = "trunkline_store_write_duration_seconds", Histogram, Seconds, [], "Time from the first key of a write until it is on disk.";
}

/// Upper bounds of the buckets of every histogram of seconds.
pub const SECONDS_BUCKETS: &[f64] =
    &[0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0];

/// Every field of the log, with its meaning. The events themselves are in [`super::events`].
pub const LOG_FIELDS: &[(&str, &str)] = &[
    ("route", "the route's name"),
    ("message_id", "the message's id"),
    ("correlation_id", "the message's correlation id"),
    ("step", "a step's id"),
    ("type", "the type of the failure"),
    ("kind", "the old name of `type`, with the same value"),
    ("handler", "the part of a route that has handled a failure, such as `try`"),
    ("stage", "the stage of the failure"),
    ("reason", "the reason, as text"),
    ("attempts", "the number of attempts"),
    ("queue", "a queue's name"),
    ("bindings", "bindings of a queue: exchange and routing key"),
    ("adapter", "the kind of broker"),
    ("delay", "the time until the next attempt"),
    ("in_flight", "messages received and not yet settled"),
    ("address", "the address of an HTTP listener, of a client, or of Redis"),
    ("version", "the version of the bus"),
    ("added", "routes that a reload added"),
    ("changed", "routes that a reload changed"),
    ("removed", "routes that a reload removed"),
    ("errors", "the number of errors in a project"),
    ("section", "a section of the settings"),
    ("endpoint", "a queue, or an exchange with its routing key, that a route sends to"),
    ("source", "the kind of a source, such as `file`"),
    ("item", "an item of a source, such as the name of a file or the time of a tick"),
    ("keys", "the number of keys in the store"),
    ("outcome", "the outcome of a message, with the values of the label in `trunkline_route_completed_total`"),
    ("omitted", "the number of similar lines that were omitted since the last one"),
    ("dropped", "the number of lines that are missing from the log"),
    ("duration", "the time from receiving a message to its outcome"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_prometheus_conventions() {
        for metric in METRICS {
            assert!(metric.name.starts_with("trunkline_"), "{}", metric.name);
            assert_eq!(metric.name.ends_with("_total"), metric.kind == MetricKind::Counter, "{}", metric.name);
            assert_eq!(metric.unit == Unit::Seconds, metric.name.contains("_seconds"), "{}", metric.name);
            assert_eq!(metric.unit == Unit::Bytes, metric.name.contains("_bytes"), "{}", metric.name);
            assert!(metric.help.ends_with('.'), "{}", metric.help);
            assert_eq!(METRICS.iter().filter(|other| other.name == metric.name).count(), 1, "{}", metric.name);
        }
    }
}
