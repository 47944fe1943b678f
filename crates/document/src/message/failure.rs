//! The reason why a message could not be processed. Logs, headers and the command line all show this record.

use std::fmt;
use std::time::Duration;

use super::text::Text;
use super::value::Value;
use super::violation::Violations;

/// The class of a failure, which decides whether a retry can help.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// The same message may succeed later. Examples are a lost connection, a timeout, a nack and a missing queue.
    Transient,
    /// The same message always fails. Examples are a violated contract, a failed mapping and a missing permission.
    Permanent,
}

/// The stage of processing in which a message failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// After the message was received: its size, content type, syntax or contract.
    Receive,
    /// In a step.
    Process,
    /// While messages were sent.
    Send,
}

/// The type of a failure. Its stable name is used in headers and as a metric label.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// The body exceeds a limit, for example for its size or nesting.
    Limit,
    /// The content type does not match the contract.
    ContentType,
    /// The body is not well-formed JSON or XML, or a property or header cannot be read.
    Syntax,
    /// The document violates its contract.
    Contract,
    /// The document cannot be converted without losing data.
    Conversion,
    /// A mapping or expression failed.
    Mapping,
    /// No queue is bound for the exchange and the routing key of the message.
    Unroutable,
    /// The broker does not allow its user to publish to the destination.
    Permission,
    /// The broker did not accept the message, because the queue is full or does not respond.
    Nack,
    /// A participant did not reply in time.
    Timeout,
    /// The connection to the broker was lost.
    Connection,
    /// A participant replied with an error, or the request has no reply address.
    Participant,
    /// The step `fail` or `reject` of the route rejected the message.
    Rejected,
    /// The body was moved to a store and is no longer there.
    Claim,
    /// The stored state of a conversation, a group or a sequence cannot be used. Another message has changed it, it is
    /// already complete, or it cannot be read.
    State,
    /// The store has no room for the data of the message.
    Store,
    /// A system outside the broker may have processed a request that must not be repeated.
    Unknown,
    /// A bug in the bus itself.
    Internal,
}

/// The author of the document that caused a failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Author {
    /// The route itself. Also used for failures that are not about a document.
    #[default]
    Route,
    /// The sender of the message.
    Sender,
    /// A participant that the route called, with the beginning of its reply.
    Participant(Box<str>),
    /// A participant that reported an error, with its error text for the sender of the message. The text may be empty.
    Reporter(Box<str>),
}

/// The maximum number of bytes that a failure quotes from a reply.
pub const QUOTED: usize = 2 << 10;

/// A failure with its class, stage, type and reason. The step and the path are included if they are known.
#[derive(Clone, Debug)]
pub struct Failure {
    /// Whether a retry can help.
    pub class: Class,
    /// The stage in which the message failed.
    pub stage: Stage,
    /// The type of the failure.
    pub kind: Kind,
    /// The id of the step that failed.
    pub step: Option<String>,
    /// The path in the document, if known.
    pub path: Option<String>,
    /// A description of the problem in one sentence.
    pub reason: String,
    /// The violated rules, if the document violated a contract.
    pub violations: Option<Violations>,
    /// The author of the invalid document.
    pub author: Author,
    /// Whether a required resource is temporarily unavailable, such as an endpoint with an open circuit breaker or room
    /// in the store. The message then waits, and the attempt does not count.
    pub unavailable: bool,
    /// The parts of the message that still have to be processed, if the others are done. A retry carries this value in
    /// the header [`PARTS_LEFT`](super::header_names::PARTS_LEFT).
    pub left: Option<Text>,
    /// The time after which the participant wants the request to be repeated.
    pub retry_after: Option<Duration>,
    /// The fault that the participant has reported.
    pub fault: Option<Box<Fault>>,
    /// The answer in which the participant has reported the error.
    pub answer: Option<Box<ErrorAnswer>>,
}

/// The answer of a participant that reports an error.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ErrorAnswer {
    /// The status, as in HTTP.
    pub status: Option<u16>,
    /// The document, or the text of a body that is none.
    pub body: Value,
}

