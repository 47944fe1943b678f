//! The ports of a plan on a live session.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use tokio::sync::watch;
use uuid::Uuid;

use crate::endpoint::external::Host;
use crate::endpoint::store::{Change, Claim, Key, Name, Record, WhenFull};
use crate::endpoint::{Address, BoxFuture, BrokerAddress, Connector, Refusal, STATUS, Sink};
use crate::message::{Class, Failure, Kind, Message, Properties, Stage, Text};
use crate::route::ports::Identity;
use crate::route::ports::signer::Signer;
use crate::route::ports::{Handler, Ports, not_answered, not_sent};
use crate::telemetry::events;

use super::caller::Caller;
use super::drivers::Drivers;
use super::keys::Keys;
use super::readers::Readers;
use super::status::RouteStatus;
use super::tap::{Event, Tap, What};

/// The ports of a route for one session.
pub(super) struct LivePorts {
    pub(super) sink: Arc<dyn Sink>,
    pub(super) caller: Option<Arc<Caller>>,
    /// The connections to HTTP targets.
    pub(super) connector: Arc<dyn Connector>,
    pub(super) drivers: Drivers,
    pub(super) host: Arc<dyn Host>,
    pub(super) keys: Keys,
    pub(super) signer: Arc<Signer>,
    pub(super) status: Arc<RouteStatus>,
    pub(super) tap: Tap,
    pub(super) readers: watch::Receiver<Readers>,
}

impl LivePorts {
    fn tell(&self, what: impl FnOnce() -> What) {
        tell(&self.tap, &self.status, what);
    }
}

fn tell(tap: &Tap, status: &RouteStatus, what: impl FnOnce() -> What) {
    tap.tell(|| Event { route: Arc::clone(&status.name), message_id: None, what: what() });
}

/// Returns a new unique id. It is a UUID of version 7, so that ids sort by time.
pub(super) fn new_id() -> Text {
    Text::from(Uuid::now_v7().hyphenated().to_string())
}

impl LivePorts {
    /// Returns the expiration of a request, so that the broker removes it when the caller stops waiting. Requests to
    /// routes have none, because they would become dead letters. The route itself drops late ones.
    fn expiration(&self, to: &BrokerAddress, timeout: Duration) -> Option<Text> {
        let is_for_a_route = self.readers.borrow().are_reached_by(to);
        (!is_for_a_route).then(|| Text::from(timeout.as_millis().max(1).to_string()))
    }

    /// Publishes a message, or a request on behalf of the message `asker`. A nack counts as a failure of the endpoint,
    /// and a confirm as a success. For a request, only the reply counts as a success.
    fn send(
        &self,
        to: &BrokerAddress,
        message: Message,
        asker: Option<Identity>,
    ) -> impl Future<Output = Result<(), Failure>> + Send + 'static {
        let at = Address::Broker(to.clone());
        self.tell(|| What::Sent { to: at.clone(), message: message.clone() });
        let id = message.properties.message_id.clone();
        let identity = move || asker.unwrap_or_else(|| Identity::of(id.as_ref()));
        self.status.breakers.begins(&at, &identity);
        let started = Instant::now();
        let confirmed = self.sink.send(to, message);
        let status = Arc::clone(&self.status);
        async move {
            let confirmed = confirmed.await.map_err(|error| not_sent(&error));
            match confirmed {
                Ok(()) => {
                    status.metrics.confirm.record(started.elapsed());
                    if asker.is_none() {
                        status.breakers.succeeded(&at);
                    }
                    Ok(())
                }
                Err(failure) if failure.kind == Kind::Nack => Err(status.breakers.failed(&at, identity(), failure)),
                Err(failure) => Err(failure),
            }
        }
    }

    /// Sends a request to a participant at the broker.
    fn ask(
        &self,
        to: &BrokerAddress,
        mut message: Message,
        timeout: Duration,
        asker: Identity,
    ) -> BoxFuture<'static, Result<Message, Failure>> {
        let Some(caller) = &self.caller else {
            let failure = Failure::permanent(Kind::Internal, "the route makes a call, but was compiled without any");
            return Box::pin(std::future::ready(Err(failure)));
        };
        let correlation_id = message.properties.correlation_id.take();
        let Some(mut pending) = caller.begin(&mut message, new_id(), timeout) else {
            let failure =
                Failure::unavailable(Stage::Process, Kind::Participant, "too many requests are waiting for a reply");
            return Box::pin(std::future::ready(Err(failure)));
        };
        message.properties.expiration = self.expiration(to, timeout);
        let started = Instant::now();
        let sent = self.send(to, message, Some(asker));
        let (status, tap, to) = (Arc::clone(&self.status), self.tap.clone(), Address::Broker(to.clone()));
        Box::pin(async move {
            let answered = tokio::time::timeout(timeout, async {
                sent.await?;
                (&mut pending.answer).await.map_err(|_| {
                    transient(Stage::Process, Kind::Connection, "the reply queue was lost with its session")
                })
            });
            let late = |_| Err(status.breakers.failed(&to, asker, not_answered(timeout)));
            let mut answer = answered.await.unwrap_or_else(late)?;
            status.metrics.call.record(started.elapsed());
            tell(&tap, &status, || What::Answered(answer.clone()));
            // An error reply also shows that the participant is available.
            status.breakers.succeeded(&to);
            answer.properties.correlation_id = correlation_id;
            Ok(answer)
        })
    }

    /// Sends a request to a system outside the broker.
    fn exchange(
        &self,
        to: &Address,
        message: Message,
        asker: Identity,
        send: impl FnOnce(Message) -> BoxFuture<'static, Result<Message, Refusal>>,
    ) -> BoxFuture<'static, Result<Message, Failure>> {
        let at = to.clone();
        self.tell(|| What::Sent { to: at.clone(), message: message.clone() });
        self.status.breakers.begins(&at, || asker);
        let started = Instant::now();
        let exchange = send(message);
        let (status, tap) = (Arc::clone(&self.status), self.tap.clone());
        Box::pin(async move {
            match exchange.await {
                Ok(answer) => {
                    status.metrics.call.record(started.elapsed());
                    tell(&tap, &status, || What::Answered(answer.clone()));
                    match pausing_status(&at, &answer) {
                        Some(pausing) => {
                            status.breakers.refused(&at, asker, &format!("it answers with status {pausing}"))
                        }
                        None => status.breakers.succeeded(&at),
                    }
                    Ok(answer)
                }
                Err(refusal) if matches!(at, Address::External(_)) && refusal.is_about_message() => {
                    status.breakers.succeeded(&at);
                    Err(refusal.into())
                }
                Err(refusal) => Err(status.breakers.failed(&at, asker, refusal.into())),
            }
        })
    }
}

