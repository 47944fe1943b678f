//! `trunkline doctor`: compares the declarations of the routes with the broker, before the bus is started. It changes
//! nothing.

mod at_start;
mod finding;
mod limits;
mod links;
mod managed;
mod migrations;
mod objects;
mod permissions;
mod signing;
mod store;
mod targets;
mod wanted;

use std::path::Path;

use serde::Serialize;

use crate::adapter::amqp::Amqp;
use crate::adapter::management::{self, Management};
use crate::config::settings::Broker;
use crate::config::{Environment, Project, Settings};
use crate::endpoint::EndpointError;

use super::{Exit, Style, broker_session, output};
pub(super) use at_start::log_unknown_bindings;
use finding::{Finding, Level};
use managed::Manager;
use wanted::Wanted;

/// The options of the command.
#[derive(Debug)]
pub(super) struct Options<'a> {
    pub(super) style: Style,
    /// Treat missing objects as differences.
    pub(super) complete: bool,
    /// The management API, instead of the one in the settings.
    pub(super) management: Option<&'a str>,
}

#[derive(Serialize)]
struct Report {
    /// Whether there are no differences.
    fits: bool,
    /// `host:port`.
    broker: String,
    virtual_host: String,
    /// The version, such as `3.10.8`. Only the management API reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    /// Numbers of objects that were compared.
    exchanges: usize,
    queues: usize,
    bindings: usize,
    /// The number of HTTP targets to which the doctor has connected.
    targets: usize,
    /// Differences first.
    findings: Vec<Finding>,
    /// Checks that were not possible, and how to enable them.
    not_looked_at: Vec<String>,
}

