//! Publishes the ticks of a schedule.

#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use jiff::Timestamp;

use crate::endpoint::external::{Link, Pump, RouteQueue, SourceEvent};
use crate::endpoint::{BoxFuture, EndpointError, SHORT_STRING};
use crate::message::{Message, Text};
use crate::route::Plan;
use crate::route::kind::schedule::{Missed, Overlap, Schedule};
use crate::route::notation::digest;
use crate::route::plan::source::ExternalSource;

use super::Connector;

/// The delay after which a tick counts as missed.
const GRACE: Duration = Duration::from_secs(60);
/// The most missed ticks that are published late.
const MOST_MISSED: usize = 10_000;
/// The longest sleep. The system clock can jump, and timers do not follow it.
const LONGEST_SLEEP: Duration = Duration::from_secs(1);
/// The largest step back of the clock that repeats no tick. A larger one is a correction, as it is for cron.
const LARGEST_STEP_BACK: Duration = Duration::from_secs(3 * 3600);

/// The connector of schedules.
pub(crate) struct Clock;

impl Connector for Clock {
    fn pump(&self, _project: &Path, plan: &Plan, source: &ExternalSource) -> Option<Arc<dyn Pump>> {
        let schedule = source.downcast::<Schedule>()?.clone();
        Some(Arc::new(Ticker {
            route: plan.name().to_owned(),
            schedule,
            now: Box::new(Timestamp::now),
            last: Mutex::default(),
        }))
    }
}

/// The pump of one schedule.
struct Ticker {
    route: String,
    schedule: Schedule,
    now: Box<dyn Fn() -> Timestamp + Send + Sync>,
    /// The last tick that this instance has handled, even if the store has missed it.
    last: Mutex<Option<Timestamp>>,
}

impl Link for Ticker {
    fn identity(&self) -> String {
        String::new()
    }

    fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(std::future::ready(Ok(())))
    }
}

impl Pump for Ticker {
    fn run<'a>(&'a self, queue: &'a dyn RouteQueue) -> BoxFuture<'a, Result<(), EndpointError>> {
        Box::pin(async move {
            let mut position = self.resume(queue).await?;
            queue.report(SourceEvent::Up);
            let mut next = self.schedule.timetable.next_after(position);
            loop {
                let now = (self.now)();
                if next.is_some_and(|next| next <= now) || has_passed(now, LARGEST_STEP_BACK, position) {
                    position = self.catch_up(queue, position, now).await?;
                    next = self.schedule.timetable.next_after(position);
                }
                let left = next.map(|next| next.duration_since((self.now)()).try_into().unwrap_or_default());
                tokio::select! {
                    biased;
                    () = queue.stopping() => return Ok(()),
                    () = tokio::time::sleep(left.unwrap_or(LONGEST_SLEEP).min(LONGEST_SLEEP)) => {}
                }
            }
        })
    }
}

impl Ticker {
    fn last(&self) -> MutexGuard<'_, Option<Timestamp>> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the time up to which no tick is due any more.
    async fn resume(&self, queue: &dyn RouteQueue) -> Result<Timestamp, EndpointError> {
        let saved = match self.schedule.missed {
            // After a crash there is none, and the other instance may have published the ticks until now.
            Missed::Skip => queue.inherited(),
            Missed::Latest | Missed::All => queue.position().await?,
        };
        // The past ticks of another timetable were never planned.
        let suffix = format!(" {}", self.schedule.timetable);
        let saved = saved.and_then(|saved| saved.strip_suffix(&suffix)?.parse().ok());
        let position = saved.unwrap_or_else(&self.now);
        let position = self.last().map_or(position, |last| last.max(position));
        if saved != Some(position) {
            self.save(queue, position).await?;
        }
        Ok(position)
    }

    /// Publishes or skips the ticks after `position` and up to `now`. Returns the new position.
    async fn catch_up(
        &self,
        queue: &dyn RouteQueue,
        mut position: Timestamp,
        now: Timestamp,
    ) -> Result<Timestamp, EndpointError> {
        let Schedule { timetable, missed, overlap } = &self.schedule;
        let due = timetable.latest(position, now, if *missed == Missed::All { MOST_MISSED } else { 1 });
        let Some((&first, &latest)) = due.front().zip(due.back()) else {
            // The clock was corrected.
            return self.save(queue, now).await.map(|()| now);
        };
        if let Some(oldest) = timetable.next_after(position).filter(|oldest| *oldest < first) {
            self.skip(
                queue,
                oldest,
                &format!("it was missed, like all further ticks before {}", timetable.local(first)),
            );
        }
        let is_punctual = due.len() == 1 && !has_passed(latest, GRACE, now);
        for tick in due {
            if *missed == Missed::Skip && !is_punctual {
                self.skip(queue, tick, "it was missed");
            } else if *overlap == Overlap::Skip && is_punctual && queue.is_busy().await? {
                self.skip(queue, tick, "an earlier tick is not done");
            } else {
                queue.put(self.message(tick)).await.map_err(|error| EndpointError::Unavailable(error.to_string()))?;
            }
            position = tick;
            self.save(queue, position).await?;
            if queue.is_stopping() {
                break;
            }
        }
        Ok(position)
    }

    async fn save(&self, queue: &dyn RouteQueue, position: Timestamp) -> Result<(), EndpointError> {
        *self.last() = Some(position);
        let position = format!("{position} {}", self.schedule.timetable);
        queue.bequeath(position.clone());
        match self.schedule.missed {
            Missed::Skip => Ok(()),
            Missed::Latest | Missed::All => queue.save_position(position).await,
        }
    }

    fn skip(&self, queue: &dyn RouteQueue, tick: Timestamp, reason: &str) {
        queue.report(SourceEvent::Skipped { item: &self.schedule.timetable.local(tick), reason });
    }

    fn message(&self, tick: Timestamp) -> Message {
        let body = serde_json::json!({ "planned": self.schedule.timetable.local(tick) });
        let mut message = Message { body: body.to_string().into(), ..Message::default() };
        let id = format!("{}@{tick}", self.route);
        let id = if id.len() <= SHORT_STRING { id } else { format!("{}@{tick}", digest(self.route.as_bytes())) };
        message.properties.message_id = Some(id.into());
        message.properties.content_type = Some(Text::borrowed("application/json"));
        message
    }
}

/// Whether more than `time` lies between `start` and a later `end`.
fn has_passed(start: Timestamp, time: Duration, end: Timestamp) -> bool {
    start.checked_add(time).is_ok_and(|limit| limit < end)
}
