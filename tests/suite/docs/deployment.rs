//! Checks that the files in `deploy/` are valid.

use std::process::Command;

use serde_json::Value;

use trunkline::config::{Environment, Settings};
use trunkline::diagnostic::{SourceFile, yaml};

use super::root;

#[test]
fn the_files_for_deployment_are_sound() {
    let folder = root().join("deploy");
    for name in ["compose.yaml", "prometheus.yml", "alerts.yml"] {
        let file = SourceFile::new(name, std::fs::read_to_string(folder.join(name)).expect("readable"));
        let read: Result<serde_json::Value, _> = yaml::parse(&file);
        assert!(read.is_ok(), "{name}: {:?}", read.err());
    }
    let linters: [(&str, &[&str]); 2] = [
        ("promtool", &["check", "config", "prometheus.yml"]),
        ("systemd-analyze", &["verify", "--recursive-errors=no", "trunkline.service"]),
    ];
    for (linter, arguments) in linters {
        let said = Command::new(linter).args(arguments).current_dir(&folder).output();
        let said = said.unwrap_or_else(|error| panic!("{linter}: {error}; `make test` installs it"));
        let text = format!("{}{}", String::from_utf8_lossy(&said.stdout), String::from_utf8_lossy(&said.stderr));
        // The program is not installed on the test machine.
        assert!(said.status.success() || text.contains("is not executable"), "{linter}: {text}");
    }
}

fn read(path: &str) -> Value {
    let text = std::fs::read_to_string(root().join(path)).expect("readable");
    yaml::parse(&SourceFile::new(path, text)).expect("YAML")
}

/// Returns one annotation of every alert.
fn of_alerts(key: &str) -> Vec<String> {
    let alerts = read("deploy/alerts.yml");
    let rules = alerts["groups"][0]["rules"].as_array().expect("rules").iter();
    rules.map(|rule| rule[key].as_str().expect("a text").to_owned()).collect()
}

#[test]
fn every_metric_in_an_alert_exists() {
    let metrics = std::fs::read_to_string(root().join("docs/reference/metrics.md")).expect("readable");
    let expressions = of_alerts("expr").join(" ");
    let words = expressions.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_'));
    let names: Vec<&str> = words.filter(|word| word.starts_with("trunkline_")).collect();
    assert!(names.len() >= 5, "{names:?}");
    for name in names {
        let name = name.strip_suffix("_bucket").unwrap_or(name);
        assert!(metrics.contains(&format!("`{name}`")), "{name}");
    }
}

#[test]
fn every_alert_fires_when_it_should_and_only_then() {
    let files = ["tests/cases/alerts/minutes.yml", "tests/cases/alerts/days.yml"];
    let tests = files.map(read);
    let cases = tests.iter().flat_map(|file| file["tests"].as_array().expect("tests"));
    let firing: Vec<&Value> = cases
        .flat_map(|test| test["alert_rule_test"].as_array().expect("cases"))
        .filter(|case| case["exp_alerts"].as_array().is_some_and(|alerts| !alerts.is_empty()))
        .map(|case| &case["alertname"])
        .collect();
    for name in of_alerts("alert") {
        assert!(firing.iter().any(|firing| **firing == name), "no test in which {name} fires");
    }
    let said = Command::new("promtool").args(["test", "rules"]).args(files).current_dir(root()).output();
    let said = said.expect("promtool is installed: run `make test`");
    assert!(
        said.status.success(),
        "{}{}",
        String::from_utf8_lossy(&said.stdout),
        String::from_utf8_lossy(&said.stderr)
    );
}

/// The service in compose.yaml has the whole project, valid settings, and enough time to shut down.
#[test]
fn the_composed_service_runs_the_project() {
    let text = std::fs::read_to_string(root().join("deploy/compose.yaml")).expect("readable");
    let file = SourceFile::new("compose.yaml", text);
    let read: Value = yaml::parse(&file).expect("YAML");
    let service = &read["services"]["trunkline"];
    let variables = service["environment"].as_object().expect("a map").iter();
    let environment =
        variables.fold(Environment::default(), |all, (name, value)| all.with(name, value.as_str().expect("a text")));
    let settings = Settings::load(&root(), &environment).unwrap_or_else(|wrong| panic!("{wrong:?}"));
    let mounted = service["volumes"].as_array().expect("a list");
    let folders = &settings.directories;
    for name in ["trunkline.yaml", &folders.routes, &folders.transforms, &folders.schemas] {
        assert!(root().join(name).exists(), "{name}");
        assert!(mounted.contains(&format!("../{name}:/project/{name}:ro").into()), "{name}: {mounted:?}");
    }
    let unit = std::fs::read_to_string(root().join("deploy/trunkline.service")).expect("readable");
    let unit = unit.lines().find_map(|line| line.strip_prefix("TimeoutStopSec=")).expect("is set");
    for grace in [service["stop_grace_period"].as_str().and_then(|text| text.strip_suffix('s')), Some(unit)] {
        let grace: u64 = grace.expect("seconds").parse().expect("a number");
        assert!(grace > settings.shutdown.deadline.0.as_secs(), "{grace}");
    }
}
