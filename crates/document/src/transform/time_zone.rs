//! The time zones of the IANA database, as mappings and schedules name them.

use jiff::tz::{self, TimeZone};

use crate::diagnostic::did_you_mean;

/// Returns a time zone by its name.
pub fn named(name: &str) -> Option<TimeZone> {
    TimeZone::get(name).ok().filter(|zone| !zone.is_unknown())
}

/// Returns the name that a wrong one probably means.
pub fn similar(name: &str) -> Option<String> {
    let known: Vec<String> = tz::db().available().map(|name| name.to_string()).collect();
    did_you_mean(name, known.iter().map(String::as_str)).map(str::to_owned)
}
