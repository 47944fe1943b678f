//! Processes one message, with its immediate retries.

use futures_util::future::join_all;

use crate::endpoint::Delivery;
use crate::message::{Failure, Kind, Text};
use crate::route::engine::entry::Entry;
use crate::route::engine::immediate_retry;
use crate::route::engine::observer::Observer;
use crate::route::engine::outcome::{Ended, Outcome};
use crate::route::engine::run::Run;
use crate::route::engine::sequence::Sequence;
use crate::route::engine::step::Flow;
use crate::route::ports::Ports;
use crate::route::recovery::progress::{IdFormat, Progress};
use crate::route::recovery::remaining_parts::{left_of, mark};
use crate::route::state::claim_check;

use super::Plan;
use super::order::{self, Order};

/// The end of a message's processing, after all immediate attempts.
#[derive(Debug)]
pub struct Processed {
    /// The end of the last run, or its failure.
    pub result: Result<Ended, Failure>,
    /// The number of runs.
    pub attempts: u32,
}

impl Plan {
    /// Returns the key of a message if the route keeps order. Messages with the same key are processed in sequence.
    ///
    /// # Errors
    /// The key cannot be determined, so the message cannot be processed.
    pub fn key(&self, delivery: &Delivery, ports: &dyn Ports) -> Result<Option<Text>, Failure> {
        match &self.order {
            Order::None => Ok(None),
            Order::Strict => Ok(Some(Text::new())),
            Order::ByKey(expression) => {
                if Entry::of(delivery, self.name(), self.queue()).is_some() {
                    // This is not a message of a sender. Its correlation id serves as its key.
                    return Ok(delivery.message.properties.correlation_id.clone());
                }
                let progress = Progress::default();
                let mut run = Run::begin(&self.profile, delivery, &progress, ports)?;
                if expression.reads_document() {
                    claim_check::expect_body(&delivery.message)?;
                    run.accept()?;
                }
                expression.one(&mut run).map(|key| Some(order::name(key)))
            }
        }
    }

    /// Runs the plan once.
    ///
    /// # Errors
    /// The reason why the message could not be processed. Messages that it sent may have arrived anyway.
    async fn run(
        &self,
        delivery: &Delivery,
        progress: &Progress,
        ports: &dyn Ports,
        observer: Option<&dyn Observer>,
    ) -> Result<Ended, Failure> {
        if self.reads_envelope {
            progress.choose_id_format(IdFormat::WithEnvelope);
        }
        if let Some(outcome) = self.dismiss(&delivery.message, progress, ports).await? {
            return Ok(Ended::at(outcome, ""));
        }
        let entry = Entry::of(delivery, self.name(), self.queue());
        let mut run = Run::begin(&self.profile, delivery, progress, ports)?;
        run.observe(observer);
        if self.has_cursor {
            run.follow_cursor();
        }
        run.check_remaining(&self.steps)?;
        if entry.is_none() {
            if self.reads_body && claim_check::claimed(&run.message().headers).is_some() {
                Box::pin(run.fetch()).await?;
            }
            run.accept()?;
        }
        let ended = match &entry {
            Some(entry) => Box::pin(self.enter(entry, &mut run)).await,
            None => self.steps.run(&mut run).await,
        };
        let flow = match ended {
            Ok(flow) => flow,
            Err(failure) => return Err(Box::pin(run.fail(failure)).await),
        };
        if let Some(rejection) = run.take_rejection() {
            return Box::pin(self.reject(*rejection, delivery, &mut run)).await;
        }
        let step = |run: &Run<'_>| run.step().cloned().unwrap_or_default();
        let ended = match flow {
            Flow::Later(time) => return Ok(Ended::delayed(step(&run), time)),
            Flow::End(Outcome::Buffered) => return Ok(Ended::at(Outcome::Buffered, step(&run))),
            Flow::End(outcome) => {
                if self.reply.is_some() {
                    run.reply_without_content(outcome);
                }
                Ended::at(outcome, step(&run))
            }
            Flow::Continue | Flow::Stop => {
                if let Some(contract) = &self.reply {
                    run.reply(contract.as_ref()).map_err(|failure| failure.in_step("reply"))?;
                }
                Ended::delivered()
            }
        };
        let (claimed, later) = (run.take_claimed(), run.take_later());
        run.save_states(false).await?;
        run.publish().await?;
        run.save_states(true).await?;
        for claimed in claimed {
            Box::pin(claimed.complete()).await?;
        }
        if let Some(failure) = run.take_unconfirmed_reply() {
            return Err(failure);
        }
        if !later.is_empty() {
            Box::pin(join_all(later.into_iter().map(|refresh| refresh.ask(ports, self.limits())))).await;
        }
        Ok(ended)
    }

