//! Contracts and documents as vendors publish them.

mod corpora;
mod field;
mod json_schema;
mod openapi;
mod tools;
mod wsdl;

use trunkline::contract::{Files, Registry};
use trunkline::diagnostic::SourceFile;
use trunkline::message::Limits;

fn files(files: &[(&str, &str)]) -> Files {
    files.iter().map(|(path, text)| ((*path).into(), SourceFile::new(*path, *text))).collect()
}

fn registry(schemas: &[(&str, &str)]) -> Registry {
    Registry::new(files(schemas))
}

/// Returns the path and the rule of each violation in a document.
fn violations(registry: &Registry, reference: &str, document: &str) -> Vec<String> {
    let contract = registry.resolve(reference).unwrap_or_else(|error| panic!("{reference}: {error:?}"));
    let found = contract.read_text(document, &Limits::default()).err();
    found.iter().flat_map(|all| all.iter()).map(|one| format!("{} {}", one.path, one.rule)).collect()
}

/// Returns the findings of `check`: the code, the file, and the text that each one marks.
fn findings(registry: &Registry) -> Vec<String> {
    let all = registry.check();
    all.iter().map(|one| format!("{} {} {}", one.code, one.file.path, &one.file.text[one.span.clone()])).collect()
}
