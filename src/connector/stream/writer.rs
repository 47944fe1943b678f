//! Appends events to conversations.
//!
//! A conversation has one task while events wait for it. The task commits them in the order of their arrival, many at a
//! time. So the events of one run keep the order of its steps, and only other instances can cause a conflict.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use futures_util::future::{try_join, try_join_all};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::endpoint::external::{Driver, Host, Link};
use crate::endpoint::store::{Change, Expect, Name, Store, StoreError, WhenFull};
use crate::endpoint::{BoxFuture, EndpointError, ExternalRequest, Refusal};
use crate::message::{Class, Kind, Message, Text, Value};
use crate::route::kind::stream::StreamAppend;
use crate::route::notation::{as_millis, millis};
use crate::telemetry::stream::WriterMetrics;

use super::Retention;
use super::budget::{Budget, end_of_period};
use super::records::{Conversation, Event, EventId, Head, load};

/// The most events of one commit.
const TOGETHER: usize = 64;
/// The bytes that a store needs for a record besides its name and value.
const OVERHEAD: usize = 64;
/// The first and the longest pause between two attempts to commit.
const PAUSES: (Duration, Duration) = (Duration::from_millis(2), Duration::from_secs(1));

/// The driver of one stream.
pub(crate) struct StreamDriver(Arc<Writer>);

struct Writer {
    retention: Retention,
    budget: Budget,
    metrics: WriterMetrics,
    /// The waiting events of each conversation that has a task. The limits on messages in flight bound them.
    waiting: Mutex<HashMap<Text, VecDeque<Pending>>>,
    runtime: Handle,
}

/// An event that is not stored yet.
struct Pending {
    marker: Name,
    record: Bytes,
    /// Whether the budget has room for it.
    is_paid: bool,
    /// Whether the last attempt has left it out, because its conversation is full.
    is_left_out: bool,
    /// Closed when the request has timed out.
    done: oneshot::Sender<Result<(), Refusal>>,
}

impl StreamDriver {
    /// Creates a driver whose tasks run in the current runtime.
    pub(crate) fn new(retention: Retention) -> Self {
        let metrics = WriterMetrics::new(&retention.stream);
        let budget = Budget::new(&retention, metrics.filled.clone());
        Self(Arc::new(Writer { retention, budget, metrics, waiting: Mutex::default(), runtime: Handle::current() }))
    }
}

impl Link for StreamDriver {
    fn identity(&self) -> String {
        format!("{:?}", self.0.retention)
    }

    fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>> {
        // A stream needs only the store, which has its own check.
        Box::pin(ready(Ok(())))
    }
}

impl Driver for StreamDriver {
    fn exchange(
        &self,
        request: Arc<ExternalRequest>,
        message: Message,
        host: &Arc<dyn Host>,
    ) -> BoxFuture<'static, Result<Message, Refusal>> {
        let argument = |name| request.arguments.get(name).and_then(Value::as_str).unwrap_or_default();
        let stream = self.0.retention.stream.clone();
        let conversation = Conversation { stream, key: argument(StreamAppend::KEY).into() };
        let event = Event { kind: argument(StreamAppend::EVENT).to_owned().into(), data: message.body };
        let id = message.properties.message_id.as_deref().unwrap_or_default();
        let (queued, host) = (self.0.enqueue(host.store(), &conversation, id, &event), Arc::clone(host));
        Box::pin(async move {
            queued?.await.map_err(|_| Refusal::unanswered(&*request, "its task has ended"))??;
            // A duplicate wakes the readers too, because its first attempt may have ended before it did.
            host.wake(&conversation.topic()).await;
            Ok(Message::default())
        })
    }
}

impl Writer {
    /// Adds the event of a request to the queue of its conversation. Returns the receiver of the outcome.
    fn enqueue(
        self: &Arc<Self>,
        store: Option<Arc<dyn Store>>,
        conversation: &Conversation,
        request: &str,
        event: &Event,
    ) -> Result<oneshot::Receiver<Result<(), Refusal>>, Refusal> {
        let permanent = |kind, reason| Refusal { class: Class::Permanent, kind, reason };
        let store = store.ok_or_else(|| permanent(Kind::Internal, "the bus has started without a store".to_owned()))?;
        let (size, most) = (event.data.len(), self.retention.event_bytes);
        if size > most {
            return Err(permanent(Kind::Limit, format!("the event has {size} bytes, but `event_bytes` is {most}")));
        }
        let (done, outcome) = oneshot::channel();
        let (marker, record) = (conversation.marker(request), event.encode());
        let pending = Pending { marker, record, is_paid: false, is_left_out: false, done };
        match self.waiting().entry(conversation.key.clone()) {
            Entry::Occupied(mut queue) => queue.get_mut().push_back(pending),
            Entry::Vacant(queue) => {
                queue.insert([pending].into());
                self.runtime.spawn(Arc::clone(self).drain(store, conversation.clone()));
            }
        }
        Ok(outcome)
    }