impl Ports for LivePorts {
    fn publish(&self, to: &BrokerAddress, message: Message) -> BoxFuture<'static, Result<(), Failure>> {
        Box::pin(self.send(to, message, None))
    }

    fn refusal(&self, to: &Address, message: &Message) -> Option<Failure> {
        self.status.breakers.refusal(to, || Identity::of(message.properties.message_id.as_ref()))
    }

    fn call_refusal(&self, to: &Address, asker: Identity) -> Option<Failure> {
        self.status.breakers.refusal(to, || asker)
    }

    fn call(
        &self,
        to: &Address,
        message: Message,
        timeout: Duration,
        asker: Identity,
    ) -> BoxFuture<'static, Result<Message, Failure>> {
        match to {
            Address::Broker(to) => self.ask(to, message, timeout, asker),
            Address::Http(request) => {
                self.exchange(to, message, asker, |message| self.connector.exchange(request, message, timeout))
            }
            Address::External(request) => self
                .exchange(to, message, asker, |message| self.drivers.exchange(request, message, timeout, &self.host)),
        }
    }

    fn has_store(&self) -> bool {
        self.keys.store.is_some()
    }

    fn claim<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<Claim, Failure>> {
        Box::pin(self.keys.claim(key))
    }

    fn complete<'a>(&'a self, key: &'a Key, keep: Duration) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(self.keys.complete(key, keep))
    }

    fn release(&self, key: &Key) {
        self.keys.release(key);
    }

    fn load<'a>(&'a self, name: &'a Name) -> BoxFuture<'a, Result<Option<Record>, Failure>> {
        Box::pin(self.keys.load(name))
    }

    fn commit<'a>(&'a self, changes: &'a [Change], when_full: WhenFull) -> BoxFuture<'a, Result<bool, Failure>> {
        Box::pin(self.keys.commit(changes, when_full))
    }

    fn reply_lost(&self, request: &Properties, failure: &Failure) {
        self.status.metrics.reply_lost(failure);
        events::reply_lost(&self.status.name, request, failure);
    }

    fn retries(&self, failure: &Failure) {
        self.status.metrics.retries.increment(1);
        self.status.metrics.failed(failure);
    }

    fn handled(&self, by: Handler, message: Option<&Properties>, failure: &Failure) {
        self.status.metrics.handled(by, failure);
        events::handled(&self.status.name, by, message, failure);
    }

    fn wait(&self, time: Duration) -> BoxFuture<'static, ()> {
        let status = Arc::clone(&self.status);
        Box::pin(async move {
            let _held = status.hold();
            tokio::time::sleep(time).await;
        })
    }

    fn pass<'a>(&'a self, step: &'a str, every: Duration) -> BoxFuture<'a, ()> {
        Box::pin(self.status.rate_limiter.pass(step, every))
    }

    fn now(&self) -> SystemTime {
        SystemTime::now()
    }

    fn new_id(&self) -> Text {
        new_id()
    }

    fn frame_max(&self) -> usize {
        self.sink.frame_max()
    }

    fn signer(&self) -> &Signer {
        &self.signer
    }

    fn log(&self, level: tracing::Level, properties: &Properties, text: &str) {
        events::of_route(&self.status.name, level, properties, text);
    }
}

/// Returns the status of an answer if the settings of its target ask for a pause.
fn pausing_status(to: &Address, answer: &Message) -> Option<u16> {
    let Address::Http(request) = to else { return None };
    let status = answer.headers.get(STATUS)?.as_i64()?;
    request.pause_on.iter().copied().find(|pausing| i64::from(*pausing) == status)
}

fn transient(stage: Stage, kind: Kind, reason: impl Into<String>) -> Failure {
    Failure::new(Class::Transient, stage, kind, reason)
}
