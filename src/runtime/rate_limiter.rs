//! Limits the rate at which messages pass certain steps of a route.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync;

/// The largest number of places. Above it, those at which no message waits are forgotten early.
const MOST_PLACES: usize = 100_000;

/// The time of the next message for each rate-limited step, and for each key of a step with keys.
#[derive(Default)]
pub(super) struct RateLimiter {
    places: Mutex<Places>,
}

#[derive(Default)]
struct Places {
    by_name: BTreeMap<String, Place>,
    /// The number of places after the last cleanup.
    kept: usize,
}

impl Places {
    fn get(&mut self, name: &str) -> Place {
        if let Some(place) = self.by_name.get(name) {
            return Arc::clone(place);
        }
        if self.by_name.len() > (2 * self.kept).min(MOST_PLACES) {
            self.clean(Instant::now());
        }
        Arc::clone(self.by_name.entry(name.to_owned()).or_default())
    }

    /// Removes the places that would let the next message pass at once.
    fn clean(&mut self, now: Instant) {
        let is_in_use = |place: &Place| Arc::strong_count(place) > 1;
        let is_closed = |place: &Place| place.try_lock().is_ok_and(|due| due.is_some_and(|due| due > now));
        self.by_name.retain(|_, place| is_in_use(place) || is_closed(place));
        if self.by_name.len() >= MOST_PLACES {
            self.by_name.retain(|_, place| is_in_use(place));
        }
        self.kept = self.by_name.len();
    }
}

/// The delay of a timer that does not slow down the rate.
const SLACK: Duration = Duration::from_millis(2);

/// The waiting message holds the lock. Others get it in order of arrival, and canceled ones leave no trace.
type Place = Arc<sync::Mutex<Option<Instant>>>;

impl RateLimiter {
    /// Waits until the next message may pass.
    pub(super) async fn pass(&self, step: &str, every: Duration) {
        let place = self.places.lock().unwrap_or_else(PoisonError::into_inner).get(step);
        let mut due = place.lock().await;
        if let Some(at) = *due {
            tokio::time::sleep_until(at.into()).await;
        }
        *due = next(*due, Instant::now(), every);
    }
}

/// Returns the time for the next message. A late message delays the next one, unless only its timer was late.
fn next(due: Option<Instant>, now: Instant, every: Duration) -> Option<Instant> {
    let earliest = now.checked_sub(SLACK).unwrap_or(now);
    due.map_or(now, |due| due.max(earliest)).checked_add(every)
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::future::join_all;

    #[test]
    fn what_came_late_is_not_made_up_for() {
        let (now, second) = (Instant::now() + Duration::from_secs(60), Duration::from_secs(1));
        let after = |due: Option<Instant>| next(due, now, second).expect("no overflow").duration_since(now);
        assert_eq!(after(None), second);
        assert_eq!(after(Some(now)), second);
        assert_eq!(after(Some(now - Duration::from_millis(1))), Duration::from_millis(999));
        assert_eq!(after(Some(now - Duration::from_secs(30))), second - SLACK);
    }

    #[tokio::test]
    async fn places_of_past_keys_are_removed() {
        let rate_limiter = RateLimiter::default();
        rate_limiter.pass("closed", Duration::from_secs(3600)).await;
        for key in 0..1000 {
            rate_limiter.pass(&key.to_string(), Duration::ZERO).await;
        }
        let places = &rate_limiter.places.lock().expect("is whole").by_name;
        assert!(places.len() < 10 && places.contains_key("closed"), "{}", places.len());
    }

    #[tokio::test]
    async fn messages_pass_in_turn_and_each_place_counts_by_itself() {
        let (rate_limiter, every) = (RateLimiter::default(), Duration::from_millis(20));
        let began = Instant::now();
        rate_limiter.pass("one", Duration::from_secs(3600)).await;
        let waits = rate_limiter.pass("one", every);
        assert!(tokio::time::timeout(Duration::from_millis(1), waits).await.is_err(), "it is not its turn");
        let passed = Mutex::new(Vec::new());
        join_all((0..5).map(|number| {
            let (rate_limiter, passed) = (&rate_limiter, &passed);
            async move {
                rate_limiter.pass("two", every).await;
                passed.lock().expect("is whole").push(number);
            }
        }))
        .await;
        assert_eq!(*passed.lock().expect("is whole"), [0, 1, 2, 3, 4]);
        assert!(began.elapsed() >= (every - SLACK) * 4);
    }
}
