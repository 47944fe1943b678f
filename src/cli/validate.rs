//! `trunkline validate`: validates documents against a contract, or checks the contract alone.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use serde::Serialize;

use crate::config::render;
use crate::contract::Contract;
use crate::message::{Limits, Violation};

use super::{Exit, Style, contracts, input, output};

#[derive(Serialize)]
struct Report {
    valid: bool,
    convertible: bool,
    contract: String,
    files: Vec<FileReport>,
}

#[derive(Serialize)]
struct FileReport {
    file: String,
    /// Whether the contract admits the document.
    valid: bool,
    /// Whether it also has a JSON form, which expressions and transforms need.
    convertible: bool,
    /// The reasons why it is not valid.
    violations: Vec<Violation>,
    /// The reasons why a valid document has no JSON form.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    obstacles: Vec<Violation>,
}

impl FileReport {
    fn of(file: String, contract: &Contract, body: &Bytes, limits: &Limits) -> Self {
        let (violations, obstacles) = match contract.examine(body, limits) {
            Ok(Ok(_)) => (Vec::new(), Vec::new()),
            Ok(Err(obstacles)) => (Vec::new(), obstacles.into_vec()),
            Err(violations) => (violations.into_vec(), Vec::new()),
        };
        let valid = violations.is_empty();
        Self { file, valid, convertible: valid && obstacles.is_empty(), violations, obstacles }
    }

    fn tell(&self) {
        let Self { file, violations, obstacles, .. } = self;
        match (self.valid, self.convertible) {
            (true, true) => output::say(&format!("{file}: valid")),
            (true, false) => {
                output::say(&format!("{file}: valid, but it has no JSON form, so a route that reads it refuses it"));
            }
            (false, _) => {}
        }
        for violation in violations.iter().chain(obstacles) {
            output::say(&render::violation(file, violation));
        }
    }
}

/// Validates the documents. Without documents, checks the contract.
fn examine(dir: &Path, reference: &str, files: &[PathBuf], style: Style) -> Result<Vec<FileReport>, Exit> {
    let mut reports = Vec::new();
    if files.is_empty() {
        contracts::Scope::of(dir, reference)?.check()?;
        if style == Style::Human {
            output::say(&format!("the contract `{reference}` is valid"));
        }
        return Ok(reports);
    }
    let resolved = contracts::find(dir, reference)?;
    for path in files {
        let body = input::document(path, &resolved.limits)?;
        let report = FileReport::of(input::shown(path), &resolved.contract, &body, &resolved.limits);
        if style == Style::Human {
            report.tell();
        }
        reports.push(report);
    }
    Ok(reports)
}

pub(super) fn run(dir: &Path, reference: &str, files: &[PathBuf], style: Style) -> Exit {
    let reports = match examine(dir, reference, files, style) {
        Ok(reports) => reports,
        Err(end) => return end,
    };
    let (valid, convertible) = (reports.iter().all(|one| one.valid), reports.iter().all(|one| one.convertible));
    if style == Style::Json {
        let report = Report { valid, convertible, contract: reference.to_owned(), files: reports };
        match serde_json::to_string_pretty(&report) {
            Ok(text) => drop(output::data(&(text + "\n"))),
            Err(error) => return output::misuse(&format!("the report cannot be written: {error}"), None),
        }
    }
    match (valid, convertible) {
        (false, _) => Exit::Invalid,
        (true, false) => Exit::Unconvertible,
        (true, true) => Exit::Good,
    }
}
