//! Ports for tests: they record sent messages, return scripted replies, and keep keys and records in memory. The clock
//! stands still.
//!
//! Whole routes run on them in microseconds, without a broker.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::future::ready;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use bytes::Bytes;

use crate::endpoint::store::{Change, Claim, Expect, Key, Name, Record, WhenFull};
use crate::endpoint::{Address, BoxFuture, BrokerAddress, HttpRequest};
use crate::message::{Failure, Kind, Message, Properties, Stage, Text};

use super::Identity;
use super::signer::Signer;
use super::{Ports, not_answered, store_full};

/// The key can be public, because no message leaves a fake.
static SIGNER: LazyLock<Signer> = LazyLock::new(|| Signer::new(["fake".to_owned()]));

/// The recorded calls and the script.
#[derive(Debug, Default)]
pub struct Fake {
    state: Mutex<State>,
    world: Option<Arc<dyn World>>,
}

/// The participants that respond when nothing is scripted.
pub trait World: fmt::Debug + Send + Sync {
    /// Accepts or refuses a message.
    fn takes(&self, to: &BrokerAddress, message: &Message) -> Result<(), Failure>;

    /// Replies to a request, or fails. The clock advances by the whole timeout if the request times out.
    fn answers(&self, to: &Address, request: &Message, timeout: Duration) -> Result<Message, Failure>;
}

#[derive(Debug, Default)]
struct State {
    since_epoch: Duration,
    ids: u64,
    sent: Vec<(BrokerAddress, Message)>,
    called: Vec<(Address, Message)>,
    logged: Vec<String>,
    lost_replies: Vec<String>,
    answers: VecDeque<Result<Message, Failure>>,
    confirms: VecDeque<Result<(), Failure>>,
    /// The time of the next message for each rate-limited step.
    passes: BTreeMap<String, Duration>,
    /// The expiration of each key since the epoch; `None` while the key is claimed.
    keys: BTreeMap<Key, Option<Duration>>,
    records: BTreeMap<Name, Record>,
    versions: u64,
    /// Whether the store is full.
    is_full: bool,
    /// The routing keys that refuse all messages.
    refused: BTreeSet<Text>,
}

impl State {
    fn record(&self, name: &Name) -> Option<&Record> {
        let now = SystemTime::UNIX_EPOCH + self.since_epoch;
        self.records.get(name).filter(|record| record.until.is_none_or(|until| until > now))
    }

    fn finds(&self, Change { name, expect, .. }: &Change) -> bool {
        match expect {
            Expect::Anything | Expect::Spare => true,
            Expect::Nothing => self.record(name).is_none(),
            Expect::Version(version) => self.record(name).is_some_and(|found| found.version == *version),
        }
    }
}

impl Fake {
    /// Creates ports without a script. The clock shows 1970.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates ports to these participants.
    pub fn among(world: Arc<dyn World>) -> Self {
        Self { world: Some(world), ..Self::default() }
    }

    /// Scripts the reply to the next call without one. Other calls time out.
    pub fn answer(&self, answer: Result<Message, Failure>) {
        self.state().answers.push_back(answer);
    }

    /// Scripts the confirm of the next send without one. Other sends are confirmed.
    pub fn confirm(&self, confirm: Result<(), Failure>) {
        self.state().confirms.push_back(confirm);
    }

    /// Returns the claimed keys.
    pub fn claimed(&self) -> Vec<Key> {
        self.state().keys.iter().filter(|(_, until)| until.is_none()).map(|(key, _)| key.clone()).collect()
    }

    /// Puts a record into the store that never expires.
    pub fn put(&self, name: Name, value: Bytes) {
        let mut state = self.state();
        state.versions += 1;
        let version = state.versions;
        state.records.insert(name, Record { value, version, until: None });
    }

    /// Returns the records that have not expired, by name.
    pub fn records(&self) -> Vec<(Name, Record)> {
        let state = self.state();
        let names = state.records.keys();
        names.filter_map(|name| Some((name.clone(), state.record(name)?.clone()))).collect()
    }

    /// Refuses all messages to this routing key, as a circuit breaker does.
    pub fn refuse(&self, routing_key: &str) {
        self.state().refused.insert(Text::from(routing_key));
    }

    /// Sets whether the store is full.
    pub fn set_full(&self, is_full: bool) {
        self.state().is_full = is_full;
    }

    /// Advances the clock.
    pub fn advance(&self, by: Duration) {
        let mut state = self.state();
        state.since_epoch = state.since_epoch.saturating_add(by);
    }

    /// Returns the sent messages in order.
    pub fn sent(&self) -> Vec<(BrokerAddress, Message)> {
        self.state().sent.clone()
    }

    /// Returns the requests to participants at the broker, in order.
    pub fn called(&self) -> Vec<(BrokerAddress, Message)> {
        let at_broker = |(to, message): &(Address, Message)| match to {
            Address::Broker(to) => Some((to.clone(), message.clone())),
            Address::Http(_) | Address::External(_) => None,
        };
        self.state().called.iter().filter_map(at_broker).collect()
    }

