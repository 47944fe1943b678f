//! The environment of the process, as plain data that a test can create.

use std::collections::BTreeMap;

use super::absent::Purpose;

/// Environment variables by name. The settings need all of their secrets from it, unless a command has another purpose.
#[derive(Clone, Default)]
pub struct Environment {
    variables: BTreeMap<String, String>,
    pub(super) purpose: Purpose,
}

/// The prefix of variables that override settings.
const PREFIX: &str = "TRUNKLINE__";

impl Environment {
    /// Reads the environment of this process, without variables that are not UTF-8.
    pub fn of_process() -> Self {
        Self::for_purpose(Purpose::Run)
    }

    /// Reads the environment of this process for a command that connects to nothing.
    pub(crate) fn offline() -> Self {
        Self::for_purpose(Purpose::Offline)
    }

    /// Reads the environment of this process. Secrets that are not needed for the purpose may be absent.
    pub(crate) fn for_purpose(purpose: Purpose) -> Self {
        let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        };
        Self { variables: std::env::vars_os().filter_map(text).collect(), purpose }
    }

    /// Returns the value of a variable.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    /// Sets a variable.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.variables.insert(name.to_owned(), value.to_owned());
        self
    }

    /// Returns the overrides of settings: variable, path of keys, value. `TRUNKLINE__BROKER__URL` is `broker.url`.
    pub(super) fn overrides(&self) -> impl Iterator<Item = (&str, Vec<String>, &str)> {
        self.variables.iter().filter_map(|(name, value)| {
            let path = name.strip_prefix(PREFIX)?.split("__").map(str::to_ascii_lowercase).collect();
            Some((name.as_str(), path, value.as_str()))
        })
    }
}
