//! Finds HTTP settings that are valid but do not work as written. No finding keeps the bus from starting.
//!
//! A message names keys and never their values, which may be secrets.

mod callers;
mod listeners;
mod routes;
mod section;
mod signatures;
mod targets;

use std::path::Path;
use std::sync::Arc;

use crate::config::layers::Layers;
use crate::config::{Environment, Settings};
use crate::diagnostic::Diagnostic;
use crate::route::Plan;
use crate::route::plan::door::Door;

use super::Rate;
use section::Section;

/// Returns the findings in the settings and routes of a project that has no errors.
pub(crate) fn review(
    folder: &Path,
    environment: &Environment,
    settings: &Settings,
    plans: &[Arc<Plan>],
) -> Vec<Diagnostic> {
    let (http, mut found) = (&settings.http, Vec::new());
    let doors: Vec<&Door> = plans.iter().filter_map(|plan| plan.door()).collect();
    // Settings and plans keep no places, so their files are parsed again. All settings may be in the environment.
    if let Some(layers) = Settings::places(folder, environment) {
        let mut root = Section::root(&layers, &mut found);
        let mut at = root.below("http");
        listeners::review(settings, &mut at.below("listeners"));
        callers::review(http, &doors, &mut at.below("callers"));
        targets::review(http, &mut at.below("targets"));
    }
    for plan in plans {
        if let Some(door) = plan.door()
            && let Ok(layers) = Layers::read(plan.file(), &Environment::default())
        {
            routes::review(http, door, &mut Section::root(&layers, &mut found).below("from").below("http"));
        }
    }
    found
}

/// Reviews the key `rate` of a caller or target.
fn rate(rate: Option<Rate>, at: &mut Section<'_>) {
    if rate.is_some_and(|rate| rate.messages == 0 || rate.per.0.is_zero()) {
        at.warn("rate", "a rate with 0 is not applied as written", "write more than 0 for `messages` and `per`");
    }
}

/// Reports whether a URL is reached without TLS.
fn is_plain_http(url: &str) -> bool {
    url::Url::parse(url).is_ok_and(|url| url.scheme() == "http")
}
