//! The log lines and metrics of streams.

use std::time::Duration;

use metrics::{Counter, Gauge, counter, gauge};
use tracing::warn;

use super::names;

/// The metrics of the routes that write to a stream.
pub(crate) struct WriterMetrics {
    pub(crate) stored: Counter,
    pub(crate) duplicate: Counter,
    pub(crate) refused: Counter,
    pub(crate) filled: Gauge,
}

/// The metrics of one reader of a stream. It counts as open until this is dropped.
pub(crate) struct ReaderMetrics {
    open: Gauge,
    pub(crate) gaps: Counter,
}

impl WriterMetrics {
    pub(crate) fn new(stream: &str) -> Self {
        let events = |outcome: &'static str| counter!(names::STREAM_EVENTS, names::STREAM => stream.to_owned(), names::OUTCOME => outcome);
        Self {
            stored: events("stored"),
            duplicate: events("duplicate"),
            refused: events("refused"),
            filled: gauge!(names::STREAM_FILLED, names::STREAM => stream.to_owned()),
        }
    }
}

impl ReaderMetrics {
    pub(crate) fn open(stream: &str) -> Self {
        let open = gauge!(names::STREAM_READERS, names::STREAM => stream.to_owned());
        open.increment(1);
        Self { open, gaps: counter!(names::STREAM_GAPS, names::STREAM => stream.to_owned()) }
    }
}

impl Drop for ReaderMetrics {
    fn drop(&mut self) {
        self.open.decrement(1);
    }
}

/// The instances cannot wake each other's readers, so events arrive late.
pub(crate) fn wakeups_down(reason: &str, delay: Duration) {
    warn!(reason, ?delay, "wake-ups for streams cannot use the broker; retrying");
}
