//! Encodings of signatures.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::Error;

/// The encoding of a signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    /// Hexadecimal digits.
    Hex,
    /// Base64 with padding.
    Base64,
    /// A secret as it is.
    Token,
}

impl Encoding {
    /// Parses a form such as `v1={hex}` into the prefix and the encoding.
    pub(super) fn parse_form(form: &str) -> Result<(&str, Self), Error> {
        [("{hex}", Self::Hex), ("{base64}", Self::Base64), ("{token}", Self::Token)]
            .into_iter()
            .find_map(|(end, encoding)| Some((form.strip_suffix(end)?, encoding)))
            .ok_or_else(|| Error(format!("`form: {form}` must end with `{{hex}}`, `{{base64}}` or `{{token}}`")))
    }

    pub(super) fn decode(self, text: &str) -> Option<Vec<u8>> {
        match self {
            Self::Hex => hex::decode(text).ok(),
            Self::Base64 => STANDARD.decode(text).ok(),
            Self::Token => Some(text.as_bytes().to_vec()),
        }
    }

    pub(super) fn encode(self, bytes: &[u8]) -> String {
        match self {
            Self::Hex => hex::encode(bytes),
            Self::Base64 => STANDARD.encode(bytes),
            Self::Token => String::from_utf8_lossy(bytes).into_owned(),
        }
    }
}
