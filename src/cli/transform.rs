//! `trunkline transform`: runs one mapping on one document, once or whenever a file changes.

use std::io::IsTerminal;
use std::path::Path;
use std::time::SystemTime;

use crate::config::{Environment, Fingerprint, Project, Settings};
use crate::diagnostic::{codes, did_you_mean};
use crate::endpoint::{BrokerAddress, Delivery, Tag};
use crate::message::{Message, Text, Value};
use crate::route::engine::variables;
use crate::transform::VARIABLES;

use super::watch::until_changed;
use super::{Exit, input, output};

/// Runs the mapping after each change, until the program is stopped.
pub(super) fn watch(dir: &Path, name: &str, file: &Path) -> Exit {
    if file == Path::new("-") {
        return output::misuse("standard input cannot be watched", Some("name the document's file"));
    }
    loop {
        let before = seen(dir, file);
        if std::io::stdout().is_terminal() {
            // Clear the screen, so that it shows only the current result.
            output::data("\u{1b}[2J\u{1b}[H");
        }
        run(dir, name, file);
        output::say("waiting for changes; Ctrl-C ends");
        until_changed(&before, || seen(dir, file));
    }
}

/// Returns a fingerprint of the project's files and the document.
fn seen(dir: &Path, file: &Path) -> (Fingerprint, Option<(u64, Option<SystemTime>)>) {
    let settings = Settings::load(dir, &Environment::offline()).unwrap_or_default();
    let document = std::fs::metadata(file).ok().map(|found| (found.len(), found.modified().ok()));
    (Fingerprint::of(dir, &settings), document)
}

pub(super) fn run(dir: &Path, name: &str, file: &Path) -> Exit {
    let mut project = Project::load(dir, &Environment::offline());
    project.diagnostics.retain(|one| one.code != codes::PROJECT_EMPTY);
    let Some(transform) = project.transforms.get(name) else {
        if let Some(end) = output::refuse_broken(&project) {
            return end;
        }
        let similar = did_you_mean(name, project.transforms.keys().map(String::as_str));
        let hint = similar.map(|similar| format!("did you mean `{similar}`?"));
        return output::misuse(&format!("no transform `{name}`"), hint.as_deref());
    };
    let limits = &project.settings.limits.message();
    let body = match input::document(file, limits) {
        Ok(body) => body,
        Err(end) => return end,
    };
    let document = match transform.from().read(&body, limits) {
        Ok(document) => document,
        Err(violations) => return output::violations(file, &violations),
    };
    let message = Message { body: body.clone(), ..Message::default() };
    let delivery = Delivery { tag: Tag(1), redelivered: false, address: BrokerAddress::queue(Text::new()), message };
    let value = |name| if name == "message" { variables::message(&delivery, SystemTime::now()) } else { Value::Null };
    let variables = VARIABLES.map(value);
    let mapped = match transform.run(&document, &variables, limits) {
        Ok(mapped) => mapped,
        Err(failure) => {
            output::say(&failure.to_string());
            return Exit::Invalid;
        }
    };
    match transform.to().write(&mapped, limits) {
        Ok(body) => output::line(&body),
        Err(violations) => {
            output::say(&format!("the result of `{name}` is not valid:"));
            output::violations(file, &violations)
        }
    }
}
