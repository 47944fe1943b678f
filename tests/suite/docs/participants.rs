//! Checks that the pages show the same programs and routes that `make interop` runs.

use super::{blocks, file_of, pages, root};

const PROJECT: &str = "examples/clients";

/// Updates the code blocks of a page with the current text of the files that their first lines name.
fn with_files(page: &str) -> String {
    let lines: Vec<&str> = page.lines().collect();
    let mut written = String::new();
    let mut next = 0;
    for block in blocks(page) {
        let Some((name, _)) = file_of(&block).filter(|(name, _)| name.starts_with(PROJECT)) else { continue };
        let file = std::fs::read_to_string(root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        // Keeps the fence and the line with the name.
        lines[next..=block.line].iter().for_each(|line| written.extend([line, "\n"]));
        written.push_str(file.trim_end());
        written.push('\n');
        next = block.line + block.text.lines().count();
    }
    lines[next..].iter().for_each(|line| written.extend([line, "\n"]));
    written
}

#[test]
fn pages_print_the_files_that_real_clients_run_with() {
    let mut printed = 0;
    for path in pages() {
        let page = std::fs::read_to_string(&path).expect("readable");
        let wanted = with_files(&page);
        printed += blocks(&page).iter().filter_map(file_of).filter(|(name, _)| name.starts_with(PROJECT)).count();
        if std::env::var_os("TRUNKLINE_UPDATE_DOCS").is_some() {
            std::fs::write(&path, &wanted).expect("is writable");
        } else {
            let same = page == wanted;
            assert!(same, "{} shows outdated files; run `TRUNKLINE_UPDATE_DOCS=1 cargo test`", path.display());
        }
    }
    assert!(printed >= 13, "{printed} files");
}
