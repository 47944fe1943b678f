//! `trunkline trace`: traces one message through a route, step by step, without a broker.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::config::{Environment, Project};
use crate::diagnostic::did_you_mean;
use crate::endpoint::{BrokerAddress, Delivery, Tag};
use crate::format::{csv, json};
use crate::message::{Field, Limits, Message, Text, Value};
use crate::route::Outcome;
use crate::testing::case::{Act, Case, Conversation, Part, Turn};
use crate::testing::endpoints::Endpoints;
use crate::testing::http;
use crate::testing::model::Fail;
use crate::testing::suite::Suite;
use crate::testing::trace::{Trace, follow, trace};
use crate::testing::wiring::Wiring;

use super::{Exit, input, output};

/// The reply address of the message.
const REPLY_TO: &str = "amq.gen-trace";

/// The options of the command.
pub(super) struct Options<'a> {
    pub(super) route: &'a str,
    pub(super) message: &'a Path,
    /// Whether to trace the other routes that the message reaches.
    pub(super) follow: bool,
    pub(super) participants: &'a [(String, String)],
    pub(super) headers: &'a [(String, String)],
    /// The HTTP caller that has sent the message.
    pub(super) caller: Option<&'a str>,
    pub(super) claims: Option<&'a Value>,
    pub(super) roles: &'a [String],
}

/// Reads the value of `--claims`.
pub(super) fn claims(text: &str) -> Result<Value, String> {
    match json::read_text(text, &Limits::default()).map_err(|violation| violation.to_string())? {
        claims @ Value::Object(_) => Ok(claims),
        other => Err(format!("expected an object, found {}", other.type_name())),
    }
}

pub(super) fn run(dir: &Path, asked: &Options<'_>) -> Exit {
    match traced(dir, asked) {
        Ok(end) | Err(end) => end,
    }
}

fn traced(dir: &Path, asked: &Options<'_>) -> Result<Exit, Exit> {
    let project = Project::load(dir, &Environment::offline());
    let Some(plan) = project.plans.iter().find(|plan| plan.name() == asked.route) else {
        return Err(output::no_route(&project, asked.route));
    };
    if asked.follow {
        // A route with errors would look like a participant outside the bus.
        output::refuse_broken(&project).map_or(Ok(()), Err)?;
    }
    let limits = plan.limits();
    let mut message = message(asked.message, limits)?;
    let name_header = plan.sources().iter().find_map(|source| source.feed.name_header());
    if let Some((header, name)) = name_header.zip(asked.message.file_name()) {
        message.headers.insert(Text::borrowed(header), Field::text(name.to_string_lossy().as_ref()));
    }
    for (name, value) in asked.headers {
        message.headers.insert(Text::from(name.as_str()), Field::text(value.as_str()));
    }
    let wiring = Wiring::of_project(&project);
    if let Some(caller) = asked.caller {
        http::enter_as(&mut message, plan.name(), caller, asked.roles, wiring.claims(caller, asked.claims.cloned()));
    }
    if plan.reply().is_some() {
        message.properties.reply_to = Some(Text::from(REPLY_TO));
    }
    let address = BrokerAddress { exchange: Text::new(), routing_key: plan.queue().clone() };
    let endpoints = if asked.follow { Endpoints::across(plan, &wiring.reachable([plan])) } else { Endpoints::of(plan) };
    let case = Arc::new(Case {
        state: Vec::new(),
        wait: Duration::ZERO,
        name: asked.route.to_owned(),
        span: 0..0,
        whole: 0..0,
        sent_files: Vec::new(),
        before: Vec::new(),
        delivery: Delivery { tag: Tag(1), redelivered: false, address, message },
        at: SystemTime::now(),
        parts: asked.participants.iter().map(|given| part(&endpoints, given, limits)).collect::<Result<_, _>>()?,
        expect: None,
        conversation: None,
    });
    Ok(show(&match asked.follow {
        true => follow(&case, &Conversation::of_case(plan, &case, endpoints, wiring), output::colours()),
        false => trace(plan, &case, output::colours()),
    }))
}

/// Traces a case of a route's test file.
pub(super) fn case(dir: &Path, route: &str, name: &str) -> Result<Exit, Exit> {
    let project = Project::load(dir, &Environment::offline());
    let plan = project.plans.iter().find(|plan| plan.name() == route).filter(|_| project.is_sound());
    let plan = plan.ok_or_else(|| output::no_route(&project, route))?;
    let is_its_file = |path: &str| path.strip_suffix(".test.yaml") == plan.file().path.strip_suffix(".yaml");
    let suite = Suite::load(dir, &project, is_its_file).map_err(|wrong| {
        output::diagnostics(&wrong);
        output::misuse(&format!("the tests are broken: {}", output::summary(&wrong)), None)
    })?;
    let cases = || suite.files.iter().flat_map(|file| &file.cases);
    let Some(case) = cases().find(|case| case.name == name) else {
        let similar = did_you_mean(name, cases().map(|case| case.name.as_str()));
        let hint = similar.map(|similar| format!("did you mean `{similar}`?"));
        return Err(output::misuse(&format!("the route `{route}` has no case `{name}`"), hint.as_deref()));
    };
    Ok(show(&match &case.conversation {
        Some(conversation) => follow(case, conversation, output::colours()),
        None => trace(plan, case, output::colours()),
    }))
}

fn show(trace: &Trace) -> Exit {
    match (output::data(&trace.text), trace.ending) {
        (Exit::Good, Outcome::DeadLettered | Outcome::Kept) => Exit::Invalid,
        (end, _) => end,
    }
}

/// Creates a participant that treats every message in the same way: it answers with a file, or it fails.
fn part(endpoints: &Endpoints, (name, does): &(String, String), limits: &Limits) -> Result<Part, Exit> {
    let Some(role) = endpoints.role(name) else {
        let names = endpoints.names();
        let hint = match did_you_mean(name, names.iter().map(String::as_str)) {
            Some(similar) => format!("did you mean `{similar}`?"),
            None => format!("the route sends to or calls {}", names.join(", ")),
        };
        return Err(output::misuse(&format!("the route has no participant `{name}`"), Some(&hint)));
    };
    let status = does.parse().ok().filter(|status| role.is_http() && (200..600).contains(status));
    let act = match (does.as_str(), status) {
        (_, Some(status)) => Act::Reply(Box::new(http::answer(Message::default(), status))),
        ("timeout", _) => Act::Fail(Fail::Timeout),
        ("nack", _) => Act::Fail(Fail::Nack),
        ("unroutable", _) => Act::Fail(Fail::Unroutable),
        ("connection", _) => Act::Fail(Fail::Connection),
        (file, _) => Act::Reply(Box::new(message(Path::new(file), limits)?)),
    };
    Ok(Part { role, span: 0..0, before: Vec::new(), turns: vec![Turn { span: 0..0, expect: None, act }] })
}

/// Creates a message from a file. Its name or its first character determines the content type.
fn message(path: &Path, limits: &Limits) -> Result<Message, Exit> {
    let body = input::document(path, limits)?;
    let text = body.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(&body);
    let first = text.iter().copied().find(|byte| !byte.is_ascii_whitespace());
    let mut message = Message { body, ..Message::default() };
    message.properties.delivery_mode = Some(2);
    message.properties.content_type = match first {
        _ if input::is_csv(path) => Some(Text::from(csv::MEDIA_TYPE)),
        Some(b'<') => Some(Text::from("application/xml")),
        Some(b'{' | b'[') => Some(Text::from("application/json")),
        _ => None,
    };
    Ok(message)
}
