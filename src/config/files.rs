//! Reads the files of a project. Only this module walks folders.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::contract::file;
use crate::diagnostic::{Diagnostic, Severity, SourceFile, codes};

/// Maximum size of a project file. A larger file is most likely there by mistake.
const LARGEST_FILE: u64 = 32 << 20;
/// Maximum depth of nested folders. It also ends a loop of symbolic links.
const DEEPEST: usize = 16;

/// Returns the path of every readable file below a folder.
pub(super) fn paths(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let mut open = vec![(folder.to_owned(), 0)];
    while let Some((folder, depth)) = open.pop() {
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            if !path.is_dir() {
                files.push(path);
            } else if depth < DEEPEST {
                open.push((path, depth + 1));
            }
        }
    }
    files
}

/// Returns the files below a folder with one of these extensions, by their relative path with `/`. Ignores hidden files
/// and a missing folder.
pub(super) fn below(
    project: &Path,
    folder: &str,
    endings: &[&str],
    wrong: &mut Vec<Diagnostic>,
) -> BTreeMap<Arc<str>, SourceFile> {
    let wanted = |path: &str| endings.iter().any(|ending| path.ends_with(ending)).then(|| read(project, path));
    collect(project, folder, wanted, wrong)
}

/// Returns the schema files below a folder, like [`below`]. WSDLs and XSDs can have any extension and encoding.
pub(super) fn schemas(project: &Path, folder: &str, wrong: &mut Vec<Diagnostic>) -> BTreeMap<Arc<str>, SourceFile> {
    let wanted = |path: &str| {
        let is_wanted = file::has_schema_extension(path) || has_schema_content(&project.join(path));
        // Other tools keep files in this folder too, so only the two usual kinds stop a project.
        let severity = if file::is_plain(path) { Severity::Error } else { Severity::Warning };
        is_wanted.then(|| read_schema(project, path).map_err(|found| Diagnostic { severity, ..found }))
    };
    collect(project, folder, wanted, wrong)
}

/// Returns whether a file starts like a WSDL or an XSD.
pub(crate) fn has_schema_content(path: &Path) -> bool {
    let mut head = Vec::new();
    let mut read = || std::fs::File::open(path)?.take(file::HEAD as u64).read_to_end(&mut head);
    path.is_file() && read().is_ok() && file::is_schema(&head)
}

/// Reads a schema file in any encoding, by its path in the project.
pub(crate) fn read_schema(project: &Path, path: &str) -> Result<SourceFile, Diagnostic> {
    let bytes = read_bytes(project, path)?;
    match file::decode(&bytes) {
        Ok(text) => Ok(SourceFile::new(path, text)),
        Err(violation) => {
            let text = String::from_utf8_lossy(&bytes);
            let at = text.find(char::REPLACEMENT_CHARACTER).unwrap_or(0);
            let found =
                Diagnostic::error(codes::FILE_UNREADABLE, &SourceFile::new(path, text), at..at, violation.message);
            Err(found.hint("save the file as UTF-8, or name its encoding in the XML declaration"))
        }
    }
}

