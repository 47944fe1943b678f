//! The progress of a message over all attempts, so that a later one does not start from scratch.

use std::sync::OnceLock;

use bytes::{Buf, Bytes};
use sha2::{Digest, Sha256};
use uuid::Builder;

use crate::endpoint::SHORT_STRING;
use crate::message::{Field, Headers, Message, Text, header_names as names};
use crate::route::identity::caller::Proof;
use crate::route::identity::stamp::Stamp;
use crate::route::ports::Identity;
use crate::route::state::claim_check;

use super::answers::Answers;
use super::effects::Effects;

/// The name under which the time of a replayed dead letter travels through wait queues, together with the replies.
const REPLAY: &str = "replay";

/// The progress of a message over all attempts. A message without calls has no overhead.
#[derive(Debug, Default)]
pub struct Progress {
    /// The id that the bus assigned to a message without one.
    id: OnceLock<Text>,
    calls: OnceLock<Box<Calls>>,
    id_format: OnceLock<IdFormat>,
    replay: OnceLock<u64>,
    effects: OnceLock<Effects>,
    caller: Proof,
}

/// The inputs of the ids of a message's requests. A message keeps its format, because receivers recognize repetitions by
/// these ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IdFormat {
    /// The id, the body and the owner of the message.
    Plain,
    /// Also its headers and its routing key, as far as they choose the URL or the headers of a request.
    WithEnvelope,
}

/// The calls of a message.
#[derive(Debug, Default)]
struct Calls {
    /// The digest that identifies the message in the ids of its requests.
    asker: OnceLock<[u8; 32]>,
    answers: Answers,
}

impl Progress {
    /// Continues with the replies that a message has carried through a wait queue.
    pub fn resume(answers: Option<Bytes>) -> Self {
        let progress = Self::default();
        if let Some(answers) = answers {
            progress.calls.get_or_init(|| Box::new(Calls { answers: Answers::read(answers), ..Calls::default() }));
        }
        if let Some(time) = progress.answer(REPLAY).and_then(|mut noted| noted.body.try_get_u64().ok()) {
            progress.note_replay(time);
        }
        progress
    }

    /// Returns the progress of steps that run after the last attempt. They share only the id of the message.
    pub(crate) fn afterwards(&self) -> Self {
        Self { id: self.id.clone(), ..Self::default() }
    }

    /// Starts another attempt.
    pub(crate) fn begin(&self) {
        if let Some(calls) = self.calls.get() {
            calls.answers.begin();
        }
    }

    /// Returns the id for a message without one: the id that an earlier attempt recorded in the headers, or a new one.
    pub(crate) fn id(&self, headers: &mut Headers, new: impl FnOnce() -> Text) -> Text {
        let noted = headers.remove(names::MESSAGE_ID);
        let read = |noted: Field| noted.as_str().filter(|id| (1..=SHORT_STRING).contains(&id.len())).map(Text::from);
        self.id.get_or_init(|| noted.and_then(read).unwrap_or_else(new)).clone()
    }

    /// Returns the id of a message: its own, or the one that the bus assigned.
    pub fn id_of<'m>(&'m self, message: &'m Message) -> Option<&'m Text> {
        message.properties.message_id.as_ref().or(self.id.get())
    }

    /// Returns the proof of the HTTP caller, which all parts and attempts share.
    pub(crate) fn caller(&self) -> &Proof {
        &self.caller
    }

    /// Returns the format of the ids of requests, if one was chosen.
    pub(crate) fn id_format(&self) -> Option<IdFormat> {
        self.id_format.get().copied()
    }

    /// Chooses the format of the ids of requests, unless the message has one.
    pub(crate) fn choose_id_format(&self, format: IdFormat) {
        self.id_format.get_or_init(|| format);
    }

    /// Records that an operator has replayed the dead letter of this time, in milliseconds since 1970.
    pub(crate) fn note_replay(&self, time: u64) {
        self.replay.get_or_init(|| time);
    }

    /// Returns the time of the dead letter, if an operator has replayed the message.
    pub(crate) fn replay(&self) -> Option<u64> {
        self.replay.get().copied()
    }

    /// Counts the effects of a message that has had none so far.
    pub(crate) fn count_effects(&self) {
        self.effects.get_or_init(Effects::counted);
    }

    pub(crate) fn effects(&self) -> Effects {
        self.effects.get().cloned().unwrap_or_default()
    }

    /// Records the assigned id, and the format of the ids of requests, in a message that goes to a queue of the bus.
    pub(crate) fn note_id(&self, message: &mut Message) {
        if self.id_format() == Some(IdFormat::WithEnvelope) {
            message.headers.insert(Text::borrowed(names::ID_FORMAT), Field::text("envelope"));
        }
        if message.properties.message_id.is_none()
            && let Some(id) = self.id.get()
        {
            message.headers.insert(Text::borrowed(names::MESSAGE_ID), Field::text(id.as_str()));
        }
    }

    /// Attaches the kept replies to a message that goes to a wait queue.
    pub(crate) fn load(&self, message: &mut Message) {
        if let Some(time) = self.replay() {
            // The replay also counts if this attempt has discarded its replies.
            self.begin();
            let body = Bytes::copy_from_slice(&time.to_be_bytes());
            self.keep(Text::borrowed(REPLAY), Message { body, ..Message::default() }, usize::MAX);
        }
        if let Some(calls) = self.calls.get() {
            calls.answers.load(message);
        }
    }

    /// Returns the id of a request from a place in the route. It is the same in every attempt, and after a replay.
    pub(crate) fn request_id(&self, original: &Message, route: &str, place: &str) -> Text {
        derived_id(self.asker(original, route), &format!("{route}\n{place}"))
    }

    /// Identifies a message to the circuit breakers of its participants.
    pub(crate) fn identity(&self, original: &Message, route: &str) -> Identity {
        Identity(self.asker(original, route).first_chunk().copied().map(u64::from_be_bytes).unwrap_or_default())
    }

    fn asker(&self, original: &Message, route: &str) -> &[u8; 32] {
        self.calls.get_or_init(Box::default).asker.get_or_init(|| {
            let former_id = Stamp::unverified(original, route).and_then(|stamp| stamp.former_id);
            let id = former_id.as_deref().or_else(|| self.id_of(original).map(Text::as_str)).unwrap_or_default();
            Sha256::digest(format!("{} {id} {}", id.len(), claim_check::name_of(original))).into()
        })
    }

    /// Whether the message has made no request yet.
    pub(crate) fn is_new(&self) -> bool {
        self.calls.get().is_none()
    }

    /// Returns the reply that an earlier attempt has received.
    pub(crate) fn answer(&self, request: &str) -> Option<Message> {
        self.calls.get()?.answers.get(request)
    }

    /// Keeps a reply for later attempts, if all replies together do not exceed `most` bytes.
    pub(crate) fn keep(&self, request: Text, answer: Message, most: usize) {
        self.calls.get_or_init(Box::default).answers.keep(request, answer, most);
    }

    /// Makes the next attempt repeat all requests, because the data behind them has changed or is expected to.
    pub(crate) fn begin_anew(&self) {
        if let Some(calls) = self.calls.get() {
            calls.answers.void();
        }
    }
}

/// Returns a UUID that depends only on its arguments.
pub(crate) fn derived_id(base: &[u8], variant: &str) -> Text {
    let digest: [u8; 32] = Sha256::new_with_prefix(base).chain_update(variant).finalize().into();
    let id = digest.first_chunk().copied().unwrap_or_default();
    Text::from(Builder::from_custom_bytes(id).into_uuid().hyphenated().to_string())
}
