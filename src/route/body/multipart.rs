//! Multipart forms (RFC 7578). A field is a string, and a file is an object with its content in Base64.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;

use crate::format::Charset;
use crate::format::multipart::{self, Part, parameter};
use crate::message::{Limits, Text, Value, Violation};

use super::form;
use super::labels::{charset_of, media_type, names_format};

const RULE: &str = "multipart-syntax";

pub(super) fn is_named_by(content_type: &str) -> bool {
    media_type(content_type).eq_ignore_ascii_case("multipart/form-data")
}

/// Reads a form like any other: a field that comes several times becomes an array.
pub(super) fn read(content_type: &str, body: &[u8], limits: &Limits) -> Result<Value, Violation> {
    let parts = multipart::parts(content_type, body, limits.nodes)?;
    // Browsers name the charset of a form in a field (RFC 7578, section 4.6).
    let named = parts.iter().find(|part| disposition(part, "name").as_deref() == Some("_charset_"));
    let charset = named.and_then(|part| str::from_utf8(part.content()).ok()).or_else(|| charset_of(content_type));
    Ok(form::document(parts.iter().map(|part| field(part, charset)).collect::<Result<Vec<_>, _>>()?))
}

fn disposition(part: &Part<'_>, name: &str) -> Option<String> {
    parameter(part.header("content-disposition")?, name)
}

/// Returns the name of a file. .NET writes a name outside of ASCII as `filename*` (RFC 8187).
fn filename(part: &Part<'_>) -> Option<String> {
    let extended = || {
        let written = disposition(part, "filename*")?;
        let [charset, _language, name] = <[&str; 3]>::try_from(written.splitn(3, '\'').collect::<Vec<_>>()).ok()?;
        let bytes: Vec<u8> = percent_decode_str(name).collect();
        Charset::named(charset)?.decode(&bytes, RULE).ok().map(Cow::into_owned)
    };
    extended().or_else(|| disposition(part, "filename"))
}

fn is_text(content_type: &str) -> bool {
    let is_of_text = media_type(content_type).to_ascii_lowercase().starts_with("text/");
    is_of_text || names_format(content_type) || charset_of(content_type).is_some()
}

/// `charset` is that of a field without its own.
fn field(part: &Part<'_>, charset: Option<&str>) -> Result<(Text, Value), Violation> {
    let name = disposition(part, "name").ok_or_else(|| Violation::new(RULE, "", "a part of the form has no name"))?;
    let label = part.header("content-type");
    let refused = |reason: &str| Violation::new(RULE, "", format!("the field `{name:.80}` of the form: {reason}"));
    let value = match filename(part).or_else(|| label.filter(|label| !is_text(label)).map(|_| String::new())) {
        Some(filename) => {
            let content = STANDARD.encode(part.content());
            let members = [
                ("filename", filename.as_str()),
                ("content_type", label.unwrap_or("text/plain")),
                ("base64", &content),
            ];
            members.into_iter().map(|(key, value)| (Text::borrowed(key), Value::from(value))).collect()
        }
        None => {
            let charset = label.and_then(charset_of).or(charset).map_or(Some(Charset::Utf8), Charset::named);
            let text = charset.ok_or_else(|| refused("its charset is not known"))?.decode(part.content(), RULE);
            Value::from(&*text.map_err(|invalid| refused(&invalid.message))?)
        }
    };
    Ok((Text::from(name), value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::json::compact;

    fn form(parts: &[(&str, &[u8])]) -> String {
        let part = |(head, content): &(&str, &[u8])| {
            [b"--p\r\nContent-Disposition: form-data; ", head.as_bytes(), b"\r\n\r\n", content, b"\r\n"].concat()
        };
        let body: Vec<u8> = parts.iter().flat_map(part).chain(*b"--p--").collect();
        compact(&read("multipart/form-data; boundary=p", &body, &Limits::default()).unwrap())
    }

    #[test]
    fn files_have_several_notations() {
        let named = form(&[(r#"name=f; filename="=?utf-8?B?w7w=?="; filename*=utf-8''%C3%BC"#, b"oak")]);
        assert_eq!(named, r#"{"f":{"filename":"ü","content_type":"text/plain","base64":"b2Fr"}}"#);
        let unnamed = form(&[("name=f\r\nContent-Type: image/png", b"\x89")]);
        assert_eq!(unnamed, r#"{"f":{"filename":"","content_type":"image/png","base64":"iQ=="}}"#);
    }

    #[test]
    fn field_names_the_charset() {
        assert_eq!(
            form(&[("name=a", b"\xfc"), ("name=_charset_", b"iso-8859-1")]),
            r#"{"_charset_":"iso-8859-1","a":"ü"}"#
        );
    }
}
