//! Character encodings by name. Decoding is strict: an invalid byte is an error with its position.

use std::borrow::Cow;

use encoding_rs::{DecoderResult, Encoding, REPLACEMENT, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252, X_USER_DEFINED};

use crate::message::Violation;

use super::position::Refusal;

/// A character encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Charset {
    /// UTF-8.
    Utf8,
    /// UTF-16. A byte order mark is required to determine the byte order.
    Utf16,
    /// UTF-16 with the high byte first.
    Utf16Be,
    /// UTF-16 with the low byte first.
    Utf16Le,
    /// US-ASCII.
    Ascii,
    /// ISO-8859-1, in which each byte is the code point of its character.
    Latin1,
    /// One of the other encodings of the WHATWG Encoding Standard.
    Other(&'static Encoding),
}

impl Charset {
    /// Finds a charset by its name. Case, `-` and `_` make no difference in the common names.
    pub fn named(name: &str) -> Option<Self> {
        if name.eq_ignore_ascii_case("utf-8") {
            return Some(Self::Utf8);
        }
        let plain: String = name.chars().filter(|c| !matches!(c, '-' | '_')).map(|c| c.to_ascii_lowercase()).collect();
        match plain.as_str() {
            "utf8" => return Some(Self::Utf8),
            "utf16" => return Some(Self::Utf16),
            "utf16be" => return Some(Self::Utf16Be),
            "utf16le" => return Some(Self::Utf16Le),
            "ascii" | "usascii" | "ansix3.41968" => return Some(Self::Ascii),
            "latin1" => return Some(Self::Latin1),
            _ => {}
        }
        let encoding = Encoding::for_label(name.as_bytes())?;
        if encoding == REPLACEMENT || encoding == X_USER_DEFINED {
            None
        } else if encoding == UTF_8 {
            Some(Self::Utf8)
        } else if encoding == UTF_16BE {
            Some(Self::Utf16Be)
        } else if encoding == UTF_16LE {
            // The standard treats names such as `ucs-2` as little-endian, but these names do not define a byte order.
            Some(Self::Utf16)
        } else if encoding == WINDOWS_1252 && !plain.ends_with("1252") {
            // The standard reads ISO-8859-1 as windows-1252, which has other characters from 0x80 to 0x9F.
            Some(Self::Latin1)
        } else {
            Some(Self::Other(encoding))
        }
    }

    /// Splits a body after its byte order mark, and returns the charset of the mark.
    pub fn of_mark(body: &[u8]) -> Option<(Self, &[u8])> {
        let marks: [(&[u8], Self); 3] =
            [(b"\xEF\xBB\xBF", Self::Utf8), (b"\xFE\xFF", Self::Utf16Be), (b"\xFF\xFE", Self::Utf16Le)];
        marks.into_iter().find_map(|(mark, charset)| Some((charset, body.strip_prefix(mark)?)))
    }

    /// Decodes bytes without a byte order mark.
    ///
    /// # Errors
    /// A violation of `rule` with the line and column of the first byte that has no character.
    pub fn decode<'a>(self, bytes: &'a [u8], rule: &'static str) -> Result<Cow<'a, str>, Violation> {
        let refused = |text: &[u8], at: usize, message: &str| {
            Err(Refusal::new(rule, at, message).into_violation(String::new(), text))
        };
        match self {
            Self::Utf8 => match std::str::from_utf8(bytes) {
                Ok(text) => Ok(Cow::Borrowed(text)),
                Err(error) => refused(bytes, error.valid_up_to(), "the bytes are not UTF-8"),
            },
            Self::Utf16 => refused(bytes, 0, "the byte order mark of UTF-16 is missing"),
            Self::Utf16Be | Self::Utf16Le => {
                let unit = if self == Self::Utf16Be { u16::from_be_bytes } else { u16::from_le_bytes };
                utf16(bytes, unit).map(Cow::Owned).or_else(|(text, why)| {
                    refused(text.as_bytes(), text.len(), &format!("the bytes are not UTF-16: {why}"))
                })
            }
            Self::Ascii => match bytes.iter().position(|byte| !byte.is_ascii()) {
                None => Self::Utf8.decode(bytes, rule),
                Some(at) => refused(bytes, at, "the byte is not valid in US-ASCII"),
            },
            Self::Latin1 => Ok(Cow::Owned(bytes.iter().map(|byte| char::from(*byte)).collect())),
            Self::Other(encoding) => other(encoding, bytes).map(Cow::Owned).or_else(|text| {
                refused(text.as_bytes(), text.len(), &format!("the byte is not valid in {}", encoding.name()))
            }),
        }
    }
}

