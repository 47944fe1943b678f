//! Work on large bodies. It leaves the thread of the sockets, where it would delay all callers and all routes.

use std::sync::Arc;

use tokio::sync::Mutex;

use crate::runtime::LARGE;

/// Processes one large body at a time, which limits the threads and the memory of the parsed documents.
#[derive(Default)]
pub(super) struct LargeBodies {
    turn: Arc<Mutex<()>>,
}

impl LargeBodies {
    /// Does the work for a body of this size: in place if it is small. Returns `None` if the other thread panics.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        bytes: usize,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        if bytes < LARGE {
            return Some(work());
        }
        let turn = Arc::clone(&self.turn).lock_owned().await;
        let work = move || {
            // The turn ends with the work, also if the caller disconnects earlier.
            let _turn = turn;
            work()
        };
        tokio::task::spawn_blocking(work).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn a_large_body_delays_only_other_large_ones() {
        let bodies = LargeBodies::default();
        let (finish, finished) = mpsc::channel::<()>();
        let abandoned = bodies.run(LARGE, move || finished.recv_timeout(Duration::from_secs(60)));
        assert_eq!(abandoned.now_or_never(), None);
        assert_eq!(bodies.run(LARGE - 1, || "small").now_or_never(), Some(Some("small")));
        assert!(bodies.turn.try_lock().is_err(), "the abandoned work still has its turn");
        drop(finish);
        assert_eq!(bodies.run(LARGE, || "next").await, Some("next"));
    }
}