/// Reasons why nothing could be compared.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("a certificate cannot be read: {0}")]
    Certificate(#[from] std::io::Error),
    #[error(transparent)]
    Uri(#[from] crate::adapter::amqp::UriError),
    #[error(transparent)]
    Broker(#[from] EndpointError),
    #[error(transparent)]
    Management(#[from] management::Error),
}

pub(super) fn run(dir: &Path, asked: &Options<'_>) -> Exit {
    let project = Project::load(dir, &Environment::of_process());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    let Broker::Amqp(connection) = &project.settings.broker else {
        let hint = "set `broker.url` or TRUNKLINE__BROKER__URL to the URL of a RabbitMQ";
        return output::misuse("the broker is `embedded`: it is empty at every start", Some(hint));
    };
    let look = async {
        let settings = connection.adapter(dir)?;
        let amqp = Amqp::new(settings.clone())?;
        let management = asked.management.or(connection.management.as_deref()).map(Management::new).transpose()?;
        let management = management.map(|api| api.with_certificates(&settings));
        let mut report = examine(&project, &amqp, management.as_ref()).await?;
        report.findings.extend(signing::of_keys(connection, amqp.user()));
        let http = &project.settings.http;
        let of_targets = targets::of_targets(dir, http, &Wanted::of(&project.plans)).await;
        let of_store = store::of_store(dir, &project.settings, &mut report.not_looked_at).await;
        let of_links = links::of_links(dir, &project).await;
        report.findings.splice(0..0, of_store.into_iter().chain(of_targets).chain(of_links));
        Ok::<_, Error>(report)
    };
    match broker_session::at_broker(look) {
        Ok(Ok(report)) => tell(report, asked),
        Ok(Err(error)) => output::misuse(&error.to_string(), None),
        Err(end) => end,
    }
}

async fn examine(project: &Project, amqp: &Amqp, management: Option<&Management>) -> Result<Report, Error> {
    let Settings { limits, .. } = &project.settings;
    let wanted = Wanted::of(&project.plans);
    let found = amqp.inspect(&wanted.topology).await?;
    let mut findings = objects::compare(&wanted, &found, amqp.user());
    let foreign = objects::foreign_queues(&wanted);
    findings.extend(objects::compare_foreign(&wanted, &foreign, &amqp.inspect(&foreign).await?));
    findings.extend(migrations::unfinished(&project.plans, amqp).await?);
    findings.extend(limits::of_connection(&wanted, &found));
    findings.extend(limits::of_size(limits, &amqp.accepts(limits::largest(limits)).await?, amqp.user()));
    let (mut version, mut not_looked_at) = (None, Vec::new());
    match management {
        None => not_looked_at.push(
            "bindings, policies, permissions, alarms of nodes: enable the plugin `rabbitmq_management` and set \
             `broker.management: http://user:password@host:15672`, or use `--management URL`"
                .to_owned(),
        ),
        Some(api) => {
            version = api.overview().await?.map(|overview| overview.rabbitmq_version);
            let manager = Manager { api, vhost: amqp.virtual_host() };
            findings.extend(manage(&manager, &wanted, amqp.user(), &mut not_looked_at).await?);
        }
    }
    findings.sort_by_key(|finding| finding.level);
    let mut once: Vec<Finding> = Vec::new();
    for finding in findings {
        if !once.contains(&finding) {
            once.push(finding);
        }
    }
    Ok(Report {
        fits: true,
        broker: amqp.address(),
        virtual_host: amqp.virtual_host().to_owned(),
        version,
        exchanges: wanted.topology.exchanges.len(),
        queues: wanted.topology.queues.len(),
        bindings: wanted.topology.bindings.len(),
        targets: project.settings.http.targets.len(),
        findings: once,
        not_looked_at,
    })
}

/// Runs the checks that need the management API, and skips those that the user may not see.
async fn manage(
    manager: &Manager<'_>,
    wanted: &Wanted<'_>,
    user: &str,
    not_looked_at: &mut Vec<String>,
) -> Result<Vec<Finding>, Error> {
    let mut findings = Vec::new();
    let mut unless_denied = |answer: Result<Vec<Finding>, management::Error>, what: &str| match answer {
        Err(denied @ management::Error::Denied { .. }) => {
            not_looked_at.push(format!("{what}: {denied}"));
            Ok(())
        }
        answer => answer.map(|more| findings.extend(more)),
    };
    unless_denied(manager.nodes().await, "nodes")?;
    for exchange in &wanted.topology.exchanges {
        unless_denied(manager.exchange(wanted, exchange).await.map(Vec::from_iter), "exchanges")?;
    }
    for queue in &wanted.topology.queues {
        unless_denied(manager.queue(wanted, queue).await, "queues, bindings and policies")?;
    }
    for to in &wanted.destinations {
        unless_denied(manager.destination(wanted, to).await.map(Vec::from_iter), "bindings of exchanges")?;
    }
    let may = manager.permissions(wanted, user).await;
    let told = !matches!(may, Ok(None));
    unless_denied(may.map(Option::unwrap_or_default), "permissions")?;
    if !told {
        not_looked_at.push(format!("permissions: those of `{user}` cannot be determined"));
    }
    not_looked_at.dedup();
    Ok(findings)
}

fn tell(mut report: Report, asked: &Options<'_>) -> Exit {
    let worst = if asked.complete { Level::Missing } else { Level::Difference };
    report.fits = report.findings.iter().all(|finding| finding.level > worst);
    match asked.style {
        Style::Json => match serde_json::to_string_pretty(&report) {
            Ok(text) => drop(output::data(&(text + "\n"))),
            Err(error) => return output::misuse(&format!("the report cannot be written: {error}"), None),
        },
        Style::Human => {
            let findings = Finding::together(&report.findings);
            for (number, finding) in findings.iter().enumerate() {
                output::say(&finding.to_string());
                let next = findings.get(number + 1).map(|next| next.level);
                // Missing objects take one line each.
                if (finding.level, next) != (Level::Missing, Some(Level::Missing)) {
                    output::say("");
                }
            }
            for what in &report.not_looked_at {
                output::say(&format!("not checked: {what}\n"));
            }
            output::say(&summary(&report));
        }
    }
    if report.fits { Exit::Good } else { Exit::Invalid }
}

fn summary(report: &Report) -> String {
    let number = |level| report.findings.iter().filter(|finding| finding.level == level).count();
    let looked = [(report.exchanges, "exchange"), (report.queues, "queue"), (report.bindings, "binding")];
    let looked = looked.map(|(number, what)| output::count(number, what)).join(", ");
    let version = report.version.as_ref().map(|version| format!(" (RabbitMQ {version})")).unwrap_or_default();
    let targets = match report.targets {
        0 => String::new(),
        number => format!(", and connected to {}", output::count(number, "HTTP target")),
    };
    let differences = output::count(number(Level::Difference), "difference");
    let (missing, notes) = (number(Level::Missing), output::count(number(Level::Note), "note"));
    format!(
        "compared {looked} with {}, virtual host `{}`{version}{targets}: {differences}, {missing} to be created, {notes}",
        report.broker, report.virtual_host
    )
}
