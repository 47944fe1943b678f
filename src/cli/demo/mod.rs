//! `trunkline demo`: runs the shipped example with simulated participants.
//!
//! The participants are clients of the bus's broker and of its HTTP gateway, and know nothing about the bus. The output
//! shows the messages that they received, and the messages that are in the dead-letter queues.

mod erp;
mod example;
mod exchange;
mod ledger;
mod participants;
mod screen;
mod script;
mod shop;
mod story;
mod web;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;

use crate::adapter::store::FileStore;
use crate::config::settings::Broker;
use crate::config::{Environment, Project, Settings};
use crate::endpoint::store::Store;
use crate::endpoint::{Adapter, EndpointError};
use crate::runtime::{Bus, Connections, Executors, erased};

use super::{Exit, gateway, output, reload, run};

use exchange::Stage;
use screen::Screen;
use shop::Shop;

/// Time limit for the start of the routes, and for the last message to arrive.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(30);

/// The limits of the temporary store: the number of keys, and the bytes of records.
const STORE: (u64, u64) = (100_000, 1 << 30);

/// The options of the command.
pub(super) struct Options {
    /// Whether to use the in-process broker.
    pub(super) embedded: bool,
    /// The number of messages to send.
    pub(super) messages: usize,
    /// Whether to show every message.
    pub(super) verbose: bool,
    /// Whether the bus keeps running, and serves the chat.
    pub(super) stay: bool,
}

/// The reason why the demo has ended early.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("the broker: {0}")]
    Broker(#[from] EndpointError),
    #[error("{0}")]
    Http(String),
    #[error("the process cannot be initialized: {0}")]
    Process(#[from] std::io::Error),
}

impl Error {
    fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Broker(_) => Some("start RabbitMQ and set TRUNKLINE__BROKER__URL to its URL, or use `--embedded`"),
            Self::Http(_) => Some("set TRUNKLINE__HTTP__LISTENERS__MAIN__LISTEN to an address such as 127.0.0.1:8090"),
            Self::Process(_) => None,
        }
    }
}

pub(super) fn run(folder: &Path, options: &Options) -> Exit {
    let mut settings = match settings(folder, options.stay) {
        Ok(settings) => settings,
        Err(wrong) => {
            output::diagnostics(&wrong);
            return output::misuse("the settings are not valid", None);
        }
    };
    if options.embedded {
        settings.broker = Broker::Embedded;
    }
    if !options.stay {
        // Only people need a fixed port, and another program may use it.
        settings.http.listeners.values_mut().for_each(|listener| listener.listen.set_port(0));
    }
    let project = Project::compile(settings, &example::sources(options.stay), Vec::new());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    let threads = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(threads) => threads,
        Err(error) => return output::misuse(&format!("the threads cannot be started: {error}"), None),
    };
    let adapter = match threads.block_on(async { reload::adapter(folder, &project.settings) }) {
        Ok(adapter) => adapter,
        Err(error) => return output::misuse(&error.to_string(), None),
    };
    match threads.block_on(show(folder, project, adapter, options)) {
        Ok(true) => Exit::Good,
        Ok(false) => Exit::Invalid,
        Err(error) => output::misuse(&error.to_string(), error.hint()),
    }
}

/// Returns the settings of the folder, with the HTTP settings of the example.
fn settings(folder: &Path, with_chat: bool) -> Result<Settings, Vec<crate::diagnostic::Diagnostic>> {
    let environment = Environment::of_process();
    Ok(Settings { http: example::http(&environment, with_chat)?, ..Settings::load(folder, &environment)? })
}

fn temporary_store(folder: &Path) -> std::io::Result<Arc<dyn Store>> {
    let (keys, bytes) = STORE;
    Ok(Arc::new(FileStore::open(&folder.join("store.redb"), keys, bytes).map_err(std::io::Error::other)?))
}

async fn show(
    folder: &Path,
    mut project: Project,
    adapter: Arc<dyn Adapter>,
    options: &Options,
) -> Result<bool, Error> {
    let mut screen = Screen::new(options.verbose);
    screen.title(&format!(
        "the example integration on the broker `{}`: {} routes",
        adapter.name(),
        project.plans.len()
    ));
    let sights = mpsc::channel(1024);
    let erp = erp::start(sights.0.clone()).await?;
    project.settings.http.targets.values_mut().for_each(|target| target.url = format!("http://{}", erp.address()));
    let session = adapter.open().await?;
    session.declare(&participants::topology()).await?;

    let shop = Shop::start().await?;
    project.settings.http.listeners.values_mut().for_each(|listener| listener.origins.push(shop.origin()));
    let state = options.stay.then(tempfile::tempdir).transpose()?;
    let store = state.as_ref().map(|state| temporary_store(state.path())).transpose()?;

    let (http, plans) = (&project.settings.http, &project.plans);
    let mut running = gateway::Running::new(folder, http).map_err(Error::Http)?;
    let connections = Connections { adapter, store: store.clone(), connector: running.connector() };
    let (routes, links) = (erased(plans.iter().cloned()), project.links(folder).map_err(Error::Http)?);
    let mut bus = Bus::start_all(Executors::here(), routes, connections, links, run::bounds(&project.settings));
    running.listen(folder, http, plans, &mut bus, store).await.map_err(Error::Http)?;
    let ready = async { tokio::join!(bus.ready(), running.ready()) };
    if tokio::time::timeout(PROGRESS_TIMEOUT, ready).await.is_err() {
        let reason = format!("the routes did not start within {PROGRESS_TIMEOUT:?}");
        return Err(EndpointError::Unavailable(reason).into());
    }
    let gateway =
        running.address(example::LISTENER).ok_or_else(|| Error::Http("there is no HTTP listener".to_owned()))?;
    shop.open(gateway);
    let dead_letter_queues = plans.iter().map(|plan| plan.dead_letter_address().routing_key).collect();
    let stage = Stage { session: session.as_ref(), dead_letter_queues, gateway, shop: shop.origin(), sights };
    let result = exchange::play(stage, options, &mut screen).await;
    running.stop(project.settings.shutdown.deadline.0).await;
    bus.shutdown().await;
    session.close().await;
    result
}
