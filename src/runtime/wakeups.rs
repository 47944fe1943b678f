//! Wake-ups between instances: a topic has changed, and its subscribers must read the store again.
//!
//! Each instance binds an exclusive queue to one fanout exchange. A wake-up has no data, so it may be repeated or merged
//! with others. Wake-ups are lost while an instance has no connection. It makes up for them after it connects, by waking
//! all subscribers everywhere.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};

use crate::endpoint::topology::{Binding, Exchange, Topology};
use crate::endpoint::{BrokerAddress, EndpointError, SendError, Sink};
use crate::message::{Message, Text};
use crate::telemetry::stream as telemetry;

use super::backoff::Backoff;
use super::ports::new_id;
use super::supervisor::Shared;

/// The name of the fanout exchange.
const EXCHANGE: &str = "trunkline.wakeups";
/// The topic that wakes all subscribers.
const ALL: &str = "";
/// The longest wait for the confirm of a wake-up.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// The subscribers of this instance, and the way to the other instances.
#[derive(Default)]
pub(super) struct Wakeups {
    topics: Mutex<HashMap<Text, watch::Sender<()>>>,
    publisher: Mutex<Option<Publisher>>,
    /// Notified by each use. A bus without any use declares nothing at the broker.
    used: Notify,
}

/// The publisher of one session.
#[derive(Clone)]
struct Publisher {
    sink: Arc<dyn Sink>,
    /// The `app_id` by which the session recognizes its own wake-ups.
    id: Text,
}

/// A subscription to a topic. It ends when it is dropped.
pub(crate) struct Subscription {
    wakeups: Arc<Wakeups>,
    topic: Text,
    woken: watch::Receiver<()>,
}

impl Wakeups {
    pub(super) fn subscribe(self: &Arc<Self>, topic: &str) -> Subscription {
        self.used.notify_one();
        let topic = Text::from(topic);
        let woken = self.topics().entry(topic.clone()).or_default().subscribe();
        Subscription { wakeups: Arc::clone(self), topic, woken }
    }

    /// Wakes the subscribers of a topic here, and on the other instances if the broker is available.
    pub(super) async fn wake(&self, topic: &str) {
        self.used.notify_one();
        self.wake_here(topic);
        let publisher = self.publisher().clone();
        if let Some(publisher) = publisher {
            // The next connection makes up for the loss, or else the next poll of the subscriber.
            let _lost = publisher.send(topic).await;
        }
    }

    fn wake_here(&self, topic: &str) {
        let topics = self.topics();
        match topic {
            ALL => topics.values().for_each(|subscribers| subscribers.send_replace(())),
            topic => topics.get(topic).into_iter().for_each(|subscribers| subscribers.send_replace(())),
        }
    }

    /// Exchanges wake-ups with the other instances until the session fails.
    async fn relay(&self, shared: &Shared, backoff: &mut Backoff) -> Result<Infallible, EndpointError> {
        let session = shared.broker().adapter.open().await?;
        let mut queue = session.replies().await?;
        session.declare(&topology(queue.address())).await?;
        let publisher = Publisher { sink: session.sink().await?, id: new_id() };
        *self.publisher() = Some(publisher.clone());
        self.wake_here(ALL);
        publisher.send(ALL).await.map_err(|error| EndpointError::Unavailable(error.to_string()))?;
        backoff.reset();
        loop {
            let wakeup = queue.receive().await?;
            if wakeup.properties.app_id.as_ref() != Some(&publisher.id) {
                self.wake_here(&String::from_utf8_lossy(&wakeup.body));
            }
        }
    }

    fn topics(&self) -> MutexGuard<'_, HashMap<Text, watch::Sender<()>>> {
        self.topics.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn publisher(&self) -> MutexGuard<'_, Option<Publisher>> {
        self.publisher.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Publisher {
    async fn send(&self, topic: &str) -> Result<(), SendError> {
        let mut wakeup = Message { body: topic.to_owned().into(), ..Message::default() };
        wakeup.properties.app_id = Some(self.id.clone());
        let to = BrokerAddress { exchange: Text::borrowed(EXCHANGE), routing_key: Text::new() };
        timeout(CONFIRM_TIMEOUT, self.sink.send(&to, wakeup)).await.unwrap_or(Err(SendError::Overdue(CONFIRM_TIMEOUT)))
    }
}

impl Subscription {
    /// Waits for a wake-up. Resolves at once if one has arrived since the last call, or since the subscription began.
    pub(crate) async fn woken(&mut self) {
        // The sender lives as long as any subscription of its topic.
        let _closed = self.woken.changed().await;
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        let mut topics = self.wakeups.topics();
        // The receiver ends under the lock, so that the last one of several always sees that it is the last.
        drop(std::mem::replace(&mut self.woken, watch::channel(()).1));
        if topics.get(&self.topic).is_some_and(watch::Sender::is_closed) {
            topics.remove(&self.topic);
        }
    }
}

fn topology(queue: &str) -> Topology {
    let name = Text::borrowed(EXCHANGE);
    let binding = Binding {
        queue: queue.into(),
        exchange: name.clone(),
        routing_key: Text::new(),
        arguments: Default::default(),
    };
    let exchange = Exchange { name, kind: Text::borrowed("fanout"), declare: true };
    Topology { exchanges: vec![exchange], queues: Vec::new(), bindings: vec![binding] }
}

/// Keeps the wake-ups connected from their first use until the bus stops. The publisher stays for the routes that drain.
pub(super) async fn run(shared: Arc<Shared>) {
    let connected = async {
        let (wakeups, mut backoff) = (&shared.wakeups, Backoff::default());
        wakeups.used.notified().await;
        loop {
            let Err(error) = wakeups.relay(&shared, &mut backoff).await;
            *wakeups.publisher() = None;
            let delay = backoff.next();
            telemetry::wakeups_down(&error.to_string(), delay);
            sleep(delay).await;
        }
    };
    let _stopped: Option<Infallible> = shared.stop.run_until_cancelled(connected).await;
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[tokio::test]
    async fn wakeup_reaches_only_its_topic_and_is_merged() {
        let wakeups = Arc::<Wakeups>::default();
        let [mut first, mut second, mut other] = ["a", "a", "b"].map(|topic| wakeups.subscribe(topic));
        wakeups.wake("a").await;
        wakeups.wake("a").await;
        let is_woken = |subscription: &mut Subscription| subscription.woken().now_or_never().is_some();
        assert_eq!([&mut first, &mut second, &mut other].map(is_woken), [true, true, false]);
        assert!(!is_woken(&mut first));

        drop(first);
        wakeups.wake_here(ALL);
        assert_eq!([&mut second, &mut other].map(is_woken), [true, true]);
        drop((second, other));
        assert!(wakeups.topics().is_empty());
    }
}
