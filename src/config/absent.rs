//! Settings whose secrets are absent. A command that does not use such a setting works without it.
//!
//! A text keeps its reference as written, and a value of another type gets its default. Only the checks of the settings
//! see stand-ins, in a copy that is dropped afterwards. So no command can connect or sign with one.

use config::{Value, ValueKind};
use serde::de::DeserializeOwned;

use crate::diagnostic::Diagnostic;

use super::decode::{Cause, decode};
use super::layers::Layers;

/// The purpose for which a command reads the settings. It determines the secrets that must be present.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The command uses all settings.
    #[default]
    Run,
    /// The command compiles the project, and connects to nothing.
    Offline,
    /// The command also connects to the broker over AMQP.
    Broker,
    /// The command also uses the broker's management API.
    Management,
}

impl Purpose {
    /// Returns whether the command uses a setting.
    pub(super) fn needs(self, path: &[String]) -> bool {
        match keys(path).as_slice() {
            // These sections determine the result of a route.
            ["directories" | "schemas" | "limits" | "queues" | "replies" | "values", ..] => true,
            ["broker"] | ["broker", "url" | "tls" | "signing_keys", ..] => self != Self::Offline,
            ["broker", "management"] => matches!(self, Self::Run | Self::Management),
            _ => self == Self::Run,
        }
    }
}

fn keys(path: &[String]) -> Vec<&str> {
    path.iter().map(String::as_str).collect()
}

/// The paths of the settings whose secrets are absent.
#[derive(Debug, Default)]
pub(super) struct Absent(pub(super) Vec<Vec<String>>);

impl Absent {
    /// Decodes the settings. Removes each absent value that is not a text, such as a port.
    pub(super) fn decode<T: DeserializeOwned>(&self, layers: &mut Layers) -> Result<T, Diagnostic> {
        // Each round removes a value, so the loop ends.
        loop {
            let (found, cause) = match decode(layers) {
                Ok(settings) => return Ok(settings),
                Err(failed) => *failed,
            };
            let path = match cause {
                Some(Cause::Text(path)) if self.0.contains(&path) => path,
                Some(Cause::MissingKey(map)) if layers.unchecked.contains(&map) => map,
                _ => return Err(found),
            };
            if !remove(&mut layers.root, &path) {
                return Err(found);
            }
            // The default may not fit the values next to it.
            layers.unchecked.push(surrounding(&path));
        }
    }

    /// Prepares the layers for the checks. Each absent text gets a valid stand-in, or is excluded from the checks.
    pub(super) fn substitute(&self, layers: &mut Layers) {
        for path in &self.0 {
            match (stand_in(&layers.root, path), value_mut(&mut layers.root, path)) {
                (Some(text), Some(value)) => value.kind = ValueKind::String(text.to_owned()),
                _ if is_key_file(path) => layers.unchecked.push(surrounding(path)),
                _ => layers.unchecked.push(path.clone()),
            }
        }
    }
}

/// Returns whether a setting names the file of a private key, which is a secret too.
pub(super) fn is_key_file(path: &[String]) -> bool {
    matches!(keys(path).as_slice(), [.., "tls", "key"])
}

/// Returns a text that passes the checks of a setting. A target or caller is checked as a whole, so its other values can
/// be checked only if each absent one has a stand-in.
fn stand_in(root: &Value, path: &[String]) -> Option<&'static str> {
    /// 32 bytes in Base64: a shared secret, or a key of Ed25519.
    const KEY: &str = "YWJzZW50LWFic2VudC1hYnNlbnQtYWJzZW50LWFic2U=";
    match keys(path).as_slice() {
        ["store", "redis"] => Some("redis://absent.invalid"),
        ["http", .., "url" | "token_url" | "jwks_url" | "issuer" | "proxy"] => Some("http://localhost"),
        ["http", .., "api_keys", _] => Some("0000000000000000000000000000000000000000000000000000000000000000"),
        ["http", .., "bearer" | "user" | "password" | "client_id" | "client_secret" | "verify_token" | "audience"]
        | ["http", "targets", _, "oauth", "refresh_token"]
        | ["http", "targets", _, "session", "headers" | "body", _]
        | ["http", "targets", _, "headers", _] => Some("absent"),
        [signature @ .., "secrets", _] => {
            let has = |key: &str, word: &str| text(root, &[signature, &[key]].concat()) == Some(word);
            let is_ecdsa = has("scheme", "sendgrid") || has("algorithm", "ecdsa-p256");
            (!is_ecdsa).then_some(KEY)
        }
        _ => None,
    }
}

/// Returns the path of the map around a value, or of the value itself at the top.
fn surrounding(path: &[String]) -> Vec<String> {
    path.iter().take(path.len().saturating_sub(1).max(1)).cloned().collect()
}

fn text<'a>(root: &'a Value, path: &[&str]) -> Option<&'a str> {
    let below = |value: &'a Value, key: &&str| match &value.kind {
        ValueKind::Table(entries) => entries.get(*key),
        _ => None,
    };
    match &path.iter().try_fold(root, below)?.kind {
        ValueKind::String(text) => Some(text),
        _ => None,
    }
}

fn value_mut<'a>(root: &'a mut Value, path: &[String]) -> Option<&'a mut Value> {
    path.iter().try_fold(root, |value, key| match &mut value.kind {
        ValueKind::Table(entries) => entries.get_mut(key),
        ValueKind::Array(items) => items.get_mut(key.parse::<usize>().ok()?),
        _ => None,
    })
}

/// Removes a value from its map, or the list that has it. Returns whether there was one.
fn remove(root: &mut Value, path: &[String]) -> bool {
    let Some((key, around)) = path.split_last() else { return false };
    match value_mut(root, around).map(|value| &mut value.kind) {
        Some(ValueKind::Table(entries)) => entries.shift_remove(key).is_some(),
        Some(_) => remove(root, around),
        None => false,
    }
}
