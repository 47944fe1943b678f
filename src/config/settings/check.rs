//! Checks that types cannot express: whether the settings fit together, and fit this machine.

use std::path::Path;

use crate::adapter::amqp::{Amqp, AmqpSettings};
use crate::adapter::management::Management;
use crate::config::http::Grant;
use crate::config::layers::Layers;
use crate::diagnostic::Diagnostic;
use crate::route::engine::reply_address::{PATTERN_HINT, is_pattern};

use super::{Broker, InFlight, Queues, Settings, Tls};

/// Maximum depth of nesting. Readers and evaluators need a stack frame for each level, and this many fit into any
/// stack.
const MOST_LEVELS: usize = 256;

/// Minimum length of the key that signs headers. Older keys may be shorter: one may be the broker's password.
const SHORTEST_KEY: usize = 16;

/// More threads than any machine has cores.
const MOST_THREADS: usize = 1024;

impl Settings {
    /// Returns all errors, each at its place.
    pub(super) fn check(&self, layers: &Layers, folder: &Path) -> Vec<Diagnostic> {
        let mut wrong = Vec::new();
        let mut add = |path: &[&str], message: String, hint: &str| {
            wrong.extend(layers.error(path, message).map(|found| found.hint(hint)));
        };
        if let Broker::Amqp(connection) = &self.broker {
            if let Err(error) = Amqp::new(AmqpSettings { url: connection.url.clone(), ..AmqpSettings::default() }) {
                let hint = "write `amqp://user:password@host:5672/%2f`, or `broker: embedded`";
                add(&["broker", "url"], error.to_string(), hint);
            }
            if let Some(Err(error)) = connection.management.as_deref().map(Management::new) {
                let hint = "write `http://user:password@host:15672`, or remove it";
                add(&["broker", "management"], error.to_string(), hint);
            }
            if let Some(key) = connection.signing_keys.first()
                && key.len() < SHORTEST_KEY
            {
                let message = format!("a key of {} bytes can be guessed", key.len());
                let hint = "use a random text of at least 16 bytes, for example from `openssl rand -base64 32`";
                add(&["broker", "signing_keys"], message, hint);
            }
            let Tls { ca, certificate, key } = &connection.tls;
            if certificate.is_some() != key.is_some() {
                let message = "a client certificate needs both `certificate` and `key`".to_owned();
                add(&["broker", "tls"], message, "set both or neither");
            }
            for (name, path) in [("ca", ca), ("certificate", certificate), ("key", key)] {
                if let Some(Err(error)) = path.as_ref().map(|path| std::fs::metadata(folder.join(path))) {
                    let message = format!("the file cannot be read: {error}");
                    add(&["broker", "tls", name], message, "name a PEM file, relative to the project's folder");
                }
            }
        }
        for (name, target) in self.http.targets.iter().filter(|_| self.store.is_none()) {
            if target.oauth.as_ref().is_some_and(|oauth| oauth.grant == Grant::RefreshToken) {
                let message = "a refresh token needs a store, because the provider can replace it".to_owned();
                add(&["http", "targets", name, "oauth", "grant"], message, "add `store: { path: state/keys.redb }`");
            }
        }
        if !self.ops.listen.ip().is_loopback() && !self.ops.allow_remote {
            let message = format!("`{}` is reachable from other machines", self.ops.listen);
            let hint = "add `allow_remote: true` if that is intended, or listen on 127.0.0.1";
            add(&["ops", "listen"], message, hint);
        }
        if self.reload.http && !self.ops.listen.ip().is_loopback() {
            let message = format!("anyone who can connect to `{}` could reload the bus", self.ops.listen);
            add(&["reload", "http"], message, "listen on 127.0.0.1, or remove `http` and use SIGHUP or `watch`");
        }
        if self.reload.watch.is_some_and(|every| every.0.is_zero()) {
            add(&["reload", "watch"], "the files cannot be checked continuously".to_owned(), "write `5s` or more");
        }
        if let Some(wrong) = self.replies.to.iter().find(|pattern| !is_pattern(pattern)) {
            add(&["replies", "to"], format!("`{wrong}` is not a reply address"), PATTERN_HINT);
        }
        if let Err(error) = self.log.level.parse::<tracing_subscriber::EnvFilter>() {
            let hint = "write `info`, or directives such as `info,trunkline=debug`";
            add(&["log", "level"], format!("`{}` is not a log level: {error}", self.log.level), hint);
        }
        if let Some(store) = &self.store {
            store.check(&mut add);
        }
        self.http.check(folder, &mut add);
        if let (Some(name), None) = (self.http.streams.keys().next(), &self.store) {
            let message = "a stream keeps its events in the store, but the settings have none".to_owned();
            add(&["http", "streams", name], message, "add `store: { path: state/store.redb }`");
        }
        for (url, path) in &self.schemas.locations {
            if !folder.join(&self.directories.schemas).join(path).exists() {
                let message = format!("`{path}` is not in `{}/`", self.directories.schemas);
                add(&["schemas", "locations", url], message, "write a path below the folder of schemas");
            }
        }
        for (name, value) in [("depth", self.limits.depth), ("nodes", self.limits.nodes)] {
            if value == 0 {
                add(&["limits", name], format!("a limit of 0 for `{name}` refuses every message"), "write 1 or more");
            }
        }
        let InFlight { bytes, total_bytes, total_messages, calls: _ } = self.in_flight;
        let all = [("bytes", bytes.0), ("total_bytes", total_bytes.0), ("total_messages", total_messages)];
        for (name, _) in all.into_iter().filter(|(_, value)| *value == 0) {
            add(&["in_flight", name], format!("a limit of 0 for `{name}` blocks every message"), "write 1 or more");
        }
        let Queues { bytes, waiting_bytes, dead_letter_bytes } = self.queues;
        let sizes = [("bytes", bytes), ("waiting_bytes", waiting_bytes), ("dead_letter_bytes", dead_letter_bytes)];
        for (name, _) in sizes.into_iter().filter(|(_, size)| size.0 == 0) {
            add(&["queues", name], "a queue of 0 bytes accepts no messages".to_owned(), "write a size such as `2GiB`");
        }
        if let Some(threads) = self.threads.filter(|threads| *threads > MOST_THREADS) {
            add(
                &["threads"],
                format!("{threads} threads only wait for each other"),
                "write at most the number of cores",
            );
        }
        if self.limits.depth > MOST_LEVELS {
            let message = format!("{} levels of nesting are more than the engine supports", self.limits.depth);
            add(&["limits", "depth"], message, &format!("write a number from 1 to {MOST_LEVELS}"));
        }
        wrong
    }
}
