//! Warns of unused steps, transforms and contracts.

use std::collections::BTreeSet;

use crate::contract::{Files, Registry};
use crate::diagnostic::{Diagnostic, SourceFile, codes};

use super::project::Sources;
use super::references::References;

/// Returns a warning for each file that no other file refers to.
pub(super) fn unused(sources: &Sources, contracts: &Registry) -> Vec<Diagnostic> {
    let mut used = References::default();
    sources.routes.values().chain(sources.steps.values()).for_each(|file| used.add(file));
    let mut warnings = Vec::new();
    for (name, file) in &sources.steps {
        if !used.steps.contains(name) {
            let message = format!("no route runs the steps `{name}`");
            warnings.push(warning(file, message, format!("run them with `- run: {name}`, or remove the file")));
        }
    }
    for (name, file) in &sources.transforms {
        if !used.transforms.contains(name) {
            let message = format!("no route uses the transform `{name}`");
            warnings.push(warning(file, message, "use it in a step such as `- transform: …`, or remove the file"));
        }
    }
    sources.transforms.values().chain(sources.functions.values()).for_each(|file| used.add(file));
    let needed: BTreeSet<_> =
        used.contracts.iter().flat_map(|name| contracts.files_of(name)).map(|file| file.path).collect();
    for name in contracts.names() {
        let Some((path, file)) = contracts.path_of(name).and_then(|path| sources.schemas.get_key_value(path)) else {
            continue;
        };
        if !needed.contains(&file.path) && !named_by_another(path, &sources.schemas) {
            let message = format!("nothing uses the contract `{name}`");
            warnings.push(warning(file, message, "use it in a route or transform, or remove the file"));
        }
    }
    warnings
}

/// Returns whether another schema file refers to this one, for example with an import or a `$ref`.
fn named_by_another(path: &str, files: &Files) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    files.iter().any(|(other, file)| **other != *path && file.text.contains(name))
}

fn warning(file: &SourceFile, message: String, hint: impl Into<String>) -> Diagnostic {
    Diagnostic::warning(codes::UNUSED, file, 0..0, message).hint(hint)
}
