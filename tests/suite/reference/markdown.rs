//! Writes and reads the tables and headings of the reference.

/// Returns a table after an empty line, or nothing if there are no rows.
pub(super) fn table<const N: usize>(head: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let cell = |text: String| text.trim().replace("\n\n", " ").replace('\n', " ").replace('|', "\\|");
    let rows: Vec<String> = rows.into_iter().map(|row| format!("| {} |\n", row.map(cell).join(" | "))).collect();
    if rows.is_empty() {
        return String::new();
    }
    format!("\n| {} |\n|{}\n{}", head.join(" | "), " --- |".repeat(N), rows.concat())
}

/// Returns a paragraph after an empty line, or nothing if the text is empty.
pub(super) fn paragraph(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("\n{text}\n") }
}

/// Returns the anchor that GitHub derives from a heading.
pub(super) fn anchor(heading: &str) -> String {
    heading.to_lowercase().replace(' ', "-").replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
}

/// Returns the rows of all tables whose first column has this title.
pub(super) fn rows(page: &str, title: &str) -> Vec<Vec<String>> {
    let tables = page.split("\n\n").filter(|block| block.starts_with(&format!("| {title} |")));
    let cells = |line: &str| line.trim_matches('|').split(" | ").map(|cell| cell.trim().replace("\\|", "|")).collect();
    tables.flat_map(|table| table.lines().skip(2)).map(cells).collect()
}

/// Returns the parts of a text that are in backticks.
pub(super) fn code_spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the heading and the text of each section below the title.
pub(super) fn sections(page: &str) -> impl Iterator<Item = (&str, &str)> {
    page.split("\n##").skip(1).map(|section| {
        let heading = section.lines().next().unwrap_or_default();
        (heading.trim_start_matches(['#', ' ']), &section[heading.len()..])
    })
}
