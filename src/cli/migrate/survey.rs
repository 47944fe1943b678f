//! Finds the queues of a route that need a migration, and refuses those that cannot have one.

use std::fmt;

use crate::adapter::amqp::Standing;
use crate::cli::output;
use crate::endpoint::found::{Found, SINGLE_ACTIVE_CONSUMER, shown};
use crate::endpoint::topology::{MAX_LENGTH_BYTES, Queue, Topology};
use crate::message::{Field, Text};

use super::{Error, Migration};

/// Returns the queue that keeps the messages of a queue during its migration.
pub(in crate::cli) fn backlog_queue(queue: &str) -> Text {
    Text::from(format!("{queue}.migration.backlog"))
}

/// Returns the queue that has the bindings of a queue during its migration.
pub(in crate::cli) fn arrivals_queue(queue: &str) -> Text {
    Text::from(format!("{queue}.migration.arrivals"))
}

/// A queue whose migration is necessary or unfinished.
pub(super) struct Job<'a> {
    /// The queue as the route declares it.
    pub(super) queue: &'a Queue,
    pub(super) backlog: Text,
    pub(super) arrivals: Text,
    /// The old queue with its number of messages, if it still exists.
    old: Option<(Found, u32)>,
}

impl Job<'_> {
    /// Returns whether the old queue still exists.
    pub(super) fn replaces(&self) -> bool {
        self.old.is_some()
    }
}

impl fmt::Display for Job<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.queue.name;
        let Some((found, messages)) = &self.old else {
            return writeln!(f, "queue `{name}`: its migration is unfinished");
        };
        writeln!(f, "queue `{name}` with {} is declared again:", output::count(*messages as usize, "message"))?;
        found.differences(self.queue).iter().try_for_each(|one| {
            writeln!(f, "  {}: {} becomes {}", one.property, shown(one.theirs.as_ref()), shown(one.ours.as_ref()))
        })
    }
}

impl<'a> Migration<'a> {
    /// Returns the jobs for the queues that the route consumes.
    pub(super) async fn survey(&self) -> Result<Vec<Job<'a>>, Error> {
        let plan = self.plan;
        let is_consumed = |queue: &&Queue| queue.name == *plan.queue() || Some(&queue.name) == plan.internal_queue();
        let mut jobs = Vec::new();
        for queue in plan.topology().queues.iter().filter(is_consumed) {
            let (backlog, arrivals) = (backlog_queue(&queue.name), arrivals_queue(&queue.name));
            let job = Job { queue, old: self.old_queue(queue).await?, backlog, arrivals };
            if job.replaces()
                || self.broker.count(&job.backlog).await?.is_some()
                || self.broker.count(&job.arrivals).await?.is_some()
            {
                jobs.push(job);
            }
        }
        Ok(jobs)
    }

    /// Returns the existing queue with its number of messages, if it must be replaced.
    async fn old_queue(&self, queue: &Queue) -> Result<Option<(Found, u32)>, Error> {
        let name = &queue.name;
        let inspection = self.amqp.inspect(&Topology { queues: vec![queue.clone()], ..Topology::default() }).await?;
        let (found, messages) = match inspection.queues.into_iter().next() {
            Some(Standing::There { found, messages, .. }) => (found, messages),
            Some(Standing::Refused(reason)) => {
                let reason = format!("the queue `{name}` cannot be inspected: {reason}");
                return Err(Error::Refused { reason, remedy: "correct the cause" });
            }
            Some(Standing::Missing) | None => return Ok(None),
        };
        let is_ordered = queue.arguments.contains_key(SINGLE_ACTIVE_CONSUMER);
        if found.has_single_active_consumer() == is_ordered || !is_ordered && !queue.is_declared() {
            return Ok(None);
        }
        let refuse =
            |reason: &str, remedy| Err(Error::Refused { reason: format!("the queue `{name}` {reason}"), remedy });
        if !queue.is_declared() {
            return refuse("belongs to another program", "remove `declare: false` if the bus may declare it");
        }
        if found.auto_delete || found.arguments.get("x-queue-type").and_then(Field::as_str) == Some("stream") {
            return refuse("is a stream or deletes itself, so it cannot be emptied", "give the route another queue");
        }
        let facts = self.api.queue_load(self.amqp.virtual_host(), name).await?;
        let facts = facts.ok_or_else(|| Error::unknown_to_api(&format!("the queue `{name}`")))?;
        let limit = queue.arguments.get(MAX_LENGTH_BYTES).and_then(Field::as_i64);
        if limit.is_some_and(|limit| facts.message_bytes > limit.unsigned_abs()) {
            return refuse("has more bytes than the new one takes", "increase `queues.bytes`, or let the bus empty it");
        }
        Ok(Some((found, messages)))
    }
}
