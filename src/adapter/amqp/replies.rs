//! The private reply queue. It is exclusive, because a reply is worthless without its request.
//!
//! Replies are acknowledged only so that the prefetch limits their memory. One command acknowledges many of them.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::endpoint::{BoxFuture, Delivery, EndpointError, Replies, Settlement, Source, Tag};
use crate::message::Message;

use super::source::AmqpSource;

/// The most replies that the broker sends before it waits for an acknowledgement.
pub(super) const PREFETCH: u16 = 256;
/// The number of replies that are acknowledged together, long before the broker waits.
const BATCH: usize = PREFETCH as usize / 4;
/// The time without a new reply after which a smaller batch is acknowledged.
const IDLE: Duration = Duration::from_millis(100);

/// A consumer of an exclusive queue, which lives as long as the connection.
pub(super) struct AmqpReplies {
    address: String,
    source: AmqpSource,
    /// The end of the session. The consumer itself does not notice the loss of the publishing connection.
    dead: CancellationToken,
    /// Replies that are received but not yet delivered.
    ready: VecDeque<Message>,
    unacknowledged: Vec<Tag>,
}

impl AmqpReplies {
    pub(super) fn new(address: String, source: AmqpSource, dead: CancellationToken) -> Self {
        Self { address, source, dead, ready: VecDeque::new(), unacknowledged: Vec::new() }
    }

    async fn next(&mut self) -> Result<Message, EndpointError> {
        loop {
            if let Some(message) = self.ready.pop_front() {
                return Ok(message);
            }
            if self.unacknowledged.len() >= BATCH {
                self.acknowledge().await?;
            }
            tokio::select! {
                biased;
                batch = self.source.receive(BATCH) => {
                    for Delivery { tag, message, .. } in batch? {
                        self.unacknowledged.push(tag);
                        self.ready.push_back(message);
                    }
                }
                () = self.dead.cancelled() => {
                    return Err(EndpointError::Unavailable("the connection to the broker was lost".to_owned()));
                }
                () = sleep(IDLE), if !self.unacknowledged.is_empty() => self.acknowledge().await?,
            }
        }
    }

    async fn acknowledge(&mut self) -> Result<(), EndpointError> {
        let Some(last) = self.unacknowledged.drain(..).next_back() else { return Ok(()) };
        self.source.settle(Settlement::AckThrough(last)).await
    }
}

impl Replies for AmqpReplies {
    fn address(&self) -> &str {
        &self.address
    }

    fn receive(&mut self) -> BoxFuture<'_, Result<Message, EndpointError>> {
        Box::pin(self.next())
    }
}
