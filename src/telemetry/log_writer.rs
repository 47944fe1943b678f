//! Writes the log to stderr.
//!
//! A line of the access log waits a moment for the next ones, because each write wakes the reader of the log. Any other
//! line is written at once, after the lines that wait.

use std::io::{self, BufWriter, Stderr, Write};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::runtime::Handle;
use tracing::Metadata;
use tracing_subscriber::fmt::MakeWriter;

/// The name of the events of the access log.
pub(super) const ACCESS: &str = "access";
/// The longest time that a line waits.
const DELAY: Duration = Duration::from_millis(20);
/// The most bytes that wait. A pipe never mixes a write of this size with those of other processes (`PIPE_BUF`).
const CAPACITY: usize = 4 << 10;

static BUFFER: LazyLock<Mutex<BufWriter<Stderr>>> =
    LazyLock::new(|| Mutex::new(BufWriter::with_capacity(CAPACITY, io::stderr())));

fn buffer() -> MutexGuard<'static, BufWriter<Stderr>> {
    BUFFER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The destination of the log.
pub(super) struct LogWriter;

impl MakeWriter<'_> for LogWriter {
    type Writer = Line;

    fn make_writer(&self) -> Line {
        Line::Immediate
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Line {
        match Handle::try_current() {
            Ok(runtime) if event.name() == ACCESS => Line::Delayed(runtime),
            _ => Line::Immediate,
        }
    }
}

/// The writer of one line.
pub(super) enum Line {
    Immediate,
    /// A task of this runtime flushes the line, unless a later line does.
    Delayed(Handle),
}

impl Write for Line {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut buffer = buffer();
        let is_first = buffer.buffer().is_empty();
        buffer.write_all(line)?;
        drop(buffer);
        match self {
            Self::Immediate => self.flush()?,
            Self::Delayed(runtime) if is_first => drop(runtime.spawn(Flush.after(DELAY))),
            Self::Delayed(_) => {}
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        buffer().flush()
    }
}

/// Flushes the log when it is dropped. So the last lines are also written if the runtime ends before their delay.
struct Flush;

impl Flush {
    async fn after(self, delay: Duration) {
        tokio::time::sleep(delay).await;
    }
}

impl Drop for Flush {
    fn drop(&mut self) {
        // There is no other place to report that the log cannot be written.
        let _unwritten = buffer().flush();
    }
}
