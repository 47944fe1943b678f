//! The folder of a source: its lock, and the claim of complete files.
//!
//! A file is renamed into `processing/` before it is read. So a writer can reuse its name at once, and the bus never
//! archives a file that it has not read. After a crash, the next holder of the lock continues with these files.

use std::collections::{HashMap, HashSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rustix::fs::OFlags;

use crate::route::kind::file::{Completion, Done, FileFeed, LONGEST_NAME, Marker};
use crate::route::notation::digest;

use super::archive;
use super::disk::{Version, about, check_folder, open, subfolder, unless_missing};

const PROCESSING: &str = "processing";
const LOCK: &str = "lock";
/// The most files of one listing. The others wait for the next one.
const MOST_FILES: usize = 10_000;
/// The most bytes that are read of the record of progress.
const LONGEST_PROGRESS: u64 = 256;

/// The folder of a source.
pub(super) struct Inbox {
    pub(super) folder: PathBuf,
    pub(super) feed: FileFeed,
    /// The time since which each file has had its version.
    watched: Mutex<HashMap<OsString, (Version, Instant)>>,
}

/// The exclusive use of an inbox. The system releases the lock if the process ends.
pub(super) struct Turn {
    pub(super) inbox: Arc<Inbox>,
    processing: PathBuf,
    /// The markers whose files are being claimed.
    markers: PathBuf,
    /// The record of the confirmed batches of a file.
    progress: PathBuf,
    _lock: File,
}

/// The files in `processing/`.
pub(super) struct Claimed {
    /// The paths, the oldest file first.
    pub(super) files: Vec<PathBuf>,
    /// The reason why a further file could not be claimed. It must not block the others.
    pub(super) obstacle: Option<io::Error>,
}

impl Inbox {
    pub(super) fn new(folder: PathBuf, feed: FileFeed) -> Self {
        Self { folder, feed, watched: Mutex::default() }
    }

    /// Checks the folder, and what earlier runs have created in it, perhaps as another user.
    pub(super) fn check(&self) -> io::Result<()> {
        check_folder(&self.folder)?;
        let own = self.folder.join(PROCESSING).join(self.own_name());
        let folders = [PROCESSING, archive::DONE, archive::FAILED].map(|name| self.folder.join(name));
        folders.iter().chain([&own]).filter(|folder| folder.exists()).try_for_each(|folder| check_folder(folder))?;
        unless_missing(open(&own.join(LOCK), OFlags::RDWR)).map(drop).map_err(about(&own.join(LOCK)))
    }

    /// Returns the name of the folder in `processing/` with the lock and the records of this source.
    fn own_name(&self) -> String {
        format!(".{:.16}", digest(self.feed.names.to_string().as_bytes()))
    }

    /// Takes the lock, unless another instance has it. Routes with other `names` have other locks.
    pub(super) fn lock(self: Arc<Self>) -> io::Result<Option<Turn>> {
        check_folder(&self.folder)?;
        let processing = subfolder(&self.folder, PROCESSING)?;
        let own = subfolder(&processing, &self.own_name())?;
        let path = own.join(LOCK);
        // NFS grants an exclusive lock only to a writer.
        let lock = open(&path, OFlags::RDWR | OFlags::CREATE).map_err(about(&path))?;
        match lock.try_lock() {
            Ok(()) => {
                let (markers, progress) = (subfolder(&own, "markers")?, own.join("progress"));
                Ok(Some(Turn { inbox: self, processing, markers, progress, _lock: lock }))
            }
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(about(&path)(error)),
        }
    }

    /// Returns the version of a file, if the source takes it.
    fn version(&self, folder: &Path, name: &OsStr) -> io::Result<Option<Version>> {
        if self.feed.names.matches(&name.to_string_lossy()) { Version::at(&folder.join(name)) } else { Ok(None) }
    }

    /// Returns the oldest files of a folder that the source takes, and for which `is_wanted` holds.
    fn list(&self, folder: &Path, is_wanted: impl Fn(&OsStr) -> bool) -> io::Result<Vec<(Version, OsString)>> {
        let mut files = Vec::new();
        let keep_oldest = |files: &mut Vec<_>| {
            files.sort_unstable_by(|(one, name): &(Version, OsString), (other, other_name)| {
                (one.modified, name).cmp(&(other.modified, other_name))
            });
            files.truncate(MOST_FILES);
        };
        for entry in fs::read_dir(folder).map_err(about(folder))? {
            let name = entry.map_err(about(folder))?.file_name();
            files.extend(self.version(folder, &name)?.filter(|_| is_wanted(&name)).map(|version| (version, name)));
            if files.len() == 2 * MOST_FILES {
                keep_oldest(&mut files);
            }
        }
        keep_oldest(&mut files);
        Ok(files)
    }

    /// Returns the files that have not changed for this time. Only the bus's own clock counts, because a copy can keep
    /// the time of its original.
    fn quiet(&self, time: Duration) -> io::Result<Vec<OsString>> {
        let (files, now) = (self.list(&self.folder, |_| true)?, Instant::now());
        let mut watched = self.watched.lock().unwrap_or_else(PoisonError::into_inner);
        let (before, mut quiet) = (std::mem::take(&mut *watched), Vec::new());
        for (version, name) in files {
            let since = before.get(&name).filter(|(seen, _)| *seen == version).map_or(now, |(_, since)| *since);
            if now.duration_since(since) >= time {
                quiet.push(name.clone());
            }
            watched.insert(name, (version, since));
        }
        Ok(quiet)
    }
}

impl Turn {
    /// Returns the files that an earlier turn has left, or else claims the complete ones.
    pub(super) fn claim(&self) -> io::Result<Claimed> {
        let Inbox { folder, feed, .. } = &*self.inbox;
        let mut obstacle = None;
        if let Completion::Marker(marker) = &feed.completion {
            self.claim_marked(marker, &mut obstacle)?;
        }
        let mut files = self.inbox.list(&self.processing, |_| true)?;
        if files.is_empty() {
            match &feed.completion {
                Completion::Rename => {
                    self.take(self.inbox.list(folder, |_| true)?.into_iter().map(|(_, name)| name), &mut obstacle);
                }
                Completion::Quiet(time) => self.take(self.inbox.quiet(*time)?, &mut obstacle),
                Completion::Marker(marker) => {
                    self.hold_markers(marker, &mut obstacle)?;
                    self.claim_marked(marker, &mut obstacle)?;
                }
            }
            files = self.inbox.list(&self.processing, |_| true)?;
        }
        Ok(Claimed { files: files.into_iter().map(|(_, name)| self.processing.join(name)).collect(), obstacle })
    }

    fn take(&self, names: impl IntoIterator<Item = OsString>, obstacle: &mut Option<io::Error>) {
        for name in names {
            self.shift(&name, &self.processing, obstacle);
        }
    }

    /// Moves a file from the inbox to a folder that only the holder of the lock writes to. Returns `false` if it must be
    /// tried again.
    fn shift(&self, name: &OsStr, folder: &Path, obstacle: &mut Option<io::Error>) -> bool {
        let (from, to) = (self.inbox.folder.join(name), folder.join(name));
        // Only a plain rename is atomic on every file system.
        if Version::at(&to).is_ok_and(|taken| taken.is_some()) {
            return true;
        }
        let Err(error) = unless_missing(fs::rename(&from, &to)) else { return true };
        // On a Windows share, a file is busy while another program has it open.
        if error.kind() != ErrorKind::ResourceBusy {
            obstacle.get_or_insert(about(&from)(error));
        }
        false
    }

    /// Moves the markers of complete files aside. If a crash left one in the inbox, it would mark the next file with the
    /// same name too early.
    fn hold_markers(&self, marker: &Marker, obstacle: &mut Option<io::Error>) -> io::Result<()> {
        let folder = &self.inbox.folder;
        let exists = |name: &OsString| Version::at(&folder.join(name)).is_ok_and(|version| version.is_some());
        let marked = self.inbox.list(folder, |name| markers_of(marker, name).any(|name| exists(&name)))?;
        for name in marked.iter().flat_map(|(_, name)| markers_of(marker, name)).filter(exists) {
            self.shift(&name, &self.markers, obstacle);
        }
        Ok(())
    }

    /// Claims all files of the held markers, and then removes these markers.
    fn claim_marked(&self, marker: &Marker, obstacle: &mut Option<io::Error>) -> io::Result<()> {
        let held = fs::read_dir(&self.markers).and_then(|all| all.map(|entry| Ok(entry?.file_name())).collect());
        let mut held: HashSet<OsString> = held.map_err(about(&self.markers))?;
        if held.is_empty() {
            return Ok(());
        }
        let (folder, mut needed) = (&self.inbox.folder, Vec::new());
        for entry in fs::read_dir(folder).map_err(about(folder))? {
            let name = entry.map_err(about(folder))?.file_name();
            if let Some(marker) = markers_of(marker, &name).find(|marker| held.contains(marker))
                && self.inbox.version(folder, &name)?.is_some()
                && !self.shift(&name, &self.processing, obstacle)
            {
                needed.push(marker);
            }
        }
        held.retain(|marker| !needed.contains(marker));
        held.iter().map(|name| self.markers.join(name)).try_for_each(|path| match Version::at(&path)? {
            // A marker can have content, such as a checksum.
            Some(Version { bytes: 1.., .. }) => self.finish(&path),
            _ => fs::remove_file(&path).map_err(about(&path)),
        })
    }

    /// Moves a confirmed file to `done/`, or deletes it.
    pub(super) fn finish(&self, file: &Path) -> io::Result<()> {
        match self.inbox.feed.done {
            Done::Move => archive::done(file, &self.inbox.folder),
            Done::Delete => fs::remove_file(file).map_err(about(file)),
        }
    }

    /// Returns the line up to which the batches of the file with this id are confirmed.
    pub(super) fn progress(&self, id: &str) -> u64 {
        let mut text = String::new();
        // Without the record, the batches are only published again.
        let _unreadable =
            open(&self.progress, OFlags::RDONLY).and_then(|file| file.take(LONGEST_PROGRESS).read_to_string(&mut text));
        text.strip_suffix(id).and_then(|line| line.trim().parse().ok()).unwrap_or_default()
    }

    /// Records the line up to which the batches of a file are confirmed. A torn record lacks the id, and is ignored.
    pub(super) fn save_progress(&self, id: &str, line: u64) -> io::Result<()> {
        let file = open(&self.progress, OFlags::WRONLY | OFlags::CREATE | OFlags::TRUNC);
        file.and_then(|mut file| file.write_all(format!("{line} {id}").as_bytes())).map_err(about(&self.progress))
    }

    /// Removes the record of progress, so that the same file can arrive again.
    pub(super) fn forget_progress(&self) -> io::Result<()> {
        unless_missing(fs::remove_file(&self.progress)).map(drop).map_err(about(&self.progress))
    }
}

fn markers_of(marker: &Marker, file: &OsStr) -> impl Iterator<Item = OsString> {
    marker.of(file.as_bytes()).filter(|name| name.len() <= LONGEST_NAME).map(OsString::from_vec)
}
