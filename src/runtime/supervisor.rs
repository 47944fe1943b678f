//! Keeps one route running: restarts it on a new session whenever it fails.

use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use tokio_util::sync::CancellationToken;

use crate::endpoint::external::Host;
use crate::endpoint::store::Store;
use crate::endpoint::{Adapter, BoxFuture, Connector, EndpointError, Session, Source};
use crate::route::ports::signer::Signer;
use crate::telemetry::events;

use super::ahead::Ahead;
use super::backoff::Backoff;
use super::budget::Budget;
use super::caller::Caller;
use super::compiled_route::CompiledRoute;
use super::connections::Connections;
use super::consumer;
use super::declarations::Declarations;
use super::deliveries::Returns;
use super::drivers::Drivers;
use super::intake::Bounds;
use super::keys::Keys;
use super::lost_timers::LostTimers;
use super::ports::LivePorts;
use super::process::Context;
use super::readers::Readers;
use super::settings::Settings;
use super::status::{Of, RouteStatus, State, Status};
use super::steady_clock::SteadyClock;
use super::tap::Tap;
use super::threads::Executors;
use super::wakeups::Wakeups;

/// The time after which a route counts as healthy, so that its next failure starts with the shortest delay.
pub(super) const WELL: Duration = Duration::from_secs(5);

/// The connection to the broker, with the signer of its messages.
#[derive(Clone)]
pub(super) struct Broker {
    pub(super) adapter: Arc<dyn Adapter>,
    pub(super) signer: Arc<Signer>,
}

impl Broker {
    fn new(adapter: Arc<dyn Adapter>) -> Self {
        let signer = Arc::new(Signer::new(adapter.secrets()));
        Self { adapter, signer }
    }
}

/// The shared state of all routes.
pub(super) struct Shared {
    broker: Mutex<Broker>,
    /// The store for keys and records, if the bus has one.
    pub(super) store: Option<Arc<dyn Store>>,
    connector: Arc<dyn Connector>,
    clock: SteadyClock,
    pub(super) settings: Settings,
    pub(super) executors: Executors,
    pub(super) status: Status,
    pub(super) tap: Tap,
    pub(super) wakeups: Arc<Wakeups>,
    pub(super) stop: CancellationToken,
    pub(super) declarations: Declarations,
    /// The addresses that lead to a route, as of the last reload.
    pub(super) readers: tokio::sync::watch::Sender<Readers>,
}

impl Host for Shared {
    fn store(&self) -> Option<Arc<dyn Store>> {
        self.store.clone()
    }

    fn wake<'a>(&'a self, topic: &'a str) -> BoxFuture<'a, ()> {
        Box::pin(self.wakeups.wake(topic))
    }
}

impl Shared {
    pub(super) fn new(connections: Connections, settings: Settings, executors: Executors) -> Self {
        let Connections { adapter, store, connector } = connections;
        let budget = Budget::new(settings.total_messages, settings.total_bytes);
        let status = Status::new(adapter.name(), budget);
        Self {
            broker: Mutex::new(Broker::new(adapter)),
            store,
            connector,
            clock: SteadyClock::start(),
            settings,
            executors,
            status,
            tap: Tap::default(),
            wakeups: Arc::default(),
            stop: CancellationToken::new(),
            declarations: Declarations::default(),
            readers: tokio::sync::watch::Sender::default(),
        }
    }

    /// Opens new sessions with this adapter from now on.
    pub(super) fn set_adapter(&self, adapter: Arc<dyn Adapter>) {
        *self.broker.lock().unwrap_or_else(PoisonError::into_inner) = Broker::new(adapter);
    }

