//! The threads that routes run on.
//!
//! The consumers and publishers of all routes run on one thread, which waits for nothing else. So messages between them
//! wake no other thread, and messages from the broker's client wake only this one. The sockets belong to the runtime in
//! which the adapters were created.
//!
//! Runs that read bodies have their own threads if the machine has cores to spare. On two cores they start on the
//! routes' thread, because handing a message over and back costs more than the second core gains: the broker's client
//! keeps it busy. Only runs with a large body leave that thread, so that they block no other message.

use std::io;
use std::num::NonZero;
use std::thread::{self, JoinHandle};

use tokio::runtime::{Builder, Handle, Runtime};
use tokio_util::sync::CancellationToken;

/// The size from which a body takes milliseconds to read, validate and convert.
pub const LARGE: usize = 64 << 10;
/// The number of cores that the routes' thread and the broker's client keep busy.
const BUSY: usize = 2;
/// The default limit for threads that process runs. The broker is the bottleneck, so more threads only wake each other.
const ENOUGH: usize = 4;

/// The runtimes that process the work of routes.
#[derive(Clone, Debug)]
pub struct Executors {
    /// The runtime for consumers, publishers, and the runs that start in place.
    pub(super) routes: Handle,
    runs: Handle,
    /// Whether all runs that read bodies have their own threads, not only those with a large body.
    spread: bool,
}

impl Executors {
    /// Uses the current runtime for everything.
    pub(crate) fn here() -> Self {
        Self { routes: Handle::current(), runs: Handle::current(), spread: true }
    }

    /// Does the same, as on a machine without spare cores.
    #[cfg(test)]
    pub(super) fn in_turns() -> Self {
        Self { spread: false, ..Self::here() }
    }

    /// Waits until the routes' thread has run a task. Never returns while that thread hangs.
    pub(super) async fn respond(&self) {
        // A runtime that has ended cancels the task.
        let _ended = self.routes.spawn(async {}).await;
    }

    /// Whether runs that read bodies usually start one after the other on the routes' thread.
    pub(super) fn takes_turns(&self) -> bool {
        !self.spread
    }

    /// Returns the runtime for a run that reads a body of this size, or `None` if it stays on the routes' thread.
    pub(super) fn for_body(&self, bytes: usize) -> Option<&Handle> {
        (self.spread || bytes >= LARGE).then_some(&self.runs)
    }
}

/// The threads of the routes. Dropping this ends them, with everything that runs on them.
pub struct Threads {
    executors: Executors,
    end: CancellationToken,
    routes: Option<JoinHandle<()>>,
    _runs: Runtime,
}

impl Threads {
    /// Starts the threads: `runs` of them for runs that read bodies, or as many as the machine has cores to spare. With
    /// 0, these runs stay on the routes' thread.
    ///
    /// # Errors
    /// The system cannot create a thread.
    pub fn start(runs: Option<usize>) -> io::Result<Self> {
        let runs = runs.unwrap_or_else(|| to_spare(thread::available_parallelism().map_or(1, NonZero::get)));
        let (spread, workers) = (runs > 0, runs.max(1));
        // Without an I/O driver, an idle thread waits only for its own tasks.
        let runs = Builder::new_multi_thread().worker_threads(workers).thread_name("runs").enable_time().build()?;
        let routes = Builder::new_current_thread().enable_time().build()?;
        let executors = Executors { routes: routes.handle().clone(), runs: runs.handle().clone(), spread };
        let end = CancellationToken::new();
        let ended = end.clone().cancelled_owned();
        let routes = thread::Builder::new().name("routes".to_owned()).spawn(move || routes.block_on(ended))?;
        Ok(Self { executors, end, routes: Some(routes), _runs: runs })
    }

    /// Returns the executors for routes.
    pub fn executors(&self) -> Executors {
        self.executors.clone()
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.end.cancel();
        if let Some(routes) = self.routes.take() {
            // A panic there was caught, or has ended only its own task.
            let _ended = routes.join();
        }
    }
}

/// Returns the number of threads for runs on a machine with this many cores.
fn to_spare(cores: usize) -> usize {
    if cores > BUSY { (cores - 1).min(ENOUGH) } else { 0 }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{Arc, mpsc};

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn runs_are_spread_where_cores_are_to_spare() {
        assert_eq!([1, 2, 3, 4, 64].map(to_spare), [0, 0, 2, 3, 4]);
    }

    #[test]
    fn only_a_large_body_leaves_the_thread_of_the_routes() {
        let leave = |runs| {
            let threads = Threads::start(Some(runs)).expect("threads");
            [0, LARGE - 1, LARGE].map(|bytes| threads.executors().for_body(bytes).is_some())
        };
        assert_eq!(leave(0), [false, false, true]);
        assert_eq!(leave(1), [true, true, true]);
    }

    #[test]
    fn a_thread_that_hangs_does_not_respond() {
        let threads = Threads::start(Some(0)).expect("threads");
        let executors = threads.executors();
        let (release, released) = mpsc::channel::<()>();
        let hangs = Arc::new(AtomicBool::new(true));
        let hung = Arc::clone(&hangs);
        executors.routes.spawn(async move {
            let _released = released.recv();
            hung.store(false, Ordering::Release);
        });
        let mut responds = Box::pin(executors.respond());
        assert!((&mut responds).now_or_never().is_none());
        drop(release);
        Builder::new_current_thread().build().expect("a runtime").block_on(responds);
        assert!(!hangs.load(Ordering::Acquire));
    }

    #[test]
    fn dropped_threads_end_what_runs_on_them() {
        let threads = Threads::start(Some(1)).expect("threads");
        let (alive, gone) = mpsc::channel::<()>();
        for place in [&threads.executors.routes, &threads.executors.runs] {
            let alive = alive.clone();
            place.spawn(async move {
                std::future::pending::<()>().await;
                drop(alive);
            });
        }
        drop((threads, alive));
        assert_eq!(gone.recv(), Err(mpsc::RecvError));
    }
}
