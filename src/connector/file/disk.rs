//! Operations on the file system that the source and the target share.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use rustix::fs::{Access, CWD, Mode, OFlags, RenameFlags};
use rustix::io::Errno;

use crate::endpoint::EndpointError;

/// The state of a file's content, as far as its metadata shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Version {
    pub(super) modified: SystemTime,
    pub(super) bytes: u64,
}

impl Version {
    /// Returns `None` for anything but a regular file.
    pub(super) fn of(metadata: &Metadata) -> Option<Self> {
        let modified = metadata.modified().unwrap_or(SystemTime::UNIX_EPOCH);
        metadata.is_file().then_some(Self { modified, bytes: metadata.len() })
    }

    /// Returns the version of the regular file at a path, if there is one.
    pub(super) fn at(path: &Path) -> io::Result<Option<Self>> {
        Ok(unless_missing(fs::symlink_metadata(path)).map_err(about(path))?.as_ref().and_then(Self::of))
    }
}

/// Runs a blocking function on another thread.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, EndpointError> {
    let result = tokio::task::spawn_blocking(work).await.unwrap_or_else(|ended| Err(ended.into()));
    result.map_err(|error| EndpointError::Unavailable(error.to_string()))
}

/// Returns a function that adds a path to an error.
pub(super) fn about(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| io::Error::new(error.kind(), format!("`{}`: {error}", path.display()))
}

/// Turns the error of a missing file into `None`.
pub(super) fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Checks that the bus can create files in a folder. A missing folder is not created, because it may be a drive that is
/// not mounted.
pub(super) fn check_folder(folder: &Path) -> io::Result<()> {
    let problem = match fs::metadata(folder.join(".")) {
        Err(error) if error.kind() == ErrorKind::NotFound => "does not exist; create it".to_owned(),
        Err(error) => format!("cannot be used: {error}"),
        Ok(_) => match rustix::fs::access(folder.join("."), Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK) {
            Ok(()) => return Ok(()),
            Err(error) => format!("cannot be read and written: {error}"),
        },
    };
    Err(io::Error::other(format!("the folder `{}` {problem}", folder.display())))
}

/// Returns a folder inside another one, and creates it if it is missing.
pub(super) fn subfolder(parent: &Path, name: &str) -> io::Result<PathBuf> {
    let path = parent.join(name);
    match fs::create_dir(&path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(about(&path)(error)),
        _ => Ok(path),
    }
}

/// Opens a file in a folder that others can write to. Follows no link, and does not wait for the writer of a pipe.
pub(super) fn open(path: &Path, flags: OFlags) -> io::Result<File> {
    let flags = flags | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    Ok(rustix::fs::open(path, flags, Mode::from_raw_mode(0o666))?.into())
}

/// Moves a file that only the bus uses. Fails with [`ErrorKind::AlreadyExists`] if the new name is taken.
pub(super) fn move_new(from: &Path, to: &Path) -> io::Result<()> {
    match rustix::fs::renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        // NFS and some FUSE file systems lack this flag.
        Err(Errno::INVAL | Errno::NOSYS | Errno::OPNOTSUPP) => move_by_link(from, to),
        moved => Ok(moved?),
    }
}

fn move_by_link(from: &Path, to: &Path) -> io::Result<()> {
    match fs::hard_link(from, to) {
        Ok(()) => fs::remove_file(from),
        Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::Unsupported) => {
            move_over_placeholder(from, to)
        }
        Err(error) => Err(error),
    }
}

/// Reserves the name with an empty file, which readers can see for a moment.
fn move_over_placeholder(from: &Path, to: &Path) -> io::Result<()> {
    File::create_new(to)?;
    fs::rename(from, to).inspect_err(|_| drop(fs::remove_file(to)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_way_of_moving_overwrites() {
        for shift in [move_new, move_by_link, move_over_placeholder] {
            let folder = tempfile::tempdir().unwrap();
            let [from, taken, free] = ["from", "taken", "free"].map(|name| folder.path().join(name));
            fs::write(&from, "new").unwrap();
            fs::write(&taken, "old").unwrap();
            assert_eq!(shift(&from, &taken).unwrap_err().kind(), ErrorKind::AlreadyExists);
            shift(&from, &free).unwrap();
            assert_eq!([&taken, &free].map(|path| fs::read_to_string(path).unwrap()), ["old", "new"]);
            assert!(!from.exists());
        }
    }
}
