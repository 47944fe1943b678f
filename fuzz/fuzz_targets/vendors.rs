//! Reads schemas and envelopes from foreign bytes. The fuzzer and the tests run the same functions.

use trunkline_document::contract::{Files, Registry, file};
use trunkline_document::diagnostic::SourceFile;
use trunkline_document::format::soap::{self, Body, Envelope};
use trunkline_document::format::{json, multipart, xml};
use trunkline_document::message::{Limits, Value};

/// Loads a file with its first contracts. Each finding has a place in the file.
fn load(path: &str, data: &[u8]) -> Option<Registry> {
    let text = file::decode(data).ok()?;
    let contracts = Registry::new(Files::from([(path.into(), SourceFile::new(path, &*text))]));
    let findings = contracts.check();
    for finding in &findings {
        assert!(text.get(finding.span.clone()).is_some(), "{finding:?}");
    }
    for root in contracts.roots("a").unwrap_or_default().iter().take(8) {
        if let Ok(contract) = contracts.resolve(&format!("a#{root}")) {
            drop(contract.read_text(r#"{"kind": "B", "a": [null]}"#, &Limits::default()));
        }
    }
    findings.is_empty().then_some(contracts)
}

/// Loads a WSDL or an XSD.
pub fn wsdl(data: &[u8]) -> bool {
    load("a.wsdl", data).is_some()
}

/// Loads an OpenAPI file in YAML, which includes JSON.
pub fn openapi(data: &[u8]) -> bool {
    load("a.yaml", data).is_some_and(|contracts| contracts.roots("a").is_ok_and(|roots| !roots.is_empty()))
}

/// Compiles the pattern of a JSON Schema. An accepted pattern ends for every text, such as its own.
pub fn pattern(data: &[u8]) -> bool {
    let text = Value::from(&*String::from_utf8_lossy(data));
    let schema = format!(r#"{{"pattern": {}}}"#, json::compact(&text));
    let Some(contracts) = load("a.json", schema.as_bytes()) else { return false };
    drop(contracts.resolve("a").expect("has no findings").validate(&text, &Limits::default()));
    true
}

/// Reads a SOAP envelope. Its parts are documents of their own.
pub fn envelope(data: &[u8]) -> bool {
    let limits = Limits::default();
    let Ok(envelope) = Envelope::read(&String::from_utf8_lossy(data), &limits) else { return false };
    let body = match envelope.body {
        Body::Document(document) => Some(document.text),
        Body::Fault(report) => report.detail,
        _ => None,
    };
    for part in envelope.headers.into_iter().map(|header| header.text).chain(body) {
        assert!(xml::read_text(&part, &limits).is_ok(), "{part}");
    }
    true
}

/// Reads a multipart body with the boundary `p`, also as MTOM. With its attachments, an envelope is still XML.
pub fn multipart(data: &[u8]) -> bool {
    const LABEL: &str = "multipart/related; boundary=p";
    if let Ok(text) = soap::inline(LABEL, data, &Limits::default()) {
        assert!(xml::read_text(&text, &Limits::default()).is_ok(), "{text}");
    }
    let Ok(parts) = multipart::parts(LABEL, data, 100) else { return false };
    for disposition in parts.iter().filter_map(|part| part.header("content-disposition")) {
        drop(multipart::parameter(disposition, "name"));
    }
    true
}
