//! The receiving side: one consumer on a separate channel, whose deliveries are settled on the same channel.

use std::collections::VecDeque;
use std::ops::Deref;
use std::time::Instant;

use futures_util::{FutureExt, StreamExt};
use lapin::options::{BasicAckOptions, BasicCancelOptions, BasicConsumeOptions, BasicQosOptions, BasicRejectOptions};
use lapin::types::FieldTable;
use lapin::{Channel, Consumer};
use tokio::runtime::Handle;

use crate::endpoint::{BoxFuture, BrokerAddress, Delivery, EndpointError, Settlement, Source, Tag};
use crate::message::{Message, Text};

use super::error::{OPERATION_TIMEOUT, refused, unavailable, within};
use super::silence::{close, responds};
use super::table::{self, short};

/// A channel that is closed when it is dropped, also if a future is canceled while the broker creates a consumer.
/// Otherwise the broker would deliver messages that are never read.
pub(super) struct Owned {
    channel: Channel,
    /// The queue that the channel consumes.
    queue: Option<String>,
    consumer: Option<Consumer>,
}

impl Owned {
    pub(super) fn new(channel: Channel) -> Self {
        Self { channel, queue: None, consumer: None }
    }

    /// Creates the owner of a channel that consumes a queue.
    pub(super) fn of_queue(channel: Channel, queue: &str) -> Self {
        Self { channel, queue: Some(queue.to_owned()), consumer: None }
    }
}

impl Deref for Owned {
    type Target = Channel;

    fn deref(&self) -> &Channel {
        &self.channel
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        if let (true, Ok(runtime)) = (self.channel.status().connected(), Handle::try_current()) {
            runtime.spawn(close(self.channel.clone(), self.queue.take(), self.consumer.take()));
        }
    }
}

/// A consumer and its channel. They live and die together, so a tag never reaches another channel.
pub(super) struct AmqpSource {
    queue: String,
    channel: Owned,
    consumer: Consumer,
    /// Deliveries that the previous consumer left behind.
    ahead: VecDeque<Delivery>,
    stopped: bool,
    /// The end of the consumer. It is kept, because lapin's stream reports it only once.
    end: Option<Result<(), EndpointError>>,
}

impl AmqpSource {
    pub(super) fn new(queue: &str, mut channel: Owned, consumer: Consumer) -> Self {
        channel.consumer = Some(consumer.clone());
        Self { queue: queue.to_owned(), channel, consumer, ahead: VecDeque::new(), stopped: false, end: None }
    }

    /// Starts another consumer on the same channel, because a new prefetch applies only to later consumers. The first
    /// one ends before that, so deliveries stay in the order of their tags.
    async fn consume_again(&mut self, prefetch: u16) -> Result<(), EndpointError> {
        if self.end.is_some() {
            return Ok(());
        }
        self.end_consumer().await?;
        while let Some(delivery) = self.consumer.next().await {
            self.ahead.push_back(delivered(delivery.map_err(|error| unavailable(&self.what(), &error))?));
        }
        self.consumer = begin(&self.channel, &self.queue, prefetch).await?;
        self.channel.consumer = Some(self.consumer.clone());
        Ok(())
    }

    async fn end_consumer(&mut self) -> Result<(), EndpointError> {
        self.awaits_response().await?;
        let tag = self.consumer.tag();
        within("basic.cancel", self.channel.basic_cancel(tag, BasicCancelOptions::default())).await
    }

    async fn receive_batch(&mut self, max: usize) -> Result<Vec<Delivery>, EndpointError> {
        let ahead = self.ahead.len().min(max);
        let mut batch: Vec<_> = self.ahead.drain(..ahead).collect();
        while self.end.is_none() && batch.len() < max {
            let next = if batch.is_empty() {
                self.consumer.next().await
            } else {
                let Some(ready) = self.consumer.next().now_or_never() else { break };
                ready
            };
            match next {
                Some(Ok(delivery)) => batch.push(delivered(delivery)),
                Some(Err(error)) => self.end = Some(Err(unavailable(&self.what(), &error))),
                None if self.stopped => self.end = Some(Ok(())),
                None => {
                    let reason = format!("{}: ended by the broker; was the queue deleted?", self.what());
                    self.end = Some(Err(EndpointError::Unavailable(reason)));
                }
            }
        }
        match &self.end {
            Some(Err(error)) if batch.is_empty() => Err(error.clone()),
            _ => Ok(batch),
        }
    }

    fn what(&self) -> String {
        format!("consuming queue `{}`", self.queue)
    }

    /// Waits until the queue responds, so that ending its consumer does not end the whole connection.
    async fn awaits_response(&self) -> Result<(), EndpointError> {
        let since = Instant::now();
        while !responds(&self.channel, &self.queue).await? {
            if since.elapsed() > OPERATION_TIMEOUT {
                return Err(EndpointError::Unavailable(format!("queue `{}` does not respond", self.queue)));
            }
        }
        Ok(())
    }
}

impl Source for AmqpSource {
    fn receive(&mut self, max: usize) -> BoxFuture<'_, Result<Vec<Delivery>, EndpointError>> {
        Box::pin(self.receive_batch(max.max(1)))
    }

    fn prefetch(&mut self, messages: u16) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(self.consume_again(messages))
    }

    fn settle(&mut self, settlement: Settlement) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(async move {
            let acknowledge = async {
                match settlement {
                    Settlement::AckThrough(Tag(tag)) => {
                        self.channel.basic_ack(tag, BasicAckOptions { multiple: true }).await
                    }
                    Settlement::Ack(Tag(tag)) => self.channel.basic_ack(tag, BasicAckOptions::default()).await,
                    Settlement::Requeue(Tag(tag)) => {
                        self.channel.basic_reject(tag, BasicRejectOptions { requeue: true }).await
                    }
                }
            };
            // Any error ends the session, because a new one gets new deliveries.
            within("acknowledging", acknowledge).await.map_err(|error| EndpointError::Unavailable(error.to_string()))
        })
    }

    fn stop(&mut self) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(async move {
            self.stopped = true;
            self.end_consumer().await
        })
    }

    fn close(&mut self) -> BoxFuture<'_, Result<(), EndpointError>> {
        Box::pin(async move {
            self.awaits_response().await?;
            within("channel.close", self.channel.close(200, "done".into())).await
        })
    }
}

/// Begins to consume a queue.
pub(super) async fn begin(channel: &Channel, queue: &str, prefetch: u16) -> Result<Consumer, EndpointError> {
    within("basic.qos", channel.basic_qos(prefetch, BasicQosOptions::default())).await?;
    let name = short("queue", queue).map_err(refused)?;
    let consumer = channel.basic_consume(name, "".into(), BasicConsumeOptions::default(), FieldTable::default());
    within(&format!("consuming queue `{queue}`"), consumer).await
}

pub(super) fn delivered(delivery: lapin::message::Delivery) -> Delivery {
    let (properties, headers) = table::from_lapin(&delivery.properties);
    Delivery {
        tag: Tag(delivery.delivery_tag),
        redelivered: delivery.redelivered,
        address: BrokerAddress {
            exchange: Text::from(delivery.exchange.as_str()),
            routing_key: Text::from(delivery.routing_key.as_str()),
        },
        message: Message { headers, properties: properties.into(), body: delivery.data.into() },
    }
}
