//! The order of a route, and the limits that depend on it.

use std::time::Duration;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::settings::{AmqpSource, parse_size};
use crate::route::model::Route;
use crate::route::notation::spell;
use crate::route::plan::order::Order;
use crate::route::plan::source::ExternalSource;
use crate::route::recovery::retry::RetrySchedule;
use crate::transform::Wanted;

use super::{Compiler, DEFAULT_PREFETCH};

/// The default prefetch of a route with `ordered_by`.
const KEYED_PREFETCH: u16 = 50;
/// The default prefetch of a route that gets batches of rows. All rows of a batch are in memory until they are confirmed.
const BATCH_PREFETCH: u16 = 4;
/// Half of RabbitMQ's `consumer_timeout`, after which the broker requeues an unacknowledged message. The other half is
/// for the attempts.
const LONGEST_SCHEDULE: Duration = Duration::from_secs(15 * 60);

impl Compiler<'_> {
    /// Decides whether the route keeps any order. A sequential source makes it strict.
    pub(super) fn keeps_order<'s>(&mut self, route: &Route, mut sources: impl Iterator<Item = &'s ExternalSource>) {
        let sequential = sources.find(|source| source.feed.is_sequential());
        let is_ordered = route.ordered.as_ref().is_some_and(|ordered| ordered.value);
        self.waits.ordered = is_ordered || route.ordered_by.is_some() || sequential.is_some();
        let other = route.ordered.as_ref().filter(|_| !is_ordered).map(|ordered| &ordered.span);
        if let (Some(source), Some(span)) = (sequential, other.or(route.ordered_by.as_ref().map(|key| &key.span))) {
            let message = format!("the source `{}` runs the route for one message at a time", source.kind);
            self.error(codes::VALUE_INVALID, span, message, "remove this key, or let the runs overlap");
        }
    }

    pub(super) fn order(&mut self, route: &Route) -> Option<Order> {
        let strict = route.ordered.as_ref().filter(|ordered| ordered.value);
        match (strict, &route.ordered_by) {
            (_, None) if self.waits.ordered => Some(Order::Strict),
            (_, None) => Some(Order::None),
            (strict, Some(key)) => {
                if strict.is_some() {
                    let message = "`ordered` and `ordered_by` exclude each other";
                    self.error(codes::VALUE_INVALID, &key.span, message, "keep one of them");
                }
                let expression = self.expression_of_document(key, Wanted::Anything)?;
                if expression.is_constant() {
                    let message = "every message has the same key";
                    self.error(codes::VALUE_INVALID, &key.span, message, "write `ordered: true` if this is intended");
                }
                Some(Order::ByKey(Box::new(expression)))
            }
        }
    }

    /// Returns the maximum number of unacknowledged messages.
    pub(super) fn prefetch(&mut self, route: &Route, source: &AmqpSource, has_batches: bool) -> u16 {
        let is_written = route.ordered.as_ref().is_some_and(|ordered| ordered.value);
        let strict = is_written || (self.waits.ordered && route.ordered_by.is_none());
        match &source.prefetch {
            Some(written) if strict && written.value != 1 => {
                let message = "a route with `ordered: true` has only one message in flight";
                self.error(codes::VALUE_INVALID, &written.span, message, "remove `prefetch`");
                1
            }
            Some(written) => written.value,
            None if strict => 1,
            None if has_batches => BATCH_PREFETCH,
            None if route.ordered_by.is_some() => KEYED_PREFETCH,
            None => DEFAULT_PREFETCH,
        }
    }

    /// Returns the maximum size of all unacknowledged bodies together, if the route sets it.
    pub(super) fn prefetch_bytes(&mut self, source: &AmqpSource) -> Option<usize> {
        let written = source.prefetch_bytes.as_ref()?;
        let read = parse_size(&written.value).filter(|bytes| *bytes > 0);
        if read.is_none() {
            let message = format!("`{}` is not a size", written.value);
            self.error(codes::VALUE_INVALID, &written.span, message, "write digits and a unit, such as `8MiB`");
        }
        read
    }

    /// Reports an error if the delays of a route that keeps order exceed the time that the broker allows.
    pub(super) fn fits_in_place(&mut self, route: &Route, schedule: &RetrySchedule) {
        let all: Duration = schedule.delayed.iter().sum();
        if let Some(Spanned { span, .. }) = &route.on_error.retry.delayed
            && all > LONGEST_SCHEDULE
        {
            let message = format!("in a route that keeps order, the delays cannot be {} in total", spell(all));
            let hint = "shorten the delays to 15m in total: after 30m, the broker requeues an unacknowledged message";
            self.error(codes::VALUE_INVALID, span, message, hint);
        }
    }
}
