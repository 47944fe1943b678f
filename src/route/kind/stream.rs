//! The keys of `to: { stream: … }`.

use std::ops::Range;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{SourceFile, codes};
use crate::format::json;
use crate::message::{Failure, Kind, Message, Stage, Text, Value};
use crate::route::body;
use crate::route::compile::Compiler;
use crate::route::engine::expression::Expression;
use crate::route::engine::external::TargetOperation;
use crate::route::engine::run::Run;
use crate::route::kind::TargetKeys;
use crate::transform::Wanted;

/// The longest key of a conversation, in bytes.
pub(crate) const LONGEST_KEY: usize = 255;
/// The type of the event that reports missing events.
pub(crate) const GAP: &str = "gap";

/// The type that clients assume for an event without one.
const DEFAULT_EVENT: &str = "message";
/// Types with another meaning. `EventSource` reports the state of its connection as `open` and `error`.
const RESERVED_EVENTS: [&str; 3] = [GAP, "open", "error"];
/// The longest type of an event, in bytes.
const LONGEST_EVENT: usize = 64;

/// An event for the readers of one conversation. Its data is the document as JSON. A redelivered message adds no second
/// event.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct StreamTarget {
    /// The name of the stream in `http.streams` of the settings.
    name: Spanned<String>,
    /// A jq expression that returns the key of the conversation, such as `$caller.claims.sub`: a text of 1 to 255 bytes.
    /// For the request of a visitor, it must return the visitor's own id, unless it is a constant.
    key: Spanned<String>,
    /// The type of the event: letters, digits, `.`, `-` and `_`. If omitted, it is `message`.
    #[serde(default)]
    event: Option<Spanned<String>>,
}

/// A compiled stream target.
#[derive(Debug)]
pub(crate) struct StreamAppend {
    /// The name of the stream.
    pub(crate) name: Text,
    /// The place of the name.
    pub(crate) place: (SourceFile, Range<usize>),
    key: Expression,
    event: Text,
}

impl StreamAppend {
    /// The argument with the key of the conversation.
    pub(crate) const KEY: &str = "key";
    /// The argument with the type of the event.
    pub(crate) const EVENT: &str = "event";
}

impl TargetKeys for StreamTarget {
    fn compile(&self, compiler: &mut Compiler<'_>) -> Option<Box<dyn TargetOperation>> {
        if let Some(event) = self.event.as_ref().filter(|event| !is_event_type(event)) {
            let message = format!("`{}` cannot be the type of an event", event.escape_debug());
            let hint = "write up to 64 letters, digits, `.`, `-` and `_`, but not `gap`, `open` or `error`";
            compiler.error(codes::VALUE_INVALID, &event.span, message, hint);
        }
        Some(Box::new(StreamAppend {
            name: self.name.as_str().into(),
            place: (compiler.file.clone(), self.name.span.clone()),
            key: compiler.expression_of_document(&self.key, Wanted::Text("key"))?,
            event: self.event.as_ref().map_or(DEFAULT_EVENT, |event| event.as_str()).into(),
        }))
    }
}

/// Fails if the sender of the message is a visitor with another conversation, or may be one.
fn require_permission(run: &Run<'_>, key: &str) -> Result<(), Failure> {
    let reason = match run.visitor() {
        Ok(Some(visitor)) if visitor != key => "a visitor may write only to their own conversation".to_owned(),
        Ok(_) => return Ok(()),
        Err(reason) => format!("the caller cannot be verified, and may be a visitor: {reason}"),
    };
    Err(Failure::permanent(Kind::Permission, reason))
}

fn is_event_type(text: &str) -> bool {
    (1..=LONGEST_EVENT).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
        && !RESERVED_EVENTS.contains(&text)
}

impl TargetOperation for StreamAppend {
    fn names(&self) -> (Text, Text) {
        (self.name.clone(), Text::new())
    }

    fn describe(&self) -> String {
        format!("event {} with the key {}", self.event, self.key.source())
    }

    fn is_repeatable(&self) -> bool {
        true
    }

    fn replies(&self) -> bool {
        false
    }

    fn arguments(&self, run: &mut Run<'_>) -> Result<Value, Failure> {
        let key = self.key.one(run)?;
        let wrong = |found: &str| {
            let reason = format!("`key` must return a text of 1 to {LONGEST_KEY} bytes, not {found}");
            Failure::permanent(Kind::Mapping, reason)
        };
        let text = key.as_str().ok_or_else(|| wrong(key.type_name()))?;
        if !(1..=LONGEST_KEY).contains(&text.len()) {
            return Err(wrong(&format!("one of {}", text.len())));
        }
        if !self.key.is_constant() {
            require_permission(run, text)?;
        }
        let event = Value::from(self.event.clone());
        Ok([(Text::borrowed(Self::KEY), key), (Text::borrowed(Self::EVENT), event)].into_iter().collect())
    }

    fn request(&self, run: &mut Run<'_>, message: Message) -> Result<Message, Failure> {
        let document = match run.is_current(&message) {
            true => run.document()?.clone(),
            false => body::read(&message, None, run.limits(), Stage::Process)?,
        };
        // Compact JSON is one line, so no text of a sender can end the event or forge another one.
        let mut event = Message { body: json::compact(&document).into(), ..Message::default() };
        event.properties.content_type = Some(Text::borrowed("application/json"));
        Ok(event)
    }
}
