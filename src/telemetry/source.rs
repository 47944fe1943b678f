//! The log lines and metrics of a source outside the broker.

use std::sync::Arc;
use std::time::Duration;

use metrics::{Counter, Gauge, counter, gauge};
use tracing::{error, info, warn};

use super::names;

/// The telemetry of one source of a route.
pub(crate) struct SourceTelemetry {
    route: Arc<str>,
    source: &'static str,
    pub(crate) up: Gauge,
    pub(crate) published: Counter,
    rejected: Counter,
    skipped: Counter,
}

impl SourceTelemetry {
    pub(crate) fn new(route: &Arc<str>, source: &'static str) -> Self {
        let items = |outcome: &'static str| counter!(names::SOURCE_ITEMS, names::ROUTE => route.to_string(), names::SOURCE => source, names::OUTCOME => outcome);
        Self {
            route: Arc::clone(route),
            source,
            up: gauge!(names::SOURCE_UP, names::ROUTE => route.to_string(), names::SOURCE => source),
            published: items("published"),
            rejected: items("rejected"),
            skipped: items("skipped"),
        }
    }

    /// The source works.
    pub(crate) fn came_up(&self) {
        info!(route = &*self.route, source = self.source, "source is up");
    }

    /// The source has failed, and starts again after a delay.
    pub(crate) fn went_down(&self, reason: &str, delay: Duration) {
        warn!(route = &*self.route, source = self.source, reason, ?delay, "source is down; retrying until it is up");
    }

    /// This instance has become the one that runs an exclusive source.
    pub(crate) fn elected(&self) {
        info!(route = &*self.route, source = self.source, "this instance runs the source");
    }

    /// An item cannot become a message.
    pub(crate) fn rejected(&self, item: &str, reason: &str) {
        self.rejected.increment(1);
        error!(route = &*self.route, source = self.source, item, reason, "an item of the source was set aside");
    }

    /// Items were left out.
    pub(crate) fn skipped(&self, item: &str, reason: &str) {
        self.skipped.increment(1);
        warn!(route = &*self.route, source = self.source, item, reason, "an item of the source was skipped");
    }
}
