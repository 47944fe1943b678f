//! The inlet of the bus: publishes messages from outside into the queues of routes, and waits for their replies.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use tokio::sync::{oneshot, watch};

use crate::endpoint::{EndpointError, Replies, SendError, Session};
use crate::message::{Message, Text};
use crate::route::engine::deadline;
use crate::route::ports::signer::Signer;
use crate::telemetry::events;

use super::backoff::Backoff;
use super::inlet_queue::InletQueue;
use super::ports::new_id;
use super::supervisor::{Broker, Shared};
use super::wakeups::{Subscription, Wakeups};

/// The reason why a message was not accepted, or has no reply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InletError {
    /// The broker has not confirmed the message. It may still have it.
    #[error("{0}")]
    Unavailable(String),
    /// The message can never be published, because it is too large.
    #[error("{0}")]
    Invalid(String),
    /// There was no reply within the timeout. The message may have been processed.
    #[error("no reply within {0:?}")]
    NoReply(Duration),
    /// Too many requests to the route are waiting.
    #[error("too many requests to the route are waiting; the limit is `in_flight.calls`")]
    Busy,
}

/// The inlet. It connects again by itself after the session is lost.
#[derive(Clone)]
pub struct Inlet {
    connected: watch::Receiver<Option<Arc<Connected>>>,
    wakeups: Arc<Wakeups>,
}

/// The inlet on a live session.
struct Connected {
    session: Arc<dyn Session>,
    signer: Arc<Signer>,
    reply_to: Text,
    /// The most requests to one route that may wait.
    limit: usize,
    queues: Mutex<HashMap<Text, Arc<InletQueue>>>,
    waiting: Mutex<HashMap<Text, oneshot::Sender<Message>>>,
}

/// A request that waits for its reply. It is forgotten when it is dropped.
struct Waiting<'a> {
    of: &'a Connected,
    id: Text,
}

impl Inlet {
    /// Returns an inlet, and the task that keeps it connected.
    pub(super) fn new(shared: Arc<Shared>) -> (Self, impl Future<Output = ()> + Send + 'static) {
        let (sender, connected) = watch::channel(None);
        (Self { connected, wakeups: Arc::clone(&shared.wakeups) }, run(shared, sender))
    }

    /// Whether there is a connection to the broker.
    pub fn is_connected(&self) -> bool {
        self.connected.borrow().is_some()
    }

    /// Checks that the broker accepts messages: it is connected, and has no alarm.
    pub(crate) fn accepts(&self) -> Result<(), InletError> {
        self.connected().map(drop)
    }

    /// Returns the signer whose seals the routes accept.
    pub(crate) fn signer(&self) -> Result<Arc<Signer>, InletError> {
        self.connected().map(|connected| Arc::clone(&connected.signer))
    }

    /// Subscribes to the wake-ups that the routes of all instances send for a topic.
    pub(crate) fn subscribe(&self, topic: &str) -> Subscription {
        self.wakeups.subscribe(topic)
    }

    /// Waits until messages can be accepted.
    pub async fn ready(mut self) {
        // An error means that the bus stops.
        let _stopping = self.connected.wait_for(Option::is_some).await.map(drop);
    }

    /// Closes the publishers of the queues that are no longer used.
    pub fn retain(&self, is_used: impl Fn(&Text) -> bool) {
        if let Some(connected) = &*self.connected.borrow() {
            connected.queues().retain(|name, _| is_used(name));
        }
    }

    /// Publishes a message to a queue. Resolves when the broker has confirmed it.
    pub async fn put(&self, queue: &Text, mut message: Message, timeout: Duration) -> Result<(), InletError> {
        let connected = self.connected()?;
        let queue = connected.queue(queue);
        let _admitted = queue.admit().ok_or(InletError::Busy)?;
        connected.signer.sign(&mut message);
        let sent = tokio::time::timeout(timeout, queue.send(message)).await;
        sent.unwrap_or(Err(SendError::Overdue(timeout))).map_err(refused)
    }

