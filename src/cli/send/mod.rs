//! `trunkline send`: sends one message to a route's queue like a participant, or to its HTTP path like a caller.

mod embedded;
mod http;

use std::path::{Path, PathBuf};
use std::time::Duration;

use uuid::Uuid;

use crate::adapter::amqp::Amqp;
use crate::config::Purpose;
use crate::config::settings::{Broker, Connection};
use crate::contract::Format;
use crate::endpoint::Adapter;
use crate::endpoint::settings::parse_duration;
use crate::format::csv;
use crate::message::{Field, Message, Text};
use crate::ops::send::{Error, error_of, send};
use crate::route::Plan;

use super::{Exit, broker_session, input, output};

/// The message to send.
#[derive(Debug, clap::Args)]
pub(super) struct Letter {
    /// The route, such as `chat/order-status`.
    route: String,
    /// The message's body; `-` is standard input.
    file: PathBuf,
    /// Wait for the route's reply and print it. The time limit is 30s unless DURATION is set.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, require_equals = true, default_missing_value = "30s", value_parser = duration)]
    wait: Option<Duration>,
    /// A header of the message, such as `priority=high`.
    #[arg(long = "header", value_name = "NAME=TEXT", value_parser = super::pair)]
    headers: Vec<(String, String)>,
    /// Send to the bus that runs on this machine with `--embedded`, at the address `ops.listen`.
    #[arg(long)]
    embedded: bool,
    /// Send to the HTTP path of the route, and print the response. `--header` then sets headers of the request, such as
    /// `x-api-key=…`, values of the path, such as `path-id=17`, and query parameters, such as `query-page=2`.
    #[arg(long, conflicts_with_all = ["wait", "embedded"])]
    http: bool,
}

fn duration(text: &str) -> Result<Duration, String> {
    parse_duration(text).ok_or_else(|| "write a duration, such as `10s`".to_owned())
}

pub(super) fn run(dir: &Path, letter: &Letter) -> Exit {
    let project = match broker_session::project(dir, Purpose::Run) {
        Ok(project) => project,
        Err(end) => return end,
    };
    let Some(plan) = project.plans.iter().find(|plan| plan.name() == letter.route) else {
        return output::no_route(&project, &letter.route);
    };
    if letter.wait.is_some() && plan.reply().is_none() {
        let hint = "omit `--wait`, or add `reply: {}` to the route";
        return output::misuse(&format!("the route `{}` does not reply", letter.route), Some(hint));
    }
    let message = match message(plan, letter) {
        Ok(message) => message,
        Err(end) => return end,
    };
    if letter.http {
        let listener = plan.door().and_then(|door| Some((project.settings.http.listeners.get(&*door.listener)?, door)));
        return match listener {
            Some((listener, door)) => http::send(listener, door, message),
            None => output::misuse(&format!("the route `{}` has no HTTP path", letter.route), Some("omit `--http`")),
        };
    }
    let id = message.properties.message_id.clone().unwrap_or_default();
    let sent = match &project.settings.broker {
        Broker::Amqp(connection) if !letter.embedded => {
            broker_session::at_broker(to_rabbitmq(connection, dir, plan, message, letter.wait))
        }
        _ => broker_session::at_broker(embedded::send(project.settings.ops.listen, plan.queue(), message, letter.wait)),
    };
    match sent {
        Err(end) => end,
        Ok(Err(reason)) => output::misuse(&reason, None),
        Ok(Ok(reply)) => {
            output::say(&format!("sent to `{}` with the message_id {id}", plan.queue()));
            match reply {
                None => Exit::Good,
                Some(Ok(body)) => output::line(&body),
                Some(Err(error)) => {
                    output::say(&format!("the reply reports an error: {error}"));
                    Exit::Invalid
                }
            }
        }
    }
}

/// A reply: its body, or the error that it reports.
type Reply = Result<Vec<u8>, String>;

async fn to_rabbitmq(
    connection: &Connection,
    dir: &Path,
    plan: &Plan,
    message: Message,
    wait: Option<Duration>,
) -> Result<Option<Reply>, String> {
    let settings = connection.adapter(dir).map_err(|error| format!("a certificate cannot be read: {error}"))?;
    let amqp = Amqp::new(settings).map_err(|error| error.to_string())?;
    let sent = async {
        let session = amqp.open().await?;
        let reply = send(&*session, plan.queue(), message, wait).await?;
        session.close().await;
        Ok(reply)
    };
    let reply = sent.await.map_err(|error: Error| error.to_string())?;
    Ok(reply.map(|reply| match error_of(&reply) {
        Some(error) => Err(error.to_owned()),
        None => Ok(reply.body.to_vec()),
    }))
}

fn message(plan: &Plan, letter: &Letter) -> Result<Message, Exit> {
    let mut message = Message { body: input::document(&letter.file, plan.limits())?, ..Message::default() };
    let header = |(name, value): &(String, String)| (Text::from(name.as_str()), Field::text(value.as_str()));
    message.headers = letter.headers.iter().map(header).collect();
    message.properties.delivery_mode = Some(2);
    message.properties.message_id = Some(Text::from(Uuid::now_v7().to_string()));
    message.properties.content_type = content_type(plan, &letter.file).map(Text::borrowed);
    Ok(message)
}

/// Returns the content type of the contract that the route accepts, or else that of the file's extension.
fn content_type(plan: &Plan, file: &Path) -> Option<&'static str> {
    let mut formats = plan.taken().into_iter().map(|contract| contract.format());
    let first = formats.next().filter(|first| formats.all(|other| other == *first));
    if first.is_none() && input::is_csv(file) {
        return Some(csv::MEDIA_TYPE);
    }
    let by_ending = || match file.extension()?.to_str()? {
        "json" => Some(Format::Json),
        "xml" => Some(Format::Xml),
        _ => None,
    };
    Some(match first.or_else(by_ending)? {
        Format::Json => "application/json",
        Format::Xml => "application/xml",
    })
}
