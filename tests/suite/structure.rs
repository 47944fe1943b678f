//! Rules for the code that the compiler does not check: modules use only those above them, the adapters and the runtime
//! are independent, files stay short, and comments are plain English.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

/// Maximum number of lines per file.
const LONGEST_FILE: usize = 500;
/// Number of lines from which a file may mix two topics.
const LONG_FILE: usize = 400;

/// Rooms of `src/route/` that use each other: kinds and patterns compile their own settings, which can contain steps.
const TOGETHER: [&str; 4] = ["kind", "pattern", "model", "compile"];

/// A released path that re-exports names from a module below it.
const RELEASED_PATH: &str = "pub use crate::route::kind::{SourceKind, TargetKind, WithEndpoint, with_endpoint};";

/// Words that make a sentence hard to read if it starts with them.
const HARD_STARTS: [&str; 6] = ["What", "Who", "Whose", "Which", "Whoever", "Whatever"];
/// Phrases for which the field has a term.
const HARD_PHRASES: [&str; 9] = [
    "comes again",
    "is given again",
    "tries again",
    "lets go of",
    "for the moment",
    "time is over",
    "takes messages",
    "without a word",
    "a word to the broker",
];

struct Source {
    /// The folder that was searched, such as `src`.
    folder: String,
    /// The path below this folder.
    path: String,
    text: String,
}

impl Source {
    /// Returns the path below the root of the repository.
    fn place(&self) -> String {
        format!("{}/{}", self.folder, self.path)
    }

    /// Returns the module in `lib.rs` to which the file belongs.
    fn module(&self) -> &str {
        self.path.split('/').next().unwrap_or(&self.path).trim_end_matches(".rs")
    }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the names of the crates in `crates/`.
fn crates() -> Vec<String> {
    let folders = std::fs::read_dir(root().join("crates")).expect("is readable");
    let mut names: Vec<String> =
        folders.map(|entry| entry.expect("is readable").file_name().into_string().expect("is UTF-8")).collect();
    names.sort();
    assert!(names.len() >= 2, "{names:?}");
    names
}

/// Returns the folders with the code of all crates.
fn folders() -> Vec<String> {
    let crates = crates().into_iter().map(|name| format!("crates/{name}/src"));
    crates.chain(["src".to_owned()]).collect()
}

/// Returns the code of all crates.
fn sources() -> Vec<Source> {
    folders().iter().flat_map(|folder| sources_below(folder)).collect()
}

fn sources_below(folder: &str) -> Vec<Source> {
    let root = root().join(folder);
    let mut open: Vec<PathBuf> = vec![root.clone()];
    let mut sources = Vec::new();
    while let Some(next) = open.pop() {
        for entry in std::fs::read_dir(next).expect("is readable") {
            let path = entry.expect("is readable").path();
            if path.is_dir() {
                open.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = std::fs::read_to_string(&path).expect("is UTF-8");
                let path = path.strip_prefix(&root).expect("is below").to_string_lossy().into_owned();
                sources.push(Source { folder: folder.to_owned(), path, text });
            }
        }
    }
    sources.sort_by(|a, b| a.path.cmp(&b.path));
    sources
}

/// Returns the position of each module that a file declares for others.
fn order(sources: &[Source], place: &str) -> HashMap<String, usize> {
    let file = sources.iter().find(|source| source.place() == place).expect("is there");
    let declared = file.text.lines().filter(|line| line.starts_with("pub"));
    let modules = declared.filter_map(|line| line.split_once(" mod ")?.1.strip_suffix(';'));
    modules.enumerate().map(|(position, name)| (name.to_owned(), position)).collect()
}

/// Removes the files that contain only tests, which are declared as `mod name;` after `#[cfg(test)]`.
fn without_tests(sources: Vec<Source>) -> Vec<Source> {
    let mut tests = Vec::new();
    for source in &sources {
        let place = source.place();
        let folder = match place.strip_suffix("mod.rs").or(place.strip_suffix("lib.rs")) {
            Some(folder) => folder.to_owned(),
            None => format!("{}/", place.trim_end_matches(".rs")),
        };
        let lines: Vec<&str> = source.text.lines().collect();
        for pair in lines.windows(2).filter(|pair| pair[0] == "#[cfg(test)]") {
            if let Some(name) = pair[1].strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';')) {
                tests.extend([format!("{folder}{name}.rs"), format!("{folder}{name}/")]);
            }
        }
    }
    let is_test = |path: &str| tests.iter().any(|test| path == test || test.ends_with('/') && path.starts_with(test));
    sources.into_iter().filter(|source| !is_test(&source.place())).collect()
}