    /// Publishes a request to a queue and waits for its reply.
    pub async fn ask(&self, queue: &Text, mut message: Message, timeout: Duration) -> Result<Message, InletError> {
        let connected = self.connected()?;
        let queue = connected.queue(queue);
        let _admitted = queue.admit().ok_or(InletError::Busy)?;
        let id = new_id();
        let (sender, reply) = oneshot::channel();
        connected.waiting().insert(id.clone(), sender);
        let _waiting = Waiting { of: &connected, id: id.clone() };
        message.properties.reply_to = Some(connected.reply_to.clone());
        message.properties.correlation_id = Some(id);
        deadline::set(&mut message, SystemTime::now(), timeout);
        connected.signer.sign(&mut message);
        let answered = async {
            tokio::pin!(reply);
            // A reply proves that the broker has the request, and is often faster than the confirm of a quorum queue.
            tokio::select! {
                biased;
                reply = &mut reply => return reply.map_err(|_| lost()),
                sent = queue.send(message) => sent.map_err(refused)?,
            }
            reply.await.map_err(|_| lost())
        };
        tokio::time::timeout(timeout, answered).await.unwrap_or(Err(InletError::NoReply(timeout)))
    }

    fn connected(&self) -> Result<Arc<Connected>, InletError> {
        let connected = self.connected.borrow().clone();
        let connected =
            connected.ok_or_else(|| InletError::Unavailable("there is no connection to the broker".to_owned()))?;
        // During an alarm, messages would pile up in the publishers.
        match connected.session.blocked() {
            Some(alarm) => Err(InletError::Unavailable(format!("the broker accepts no messages: {alarm}"))),
            None => Ok(connected),
        }
    }
}

fn lost() -> InletError {
    InletError::Unavailable("the connection to the broker was lost before the reply came".to_owned())
}

fn refused(error: SendError) -> InletError {
    match error {
        SendError::Invalid(reason) => InletError::Invalid(reason),
        other => InletError::Unavailable(other.to_string()),
    }
}

impl Connected {
    fn queue(&self, name: &Text) -> Arc<InletQueue> {
        let mut queues = self.queues();
        if let Some(queue) = queues.get(name).filter(|queue| !queue.has_failed()) {
            return Arc::clone(queue);
        }
        let queue = Arc::new(InletQueue::new(name.clone(), Arc::clone(&self.session), self.limit));
        queues.insert(name.clone(), Arc::clone(&queue));
        queue
    }

    fn queues(&self) -> MutexGuard<'_, HashMap<Text, Arc<InletQueue>>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn waiting(&self) -> MutexGuard<'_, HashMap<Text, oneshot::Sender<Message>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Hands out replies until the reply queue fails.
    async fn hand_out(&self, mut replies: Box<dyn Replies>) -> EndpointError {
        loop {
            match replies.receive().await {
                Ok(reply) => {
                    let id = reply.properties.correlation_id.as_ref();
                    let sender = id.and_then(|id| self.waiting().remove(id));
                    // A late reply has no request anymore.
                    let _late = sender.map(|sender| sender.send(reply));
                }
                Err(error) => return error,
            }
        }
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.of.waiting().remove(&self.id);
    }
}

/// Keeps the inlet connected until the bus stops.
async fn run(shared: Arc<Shared>, state: watch::Sender<Option<Arc<Connected>>>) {
    let mut backoff = Backoff::default();
    loop {
        let attempt = async {
            let Broker { adapter, signer } = shared.broker();
            let session = adapter.open().await?;
            let replies = session.replies().await?;
            let connected = Arc::new(Connected {
                session,
                signer,
                reply_to: replies.address().into(),
                limit: shared.settings.pending_calls,
                queues: Mutex::default(),
                waiting: Mutex::default(),
            });
            state.send_replace(Some(Arc::clone(&connected)));
            backoff.reset();
            let error = connected.hand_out(replies).await;
            state.send_replace(None);
            // All requests end now, and not at their deadlines.
            connected.waiting().clear();
            Err::<std::convert::Infallible, _>(error)
        };
        let Some(Err(error)) = shared.stop.run_until_cancelled(attempt).await else { break };
        let delay = backoff.next();
        events::inlet_down(&error.to_string(), delay);
        if shared.stop.run_until_cancelled(tokio::time::sleep(delay)).await.is_none() {
            break;
        }
    }
    state.send_replace(None);
}
