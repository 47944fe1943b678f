//! Recognizes and decodes the files that are sources of contracts.

use std::borrow::Cow;

use crate::format::{Charset, Format};
use crate::message::{Limits, Violation};

use super::xsd;

/// The number of bytes at the start of a file that [`is_schema`] needs.
pub const HEAD: usize = 64 << 10;

/// The extensions of files that are always read.
const EXTENSIONS: [&str; 5] = [".json", ".xsd", ".wsdl", ".yaml", ".yml"];

/// Returns whether a file is read because of its extension.
pub fn has_schema_extension(path: &str) -> bool {
    EXTENSIONS.iter().any(|extension| has_extension(path, extension))
}

/// Returns whether a file has one of the two extensions that own a name: `.json` and `.xsd`.
pub fn is_plain(path: &str) -> bool {
    path.ends_with(".json") || path.ends_with(".xsd")
}

/// Ignores the case, because files from Windows often have extensions in capitals.
pub(super) fn has_extension(path: &str, extension: &str) -> bool {
    path.get(path.len().saturating_sub(extension.len())..).is_some_and(|end| end.eq_ignore_ascii_case(extension))
}

/// Returns whether these first bytes of a file are those of a WSDL or an XSD.
pub fn is_schema(head: &[u8]) -> bool {
    // The names that matter are ASCII, and UTF-16 only adds zeros to them.
    let ascii: String = head.iter().filter(|byte| (1..0x80).contains(*byte)).map(|byte| char::from(*byte)).collect();
    ascii.trim_start().starts_with('<') && xsd::is_schema(&ascii)
}

/// Decodes a file. The byte order mark has priority. A file without one is UTF-8 if its bytes allow that, because
/// editors change the encoding of a file but not its XML declaration.
///
/// # Errors
/// The line and column of the first byte that is not valid in the encoding.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Violation> {
    const RULE: &str = "encoding";
    /// Switches the character set in ISO-2022-JP, whose bytes are also valid UTF-8.
    const ESCAPE: u8 = 0x1B;
    match (Charset::of_mark(bytes), bytes) {
        (Some((charset, rest)), _) => charset.decode(rest, RULE),
        (None, [b'<', 0, ..]) => Charset::Utf16Le.decode(bytes, RULE),
        (None, [0, b'<', ..]) => Charset::Utf16Be.decode(bytes, RULE),
        _ => match std::str::from_utf8(bytes) {
            Ok(text) if !bytes.contains(&ESCAPE) => Ok(Cow::Borrowed(text)),
            _ => Format::Xml.decode(bytes, None, &Limits { body_bytes: usize::MAX, ..Limits::default() }),
        },
    }
}