    /// Returns the HTTP requests, in order.
    pub fn requested(&self) -> Vec<(Arc<HttpRequest>, Message)> {
        let over_http = |(to, message): &(Address, Message)| match to {
            Address::Broker(_) | Address::External(_) => None,
            Address::Http(to) => Some((Arc::clone(to), message.clone())),
        };
        self.state().called.iter().filter_map(over_http).collect()
    }

    /// Returns the reasons why replies were lost, in order.
    pub fn lost_replies(&self) -> Vec<String> {
        self.state().lost_replies.clone()
    }

    /// Returns the lines of the log in order.
    pub fn logged(&self) -> Vec<String> {
        self.state().logged.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ports for Fake {
    fn publish(&self, to: &BrokerAddress, message: Message) -> BoxFuture<'static, Result<(), Failure>> {
        let taken = self.world.as_ref().map_or(Ok(()), |world| world.takes(to, &message));
        let mut state = self.state();
        state.sent.push((to.clone(), message));
        Box::pin(ready(state.confirms.pop_front().unwrap_or(taken)))
    }

    fn refusal(&self, to: &Address, _message: &Message) -> Option<Failure> {
        let name = match to {
            Address::Broker(to) => &to.routing_key,
            Address::Http(to) => &to.operation,
            Address::External(to) => &to.operation.system.name,
        };
        let refused = self.state().refused.contains(name);
        refused.then(|| Failure::unavailable(Stage::Process, Kind::Timeout, format!("`{name}` fails")))
    }

    fn call(
        &self,
        to: &Address,
        message: Message,
        timeout: Duration,
        _asker: Identity,
    ) -> BoxFuture<'static, Result<Message, Failure>> {
        if let Some(refusal) = self.refusal(to, &message) {
            return Box::pin(ready(Err(refusal)));
        }
        let silence = || Err(not_answered(timeout));
        let answer = self.world.as_ref().map_or_else(silence, |world| world.answers(to, &message, timeout));
        let mut state = self.state();
        state.called.push((to.clone(), message));
        let answer = state.answers.pop_front().unwrap_or(answer);
        if answer.as_ref().is_err_and(|failure| matches!(failure.kind, Kind::Timeout | Kind::Unknown)) {
            state.since_epoch = state.since_epoch.saturating_add(timeout);
        }
        Box::pin(ready(answer))
    }

    fn has_store(&self) -> bool {
        true
    }

    fn claim<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<Claim, Failure>> {
        let mut state = self.state();
        let now = state.since_epoch;
        let claim = match state.keys.get(key) {
            Some(None) => Claim::Pending,
            Some(Some(until)) if *until > now => Claim::Done,
            _ => {
                state.keys.insert(key.clone(), None);
                Claim::New
            }
        };
        Box::pin(ready(Ok(claim)))
    }

    fn complete<'a>(&'a self, key: &'a Key, keep: Duration) -> BoxFuture<'a, Result<(), Failure>> {
        let mut state = self.state();
        let until = state.since_epoch.saturating_add(keep);
        state.keys.insert(key.clone(), Some(until));
        Box::pin(ready(Ok(())))
    }

    fn release(&self, key: &Key) {
        self.state().keys.remove(key);
    }

    fn load<'a>(&'a self, name: &'a Name) -> BoxFuture<'a, Result<Option<Record>, Failure>> {
        Box::pin(ready(Ok(self.state().record(name).cloned())))
    }

    fn commit<'a>(&'a self, changes: &'a [Change], when_full: WhenFull) -> BoxFuture<'a, Result<bool, Failure>> {
        let mut state = self.state();
        let brings = changes.iter().any(|change| change.to.is_some());
        if state.is_full && when_full == WhenFull::Refuse && brings {
            return Box::pin(ready(Err(store_full("it is full"))));
        }
        let fits = changes.iter().all(|change| state.finds(change));
        for Change { name, to, .. } in changes.iter().filter(|_| fits) {
            state.versions += 1;
            match to.clone() {
                Some((value, until)) => {
                    let record = Record { value, version: state.versions, until };
                    state.records.insert(name.clone(), record)
                }
                None => state.records.remove(name),
            };
        }
        Box::pin(ready(Ok(fits)))
    }

    fn reply_lost(&self, _request: &Properties, failure: &Failure) {
        self.state().lost_replies.push(failure.reason.clone());
    }

    fn retries(&self, failure: &Failure) {
        self.state().logged.push(format!("retries: {}", failure.reason));
    }

    fn wait(&self, time: Duration) -> BoxFuture<'static, ()> {
        self.advance(time);
        Box::pin(ready(()))
    }

    fn pass<'a>(&'a self, step: &'a str, every: Duration) -> BoxFuture<'a, ()> {
        let mut state = self.state();
        let now = state.since_epoch;
        let due = state.passes.entry(step.to_owned()).or_insert(now);
        let passes = now.max(*due);
        *due = passes.saturating_add(every);
        state.since_epoch = passes;
        Box::pin(ready(()))
    }

    fn now(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + self.state().since_epoch
    }

    fn new_id(&self) -> Text {
        let mut state = self.state();
        state.ids += 1;
        Text::from(format!("id-{}", state.ids))
    }

    fn signer(&self) -> &Signer {
        &SIGNER
    }

    fn log(&self, _level: tracing::Level, _properties: &Properties, text: &str) {
        self.state().logged.push(text.to_owned());
    }
}
