//! Delayed retries: after a transient failure, a message waits in a queue of the broker and is then redelivered.
//!
//! While it waits, it does not use up the prefetch, and it survives a restart. There is one wait queue for each delay
//! and source queue, because a broker expires messages only at the head of a queue: a long delay would block a short
//! one. Headers carry the retry history. They count only if this route wrote them.

use std::fmt;
use std::time::{Duration, SystemTime};

use bytes::Bytes;

use crate::endpoint::{BrokerAddress, Delivery};
use crate::message::{Failure, Field, Headers, Kind, Message, Text, header_names as names};
use crate::route::notation::{parse_rfc3339, rfc3339, shorten, spell};
use crate::route::recovery::dead_letter::PastFailure;

use super::completed_waits;
use super::dead_letter::Origin;
use super::remaining_parts::mark;

/// The longest reason of a past failure, in bytes.
const PAST_REASON: usize = 160;

/// The delay of a message that waits for room in the store. No event tells a wait queue that there is room again.
const ROOM_DELAY: Duration = Duration::from_secs(1);
/// The number of attempts with this short delay. A store that stays full must not keep the broker busy.
const ROOM_ATTEMPTS: u32 = 120;

/// The retries after a transient failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RetrySchedule {
    /// The number of immediate retries after each first attempt.
    pub immediate: u32,
    /// The delays in order. After the last one, the message becomes a dead letter.
    pub delayed: Vec<Duration>,
    /// The time between attempts while an endpoint is unavailable, without a limit for the number of attempts. `None`
    /// treats this as any other failure, because a caller waits for the reply.
    pub pause: Option<Duration>,
}

/// The earlier attempts of a message.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RetryState {
    /// The number of delays so far.
    pub waits: u32,
    /// The number of runs so far.
    pub attempts: u32,
    /// The time at which the message's own expiration ends.
    pub expires_at: Option<SystemTime>,
    /// The failure before each delay.
    pub past: Vec<PastFailure>,
    /// The replies that its calls have received, for [`Progress::resume`](super::progress::Progress::resume).
    pub answers: Option<Bytes>,
}

impl RetrySchedule {
    /// Returns the delay before the next attempt after this many delays, and their number after it; `None` if there is
    /// none. Skips delays that are shorter than the participant asks for. Waiting for an unavailable endpoint uses up no
    /// delay.
    pub fn next(&self, waits: u32, failure: &Failure) -> Option<(Duration, u32)> {
        if let Some(pause) = self.pause.filter(|_| failure.unavailable) {
            return Some((pause, waits));
        }
        let asked_for = failure.retry_after.unwrap_or_default();
        let mut left = (waits.saturating_add(1)..).zip(self.delayed.iter().skip(usize::try_from(waits).ok()?));
        let last = left.clone().last();
        left.find(|(_, delay)| **delay >= asked_for).or(last).map(|(waits, delay)| (*delay, waits))
    }

    /// Returns the total number of attempts.
    pub fn attempts(&self) -> u64 {
        (u64::from(self.immediate) + 1).saturating_mul(self.delayed.len() as u64 + 1)
    }
}

/// Shows the calculation: `(1 + 2) × (1 + 3) = 12 attempts over 5m35s`.
impl fmt::Display for RetrySchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (at_once, waits) = (self.immediate, self.delayed.len());
        if waits == 0 {
            return write!(f, "1 + {at_once} = {} immediate attempts", self.attempts());
        }
        let all = self.delayed.iter().sum();
        write!(f, "(1 + {at_once}) × (1 + {waits}) = {} attempts over {}", self.attempts(), spell(all))
    }
}

/// Returns the queue in which messages of a queue wait for this delay.
pub fn wait_queue(queue: &str, delay: Duration) -> Text {
    Text::from(format!("{queue}.retry.{}", delay.as_millis()))
}

/// Restores the original delivery from headers that this route wrote when the message had to wait or became a dead
/// letter. After a delay, the attempts continue. A dead letter that was put back starts over, without its `expiration`.
pub(crate) fn resume(mut delivery: Delivery, route: &str) -> (Delivery, RetryState) {
    let headers = &mut delivery.message.headers;
    let text = |headers: &Headers, name: &str| headers.get(name).and_then(Field::as_str).map(str::to_owned);
    let number = |headers: &Headers, name: &str| headers.get(name)?.as_str()?.parse::<u32>().ok();
    if text(headers, names::ROUTE).as_deref() != Some(route) {
        return (delivery, RetryState::default());
    }
    if let Some(exchange) = text(headers, names::EXCHANGE) {
        delivery.address.exchange = exchange.into();
    }
    if let Some(key) = text(headers, names::ROUTING_KEY) {
        delivery.address.routing_key = key.into();
    }
    delivery.message.properties.user_id = text(headers, names::USER_ID).map(Text::from);
    let mut tried = RetryState::default();
    if let Some(waits) = number(headers, names::WAITS) {
        let past = text(headers, names::PAST).and_then(|json| serde_json::from_str(&json).ok()).unwrap_or_default();
        let expires_at = text(headers, names::EXPIRES_AT).and_then(|text| parse_rfc3339(&text));
        tried = RetryState {
            waits,
            attempts: number(headers, names::ATTEMPTS).unwrap_or(waits),
            expires_at,
            past,
            answers: None,
        };
        delivery.message.properties.expiration = text(headers, names::EXPIRATION).map(Text::from);
    }
    names::restore_copies(headers);
    names::strip_traces(headers);
    (delivery, tried)
}

