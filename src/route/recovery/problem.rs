//! Problem documents (RFC 9457), which explain a failure to the client that sent the request.
//!
//! The client learns what is wrong with its own message, but nothing about the internals of the bus. The dead letter
//! has the full reason.

use std::sync::{Arc, LazyLock};

use crate::contract::{Contract, Files, Registry};
use crate::diagnostic::SourceFile;
use crate::message::{Author, Class, Failure, Kind, Message, Stage, Text, Value, Violation};
use crate::route::notation::shorten;

/// The media type of a problem document.
pub const MEDIA_TYPE: &str = "application/problem+json";

/// The status of a rejected request, unless the route chooses another one.
pub(crate) const REJECTION: u16 = 422;

/// The prefix of every `type`.
const TYPE: &str = "urn:trunkline:problem:";
/// The longest `detail`, in bytes.
const DETAIL: usize = 2 << 10;
/// The longest text of a violation, in bytes.
const SHORT: usize = 512;

/// The largest problem document that is read, in bytes.
const LARGEST: usize = 64 << 10;

/// A type of problem: its name, its status code in HTTP, and its title.
type Type = (&'static str, u16, &'static str);

const LIMIT: Type = ("limit", 413, "The message exceeds a limit");
const CONTENT_TYPE: Type = ("content_type", 415, "The message has a content type that is not supported");
const SYNTAX: Type = ("syntax", 400, "The message cannot be read");
const CONTRACT: Type = ("contract", 422, "The message does not match its contract");
const CONVERSION: Type = ("conversion", 422, "The message cannot be converted without loss");
const REJECTED: Type = ("rejected", REJECTION, "The request was rejected");
const CONFLICT: Type = ("rejected", 409, "The request was processed before, and its response is not available");
const PARTICIPANT: Type = ("participant", 502, "A participant reported an error");
const INVALID_REPLY: Type = ("participant", 502, "A participant sent an invalid reply");
const TIMEOUT: Type = ("timeout", 504, "A participant did not respond in time");
const UNAVAILABLE: Type = ("unavailable", 503, "The service is temporarily unavailable");
const INTERNAL: Type = ("internal", 500, "The request could not be processed");

/// The contract of problem documents, for the mappings that read them.
static SCHEMA: LazyLock<Option<Arc<Contract>>> = LazyLock::new(|| {
    let file = SourceFile::new("problem.json", include_str!("problem.json"));
    Registry::new(Files::from([("problem.json".into(), file)])).resolve("problem").ok()
});

/// Returns the text of a problem document from another route: its `detail`, or else its `title`.
pub fn text_of(reply: &Message) -> Option<String> {
    let is_problem = reply.properties.content_type.as_deref() == Some(MEDIA_TYPE) && reply.body.len() <= LARGEST;
    let document: serde_json::Value = is_problem.then(|| serde_json::from_slice(&reply.body).ok()).flatten()?;
    ["detail", "title"].iter().find_map(|name| document.get(name)?.as_str().map(str::to_owned))
}

/// Returns the contract of problem documents.
pub fn contract() -> Option<&'static Arc<Contract>> {
    SCHEMA.as_ref()
}

/// A failure as a client sees it.
#[derive(Debug)]
pub struct Problem<'a> {
    of: Type,
    detail: &'a str,
    violations: &'a [Violation],
}

impl<'a> Problem<'a> {
    /// Chooses what the client learns about a failure.
    pub fn new(failure: &'a Failure) -> Self {
        let violations = failure.violations.as_ref().map_or(&[][..], |violations| violations.iter().as_slice());
        let told = |of| Self { of, detail: &failure.reason, violations: &[] };
        let about_message = |of| Self { violations, ..told(of) };
        let hidden = |of: Type| Self { of, detail: of.2, violations: &[] };
        let is_about_message = failure.stage == Stage::Receive || failure.author == Author::Sender;
        match (failure.kind, &failure.author) {
            (Kind::Limit, _) if is_about_message => about_message(LIMIT),
            (Kind::ContentType, _) if is_about_message => about_message(CONTENT_TYPE),
            (Kind::Syntax, _) if is_about_message => about_message(SYNTAX),
            (Kind::Contract, _) if is_about_message => about_message(CONTRACT),
            (Kind::Conversion, _) if is_about_message => about_message(CONVERSION),
            (Kind::State, Author::Sender) => hidden(CONFLICT),
            (Kind::Rejected, _) => told((REJECTED.0, failure.status().unwrap_or(REJECTION), REJECTED.2)),
            (_, Author::Participant(_)) => hidden(INVALID_REPLY),
            (_, Author::Reporter(words)) if words.is_empty() => hidden(PARTICIPANT),
            (_, Author::Reporter(words)) => Self { detail: words, ..hidden(PARTICIPANT) },
            _ if failure.unavailable => hidden(UNAVAILABLE),
            (Kind::Timeout, _) => told(TIMEOUT),
            (Kind::Participant, _) => told(PARTICIPANT),
            (Kind::Nack | Kind::Store | Kind::Unroutable | Kind::Connection, _) => hidden(UNAVAILABLE),
            // Another message has changed the same record at the same time.
            (Kind::State | Kind::Claim, _) if failure.class == Class::Transient => hidden(UNAVAILABLE),
            (Kind::Unknown, _) => hidden(TIMEOUT),
            _ => hidden(INTERNAL),
        }
    }

