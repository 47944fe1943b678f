//! The room of a stream in the store. Without this limit, visitors could fill the store and block all routes.
//!
//! A record `stream-budget/NAME` lists the bytes that are reserved, by the time at which they expire. An instance reserves
//! a portion there, and spends it on many events. So the limit holds across instances and restarts, and costs no write
//! for most events.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use metrics::Gauge;
use tokio::sync::Mutex;

use crate::endpoint::store::{Change, Expect, Name, Store, StoreError, WhenFull};
use crate::message::Text;
use crate::route::notation::{as_millis, millis};

use super::Retention;
use super::records::load;

/// The number of portions of a budget. An instance can leave one portion unused in each period.
const PORTIONS: u64 = 1024;
/// The number of periods in the time for which events are kept. Room is free again at most one period after its event.
const PERIODS: u64 = 16;

/// Returns the end of the period that contains a time. All values are milliseconds.
pub(super) fn end_of_period(time: u64, keep: u64) -> u64 {
    let period = (keep / PERIODS).max(1);
    (time / period + 1).saturating_mul(period)
}

/// The budget of a stream, as one instance spends it.
pub(super) struct Budget {
    name: Name,
    bytes: u64,
    /// The time for which events are kept, in milliseconds.
    keep: u64,
    portion: Mutex<Portion>,
    filled: Gauge,
}

/// Reserved bytes that no event uses yet.
#[derive(Default)]
struct Portion {
    bytes: u64,
    /// The end of the period in which they can be spent, in milliseconds since 1970.
    end: u64,
}

impl Budget {
    pub(super) fn new(retention: &Retention, filled: Gauge) -> Self {
        let name =
            Name { space: format!("stream-budget/{}", retention.stream).into(), key: Text::borrowed("reserved") };
        Self { name, bytes: retention.bytes, keep: as_millis(retention.keep), portion: Mutex::default(), filled }
    }

    /// Takes room for records that are written now.
    ///
    /// # Errors
    /// The store is unavailable, or the store or the budget is full.
    pub(super) async fn take(&self, store: &dyn Store, bytes: u64, now: SystemTime) -> Result<(), StoreError> {
        let mut portion = self.portion.lock().await;
        if portion.end <= millis(now) {
            *portion = Portion { bytes: 0, end: end_of_period(millis(now), self.keep) };
        }
        if portion.bytes < bytes {
            portion.bytes += self.reserve(store, bytes - portion.bytes, portion.end, now).await?;
        }
        portion.bytes -= bytes;
        Ok(())
    }

    /// Reserves at least `needed` bytes for the period that ends at `end`, and returns their number.
    async fn reserve(&self, store: &dyn Store, needed: u64, end: u64, now: SystemTime) -> Result<u64, StoreError> {
        let record = load(store, &self.name).await?;
        let expect = record.as_ref().map_or(Expect::Nothing, |record| Expect::Version(record.version));
        let mut reserved: BTreeMap<u64, u64> =
            record.and_then(|record| serde_json::from_slice(&record.value).ok()).unwrap_or_default();
        reserved.retain(|expiry, _| *expiry > millis(now));
        let used = reserved.values().copied().fold(0, u64::saturating_add);
        self.filled.set(used as f64 / self.bytes as f64);
        let granted = needed.max(self.bytes / PORTIONS).min(self.bytes.saturating_sub(used));
        if granted < needed {
            return Err(StoreError::Full("raise its `bytes`".to_owned()));
        }
        // After `keep` was shortened, an event lasts as long as the earlier ones of its conversation.
        let expiry = reserved.keys().copied().fold(end.saturating_add(self.keep), u64::max);
        *reserved.entry(expiry).or_default() += granted;
        let until = reserved.keys().last().and_then(|last| UNIX_EPOCH.checked_add(Duration::from_millis(*last)));
        let value = serde_json::json!(reserved).to_string().into();
        let change = Change { name: self.name.clone(), expect, to: Some((value, until)) };
        match store.commit(&[change], WhenFull::Refuse, now).await? {
            true => Ok(granted),
            false => Err(StoreError::Down("another instance has changed the budget".to_owned())),
        }
    }
}
