//! Keeps the pump of a source running, for as long as its version of the route runs.

use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use tokio_util::sync::CancellationToken;

use crate::endpoint::EndpointError;
use crate::endpoint::external::{RoutePump, RouteQueue};
use crate::telemetry::source::SourceTelemetry;

use super::backoff::Backoff;
use super::compiled_route::CompiledRoute;
use super::election::Election;
use super::pump_queue::PumpQueue;
use super::status::{RouteStatus, SourceState, State};
use super::supervisor::{Shared, WELL};

/// The time after which an instance that is not elected counts as a working standby.
const STANDBY_AFTER: Duration = Duration::from_secs(1);

/// A source to run.
pub(super) struct PumpTask {
    pub(super) shared: Arc<Shared>,
    pub(super) compiled: Arc<dyn CompiledRoute>,
    pub(super) status: Arc<RouteStatus>,
    pub(super) source: RoutePump,
    pub(super) telemetry: SourceTelemetry,
    pub(super) stop: CancellationToken,
}

impl PumpTask {
    /// Runs the pump until it is stopped. Restarts it on a new session whenever it fails.
    pub(super) async fn supervise(self) {
        let mut backoff = Backoff::default();
        loop {
            let started = Instant::now();
            let ended = AssertUnwindSafe(self.attempt()).catch_unwind().await.unwrap_or_else(|_| {
                Err(EndpointError::Unavailable("the source panicked; this is a defect of the bus".to_owned()))
            });
            let Some(error) = ended.err().filter(|_| !self.stop.is_cancelled()) else { break };
            if started.elapsed() >= WELL {
                backoff.reset();
            }
            let (reason, delay) = (error.to_string(), backoff.next());
            if self.set_state(SourceState::Down(reason.clone())) {
                self.telemetry.went_down(&reason, delay);
            }
            if self.stop.run_until_cancelled(tokio::time::sleep(delay)).await.is_none() {
                break;
            }
        }
        if !self.status.is_retired() {
            self.telemetry.up.set(0.0);
        }
    }

    async fn attempt(&self) -> Result<(), EndpointError> {
        let Some(prepared) = self.stop.run_until_cancelled(self.prepare()).await else { return Ok(()) };
        let (queue, election) = prepared?;
        let pump = self.source.pump.run(&queue);
        let Some(mut election) = election else { return pump.await };
        tokio::select! {
            ended = pump => ended?,
            lost = election.lose() => return Err(lost),
        }
        election.resign(queue.inherited()).await
    }

    /// Waits until the route has declared its queues, and until this instance may run the pump.
    async fn prepare(&self) -> Result<(PumpQueue<'_>, Option<Election>), EndpointError> {
        self.status.reaches(&[State::Up, State::Waiting]).await;
        let session = self.shared.broker().adapter.open().await?;
        let (mut election, mut legacy) = (None, None);
        if let Some(lock) = &self.source.lock {
            let joined = Election::join(&*session, lock).await;
            if let Err(EndpointError::Refused(_)) = joined {
                // The queue may have been deleted.
                session.declare(self.compiled.topology()).await?;
            }
            let election = election.insert(joined?);
            let mut won = pin!(election.win());
            legacy = match tokio::time::timeout(STANDBY_AFTER, &mut won).await {
                Ok(won) => won?,
                Err(_) => {
                    self.mark_up();
                    won.await?
                }
            };
            self.telemetry.elected();
        }
        Ok((PumpQueue::open(self, session, legacy).await?, election))
    }

    /// Records that the source works.
    pub(super) fn mark_up(&self) {
        if self.set_state(SourceState::Up) {
            self.telemetry.came_up();
        }
    }

    /// Returns whether the state has changed.
    fn set_state(&self, state: SourceState) -> bool {
        if !self.status.is_retired() {
            self.telemetry.up.set(if state == SourceState::Up { 1.0 } else { 0.0 });
        }
        self.status.set_source(self.source.kind, state)
    }
}
