//! Runs of a route with a cursor: a state that is saved after the sends.
//!
//! Each attempt of such a run can fetch other items, because the cursor or the data behind it has moved. So the position
//! of a part does not identify it. If it did, a new item would count as sent, and the cursor would pass it.

use crate::format::json;
use crate::message::Message;
use crate::route::identity::digest_of;
use crate::route::recovery::progress::derived_id;

use super::Run;
use super::parts::Parts;
use super::variables::STATE;

impl Run<'_> {
    /// Processes all parts in each attempt, and identifies them by their content.
    pub(crate) fn follow_cursor(&mut self) {
        self.has_cursor = true;
        self.parts = self.profile.divides.then(|| Parts::resume(None));
    }

    /// Returns the digest of the current body and the cursor, if the route has one.
    pub(super) fn content_digest(&self) -> Option<String> {
        self.has_cursor.then(|| {
            let cursor = self.variables[STATE].as_ref().map(json::compact).unwrap_or_default();
            digest_of([&self.readable().body[..], cursor.as_bytes()])
        })
    }

    /// Makes the id of an outgoing message depend on its content, unless a step has chosen the id.
    pub(super) fn identify_by_content(&self, message: &mut Message) {
        if let Some(content) = self.content_digest()
            && let (Some(id), Some(original)) = (&message.properties.message_id, self.progress.id_of(self.original()))
            && id.starts_with(original.as_str())
        {
            message.properties.message_id = Some(derived_id(id.as_bytes(), &content));
        }
    }
}
