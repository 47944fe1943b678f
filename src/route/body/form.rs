//! Forms and queries of HTTP (`application/x-www-form-urlencoded`). Unlike a browser, the bus replaces no invalid byte.

use std::collections::BTreeMap;

use percent_encoding::percent_decode;

use crate::format::{Charset, json};
use crate::message::{Failure, Kind, Limits, Message, Text, Value};

use super::labels::{Encoding, media_type};
use super::refused;

/// The media type of a form.
pub(crate) const MEDIA_TYPE: &str = "application/x-www-form-urlencoded";

/// Returns the names and values of a form or a query. Their bytes can be in any charset.
pub(crate) fn fields(form: &[u8]) -> impl Iterator<Item = [Vec<u8>; 2]> {
    form.split(|byte| *byte == b'&').filter(|field| !field.is_empty()).map(|field| {
        let mut parts = field.splitn(2, |byte| *byte == b'=');
        [parts.next(), parts.next()].map(|part| unescape(part.unwrap_or_default()))
    })
}

fn unescape(part: &[u8]) -> Vec<u8> {
    let spaced: Vec<u8> = part.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    percent_decode(&spaced).collect()
}

/// Returns the object of a form's fields. A field that comes several times becomes an array.
pub(super) fn document(fields: impl IntoIterator<Item = (Text, Value)>) -> Value {
    let mut members: BTreeMap<Text, Vec<Value>> = BTreeMap::new();
    for (name, value) in fields {
        members.entry(name).or_default().push(value);
    }
    let member = |(name, values): (Text, Vec<Value>)| match <[Value; 1]>::try_from(values) {
        Ok([only]) => (name, only),
        Err(several) => (name, Value::array(several)),
    };
    members.into_iter().map(member).collect()
}

/// Replaces the body of a message with a document.
pub(crate) fn replace(message: &mut Message, document: &Value) {
    message.body = json::compact(document).into();
    message.properties.content_type = Some(Text::borrowed("application/json"));
    message.properties.content_encoding = None;
}

/// Returns the content type of a document that is labeled as a form, as `curl -d` does. No form begins like JSON or
/// XML, because it encodes braces, quotes and `<`. Only the brackets of nested names often stay as they are.
fn true_type(body: &[u8], limits: &Limits) -> Option<&'static str> {
    let text = Charset::of_mark(body).map_or(body, |(_, rest)| rest).trim_ascii();
    match text.first()? {
        b'<' => Some("application/xml"),
        b'{' | b'"' => Some("application/json"),
        b'[' if !text.contains(&b'=') || text.ends_with(b"]") => Some("application/json"),
        _ => (!text.contains(&b'=') && json::read(text, limits).is_ok()).then_some("application/json"),
    }
}

/// Converts a body to a JSON object if it is a form.
pub(crate) fn to_json(message: &mut Message, limits: &Limits) -> Result<(), Failure> {
    let content_type = message.properties.content_type.as_deref().unwrap_or_default();
    if !media_type(content_type).eq_ignore_ascii_case(MEDIA_TYPE) {
        return Ok(());
    }
    if let Some(other) = true_type(&message.body, limits) {
        let parameters = content_type.find(';').and_then(|at| content_type.get(at..)).unwrap_or_default();
        message.properties.content_type = Some(format!("{other}{parameters}").into());
        return Ok(());
    }
    let encoding = Encoding::of(message).map_err(|reason| refused(Kind::ContentType, reason))?;
    // The expanded body would wait for the broker outside the listener's limit for bodies.
    if encoding.is_compressed {
        return Err(refused(Kind::ContentType, "a compressed form is not supported; send it uncompressed".to_owned()));
    }
    let charset = encoding.charset.unwrap_or(Charset::Utf8);
    let mut decoded = Vec::new();
    for (number, [name, value]) in (1..).zip(fields(&message.body)) {
        if number > limits.nodes {
            return Err(refused(Kind::Limit, format!("the form has more than {} fields", limits.nodes)));
        }
        let decode = |bytes: &[u8]| match charset.decode(bytes, "form-encoding") {
            Ok(text) => Ok(Text::from(&*text)),
            Err(invalid) => Err(refused(Kind::Syntax, format!("field {number} of the form: {}", invalid.message))),
        };
        decoded.push((decode(&name)?, decode(&value)?.into()));
    }
    replace(message, &document(decoded));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn form(body: &[u8]) -> Message {
        let mut message = Message { body: body.to_vec().into(), ..Message::default() };
        message.properties.content_type = Some(MEDIA_TYPE.into());
        message
    }

    #[test]
    fn a_compressed_form_is_refused() {
        let mut message = form(b"a=1");
        message.properties.content_encoding = Some("gzip".into());
        assert_eq!(to_json(&mut message, &Limits::default()).unwrap_err().kind, Kind::ContentType);
    }

    #[test]
    fn the_number_of_fields_is_limited() {
        let limits = Limits { nodes: 2, ..Limits::default() };
        assert!(to_json(&mut form(b"a&a"), &limits).is_ok());
        assert_eq!(to_json(&mut form(b"a&a&a"), &limits).unwrap_err().kind, Kind::Limit);
    }
}