impl ErrorAnswer {
    /// Creates an answer.
    pub fn new(status: Option<u16>, body: Value) -> Self {
        Self { status, body }
    }
}

/// The parts of a participant's error that a route can act on. The sender of the message never sees them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fault {
    /// The code, such as `Client.UnknownOrder`.
    pub code: String,
    /// The details as XML.
    pub detail: Option<String>,
}

impl Fault {
    /// Creates a fault.
    pub fn new(code: String, detail: Option<String>) -> Self {
        Self { code, detail }
    }
}

impl Failure {
    /// Creates a failure that belongs to no step yet.
    pub fn new(class: Class, stage: Stage, kind: Kind, reason: impl Into<String>) -> Self {
        Self {
            class,
            stage,
            kind,
            step: None,
            path: None,
            reason: reason.into(),
            violations: None,
            author: Author::Route,
            unavailable: false,
            left: None,
            retry_after: None,
            fault: None,
            answer: None,
        }
    }

    /// Creates a permanent failure of a step.
    pub fn permanent(kind: Kind, reason: impl Into<String>) -> Self {
        Self::new(Class::Permanent, Stage::Process, kind, reason)
    }

    /// Creates a transient failure for a resource that is temporarily unavailable.
    pub fn unavailable(stage: Stage, kind: Kind, reason: impl Into<String>) -> Self {
        Self { unavailable: true, ..Self::new(Class::Transient, stage, kind, reason) }
    }

    /// Creates a permanent failure from violations.
    pub fn of_violations(stage: Stage, kind: Kind, violations: Violations) -> Self {
        let path = violations.iter().next().map(|first| first.path.clone());
        let reason = violations.to_string();
        Self { path, violations: Some(violations), ..Self::new(Class::Permanent, stage, kind, reason) }
    }

    /// Adds the beginning of a participant's reply that cannot be processed.
    #[must_use]
    pub fn quoting(self, reply: &[u8]) -> Self {
        // A few more bytes than `QUOTED`, because the last character may be incomplete.
        let beginning = reply.get(..QUOTED + 4).unwrap_or(reply);
        Self { author: Author::Participant(String::from_utf8_lossy(beginning).into()), ..self }
    }

    /// Returns the status of the participant's answer, if there is one.
    pub fn status(&self) -> Option<u16> {
        self.answer.as_ref()?.status
    }

    /// Sets the step, unless an inner step is already set.
    #[must_use]
    pub fn in_step(mut self, step: &str) -> Self {
        self.step.get_or_insert_with(|| step.to_owned());
        self
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} failure ({})", self.class, self.kind)?;
        if let Some(step) = &self.step {
            write!(f, " in step `{step}`")?;
        }
        write!(f, ": {}", self.reason)
    }
}

impl std::error::Error for Failure {}

impl Class {
    /// Returns the stable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Transient => "transient",
            Self::Permanent => "permanent",
        }
    }
}

impl Stage {
    /// Returns the stable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Receive => "receive",
            Self::Process => "process",
            Self::Send => "send",
        }
    }
}

impl Kind {
    /// All types of failures, for the reference page.
    pub const ALL: [Self; 18] = [
        Self::Limit,
        Self::ContentType,
        Self::Syntax,
        Self::Contract,
        Self::Conversion,
        Self::Mapping,
        Self::Unroutable,
        Self::Permission,
        Self::Nack,
        Self::Timeout,
        Self::Connection,
        Self::Participant,
        Self::Rejected,
        Self::Claim,
        Self::State,
        Self::Store,
        Self::Unknown,
        Self::Internal,
    ];

    /// Returns the stable name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Limit => "limit",
            Self::ContentType => "content_type",
            Self::Syntax => "syntax",
            Self::Contract => "contract",
            Self::Conversion => "conversion",
            Self::Mapping => "mapping",
            Self::Unroutable => "unroutable",
            Self::Permission => "permission",
            Self::Nack => "nack",
            Self::Timeout => "timeout",
            Self::Connection => "connection",
            Self::Participant => "participant",
            Self::Rejected => "rejected",
            Self::Claim => "claim",
            Self::State => "state",
            Self::Store => "store",
            Self::Unknown => "unknown",
            Self::Internal => "internal",
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
