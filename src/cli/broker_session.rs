//! A short broker session, for commands that run one operation and exit.

use std::path::Path;

use crate::config::{Environment, Project, Purpose, Settings, Sources};

use super::{Exit, output};

/// Loads a project with the secrets for a purpose. Routes may have errors. The settings must not, because the command
/// would connect to the default broker.
pub(super) fn project(dir: &Path, purpose: Purpose) -> Result<Project, Exit> {
    let environment = Environment::for_purpose(purpose);
    let settings = Settings::load(dir, &environment).map_err(|wrong| {
        output::diagnostics(&wrong);
        output::misuse(&format!("the project is broken: {}", output::summary(&wrong)), None)
    })?;
    let mut unreadable = Vec::new();
    let sources = Sources::read(dir, &settings.directories, &mut unreadable);
    Ok(Project::compile(settings, &sources, unreadable))
}

/// Runs a command's broker operations, and returns without waiting for open connections.
pub(super) fn at_broker<T>(work: impl Future<Output = T>) -> Result<T, Exit> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(|error| output::misuse(&format!("the threads cannot be started: {error}"), None))?;
    let done = runtime.block_on(work);
    // A connection that an alarm has blocked cannot be closed.
    runtime.shutdown_background();
    Ok(done)
}
