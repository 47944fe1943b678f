//! Faults of SOAP 1.1 (`faultcode`, `faultstring`, `detail`) and 1.2 (`Code`, `Reason`, `Detail`).

use crate::format::xml::{Excerpt, escaped};

use super::Version;

/// A fault that a service has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The code without its prefix. Subcodes follow after dots, such as `Sender.UnknownOrder`.
    pub code: String,
    /// The reason in the words of the service.
    pub reason: String,
    /// The only element in the detail, or else the whole detail, as a document of its own.
    pub detail: Option<String>,
}

impl Report {
    pub(super) fn read(fault: &Excerpt<'_>, text: &str) -> Self {
        let mut codes = Vec::new();
        match fault.child("Code") {
            Some(code) => collect_codes(&code, &mut codes),
            None => codes.extend(fault.child("faultcode").map(|code| code.content())),
        }
        let codes: Vec<&str> = codes.iter().filter_map(|code| code.rsplit(':').next()).collect();
        let later = || fault.child("Reason")?.child("Text").map(|reason| reason.content());
        let reason = fault.child("faultstring").map(|reason| reason.content()).or_else(later);
        let detail = fault.child("detail").or_else(|| fault.child("Detail")).and_then(|detail| {
            let mut children = detail.children();
            match (children.next(), children.next(), detail.has_text()) {
                (None, _, false) => None,
                (Some(only), None, false) => Some(only.cut(text)),
                _ => Some(detail.cut(text)),
            }
        });
        let reason = reason.filter(|reason| !reason.is_empty()).unwrap_or_else(|| "no reason given".to_owned());
        Self { code: codes.join("."), reason, detail }
    }

    /// Returns whether the request was wrong. Then a retry does not help.
    pub fn is_of_sender(&self) -> bool {
        matches!(self.code.split('.').next(), Some("Client" | "Sender" | "MustUnderstand" | "VersionMismatch"))
    }

    /// Returns whether WS-Security has refused the login. Retries could lock the account.
    pub fn is_of_login(&self) -> bool {
        const CODES: [&str; 4] = ["FailedAuthentication", "FailedCheck", "InvalidSecurity", "InvalidSecurityToken"];
        self.code.split('.').any(|code| CODES.contains(&code))
    }
}

/// The recursion is no deeper than the document.
fn collect_codes(code: &Excerpt<'_>, codes: &mut Vec<String>) {
    codes.extend(code.child("Value").map(|value| value.content()));
    if let Some(subcode) = code.child("Subcode") {
        collect_codes(&subcode, codes);
    }
}

/// The code of a fault that the bus sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Code {
    /// The request is wrong.
    Sender,
    /// The request could not be processed.
    Receiver,
    /// A header element is mandatory, but not known.
    MustUnderstand,
    /// The envelope has an unknown namespace.
    VersionMismatch,
}

impl Code {
    /// Writes the element `Fault` for [`super::wrap_with`]. `detail` is an element, or empty.
    pub fn fault(self, version: Version, reason: &str, detail: &str) -> String {
        let code = match (self, version) {
            (Self::Sender, Version::V11) => "Client",
            (Self::Sender, Version::V12) => "Sender",
            (Self::Receiver, Version::V11) => "Server",
            (Self::Receiver, Version::V12) => "Receiver",
            (Self::MustUnderstand, _) => "MustUnderstand",
            (Self::VersionMismatch, _) => "VersionMismatch",
        };
        let reason = escaped(reason);
        let (content, name) = match version {
            Version::V11 => {
                (format!("<faultcode>soap:{code}</faultcode><faultstring>{reason}</faultstring>"), "detail")
            }
            Version::V12 => (
                format!(
                    "<soap:Code><soap:Value>soap:{code}</soap:Value></soap:Code>\
                     <soap:Reason><soap:Text xml:lang=\"en\">{reason}</soap:Text></soap:Reason>"
                ),
                "soap:Detail",
            ),
        };
        let detail = if detail.is_empty() { String::new() } else { format!("<{name}>{detail}</{name}>") };
        format!("<soap:Fault>{content}{detail}</soap:Fault>")
    }
}
