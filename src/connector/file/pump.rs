//! Publishes the files of a folder, and archives each one after its confirm.

use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::mpsc::{self, Receiver};

use crate::endpoint::external::{Link, Pump, PutError, RouteQueue, SourceEvent};
use crate::endpoint::{BoxFuture, EndpointError};
use crate::route::Plan;
use crate::route::kind::file::FileFeed;
use crate::route::plan::batcher::Batcher;

use super::archive;
use super::disk::{Version, blocking};
use super::inbox::{Claimed, Inbox, Turn};
use super::reader::{Action, CHANGED, Item, Original, Reader, name_of};

/// The most messages without a confirm. A crash duplicates at most these.
const WINDOW: usize = 16;
/// The size of their bodies from which no further message is published.
const WINDOW_BYTES: usize = 1 << 20;

/// The pump of one folder.
pub(super) struct FilePump {
    inbox: Arc<Inbox>,
    batcher: Option<Batcher>,
    largest: usize,
    window: usize,
    /// The actions that have failed after their confirms. They are repeated first, or each attempt would publish their
    /// files again.
    owed: Mutex<Vec<Action>>,
}

/// An item that waits for its confirm.
struct Pending<'a> {
    confirm: Option<BoxFuture<'a, Result<(), PutError>>>,
    bytes: usize,
    then: Action,
}

impl FilePump {
    pub(super) fn new(folder: PathBuf, feed: &FileFeed, plan: &Plan) -> Self {
        Self {
            inbox: Arc::new(Inbox::new(folder, feed.clone())),
            batcher: plan.batcher(feed.content_type.as_deref()),
            largest: plan.limits().body_bytes,
            // A full queue can refuse one message and accept the next.
            window: if plan.order().is_kept() { 1 } else { WINDOW },
            owed: Mutex::default(),
        }
    }

    fn owed(&self) -> MutexGuard<'_, Vec<Action>> {
        self.owed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Publishes the files that are complete now. Returns whether there were any.
    async fn poll(&self, queue: &dyn RouteQueue) -> Result<bool, EndpointError> {
        let inbox = Arc::clone(&self.inbox);
        let Some(turn) = blocking(|| inbox.lock()).await?.map(Arc::new) else {
            queue.report(SourceEvent::Up);
            return Ok(false);
        };
        self.repeat_owed(&turn, queue).await?;
        let claiming = Arc::clone(&turn);
        let Claimed { files, obstacle } = blocking(move || claiming.claim()).await?;
        if obstacle.is_none() {
            queue.report(SourceEvent::Up);
        }
        let has_files = !files.is_empty();
        if has_files {
            let (items, receiver) = mpsc::channel(1);
            let reader =
                Reader { turn: Arc::clone(&turn), batcher: self.batcher.clone(), largest: self.largest, items };
            let (read, published) =
                tokio::join!(blocking(move || reader.read_all(files)), self.publish(receiver, &turn, queue));
            published.and(read)?;
        }
        obstacle
            .map_or(Ok(has_files), |error| Err(EndpointError::Unavailable(format!("a file cannot be moved: {error}"))))
    }