/// Returns the wait queue of a message after a transient failure, and the message with its retry history; `None` if
/// there are no retries left, or if it would expire in the meantime.
pub fn postpone(
    original: &Message,
    failure: &Failure,
    tried: &RetryState,
    origin: &Origin<'_>,
    schedule: &RetrySchedule,
) -> Option<(BrokerAddress, Message)> {
    let (delay, tried) = next(original, failure, tried, origin.attempts, origin.time, schedule)?;
    let mut message = waiting(original, &tried, origin);
    if let Some(left) = &failure.left {
        mark(&mut message.headers, left);
    }
    if failure.kind == Kind::Store && failure.unavailable && schedule.pause.is_some() && tried.attempts <= ROOM_ATTEMPTS
    {
        // The broker uses the shorter one of this expiration and the TTL of the wait queue.
        message.properties.expiration = Some(Text::from(ROOM_DELAY.as_millis().to_string()));
    }
    Some((to_wait(origin.queue, delay), message))
}

/// Returns the wait queue for a delay step of the route, and the message with its retry history.
pub fn delayed(
    original: &Message,
    step: &Text,
    delay: Duration,
    tried: &RetryState,
    origin: &Origin<'_>,
) -> (BrokerAddress, Message) {
    (to_wait(origin.queue, delay), again(original, step, tried, origin))
}

/// Returns a message that starts over when it is redelivered, and then skips this delay.
pub fn again(original: &Message, step: &Text, tried: &RetryState, origin: &Origin<'_>) -> Message {
    let tried = RetryState { attempts: origin.attempts, ..tried.clone() };
    let mut message = waiting(original, &tried, origin);
    completed_waits::mark(&mut message.headers, origin.route, step);
    message
}

fn to_wait(queue: &str, delay: Duration) -> BrokerAddress {
    BrokerAddress { exchange: Text::new(), routing_key: wait_queue(queue, delay) }
}

/// Returns the message in the form in which it waits.
fn waiting(original: &Message, tried: &RetryState, origin: &Origin<'_>) -> Message {
    let mut message = original.clone();
    names::strip_traces(&mut message.headers);
    names::set_copies_aside(&mut message.headers);
    origin.progress.note_id(&mut message);
    origin.progress.load(&mut message);
    message.properties.delivery_mode = Some(2);
    let mut put = |name: &'static str, field: Field| message.headers.insert(Text::borrowed(name), field);
    put(names::ROUTE, Field::text(origin.route));
    put(names::WAITS, Field::digits(tried.waits));
    put(names::ATTEMPTS, Field::digits(tried.attempts));
    put(names::EXCHANGE, Field::text(origin.exchange));
    put(names::ROUTING_KEY, Field::text(origin.routing_key));
    if !tried.past.is_empty()
        && let Ok(json) = serde_json::to_string(&tried.past)
    {
        put(names::PAST, Field::text(json));
    }
    if let Some(end) = tried.expires_at {
        put(names::EXPIRES_AT, Field::text(rfc3339(end)));
    }
    if let Some(expiration) = message.properties.expiration.take() {
        put(names::EXPIRATION, Field::text(expiration.as_str()));
    }
    if let Some(user_id) = message.properties.user_id.take() {
        put(names::USER_ID, Field::text(user_id.as_str()));
    }
    message
}

/// Returns the delay of a message after a transient failure, and its new retry state; `None` if there are no retries
/// left, or if it would expire in the meantime.
pub fn next(
    original: &Message,
    failure: &Failure,
    tried: &RetryState,
    attempts: u32,
    now: SystemTime,
    schedule: &RetrySchedule,
) -> Option<(Duration, RetryState)> {
    let (delay, waits) = schedule.next(tried.waits, failure)?;
    let lifetime = || original.properties.expiration.as_ref()?.parse().ok().map(Duration::from_millis);
    let expires_at = tried.expires_at.or_else(|| now.checked_add(lifetime()?));
    if expires_at.is_some_and(|end| now.checked_add(delay).is_none_or(|due| due >= end)) {
        return None;
    }
    let past = if waits == tried.waits { tried.past.clone() } else { tried.with(failure, now) };
    Some((delay, RetryState { waits, attempts, expires_at, past, answers: None }))
}