    /// Returns the status code in HTTP.
    pub fn status(&self) -> u16 {
        self.of.1
    }

    /// Returns the document for the request with this id.
    pub fn document(&self, message_id: Option<&Text>) -> Value {
        let (name, status, title) = self.of;
        let member = |name: &'static str, value: Value| (Text::borrowed(name), value);
        let mut members = vec![
            member("type", Value::from(format!("{TYPE}{name}").as_str())),
            member("title", Value::from(title)),
            member("status", i64::from(status).into()),
            member("detail", Value::from(shorten(self.detail, DETAIL).as_str())),
        ];
        members.extend(message_id.map(|id| member("message_id", id.clone().into())));
        if !self.violations.is_empty() {
            members.push(member("violations", self.violations.iter().map(violation).collect()));
        }
        members.into_iter().collect()
    }
}

/// Converts a violation without its position in the schema, which is a file of the bus.
fn violation(broken: &Violation) -> Value {
    let text = |name: &'static str, text: &str| (Text::borrowed(name), Value::from(shorten(text, SHORT).as_str()));
    let place = |name: &'static str, place: Option<u32>| Some((Text::borrowed(name), i64::from(place?).into()));
    let words = [text("path", &broken.path), text("rule", &broken.rule), text("message", &broken.message)];
    words.into_iter().chain(place("line", broken.line)).chain(place("column", broken.column)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::json::compact;
    use crate::message::{Limits, Violations};

    fn shown(failure: &Failure) -> String {
        let document = Problem::new(failure).document(Some(&"m1".into()));
        let contract = contract().expect("the schema is valid");
        contract.validate(&document, &Limits::default()).expect("the document is valid");
        compact(&document)
    }

    #[test]
    fn a_client_learns_all_about_its_own_message() {
        let mut violation = Violation::new("type", "/order/qty", "`x` is not a number").at(2, 7);
        violation.schema_location = Some("schemas/secret.json:7".to_owned());
        let failure = Failure::of_violations(Stage::Receive, Kind::Contract, Violations::from(violation));
        let expected = r#"{"type":"urn:trunkline:problem:contract","title":"The message does not match its contract","status":422,"detail":"2:7: /order/qty: `x` is not a number [type]","message_id":"m1","violations":[{"path":"/order/qty","rule":"type","message":"`x` is not a number","line":2,"column":7}]}"#;
        assert_eq!(shown(&failure), expected);
        let later = Failure { stage: Stage::Process, author: Author::Sender, ..failure };
        assert_eq!(shown(&later), expected);
    }

    #[test]
    fn a_client_learns_nothing_about_the_inside_of_the_bus() {
        let secret = "transforms/secret.yaml:7:1: the password is wrong";
        for kind in Kind::ALL {
            let failure = Failure::permanent(kind, secret);
            let told = matches!(kind, Kind::Rejected | Kind::Participant | Kind::Timeout);
            assert_eq!(shown(&failure).contains("secret"), told, "{kind}");
            let violation = Violation::new("type", "/secret", "secret");
            let invalid = Failure { violations: Some(violation.into()), ..failure.quoting(b"a secret reply") };
            assert_eq!(shown(&invalid).contains("secret"), kind == Kind::Rejected, "{kind}");
        }
    }

    #[test]
    fn transient_failures_are_unavailable() {
        for kind in [Kind::Unroutable, Kind::Nack, Kind::Connection, Kind::State, Kind::Claim, Kind::Store] {
            let failure = Failure::new(Class::Transient, Stage::Process, kind, "later");
            assert_eq!(Problem::new(&failure).status(), 503, "{kind}");
        }
        assert_eq!(Problem::new(&Failure::permanent(Kind::State, "unreadable")).status(), 500);
    }

    #[test]
    fn every_failure_has_a_type_and_a_status() {
        for kind in Kind::ALL {
            for (stage, unavailable) in [(Stage::Receive, false), (Stage::Process, true), (Stage::Send, false)] {
                shown(&Failure { unavailable, ..Failure::new(Class::Transient, stage, kind, "x".repeat(5_000)) });
            }
        }
    }
}
