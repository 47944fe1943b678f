//! Elects the one instance that runs an exclusive source.
//!
//! All instances consume a queue with a single active consumer, and publish empty messages to it. The instance that
//! receives them is elected. An exclusive queue would be simpler, but the broker logs an error for each attempt to take
//! it, and it cannot tell two versions of a route on one connection apart.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use crate::endpoint::{BrokerAddress, EndpointError, Session, Settlement, Sink, Source};
use crate::message::{Message, Text};

/// The interval at which a candidate asks whether it is elected.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// The interval at which the elected instance asks.
const CONFIRM_EVERY: Duration = Duration::from_secs(5);
/// The time without a message after which an instance steps down. In a partitioned cluster, the broker can elect another
/// instance without notice.
const TERM: Duration = Duration::from_secs(30);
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

    /// Waits until this instance is elected.
    pub(super) async fn win(&mut self) -> Result<(), EndpointError> {
        tokio::select! {
            received = receive(&mut *self.source) => received,
            error = ask(&*self.sink, &self.queue, ASK_EVERY) => Err(error),
        }
    }

    /// Waits until this instance may no longer be the elected one, and returns the reason.
    pub(super) async fn lose(&mut self) -> EndpointError {
        let queue = &self.queue.routing_key;
        let listen = async {
            loop {
                match timeout(TERM, receive(&mut *self.source)).await {
                    Ok(Ok(())) => {}
                    Ok(Err(error)) => return error,
                    Err(_) => return EndpointError::Unavailable(format!("queue `{queue}` was silent for {TERM:?}")),
                }
            }
        };
        tokio::select! {
            error = listen => error,
            error = ask(&*self.sink, &self.queue, CONFIRM_EVERY) => error,
        }
    }
}

async fn receive(source: &mut dyn Source) -> Result<(), EndpointError> {
    match source.receive(PREFETCH.into()).await?.last() {
        Some(last) => source.settle(Settlement::AckThrough(last.tag)).await,
        None => Err(EndpointError::Unavailable("the consumer of the election has ended".to_owned())),
    }
}

/// Publishes empty messages until that fails.
async fn ask(sink: &dyn Sink, queue: &BrokerAddress, every: Duration) -> EndpointError {
    loop {
        if let Err(error) = sink.send(queue, Message::default()).await {
            return EndpointError::Unavailable(format!("publishing to queue `{}`: {error}", queue.routing_key));
        }
        sleep(every).await;
    }
}
