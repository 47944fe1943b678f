//! The part of the inlet that belongs to the queue of one route.
//!
//! Each queue has its own publisher and its own limit for waiting requests. So a queue that does not respond, or a route
//! that does not reply, holds up only its own callers.

use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::Shared;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::endpoint::{BoxFuture, BrokerAddress, EndpointError, SendError, Session, Sink};
use crate::message::{Message, Text};

/// A publisher that is being opened, or the result. If one caller disconnects, the next one continues to open it.
type Opening = Shared<BoxFuture<'static, Result<Arc<dyn Sink>, EndpointError>>>;

/// The queue of a route, as the inlet sees it in one session.
pub(super) struct InletQueue {
    address: BrokerAddress,
    sink: Opening,
    requests: Semaphore,
}

impl InletQueue {
    /// Lets at most `limit` requests wait. The first message opens the publisher.
    pub(super) fn new(name: Text, session: Arc<dyn Session>, limit: usize) -> Self {
        Self {
            address: BrokerAddress::queue(name),
            sink: async move { session.sink().await }.boxed().shared(),
            requests: Semaphore::new(limit.min(Semaphore::MAX_PERMITS)),
        }
    }

    /// Whether the publisher could not be opened.
    pub(super) fn has_failed(&self) -> bool {
        self.sink.peek().is_some_and(Result::is_err)
    }

    /// Counts a request until the permit is dropped. Returns `None` if too many requests are waiting.
    pub(super) fn admit(&self) -> Option<SemaphorePermit<'_>> {
        self.requests.try_acquire().ok()
    }

    /// Publishes a message. Resolves when the broker has confirmed it.
    pub(super) async fn send(&self, message: Message) -> Result<(), SendError> {
        let sink = self.sink.clone().await.map_err(|error| SendError::Unknown(error.to_string()))?;
        sink.send(&self.address, message).await
    }
}
