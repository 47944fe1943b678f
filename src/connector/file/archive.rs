//! Moves files to `done/` and `failed/`, where nothing is overwritten.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::Path;

use jiff::Timestamp;
use rustix::fs::OFlags;

use crate::route::kind::file::{LONGEST_NAME, REASON_SUFFIX, split_extension};

use super::disk::{about, move_new, open, subfolder};

pub(super) const DONE: &str = "done";
pub(super) const FAILED: &str = "failed";
/// The most names that are tried within one millisecond.
const ATTEMPTS: u32 = 1000;
/// The most bytes of the stem and the extension in a name with a time.
const KEPT: [usize; 2] = [180, 30];

/// Moves a file to `done/` of a source's folder.
pub(super) fn done(file: &Path, folder: &Path) -> io::Result<()> {
    under_free_name(file, &subfolder(folder, DONE)?, |to| move_new(file, to))
}

/// Moves a file to `failed/`, and writes the reason beside it.
pub(super) fn failed(file: &Path, folder: &Path, reason: &str) -> io::Result<()> {
    under_free_name(file, &subfolder(folder, FAILED)?, |to| {
        if to.file_name().unwrap_or_default().len() + REASON_SUFFIX.len() > LONGEST_NAME {
            return Err(ErrorKind::AlreadyExists.into());
        }
        let mut note = to.as_os_str().to_owned();
        note.push(REASON_SUFFIX);
        match File::create_new(&note) {
            // An operator has moved the file back, and has left its reason.
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                let appending = open(note.as_ref(), OFlags::WRONLY | OFlags::APPEND).or(Err(error));
                appending.and_then(|mut note| move_new(file, to).and_then(|()| writeln!(note, "{reason}")))
            }
            created => {
                let written = writeln!(created?, "{reason}");
                written.and_then(|()| move_new(file, to)).inspect_err(|_| drop(fs::remove_file(&note)))
            }
        }
    })
}

/// Tries the file's own name, and then names with the current time.
fn under_free_name(file: &Path, folder: &Path, place: impl Fn(&Path) -> io::Result<()>) -> io::Result<()> {
    let name = file.file_name().unwrap_or_default();
    let others = (1..=ATTEMPTS).map(|attempt| with_time(name, attempt));
    for path in [name.to_owned()].into_iter().chain(others).map(|name| folder.join(name)) {
        match place(&path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            placed => return placed.map_err(about(&path)),
        }
    }
    Err(about(folder)(ErrorKind::AlreadyExists.into()))
}

/// Returns a name such as `orders.20260301T060000.000Z.csv`.
fn with_time(name: &OsStr, attempt: u32) -> OsString {
    let time = Timestamp::now().strftime("%Y%m%dT%H%M%S%.3fZ");
    let mark = if attempt == 1 { format!(".{time}") } else { format!(".{time}-{attempt}") };
    let ((stem, extension), [of_stem, of_extension]) = (split_extension(name.as_bytes()), KEPT);
    OsString::from_vec([beginning(stem, of_stem), mark.as_bytes(), beginning(extension, of_extension)].concat())
}

/// Returns at most this many bytes, without a partial character.
fn beginning(text: &[u8], most: usize) -> &[u8] {
    let end = str::from_utf8(text).map_or(most, |text| text.floor_char_boundary(most));
    text.get(..end).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_that_was_moved_back_keeps_its_name() {
        let folder = tempfile::tempdir().unwrap();
        let [file, archived, note] = ["a", "failed/a", "failed/a.reason.txt"].map(|name| folder.path().join(name));
        fs::write(&file, "").unwrap();
        for reason in ["first", "second"] {
            failed(&file, folder.path(), reason).unwrap();
            fs::rename(&archived, &file).unwrap();
        }
        assert_eq!(fs::read_to_string(note).unwrap(), "first\nsecond\n");
    }
}
