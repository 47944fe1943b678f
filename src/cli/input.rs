//! Reads the documents of a command from files and standard input.

use std::io::Read;
use std::path::Path;

use bytes::Bytes;

use crate::message::Limits;

use super::{Exit, output};

/// Reads a document; `-` is standard input. Reads at most one byte more than allowed, so that the parser refuses a body
/// that is too large.
pub(super) fn document(path: &Path, limits: &Limits) -> Result<Bytes, Exit> {
    let most = u64::try_from(limits.body_bytes).unwrap_or(u64::MAX).saturating_add(1);
    let mut body = Vec::new();
    let read = if path == Path::new("-") {
        std::io::stdin().lock().take(most).read_to_end(&mut body)
    } else {
        std::fs::File::open(path).and_then(|file| file.take(most).read_to_end(&mut body))
    };
    match read {
        Ok(_) => Ok(body.into()),
        Err(error) => {
            let message = format!("`{}` cannot be read: {error}", path.display());
            Err(output::misuse(&message, Some("name a file, or `-` for standard input")))
        }
    }
}

/// Whether the name of a file shows that it is CSV.
pub(super) fn is_csv(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("csv") || ending.eq_ignore_ascii_case("tsv"))
}

/// Returns the name of a document for messages.
pub(super) fn shown(path: &Path) -> String {
    if path == Path::new("-") { "<stdin>".to_owned() } else { path.display().to_string() }
}
