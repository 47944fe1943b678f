//! Writers and readers on a store in a file.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use futures_util::future::try_join_all;
use metrics::Gauge;

use crate::adapter::store::FileStore;
use crate::endpoint::external::{Driver, Host};
use crate::endpoint::store::{Change, Expect, Name, Store, StoreError, WhenFull};
use crate::endpoint::{BoxFuture, ExternalOperation, ExternalRequest, Refusal, System};
use crate::message::{Class, Kind, Message, Text, Value};

use super::budget::Budget;
use super::records::{EventId, Head, load};
use super::*;

const HOUR: Duration = Duration::from_secs(3600);

struct Bus {
    store: Arc<dyn Store>,
    woken: Mutex<Vec<String>>,
    _folder: tempfile::TempDir,
}

impl Host for Bus {
    fn store(&self) -> Option<Arc<dyn Store>> {
        Some(Arc::clone(&self.store))
    }

    fn wake<'a>(&'a self, topic: &'a str) -> BoxFuture<'a, ()> {
        self.woken.lock().unwrap().push(topic.to_owned());
        Box::pin(ready(()))
    }
}

fn retention(bytes: u64) -> Retention {
    Retention { stream: "chat".into(), keep: HOUR, bytes, conversation_bytes: 1 << 20, event_bytes: 100 }
}

fn driver() -> StreamDriver {
    StreamDriver::new(retention(1 << 20))
}

fn conversation(key: &str) -> Conversation {
    Conversation { stream: "chat".into(), key: key.into() }
}

impl Bus {
    fn new() -> Arc<Self> {
        let folder = tempfile::tempdir().unwrap();
        let store = Arc::new(FileStore::open(&folder.path().join("store"), 10, 1 << 30).unwrap());
        Arc::new(Self { store, woken: Mutex::default(), _folder: folder })
    }

    /// Sends an event whose data is also the id of its request.
    fn send(
        self: &Arc<Self>,
        driver: &StreamDriver,
        key: &str,
        data: impl ToString,
    ) -> BoxFuture<'static, Result<Message, Refusal>> {
        let operation = ExternalOperation { system: System { kind: "stream", name: "chat".into() }, name: Text::new() };
        let arguments =
            [("key", key), ("event", "message")].map(|(name, value)| (Text::from(name), Value::from(value)));
        let request = ExternalRequest { operation, arguments: arguments.into_iter().collect(), is_repeatable: true };
        let mut message = Message { body: data.to_string().into(), ..Message::default() };
        message.properties.message_id = Some(data.to_string().into());
        driver.exchange(Arc::new(request), message, &(Arc::clone(self) as _))
    }

    fn reader(&self, key: &str, last: Option<&str>) -> Reader {
        Reader::new(Arc::clone(&self.store), conversation(key), last.map(str::as_bytes))
    }

    async fn id(&self, key: &str, number: u64) -> EventId {
        let head = load(&*self.store, &conversation(key).head()).await.unwrap().unwrap();
        EventId { number, ..Head::decode(&head.value).unwrap().last }
    }

    async fn expire(&self, name: Name) {
        let removal = [Change { name, expect: Expect::Anything, to: None }];
        assert!(self.store.commit(&removal, WhenFull::Pass, SystemTime::now()).await.unwrap());
    }
}

/// Reads until the reader is up to date. Returns the data of each event, or `gap`.
async fn read(reader: &mut Reader) -> Vec<String> {
    let mut items = Vec::new();
    while let Some(item) = reader.next().await.unwrap() {
        items.push(match item {
            Item::Event(_, event) => String::from_utf8(event.data.to_vec()).unwrap(),
            Item::Gap(_) => "gap".to_owned(),
        });
    }
    items
}

#[tokio::test]
async fn events_keep_the_order_of_their_requests() {
    let (bus, driver) = (Bus::new(), driver());
    let sends: Vec<_> = (0..200).map(|number| bus.send(&driver, "a", number)).collect();
    try_join_all(sends.into_iter().rev()).await.unwrap();
    assert_eq!(read(&mut bus.reader("a", None)).await, (0..200).map(|n| n.to_string()).collect::<Vec<_>>());
    assert!(read(&mut bus.reader("b", None)).await.is_empty());
}

#[tokio::test]
async fn repeated_request_adds_no_event_but_wakes_the_readers() {
    let (bus, driver) = (Bus::new(), driver());
    try_join_all([bus.send(&driver, "a", 1), bus.send(&driver, "a", 1), bus.send(&driver, "b", 1)]).await.unwrap();
    bus.send(&self::driver(), "a", 1).await.unwrap();
    assert_eq!(read(&mut bus.reader("a", None)).await, ["1"]);
    assert_eq!(read(&mut bus.reader("b", None)).await, ["1"]);
    assert_eq!(bus.woken.lock().unwrap().iter().filter(|topic| *topic == "chat/a").count(), 3);
}

#[tokio::test]
async fn competing_instances_store_each_event_once() {
    let (bus, drivers) = (Bus::new(), [driver(), driver(), driver()]);
    let sends = (0..300).flat_map(|number| [number, number + 1].map(|at| bus.send(&drivers[at % 3], "a", number)));
    try_join_all(sends).await.unwrap();
    let mut numbers: Vec<usize> = read(&mut bus.reader("a", None)).await.iter().map(|n| n.parse().unwrap()).collect();
    numbers.sort_unstable();
    assert_eq!(numbers, (0..300).collect::<Vec<_>>());
}

