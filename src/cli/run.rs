//! `trunkline run`: runs the bus, from a checked project to its last message.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use crate::adapter::store::{FileStore, NewerFormat, RedisStore};
use crate::config::settings::Broker;
use crate::config::{Project, Settings};
use crate::endpoint::store::Store;
use crate::ops::{self, systemd};
use crate::route::Plan;
use crate::runtime::{self, Action, Bus, Connections, Handle, Signals, Threads};
use crate::telemetry::{events, logs, metrics};

use super::doctor::log_unknown_bindings;
use super::reload::Running;
use super::watch::Watcher;
use super::{Exit, output};

/// The time that blocking calls have at the exit. A call on a network drive can hang forever.
const BLOCKED_DEADLINE: Duration = Duration::from_secs(2);

pub(super) fn run(folder: &Path, embedded: bool) -> Exit {
    let project = Running::load(folder, embedded);
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    output::diagnostics(&project.diagnostics);
    match serve(folder, embedded, project) {
        Ok(()) => Exit::Good,
        Err(error) => output::misuse(&error.to_string(), None),
    }
}

/// Reasons why the bus did not start.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("a certificate cannot be read: {0}")]
    Certificate(std::io::Error),
    #[error(transparent)]
    Uri(#[from] crate::adapter::amqp::UriError),
    #[error(transparent)]
    Store(#[from] crate::adapter::store::Error),
    #[error("not a Redis URL: {0}")]
    Redis(String),
    #[error("the store in Redis is left untouched: {0}; {remedy}", remedy = NewerFormat::REMEDY)]
    Format(#[from] NewerFormat),
    #[error(transparent)]
    Logs(#[from] logs::Error),
    #[error(transparent)]
    Metrics(#[from] metrics::Error),
    #[error(transparent)]
    Ops(#[from] ops::Error),
    #[error("{0}")]
    Http(String),
    #[error("{0}")]
    Connector(String),
    #[error("the process cannot be initialized: {0}")]
    Process(#[from] std::io::Error),
}

fn serve(folder: &Path, embedded: bool, project: Project) -> Result<(), Error> {
    logs::install(&project.settings.log)?;
    let metrics = metrics::install()?;
    // This thread handles all sockets: those of the broker, the store and the operators. The routes have their own
    // threads, which end first.
    let sockets = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let threads = Threads::start(project.settings.threads)?;
    let served = sockets.block_on(async {
        let links = project.links(folder).map_err(Error::Connector)?;
        let (mut running, adapter) = Running::new(folder, embedded, project.settings)?;
        let mut signals = Signals::listen()?;
        let store = store(folder, &running.settings).await?;
        let broker = matches!(running.settings.broker, Broker::Embedded).then(|| Arc::clone(&adapter));
        let connections = Connections { adapter, store: store.clone(), connector: running.http.connector() };
        let plans = project.plans.clone();
        let routes = runtime::erased(project.plans);
        let mut bus = Bus::start_all(threads.executors(), routes, connections, links, bounds(&running.settings));
        running.listen(&plans, &mut bus, store).await?;
        let ops = &running.settings.ops;
        let listener = ops::Settings { listen: ops.listen, allow_remote: ops.allow_remote };
        // One reload at a time. Other requests wait.
        let (requests, mut asked) = mpsc::channel(1);
        let reload = running.settings.reload.http.then_some(requests);
        let commands = ops::Commands { reload, broker };
        let _ops = ops::serve(&listener, bus.probe(), metrics, commands).await?;
        let watcher = Watcher::new(folder, &running.settings);
        let probe = bus.probe();
        tokio::select! {
            () = live(bus, running, plans, &mut signals, &mut asked, watcher) => Ok(()),
            () = systemd::watchdog(&probe) => Ok(()),
        }
    });
    drop(threads);
    sockets.shutdown_timeout(BLOCKED_DEADLINE);
    served
}

/// Runs the bus from the first route to the last message. Reloads and drains it on request.
async fn live(
    mut bus: Handle,
    mut running: Running,
    plans: Vec<Arc<Plan>>,
    signals: &mut Signals,
    requests: &mut mpsc::Receiver<ops::ReloadRequest>,
    mut watcher: Watcher,
) {
    let probe = bus.probe();
    // The supervisors run. A broker that is unavailable, or a route that it refuses, is no reason to restart the bus.
    systemd::ready();
    let manager = running.manager().map(|manager| (manager, plans));
    let gateway = running.http.ready();
    let announce = async {
        tokio::join!(probe.ready(), gateway);
        events::ready();
        if let Some(((api, vhost), plans)) = manager {
            log_unknown_bindings(&api, &vhost, &plans).await;
        }
    };
    let announce = async { tokio::join!(announce, systemd::status(&probe)).1 };
    tokio::pin!(announce);
    loop {
        let asked_by = tokio::select! {
            asked = signals.next() => match asked {
                Action::Stop => break,
                Action::Reload => None,
            },
            Some(request) = requests.recv() => Some(request),
            () = watcher.changed() => None,
            never = &mut announce => never,
        };
        systemd::reloading();
        watcher.loads().await;
        let reloaded = running.reload(&mut bus).await;
        systemd::ready();
        if let Some(asked_by) = asked_by {
            // The requester may be gone.
            let _gone = asked_by.send(reloaded);
        }
    }
    systemd::stopping();
    let deadline = running.settings.shutdown.deadline.0;
    tokio::select! {
        // Callers that wait for a reply get it from the running routes.
        () = running.http.stop(deadline) => {}
        () = signals.stop() => return,
    }
    let (draining, targets) = (Instant::now(), running.http.connector());
    let drain = async {
        bus.shutdown().await;
        // A renewal can outlast its message, and its answer has the only valid refresh token.
        if timeout(deadline.saturating_sub(draining.elapsed()), targets.finish_renewals()).await.is_err() {
            events::renewal_unfinished();
        }
    };
    tokio::select! {
        biased;
        () = drain => {}
        // After a second stop request, the bus does not wait. The broker redelivers the messages in flight.
        () = signals.stop() => {}
    }
}

/// Opens the configured store, if there is one.
async fn store(folder: &Path, settings: &Settings) -> Result<Option<Arc<dyn Store>>, Error> {
    let Some(store) = &settings.store else { return Ok(None) };
    Ok(match (&store.redis, &store.path) {
        (Some(url), _) => {
            let redis = RedisStore::new(url).map_err(Error::Redis)?;
            redis.start().await?;
            Some(Arc::new(redis))
        }
        (None, Some(path)) => {
            let bytes = u64::try_from(store.bytes.0).unwrap_or(u64::MAX);
            Some(Arc::new(FileStore::open(&folder.join(path), store.keys, bytes)?))
        }
        (None, None) => None,
    })
}

/// Returns the limits of the runtime from the settings.
pub(super) fn bounds(settings: &Settings) -> runtime::Settings {
    runtime::Settings {
        drain_deadline: settings.shutdown.deadline.0,
        in_flight_bytes: settings.in_flight.bytes.0,
        total_messages: settings.in_flight.total_messages,
        total_bytes: settings.in_flight.total_bytes.0,
        pending_calls: settings.in_flight.calls,
    }
}