/// Walks a folder. `read` gets the path of each file in the project, and returns `None` to ignore it.
fn collect(
    project: &Path,
    folder: &str,
    read: impl Fn(&str) -> Option<Result<SourceFile, Diagnostic>>,
    wrong: &mut Vec<Diagnostic>,
) -> BTreeMap<Arc<str>, SourceFile> {
    let mut files = BTreeMap::new();
    let mut open = vec![String::new()];
    while let Some(inner) = open.pop() {
        let shown = join(folder, &inner);
        let entries = match std::fs::read_dir(project.join(&shown)) {
            Ok(entries) => entries,
            Err(error) if inner.is_empty() && error.kind() == std::io::ErrorKind::NotFound => continue,
            Err(error) => {
                wrong.push(unreadable(&shown, &error.to_string()));
                continue;
            }
        };
        for entry in entries.flatten() {
            let name = entry.file_name();
            let Some(name) = name.to_str() else {
                let message = format!("the name `{}` is not UTF-8", name.display());
                let file = SourceFile::new(join(&shown, &name.to_string_lossy()), "");
                wrong.push(Diagnostic::error(codes::FILE_NAME, &file, 0..0, message).hint("rename the file"));
                continue;
            };
            if name.starts_with('.') {
                continue;
            }
            let path = join(&inner, name);
            // Follow symbolic links, because mounted configuration often consists of them.
            let is_folder = std::fs::metadata(entry.path()).is_ok_and(|metadata| metadata.is_dir());
            if is_folder {
                if path.matches('/').count() < DEEPEST {
                    open.push(path);
                } else {
                    wrong.push(unreadable(&join(folder, &path), "folders are nested too deeply"));
                }
            } else if let Some(read) = read(&join(folder, &path)) {
                match read {
                    Ok(file) => drop(files.insert(Arc::from(path), file)),
                    Err(diagnostic) => wrong.push(diagnostic),
                }
            }
        }
    }
    files
}

fn read_bytes(project: &Path, path: &str) -> Result<Vec<u8>, Diagnostic> {
    let on_disk = project.join(path);
    let size = std::fs::metadata(&on_disk).map_err(|error| unreadable(path, &error.to_string()))?.len();
    if size > LARGEST_FILE {
        return Err(unreadable(path, &format!("it has {size} bytes, but the limit is {LARGEST_FILE}")));
    }
    std::fs::read(&on_disk).map_err(|error| unreadable(path, &error.to_string()))
}

/// Reads one file by its path in the project.
pub(super) fn read(project: &Path, path: &str) -> Result<SourceFile, Diagnostic> {
    match String::from_utf8(read_bytes(project, path)?) {
        Ok(text) => Ok(SourceFile::new(path, text.strip_prefix('\u{feff}').map(str::to_owned).unwrap_or(text))),
        Err(error) => {
            let valid = error.utf8_error().valid_up_to();
            let bytes = error.into_bytes();
            let before = String::from_utf8_lossy(bytes.get(..valid).unwrap_or_default()).into_owned();
            let file = SourceFile::new(path, before);
            let message = format!("byte {valid} of the file is not UTF-8");
            Err(Diagnostic::error(codes::FILE_UNREADABLE, &file, valid..valid, message).hint("save the file as UTF-8"))
        }
    }
}

fn unreadable(path: &str, reason: &str) -> Diagnostic {
    let file = SourceFile::new(path, "");
    let message = format!("`{path}` cannot be read: {reason}");
    Diagnostic::error(codes::FILE_UNREADABLE, &file, 0..0, message).hint("check the path and its permissions")
}

fn join(folder: &str, name: &str) -> String {
    match (folder.is_empty(), name.is_empty()) {
        (true, _) => name.to_owned(),
        (_, true) => folder.to_owned(),
        _ => format!("{}/{name}", folder.trim_end_matches('/')),
    }
}

/// Returns the name that the path of a YAML file defines. Test files have no name.
pub(super) fn name(path: &str, file: &SourceFile) -> Result<Option<String>, Diagnostic> {
    let wrong = |message: String, hint: &str| Err(Diagnostic::error(codes::FILE_NAME, file, 0..0, message).hint(hint));
    if path.ends_with(".yml") {
        return wrong(format!("`{}` is ignored: the extension must be `.yaml`", file.path), "rename it to `….yaml`");
    }
    let Some(name) = path.strip_suffix(".yaml").filter(|name| !name.ends_with(".test")) else { return Ok(None) };
    let fits = |character: char| character.is_ascii_alphanumeric() || "-_./".contains(character);
    match name.chars().find(|character| !fits(*character)) {
        Some(character) => {
            wrong(format!("`{character}` is not allowed in a name"), "use letters, digits, `-`, `_` and `.`")
        }
        None => Ok(Some(name.to_owned())),
    }
}