#[tokio::test]
async fn cursor_before_an_expired_event_gets_one_gap() {
    let (bus, driver) = (Bus::new(), driver());
    try_join_all((1..=9).map(|number| bus.send(&driver, "a", number))).await.unwrap();
    for expired in 0..=9 {
        bus.expire(conversation("a").event(bus.id("a", expired).await)).await;
        let after = |number: u64| (number.max(expired) + 1..=9).map(|number| number.to_string());
        assert_eq!(read(&mut bus.reader("a", None)).await, after(0).collect::<Vec<_>>());
        for cursor in 0..=9 {
            let expected: Vec<_> =
                (cursor < expired).then(|| "gap".to_owned()).into_iter().chain(after(cursor)).collect();
            let last = bus.id("a", cursor).await.to_string();
            assert_eq!(read(&mut bus.reader("a", Some(&last))).await, expected, "{cursor} of {expired}");
        }
    }
}

#[tokio::test]
async fn unknown_cursor_gets_a_gap_and_all_events() {
    let (bus, driver) = (Bus::new(), driver());
    bus.send(&driver, "a", 1).await.unwrap();
    let ahead = bus.id("a", u64::MAX).await.to_string();
    for last in ["rubbish", "0-1", &ahead] {
        assert_eq!(read(&mut bus.reader("a", Some(last))).await, ["gap", "1"], "{last}");
        assert_eq!(read(&mut bus.reader("b", Some(last))).await, ["gap"], "{last}");
    }
}

#[tokio::test]
async fn reader_follows_a_conversation_that_begins_again() {
    let (bus, driver) = (Bus::new(), driver());
    let mut reader = bus.reader("a", None);
    bus.send(&driver, "a", 1).await.unwrap();
    assert_eq!(read(&mut reader).await, ["1"]);
    bus.expire(conversation("a").head()).await;
    bus.send(&driver, "a", 2).await.unwrap();
    assert_eq!(read(&mut reader).await, ["gap", "2"]);
}

#[tokio::test]
async fn large_event_fails_permanently_and_full_stream_transiently() {
    let (bus, driver) = (Bus::new(), StreamDriver::new(retention(500)));
    let refusal = bus.send(&driver, "a", "1".repeat(101)).await.unwrap_err();
    assert_eq!((refusal.class, refusal.kind), (Class::Permanent, Kind::Limit));
    bus.send(&driver, "a", 1).await.unwrap();
    let refusal = bus.send(&driver, "b", 2).await.unwrap_err();
    assert_eq!((refusal.class, refusal.kind), (Class::Transient, Kind::Store));
    bus.send(&driver, "a", 1).await.expect("a duplicate needs no room");
}

#[tokio::test]
async fn instances_share_a_budget_that_returns_with_time() {
    let (bus, now) = (Bus::new(), SystemTime::now());
    let budgets = [(); 2].map(|()| Budget::new(&retention(10_240), Gauge::noop()));
    for turn in 0..40 {
        budgets[turn % 2].take(&*bus.store, 256, now).await.unwrap();
    }
    for time in [now, now + HOUR] {
        assert!(matches!(budgets[0].take(&*bus.store, 1, time).await, Err(StoreError::Full(_))));
    }
    budgets[1].take(&*bus.store, 10_240, now + HOUR + HOUR / 16).await.unwrap();
}

#[tokio::test]
async fn full_conversation_fails_permanently_and_alone() {
    let limited = || StreamDriver::new(Retention { conversation_bytes: 800, ..retention(1 << 20) });
    let (bus, driver) = (Bus::new(), limited());
    let [first, second, third] = [1, 2, 3].map(|number| bus.send(&driver, "a", number));
    try_join_all([first, second]).await.unwrap();
    for refused in [third, bus.send(&limited(), "a", 4)] {
        let refusal = refused.await.unwrap_err();
        assert_eq!((refusal.class, refusal.kind), (Class::Permanent, Kind::Limit));
    }
    bus.send(&driver, "a", 2).await.expect("a duplicate needs no room");
    bus.send(&driver, "b", 3).await.expect("another conversation has room");
    assert_eq!(read(&mut bus.reader("a", None)).await, ["1", "2"]);
}

#[tokio::test]
async fn expired_events_leave_their_room_to_the_conversation() {
    let bus = Bus::new();
    let head = Head { last: EventId::random(), bytes: [(1, 1 << 20)].into() };
    let full = [Change { name: conversation("a").head(), expect: Expect::Nothing, to: Some((head.encode(), None)) }];
    assert!(bus.store.commit(&full, WhenFull::Pass, SystemTime::now()).await.unwrap());
    bus.send(&driver(), "a", 1).await.unwrap();
    assert_eq!(read(&mut bus.reader("a", None)).await, ["1"]);
}

#[tokio::test]
async fn shorter_keep_lets_no_event_expire_before_an_earlier_one() {
    let (bus, brief) = (Bus::new(), Retention { keep: HOUR / 60, ..retention(1 << 20) });
    bus.send(&driver(), "a", 1).await.unwrap();
    bus.send(&StreamDriver::new(brief.clone()), "a", 2).await.unwrap();
    let (second, later) = (conversation("a").event(bus.id("a", 2).await), SystemTime::now() + HOUR / 2);
    assert!(bus.store.load(&second, later).await.unwrap().is_some());
    // Both instances have reserved a portion of 1 KiB, which lasts as long as their events.
    let taken = Budget::new(&brief, Gauge::noop()).take(&*bus.store, (1 << 20) - 1024, later).await;
    assert!(matches!(taken, Err(StoreError::Full(_))));
}
