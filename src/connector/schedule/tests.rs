//! The pump of a schedule, on a simulated clock.

use std::future::ready;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use tokio::time::Instant;

use crate::endpoint::external::PutError;
use crate::route::kind::schedule::Timetable;

use super::*;

const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;

/// A queue and a store in memory. Times are seconds since 1970.
#[derive(Default)]
struct Queue {
    ticks: Mutex<Vec<i64>>,
    skipped: Mutex<Vec<String>>,
    position: Mutex<Option<String>>,
    legacy: Mutex<Option<String>>,
    is_busy: AtomicBool,
    refuses: AtomicBool,
}

impl Queue {
    fn take_minutes(&self) -> Vec<i64> {
        self.ticks.lock().unwrap().drain(..).map(|second| second / MINUTE).collect()
    }
}

impl RouteQueue for Queue {
    fn put(&self, message: Message) -> BoxFuture<'_, Result<(), PutError>> {
        if self.refuses.load(Ordering::SeqCst) {
            return Box::pin(ready(Err(PutError::Unavailable("lost".to_owned()))));
        }
        let time = message.properties.message_id.as_deref().and_then(|id| id.strip_prefix("r@")).unwrap();
        self.ticks.lock().unwrap().push(time.parse::<Timestamp>().unwrap().as_second());
        Box::pin(ready(Ok(())))
    }

    fn is_busy(&self) -> BoxFuture<'_, Result<bool, EndpointError>> {
        Box::pin(ready(Ok(self.is_busy.load(Ordering::SeqCst))))
    }

    fn position(&self) -> BoxFuture<'_, Result<Option<String>, EndpointError>> {
        Box::pin(ready(Ok(self.position.lock().unwrap().clone())))
    }

    fn save_position(&self, position: String) -> BoxFuture<'_, Result<(), EndpointError>> {
        *self.position.lock().unwrap() = Some(position);
        Box::pin(ready(Ok(())))
    }

    fn inherited(&self) -> Option<String> {
        self.legacy.lock().unwrap().clone()
    }

    fn bequeath(&self, position: String) {
        *self.legacy.lock().unwrap() = Some(position);
    }

    fn report(&self, event: SourceEvent<'_>) {
        if let SourceEvent::Skipped { item, .. } = event {
            self.skipped.lock().unwrap().push(item.to_owned());
        }
    }

    fn stopping(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }
}

/// Returns a pump that ticks every ten minutes, and the offset of its clock.
fn ticker(start: i64, missed: Missed, overlap: Overlap) -> (Ticker, Arc<AtomicI64>) {
    let (began, offset) = (Instant::now(), Arc::new(AtomicI64::new(start)));
    let shared = Arc::clone(&offset);
    let now = Box::new(move || Timestamp::from_second(shared.load(Ordering::SeqCst)).unwrap() + began.elapsed());
    let schedule = Schedule { timetable: Timetable::Every(Duration::from_secs(600)), missed, overlap };
    (Ticker { route: "r".to_owned(), schedule, now, last: Mutex::default() }, offset)
}

async fn pass(pump: &mut BoxFuture<'_, Result<(), EndpointError>>, minutes: u64) {
    assert!(tokio::time::timeout(Duration::from_secs(minutes * 60), pump).await.is_err(), "the pump has ended");
}

#[tokio::test(start_paused = true)]
async fn route_chooses_the_fate_of_ticks_during_a_downtime() {
    for (missed, expected) in [(Missed::Skip, &[50][..]), (Missed::Latest, &[40, 50]), (Missed::All, &[20, 30, 40, 50])]
    {
        let queue = Queue::default();
        pass(&mut ticker(5 * MINUTE, missed, Overlap::Wait).0.run(&queue), 10).await;
        assert_eq!(queue.take_minutes(), [10]);
        pass(&mut ticker(45 * MINUTE, missed, Overlap::Wait).0.run(&queue), 10).await;
        assert_eq!(queue.take_minutes(), expected, "{missed:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn successor_publishes_the_tick_of_the_takeover_once() {
    let queue = Queue::default();
    for start in [8 * MINUTE + 59, 10 * MINUTE + 1, 10 * MINUTE + 2] {
        pass(&mut ticker(start, Missed::Skip, Overlap::Wait).0.run(&queue), 1).await;
    }
    assert_eq!(queue.take_minutes(), [10]);
}

#[tokio::test(start_paused = true)]
async fn changed_timetable_has_missed_nothing() {
    let queue = Queue { position: Mutex::new(Some("1970-01-01T00:00:00Z every 24h".to_owned())), ..Queue::default() };
    pass(&mut ticker(45 * MINUTE, Missed::All, Overlap::Wait).0.run(&queue), 10).await;
    assert_eq!(queue.take_minutes(), [50]);
}

#[tokio::test(start_paused = true)]
async fn unconfirmed_tick_is_published_again() {
    let (queue, (pump, _)) = (Queue::default(), ticker(5 * MINUTE, Missed::Latest, Overlap::Wait));
    queue.refuses.store(true, Ordering::SeqCst);
    assert!(pump.run(&queue).await.is_err());
    queue.refuses.store(false, Ordering::SeqCst);
    pass(&mut pump.run(&queue), 1).await;
    assert_eq!(queue.take_minutes(), [10]);
}

#[tokio::test(start_paused = true)]
async fn long_downtime_publishes_a_bounded_number_of_ticks() {
    let queue = Queue { position: Mutex::new(Some("1970-01-01T00:00:00Z every 10m".to_owned())), ..Queue::default() };
    pass(&mut ticker(10_000 * HOUR, Missed::All, Overlap::Skip).0.run(&queue), 1).await;
    let minutes = queue.take_minutes();
    assert_eq!((minutes.len(), minutes.last()), (MOST_MISSED, Some(&600_000)));
    assert_eq!(*queue.skipped.lock().unwrap(), ["1970-01-01T00:10:00Z"]);
}

#[tokio::test(start_paused = true)]
async fn busy_route_skips_a_tick_only_on_request() {
    for (overlap, expected) in [(Overlap::Skip, &[20][..]), (Overlap::Wait, &[10, 20]), (Overlap::Allow, &[10, 20])] {
        let (queue, (pump, _)) =
            (Queue { is_busy: true.into(), ..Queue::default() }, ticker(5 * MINUTE, Missed::Skip, overlap));
        let mut running = pump.run(&queue);
        pass(&mut running, 10).await;
        queue.is_busy.store(false, Ordering::SeqCst);
        pass(&mut running, 10).await;
        assert_eq!(queue.take_minutes(), expected, "{overlap:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn clock_jumps_repeat_no_tick_and_never_stall() {
    let (queue, (pump, offset)) = (Queue::default(), ticker(100 * HOUR + 5 * MINUTE, Missed::Skip, Overlap::Wait));
    let mut running = pump.run(&queue);
    pass(&mut running, 10).await;
    offset.fetch_sub(20 * MINUTE, Ordering::SeqCst);
    pass(&mut running, 30).await;
    assert_eq!(queue.take_minutes(), [6010, 6020]);
    offset.fetch_add(1000 * HOUR, Ordering::SeqCst);
    pass(&mut running, 10).await;
    offset.fetch_sub(1000 * HOUR, Ordering::SeqCst);
    pass(&mut running, 10).await;
    assert_eq!(queue.take_minutes(), [66_030, 6040]);
}