impl RetryState {
    /// Returns the past failures with this one added.
    fn with(&self, failure: &Failure, at: SystemTime) -> Vec<PastFailure> {
        let reason = shorten(&failure.reason, PAST_REASON);
        let now = PastFailure { at: rfc3339(at), kind: failure.kind.name().to_owned(), reason };
        self.past.iter().cloned().chain([now]).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;
    use std::time::UNIX_EPOCH;

    use super::*;
    use crate::endpoint::Tag;
    use crate::message::{Class, Stage};
    use crate::route::recovery::progress::Progress;

    const DELAYED: [Duration; 3] = [Duration::from_secs(5), Duration::from_secs(30), Duration::from_secs(300)];

    fn schedule() -> RetrySchedule {
        RetrySchedule { immediate: 2, delayed: DELAYED.into(), ..RetrySchedule::default() }
    }

    fn delivery() -> Delivery {
        let mut message = Message { body: "body".into(), ..Message::default() };
        message.properties.delivery_mode = Some(2);
        message.headers.insert("shop".into(), Field::U8(7));
        message.headers.insert("CC".into(), Field::Array(vec![Field::text("audit")]));
        message.properties.user_id = Some("shop".into());
        let address = BrokerAddress { exchange: "orders".into(), routing_key: "new".into() };
        Delivery { tag: Tag(1), redelivered: false, address, message }
    }

    fn origin(attempts: u32, seconds: u64) -> Origin<'static> {
        let time = UNIX_EPOCH + Duration::from_secs(seconds);
        static PROGRESS: LazyLock<Progress> = LazyLock::new(Progress::default);
        let progress = &PROGRESS;
        Origin { route: "a", queue: "in", exchange: "orders", routing_key: "new", attempts, time, progress }
    }

    fn failure() -> Failure {
        Failure::new(Class::Transient, Stage::Process, Kind::Timeout, "no answer ".repeat(40))
    }

    #[test]
    fn the_arithmetic_is_told() {
        assert_eq!(schedule().to_string(), "(1 + 2) × (1 + 3) = 12 attempts over 5m35s");
        assert_eq!(RetrySchedule::default().to_string(), "1 + 0 = 1 immediate attempts");
        assert_eq!(spell(Duration::from_millis(3_661_001)), "1h1m1s1ms");
    }

    #[test]
    fn climbs_every_rung_and_comes_back_as_it_was() {
        let first = delivery();
        let (mut now, mut tried) = resume(first.clone(), "a");
        assert_eq!(tried, RetryState::default());
        for (waits, rung) in (1_u32..).zip(DELAYED) {
            let (address, waiting) =
                postpone(&now.message, &failure(), &tried, &origin(waits * 3, 60), &schedule()).expect("waits");
            assert_eq!(address.routing_key, format!("in.retry.{}", rung.as_millis()));
            assert_eq!(waiting.properties.user_id, None, "the broker would refuse it");
            let back = BrokerAddress { exchange: "".into(), routing_key: "in".into() };
            (now, tried) = resume(Delivery { message: waiting, address: back, ..first.clone() }, "a");
            assert_eq!((tried.waits, tried.attempts, tried.past.len()), (waits, waits * 3, waits as usize));
            assert_eq!(
                (&now.message.headers, &now.message.properties),
                (&first.message.headers, &first.message.properties)
            );
            assert_eq!(now.address, first.address);
        }
        assert!(tried.past.iter().all(|past| past.kind == "timeout" && past.reason.len() <= PAST_REASON));
        assert_eq!(postpone(&now.message, &failure(), &tried, &origin(12, 60), &schedule()), None);
    }

    #[test]
    fn a_participant_that_asks_for_a_longer_delay_gets_it() {
        let next = |waits, seconds| {
            let failure = Failure { retry_after: Some(Duration::from_secs(seconds)), ..failure() };
            schedule().next(waits, &failure).map(|(delay, waits)| (delay.as_secs(), waits))
        };
        assert_eq!([next(0, 5), next(0, 6), next(1, 6)], [Some((5, 1)), Some((30, 2)), Some((30, 2))]);
        assert_eq!([next(0, 9_000), next(2, 1), next(3, 1)], [Some((300, 3)), Some((300, 3)), None]);
    }

    #[test]
    fn counts_only_what_this_route_wrote() {
        let (_, waiting) =
            postpone(&delivery().message, &failure(), &RetryState::default(), &origin(3, 0), &schedule())
                .expect("waits");
        let (_, tried) = resume(Delivery { message: waiting, ..delivery() }, "another");
        assert_eq!(tried, RetryState::default());
    }

    #[test]
    fn a_message_that_would_expire_does_not_wait() {
        let mut delivery = delivery();
        delivery.message.properties.expiration = Some("20000".into());
        let (_, waiting) =
            postpone(&delivery.message, &failure(), &RetryState::default(), &origin(3, 100), &schedule())
                .expect("5s fit");
        assert_eq!(waiting.properties.expiration, None, "it would leave the wait queue too early");
        let (again, tried) = resume(Delivery { message: waiting, ..delivery }, "a");
        assert_eq!(again.message.properties.expiration.as_deref(), Some("20000"));
        assert_eq!(tried.expires_at, Some(UNIX_EPOCH + Duration::from_secs(120)));
        assert_eq!(postpone(&again.message, &failure(), &tried, &origin(6, 106), &schedule()), None, "30s do not fit");
    }
}
