//! `trunkline migrate`: replaces the queues of a route that has gained or lost its order.
//!
//! RabbitMQ can neither change `x-single-active-consumer` nor rename a queue. So messages and bindings wait in two other
//! queues while the route's queue is deleted and declared again. These queues are the only state of a migration, so the
//! command continues wherever it was interrupted.

mod bindings;
mod forward;
mod idle;
mod new_queues;
mod steps;
mod survey;

use std::path::Path;

use crate::adapter::amqp::{Amqp, Maintenance, MoveError, UriError};
use crate::adapter::management::{self, Management};
use crate::config::settings::{Broker, Connection};
use crate::config::{Project, Purpose};
use crate::endpoint::{Adapter, EndpointError};
use crate::route::Plan;
use crate::route::ports::signer::Signer;

use super::{Exit, broker_session, output};

pub(super) use survey::{arrivals_queue, backlog_queue};

/// The conditions that the operator must establish.
const CONDITIONS: &str = "\
Before the migration, stop:
  - all instances of the bus
  - other consumers of these queues
  - programs that publish to them through the default exchange; their messages could be lost
Programs that publish through other exchanges can continue.";

/// The options of the command.
#[derive(Debug, clap::Args)]
pub(super) struct Options {
    /// The route, such as `chat/order-status`.
    route: String,
    /// Migrate the queues instead of describing the migration.
    #[arg(long)]
    yes: bool,
    /// RabbitMQ's management API, such as `http://user:password@host:15672`, instead of `broker.management`. It is
    /// needed to find all bindings.
    #[arg(long, value_name = "URL")]
    management: Option<String>,
    /// Also move messages whose signature no signing key verifies. They lose their control headers, such as their
    /// caller and their attempts.
    #[arg(long)]
    move_unverified: bool,
}

/// Reasons why a migration has stopped.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("a certificate cannot be read: {0}")]
    Certificate(#[from] std::io::Error),
    #[error(transparent)]
    Uri(#[from] UriError),
    #[error(transparent)]
    Broker(#[from] EndpointError),
    #[error(transparent)]
    Management(#[from] management::Error),
    /// The operator must do something first.
    #[error("{reason}")]
    Refused { reason: String, remedy: &'static str },
}

impl Error {
    fn unknown_to_api(subject: &str) -> Self {
        let reason = format!("{subject} is unknown to the management API");
        Self::Refused { reason, remedy: "use the API of the same broker, and check the path in its URL" }
    }
}

impl From<MoveError> for Error {
    fn from(error: MoveError) -> Self {
        match error {
            MoveError::Broker(error) => Self::Broker(error),
            full @ MoveError::Full(_) => Self::Refused {
                reason: full.to_string(),
                remedy: "start the bus, and let it process a part of the queue",
            },
            unverified @ MoveError::Unverified(_) => Self::Refused {
                reason: unverified.to_string(),
                remedy: "use the `broker.signing_keys` of the bus, or its broker password if it has none; \
                    if the signature is forged or its key is gone, add `--move-unverified`",
            },
        }
    }
}

/// A route with the connections to its broker.
struct Migration<'a> {
    project: &'a Project,
    plan: &'a Plan,
    amqp: Amqp,
    broker: Maintenance,
    api: Management,
    signer: Signer,
    /// Whether the signing key is the password of the broker's user.
    signs_with_password: bool,
    moves_unverified: bool,
}

pub(super) fn run(dir: &Path, asked: &Options) -> Result<Exit, Exit> {
    let purpose = if asked.management.is_some() { Purpose::Broker } else { Purpose::Management };
    let project = broker_session::project(dir, purpose)?;
    // The bus must be able to start afterwards.
    output::refuse_broken(&project).map_or(Ok(()), Err)?;
    let plan = project.plans.iter().find(|plan| plan.name() == asked.route);
    let plan = plan.ok_or_else(|| output::no_route(&project, &asked.route))?;
    let Broker::Amqp(connection) = &project.settings.broker else {
        return Err(output::misuse("the broker is `embedded`: it is empty at every start", None));
    };
    let Some(management) = asked.management.as_deref().or(connection.management.as_deref()) else {
        let hint = "enable the plugin `rabbitmq_management`, and set `broker.management` or use `--management URL`";
        return Err(output::misuse("only the management API knows all bindings of a queue", Some(hint)));
    };
    let done = broker_session::at_broker(async {
        let migration = Migration::open(dir, &project, plan, connection, management, asked.move_unverified).await?;
        let end = if asked.yes { migration.migrate().await } else { migration.describe().await };
        migration.broker.close().await;
        end
    })?;
    done.map_err(|error| {
        let hint = match &error {
            Error::Refused { remedy, .. } => format!("{remedy}; then run the command again"),
            _ => "run the command again; it continues where it has stopped".to_owned(),
        };
        output::misuse(&error.to_string(), Some(&hint))
    })
}

impl<'a> Migration<'a> {
    async fn open(
        dir: &Path,
        project: &'a Project,
        plan: &'a Plan,
        connection: &Connection,
        management: &str,
        moves_unverified: bool,
    ) -> Result<Self, Error> {
        let settings = connection.adapter(dir)?;
        let api = Management::new(management)?.with_certificates(&settings);
        let amqp = Amqp::new(settings)?;
        let (broker, signer) = (amqp.maintenance().await?, Signer::new(amqp.secrets()));
        let signs_with_password = connection.signing_keys.is_empty();
        Ok(Self { project, plan, amqp, broker, api, signer, signs_with_password, moves_unverified })
    }

    /// Warns if the signing key depends on the account with which the command runs.
    fn warn_of_password(&self) {
        if self.signs_with_password {
            output::say(&format!(
                "warning: without `broker.signing_keys`, this command signs with the password of `{}`; \
                if the bus has another key or password, moved messages lose their exchange and routing key",
                self.amqp.user()
            ));
        }
    }

    /// Returns the management API's answer about a queue. Refuses to continue if only AMQP finds the queue, because
    /// its bindings and messages would count as absent.
    async fn of_queue<T>(&self, queue: &str, answer: Option<T>) -> Result<Option<T>, Error> {
        if answer.is_none() && self.broker.count(queue).await?.is_some() {
            return Err(Error::unknown_to_api(&format!("the queue `{queue}`")));
        }
        Ok(answer)
    }

    /// Prints the changes that a migration would make.
    async fn describe(&self) -> Result<Exit, Error> {
        let jobs = self.survey().await?;
        if jobs.is_empty() {
            return Ok(self.nothing_to_do());
        }
        let conditions = jobs.iter().any(survey::Job::replaces).then(|| format!("{CONDITIONS}\n"));
        output::data(&jobs.iter().map(ToString::to_string).chain(conditions).collect::<String>());
        self.warn_of_password();
        output::say("nothing has changed; `--yes` migrates");
        Ok(Exit::Invalid)
    }

    fn nothing_to_do(&self) -> Exit {
        output::say(&format!("the queues of `{}` need no migration", self.plan.name()));
        Exit::Good
    }
}
