//! The steps that run when a message has failed for the last time, directly before it becomes a dead letter.

use crate::endpoint::Delivery;
use crate::message::{Failure, Kind, Stage};
use crate::route::engine::entry::Entry;
use crate::route::engine::observer::Observer;
use crate::route::engine::run::Run;
use crate::route::ports::Ports;
use crate::route::recovery::progress::{IdFormat, Progress};

use super::Plan;

impl Plan {
    /// Runs the steps of `on_error.finally` with their immediate retries, if they apply to the message.
    ///
    /// # Errors
    /// These steps have failed, too. The message must still become a dead letter.
    pub(crate) async fn finish(
        &self,
        delivery: &Delivery,
        failure: &Failure,
        progress: &Progress,
        ports: &dyn Ports,
        observer: Option<&dyn Observer>,
    ) -> Result<(), Failure> {
        let entry = Entry::of(delivery, self.name(), self.queue());
        if !self.needs_finally(entry.as_ref(), failure, progress) {
            return Ok(());
        }
        let progress = progress.afterwards();
        if self.reads_envelope {
            progress.choose_id_format(IdFormat::WithEnvelope);
        }
        let attempt = || async {
            let mut run = Run::begin(&self.profile, delivery, &progress, ports)?;
            run.observe(observer);
            run.begin_finally(entry.is_none()).await?;
            run.after_failure(failure, &self.finally).await?;
            run.publish().await
        };
        let mut attempts = 1;
        loop {
            match attempt().await {
                Err(own) if self.may_retry(attempts, &own, delivery, ports).await => attempts += 1,
                result => return result,
            }
        }
    }

    fn needs_finally(&self, entry: Option<&Entry>, failure: &Failure, progress: &Progress) -> bool {
        // Such a message may have ended the process, and could end it again before it is a dead letter.
        let is_dangerous = (failure.stage, failure.kind) == (Stage::Receive, Kind::Internal);
        let is_timer = matches!(entry, Some(Entry::Timer(_)));
        // The steps have run before the first dead letter.
        let is_replay = progress.replay().is_some();
        !(self.finally.steps.is_empty() || is_dangerous || is_timer || is_replay)
    }
}
