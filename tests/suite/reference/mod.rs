//! Compares the pages of `docs/reference/` with the code. `TRUNKLINE_UPDATE_DOCS=1` writes the generated ones.

mod commands;
mod diagnostics;
mod files;
mod headers;
mod jq;
mod markdown;
mod metrics;
mod outline;
mod schema;

use std::path::Path;

const GENERATED: &str = "<!-- Generated from the code. Edit the code, not this page. -->\n";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(page: &str) -> String {
    std::fs::read_to_string(root().join("docs/reference").join(page)).expect(page)
}

/// Compares a page with the generated text, or writes it.
fn assert_current(page: &str, generated: &str) {
    if std::env::var_os("TRUNKLINE_UPDATE_DOCS").is_some() {
        std::fs::write(root().join("docs/reference").join(page), generated).expect("is writable");
    }
    let update = "TRUNKLINE_UPDATE_DOCS=1 cargo test --test suite -- reference::";
    assert!(read(page) == generated, "docs/reference/{page} is outdated; run `{update}`");
}
