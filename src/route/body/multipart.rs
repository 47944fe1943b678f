//! Multipart forms (RFC 7578). A field is a string, and a file is an object with its content in Base64.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::format::Charset;
use crate::format::multipart::{self, Part, parameter};
use crate::message::{Limits, Text, Value, Violation};

use super::form;
use super::labels::{charset_of, media_type};

const RULE: &str = "multipart-syntax";

pub(super) fn is_named_by(content_type: &str) -> bool {
    media_type(content_type).eq_ignore_ascii_case("multipart/form-data")
}

/// Reads a form like any other: a field that comes several times becomes an array.
pub(super) fn read(content_type: &str, body: &[u8], limits: &Limits) -> Result<Value, Violation> {
    let parts = multipart::parts(content_type, body, limits.nodes)?;
    Ok(form::document(parts.iter().map(field).collect::<Result<Vec<_>, _>>()?))
}

fn field(part: &Part<'_>) -> Result<(Text, Value), Violation> {
    let disposition = part.header("content-disposition").unwrap_or_default();
    let name =
        parameter(disposition, "name").ok_or_else(|| Violation::new(RULE, "", "a part of the form has no name"))?;
    let label = part.header("content-type");
    let refused = |reason: &str| Violation::new(RULE, "", format!("the field `{name:.80}` of the form: {reason}"));
    let value = match parameter(disposition, "filename") {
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
            let charset = label.and_then(charset_of).map_or(Some(Charset::Utf8), Charset::named);
            let text = charset.ok_or_else(|| refused("its charset is not known"))?.decode(part.content(), RULE);
            Value::from(&*text.map_err(|invalid| refused(&invalid.message))?)
        }
    };
    Ok((Text::from(name), value))
}
