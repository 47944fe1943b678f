//! Creates files of a project, without overwriting any.

use std::io::Write;
use std::path::{Path, PathBuf};

use super::{Exit, output};

/// Writes all files, or none if one of them already exists.
pub(super) fn write_new(files: &[(PathBuf, String)]) -> Result<(), Exit> {
    refuse_existing(files.iter().map(|(path, _)| path), "choose another name, or edit that file")?;
    for (path, text) in files {
        write(path, text)
            .map_err(|error| output::misuse(&format!("`{}` cannot be written: {error}", path.display()), None))?;
    }
    Ok(())
}

/// Reports the first path that exists, also as a link to a missing file.
pub(super) fn refuse_existing<'a>(mut paths: impl Iterator<Item = &'a PathBuf>, hint: &str) -> Result<(), Exit> {
    let Some(path) = paths.find(|path| path.symlink_metadata().is_ok()) else { return Ok(()) };
    Err(output::misuse(&format!("`{}` already exists and is not overwritten", path.display()), Some(hint)))
}

fn write(path: &Path, text: &str) -> std::io::Result<()> {
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).open(path)?;
    file.write_all(text.as_bytes())
}
