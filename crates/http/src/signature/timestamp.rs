//! Timestamps of signatures.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::place::Place;
use super::{Refusal, Request};

/// The timestamp of a signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Timestamp {
    pub(super) place: Place,
    pub(super) unit: Unit,
    pub(super) tolerance: Duration,
}

/// The unit of a timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unit {
    /// Seconds since 1970.
    Seconds,
    /// Milliseconds since 1970.
    Milliseconds,
    /// A time such as `2026-12-17T08:00:00Z`.
    Iso,
}

impl Timestamp {
    /// Returns the text of the timestamp, because the text is signed and not the time.
    pub(super) fn check(&self, request: &Request<'_>, items: &[&str], now: SystemTime) -> Result<String, Refusal> {
        let text = self.place.find(request, items)?.ok_or(Refusal::Timestamp)?;
        let since_epoch = self.unit.parse(&text).ok_or(Refusal::Timestamp)?;
        let is_recent = since_epoch.abs_diff(now.duration_since(UNIX_EPOCH).unwrap_or_default()) <= self.tolerance;
        if is_recent { Ok(text) } else { Err(Refusal::Expired) }
    }
}

impl Unit {
    fn parse(self, text: &str) -> Option<Duration> {
        match self {
            Self::Seconds => text.parse().ok().map(Duration::from_secs),
            Self::Milliseconds => text.parse().ok().map(Duration::from_millis),
            Self::Iso => text.parse::<jiff::Timestamp>().ok()?.as_duration().try_into().ok(),
        }
    }

    pub(super) fn format(self, time: SystemTime) -> String {
        let since_epoch = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        match self {
            Self::Seconds => since_epoch.as_secs().to_string(),
            Self::Milliseconds => since_epoch.as_millis().to_string(),
            Self::Iso => jiff::Timestamp::try_from(time).unwrap_or_default().to_string(),
        }
    }
}
