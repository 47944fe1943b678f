//! The steps of a migration. Each one can be repeated, and none removes a message before its copy is confirmed.

use std::time::{Duration, SystemTime};

use tokio::time::sleep;

use crate::adapter::amqp::Pinned;
use crate::cli::{Exit, output};
use crate::endpoint::found::DELIVERY_LIMIT;
use crate::endpoint::topology::{MAX_LENGTH_BYTES, Owner, Queue};
use crate::message::{Field, Text};

use super::forward::Forwarder;
use super::survey::Job;
use super::{Error, Migration};

/// The time for messages that were routed to a queue just before it lost its bindings.
const IN_TRANSIT: Duration = Duration::from_secs(1);
/// The time for which a queue must stay empty before it is deleted. The management API is up to 5 s behind.
const QUIET: Duration = Duration::from_secs(6);
/// Maximum number of attempts to catch up with the publishers before the bindings return.
const CATCH_UPS: usize = 20;

/// Messages go from the first queue to the second.
type Way<'a> = (&'a Text, &'a Text);

impl Migration<'_> {
    /// Starts or continues the migration, and finishes it.
    pub(super) async fn migrate(&self) -> Result<Exit, Error> {
        if !self.broker.lock(&format!("{}.migration.lock", self.plan.queue())).await? {
            let reason = "another command is migrating this route".to_owned();
            return Err(Error::Refused { reason, remedy: "wait until it has ended" });
        }
        for job in self.survey().await?.iter().filter(|job| job.queue.is_declared()) {
            self.revive(job.queue).await?;
        }
        let jobs = self.survey().await?;
        if jobs.is_empty() {
            return Ok(self.nothing_to_do());
        }
        output::data(&jobs.iter().map(ToString::to_string).collect::<String>());
        self.warn_of_password();
        let old: Vec<&Job<'_>> = jobs.iter().filter(|job| job.replaces()).collect();
        let mut lost = 0;
        let mut pinned = Vec::new();
        if !old.is_empty() {
            pinned = self.evacuate(&old).await?;
            for job in &old {
                lost += self.delete(&job.queue.name).await?;
                self.create(job.queue).await?;
            }
        }
        self.await_registration(&jobs.iter().map(|job| &job.queue.name).collect::<Vec<_>>()).await?;
        lost += self.restore(&jobs, pinned).await?;
        if lost > 0 {
            return Ok(output::misuse("the migration is finished, but messages were deleted with a queue", None));
        }
        output::say(&format!("migrated `{}`; the bus can start", self.plan.name()));
        Ok(Exit::Good)
    }

    /// Takes all bindings and messages from the old queues. Returns the pins of their wait queues, which keep retries and
    /// timers from returning to a queue that is being deleted.
    async fn evacuate(&self, jobs: &[&Job<'_>]) -> Result<Vec<(Text, Pinned)>, Error> {
        self.require_stopped(jobs).await?;
        let mut pinned = Vec::new();
        for job in jobs {
            self.check_exchanges(&job.queue.name).await?;
            for queue in self.wait_queues(&job.queue.name).await? {
                let pin = self.broker.pin(&queue).await?;
                pinned.push((queue, pin));
            }
        }
        let dead_letters = self.plan.dead_letter_address().routing_key;
        for queue in self.plan.topology().queues.iter().filter(|queue| queue.name == dead_letters) {
            if self.is_missing(&queue.name).await? {
                self.create(queue).await?;
            }
        }
        let mut new = vec![&dead_letters];
        for Job { backlog, arrivals, .. } in jobs {
            // The old queue limits the backlog.
            self.provide(&holding_queue(backlog, &dead_letters, None)).await?;
            self.provide(&holding_queue(arrivals, &dead_letters, Some(self.project.settings.queues.bytes.0))).await?;
            new.extend([backlog, arrivals]);
        }
        self.await_registration(&new).await?;
        for job in jobs {
            self.move_bindings(&job.queue.name, &job.arrivals).await?;
        }
        let ways: Vec<Way<'_>> = jobs.iter().map(|job| (&job.queue.name, &job.backlog)).collect();
        self.drain(&ways).await?;
        self.require_pinned(&pinned).await?;
        self.require_stopped(jobs).await?;
        self.require_unused(ways.iter().map(|(from, _)| *from)).await?;
        Ok(pinned)
    }

    /// Gives messages and bindings to the new queues, and deletes the queues of the migration. Returns the number of
    /// messages that were deleted with them.
    async fn restore(&self, jobs: &[Job<'_>], pinned: Vec<(Text, Pinned)>) -> Result<u32, Error> {
        let mut ways: Vec<Way<'_>> = Vec::new();
        for Job { queue: Queue { name, .. }, backlog, arrivals, .. } in jobs {
            if !self.bindings(name).await?.is_empty() {
                // A bus has started in the meantime, so both queues receive each message.
                self.move_bindings(arrivals, name).await?;
            }
            while self.transfer((backlog, name)).await? > 0 {}
            ways.extend([(backlog, name), (arrivals, name)]);
        }
        for (_, pin) in pinned {
            pin.release().await?;
        }
        for Job { queue: Queue { name, .. }, arrivals, .. } in jobs {
            let bindings = self.bindings(arrivals).await?;
            // Each round moves the messages that have arrived during the round before.
            let mut before = u64::MAX;
            for _ in 0..CATCH_UPS {
                let moved = self.transfer((arrivals, name)).await?;
                if moved == 0 || moved >= before {
                    break;
                }
                before = moved;
            }
            self.rebind(&bindings, arrivals, name).await?;
        }
        let late = self.drain(&ways).await?;
        if late > 0 {
            let late = output::count(usize::try_from(late).unwrap_or(usize::MAX), "message");
            output::say(&format!(
                "warning: {late} arrived while the bindings moved, and may be duplicates or out of order"
            ));
        }
        self.require_unused(ways.iter().map(|(from, _)| *from)).await?;
        let mut lost = 0;
        for (from, _) in ways {
            self.unmark(from).await?;
            if self.broker.count(from).await?.is_some() {
                lost += self.delete(from).await?;
            }
        }
        Ok(lost)
    }

    /// Empties queues without bindings, and leaves time for further messages to show. Returns the number of moved ones.
    async fn drain(&self, ways: &[Way<'_>]) -> Result<u64, Error> {
        let mut moved = 0;
        for pause in [IN_TRANSIT, QUIET] {
            for way in ways {
                moved += self.transfer(*way).await?;
            }
            sleep(pause).await;
        }
        Ok(moved)
    }

    async fn transfer(&self, (from, to): Way<'_>) -> Result<u64, Error> {
        let (plan, signer, frame_max) = (self.plan, &self.signer, self.broker.frame_max());
        let moves_unverified = self.moves_unverified;
        let forwarder = Forwarder { plan, signer, moves_unverified, frame_max, from, to, time: SystemTime::now() };
        let moved = self.broker.transfer(from, |delivery| forwarder.forward(delivery)).await?;
        if moved > 0 {
            let moved = output::count(usize::try_from(moved).unwrap_or(usize::MAX), "message");
            output::say(&format!("moved {moved} from `{from}` to `{to}`"));
        }
        Ok(moved)
    }

    /// Deletes a queue that was empty. Reports and returns the number of messages that have arrived since.
    async fn delete(&self, queue: &str) -> Result<u32, Error> {
        let lost = self.broker.delete(queue).await?;
        match lost {
            0 => output::say(&format!("deleted the empty queue `{queue}`")),
            _ => {
                output::say(&format!("error: `{queue}` has received {lost} more messages, which were deleted with it"))
            }
        }
        Ok(lost)
    }
}

/// Returns a queue of the migration. Messages that expire in it become dead letters of the route.
fn holding_queue(name: &Text, dead_letters: &str, bytes: Option<usize>) -> Queue {
    let limit = bytes.map(|bytes| (MAX_LENGTH_BYTES, Field::I64(i64::try_from(bytes).unwrap_or(i64::MAX))));
    let arguments = [
        ("x-queue-type", Field::text("quorum")),
        ("x-overflow", Field::text("reject-publish")),
        (DELIVERY_LIMIT, Field::I64(1_000_000)),
        ("x-dead-letter-exchange", Field::text("")),
        ("x-dead-letter-routing-key", Field::text(dead_letters)),
        ("x-dead-letter-strategy", Field::text("at-least-once")),
    ];
    let arguments = arguments.into_iter().chain(limit).map(|(name, value)| (Text::borrowed(name), value)).collect();
    Queue { name: name.clone(), arguments, owner: Owner::Bus }
}
