//! Runs of a route with a cursor: a state that is saved after the sends.
//!
//! Each attempt of such a run can fetch other items, because the cursor or the data behind it has moved. So the position
//! of a part does not identify it. If it did, a new item would count as sent, and the cursor would pass it.

use crate::format::json;
use crate::message::{Message, Text};
use crate::route::identity::digest_of;
use crate::route::recovery::progress::derived_id;

use super::Run;
use super::parts::Parts;
use super::variables::STATE;

impl Run<'_> {
    /// Processes all parts in each attempt, and identifies them by what it has fetched.
    pub(crate) fn follow_cursor(&mut self) {
        self.fetched = Some(Text::new());
        self.parts = self.profile.divides.then(|| Parts::resume(None));
    }

    /// Makes all further ids depend on a reply. An item can reach its target in a path or a header, and not in the body.
    pub(crate) fn note_fetched(&mut self, reply: &[u8]) {
        if let Some(fetched) = &mut self.fetched {
            *fetched = digest_of([fetched.as_bytes(), reply]).into();
        }
    }

    /// Returns the digest of the replies, the current body and the cursor, if the route has one.
    pub(super) fn content_digest(&self) -> Option<String> {
        let fetched = self.fetched.as_ref()?;
        let mut cursor = self.variables[STATE].as_ref().map(json::compact).unwrap_or_default();
        cursor.extend(self.further_states.as_deref());
        Some(digest_of([fetched.as_bytes(), &self.readable().body[..], cursor.as_bytes()]))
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