/// Decodes UTF-16. An error contains the text before the invalid bytes and the reason.
fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, (String, &'static str)> {
    let (pairs, odd) = bytes.as_chunks::<2>();
    let mut text = String::with_capacity(bytes.len());
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        match character {
            Ok(character) => text.push(character),
            Err(_) => return Err((text, "unpaired surrogate")),
        }
    }
    if odd.is_empty() { Ok(text) } else { Err((text, "odd number of bytes")) }
}

/// Decodes an encoding of the WHATWG standard. An error contains the text before the invalid byte.
fn other(encoding: &'static Encoding, bytes: &[u8]) -> Result<String, String> {
    let mut decoder = encoding.new_decoder_without_bom_handling();
    let longest = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
    let mut text = String::with_capacity(longest.unwrap_or_default());
    match decoder.decode_to_string_without_replacement(bytes, &mut text, true) {
        (DecoderResult::InputEmpty, _) => Ok(text),
        _ => Err(text),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn decode(name: &str, bytes: &[u8]) -> Result<String, (u32, u32)> {
        let charset = Charset::named(name).expect(name);
        let decoded = charset.decode(bytes, "encoding").map(Cow::into_owned);
        decoded.map_err(|violation| (violation.line.expect("a line"), violation.column.expect("a column")))
    }

    #[test]
    fn every_spelling_of_a_name_is_known() {
        for (names, charset) in [
            (&["utf-8", "UTF8", "utf_8", "Utf-8"][..], Charset::Utf8),
            (&["UTF-16", "utf16", "ucs-2"], Charset::Utf16),
            (&["utf-16be", "UTF-16BE"], Charset::Utf16Be),
            (&["utf-16le", "UTF_16LE"], Charset::Utf16Le),
            (&["us-ascii", "ASCII", "ANSI_X3.4-1968"], Charset::Ascii),
            (&["iso-8859-1", "ISO_8859-1", "latin1", "latin-1", "l1", "cp819"], Charset::Latin1),
            (&["windows-1252", "cp1252"], Charset::Other(WINDOWS_1252)),
        ] {
            for name in names {
                assert_eq!(Charset::named(name), Some(charset), "{name}");
            }
        }
        for unknown in ["", "utf-7", "utf-32", "utf 8", "8859-1", "ebcdic", "iso-2022-kr", "x-user-defined"] {
            assert_eq!(Charset::named(unknown), None, "{unknown}");
        }
    }

    #[test]
    fn decodes_exactly_or_names_the_place() {
        assert_eq!(decode("iso-8859-1", b"\xFC\x80").as_deref(), Ok("ü\u{80}"));
        assert_eq!(decode("windows-1252", b"\xFC\x80").as_deref(), Ok("ü€"));
        assert_eq!(decode("iso-8859-15", b"\xA4").as_deref(), Ok("€"));
        assert_eq!(decode("shift_jis", b"\x93\xFA\x96\x7B").as_deref(), Ok("日本"));
        assert_eq!(decode("gb18030", b"\xD6\xD0\xCE\xC4").as_deref(), Ok("中文"));
        assert_eq!(decode("utf-16le", b"a\0\xFC\0").as_deref(), Ok("aü"));
        assert_eq!(decode("shift_jis", b"a\n\x93\xFA\xFF"), Err((2, 2)));
        assert_eq!(decode("euc-kr", b"ab\xB0"), Err((1, 3)));
        assert_eq!(decode("us-ascii", b"a\n\xFC"), Err((2, 1)));
        assert_eq!(decode("utf-16", b"a\0"), Err((1, 1)));
    }

    proptest! {
        #[test]
        fn any_bytes_are_text_or_an_error(bytes: Vec<u8>, name in prop::sample::select(&[
            "utf-8", "utf-16be", "utf-16le", "us-ascii", "latin1", "windows-1251", "iso-8859-7", "shift_jis", "euc-jp",
            "iso-2022-jp", "euc-kr", "big5", "gbk", "gb18030", "koi8-r", "macintosh",
        ][..])) {
            if let Ok(text) = decode(name, &bytes) {
                prop_assert!(text.len() <= bytes.len() * 3 + 3);
                prop_assert!(name.starts_with("utf") || !text.contains('\u{FFFD}'), "{:?}", text);
            }
        }
    }
}
