//! Turns claimed files into messages.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustix::fs::OFlags;
use rustix::io::Errno;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc::Sender;

use crate::message::{Field, Message, Text};
use crate::route::kind::file::headers::{LINES, MODIFIED, NAME};
use crate::route::notation::rfc3339;
use crate::route::plan::batcher::{Batch, BatchError, Batcher};
use crate::route::recovery::progress::derived_id;

use super::disk::{Version, about, open};
use super::inbox::Turn;

const CONTENT_TYPES: [(&str, &str); 4] =
    [("json", "application/json"), ("xml", "application/xml"), ("csv", "text/csv"), ("tsv", "text/csv")];

/// The reason why a file fails if its writer was not done.
pub(super) const CHANGED: &str = "the file changed while the bus read it, so a part of it may have been published; let the writer rename the \
     finished file, or choose another `complete`";

/// A claimed file, as it was when it was read.
#[derive(Clone)]
pub(super) struct Original {
    pub(super) path: PathBuf,
    pub(super) version: Version,
}

/// A message to publish, and the action after its confirm.
pub(super) struct Item {
    pub(super) message: Option<Message>,
    pub(super) then: Action,
}

/// An action on a claimed file.
#[derive(Clone)]
pub(super) enum Action {
    /// Record that the batches of the file with this id are confirmed up to a line.
    Advance { id: Text, line: u64 },
    /// Archive the file.
    Finish(Original),
    /// Move the file to `failed/`.
    Reject { path: PathBuf, reason: String },
}

/// The reason why a file was not read to its end.
enum Interruption {
    /// The file can never become a message.
    Unfit(String),
    Io(io::Error),
    /// The pump takes no further items.
    Stopped,
}

impl From<io::Error> for Interruption {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl From<BatchError> for Interruption {
    fn from(error: BatchError) -> Self {
        match error {
            BatchError::Read(error) => Self::Io(error),
            BatchError::Invalid(failure) => Self::Unfit(failure.reason),
        }
    }
}

/// The reader of one turn.
pub(super) struct Reader {
    pub(super) turn: Arc<Turn>,
    pub(super) batcher: Option<Batcher>,
    /// The size limit of a body.
    pub(super) largest: usize,
    pub(super) items: Sender<Item>,
}

impl Reader {
    /// Reads files in order, until the pump stops.
    pub(super) fn read_all(&self, files: Vec<PathBuf>) -> io::Result<()> {
        for path in files {
            let reason = match self.read(&path) {
                Ok(()) => continue,
                Err(Interruption::Stopped) => break,
                Err(Interruption::Io(error)) if error.kind() == ErrorKind::NotFound => continue,
                Err(Interruption::Io(error)) if is_transient(&error) => return Err(about(&path)(error)),
                Err(Interruption::Io(error)) => format!("the file cannot be read: {error}"),
                Err(Interruption::Unfit(reason)) => reason,
            };
            if self.emit(None, Action::Reject { path, reason }).is_err() {
                break;
            }
        }
        Ok(())
    }

    fn read(&self, path: &Path) -> Result<(), Interruption> {
        let file = open(path, OFlags::RDONLY)?;
        let version = Version::of(&file.metadata()?).ok_or_else(|| Interruption::Unfit(CHANGED.to_owned()))?;
        let original = Original { path: path.to_owned(), version };
        match &self.batcher {
            Some(batcher) => self.in_batches(&file, original, batcher),
            None => self.whole(&file, original),
        }
    }

    fn whole(&self, file: &File, original: Original) -> Result<(), Interruption> {
        let (bytes, largest) = (original.version.bytes, self.largest);
        let Some(size) = usize::try_from(bytes).ok().filter(|size| *size <= largest) else {
            return Err(Interruption::Unfit(format!("the file has {bytes} bytes; `limits.body` allows {largest}")));
        };
        let mut body = Vec::with_capacity(size);
        file.take(bytes).read_to_end(&mut body)?;
        original.check(file)?;
        let id = original.id(Sha256::new_with_prefix(&body));
        let mut message = original.label(Message { body: body.into(), ..Message::default() }, id);
        message.properties.content_type = self.turn.inbox.feed.content_type.clone().or_else(|| original.content_type());
        self.emit(Some(message), Action::Finish(original))
    }