/// Returns the code without comments and tests, with line numbers. Unit tests are at the end of a file.
fn code(source: &Source) -> impl Iterator<Item = (usize, &str)> {
    let lines = (1..).zip(source.text.lines()).take_while(|(_, line)| *line != "mod tests {");
    lines.filter(|(_, line)| !line.trim_start().starts_with("//"))
}

/// Returns the code of a file or folder of any crate, without comments and tests.
pub(crate) fn code_below(place: &str) -> String {
    let sources = without_tests(sources());
    let lines = sources.iter().filter(|source| source.place().starts_with(place)).flat_map(code);
    lines.flat_map(|(_, line)| [line, "\n"]).collect()
}

/// Returns every name that follows a prefix such as `crate::`, with its line number.
fn uses<'s>(source: &'s Source, prefix: &'s str) -> impl Iterator<Item = (usize, &'s str)> {
    code(source).filter(|(_, line)| *line != RELEASED_PATH).flat_map(move |(number, line)| {
        line.split(prefix).skip(1).map(move |after| {
            let end = after.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(after.len());
            (number, &after[..end])
        })
    })
}

#[test]
fn no_module_uses_one_below_it() {
    let sources = without_tests(sources());
    let mut wrong = Vec::new();
    for folder in folders() {
        let order = order(&sources, &format!("{folder}/lib.rs"));
        assert!(order.len() >= 5, "{folder}/lib.rs lists {} modules", order.len());
        for source in sources.iter().filter(|source| source.folder == folder) {
            let Some(own) = order.get(source.module()) else { continue };
            for (line, name) in uses(source, "crate::") {
                if order.get(name).is_some_and(|other| other > own) {
                    wrong.push(format!("{}:{line} uses `crate::{name}`, which is below it in lib.rs", source.place()));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_room_of_a_route_uses_one_below_it() {
    let sources = without_tests(sources());
    let mut order = order(&sources, "src/route/mod.rs");
    assert!(order.len() >= 10, "src/route/mod.rs lists {} modules", order.len());
    let together = order.get("pattern").copied().expect("is there");
    order.extend(TOGETHER.map(|name| (name.to_owned(), together)));
    let mut wrong = Vec::new();
    for source in sources.iter().filter(|source| source.folder == "src") {
        let Some(path) = source.path.strip_prefix("route/").filter(|path| *path != "mod.rs") else { continue };
        let own = order.get(path.split('/').next().unwrap_or(path).trim_end_matches(".rs")).expect("is in mod.rs");
        // The number of `super::` that leads from this module to `route`.
        let depth = path.trim_end_matches("/mod.rs").split('/').count();
        let up = "super::".repeat(depth);
        for (line, name) in uses(source, "crate::route::").chain(uses(source, &up)) {
            if order.get(name).is_some_and(|other| other > own) {
                wrong.push(format!("{}:{line} uses `{name}`, which is below it in route/mod.rs", source.place()));
            }
        }
        // The names that route/mod.rs exports for others would hide the room.
        for (line, name) in uses(source, "crate::route::").filter(|(_, name)| !order.contains_key(*name)) {
            wrong.push(format!("{}:{line} uses `crate::route::{name}`: name its module", source.place()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_crates_know_nothing_of_the_bus() {
    for name in crates() {
        let manifest = std::fs::read_to_string(root().join(format!("crates/{name}/Cargo.toml"))).expect("readable");
        let of_ours: Vec<&str> = manifest.lines().filter(|line| line.starts_with("trunkline")).collect();
        assert!(of_ours.is_empty(), "crates/{name} depends on {of_ours:?}");
    }
}

#[test]
fn the_runtime_knows_no_adapter_and_no_adapter_the_runtime() {
    let mut wrong = Vec::new();
    for source in without_tests(sources()).iter().filter(|source| source.folder == "src") {
        let refused: &[&str] = match source.module() {
            "adapter" => &["runtime", "ops", "route"],
            "connector" => &["runtime", "ops"],
            "runtime" => &["adapter", "connector"],
            _ => &[],
        };
        for (line, name) in uses(source, "crate::").filter(|(_, name)| refused.contains(name)) {
            wrong.push(format!("{}:{line} names `{name}`", source.place()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_core_does_no_io_and_reads_no_clock() {
    let is_core = |source: &&Source| match source.folder.as_str() {
        "src" => ["endpoint", "route"].contains(&source.module()),
        folder => folder == "crates/document/src",
    };
    let refused = ["std::fs", "std::net", "std::process", "std::env", "tokio::", "SystemTime::now", "Instant::now"];
    let mut wrong = Vec::new();
    for source in without_tests(sources()).iter().filter(is_core) {
        for (number, line) in code(source) {
            if let Some(word) = refused.iter().find(|word| line.contains(**word)) {
                wrong.push(format!("{}:{number} names `{word}`", source.place()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn files_stay_readable() {
    let mut wrong = Vec::new();
    for source in sources() {
        let lines = source.text.lines().count();
        if lines > LONGEST_FILE {
            wrong.push(format!("{}:{LONGEST_FILE} of {lines} lines: split the file", source.place()));
        } else if lines > LONG_FILE {
            eprintln!("warning: {} has {lines} lines", source.place());
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Names of headers and metrics are defined in one place. The names in `contract/xsd/names.rs` are an exception, because
/// only the schema engine uses them.
#[test]
fn names_stand_in_one_place() {
    let places = [
        "crates/document/src/message/header_names.rs",
        "crates/document/src/contract/xsd/names.rs",
        "src/telemetry/names.rs",
    ];
    let mut wrong = Vec::new();
    let mut found = 0;
    for source in without_tests(sources()) {
        let place = source.place();
        let is_name = |line: &str| line.contains("\"trunkline-") || line.contains("\"trunkline_");
        for (number, _) in code(&source).filter(|(_, line)| is_name(line)) {
            if places.contains(&place.as_str()) {
                found += 1;
            } else {
                wrong.push(format!("{place}:{number} repeats the name of a header or metric"));
            }
        }
    }
    assert!(found >= 40, "{found} names");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_compiler_forbids_unsafe_code() {
    let manifest = include_str!("../../Cargo.toml");
    let lints = manifest.split_once("[workspace.lints.rust]\n").expect("is there").1;
    let lints = lints.split("\n[").next().unwrap_or(lints);
    assert!(lints.lines().any(|line| line == "unsafe_code = \"forbid\""), "{lints}");
    let of_crates = crates().into_iter().map(|name| format!("crates/{name}/Cargo.toml"));
    for path in of_crates.chain(["Cargo.toml".to_owned()]) {
        let manifest = std::fs::read_to_string(root().join(&path)).expect("readable");
        assert!(manifest.contains("\n[lints]\nworkspace = true"), "{path} does not use the lints of the workspace");
    }
}

/// Returns whether a sentence in the line starts with one of [`HARD_STARTS`].
fn starts_hard(line: &str) -> bool {
    let mut sentences = line.split(['.', '!', '?', ':']);
    let first = sentences.next().map(|line| line.trim_start_matches("- "));
    let others = sentences.filter_map(|sentence| sentence.strip_prefix(' '));
    let word = |sentence: &str| sentence.find(|c: char| !c.is_alphanumeric()).unwrap_or(sentence.len());
    first.into_iter().chain(others).any(|sentence| HARD_STARTS.contains(&&sentence[..word(sentence)]))
}

#[test]
fn comments_are_plain_english() {
    let mut wrong = Vec::new();
    for source in
        ["src", "crates", "tests", "benches", "fuzz/fuzz_targets"].iter().flat_map(|below| sources_below(below))
    {
        // The comment up to this line. A phrase can continue on the next line.
        let mut comment = String::new();
        for (number, line) in (1..).zip(source.text.lines()) {
            let Some(text) = line.trim_start().strip_prefix("//") else {
                comment.clear();
                continue;
            };
            let text = text.trim_start_matches(['/', '!']).trim();
            if starts_hard(text) {
                wrong.push(format!("{}:{number}: start the sentence with a verb or a noun: {text}", source.place()));
            }
            comment.push_str(&text.to_lowercase());
            comment.push(' ');
            if let Some(phrase) = HARD_PHRASES.iter().find(|phrase| comment.contains(**phrase)) {
                wrong.push(format!("{}:{number}: use the field's term instead of \"{phrase}\"", source.place()));
                comment.clear();
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
