//! `trunkline asyncapi`: exports the bus as an AsyncAPI document.

use std::path::Path;

use crate::config::settings::Broker;
use crate::config::{Environment, Project};
use crate::route::view::asyncapi::{About, Server, document};

use super::{Exit, output};

pub(super) fn run(dir: &Path, title: &str, version: &str) -> Exit {
    let project = Project::load(dir, &Environment::offline());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    let settings = &project.settings;
    let server = match &settings.broker {
        Broker::Amqp(connection) => place(&connection.url),
        Broker::Embedded => None,
    };
    let about = About { title, version, server, schemas: &settings.directories.schemas };
    let document = document(project.plans.iter().map(AsRef::as_ref), &about);
    output::data(&format!("{document:#}\n"))
}

/// Returns the broker's address from its URL, without credentials.
fn place(url: &str) -> Option<Server> {
    let url = url::Url::parse(url).ok()?;
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    let path = if url.path().is_empty() { "/" } else { url.path() };
    Some(Server {
        protocol: url.scheme().to_owned(),
        host: format!("{}{port}", url.host_str()?),
        path: path.to_owned(),
    })
}
