//! Declares queues that survive a kill of the broker before they get messages.
//!
//! RabbitMQ 3.10 saves its list of quorum queues up to 3 s after a change. A kill in that time has two effects:
//!
//! - A new queue never responds again. So an empty classic queue marks it during that time, and the next run can tell it
//!   from a queue that is only slow.
//! - A deleted queue stays in the list. Any later queue with its name would lose all messages at the next restart.
//!   Deleting a working queue with this name clears the entry.

use std::time::Duration;

use crate::cli::output;
use crate::endpoint::EndpointError;
use crate::endpoint::found::SINGLE_ACTIVE_CONSUMER;
use crate::endpoint::topology::{Owner, Queue};
use crate::message::{Field, Text};

use super::{Error, Migration};

/// The time until a new quorum queue survives a kill of the broker.
const REGISTRATION: Duration = Duration::from_secs(4);

impl Migration<'_> {
    /// Declares a queue of the route in its old form if it is missing or broken. The migration then replaces it again,
    /// which clears its name. Deleting it at once could lose the retries that return to it.
    pub(super) async fn revive(&self, queue: &Queue) -> Result<(), Error> {
        if self.is_missing(&queue.name).await? {
            let mut old = queue.clone();
            if old.arguments.remove(SINGLE_ACTIVE_CONSUMER).is_none() {
                old.arguments.insert(SINGLE_ACTIVE_CONSUMER.into(), Field::Bool(true));
            }
            self.create(&old).await?;
        }
        Ok(())
    }

    /// Declares a queue to which no other program publishes, if it is missing or broken. Clears its name first.
    pub(super) async fn provide(&self, queue: &Queue) -> Result<(), Error> {
        if self.is_missing(&queue.name).await? {
            self.create(queue).await?;
            self.broker.delete(&queue.name).await?;
            self.create(queue).await?;
        }
        Ok(())
    }

    /// Waits until queues are safe to use.
    pub(super) async fn await_registration(&self, queues: &[&Text]) -> Result<(), Error> {
        let names: Vec<String> = queues.iter().map(|queue| format!("`{queue}`")).collect();
        output::say(&format!("preparing {}", names.join(", ")));
        tokio::time::sleep(REGISTRATION).await;
        for queue in queues {
            // Fails if the queue does not respond.
            self.broker.is_empty(queue).await?;
            self.unmark(queue).await?;
        }
        Ok(())
    }

    /// Marks a queue as new, and declares it.
    pub(super) async fn create(&self, queue: &Queue) -> Result<(), Error> {
        let arguments = [(Text::borrowed("x-queue-type"), Field::text("classic"))].into();
        self.broker.declare(&Queue { name: mark(&queue.name), arguments, owner: Owner::Bus }).await?;
        Ok(self.broker.declare(queue).await?)
    }

    /// Removes the mark of a queue, if it has one.
    pub(super) async fn unmark(&self, queue: &str) -> Result<(), Error> {
        Ok(self.broker.delete(&mark(queue)).await.map(drop)?)
    }

    /// Deletes a queue if it is broken, and returns whether it is missing.
    pub(super) async fn is_missing(&self, queue: &str) -> Result<bool, Error> {
        if self.is_broken(queue).await? {
            self.broker.delete(queue).await?;
            output::say(&format!("deleted the new queue `{queue}`, which the broker has lost in a crash"));
        }
        Ok(self.broker.count(queue).await?.is_none())
    }

    /// Returns whether a queue is marked as new, and does not respond.
    async fn is_broken(&self, queue: &str) -> Result<bool, Error> {
        if self.broker.count(&mark(queue)).await?.is_none() {
            return Ok(false);
        }
        // The broker ends a connection that waits for such a queue.
        let probe = self.amqp.maintenance().await?;
        let is_silent = matches!(probe.is_empty(queue).await, Err(EndpointError::Unavailable(_)));
        probe.close().await;
        Ok(is_silent)
    }
}

fn mark(queue: &str) -> Text {
    Text::from(format!("{queue}.migration.new"))
}
