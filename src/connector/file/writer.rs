//! Writes files into a folder. A file gets its name only when it is complete and on disk.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rustix::fs::OFlags;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use uuid::Uuid;

use crate::endpoint::external::{Driver, Host, Link};
use crate::endpoint::{BoxFuture, EndpointError, ExternalRequest, Refusal};
use crate::message::{Class, Kind, Message, Value};
use crate::route::kind::file::FileWrite;

use super::disk::{Version, about, blocking, check_folder, move_new, open};

/// The most threads that one folder occupies, even if it hangs.
const WRITERS: usize = 8;
/// The beginning and the end of the name of an unfinished file.
const TEMPORARY: (&str, &str) = (".trunkline-", ".part");
/// The age from which an unfinished file counts as left by a crash, and the interval of the search for such files.
const ABANDONED: Duration = Duration::from_secs(3600);

/// The driver of one folder.
pub(super) struct FileDriver {
    outbox: Arc<Outbox>,
    writers: Arc<Semaphore>,
    runtime: Handle,
}

struct Outbox {
    folder: PathBuf,
    /// The time of the last search for abandoned files.
    swept: Mutex<Option<Instant>>,
}

/// The reason why a file was not written.
enum WriteError {
    /// This file can never be written.
    Refused(String),
    /// The folder does not work.
    Io(io::Error),
}

impl From<io::Error> for WriteError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl FileDriver {
    pub(super) fn new(folder: PathBuf) -> Self {
        let outbox = Arc::new(Outbox { folder, swept: Mutex::default() });
        Self { outbox, writers: Arc::new(Semaphore::new(WRITERS)), runtime: Handle::current() }
    }
}

impl Link for FileDriver {
    fn identity(&self) -> String {
        format!("{:?}", self.outbox.folder)
    }

    fn probe(&self) -> BoxFuture<'_, Result<(), EndpointError>> {
        let outbox = Arc::clone(&self.outbox);
        Box::pin(blocking(move || check_folder(&outbox.folder)))
    }
}

impl Driver for FileDriver {
    fn exchange(
        &self,
        request: Arc<ExternalRequest>,
        message: Message,
        _: &Arc<dyn Host>,
    ) -> BoxFuture<'static, Result<Message, Refusal>> {
        let (outbox, writers, runtime) = (Arc::clone(&self.outbox), Arc::clone(&self.writers), self.runtime.clone());
        Box::pin(async move {
            let name = request.arguments.get(FileWrite::NAME).and_then(Value::as_str).unwrap_or_default().to_owned();
            let permit = writers.acquire_owned().await;
            let written = runtime.spawn_blocking(move || {
                let _permit = permit;
                outbox.write(&name, &message.body)
            });
            let (class, reason) = match written.await.unwrap_or_else(|ended| Err(WriteError::Io(ended.into()))) {
                Ok(()) => return Ok(Message::default()),
                Err(WriteError::Refused(reason)) => (Class::Permanent, reason),
                Err(WriteError::Io(error)) => (Class::Transient, format!("the file cannot be written: {error}")),
            };
            Err(Refusal { class, kind: Kind::Participant, reason })
        })
    }
}

impl Outbox {
    fn write(&self, name: &str, body: &[u8]) -> Result<(), WriteError> {
        self.sweep();
        // A folder that cannot be synced must get no file, because each attempt would deliver it and fail.
        let folder = File::open(self.folder.join(".")).map_err(|error| self.explain(error))?;
        let temporary = self.folder.join(format!("{}{}{}", TEMPORARY.0, Uuid::new_v4().simple(), TEMPORARY.1));
        let written = self.fill(&temporary, body).map_err(WriteError::Io);
        let placed = written.and_then(|()| place(&temporary, &self.folder.join(name), body));
        if !matches!(placed, Ok(true)) {
            // A later sweep removes the file if this fails.
            let _left = fs::remove_file(&temporary);
        }
        placed?;
        match folder.sync_all() {
            // Windows shares cannot sync a folder.
            Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
            synced => Ok(synced.map_err(about(&self.folder))?),
        }
    }

    fn fill(&self, temporary: &Path, body: &[u8]) -> io::Result<()> {
        let written =
            File::create_new(temporary).and_then(|mut file| file.write_all(body).and_then(|()| file.sync_all()));
        written.map_err(|error| self.explain(error))
    }

    fn explain(&self, error: io::Error) -> io::Error {
        check_folder(&self.folder).err().unwrap_or_else(|| about(&self.folder)(error))
    }

    /// Removes the unfinished files that a crash has left, if it is time for that.
    fn sweep(&self) {
        let mut swept = self.swept.lock().unwrap_or_else(PoisonError::into_inner);
        if swept.is_some_and(|time| time.elapsed() < ABANDONED) {
            return;
        }
        *swept = Some(Instant::now());
        drop(swept);
        for entry in fs::read_dir(&self.folder).into_iter().flatten().map_while(Result::ok) {
            let is_ours = |name: &str| name.starts_with(TEMPORARY.0) && name.ends_with(TEMPORARY.1);
            let age = || entry.metadata().ok()?.modified().ok()?.elapsed().ok();
            if entry.file_name().to_str().is_some_and(is_ours) && age().is_some_and(|age| age > ABANDONED) {
                let _left = fs::remove_file(entry.path());
            }
        }
    }
}

/// Gives a file its name. Returns `false` if an earlier attempt has written the same bytes under this name.
fn place(temporary: &Path, path: &Path, body: &[u8]) -> Result<bool, WriteError> {
    let Err(error) = move_new(temporary, path) else { return Ok(true) };
    match error.kind() {
        ErrorKind::AlreadyExists if has_bytes(path, body).map_err(about(path))? => Ok(false),
        ErrorKind::AlreadyExists => {
            Err(WriteError::Refused(format!("`{}` exists with other content, and is not overwritten", path.display())))
        }
        ErrorKind::InvalidFilename | ErrorKind::InvalidInput => {
            Err(WriteError::Refused(format!("the file system refuses the name {}", about(path)(error))))
        }
        _ => Err(about(path)(error).into()),
    }
}

/// Whether a regular file has exactly these bytes. Fails if a reader has just taken it, so that the write is retried.
fn has_bytes(path: &Path, body: &[u8]) -> io::Result<bool> {
    let size = u64::try_from(body.len()).unwrap_or(u64::MAX);
    if Version::of(&fs::symlink_metadata(path)?).is_none_or(|version| version.bytes != size) {
        return Ok(false);
    }
    let mut found = Vec::with_capacity(body.len());
    open(path, OFlags::RDONLY)?.take(size).read_to_end(&mut found)?;
    Ok(found == body)
}
