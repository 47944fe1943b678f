//! Encodes text strictly: no character is replaced by another one.

use std::borrow::Cow;

use crate::format::Charset;

/// Returns the bytes of a text, or `None` if the charset lacks one of its characters.
pub(super) fn encode(text: &str, charset: Charset) -> Option<Cow<'_, [u8]>> {
    match charset {
        Charset::Utf8 => Some(text.as_bytes().into()),
        Charset::Ascii => text.is_ascii().then(|| text.as_bytes().into()),
        Charset::Latin1 => text.chars().map(|character| u8::try_from(character).ok()).collect(),
        Charset::Utf16 | Charset::Utf16Le => Some(text.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        Charset::Utf16Be => Some(text.encode_utf16().flat_map(u16::to_be_bytes).collect()),
        // Some encoders substitute without an error, such as `\` for `¥` in Shift_JIS.
        Charset::Other(encoding) => {
            Some(encoding.encode(text).0).filter(|bytes| encoding.decode_without_bom_handling(bytes).0 == text)
        }
    }
}

/// Returns the name of a charset in a content type.
pub(super) fn name(charset: Charset) -> &'static str {
    match charset {
        Charset::Utf8 => "utf-8",
        Charset::Ascii => "us-ascii",
        Charset::Latin1 => "iso-8859-1",
        Charset::Utf16 => "utf-16",
        Charset::Utf16Le => "utf-16le",
        Charset::Utf16Be => "utf-16be",
        Charset::Other(encoding) => encoding.name(),
    }
}
