//! The XML declaration (XML 1.0, production 23): version, encoding and standalone, in this order.

use super::chars::is_space;
use super::cursor::{Cursor, Result};

/// Returns whether a document begins with a declaration, and not with a processing instruction such as
/// `<?xml-stylesheet …?>`.
pub(super) fn begins(bytes: &[u8]) -> bool {
    bytes.strip_prefix(b"<?xml").and_then(<[u8]>::first).copied().is_some_and(is_space)
}

/// Reads the declaration at the beginning of a document. The encoding has already been checked by the decoder.
pub(super) fn read(cursor: &mut Cursor<'_>) -> Result<()> {
    cursor.at += "<?xml".len();
    cursor.skip_space();
    if !value(cursor, "version", is_version, "the version of the document is not `1.0`")? {
        return cursor.refused("the XML declaration must begin with `version=\"1.0\"`");
    }
    if cursor.part(0, cursor.at - 1).ends_with("1.1") {
        restricted_characters(cursor)?;
    }
    let spaced = cursor.skip_space();
    let spaced = match spaced && value(cursor, "encoding", is_encoding, "the encoding name is not valid")? {
        true => cursor.skip_space(),
        false => spaced,
    };
    let is_standalone = |text: &str| matches!(text, "yes" | "no");
    if spaced && value(cursor, "standalone", is_standalone, "`standalone` must be `yes` or `no`")? {
        cursor.skip_space();
    }
    if cursor.eat("?>") { Ok(()) } else { cursor.refused("the XML declaration is not well-formed") }
}

/// Refuses the characters that XML 1.1 allows only as references (production 2a), although XML 1.0 allows them.
fn restricted_characters(cursor: &Cursor<'_>) -> Result<()> {
    match cursor.text().find(|character| matches!(character, '\u{7f}'..='\u{84}' | '\u{86}'..='\u{9f}')) {
        Some(at) => cursor.refused_at(at, "XML 1.1 allows this control character only as a reference"),
        None => Ok(()),
    }
}

/// Reads a pseudo attribute if it is next, and checks its value with `is_one`.
fn value(cursor: &mut Cursor<'_>, name: &str, is_one: fn(&str) -> bool, refusal: &str) -> Result<bool> {
    if !cursor.eat(name) {
        return Ok(false);
    }
    cursor.skip_space();
    if !cursor.eat("=") {
        return cursor.refused(format!("`=` is missing after `{name}`"));
    }
    cursor.skip_space();
    let (start, end) = cursor.quoted()?;
    if is_one(cursor.part(start, end)) { Ok(true) } else { cursor.refused_at(start, refusal) }
}

/// Checks production 26 `VersionNum`.
fn is_version(version: &str) -> bool {
    let minor = version.strip_prefix("1.").unwrap_or_default();
    !minor.is_empty() && minor.bytes().all(|byte| byte.is_ascii_digit())
}

/// Checks production 81 `EncName`.
fn is_encoding(name: &str) -> bool {
    let mut bytes = name.bytes();
    bytes.next().is_some_and(|first| first.is_ascii_alphabetic())
        && bytes.all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-'))
}
