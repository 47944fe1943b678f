//! The retries of a route, and the queues in which its messages wait.

use std::collections::BTreeMap;
use std::mem::{replace, take};
use std::time::Duration;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::settings::parse_duration;
use crate::endpoint::topology::{Owner, Queue};
use crate::message::{Field, Text};
use crate::route::engine::sequence::Sequence;
use crate::route::model::{Route, StepRetry};
use crate::route::plan::breaker::Breaker;
use crate::route::recovery::retry::{RetrySchedule, wait_queue};

use super::Compiler;
use super::circuit::PAUSE;
use super::document_flow::DocumentFlow;
use super::endpoint::{REPEATED_DELIVERY_LIMIT, quorum};

const IMMEDIATE: u32 = 2;
const MOST_IMMEDIATE: u32 = 100;
const DELAYED: [Duration; 3] = [Duration::from_secs(5), Duration::from_secs(30), Duration::from_secs(300)];
const MOST_DELAYED: usize = 20;
const LONGEST_DELAY: Duration = Duration::from_secs(7 * 24 * 3600);

impl Compiler<'_> {
    pub(super) fn retries(&mut self, route: &Route, breaker: Option<&Breaker>) -> RetrySchedule {
        let retry = &route.on_error.retry;
        let immediate = retry.immediate.as_ref().map_or(IMMEDIATE, |written| self.attempts_at_once(written));
        let delayed = match &retry.delayed {
            Some(written) => self.delays(written),
            None if route.reply.is_some() => Vec::new(),
            None => DELAYED.into(),
        };
        // A sender that waits for a reply gets an error immediately.
        let may_wait = route.reply.is_none() && (breaker.is_some() || self.stateful.stores || self.pauses);
        let pause = may_wait.then(|| breaker.map_or(PAUSE, |breaker| breaker.pause));
        RetrySchedule { immediate, delayed, pause }
    }

    /// Compiles the steps before a dead letter. They start with the `original` flow, and change nothing about the others.
    pub(super) fn finally(&mut self, route: &Route, original: DocumentFlow) -> Sequence {
        let (flow, waits) = (replace(&mut self.flow, original), take(&mut self.waits));
        let (sends, no_reply) = (self.sends, self.no_reply.replace("the message has already failed"));
        self.stateful.is_finally = true;
        let steps = self.after_failure(|compiler| compiler.guarded("finally", &route.on_error.finally, "finally"));
        self.stateful.is_finally = false;
        (self.flow, self.waits, self.sends, self.no_reply) = (flow, waits, sends, no_reply);
        steps
    }

    /// Returns the number of immediate retries of a step.
    pub(super) fn step_retry(
        &mut self,
        written: Option<&Spanned<StepRetry>>,
        pattern: &'static str,
        id: &str,
    ) -> Option<u32> {
        let written = written?;
        if !matches!(pattern, "call" | "to") {
            let message = format!("`retry` is not available for `{pattern}`");
            let hint = "remove `retry`, or use it for a `call` or `to`";
            self.error(codes::STEP_SHAPE, &written.span, message, hint);
        }
        if let Some(delayed) = &written.value.delayed {
            let message = "`delayed` is a setting of the route, not of a step";
            let hint = "write the delays in `on_error: { retry: { delayed: … } }`";
            self.error(codes::STEP_SHAPE, &delayed.span, message, hint);
        }
        let Some(immediate) = &written.value.immediate else {
            if written.value.delayed.is_none() {
                let message = "`retry` does not set the number of retries";
                self.error(codes::STEP_SHAPE, &written.span, message, "write `retry: { immediate: 3 }`");
            }
            return None;
        };
        self.own_retries.insert(id.to_owned());
        Some(self.attempts_at_once(immediate))
    }

    fn attempts_at_once(&mut self, written: &Spanned<u32>) -> u32 {
        if written.value > MOST_IMMEDIATE {
            let message = format!("{} immediate retries are too many", written.value);
            self.error(codes::VALUE_INVALID, &written.span, message, "write a number from 0 to 100");
        }
        written.value
    }

    fn delays(&mut self, written: &Spanned<Vec<Spanned<String>>>) -> Vec<Duration> {
        if written.len() > MOST_DELAYED {
            let message = format!("{} delays are too many", written.len());
            self.error(codes::VALUE_INVALID, &written.span, message, "write at most 20 delays");
        }
        let mut delays = Vec::new();
        for delay in &written.value {
            match parse_duration(&delay.value).filter(|read| !read.is_zero() && *read <= LONGEST_DELAY) {
                Some(read) => delays.push(read),
                None => {
                    let message = format!("`{}` is not a delay", delay.value);
                    let hint = "write digits and a unit, such as `500ms`, `30s` or `2h`, at most `168h`";
                    self.error(codes::VALUE_INVALID, &delay.span, message, hint);
                }
            }
        }
        delays
    }

    /// Declares one wait queue for each delay. After the TTL, a message returns to the source queue. The broker keeps
    /// it until the source queue has accepted it.
    pub(super) fn wait_queues<'d>(&mut self, source: &str, delays: impl Iterator<Item = &'d Duration>) {
        for delay in delays {
            let mut arguments: BTreeMap<Text, Field> = quorum(REPEATED_DELIVERY_LIMIT, self.library.queues.waiting);
            let millis = i64::try_from(delay.as_millis()).unwrap_or(i64::MAX);
            arguments.insert("x-message-ttl".into(), Field::I64(millis));
            arguments.insert("x-dead-letter-exchange".into(), Field::text(""));
            arguments.insert("x-dead-letter-routing-key".into(), Field::text(source));
            arguments.insert("x-dead-letter-strategy".into(), Field::text("at-least-once"));
            let queue = Queue { name: wait_queue(source, *delay), arguments, owner: Owner::Bus };
            if !self.topology.queues.contains(&queue) {
                self.topology.queues.push(queue);
            }
        }
    }
}
