//! `trunkline convert`: converts documents between XML and JSON by contract.

use std::path::Path;

use bytes::Bytes;

use crate::config::{Environment, Settings};
use crate::contract::{self, Contract};
use crate::format::{generic, json, xml};
use crate::message::{Limits, Violations};

use super::{Exit, Format, contracts, input, output};

pub(super) fn run(dir: &Path, reference: &str, file: &Path, from: Option<Format>) -> Exit {
    let found = match contracts::find(dir, reference) {
        Ok(found) => found,
        Err(end) => return end,
    };
    if found.contract.format() != contract::Format::Xml {
        let hint = "name an XSD; documents of a JSON Schema are always JSON";
        return output::misuse(&format!("`{reference}` is a JSON Schema, which does not describe XML"), Some(hint));
    }
    let body = match input::document(file, &found.limits) {
        Ok(body) => body,
        Err(end) => return end,
    };
    match convert(&found.contract, &found.limits, &body, from.unwrap_or_else(|| format_of(&body))) {
        Ok(converted) => output::line(&converted),
        Err(violations) => output::violations(file, &violations),
    }
}

/// Converts without a contract.
pub(super) fn generic(dir: &Path, file: &Path, from: Option<Format>) -> Exit {
    let limits = match Settings::load(dir, &Environment::offline()) {
        Ok(settings) => settings.limits.message(),
        Err(wrong) => {
            output::diagnostics(&wrong);
            return output::misuse("the settings are broken", None);
        }
    };
    let body = match input::document(file, &limits) {
        Ok(body) => body,
        Err(end) => return end,
    };
    let converted = match from.unwrap_or_else(|| format_of(&body)) {
        Format::Xml => contract::Format::Xml.decode(&body, None, &limits).and_then(|text| {
            let tree = xml::read_text(&text, &limits)?;
            json::write(&generic::xml_to_value(&tree, &text)?, &limits)
        }),
        Format::Json => json::read(&body, &limits)
            .and_then(|value| generic::value_to_xml(&value, &limits))
            .and_then(|tree| xml::write(&tree, &limits)),
    };
    match converted {
        Ok(converted) => output::line(&converted),
        Err(violation) => output::violations(file, &violation.into()),
    }
}

fn convert(contract: &Contract, limits: &Limits, body: &Bytes, from: Format) -> Result<Bytes, Violations> {
    match from {
        Format::Xml => Ok(Bytes::from(json::write(&contract.read(body, limits)?, limits)?)),
        Format::Json => contract.write(&json::read(body, limits)?, limits),
    }
}

/// Detects the format of a document. Only XML starts with `<`, after a byte order mark, white space and, in UTF-16,
/// zero bytes.
pub(super) fn format_of(body: &[u8]) -> Format {
    let passed_over = |byte: &&u8| byte.is_ascii_whitespace() || b"\xef\xbb\xbf\xff\xfe\0".contains(byte);
    match body.iter().find(|byte| !passed_over(byte)) {
        Some(b'<') => Format::Xml,
        _ => Format::Json,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn knows_a_format_by_its_first_character() {
        for xml in [&b"<a/>"[..], b"\xef\xbb\xbf <a/>", b"\xff\xfe<\0a\0", b"\xfe\xff\0<"] {
            assert_eq!(format_of(xml), Format::Xml);
        }
        for json in [&b"{}"[..], b" []", b"", b"\"<\"", b"1"] {
            assert_eq!(format_of(json), Format::Json);
        }
    }
}
