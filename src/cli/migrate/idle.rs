//! Checks that no program uses a queue. Quorum queues cannot make their deletion depend on that.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::adapter::amqp::Pinned;
use crate::adapter::management::QueueLoad;
use crate::message::Text;

use super::survey::Job;
use super::{Error, Migration};

/// The name of the connection on which a bus consumes.
const BUS: &str = "trunkline consume";
/// The time for the management API to notice that a queue has settled its messages.
const STATISTICS_TIMEOUT: Duration = Duration::from_secs(20);
/// The interval at which it is asked.
const STATISTICS_INTERVAL: Duration = Duration::from_millis(500);

impl Migration<'_> {
    /// Refuses to continue while an instance of the bus or another consumer runs. An instance that refuses the queue does
    /// not consume it, but its gateway and its other routes publish to it.
    pub(super) async fn require_stopped(&self, jobs: &[&Job<'_>]) -> Result<(), Error> {
        let remedy = "stop all instances of the bus, and other consumers of its queues";
        let of_routes = self.project.plans.iter().map(|plan| plan.queue());
        for queue in jobs.iter().map(|job| &job.queue.name).chain(of_routes) {
            if self.broker.count(queue).await?.is_some_and(|count| count.consumers > 0) {
                return Err(Error::Refused { reason: format!("the queue `{queue}` has a consumer"), remedy });
            }
        }
        let connections = self.api.connections(self.amqp.virtual_host()).await?;
        let connections = connections.ok_or_else(|| Error::unknown_to_api("the virtual host"))?;
        match connections.iter().find(|one| one.user == self.amqp.user() && one.client_name() == Some(BUS)) {
            Some(bus) => Err(Error::Refused { reason: format!("a bus is connected: {}", bus.name), remedy }),
            None => Ok(()),
        }
    }

    /// Returns the wait queues of a queue, also those of earlier versions of the route.
    pub(super) async fn wait_queues(&self, queue: &str) -> Result<Vec<Text>, Error> {
        let prefix = format!("{queue}.retry.");
        let names = self.api.queue_names(self.amqp.virtual_host()).await?.into_iter();
        let is_wait_queue =
            |name: &String| name.strip_prefix(&prefix).is_some_and(|delay| delay.parse::<u64>().is_ok());
        Ok(names.filter(is_wait_queue).map(Text::from).collect())
    }

    /// Returns the load of a queue, if it exists.
    async fn load(&self, queue: &str) -> Result<Option<QueueLoad>, Error> {
        self.of_queue(queue, self.api.queue_load(self.amqp.virtual_host(), queue).await?).await
    }

    /// Refuses to continue while a message can leave a wait queue.
    pub(super) async fn require_pinned(&self, pinned: &[(Text, Pinned)]) -> Result<(), Error> {
        for (queue, pin) in pinned {
            let load = self.load(queue).await?.unwrap_or_default();
            if !self.broker.is_empty(queue).await? || load.messages_dlx > 0 || !pin.holds() {
                let reason = format!("messages of `{queue}` could return during the migration");
                let remedy = "wait until they have returned, which takes three minutes after a kill of the broker";
                return Err(Error::Refused { reason, remedy });
            }
        }
        Ok(())
    }

    /// Refuses to continue unless the queues have no bindings and no messages in any state.
    pub(super) async fn require_unused(&self, queues: impl Iterator<Item = &Text> + Clone) -> Result<(), Error> {
        let deadline = Instant::now() + STATISTICS_TIMEOUT;
        for queue in queues.clone() {
            // AMQP counts only the messages that are ready.
            while let Some(load) = self.load(queue).await?
                && (load.messages_unacknowledged > 0 || load.messages_dlx > 0)
            {
                if Instant::now() > deadline {
                    let reason = format!("messages of `{queue}` are unacknowledged, or wait for the dead-letter queue");
                    return Err(Error::Refused {
                        reason,
                        remedy: "stop their consumer, or make room for dead letters",
                    });
                }
                sleep(STATISTICS_INTERVAL).await;
            }
            self.require_unbound(queue).await?;
        }
        for queue in queues {
            if !self.broker.is_empty(queue).await? {
                let reason = format!("the queue `{queue}` still receives messages");
                let remedy = "stop the programs that publish to it through the default exchange";
                return Err(Error::Refused { reason, remedy });
            }
        }
        Ok(())
    }
}
