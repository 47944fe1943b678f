//! The table in `docs/connect/frameworks.md`.

use super::cells::Cell;
use super::participant::Participant;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/connect/frameworks.md");

/// The markers around the table.
const MARKS: (&str, &str) = ("<!-- Written by `make interop`. -->\n", "<!-- End of the table. -->\n");

/// Returns a table with a row per client, followed by the reasons for unsupported cells.
pub fn table(participants: &[Participant]) -> String {
    let titles: Vec<&str> = Cell::ALL.into_iter().map(Cell::title).collect();
    let mut table = format!("| client | {} |\n|{}\n", titles.join(" | "), " --- |".repeat(titles.len() + 1));
    for participant in participants {
        let client = &participant.client;
        let cells: Vec<&str> = Cell::ALL.into_iter().map(|cell| participant.cells.text(cell)).collect();
        table.push_str(&format!("| {} ({}) | {} |\n", client.name, client.language, cells.join(" | ")));
    }
    table.push('\n');
    for client in participants.iter().map(|participant| &participant.client) {
        let reasons: Vec<&str> = client.cannot.values().map(String::as_str).collect();
        if !reasons.is_empty() {
            table.push_str(&format!("- {}\n", reasons.join(" ")));
        }
    }
    table
}

/// Writes the table to the page. In CI, the table must already be up to date.
///
/// # Errors
/// Returns an error in CI if the table is outdated.
pub fn keep(table: &str) -> Result<(), String> {
    let old = std::fs::read_to_string(PAGE).expect("readable");
    let (before, rest) = old.split_once(MARKS.0).expect("the page has a table");
    let (_, after) = rest.split_once(MARKS.1).expect("the table ends");
    let new = format!("{before}{}\n{}\n{}{after}", MARKS.0, table.trim_end(), MARKS.1);
    if new == old {
        return Ok(());
    }
    if std::env::var_os("CI").is_some() {
        return Err("docs/connect/frameworks.md is outdated: run `make interop`, and commit the page".to_owned());
    }
    std::fs::write(PAGE, new).expect("written");
    Ok(())
}