    /// Reads the file twice, so that a file that is no table publishes nothing.
    fn in_batches(&self, mut file: &File, original: Original, batcher: &Batcher) -> Result<(), Interruption> {
        let (rows, bytes) = (self.turn.inbox.feed.batch, original.version.bytes);
        let mut hashed = Hashed { input: file.take(bytes), hash: Sha256::new() };
        let table = batcher.batches(&mut hashed, rows).try_for_each(|batch| match batch {
            _ if self.items.is_closed() => Err(Interruption::Stopped),
            batch => Ok(batch.map(drop)?),
        });
        original.check(file).and(table)?;
        let id = original.id(hashed.hash);
        let confirmed = self.turn.progress(&id);
        file.rewind()?;
        for batch in batcher.batches(file.take(bytes), rows) {
            let Batch { message, first_line, last_line } = batch?;
            if last_line > confirmed {
                let lines = format!("{first_line}-{last_line}");
                let mut message = original.label(message, format!("{id}.{lines}").into());
                message.headers.insert(Text::borrowed(LINES), Field::text(lines));
                self.emit(Some(message), Action::Advance { id: id.clone(), line: last_line })?;
            }
        }
        self.emit(None, Action::Finish(original))
    }

    fn emit(&self, message: Option<Message>, then: Action) -> Result<(), Interruption> {
        self.items.blocking_send(Item { message, then }).map_err(|_| Interruption::Stopped)
    }
}

impl Original {
    /// Fails if the open file has changed.
    fn check(&self, file: &File) -> Result<(), Interruption> {
        let is_same = Version::of(&file.metadata()?) == Some(self.version);
        is_same.then_some(()).ok_or_else(|| Interruption::Unfit(CHANGED.to_owned()))
    }

    /// Returns the id of the file, from the hash of its content. Name and time alone can repeat with other content.
    fn id(&self, content: Sha256) -> Text {
        derived_id(&content.finalize(), &format!("{}/{}", name_of(&self.path), rfc3339(self.version.modified)))
    }

    fn label(&self, mut message: Message, id: Text) -> Message {
        message.properties.message_id = Some(id);
        message.headers.insert(Text::borrowed(NAME), Field::text(name_of(&self.path)));
        message.headers.insert(Text::borrowed(MODIFIED), Field::text(rfc3339(self.version.modified)));
        message
    }

    fn content_type(&self) -> Option<Text> {
        let extension = self.path.extension()?;
        CONTENT_TYPES
            .iter()
            .find(|(known, _)| extension.eq_ignore_ascii_case(known))
            .map(|(_, kind)| Text::borrowed(kind))
    }
}

/// Returns the name of a file as text. A byte that is not UTF-8 is written as in a URL.
pub(super) fn name_of(path: &Path) -> String {
    let mut name = String::new();
    for chunk in path.file_name().map(OsStr::as_bytes).unwrap_or_default().utf8_chunks() {
        name.push_str(chunk.valid());
        name.extend(chunk.invalid().iter().map(|byte| format!("%{byte:02X}")));
    }
    name
}

/// Whether an error is no fault of the file: the process lacks a resource, another program has a lease, or a network
/// drive does not answer.
fn is_transient(error: &io::Error) -> bool {
    let errors = [Errno::MFILE, Errno::NFILE, Errno::NOMEM, Errno::AGAIN, Errno::BUSY, Errno::STALE, Errno::TIMEDOUT];
    Errno::from_io_error(error).is_some_and(|error| errors.contains(&error))
}

/// A reader that hashes all bytes that pass.
struct Hashed<R> {
    input: R,
    hash: Sha256,
}

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.input.read(buffer)?;
        self.hash.update(buffer.get(..count).unwrap_or_default());
        Ok(count)
    }
}
