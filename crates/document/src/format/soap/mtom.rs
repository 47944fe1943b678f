//! MTOM: an envelope whose binary values are further parts of a multipart body (XOP 1.0).

use std::collections::HashMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::format::multipart::{self, Part, parameter};
use crate::format::xml::{self, Node, element_span};
use crate::format::{Charset, Format, percent};
use crate::message::{Limits, Violation};

const XOP: &str = "http://www.w3.org/2004/08/xop/include";
/// The maximum number of parts.
const MOST_PARTS: usize = 10_000;

/// Returns the envelope of a `multipart/related` body, with each attachment in its place as Base64.
///
/// # Errors
/// An attachment is missing, or the envelope does not refer to one, which would then be lost.
pub fn inline(content_type: &str, body: &[u8], limits: &Limits) -> Result<String, Violation> {
    let invalid = |message: String| Violation::new("xml-soap", "", message);
    let mut parts = multipart::parts(content_type, body, MOST_PARTS)?;
    let start = parameter(content_type, "start");
    let root = parts.iter().position(|part| start.as_deref().is_none_or(|start| bare(start) == id_of(part)));
    let root =
        parts.remove(root.ok_or_else(|| invalid("the multipart body has no part with the envelope".to_owned()))?);
    let charset = root.header("content-type").and_then(|label| parameter(label, "charset"));
    let charset = charset
        .map(|name| Charset::named(&name).ok_or_else(|| invalid(format!("the charset `{name:.40}` is not known"))));
    let text = Format::Xml.decode(root.content(), charset.transpose()?, limits)?;
    let tree = xml::read_text(&text, &Limits { depth: limits.depth.saturating_add(3), ..limits.clone() })?;
    let mut attachments: HashMap<&str, (&[u8], bool)> =
        parts.iter().map(|part| (id_of(part), (part.content(), false))).collect();
    if attachments.len() < parts.len() {
        return Err(invalid("several attachments have the same `Content-ID`".to_owned()));
    }
    let (mut envelope, mut copied) = (String::with_capacity(body.len()), 0);
    // The root element is the envelope, whatever its name.
    for node in tree.nodes().iter().skip(1) {
        let Node::Start(element) = node else { continue };
        let name = tree.name(element.name);
        let is_include = name.local == "Include" && name.namespace == XOP && element.offset as usize >= copied;
        let Some(span) = is_include.then(|| element_span(&text, element.offset as usize)).flatten() else { continue };
        let href = tree.attributes(element).iter().find(|attribute| tree.name(attribute.name).local == "href");
        let id = href.and_then(|href| href.value.as_str().trim().strip_prefix("cid:")).unwrap_or_default();
        // Some services escape the id in the header as well.
        let id = if attachments.contains_key(id) { id.to_owned() } else { percent::decoded(id) };
        let (content, is_used) =
            attachments.get_mut(id.as_str()).ok_or_else(|| invalid(format!("the attachment `{id:.80}` is missing")))?;
        *is_used = true;
        envelope.push_str(text.get(copied..span.start).unwrap_or_default());
        STANDARD.encode_string(content, &mut envelope);
        copied = span.end;
        if envelope.len() > limits.body_bytes {
            let message = format!("with its attachments, the envelope has more than {} bytes", limits.body_bytes);
            return Err(Violation::new("limit-body", "", message));
        }
    }
    match attachments.iter().filter(|(_, (_, is_used))| !is_used).map(|(id, _)| id).min() {
        Some(id) => {
            Err(invalid(format!("no `xop:Include` refers to the attachment `{id:.80}`; only MTOM is supported")))
        }
        None => Ok(envelope + text.get(copied..).unwrap_or_default()),
    }
}

fn id_of<'p>(part: &'p Part<'_>) -> &'p str {
    bare(part.header("content-id").unwrap_or_default())
}

fn bare(id: &str) -> &str {
    id.trim().trim_start_matches('<').trim_end_matches('>')
}
