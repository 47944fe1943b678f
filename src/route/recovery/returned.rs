//! Messages that return to their route, from a wait queue or as a replayed dead letter.

use std::time::SystemTime;

use crate::endpoint::Delivery;
use crate::message::{Field, header_names as names};
use crate::route::notation::{millis, parse_rfc3339};

use super::progress::{IdFormat, Progress};

/// The facts about a returned message that its requests need.
#[derive(Debug)]
pub(crate) struct Returned {
    id_format: IdFormat,
    /// For a replay, the time at which the message became a dead letter.
    replay: Option<SystemTime>,
}

impl Returned {
    /// Reads a delivery before it is opened. Returns `None` for a new message.
    pub(crate) fn of(delivery: &Delivery, route: &str) -> Option<Self> {
        let text = |name| delivery.message.headers.get(name).and_then(Field::as_str);
        // The original exchange is a control header, so the message has a signature, or counts as forged.
        text(names::ROUTE).filter(|of| *of == route).and(text(names::EXCHANGE))?;
        let failed_at = text(names::FAILED_AT).and_then(parse_rfc3339);
        Some(Self {
            id_format: text(names::ID_FORMAT).map_or(IdFormat::Plain, |_| IdFormat::WithEnvelope),
            // A letter that a route sends back has no time. No operator has looked at it.
            replay: failed_at.filter(|_| text(names::WAITS).is_none()),
        })
    }

    /// Continues the progress of the message. Without a valid signature, it is no replay.
    pub(crate) fn resume(self, progress: &Progress, is_forged: bool) {
        progress.choose_id_format(self.id_format);
        if let Some(time) = self.replay.filter(|_| !is_forged) {
            progress.note_replay(millis(time));
        }
    }
}
