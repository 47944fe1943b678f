//! `trunkline check`: reports all errors of a project and its test files at once.

use std::path::Path;

use serde::Serialize;

use crate::config::{Environment, Project, Settings, render};
use crate::diagnostic::Severity;
use crate::testing::suite::Suite;

use super::{Exit, Style, output};

#[derive(Serialize)]
struct Report<'a> {
    valid: bool,
    routes: usize,
    transforms: usize,
    diagnostics: Vec<render::Record<'a>>,
    absent_secrets: &'a [String],
}

/// The options of the command.
#[derive(Clone, Copy)]
pub(super) struct Options {
    pub(super) style: Style,
    pub(super) strict: bool,
    pub(super) deny_warnings: bool,
    pub(super) require_secrets: bool,
}

pub(super) fn run(dir: &Path, Options { style, strict, deny_warnings, require_secrets }: Options) -> Exit {
    let environment = if require_secrets { Environment::of_process() } else { Environment::offline() };
    let absent = Settings::absent_secrets(dir, &environment);
    let mut project = Project::load(dir, &environment);
    project.accept_no_routes();
    if project.is_sound() {
        // Test files are checked against the plans of their routes, so the project must compile first.
        project.diagnostics.extend(Suite::load(dir, &project, |_| true).err().unwrap_or_default());
        project.check_mappings(strict);
        project.check_http(dir, &environment);
    }
    let all = &project.diagnostics;
    let limit = if deny_warnings { Severity::Warning } else { Severity::Error };
    let valid = all.iter().all(|diagnostic| diagnostic.severity < limit);
    match style {
        Style::Json => {
            let diagnostics = all.iter().map(render::record).collect();
            let (routes, transforms) = (project.plans.len(), project.transforms.len());
            let report = Report { valid, routes, transforms, diagnostics, absent_secrets: &absent };
            match serde_json::to_string_pretty(&report) {
                Ok(text) => drop(output::data(&(text + "\n"))),
                Err(error) => return output::misuse(&format!("the report cannot be written: {error}"), None),
            }
        }
        Style::Human => {
            output::diagnostics(all);
            if !absent.is_empty() {
                output::say(&format!("note: not checked, because their secrets are absent: {}", absent.join(", ")));
            }
            let found = output::summary(all);
            let routes = output::count(project.plans.len(), "route");
            let transforms = output::count(project.transforms.len(), "transform");
            let contracts = output::count(project.contracts.names().count(), "contract");
            output::say(&match project.is_sound() {
                true => format!("checked {routes}, {transforms}, {contracts}: {found}"),
                false => format!("the project is broken: {found}"),
            });
        }
    }
    match (project.is_sound(), valid) {
        (false, _) => Exit::Misuse,
        (true, false) => Exit::Invalid,
        (true, true) => Exit::Good,
    }
}