    /// Stores the waiting events of a conversation until none is left.
    async fn drain(self: Arc<Self>, store: Arc<dyn Store>, conversation: Conversation) {
        while let Some(mut batch) = self.next_batch(&conversation.key) {
            let outcome = self.insist(&*store, &conversation, &mut batch).await;
            for pending in batch {
                let outcome = if pending.is_left_out { Err(self.full_conversation()) } else { outcome.clone() };
                // A request that has timed out is retried, and finds its marker.
                let _timed_out = pending.done.send(outcome);
            }
        }
    }

    /// The failure is permanent, so that one conversation cannot pause a route for all others.
    fn full_conversation(&self) -> Refusal {
        let most = self.retention.conversation_bytes;
        let reason = format!("the conversation has no room for the event, because `conversation_bytes` is {most}");
        Refusal { class: Class::Permanent, kind: Kind::Limit, reason }
    }

    /// Takes the next events of a conversation. If there are none, the next event needs a new task.
    fn next_batch(&self, key: &Text) -> Option<Vec<Pending>> {
        let mut waiting = self.waiting();
        let queue = waiting.get_mut(key)?;
        if queue.is_empty() {
            waiting.remove(key);
            return None;
        }
        Some(queue.drain(..queue.len().min(TOGETHER)).collect())
    }

    /// Retries after conflicts and outages. Requests leave the batch when they time out, which ends the attempts.
    async fn insist(
        &self,
        store: &dyn Store,
        conversation: &Conversation,
        batch: &mut Vec<Pending>,
    ) -> Result<(), Refusal> {
        let (mut pause, longest) = PAUSES;
        loop {
            batch.retain(|pending| !pending.done.is_closed());
            if batch.is_empty() {
                return Ok(());
            }
            match self.append(store, conversation, batch).await {
                Ok(true) => return Ok(()),
                Ok(false) | Err(StoreError::Down(_)) => tokio::time::sleep(pause.mul_f64(fastrand::f64())).await,
                Err(StoreError::Full(remedy)) => {
                    self.metrics.refused.increment(batch.len() as u64);
                    let reason = format!("stream `{}` has no room: {remedy}", conversation.stream);
                    return Err(Refusal { class: Class::Transient, kind: Kind::Store, reason });
                }
            }
            pause = longest.min(pause * 2);
        }
    }

    /// Stores the events that have no marker, with their markers and the new head. Returns `false` after a conflict.
    async fn append(
        &self,
        store: &dyn Store,
        conversation: &Conversation,
        batch: &mut [Pending],
    ) -> Result<bool, StoreError> {
        let name = conversation.head();
        let markers = try_join_all(batch.iter().map(|pending| load(store, &pending.marker)));
        let (stored, markers) = try_join(load(store, &name), markers).await?;
        let head = stored.as_ref().and_then(|stored| Head::decode(&stored.value));
        let mut head = head.unwrap_or_else(|| Head { last: EventId::random(), bytes: BTreeMap::new() });
        let now = SystemTime::now();
        // Readers rely on events expiring in their order, and the head last, even if `keep` was shortened.
        let until = now.checked_add(self.retention.keep).max(stored.as_ref().and_then(|stored| stored.until));
        let expiry = end_of_period(millis(until.unwrap_or(now)), as_millis(self.retention.keep));
        head.bytes.retain(|expiry, _| *expiry > millis(now));
        let (mut changes, mut requests, mut duplicates) = (Vec::new(), HashSet::new(), 0);
        for (pending, marker) in batch.iter_mut().zip(markers) {
            pending.is_left_out = false;
            if marker.is_some() || requests.contains(&pending.marker) {
                duplicates += 1;
                continue;
            }
            let record = |name, expect, value| Change { name, expect, to: Some((value, until)) };
            let event = record(conversation.event(head.last.next()), Expect::Anything, pending.record.clone());
            let marker = record(pending.marker.clone(), Expect::Nothing, Bytes::new());
            // Any event can be the only one of its conversation, so each one pays for a head.
            let names = [&name, &event.name, &marker.name].map(|name| OVERHEAD + name.space.len() + name.key.len());
            let bytes = (names.iter().sum::<usize>() + pending.record.len()) as u64;
            if head.bytes.values().copied().fold(bytes, u64::saturating_add) > self.retention.conversation_bytes {
                pending.is_left_out = true;
                continue;
            }
            if !pending.is_paid {
                self.budget.take(store, bytes, now).await?;
                pending.is_paid = true;
            }
            head.last = head.last.next();
            *head.bytes.entry(expiry).or_default() += bytes;
            requests.insert(pending.marker.clone());
            changes.extend([event, marker]);
        }
        if !changes.is_empty() {
            let expect = stored.map_or(Expect::Nothing, |stored| Expect::Version(stored.version));
            changes.push(Change { name, expect, to: Some((head.encode(), until)) });
            if !store.commit(&changes, WhenFull::Refuse, now).await? {
                return Ok(false);
            }
        }
        self.metrics.stored.increment(requests.len() as u64);
        self.metrics.duplicate.increment(duplicates);
        Ok(true)
    }

    fn waiting(&self) -> MutexGuard<'_, HashMap<Text, VecDeque<Pending>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
