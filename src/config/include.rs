//! The files that the settings include: `include: [packs/*/settings.yaml]`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use glob::Pattern;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, SourceFile, codes};

use super::files;
use super::layers::{Entry, SettingsFile};
use super::project::SETTINGS_FILE;
use super::raw::Raw;

/// The key with the patterns.
const KEY: &str = "include";
/// Maximum number of files that one pattern matches.
const MOST_FILES: usize = 1000;
/// The number of keys in the path of a target, caller or listener. It belongs to one included file as a whole, so one
/// file cannot direct the secrets of another to its own URL.
const KEYS_OF_AN_ENTRY: usize = 3;

/// Reads the files that the settings include, and checks that they do not overlap.
pub(super) fn read(folder: &Path, main: &SettingsFile) -> Result<Vec<SettingsFile>, Vec<Diagnostic>> {
    let mut wrong = Vec::new();
    let mut included: Vec<SettingsFile> = Vec::new();
    for path in matches(folder, main, &mut wrong) {
        let read = files::read(folder, &path).map_err(|found| vec![found]);
        let new = match read.and_then(|file| SettingsFile::parse(&file)) {
            Ok(new) => new,
            Err(found) => {
                wrong.extend(found);
                continue;
            }
        };
        if let Some((key, _)) = find(&new.entries, KEY) {
            let found =
                Diagnostic::error(codes::SETTING_INVALID, &new.file, key.span.clone(), "includes cannot be nested");
            wrong.push(found.hint(format!("move the patterns to `{SETTINGS_FILE}`")));
            continue;
        }
        for old in &included {
            overlaps((&old.file, &old.entries), (&new.file, &new.entries), &[], &mut wrong);
        }
        included.push(new);
    }
    if wrong.is_empty() { Ok(included) } else { Err(wrong) }
}

/// Returns the paths of `trunkline.yaml` and of the files that it includes, relative to the project's folder. Errors are
/// ignored, because reading the settings reports them.
pub(crate) fn settings_files(folder: &Path) -> Vec<String> {
    let included = main_file(folder).map(|main| matches(folder, &main, &mut Vec::new())).unwrap_or_default();
    [SETTINGS_FILE.to_owned()].into_iter().chain(included).filter(|path| folder.join(path).exists()).collect()
}

fn main_file(folder: &Path) -> Option<SettingsFile> {
    SettingsFile::parse(&files::read(folder, SETTINGS_FILE).ok()?).ok()
}

fn find<'a>(entries: &'a [Entry], key: &str) -> Option<&'a Entry> {
    entries.iter().find(|(name, _)| name.value == key)
}

/// Returns each file that a pattern matches once, in the order of the patterns and then of the names.
fn matches(folder: &Path, main: &SettingsFile, wrong: &mut Vec<Diagnostic>) -> Vec<String> {
    // The decoder reports values of other types.
    let Some((_, Spanned { value: Raw::List(patterns), .. })) = find(&main.entries, KEY) else { return Vec::new() };
    let identity = |path: &str| std::fs::canonicalize(folder.join(path)).unwrap_or_else(|_| PathBuf::from(path));
    let mut known = BTreeSet::from([identity(SETTINGS_FILE)]);
    let mut paths = Vec::new();
    for Spanned { value, span } in patterns {
        let Raw::Text(pattern) = value else { continue };
        match expand(folder, pattern) {
            Ok(found) => paths.extend(found.into_iter().filter(|path| known.insert(identity(path)))),
            Err((message, hint)) => {
                wrong.push(Diagnostic::error(codes::SETTING_INVALID, &main.file, span.clone(), message).hint(hint));
            }
        }
    }
    paths
}

/// Returns the files that one pattern matches, or a message and a hint.
fn expand(folder: &Path, pattern: &str) -> Result<Vec<String>, (String, &'static str)> {
    const HINT: &str = "write a path from the project's folder, such as `packs/*/settings.yaml`";
    if pattern.contains("${") {
        return Err(("a pattern cannot refer to a secret".to_owned(), HINT));
    }
    if pattern.contains(['\\', '{']) {
        return Err((
            "a pattern cannot have `\\` or `{`".to_owned(),
            "separate folders with `/`, and list each pattern",
        ));
    }
    if !pattern.contains(['*', '?', '[']) {
        let is_file = folder.join(pattern).is_file();
        return if is_file { Ok(vec![pattern.to_owned()]) } else { Err((format!("`{pattern}` is not a file"), HINT)) };
    }
    let unreadable =
        |reason: String| (format!("`{pattern}` cannot be searched: {reason}"), "check the path and its permissions");
    let root = std::path::absolute(folder.join(".")).map_err(|error| unreadable(error.to_string()))?;
    let text =
        |path: &Path| path.to_str().map(str::to_owned).ok_or_else(|| unreadable("a name is not UTF-8".to_owned()));
    let whole = text(&Path::new(&Pattern::escape(&text(&root)?)).join(pattern))?;
    let found = glob::glob(&whole).map_err(|error| (format!("`{pattern}` is not a pattern: {}", error.msg), HINT))?;
    let mut paths = Vec::new();
    for path in found {
        let path = path.map_err(|error| unreadable(error.to_string()))?;
        let shown = text(path.strip_prefix(&root).unwrap_or(&path))?;
        // Editors keep copies under hidden names, and so do the mounts of Kubernetes.
        let is_hidden = shown.split('/').any(|name| name.starts_with('.') && !pattern.split('/').any(|it| it == name));
        if !is_hidden && !path.is_dir() {
            paths.push(shown);
        }
        if paths.len() > MOST_FILES {
            return Err((format!("`{pattern}` matches more than {MOST_FILES} files"), HINT));
        }
    }
    Ok(paths)
}

/// A map in a file.
type Section<'a> = (&'a SourceFile, &'a [Entry]);

/// Reports the settings that two files have below the same path.
fn overlaps((old_file, old): Section<'_>, (new_file, new): Section<'_>, path: &[&str], wrong: &mut Vec<Diagnostic>) {
    for (key, value) in new {
        let Some((old_key, old_value)) = find(old, &key.value) else { continue };
        let path = [path, &[key.value.as_str()]].concat();
        if let (Raw::Map(old), Raw::Map(new)) = (&old_value.value, &value.value)
            && path.len() < KEYS_OF_AN_ENTRY
        {
            overlaps((old_file, old), (new_file, new), &path, wrong);
            continue;
        }
        let (line, column) = old_file.line_column(old_key.span.start);
        let message = format!("`{}` is also set in {}:{line}:{column}", path.join("."), old_file.path);
        let found = Diagnostic::error(codes::SETTING_INVALID, new_file, key.span.clone(), message);
        wrong.push(found.hint(format!("keep it in one included file, or move it to `{SETTINGS_FILE}`")));
    }
}
