//! An in-process broker that behaves like RabbitMQ, for demos, tests, and machines without RabbitMQ.
//!
//! Nothing is durable: all messages are lost when the process ends.

mod arguments;
mod broker;
mod death;
pub(crate) mod exchange;
mod publish;
mod queue;
mod session;
pub(crate) mod topic;

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use uuid::Uuid;

use crate::endpoint::{Adapter, BoxFuture, EndpointError, Session};

use broker::State;
use session::EmbeddedSession;

/// The default limit for the memory that messages use.
pub const DEFAULT_MAX_BYTES: usize = 256 << 20;

/// The broker. All clones share their state, which lives as long as one of them or one of its sessions.
#[derive(Clone)]
pub struct Broker {
    shared: Arc<Shared>,
}

struct Shared {
    state: Mutex<State>,
    /// The live sessions by id, so that they can be ended from outside.
    sessions: Mutex<HashMap<u64, Weak<EmbeddedSession>>>,
    expiry: Mutex<Option<tokio::task::AbortHandle>>,
    /// The secret for signatures, which live no longer than the messages. So each broker has its own.
    secret: String,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        if let Some(task) = self.expiry.get_mut().unwrap_or_else(PoisonError::into_inner).take() {
            task.abort();
        }
    }
}

impl Default for Broker {
    fn default() -> Self {
        Self::new(DEFAULT_MAX_BYTES)
    }
}

impl Broker {
    /// Creates a broker whose messages use at most this much memory. When it is full, it accepts no more.
    pub fn new(max_bytes: usize) -> Self {
        let state = Mutex::new(State::new(max_bytes));
        let secret = Uuid::new_v4().to_string();
        Self { shared: Arc::new(Shared { state, sessions: Mutex::default(), expiry: Mutex::default(), secret }) }
    }

    /// Creates a client, whose sessions are separate from those of other clients.
    pub fn client(&self) -> Embedded {
        Embedded { broker: self.clone(), live: tokio::sync::Mutex::default() }
    }

    /// Returns the number of ready messages in a queue, or `None` if the queue does not exist.
    pub fn depth(&self, queue: &str) -> Option<usize> {
        self.shared.state().depth(queue)
    }

    /// Returns the number of unsettled messages of a queue.
    pub fn unsettled(&self, queue: &str) -> usize {
        self.shared.state().unsettled(queue)
    }

    /// Returns the memory that messages use, in bytes.
    pub fn bytes(&self) -> usize {
        self.shared.state().bytes()
    }

    /// Deletes a queue with its messages. Its consumers end.
    pub fn delete_queue(&self, queue: &str) {
        self.shared.state().delete_queue(queue);
    }

    /// Ends all sessions, as if the connection was lost: unsettled messages are redelivered.
    pub fn disconnect_all(&self) {
        let sessions: Vec<_> = self.sessions().drain().filter_map(|(_, session)| session.upgrade()).collect();
        sessions.iter().for_each(|session| session.end());
    }

    fn sessions(&self) -> MutexGuard<'_, HashMap<u64, Weak<EmbeddedSession>>> {
        self.shared.sessions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts the task that removes expired messages, unless it is already running.
    fn start_expiry(&self) {
        let mut expiry = self.shared.expiry.lock().unwrap_or_else(PoisonError::into_inner);
        if expiry.as_ref().is_some_and(|task| !task.is_finished()) {
            return;
        }
        let shared = Arc::downgrade(&self.shared);
        let deadlines = Arc::clone(&self.shared.state().deadlines);
        let task = tokio::spawn(async move {
            loop {
                let Some(next) = shared.upgrade().map(|shared| shared.state().expire()) else { return };
                match next {
                    Some(deadline) => {
                        let _either = tokio::time::timeout_at(deadline, deadlines.notified()).await;
                    }
                    None => deadlines.notified().await,
                }
            }
        });
        *expiry = Some(task.abort_handle());
    }
}

/// A client of a [`Broker`], which implements the traits of [`crate::endpoint`].
pub struct Embedded {
    broker: Broker,
    live: tokio::sync::Mutex<Weak<EmbeddedSession>>,
}

impl Embedded {
    /// Returns the broker.
    pub fn broker(&self) -> &Broker {
        &self.broker
    }
}

impl Adapter for Embedded {
    fn name(&self) -> &'static str {
        "embedded"
    }

    fn secrets(&self) -> Vec<String> {
        vec![self.broker.shared.secret.clone()]
    }

    fn open(&self) -> BoxFuture<'_, Result<Arc<dyn Session>, EndpointError>> {
        Box::pin(async move {
            let mut live = self.live.lock().await;
            if let Some(session) = live.upgrade().filter(|session| session.is_alive()) {
                return Ok(session as Arc<dyn Session>);
            }
            self.broker.start_expiry();
            let session = EmbeddedSession::begin(&self.broker);
            *live = Arc::downgrade(&session);
            Ok(session as Arc<dyn Session>)
        })
    }
}
