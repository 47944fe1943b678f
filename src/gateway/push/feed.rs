//! The body of an open stream: server-sent events.
//!
//! Only an event ends with a blank line. Some clients would report an empty event for any other one.

use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{self, Stream, StreamExt};
use tokio::time::timeout;

use crate::connector::stream::{Item, Reader};
use crate::route::kind::stream::GAP;
use crate::runtime::Subscription;
use crate::telemetry::stream::ReaderMetrics;

/// The longest pause before a client connects again after a refusal.
pub(super) const LONG_PAUSE: Duration = Duration::from_secs(10);
/// The longest pause after the end of a stream, and before an unavailable store is asked again.
const SHORT_PAUSE: Duration = Duration::from_secs(2);
/// The longest time without events, after which the client gets a comment, and the store is read without a wake-up.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// The events of a conversation for one client.
pub(super) struct Feed {
    /// Begins before the first read, so that no event falls between a read and the wait after it.
    pub(super) subscription: Subscription,
    pub(super) reader: Reader,
    pub(super) metrics: ReaderMetrics,
}

impl Feed {
    /// Returns the chunks of the response, which never end.
    pub(super) fn chunks(self) -> impl Stream<Item = Bytes> + Send + 'static {
        let events = stream::unfold(self, |mut feed| async move { Some((feed.next().await, feed)) });
        stream::iter([retry(SHORT_PAUSE)]).chain(events)
    }

    /// Waits for the next event. Returns a comment if there is none for some time.
    async fn next(&mut self) -> Bytes {
        loop {
            let wait = match self.reader.next().await {
                Ok(Some(item)) => return self.encode(item),
                Ok(None) => spread(HEARTBEAT),
                // The store logs its own outages.
                Err(_) => spread(SHORT_PAUSE),
            };
            if timeout(wait, self.subscription.woken()).await.is_err() {
                return Bytes::from_static(b":\n");
            }
        }
    }

    fn encode(&self, item: Item) -> Bytes {
        let (id, kind, data) = match &item {
            Item::Event(id, event) => (Some(*id), &*event.kind, &*event.data),
            Item::Gap(cursor) => {
                self.metrics.gaps.increment(1);
                (*cursor, GAP.as_bytes(), &b"{}"[..])
            }
        };
        // An empty id resets the cursor of the client.
        let id = id.map(|id| id.to_string()).unwrap_or_default();
        [b"id: ", id.as_bytes(), b"\nevent: ", kind, b"\ndata: ", data, b"\n\n"].concat().into()
    }
}

/// Returns the field that sets the pause before the client connects again.
pub(super) fn retry(pause: Duration) -> Bytes {
    format!("retry: {}\n", spread(pause).as_millis()).into()
}

/// Shortens a pause by up to a half, so that the streams that were opened or closed together do not act together.
fn spread(pause: Duration) -> Duration {
    pause.mul_f64(1.0 - fastrand::f64() / 2.0)
}
