//! The headers of a message from a file.

/// The name of the file.
pub(crate) const NAME: &str = "file-name";
/// The time of its last change.
pub(crate) const MODIFIED: &str = "file-modified";
/// The first and the last line of a batch.
pub(crate) const LINES: &str = "file-lines";
