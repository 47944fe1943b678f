//! `trunkline fmt`: formats the project's YAML files.

use std::io::Read;
use std::path::{Path, PathBuf};

use crate::config::layout::layout;
use crate::config::{Environment, Settings, Sources, settings_files, test_files};

use super::{Exit, output};

pub(super) fn run(dir: &Path, paths: &[PathBuf], check: bool) -> Result<Exit, Exit> {
    if paths == [PathBuf::from("-")] {
        let mut text = String::new();
        let read = std::io::stdin().lock().read_to_string(&mut text);
        read.map_err(|error| output::misuse(&format!("standard input cannot be read: {error}"), None))?;
        return match layout(&text) {
            Ok(done) if check && done != text => Err(Exit::Invalid),
            Ok(_) if check => Ok(Exit::Good),
            Ok(done) => Ok(output::data(&done)),
            Err(refused) => {
                output::say(&format!("<stdin>: {refused}"));
                Err(Exit::Invalid)
            }
        };
    }
    let mut paths = paths.to_vec();
    if paths.is_empty() {
        paths = all(dir);
    }
    let mut end = Exit::Good;
    let mut changed = Vec::new();
    for path in paths {
        let text = std::fs::read_to_string(&path)
            .map_err(|error| output::misuse(&format!("`{}` cannot be read: {error}", path.display()), None))?;
        match layout(&text) {
            Ok(done) if done == text => {}
            Ok(done) => {
                if check {
                    end = Exit::Invalid;
                } else {
                    replace(&path, &done).map_err(|error| {
                        output::misuse(&format!("`{}` cannot be written: {error}", path.display()), None)
                    })?;
                }
                changed.push(path);
            }
            Err(refused) => {
                output::say(&format!("{}: {refused}", path.display()));
                end = Exit::Invalid;
            }
        }
    }
    let list: String = changed.iter().map(|path| format!("{}\n", path.display())).collect();
    match output::data(&list) {
        Exit::Good => Ok(end),
        other => Err(other),
    }
}

/// Returns the YAML files of a project.
fn all(dir: &Path) -> Vec<PathBuf> {
    let folders = Settings::load(dir, &Environment::offline()).unwrap_or_default().directories;
    let mut wrong = Vec::new();
    let sources = Sources::read(dir, &folders, &mut wrong);
    let tests = test_files(dir, &folders, &mut wrong);
    let yaml = sources.routes.values().chain(sources.transforms.values()).chain(sources.steps.values());
    let files = yaml.chain(tests.values());
    let settings = settings_files(dir).into_iter();
    let mut paths: Vec<PathBuf> =
        settings.chain(files.map(|file| file.path.to_string())).map(|path| dir.join(path)).collect();
    paths.sort();
    paths
}

/// Replaces a file atomically.
fn replace(path: &Path, text: &str) -> std::io::Result<()> {
    // Write through a symbolic link to its target.
    let path = std::fs::canonicalize(path)?;
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let beside = path.with_file_name(format!(".{name}.new"));
    std::fs::write(&beside, text)?;
    std::fs::set_permissions(&beside, std::fs::metadata(&path)?.permissions())?;
    std::fs::rename(&beside, &path)
}
