//! Decodes a stream of bytes strictly, and keeps a window of its text.

use std::io::Read;

use encoding_rs::{Decoder, DecoderResult, UTF_8, UTF_16BE, UTF_16LE};

use crate::format::Charset;

use super::{Error, LONGEST_ROW, Labels, in_line, line_ends};

/// The number of bytes that are decoded at once.
const CHUNK: u64 = 256 << 10;
/// The first bytes of `.xlsx` and `.ods` files, and of `.xls` files.
const WORKBOOKS: [&[u8]; 2] = [b"PK\x03\x04", b"\xD0\xCF\x11\xE0"];
const RULE: &str = "csv-charset";

/// The unread text of a file: all of it, or more than the longest row.
pub(super) struct Window<R> {
    input: R,
    /// `None` for Latin-1, for which the Encoding Standard has no decoder.
    decoder: Option<Decoder>,
    /// Whether the route states a charset in which UTF-8 would be valid too, and all bytes so far were ASCII.
    may_be_utf8: bool,
    text: String,
    start: usize,
    is_complete: bool,
    /// The line in which the unread text begins.
    pub(super) line: u64,
}

impl<R: Read> Window<R> {
    /// Begins to read. A byte order mark has priority, then the label, then the charset that the route states. A
    /// batch is always UTF-8.
    pub(super) fn open(mut input: R, labels: Labels, stated: Option<Charset>) -> Result<Self, Error> {
        let first = chunk(&mut input)?;
        let is_file = labels.excerpt.is_none();
        if is_file && WORKBOOKS.iter().any(|start| first.starts_with(start)) {
            return Err(in_line(1, RULE, "the file is a workbook or an archive; save it as CSV").into());
        }
        let mark = if is_file { Charset::of_mark(&first) } else { Some((Charset::Utf8, first.as_slice())) };
        let own = mark.map(|(charset, _)| charset).or(labels.charset);
        let encoding = match (own.or(stated), first.as_slice()) {
            (Some(Charset::Utf16Be), _) | (None | Some(Charset::Utf16), [0, _, 0, ..]) => Some(UTF_16BE),
            (Some(Charset::Utf16Le), _) | (None | Some(Charset::Utf16), [_, 0, _, 0, ..]) => Some(UTF_16LE),
            (Some(Charset::Utf16), _) => {
                let message = "the byte order mark of UTF-16 is missing; name the charset `utf-16le` or `utf-16be`";
                return Err(in_line(1, RULE, message).into());
            }
            (None | Some(Charset::Utf8 | Charset::Ascii), _) => Some(UTF_8),
            (Some(Charset::Other(encoding)), _) => Some(encoding),
            (Some(Charset::Latin1), _) => None,
        };
        let mut window = Self {
            input,
            decoder: encoding.map(|encoding| encoding.new_decoder_without_bom_handling()),
            may_be_utf8: own.is_none() && encoding.is_none_or(|encoding| encoding.is_single_byte()),
            text: String::new(),
            start: 0,
            is_complete: false,
            line: 1,
        };
        window.append(mark.map_or(first.as_slice(), |(_, rest)| rest))?;
        window.advance(0)?;
        Ok(window)
    }

    pub(super) fn text(&self) -> &str {
        self.text.get(self.start..).unwrap_or_default()
    }

    /// Marks bytes of the text as read. They must not end in the middle of a CRLF.
    pub(super) fn advance(&mut self, bytes: usize) -> Result<(), Error> {
        self.line = self.line.saturating_add(line_ends(self.text().get(..bytes).unwrap_or_default()));
        self.start += bytes;
        while !self.is_complete && self.text().len() <= LONGEST_ROW + "\r\n".len() {
            self.text.drain(..std::mem::take(&mut self.start));
            let bytes = chunk(&mut self.input)?;
            self.append(&bytes)?;
        }
        Ok(())
    }

    /// Decodes the next bytes. No bytes mean the end of the file.
    fn append(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.is_complete = bytes.is_empty();
        if !bytes.is_ascii()
            && std::mem::take(&mut self.may_be_utf8)
            && let Some(ascii) = ascii_before_utf8(bytes)
        {
            self.text.push_str(ascii);
            return Err(self.refusal(
                "the file is in UTF-8, but the route states another charset; remove `charset`, or save the file with a \
                 byte order mark",
            ));
        }
        let Some(decoder) = &mut self.decoder else {
            self.text.push_str(&encoding_rs::mem::decode_latin1(bytes));
            return Ok(());
        };
        self.text.reserve(decoder.max_utf8_buffer_length_without_replacement(bytes.len()).unwrap_or_default());
        let (result, _) = decoder.decode_to_string_without_replacement(bytes, &mut self.text, self.is_complete);
        if result == DecoderResult::InputEmpty {
            return Ok(());
        }
        let name = decoder.encoding().name();
        Err(self.refusal(&format!("the bytes are not {name}; state the charset, such as `charset: windows-1252`")))
    }

    /// Returns an error at the end of the decoded text.
    fn refusal(&self, message: &str) -> Error {
        in_line(self.line.saturating_add(line_ends(self.text())), RULE, message).into()
    }
}

/// Reads a whole chunk, so that the result does not depend on the pieces in which the input arrives.
fn chunk(input: &mut impl Read) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.take(CHUNK).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the text before the first character beyond ASCII, if a chunk is UTF-8. Its last character may be incomplete.
fn ascii_before_utf8(bytes: &[u8]) -> Option<&str> {
    let is_utf8 = std::str::from_utf8(bytes).err().is_none_or(|error| error.error_len().is_none());
    let text = bytes.utf8_chunks().next().filter(|_| is_utf8)?.valid();
    text.split_once(|character: char| !character.is_ascii()).map(|(ascii, _)| ascii)
}
