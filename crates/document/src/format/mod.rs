//! Strict readers and writers for JSON, XML and CSV.

pub(crate) mod backtracker;
mod charset;
mod inflate;
pub(crate) mod percent;
mod position;
pub(crate) mod scan;
pub mod csv;
pub mod generic;
pub mod json;
pub mod multipart;
pub mod soap;
pub mod xml;
pub(crate) mod yaml;

use std::borrow::Cow;

pub use charset::Charset;
pub use inflate::{InflateError, inflate};
pub use position::line_column;

use crate::message::{Limits, Violation};

/// The format of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// RFC 8259.
    Json,
    /// XML 1.0.
    Xml,
}

impl Format {
    /// Decodes the text of a document, without its byte order mark. The byte order mark has priority, then `charset`,
    /// then the XML declaration (RFC 7303, section 3). The default is UTF-8.
    ///
    /// # Errors
    /// A violation with line and column if a byte is invalid or the encodings contradict each other. The limit applies
    /// to the body and to the decoded text.
    pub fn decode<'a>(
        self,
        body: &'a [u8],
        charset: Option<Charset>,
        limits: &Limits,
    ) -> Result<Cow<'a, str>, Violation> {
        check_size(body, limits)?;
        let text = match self {
            Self::Json => json::decode(body, charset),
            Self::Xml => xml::decode(body, charset),
        }?;
        check_size(text.as_bytes(), limits)?;
        Ok(text)
    }
}

fn check_size(body: &[u8], limits: &Limits) -> Result<(), Violation> {
    if body.len() <= limits.body_bytes {
        return Ok(());
    }
    let message = format!("the body has {} bytes; at most {} are allowed", body.len(), limits.body_bytes);
    Err(Violation::new("limit-body", "", message))
}
