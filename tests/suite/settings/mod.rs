//! Settings in several files, and commands without secrets.

mod includes;
mod secrets;

use tempfile::TempDir;

use crate::program::{Program, trunkline};

/// A project with one route and its test.
struct Folder(TempDir);

impl Folder {
    fn new(settings: &str) -> Self {
        // The name has characters that are special in a pattern.
        let folder = Self(tempfile::Builder::new().prefix("[a]").tempdir().expect("a folder"));
        folder.write("trunkline.yaml", settings);
        folder.write("routes/a.yaml", "from: { amqp: { queue: a } }\nsteps:\n  - to: { amqp: { routing_key: b } }\n");
        folder.write("routes/a.test.yaml", "- { name: passes, send: { text: x }, expect: {} }\n");
        folder
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        std::fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        std::fs::write(path, text).expect("written");
    }

    fn command(&self, line: &str) -> Program {
        trunkline().folder(self.0.path()).args(line.split(' '))
    }

    /// Returns the diagnostics of `check`, each with its place.
    fn findings(&self, variables: &[(&str, &str)]) -> Vec<String> {
        let check = self.command("check --format json");
        let out = variables.iter().fold(check, |check, (name, value)| check.env(name, value)).run();
        let report: serde_json::Value = serde_json::from_str(&out.stdout).expect("is JSON");
        let line = |one: &serde_json::Value| {
            let text = |key: &str| one[key].as_str().expect("is text").to_owned();
            format!("{}:{}:{} {}", text("file"), one["line"], one["column"], text("message"))
        };
        report["diagnostics"].as_array().expect("is a list").iter().map(line).collect()
    }
}