    /// Sends only the error reply. Without a sender who can get it, the message fails.
    async fn reject(&self, rejection: Failure, request: &Delivery, run: &mut Run<'_>) -> Result<Ended, Failure> {
        let reply_to = request.message.properties.reply_to.as_ref();
        if reply_to.filter(|to| !to.is_empty()).and_then(|to| self.reply_addresses().resolve(to)).is_none() {
            return Err(rejection);
        }
        let reply = self.error_reply(&rejection, request, run.progress().id_of(&request.message), run.ports());
        // The sender can repeat a corrected request as soon as it has the reply.
        drop(run.take_claimed());
        run.reply_only(reply).await?;
        Ok(Ended::at(Outcome::Rejected, rejection.step.unwrap_or_default()))
    }

    /// Continues at the step to which the route's own message belongs.
    async fn enter(&self, entry: &Entry, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let mut steps = self.steps.steps.iter();
        let (step, is_timer, found) = match entry {
            Entry::Behind(step) => (step, false, steps.find(|placed| placed.id == *step)),
            Entry::Timer(step) => (step, true, self.all_steps().into_iter().find(|placed| placed.id == *step)),
        };
        let Some(placed) = found else {
            let reason = format!("this message belongs to the step `{step}`, which the route no longer has");
            return Err(Failure::permanent(Kind::State, reason));
        };
        run.enter(placed);
        let came_back = placed.come_back(run, is_timer).await.map_err(|failure| failure.in_step(&placed.id))?;
        match came_back {
            Flow::Continue if !is_timer => Sequence::run_all(steps.as_slice(), run).await,
            end => Ok(end),
        }
    }

    /// Runs the plan, and retries transient failures immediately as often as the route allows.
    ///
    /// After a lost connection there is no retry, because that would not restore the connection.
    pub async fn process(&self, delivery: &Delivery, progress: &Progress, ports: &dyn Ports) -> Processed {
        self.process_observed(delivery, progress, ports, None).await
    }

    /// Does the same, and reports each step to an observer.
    pub async fn process_observed(
        &self,
        delivery: &Delivery,
        progress: &Progress,
        ports: &dyn Ports,
        observer: Option<&dyn Observer>,
    ) -> Processed {
        let mut attempts = 1;
        let mut marked: Option<Box<Delivery>> = None;
        loop {
            let mut result = self.run(marked.as_deref().unwrap_or(delivery), progress, ports, observer).await;
            if let Err(failure) = &mut result {
                match &failure.left {
                    _ if self.has_cursor => failure.left = None,
                    Some(left) => {
                        mark(&mut marked.get_or_insert_with(|| Box::new(delivery.clone())).message.headers, left)
                    }
                    None => failure.left = marked.as_ref().and_then(|delivery| left_of(&delivery.message.headers)),
                }
            }
            match result {
                Err(failure) if self.may_retry(attempts, &failure, delivery, ports).await => attempts += 1,
                result => return Processed { result, attempts },
            }
        }
    }

    /// Whether a failure gets an immediate retry after this many attempts.
    pub(super) async fn may_retry(
        &self,
        attempts: u32,
        failure: &Failure,
        delivery: &Delivery,
        ports: &dyn Ports,
    ) -> bool {
        attempts <= self.immediate(failure) && immediate_retry::can_help(failure, &delivery.message, ports).await
    }

    /// Returns the number of immediate retries for a failure. A step with its own retries has already used them.
    fn immediate(&self, failure: &Failure) -> u32 {
        let own = failure.step.as_ref().is_some_and(|step| self.own_retries.contains(step));
        if own { 0 } else { self.retries.immediate }
    }
}
