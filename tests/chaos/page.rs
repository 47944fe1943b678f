//! Writes results to `docs/benchmarks.md`, which shows one run of each kind.

use std::io;
use std::path::{Path, PathBuf};

use super::options::Options;

/// The comment after the results of a run.
const END: &str = "<!-- end of results -->";
/// The beginning of the tables that count the messages in each queue. The page omits them.
const DETAILS: &str = "\n| place |";

/// Replaces the plot and the tables of a run with messages.
pub fn write(options: &Options, tables: &str, plot: &str) -> io::Result<()> {
    let mode = options.plan.mode();
    let file = format!("chaos-{mode}.svg");
    std::fs::write(docs().join(&file), plot)?;
    let tables = tables.split_once(DETAILS).map_or(tables, |(summary, _)| summary);
    let command = format!("make chaos ARGS=\"{}\"", options.words());
    replace(mode, &format!("`{command}`\n\n![Latency and memory over time, the faults marked]({file})\n\n{tables}"))
}

/// Replaces the results of a kind of run.
pub fn replace(mode: &str, results: &str) -> io::Result<()> {
    let (path, start) = (docs().join("benchmarks.md"), format!("<!-- results: {mode} -->"));
    let page = std::fs::read_to_string(&path)?;
    let (before, rest) = page.split_once(&start).expect("the page has a place for the results");
    let (_, after) = rest.split_once(END).expect("the place has an end");
    std::fs::write(path, format!("{before}{start}\n\n{}\n\n{END}{after}", results.trim_end()))
}

fn docs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("docs")
}
