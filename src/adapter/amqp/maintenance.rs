//! A connection for the operator's changes to queues. All of its locks and unsettled messages end with it.

use futures_util::{FutureExt, StreamExt};
use lapin::options::{
    BasicAckOptions, BasicCancelOptions, BasicGetOptions, BasicPublishOptions, ConfirmSelectOptions,
    QueueDeclareOptions, QueueDeleteOptions,
};
use lapin::types::FieldTable;
use lapin::{Channel, Confirmation, Connection, Consumer};
use tokio_util::task::AbortOnDropHandle;

use crate::endpoint::topology::{Binding, Queue};
use crate::endpoint::{Count, Delivery, EndpointError};
use crate::message::{Field, Headers, Message, Text};

use super::Amqp;
use super::declare::{bind, declare_queue};
use super::error::{OPERATION_TIMEOUT, refused, unavailable, within, within_time};
use super::shape::Shape;
use super::source::{Owned, begin, delivered};
use super::table::{short, table_to_lapin, to_lapin};

/// The number of messages that are moved at a time. A quorum queue keeps the order of this many if they are returned.
const WINDOW: u16 = 32;

/// A connection for changes to queues.
pub(crate) struct Maintenance {
    connection: Connection,
    confirm_timeout: std::time::Duration,
}

/// The messages of a queue while they are delivered and not acknowledged. They cannot expire in this state.
pub(crate) struct Pinned {
    channel: Owned,
    reader: AbortOnDropHandle<()>,
}

/// The reason why not all messages were moved.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MoveError {
    #[error("the queue `{0}` refuses messages, probably because it is full")]
    Full(Text),
    #[error("a message in `{0}` has a signature that no signing key of this command verifies")]
    Unverified(Text),
    #[error(transparent)]
    Broker(#[from] EndpointError),
}

impl Amqp {
    /// Opens a connection for changes to queues.
    pub(crate) async fn maintenance(&self) -> Result<Maintenance, EndpointError> {
        let connection = self.connect("maintenance").await.map_err(|failed| failed.error)?;
        Ok(Maintenance { connection, confirm_timeout: self.settings.confirm_timeout })
    }
}

impl Maintenance {
    async fn channel(&self) -> Result<Owned, EndpointError> {
        within("opening a channel", self.connection.create_channel()).await.map(Owned::new)
    }

    /// Returns the size of the largest frame.
    pub(crate) fn frame_max(&self) -> usize {
        match self.connection.configuration().frame_max() {
            0 => usize::MAX,
            bytes => usize::try_from(bytes).unwrap_or(usize::MAX),
        }
    }

    /// Declares an exclusive queue. Returns `false` if another connection has it.
    pub(crate) async fn lock(&self, queue: &str) -> Result<bool, EndpointError> {
        let options = QueueDeclareOptions { exclusive: true, ..QueueDeclareOptions::default() };
        let classic = Headers::from([(Text::borrowed("x-queue-type"), Field::text("classic"))]);
        let arguments: FieldTable = table_to_lapin(&classic).map_err(refused)?;
        let (name, channel) = (short("queue", queue).map_err(refused)?, self.channel().await?);
        match within(&format!("declaring queue `{queue}`"), channel.queue_declare(name, options, arguments)).await {
            Err(EndpointError::Refused(reason)) if reason.contains("RESOURCE_LOCKED") => Ok(false),
            declared => declared.map(|_| true),
        }
    }

    /// Counts the ready messages and the consumers of a queue, if it exists.
    pub(crate) async fn count(&self, queue: &str) -> Result<Option<Count>, EndpointError> {
        match declare_queue(&*self.channel().await?, queue, None, OPERATION_TIMEOUT).await {
            // A queue whose node is down is also "not found", but it exists.
            Err(EndpointError::Refused(reason)) if reason.contains("NOT_FOUND - no ") => Ok(None),
            counted => counted.map(Some),
        }
    }

    /// Returns whether a queue has no ready messages. Fails if the queue does not respond, in which case RabbitMQ would
    /// report a count of 0.
    pub(crate) async fn is_empty(&self, queue: &str) -> Result<bool, EndpointError> {
        let Some(Count { messages, .. }) = self.count(queue).await? else { return Ok(true) };
        Ok(messages == 0
            && get(&*self.channel().await?, queue).await?.is_none()
            && self.count(queue).await?.is_none_or(|count| count.messages == 0))
    }

    /// Declares a queue, which must not exist with other arguments.
    pub(crate) async fn declare(&self, queue: &Queue) -> Result<(), EndpointError> {
        let shape = Shape::of_queue(queue);
        declare_queue(&*self.channel().await?, &queue.name, Some(&shape), OPERATION_TIMEOUT).await.map(drop)
    }

    /// Deletes a queue, and returns the number of its ready messages. Quorum queues do not support `if-empty`.
    pub(crate) async fn delete(&self, queue: &str) -> Result<u32, EndpointError> {
        let (name, channel) = (short("queue", queue).map_err(refused)?, self.channel().await?);
        within(&format!("deleting queue `{queue}`"), channel.queue_delete(name, QueueDeleteOptions::default())).await
    }

    /// Adds a binding, and then removes others. So each message finds at least one of them.
    pub(crate) async fn rebind(&self, new: &Binding, old: &[Binding]) -> Result<(), EndpointError> {
        let channel = self.channel().await?;
        bind(&channel, new, true, OPERATION_TIMEOUT).await?;
        for old in old {
            bind(&channel, old, false, OPERATION_TIMEOUT).await?;
        }
        Ok(())
    }

