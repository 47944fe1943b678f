//! Checks the documentation: validates its files, checks its commands, and runs its examples.

mod architecture;
mod conversion;
mod deployment;
mod guarantees;
mod links;
mod participants;
mod patterns;
mod project;
mod security;
mod tutorial;

pub(crate) use project::example;

use std::path::{Path, PathBuf};

use crate::program::trunkline;

/// A fenced code block.
struct Block {
    /// The paragraph directly above the block, as one line.
    above: String,
    language: String,
    text: String,
    line: usize,
}

fn blocks(text: &str) -> Vec<Block> {
    let mut found: Vec<Block> = Vec::new();
    let (mut open, mut indent, mut above, mut ended) = (false, 0, String::new(), false);
    for (line, number) in text.lines().zip(1..) {
        match (line.trim_start().strip_prefix("```"), open) {
            (Some(language), false) => {
                let (above, language) = (std::mem::take(&mut above), language.trim().to_owned());
                found.push(Block { above, language, text: String::new(), line: number });
                (open, indent) = (true, line.len() - line.trim_start().len());
            }
            (Some(_), true) => open = false,
            (None, true) => {
                let block = found.last_mut().expect("is open");
                // The whole block is indented in a list.
                block.text.push_str(line.get(indent..).unwrap_or_default());
                block.text.push('\n');
            }
            (None, false) if line.is_empty() => ended = true,
            (None, false) => {
                if std::mem::take(&mut ended) {
                    above.clear();
                }
                above.extend([line, " "]);
            }
        }
    }
    found
}

/// The extensions of files that the pages show.
const FILES: [&str; 9] = ["yaml", "json", "xsd", "xml", "jq", "py", "js", "java", "go"];

/// Returns the name and the text of the file in a block. The name is at the end of the sentence above the block, for
/// example "Save it as `routes/a.yaml`:", or in a comment on the first line.
fn file_of(block: &Block) -> Option<(&str, &str)> {
    let is_path =
        |name: &str| !name.contains(' ') && name.rsplit_once('.').is_some_and(|(_, ending)| FILES.contains(&ending));
    let above = block.above.trim_end().strip_suffix("`:").and_then(|above| above.rsplit('`').next());
    let (first, rest) = block.text.split_once('\n')?;
    let comment = ["# ", "// "].iter().find_map(|mark| first.strip_prefix(mark)).map(str::trim);
    match comment.filter(|name| block.language != "json" && is_path(name)) {
        Some(name) => Some((name, rest)),
        None => above.filter(|name| is_path(name)).map(|name| (name, block.text.as_str())),
    }
}

/// Returns the file that a page shows under a name.
pub(crate) fn printed(page: &str, name: &str) -> String {
    let text = read(page);
    let blocks = blocks(&text);
    let (_, text) = blocks.iter().filter_map(file_of).find(|(found, _)| *found == name).expect("is printed");
    text.to_owned()
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: impl AsRef<Path>) -> String {
    std::fs::read_to_string(root().join(path)).expect("readable")
}

/// Returns the lines of a page outside of its code blocks.
fn prose(page: &str) -> impl Iterator<Item = &str> {
    page.split("```").step_by(2).flat_map(str::lines)
}

/// Returns the pages in the root, below `docs/`, and in the examples.
fn pages() -> Vec<PathBuf> {
    let mut found: Vec<PathBuf> =
        std::fs::read_dir(root()).expect("a folder").map(|entry| entry.expect("an entry").path()).collect();
    found.retain(|path| path.extension().is_some_and(|ending| ending == "md"));
    let examples = std::fs::read_dir(root().join("examples")).expect("a folder");
    found.extend(examples.map(|entry| entry.expect("an entry").path().join("README.md")).filter(|path| path.exists()));
    let mut folders = vec![root().join("docs")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "md") {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

/// Every code block has a language that a test checks: YAML in `project`, XML in `conversion` and `tutorial`, programs
/// in `tutorial`. Commands must exist in the program or in the Makefile.
#[test]
fn every_block_is_what_it_says() {
    let makefile = std::fs::read_to_string(root().join("Makefile")).expect("readable");
    let mut seen = 0;
    for path in pages() {
        let text = std::fs::read_to_string(&path).expect("readable");
        for block in blocks(&text) {
            let place = format!("{}:{}", path.display(), block.line);
            seen += 1;
            match block.language.as_str() {
                "json" => {
                    let text = match block.text.split_once('\n') {
                        Some((first, rest)) if first.starts_with("// ") => rest,
                        _ => block.text.as_str(),
                    };
                    let read: Result<serde_json::Value, _> = serde_json::from_str(text);
                    assert!(read.is_ok(), "{place}: {:?}", read.err());
                }
                "sh" => {
                    // Indented lines continue a command.
                    let joined = block.text.replace("\n  ", " ");
                    joined.lines().for_each(|line| is_command(line, &makefile, &place));
                }
                "jq" | "python" | "js" | "java" | "go" => {
                    assert!(file_of(&block).is_some(), "{place}: no program name")
                }
                "yaml" | "xml" | "text" => {}
                other => panic!("{place}: no test checks blocks of `{other}`"),
            }
        }
    }
    assert!(seen > 10, "{seen} blocks");
}

fn is_command(line: &str, makefile: &str, place: &str) {
    let words: Vec<&str> = line.split_whitespace().collect();
    match words.as_slice() {
        [] => {}
        ["make", target, ..] => {
            assert!(makefile.contains(&format!("\n{target}:")), "{place}: the Makefile has no `{target}`");
        }
        // A test sends the requests to routes.
        ["curl", ..] => assert!(line.ends_with("/readyz") || line.contains("127.0.0.1:8080/"), "{place}: {line}"),
        ["rabbitmqadmin", "declare", "queue", rest @ ..] => {
            assert!(rest.iter().all(|word| word.contains('=')), "{place}: {line}");
        }
        ["rabbitmqctl", "add_vhost", _, "--default-queue-type", "quorum"] => {}
        ["rabbitmqctl", "set_parameter", "shovel", ..] => {
            let settings = line.split('\'').nth(1).expect("settings in quotes");
            let read: Result<serde_json::Value, _> = serde_json::from_str(settings);
            assert!(read.is_ok(), "{place}: {:?}", read.err());
        }
        // The tutorial test runs these commands.
        ["rm" | "python3" | ".venv/bin/pip" | ".venv/bin/python", ..] => {}
        ["git" | "docker" | "cd" | "mkdir" | "sudo" | "apt" | "systemctl", ..] => {}
        ["eval", script, ..] => {
            let script = script.trim_start_matches("\"$(");
            assert!(root().join(script).is_file(), "{place}: there is no `{script}`");
        }
        [script, ..] if script.starts_with("scripts/") => {
            assert!(root().join(script).is_file(), "{place}: there is no `{script}`");
        }
        [first, ..] if ["cargo", "TRUNKLINE_UPDATE_DOCS=1", "INSTA_UPDATE=always"].contains(first) => {}
        ["rabbitmqctl", "set_policy", ..] => {
            let policy = line.split('\'').nth(3).expect("a policy in quotes");
            let read: Result<serde_json::Value, _> = serde_json::from_str(policy);
            assert!(read.is_ok(), "{place}: {:?}", read.err());
        }
        ["trunkline", "--dir", _, command, ..] | ["trunkline", command, ..] => {
            let out = trunkline().args([command, "--help"]).run();
            assert_eq!(out.code, 0, "{place}: {line}: {out:?}");
        }
        _ => panic!("{place}: `{line}` is not a known command"),
    }
}