    /// Publishes items in order, and runs their actions in the same order.
    async fn publish(
        &self,
        mut items: Receiver<Item>,
        turn: &Arc<Turn>,
        queue: &dyn RouteQueue,
    ) -> Result<(), EndpointError> {
        let mut window = VecDeque::<Pending<'_>>::new();
        let (mut refusal, mut failure) = (None, None);
        loop {
            let has_room =
                window.len() < self.window && window.iter().map(|one| one.bytes).sum::<usize>() < WINDOW_BYTES;
            if has_room
                && failure.is_none()
                && !queue.is_stopping()
                && let Some(Item { message, then }) = next(&mut items, queue).await
            {
                let bytes = message.as_ref().map_or(0, |message| message.body.len());
                window.push_back(Pending { confirm: message.map(|message| queue.put(message)), bytes, then });
                continue;
            }
            let Some(Pending { confirm, then, .. }) = window.pop_front() else { return failure.map_or(Ok(()), Err) };
            if let Some(confirm) = confirm {
                match confirm.await {
                    Ok(()) => {}
                    Err(PutError::Invalid(reason)) => refusal = Some(format!("the broker refuses it: {reason}")),
                    Err(PutError::Unavailable(reason)) => return Err(EndpointError::Unavailable(reason)),
                }
            }
            let action = match (then, refusal.take()) {
                (Action::Advance { .. }, Some(reason)) => {
                    // The file fails after its last batch.
                    refusal = Some(reason);
                    continue;
                }
                (Action::Finish(Original { path, .. }), Some(reason)) => Action::Reject { path, reason },
                (action, _) => action,
            };
            failure = failure.or(self.act(action, turn, queue).await.err());
        }
    }

    async fn repeat_owed(&self, turn: &Arc<Turn>, queue: &dyn RouteQueue) -> Result<(), EndpointError> {
        let (owed, mut result) = (std::mem::take(&mut *self.owed()), Ok(()));
        for action in owed {
            if let Action::Finish(Original { path, version }) = action.clone()
                && blocking(move || Version::at(&path)).await.is_ok_and(|now| now != Some(version))
            {
                // Another instance has finished the file.
                continue;
            }
            result = result.and(self.act(action, turn, queue).await);
        }
        result
    }

    async fn act(&self, action: Action, turn: &Arc<Turn>, queue: &dyn RouteQueue) -> Result<(), EndpointError> {
        let (turn, copy, has_batches) = (Arc::clone(turn), action.clone(), self.batcher.is_some());
        match blocking(move || act(copy, &turn, has_batches)).await {
            Ok(None) => {}
            Ok(Some((path, reason))) => queue.report(SourceEvent::Rejected { item: &name_of(&path), reason: &reason }),
            Err(error) => {
                // A rejected file has published nothing, and is simply read again.
                self.owed().extend(Some(action).filter(|action| !matches!(action, Action::Reject { .. })));
                return Err(error);
            }
        }
        Ok(())
    }
}

/// Waits for the next item, unless the pump stops.
async fn next(items: &mut Receiver<Item>, queue: &dyn RouteQueue) -> Option<Item> {
    tokio::select! {
        item = items.recv() => item,
        () = queue.stopping() => None,
    }
}

/// Runs an action. Returns the path and the reason if the file has moved to `failed/`.
fn act(action: Action, turn: &Turn, has_batches: bool) -> io::Result<Option<(PathBuf, String)>> {
    let rejected = match action {
        Action::Advance { id, line } => return turn.save_progress(&id, line).map(|()| None),
        Action::Reject { path, reason } => Some((path, reason)),
        Action::Finish(Original { path, version }) => match Version::at(&path)? {
            Some(now) if now != version => Some((path, CHANGED.to_owned())),
            Some(_) => turn.finish(&path).map(|()| None)?,
            None => None,
        },
    };
    if let Some((path, reason)) = &rejected {
        archive::failed(path, &turn.inbox.folder, reason)?;
    }
    if has_batches {
        turn.forget_progress()?;
    }
    Ok(rejected)
}

impl Link for FilePump {
    fn identity(&self) -> String {
        format!("{:?}", self.inbox.folder)
    }

    fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>> {
        let inbox = Arc::clone(&self.inbox);
        Box::pin(blocking(move || inbox.check()))
    }
}

impl Pump for FilePump {
    fn run<'a>(&'a self, queue: &'a dyn RouteQueue) -> BoxFuture<'a, Result<(), EndpointError>> {
        Box::pin(async move {
            while !queue.is_stopping() {
                if !self.poll(queue).await? {
                    let _stopped = tokio::time::timeout(self.inbox.feed.every, queue.stopping()).await;
                }
            }
            Ok(())
        })
    }
}