    pub(super) fn broker(&self) -> Broker {
        self.broker.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// A route to run.
pub(super) struct Route {
    pub(super) compiled: Arc<dyn CompiledRoute>,
    pub(super) status: Arc<RouteStatus>,
    pub(super) stop: CancellationToken,
    /// The previous version of the route, which must end before this one consumes.
    pub(super) before: Option<Arc<RouteStatus>>,
    pub(super) drivers: Drivers,
}

/// Runs a route until it is stopped.
pub(super) async fn supervise(shared: Arc<Shared>, route: Route) {
    let Route { status, stop, .. } = &route;
    let mut backoff = Backoff::default();
    // The session of the last attempt.
    let mut last: Option<Weak<dyn Session>> = None;
    loop {
        let started = Instant::now();
        let attempt = AssertUnwindSafe(attempt(&shared, &route, &mut last)).catch_unwind();
        let ended = attempt.await.unwrap_or_else(|_| {
            Err(EndpointError::Unavailable("the route's task panicked; this is a defect of the bus".to_owned()))
        });
        [Of::Senders, Of::Route].iter().for_each(|of| status.set_in_flight(*of, 0, 0));
        let error = match ended {
            Ok(left) => {
                if shared.stop.is_cancelled() {
                    status.leave(left);
                }
                break;
            }
            Err(error) => error,
        };
        if stop.is_cancelled() {
            break;
        }
        status.metrics.reconnects.increment(1);
        if started.elapsed() >= WELL {
            backoff.reset();
        }
        let delay = match &error {
            EndpointError::Unavailable(reason) => {
                let delay = backoff.next();
                if status.set(State::Down, Some(reason.clone())) {
                    events::route_down(&status.name, reason, delay);
                }
                delay
            }
            EndpointError::Refused(reason) => {
                let delay = backoff.slow();
                if status.set(State::Refused, Some(reason.clone())) {
                    events::route_refused(&status.name, reason, delay);
                }
                delay
            }
        };
        if stop.run_until_cancelled(tokio::time::sleep(delay)).await.is_none() {
            break;
        }
    }
    if let Some(before) = &route.before {
        // The next version waits for this one, and must not start before the previous one has ended.
        before.reaches(&[State::Stopped]).await;
    }
    status.set(State::Stopped, None);
}

/// Runs a route on one session. Returns the number of messages that the broker keeps. Stopping the route is not an
/// error.
async fn attempt(
    shared: &Arc<Shared>,
    route: &Route,
    last: &mut Option<Weak<dyn Session>>,
) -> Result<usize, EndpointError> {
    let Route { compiled, status, stop, before, drivers } = route;
    let Broker { adapter, signer } = shared.broker();
    let bytes = compiled.prefetch_bytes().unwrap_or(shared.settings.in_flight_bytes);
    let bounds = Bounds { messages: usize::from(compiled.prefetch()).max(1), bytes };
    let begun = async {
        let session = adapter.open().await?;
        let this = Arc::downgrade(&session);
        let failed = last.replace(this.clone()).is_some_and(|last| last.ptr_eq(&this));
        shared.declarations.declare(&session, compiled.topology(), failed).await?;
        let replies = async { if compiled.calls() { session.replies().await.map(Some) } else { Ok(None) } };
        let source = async {
            if let Some(before) = before {
                status.set(State::Waiting, None);
                before.reaches(&[State::Stopped]).await;
            }
            let consume = |queue| consume(&*session, queue, Ahead::new(bounds, compiled.ordered()));
            let internal = match compiled.internal_queue() {
                Some(queue) => Some(consume(queue).await?),
                None => None,
            };
            Ok((consume(compiled.queue()).await?, internal))
        };
        let (sink, replies, sources) = futures_util::try_join!(session.sink(), replies, source)?;
        Ok((session, sink, replies, sources))
    };
    let Some(begun) = stop.run_until_cancelled(begun).await else { return Ok(0) };
    let (session, sink, replies, (source, internal)) = begun?;
    shared.status.set_session(&session);
    shared.declarations.leftovers.remove(&*session, compiled.queue(), compiled.topology()).await;
    let limit = shared.settings.pending_calls;
    let caller = replies.as_ref().map(|replies| Arc::new(Caller::new(replies.address(), limit, Arc::clone(status))));
    let keys = Keys { store: shared.store.clone(), status: Arc::clone(status), stop: stop.clone() };
    let (compiled, status, stop) = (Arc::clone(compiled), Arc::clone(status), stop.clone());
    let (readers, tap) = (shared.readers.subscribe(), shared.tap.clone());
    let (connector, drivers) = (Arc::clone(&shared.connector), drivers.clone());
    let ports = LivePorts {
        sink,
        caller: caller.clone(),
        connector,
        drivers,
        host: Arc::clone(shared) as _,
        keys,
        signer,
        status: Arc::clone(&status),
        tap,
        readers,
    };
    let returns = Returns::of(&*compiled, &*session);
    let timers = shared.store.as_ref().and_then(|store| LostTimers::of(&compiled, store, shared.clock));
    let context = Arc::new(Context { compiled, session, ports, status, stop, returns, timers });
    let Context { compiled, status, .. } = &*context;
    if status.set(State::Up, None) {
        events::route_up(&status.name, compiled.queue());
    }
    let consumer = |(source, ahead), of| {
        consumer::run(Arc::clone(&context), source, of, ahead, &shared.status.budget, &shared.executors)
    };
    // The route's own messages have a separate consumer, so that a full queue of the senders does not block them.
    let internal = async {
        let Some(source) = internal else { return Ok(0) };
        let consumer = consumer(source, Of::Route);
        let Some(timers) = &context.timers else { return consumer.await };
        tokio::select! {
            ended = consumer => ended,
            never = timers.replace(&context.ports) => match never {},
        }
    };
    let consumers =
        async { futures_util::try_join!(consumer(source, Of::Senders), internal).map(|(one, other)| one + other) };
    match caller.zip(replies) {
        None => consumers.await,
        Some((caller, replies)) => tokio::select! {
            ended = consumers => ended,
            lost = caller.answer(replies) => Err(lost),
        },
    }
}

/// Begins to consume a queue.
async fn consume(session: &dyn Session, queue: &str, ahead: Ahead) -> Result<(Box<dyn Source>, Ahead), EndpointError> {
    Ok((session.source(queue, ahead.now()).await?, ahead))
}