    /// Starts to pin up to 65,535 messages of a queue. Their bodies are dropped as they arrive.
    pub(crate) async fn pin(&self, queue: &str) -> Result<Pinned, EndpointError> {
        let channel = self.channel().await?;
        let mut consumer = begin(&channel, queue, u16::MAX).await?;
        let reader = tokio::spawn(async move { while let Some(Ok(_)) = consumer.next().await {} });
        Ok(Pinned { channel, reader: AbortOnDropHandle::new(reader) })
    }

    /// Moves the messages that a queue has now, in order, and returns their number. `forward` returns the new queue and
    /// form of each one. A message is acknowledged after the broker has confirmed its copy. If `forward` fails,
    /// the message and all later ones stay in the queue.
    pub(crate) async fn transfer(
        &self,
        queue: &str,
        forward: impl Fn(Delivery) -> Result<(Text, Message), MoveError>,
    ) -> Result<u64, MoveError> {
        let Some(Count { messages: waiting, .. }) = self.count(queue).await? else { return Ok(0) };
        let channel = self.channel().await?;
        within("confirm.select", channel.confirm_select(ConfirmSelectOptions::default())).await?;
        if waiting == 0 {
            // A queue that is still starting reports no messages.
            let Some(first) = get(&channel, queue).await? else { return Ok(0) };
            return self.copy(&channel, vec![first], &forward).await.map(|()| 1);
        }
        let mut consumer = begin(&channel, queue, WINDOW).await?;
        let (mut moved, mut is_canceled) = (0, false);
        loop {
            let batch = receive(&mut consumer, queue).await?;
            if batch.is_empty() {
                break;
            }
            moved += batch.len() as u64;
            if moved >= u64::from(waiting) && !is_canceled {
                // The messages that are on their way are still moved, because returned ones can lose their place.
                within("basic.cancel", channel.basic_cancel(consumer.tag(), BasicCancelOptions::default())).await?;
                is_canceled = true;
            }
            self.copy(&channel, batch, &forward).await?;
        }
        within("channel.close", channel.close(200, "done".into())).await?;
        Ok(moved)
    }

    /// Publishes a batch, and acknowledges the messages that are confirmed.
    async fn copy(
        &self,
        channel: &Channel,
        batch: Vec<Delivery>,
        forward: &impl Fn(Delivery) -> Result<(Text, Message), MoveError>,
    ) -> Result<(), MoveError> {
        let mandatory = BasicPublishOptions { mandatory: true, ..BasicPublishOptions::default() };
        let mut sent = Vec::new();
        let copies = batch.into_iter().map(|delivery| Ok((delivery.tag, forward(delivery)?)));
        for (tag, (to, Message { headers, properties, body })) in copies.collect::<Result<Vec<_>, MoveError>>()? {
            let properties = to_lapin(&properties, &headers, self.frame_max()).map_err(refused)?;
            let publish =
                channel.basic_publish("".into(), short("queue", &to).map_err(refused)?, mandatory, &body, properties);
            sent.push((tag, to, within_time(self.confirm_timeout, "publishing", publish).await?));
        }
        let (mut confirmed, mut full) = (Vec::new(), None);
        for (tag, to, confirm) in sent {
            match within_time(self.confirm_timeout, &format!("publishing to queue `{to}`"), confirm).await? {
                Confirmation::Ack(None) => confirmed.push(tag),
                // lapin can attach a returned message to another confirm, so none of the batch counts.
                Confirmation::Ack(Some(back)) | Confirmation::Nack(Some(back)) => {
                    return Err(EndpointError::Refused(format!("there is no queue `{}`", back.routing_key)).into());
                }
                Confirmation::Nack(None) | Confirmation::NotRequested => full = Some(to),
            }
        }
        for tag in confirmed {
            within("acknowledging", channel.basic_ack(tag.0, BasicAckOptions::default())).await?;
        }
        full.map_or(Ok(()), |queue| Err(MoveError::Full(queue)))
    }

    /// Closes the connection after the broker has processed all acknowledgements.
    pub(crate) async fn close(self) {
        // The broker also cleans up after a connection that is cut.
        let _closed = within("connection.close", self.connection.close(200, "done".into())).await;
    }
}

/// Gets the first message of a queue. A queue with a single active consumer responds, but returns none.
async fn get(channel: &Channel, queue: &str) -> Result<Option<Delivery>, EndpointError> {
    let get = channel.basic_get(short("queue", queue).map_err(refused)?, BasicGetOptions::default());
    match within(&format!("reading queue `{queue}`"), get).await {
        Err(EndpointError::Refused(reason)) if reason.contains("single active consumer") => Ok(None),
        got => Ok(got?.map(|message| delivered(message.delivery))),
    }
}

/// Returns the deliveries that have arrived. Returns none if the consumer has ended, or if the rest has expired.
async fn receive(consumer: &mut Consumer, queue: &str) -> Result<Vec<Delivery>, EndpointError> {
    let first = tokio::time::timeout(OPERATION_TIMEOUT, consumer.next()).await.ok().flatten();
    let Some(first) = first else { return Ok(Vec::new()) };
    let all = [first].into_iter().chain(std::iter::from_fn(|| consumer.next().now_or_never().flatten()));
    let batch: lapin::Result<_> = all.take(usize::from(WINDOW)).map(|one| one.map(delivered)).collect();
    batch.map_err(|error| unavailable(&format!("consuming queue `{queue}`"), &error))
}

impl Pinned {
    /// Returns whether the messages are still pinned. The broker takes them back after its `consumer_timeout`.
    pub(crate) fn holds(&self) -> bool {
        self.channel.status().connected() && !self.reader.is_finished()
    }

    /// Returns the messages to their queue, where they expire at their original time.
    pub(crate) async fn release(self) -> Result<(), EndpointError> {
        within("channel.close", self.channel.close(200, "done".into())).await
    }
}
