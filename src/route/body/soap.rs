//! Bodies as SOAP needs them: an element for an envelope, and the text of an envelope.

use crate::format::{Format, soap, xml};
use crate::message::{Failure, Limits, Message, Stage, Violation};

use super::{failure, media_type, plain};

/// Returns the root element of an XML body, or nothing for an empty body. The body must be well-formed, so that it
/// cannot end the element around it.
pub(crate) fn element(message: &Message, limits: &Limits) -> Result<String, Failure> {
    let (bytes, charset) = plain(message, limits, Stage::Process)?;
    let read = || -> Result<String, Violation> {
        let text = Format::Xml.decode(&bytes, charset, limits)?;
        let document = text.trim_ascii();
        if document.is_empty() {
            return Ok(String::new());
        }
        xml::read_text(document, limits)?;
        let unreadable = || Violation::new("xml-well-formed", "", "the root element cannot be found");
        xml::root_text(document).map(str::to_owned).ok_or_else(unreadable)
    };
    read().map_err(|violation| failure(violation.into(), Stage::Process))
}

/// Returns the text of an envelope. With MTOM, its attachments are in their places.
pub(crate) fn envelope_text(message: &Message, limits: &Limits, stage: Stage) -> Result<String, Failure> {
    let (bytes, charset) = plain(message, limits, stage)?;
    let content_type = message.properties.content_type.as_deref().unwrap_or_default();
    let text = match media_type(content_type).eq_ignore_ascii_case("multipart/related") {
        true => soap::inline(content_type, &bytes, limits),
        // Scripts often print a line break before the XML declaration.
        false => Format::Xml.decode(&bytes, charset, limits).map(|text| text.trim_ascii_start().to_owned()),
    };
    text.map_err(|violation| failure(violation.into(), stage))
}
