//! Elects the one instance that runs an exclusive source.
//!
//! All instances consume a queue with a single active consumer, and publish empty messages to it. The instance that
//! receives them is elected. An exclusive queue would be simpler, but the broker logs an error for each attempt to take
//! it, and it cannot tell two versions of a route on one connection apart.
//!
//! An instance that resigns leaves its position in the queue, as the only kind of message with a body.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use uuid::Uuid;

use crate::endpoint::{BrokerAddress, EndpointError, Session, Settlement, Sink, Source};
use crate::message::{Message, Text};

/// The interval at which a candidate asks whether it is elected.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// The interval at which the elected instance asks.
const CONFIRM_EVERY: Duration = Duration::from_secs(5);
/// The time without a message after which an instance steps down. In a partitioned cluster, the broker can elect another
/// instance without notice.
const TERM: Duration = Duration::from_secs(30);
/// The longest wait for the confirm of a position.
const RESIGNATION: Duration = Duration::from_secs(2);
const PREFETCH: u16 = 100;

/// The candidacy of this instance. It ends when this is dropped.
pub(super) struct Election {
    source: Box<dyn Source>,
    sink: Arc<dyn Sink>,
    queue: BrokerAddress,
}

impl Election {
    pub(super) async fn join(session: &dyn Session, queue: &Text) -> Result<Self, EndpointError> {
        let (source, sink) = futures_util::try_join!(session.source(queue, PREFETCH), session.sink())?;
        Ok(Self { source, sink, queue: BrokerAddress::queue(queue.clone()) })
    }

    /// Waits until this instance is elected. Returns the position that its predecessor has left.
    pub(super) async fn win(&mut self) -> Result<Option<String>, EndpointError> {
        let first = tokio::select! {
            received = receive(&mut *self.source) => received?,
            error = ask(&*self.sink, &self.queue, ASK_EVERY) => return Err(error),
        };
        timeout(TERM, self.inherit(first)).await.unwrap_or_else(|_| Err(silent(&self.queue)))
    }

    /// Reads the queue up to a new message of its own, and returns the last position in it.
    async fn inherit(&mut self, mut messages: Vec<Message>) -> Result<Option<String>, EndpointError> {
        let (mut end, mut position) = (Message::default(), None);
        end.properties.message_id = Some(Uuid::new_v4().to_string().into());
        publish(&*self.sink, &self.queue, end.clone()).await?;
        loop {
            let last = messages.iter().rfind(|message| !message.body.is_empty());
            position = last.map(|message| String::from_utf8_lossy(&message.body).into_owned()).or(position);
            if messages.iter().any(|message| message.properties.message_id == end.properties.message_id) {
                return Ok(position);
            }
            messages = receive(&mut *self.source).await?;
        }
    }

    /// Ends the term, and leaves a position for the successor.
    pub(super) async fn resign(self, position: Option<String>) -> Result<(), EndpointError> {
        let Some(position) = position else { return Ok(()) };
        let left = publish(&*self.sink, &self.queue, Message { body: position.into(), ..Message::default() });
        timeout(RESIGNATION, left).await.unwrap_or_else(|_| Err(silent(&self.queue)))
    }

    /// Waits until this instance may no longer be the elected one, and returns the reason.
    pub(super) async fn lose(&mut self) -> EndpointError {
        let listen = async {
            loop {
                match timeout(TERM, receive(&mut *self.source)).await {
                    Ok(Ok(_)) => {}
                    Ok(Err(error)) => return error,
                    Err(_) => return silent(&self.queue),
                }
            }
        };
        tokio::select! {
            error = listen => error,
            error = ask(&*self.sink, &self.queue, CONFIRM_EVERY) => error,
        }
    }
}

fn silent(queue: &BrokerAddress) -> EndpointError {
    EndpointError::Unavailable(format!("queue `{}` does not answer", queue.routing_key))
}

async fn receive(source: &mut dyn Source) -> Result<Vec<Message>, EndpointError> {
    let deliveries = source.receive(PREFETCH.into()).await?;
    let ended = || EndpointError::Unavailable("the consumer of the election has ended".to_owned());
    source.settle(Settlement::AckThrough(deliveries.last().ok_or_else(ended)?.tag)).await?;
    Ok(deliveries.into_iter().map(|delivery| delivery.message).collect())
}

async fn publish(sink: &dyn Sink, queue: &BrokerAddress, message: Message) -> Result<(), EndpointError> {
    let failed = |error| EndpointError::Unavailable(format!("publishing to queue `{}`: {error}", queue.routing_key));
    sink.send(queue, message).await.map_err(failed)
}

/// Publishes empty messages until that fails.
async fn ask(sink: &dyn Sink, queue: &BrokerAddress, every: Duration) -> EndpointError {
    loop {
        if let Err(error) = publish(sink, queue, Message::default()).await {
            return error;
        }
        sleep(every).await;
    }
}
