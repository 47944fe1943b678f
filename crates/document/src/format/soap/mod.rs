//! SOAP envelopes: a document is the only child of `Body`.

mod envelope;
mod fault;
mod mtom;

use crate::message::{Limits, Violation};

pub use envelope::{Block, Body, Envelope, VERSION_MISMATCH};
pub use fault::{Code, Report};
pub use mtom::inline;

use super::xml;

const SOAP_11: &str = "http://schemas.xmlsoap.org/soap/envelope/";
const SOAP_12: &str = "http://www.w3.org/2003/05/soap-envelope";

/// A version of SOAP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// SOAP 1.1.
    V11,
    /// SOAP 1.2.
    V12,
}

/// The content of an envelope.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// The document in the body; empty if the body is empty.
    Document(String),
    /// An error of the service.
    Fault(Fault),
}

/// A SOAP fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Whether the request was wrong: `Client` or `Sender`. Then a retry does not help.
    pub is_of_sender: bool,
    /// The reason in the words of the service.
    pub reason: String,
}

impl Version {
    /// Returns the namespace of the envelope.
    pub fn namespace(self) -> &'static str {
        match self {
            Self::V11 => SOAP_11,
            Self::V12 => SOAP_12,
        }
    }

    /// Returns the content type of an envelope in UTF-8.
    pub fn content_type(self) -> &'static str {
        match self {
            Self::V11 => "text/xml; charset=utf-8",
            Self::V12 => "application/soap+xml; charset=utf-8",
        }
    }
}

/// Puts a document into an envelope. Its prolog is omitted, because the envelope is the document now.
pub fn wrap(document: &str, version: Version) -> String {
    wrap_with("", xml::root_text(document).unwrap_or(document.trim()), version)
}

/// Puts an element into an envelope, with header elements unless `headers` is empty. The prefix `soap` is declared.
pub fn wrap_with(headers: &str, element: &str, version: Version) -> String {
    let (start, end) = if headers.is_empty() { ("", "") } else { (HEADER, "</soap:Header>") };
    let namespace = version.namespace();
    format!(
        r#"<soap:Envelope xmlns:soap="{namespace}">{start}{headers}{end}<soap:Body>{element}</soap:Body></soap:Envelope>"#
    )
}

const HEADER: &str = "<soap:Header>";

/// Adds header elements to an envelope of [`wrap_with`], before those that it has.
pub fn add_headers(envelope: &[u8], headers: &str) -> Vec<u8> {
    let start = envelope.iter().position(|byte| *byte == b'>').map_or(0, |end| end + 1);
    let (tag, rest) = envelope.split_at_checked(start).unwrap_or_default();
    match rest.strip_prefix(HEADER.as_bytes()) {
        Some(rest) => [tag, HEADER.as_bytes(), headers.as_bytes(), rest].concat(),
        None => [tag, HEADER.as_bytes(), headers.as_bytes(), b"</soap:Header>", rest].concat(),
    }
}

/// Takes the document out of an envelope. Namespaces that the envelope declares are declared by the document then.
///
/// # Errors
/// The text is no SOAP envelope with at most one element in its body.
pub fn unwrap(text: &str, limits: &Limits) -> Result<Content, Violation> {
    Ok(match Envelope::read(text, limits)?.body {
        Body::Empty => Content::Document(String::new()),
        Body::Document(block) => Content::Document(block.text),
        Body::Fault(report) => Content::Fault(Fault { is_of_sender: report.is_of_sender(), reason: report.reason }),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unwrapped(text: &str) -> Content {
        unwrap(text, &Limits::default()).expect("is an envelope")
    }

    #[test]
    fn a_document_comes_back_as_it_went() {
        for version in [Version::V11, Version::V12] {
            for document in [r#"<a xmlns="urn:a"><b>1</b></a>"#, "<a/>", "<x:a xmlns:x='urn:x' y='1'>&lt;/</x:a>"] {
                let envelope = wrap(&format!("<?xml version=\"1.0\"?>\n{document}\n"), version);
                let Content::Document(found) = unwrapped(&envelope) else { panic!("a document") };
                assert_eq!(found.replace(&format!(" xmlns:soap=\"{}\"", version.namespace()), ""), document);
            }
        }
    }

    #[test]
    fn namespaces_of_the_envelope_stay_in_scope() {
        let envelope = format!(
            r#"<s:Envelope xmlns:s="{SOAP_11}" xmlns:t="urn:t" xmlns="urn:out"><s:Header/><s:Body xmlns="urn:in">
               <t:a xmlns:s="urn:own" i="t:kind"><b/></t:a> </s:Body></s:Envelope>"#
        );
        let expected = r#"<t:a xmlns="urn:in" xmlns:t="urn:t" xmlns:s="urn:own" i="t:kind"><b/></t:a>"#;
        assert_eq!(unwrapped(&envelope), Content::Document(expected.to_owned()));
    }

    #[test]
    fn faults_of_both_versions_are_read() {
        let old = format!(
            r#"<s:Envelope xmlns:s="{SOAP_11}"><s:Body><s:Fault><faultcode>s:Client.Order</faultcode>
               <faultstring>no such order</faultstring></s:Fault></s:Body></s:Envelope>"#
        );
        let fault = |is_of_sender, reason: &str| Content::Fault(Fault { is_of_sender, reason: reason.to_owned() });
        assert_eq!(unwrapped(&old), fault(true, "no such order"));
        let new = format!(
            r#"<s:Envelope xmlns:s="{SOAP_12}"><s:Body><s:Fault><s:Code><s:Value>s:Receiver</s:Value></s:Code>
               <s:Reason><s:Text xml:lang="en">busy</s:Text></s:Reason></s:Fault></s:Body></s:Envelope>"#
        );
        assert_eq!(unwrapped(&new), fault(false, "busy"));
    }

    #[test]
    fn headers_precede_the_body() {
        let bare = wrap("<!DOCTYPE a SYSTEM 'a>'><?pi?><a/><!-- > -->", Version::V11);
        let once = String::from_utf8(add_headers(bare.as_bytes(), "<h2/>")).unwrap();
        let twice = String::from_utf8(add_headers(once.as_bytes(), "<h1/>")).unwrap();
        assert_eq!(twice, wrap_with("<h1/><h2/>", "<a/>", Version::V11));
    }

    #[test]
    fn other_answers_are_refused() {
        for text in ["", "<html/>", "<Envelope><Body/></Envelope>", &format!(r#"<s:Envelope xmlns:s="{SOAP_11}"/>"#)] {
            assert!(unwrap(text, &Limits::default()).is_err(), "{text}");
        }
        let two = format!(r#"<s:Envelope xmlns:s="{SOAP_11}"><s:Body><a/><b/></s:Body></s:Envelope>"#);
        assert!(unwrap(&two, &Limits::default()).is_err());
    }
}
