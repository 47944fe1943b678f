//! `trunkline dlq`: manages the dead letters of a route in RabbitMQ.

mod letter;
mod record;
mod replay;
mod restore;
mod scan;
mod show;

use std::path::{Path, PathBuf};

use crate::adapter::amqp::Amqp;
use crate::config::Purpose;
use crate::config::settings::Broker;
use crate::endpoint::{EndpointError, SendError};
use crate::format::json;
use crate::message::{Message, Text};
use crate::route::Plan;

use super::{Exit, Style, broker_session, output};

use letter::Letter;
use scan::{Range, Scan, Which};

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List dead letters with their reasons, oldest first. They stay in the queue.
    List {
        #[command(flatten)]
        which: Which,
        /// The output format; `json` prints one line for each letter.
        #[arg(long, value_enum, default_value_t = Style::Human)]
        format: Style,
    },
    /// Show a dead letter with its reason, headers and body. It stays in the queue.
    Show {
        /// The route, such as `chat/order-status`.
        route: String,
        /// The `message_id`. Several letters may have the same one.
        id: String,
        #[command(flatten)]
        range: Range,
        /// The output format; `json` is the format of `dlq export`.
        #[arg(long, value_enum, default_value_t = Style::Human)]
        format: Style,
    },
    /// Put dead letters back into the route's queue. A letter is removed after the broker has confirmed the message.
    ///
    /// A message that fails again becomes a dead letter again, but the same call does not replay it twice. If the
    /// program is interrupted, a message may be in both queues.
    Replay {
        #[command(flatten)]
        which: Which,
    },
    /// Write dead letters to standard output, one JSON line each: reason, headers, properties and body. They stay in
    /// the queue.
    Export {
        #[command(flatten)]
        which: Which,
    },
    /// Remove dead letters permanently. Without `--yes`, only list them.
    Drop {
        #[command(flatten)]
        which: Which,
        /// Remove the letters instead of listing them.
        #[arg(long)]
        yes: bool,
    },
    /// Put exported letters back into the dead-letter queue, unchanged.
    Restore {
        /// The route, such as `chat/order-status`.
        route: String,
        /// The output of `dlq export`; `-` is standard input.
        file: PathBuf,
    },
}

/// Reasons why a command could not finish.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("a certificate cannot be read: {0}")]
    Certificate(#[from] std::io::Error),
    #[error(transparent)]
    Uri(#[from] crate::adapter::amqp::UriError),
    #[error(transparent)]
    Broker(#[from] EndpointError),
    #[error("there is no queue `{0}`; the bus declares it when it starts")]
    NoQueue(Text),
    #[error("the queue `{0}` cannot be read: {1}")]
    Refused(Text, String),
    #[error("stopped after {0} messages: {1}; unconfirmed messages stay where they were, but may also be in the queue")]
    Send(usize, SendError),
    #[error("`{0}` cannot be read: {1}")]
    File(String, std::io::Error),
    #[error("stopped because the letters cannot be written; all others are still in the queue")]
    NotWritten,
    #[error("stopped after {0} restored letters: line {1} is not an exported letter: {2}")]
    Line(usize, usize, String),
}

/// Numbers of letters that were in the queue, examined and selected.
#[derive(Clone, Copy)]
struct Count {
    there: usize,
    seen: usize,
    meant: usize,
}

impl Command {
    fn route(&self) -> &str {
        match self {
            Self::List { which, .. } | Self::Replay { which } | Self::Export { which } | Self::Drop { which, .. } => {
                &which.route
            }
            Self::Show { route, .. } | Self::Restore { route, .. } => route,
        }
    }

    /// Returns the verb of the summary line.
    fn done(&self) -> &'static str {
        match self {
            Self::List { .. } => "listed",
            Self::Show { .. } => "shown",
            Self::Replay { .. } => "put back",
            Self::Export { .. } => "exported",
            Self::Drop { yes: true, .. } => "removed",
            Self::Drop { yes: false, .. } => "nothing removed; `--yes` would remove",
            Self::Restore { .. } => "restored",
        }
    }
}

pub(super) fn run(dir: &Path, command: &Command) -> Exit {
    let project = match broker_session::project(dir, Purpose::Broker) {
        Ok(project) => project,
        Err(end) => return end,
    };
    let Some(plan) = project.plans.iter().find(|plan| plan.name() == command.route()) else {
        return output::no_route(&project, command.route());
    };
    let Broker::Amqp(connection) = &project.settings.broker else {
        let hint = "set `broker.url` or TRUNKLINE__BROKER__URL to the URL of a RabbitMQ";
        return output::misuse("the broker is `embedded`: its dead letters are lost when its process ends", Some(hint));
    };
    let done = broker_session::at_broker(async {
        let amqp = Amqp::new(connection.adapter(dir)?)?;
        work(&amqp, plan, command).await
    });
    match done {
        Ok(Ok(Count { there, seen, meant })) => {
            let looked = if seen < there { format!(", of which {seen} were examined") } else { String::new() };
            output::say(&format!("{} {meant} of {}{looked}", command.done(), output::count(there, "dead letter")));
            if matches!(command, Command::Show { .. }) && meant == 0 { Exit::Invalid } else { Exit::Good }
        }
        Ok(Err(error)) => output::misuse(&error.to_string(), None),
        Err(end) => end,
    }
}

async fn work(amqp: &Amqp, plan: &Plan, command: &Command) -> Result<Count, Error> {
    match command {
        Command::List { which, format: Style::Human } => look(amqp, plan, which, line, false).await,
        Command::List { which, format: Style::Json } => look(amqp, plan, which, summary, false).await,
        Command::Show { route, id, range, format } => {
            let which = Which { route: route.clone(), kind: None, step: None, id: Some(id.clone()), range: *range };
            let write = if *format == Style::Json { record::write } else { show::page };
            look(amqp, plan, &which, write, false).await
        }
        Command::Replay { which } => replay::run(amqp, plan, which).await,
        Command::Export { which } => look(amqp, plan, which, record::write, false).await,
        Command::Drop { which, yes } => look(amqp, plan, which, line, *yes).await,
        Command::Restore { file, .. } => restore::run(amqp, plan, file).await,
    }
}

/// Writes the selected letters, and removes them if `removes` is set.
async fn look(
    amqp: &Amqp,
    plan: &Plan,
    which: &Which,
    write: fn(&Message) -> String,
    removes: bool,
) -> Result<Count, Error> {
    let mut scan = Scan::begin(amqp, plan, which).await?;
    while let Some(letters) = scan.next().await? {
        for letter in letters {
            if output::data(&(write(&letter.message) + "\n")) != Exit::Good {
                return Err(Error::NotWritten);
            }
            if removes {
                scan.remove(&letter).await?;
            }
        }
    }
    scan.end().await
}

fn line(message: &Message) -> String {
    Letter::of(message).to_string()
}

fn summary(message: &Message) -> String {
    json::compact(&Letter::of(message).members().into_iter().collect())
}
