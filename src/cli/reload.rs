//! Reloads a project. The new version is checked as a whole. If it has errors, the old version continues to run.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::adapter::amqp::{Amqp, AmqpSettings};
use crate::adapter::embedded::Broker as EmbeddedBroker;
use crate::adapter::management::Management;
use crate::config::http::review;
use crate::config::settings::Broker;
use crate::config::{Environment, Project, Settings};
use crate::diagnostic::{Diagnostic, Severity};
use crate::endpoint::Adapter;
use crate::endpoint::store::Store;
use crate::route::Plan;
use crate::runtime::{Handle, Reloaded, erased};
use crate::telemetry::events;

use super::run::Error;
use super::{gateway, output};

/// The running project.
pub(super) struct Running {
    folder: PathBuf,
    embedded: bool,
    pub(super) settings: Settings,
    /// The connection settings of the broker, with the certificates.
    connection: Option<AmqpSettings>,
    /// The HTTP listeners and targets.
    pub(super) http: gateway::Running,
}

impl Running {
    /// Reads a project; `embedded` overrides the broker of its settings.
    pub(super) fn load(folder: &Path, embedded: bool) -> Project {
        let mut project = Project::load(folder, &Environment::of_process());
        if embedded {
            project.settings.broker = Broker::Embedded;
        }
        project
    }

    /// Creates a running project with these settings, and the adapter for its broker.
    pub(super) fn new(folder: &Path, embedded: bool, settings: Settings) -> Result<(Self, Arc<dyn Adapter>), Error> {
        let connection = connection(folder, &settings)?;
        let adapter = connect(connection.as_ref())?;
        let http = gateway::Running::new(folder, &settings.http).map_err(Error::Http)?;
        Ok((Self { folder: folder.to_owned(), embedded, settings, connection, http }, adapter))
    }

    /// Starts the HTTP listeners.
    pub(super) async fn listen(
        &mut self,
        plans: &[Arc<Plan>],
        bus: &mut Handle,
        store: Option<Arc<dyn Store>>,
    ) -> Result<(), Error> {
        self.log_findings(&self.settings, plans);
        self.http.listen(&self.folder, &self.settings.http, plans, bus, store).await.map_err(Error::Http)
    }

    /// Returns the management API that the settings name, and the virtual host of the routes.
    pub(super) fn manager(&self) -> Option<(Management, String)> {
        let Broker::Amqp(broker) = &self.settings.broker else { return None };
        let api = Management::new(broker.management.as_deref()?).ok()?.with_certificates(self.connection.as_ref()?);
        let amqp = Amqp::new(self.connection.clone()?).ok()?;
        Some((api, amqp.virtual_host().to_owned()))
    }

    /// Applies the current files. Returns the changes, or the first error.
    pub(super) async fn reload(&mut self, bus: &mut Handle) -> Result<Reloaded, String> {
        let loaded = self.load_again().await;
        match loaded {
            Ok((project, adapter)) => {
                let prepared = project.links(&self.folder).and_then(|links| {
                    self.http.reload(&self.folder, &project.settings.http, &project.plans).map(|()| links)
                });
                let links = prepared.inspect_err(|reason| bus.refuse_reload(1, reason))?;
                self.log_findings(&project.settings, &project.plans);
                Ok(bus.reload_all(erased(project.plans), adapter, links))
            }
            Err((errors, first)) => {
                bus.refuse_reload(errors, &first);
                Err(first)
            }
        }
    }

    /// Loads the project again, and creates an adapter if one is needed. Returns the number of errors and the first one
    /// on failure.
    async fn load_again(&mut self) -> Result<(Project, Option<Arc<dyn Adapter>>), (usize, String)> {
        let (folder, embedded) = (self.folder.clone(), self.embedded);
        let load = tokio::task::spawn_blocking(move || Self::load(&folder, embedded));
        let project = match load.await {
            Ok(project) => project,
            Err(panicked) => return Err((1, panicked.to_string())),
        };
        let errors = || project.diagnostics.iter().filter(|one| one.severity == Severity::Error);
        if let Some(first) = errors().next() {
            output::diagnostics(&project.diagnostics);
            return Err((errors().count(), in_a_line(first)));
        }
        let adapter = self.reconnect(&project.settings).map_err(|error| (1, error.to_string()))?;
        self.warn_of_restart(&project.settings);
        Ok((project, adapter))
    }

    /// Creates another adapter if the connection settings have changed.
    fn reconnect(&mut self, new: &Settings) -> Result<Option<Arc<dyn Adapter>>, Error> {
        let connection = connection(&self.folder, new)?;
        if connection == self.connection || connection.is_none() || self.connection.is_none() {
            return Ok(None);
        }
        let adapter = connect(connection.as_ref())?;
        self.connection = connection;
        Ok(Some(adapter))
    }

    /// Logs the HTTP settings that do not work as written. Their source lines may have secrets, and are left out.
    fn log_findings(&self, settings: &Settings, plans: &[Arc<Plan>]) {
        for found in review(&self.folder, &Environment::of_process(), settings, plans) {
            events::project_finding(&in_a_line(&found));
        }
    }

    fn warn_of_restart(&self, new: &Settings) {
        let old = &self.settings;
        let kind = |settings: &Settings| matches!(settings.broker, Broker::Embedded);
        for (section, changed) in [
            ("broker", kind(old) != kind(new)),
            ("ops", old.ops != new.ops),
            ("in_flight", old.in_flight != new.in_flight),
            ("threads", old.threads != new.threads),
            ("store", old.store != new.store),
            ("http.listeners", old.http.fixed() != new.http.fixed()),
            ("log", old.log != new.log),
            ("shutdown", old.shutdown != new.shutdown),
            ("reload", old.reload != new.reload),
        ] {
            if changed {
                events::restart_needed(section);
            }
        }
    }
}

/// Creates the adapter for the configured broker.
pub(super) fn adapter(folder: &Path, settings: &Settings) -> Result<Arc<dyn Adapter>, Error> {
    connect(connection(folder, settings)?.as_ref())
}

fn connect(connection: Option<&AmqpSettings>) -> Result<Arc<dyn Adapter>, Error> {
    match connection {
        None => Ok(Arc::new(EmbeddedBroker::default().client())),
        Some(connection) => Ok(Arc::new(Amqp::new(connection.clone())?)),
    }
}

fn connection(folder: &Path, settings: &Settings) -> Result<Option<AmqpSettings>, Error> {
    match &settings.broker {
        Broker::Embedded => Ok(None),
        Broker::Amqp(connection) => connection.adapter(folder).map(Some).map_err(Error::Certificate),
    }
}

fn in_a_line(found: &Diagnostic) -> String {
    let (line, column) = found.file.line_column(found.span.start);
    format!("{}:{line}:{column}: {} ({})", found.file.path, found.message, found.code)
}
