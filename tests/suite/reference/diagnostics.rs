//! Generates the page of diagnostic codes.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use trunkline::diagnostic::codes;

use super::{GENERATED, assert_current, root};

#[test]
fn page_is_current() {
    let mut page = format!("{GENERATED}# Diagnostics\n\n");
    page += "`trunkline check` and `trunkline run` report these errors and warnings in a project's files. The\n";
    page += "project runs despite warnings, but not with errors other than TL419. The examples are real output.\n";
    let examples = examples(&root().join("tests/cases/check"));
    for (code, meaning) in codes::ALL {
        write!(page, "\n## {code}\n\n{meaning}\n").expect("writes");
        if let Some(example) = examples.get(*code) {
            write!(page, "\n```text\n{example}\n```\n").expect("writes");
        }
    }
    assert_current("diagnostics.md", &page);
}

/// Returns the first example of each diagnostic code from the cases with planted mistakes.
fn examples(cases: &Path) -> BTreeMap<String, String> {
    let mut folders: Vec<PathBuf> =
        std::fs::read_dir(cases).expect("is there").map(|entry| entry.expect("is readable").path()).collect();
    folders.sort();
    let mut examples = BTreeMap::new();
    for folder in folders {
        let said = std::fs::read_to_string(folder.join("expected.stderr")).expect("is there");
        for finding in said.split("\n\n") {
            let code = finding.split(['[', ']']).nth(1).unwrap_or_default();
            examples.entry(code.to_owned()).or_insert_with(|| finding.to_owned());
        }
    }
    examples
}
