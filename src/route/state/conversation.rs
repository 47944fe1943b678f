//! The state of a conversation while a message is processed.
//!
//! The record has three lines of JSON: the messages that saved it last, the previous state, and the current state. A
//! message that is redelivered after it has saved sees the previous state, does the same again, and saves nothing.

use std::time::{Duration, SystemTime};

use bytes::Bytes;

use crate::endpoint::store::{Change, Expect, Name, Record, WhenFull};
use crate::format::json;
use crate::message::{Class, Failure, Kind, Limits, Message, Stage, Text, Value};
use crate::route::ports::Ports;

use super::claim_check;

/// The number of hexadecimal digits of a body's digest that identify a message.
const DIGITS: usize = 32;
/// The prefix of the spaces.
const SPACE: &str = "state/";
/// The number of messages that are remembered. A message that is redelivered later than that saves again.
const KNOWN: usize = 32;

/// The variable of a state, unless the route names another one.
pub(crate) const STATE: &str = "state";

/// The states that a message has loaded.
#[derive(Default)]
pub(crate) struct States {
    loaded: Vec<Conversation>,
    /// The variables with their records.
    variables: Vec<(Text, Name)>,
}

impl States {
    /// Returns the value of a record if it is loaded.
    pub(crate) fn seen(&self, record: &Name) -> Option<&Value> {
        self.loaded.iter().find(|loaded| loaded.name == *record).map(|loaded| &loaded.seen)
    }

    pub(crate) fn add(&mut self, conversation: Conversation) {
        self.loaded.push(conversation);
    }

    /// Notes that a variable has the value of a record.
    pub(crate) fn name(&mut self, variable: Text, record: Name) {
        self.variables.push((variable, record));
    }

    /// Sets the value that a loaded record gets after the last step.
    pub(crate) fn save_record(&mut self, record: &Name, save: Save) {
        if let Some(loaded) = self.loaded.iter_mut().find(|loaded| loaded.name == *record) {
            loaded.save = Some(save);
        }
    }

    /// Does the same for the record of a variable. Fails if its `load` is in a branch that did not run.
    pub(crate) fn save_variable(&mut self, variable: &str, save: Save) -> Result<(), Failure> {
        let Some((_, record)) = self.variables.iter().find(|(name, _)| name == variable).cloned() else {
            return Err(Failure::permanent(Kind::State, "nothing to save: no state was loaded for this message"));
        };
        self.save_record(&record, save);
        Ok(())
    }

    /// Takes the changes that are due before the sends, or after them.
    pub(crate) fn take_changes(&mut self, is_after_send: bool, now: SystemTime) -> Vec<Change> {
        let is_due =
            |loaded: &mut Conversation| loaded.save.as_ref().is_some_and(|save| save.is_after_send == is_after_send);
        let changes = self.loaded.extract_if(.., is_due).filter_map(|loaded| loaded.change(now));
        // A state that no variable shows is only replaced, so it conflicts with no other message.
        let is_read = |name: &Name| self.variables.iter().any(|(_, record)| record == name);
        changes
            .map(|change| if is_read(&change.name) { change } else { Change { expect: Expect::Anything, ..change } })
            .collect()
    }
}

/// Saves states in one transaction. They are durable when this resolves.
pub(crate) async fn commit(changes: &[Change], ports: &dyn Ports) -> Result<(), Failure> {
    if ports.commit(changes, WhenFull::Refuse).await? {
        return Ok(());
    }
    let reason = "another message saved the same state in the meantime";
    Err(Failure::new(Class::Transient, Stage::Process, Kind::State, reason))
}

/// A state that was loaded.
pub struct Conversation {
    name: Name,
    expect: Expect,
    /// The messages that saved the record last.
    by: Vec<Value>,
    now: Value,
    /// The value that the message sees.
    seen: Value,
    /// Identifies the saving message by its route, id and body, because publishers reuse ids.
    who: Value,
    save: Option<Save>,
}

/// A new value of a state.
pub(crate) struct Save {
    pub(crate) text: Vec<u8>,
    pub(crate) keep: Duration,
    /// Whether it is saved only after all sends are confirmed.
    pub(crate) is_after_send: bool,
}

impl Conversation {
    /// Loads a state for a message of a route. `message_id` is the id of the message in this run.
    pub async fn load(
        ports: &dyn Ports,
        name: Name,
        route: &str,
        message_id: &str,
        original: &Message,
        limits: &Limits,
    ) -> Result<Self, Failure> {
        let mut body = claim_check::name_of(original);
        body.truncate(DIGITS);
        let who = Value::from(format!("{route}/{message_id}/{body}").as_str());
        let Some(Record { value, version, .. }) = ports.load(&name).await? else {
            let (by, now, seen) = (Vec::new(), Value::Null, Value::Null);
            return Ok(Self { name, expect: Expect::Nothing, by, now, seen, who, save: None });
        };
        let [by, before, now] = lines(&value, limits)
            .ok_or_else(|| Failure::permanent(Kind::State, "the state in the store cannot be read"))?;
        let by = match by {
            Value::Array(by) => by.to_vec(),
            _ => Vec::new(),
        };
        let seen = if by.last() == Some(&who) { before } else { now.clone() };
        Ok(Self { name, expect: Expect::Version(version), by, now, seen, who, save: None })
    }

    /// Returns the change that saves the new value, unless the message has saved it before.
    fn change(self, now: SystemTime) -> Option<Change> {
        let Save { text, keep, .. } = self.save.filter(|_| !self.by.contains(&self.who))?;
        let forgotten = (self.by.len() + 1).saturating_sub(KNOWN);
        let by: Value = self.by.into_iter().skip(forgotten).chain([self.who]).collect();
        let mut value = format!("{}\n{}\n", json::compact(&by), json::compact(&self.now)).into_bytes();
        value.extend(text);
        Some(Change { name: self.name, expect: self.expect, to: Some((Bytes::from(value), now.checked_add(keep))) })
    }
}

/// Returns the space of a state's records.
pub(crate) fn space(name: &str) -> Text {
    Text::from(format!("{SPACE}{name}"))
}

/// Returns the name and the key of the state in a record; `None` if the record is not a state.
pub(crate) fn state_of(name: &Name) -> Option<(&str, &str)> {
    Some((name.space.as_str().strip_prefix(SPACE)?, name.key.as_str()))
}

/// Returns the record of a state that no known message has saved.
pub(crate) fn record(value: &Value) -> Bytes {
    Bytes::from(format!("[]\nnull\n{}", json::compact(value)))
}

/// Returns the current value from the record of a state.
pub(crate) fn value(record: &Record, limits: &Limits) -> Option<Value> {
    lines(&record.value, limits).map(|[.., value]| value)
}

fn lines(value: &[u8], limits: &Limits) -> Option<[Value; 3]> {
    let mut lines = value.splitn(3, |byte| *byte == b'\n').map(|line| json::read(line, limits).ok());
    Some([lines.next()??, lines.next()??, lines.next()??])
}
