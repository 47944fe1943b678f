//! Multipart bodies (RFC 2046, section 5.1), as forms and MTOM use them.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use memchr::memmem;

use crate::message::Violation;

/// The maximum size of the headers of one part in bytes.
const LARGEST_HEAD: usize = 16 << 10;

/// A part of a body.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Part<'b> {
    /// The headers, with one on each line.
    head: String,
    content: Cow<'b, [u8]>,
}

impl Part<'_> {
    /// Returns the value of a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(':'));
        headers.find(|(known, _)| known.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
    }

    /// Returns the content, without its transfer encoding.
    pub fn content(&self) -> &[u8] {
        &self.content
    }
}

/// Returns a parameter of a header, such as the `boundary` of a content type, without its quotes.
pub fn parameter(header: &str, name: &str) -> Option<String> {
    let mut rest = header.split_once(';')?.1;
    loop {
        let (key, after) = rest.split_once('=')?;
        let mut value = String::new();
        rest = match after.trim_start().strip_prefix('"') {
            Some(quoted) => {
                let mut characters = quoted.chars();
                while let Some(character) = characters.next().filter(|character| *character != '"') {
                    // Browsers do not escape the backslashes in the name of a file.
                    let is_escape = character == '\\' && characters.as_str().starts_with(['"', '\\']);
                    value.extend(if is_escape { characters.next() } else { Some(character) });
                }
                characters.as_str()
            }
            None => {
                let (token, after) = after.split_once(';').unwrap_or((after, ""));
                value.push_str(token.trim());
                after
            }
        };
        if key.rsplit(';').next()?.trim().eq_ignore_ascii_case(name) {
            return Some(value);
        }
    }
}

/// Splits a body into at most `most` parts. Lines can end with CR LF or with LF alone.
///
/// # Errors
/// The body is not complete, or a part cannot be decoded.
pub fn parts<'b>(content_type: &str, body: &'b [u8], most: usize) -> Result<Vec<Part<'b>>, Violation> {
    let boundary = parameter(content_type, "boundary").filter(|boundary| !boundary.is_empty());
    let boundary = format!("--{}", boundary.ok_or_else(|| refused("the content type has no `boundary`"))?);
    let mut parts = Vec::new();
    // The start of the open part, and the line break of its boundary.
    let mut open: Option<(usize, &[u8])> = None;
    for at in memmem::find_iter(body, &boundary) {
        let (before, after) = body.split_at_checked(at).unwrap_or_default();
        let after = after.get(boundary.len()..).unwrap_or_default();
        let padding = after.iter().take_while(|byte| matches!(byte, b' ' | b'\t')).count();
        let line_break = [&b"\r\n"[..], b"\n"]
            .into_iter()
            .find(|end| after.get(padding..).is_some_and(|rest| rest.starts_with(end)));
        let is_last = after
            .strip_prefix(b"--")
            .is_some_and(|rest| rest.iter().take_while(|byte| **byte != b'\n').all(u8::is_ascii_whitespace));
        if !(before.is_empty() || before.ends_with(b"\n")) || (line_break.is_none() && !is_last) {
            continue;
        }
        if let Some((start, line_break)) = open {
            if parts.len() == most {
                return Err(Violation::new("limit-nodes", "", format!("the body has more than {most} parts")));
            }
            let text = before.get(start..).unwrap_or_default();
            parts.push(part(text.strip_suffix(line_break).or(text.strip_suffix(b"\n")).unwrap_or(text))?);
        }
        match line_break.filter(|_| !is_last) {
            Some(line_break) => open = Some((at + boundary.len() + padding + line_break.len(), line_break)),
            None => return Ok(parts),
        }
    }
    Err(refused("the multipart body ends before its last boundary"))
}

fn part(text: &[u8]) -> Result<Part<'_>, Violation> {
    let (mut head, mut read) = (String::new(), 0);
    for line in text.split_inclusive(|byte| *byte == b'\n') {
        read += line.len();
        if read > LARGEST_HEAD {
            return Err(refused(&format!("the headers of a part have more than {LARGEST_HEAD} bytes")));
        }
        let line = std::str::from_utf8(line).map_err(|_| refused("the headers of a part are not UTF-8"))?;
        let line = line.trim_end_matches(['\r', '\n']);
        if line.is_empty() {
            break;
        }
        // A line that begins with white space continues the header before it.
        head.extend([if line.starts_with([' ', '\t']) { "" } else { "\n" }, line]);
    }
    let mut part = Part { head, content: Cow::Borrowed(text.get(read..).unwrap_or_default()) };
    match part.header("content-transfer-encoding").unwrap_or("binary").to_ascii_lowercase().as_str() {
        "binary" | "7bit" | "8bit" => {}
        "base64" => {
            let digits: Vec<u8> = part.content.iter().copied().filter(|byte| !byte.is_ascii_whitespace()).collect();
            part.content = STANDARD.decode(digits).map_err(|_| refused("a part is not valid Base64"))?.into();
        }
        other => return Err(refused(&format!("the transfer encoding `{other:.40}` is not supported"))),
    }
    Ok(part)
}

fn refused(message: &str) -> Violation {
    Violation::new("multipart-syntax", "", message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contents(body: &str) -> Result<Vec<String>, String> {
        let found = parts("multipart/mixed; boundary=b", body.as_bytes(), 3).map_err(|violation| violation.message)?;
        Ok(found.iter().map(|part| String::from_utf8_lossy(part.content()).into_owned()).collect())
    }

    #[test]
    fn contents_are_exact() {
        let body = "preamble\r\n--b \r\nA: 1\r\n\r\n x\r\n--bb\r\n--b x\r\n\r\n--b\r\n\r\n\r\n--b\r\n\
                    Content-Transfer-Encoding:\r\n BASE64\r\n\r\nb2\r\nFr\r\n--b--\r\nepilogue";
        assert_eq!(contents(body).unwrap(), [" x\r\n--bb\r\n--b x\r\n", "", "oak"]);
        assert_eq!(contents("--b\nA: 1\n\nx\r\n--b--").unwrap(), ["x\r"]);
        assert_eq!(contents("--b\n\n--b--x\n--b-- ").unwrap(), ["--b--x"]);
        assert_eq!(contents("--b--\r\n").unwrap(), [""; 0]);
    }

    #[test]
    fn incomplete_and_large_bodies_are_refused() {
        for body in ["", "--b\r\n\r\nx", "--b\r\n\r\nx\r\n--b\r\n", &format!("{}--b--", "--b\n\n\n".repeat(4))] {
            assert!(contents(body).is_err(), "{body:?}");
        }
    }

    #[test]
    fn parameters_lose_only_their_quotes() {
        let header = r#"form-data; flag; filename="C:\a;name=\"x\".txt" ; NAME=plain; empty="""#;
        let found = ["filename", "name", "empty", "flag"].map(|name| parameter(header, name));
        assert_eq!(
            found.each_ref().map(Option::as_deref),
            [Some(r#"C:\a;name="x".txt"#), Some("plain"), Some(""), None]
        );
    }
}
