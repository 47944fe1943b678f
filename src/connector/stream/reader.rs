//! Reads the events of a conversation in the order of their commits.

use std::sync::Arc;

use crate::endpoint::store::{Store, StoreError};

use super::records::{Conversation, Event, EventId, Head, load};

/// The position of one client in a conversation.
pub(crate) struct Reader {
    store: Arc<dyn Store>,
    conversation: Conversation,
    cursor: Cursor,
    /// The last event of the conversation, as far as the reader knows.
    head: Option<EventId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cursor {
    /// The client wants all events that the store has.
    Start,
    After(EventId),
    /// The client has sent a text that is no id.
    Invalid,
}

/// The next thing that a client must learn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Event(EventId, Event),
    /// Events after the cursor may be missing. The value is the new cursor, if the conversation still exists.
    Gap(Option<EventId>),
}

impl Reader {
    /// Creates a reader that continues after the event with the id `last`, or begins with the oldest event.
    pub(crate) fn new(store: Arc<dyn Store>, conversation: Conversation, last: Option<&[u8]>) -> Self {
        let cursor = last.map_or(Cursor::Start, |last| EventId::parse(last).map_or(Cursor::Invalid, Cursor::After));
        Self { store, conversation, cursor, head: None }
    }

    /// Returns the next item, or `None` if the client is up to date. After an error, a later call continues.
    pub(crate) async fn next(&mut self) -> Result<Option<Item>, StoreError> {
        let Some(head) = self.head().await? else {
            let had_cursor = std::mem::replace(&mut self.cursor, Cursor::Start) != Cursor::Start;
            return Ok(had_cursor.then_some(Item::Gap(None)));
        };
        let beginning = EventId { number: 0, ..head };
        let cursor = match self.cursor {
            Cursor::Start => self.skip_expired(beginning, head).await?,
            Cursor::After(id) if id.epoch == head.epoch && id.number <= head.number => id,
            Cursor::After(_) | Cursor::Invalid => {
                return Ok(Some(Item::Gap(Some(self.skip_expired(beginning, head).await?))));
            }
        };
        if cursor == head {
            return Ok(None);
        }
        let id = cursor.next();
        let Some(event) = self.event(id).await? else {
            return Ok(Some(Item::Gap(Some(self.skip_expired(id, head).await?))));
        };
        self.cursor = Cursor::After(id);
        Ok(Some(Item::Event(id, event)))
    }

    /// Returns the last event. Asks the store only if the reader has reached the last one that it knows.
    async fn head(&mut self) -> Result<Option<EventId>, StoreError> {
        if self.head.is_none_or(|head| self.cursor == Cursor::After(head)) {
            let record = load(&*self.store, &self.conversation.head()).await?;
            self.head = record.and_then(|record| Head::decode(&record.value)).map(|head| head.last);
        }
        Ok(self.head)
    }

    async fn event(&self, id: EventId) -> Result<Option<Event>, StoreError> {
        let record = load(&*self.store, &self.conversation.event(id)).await?;
        Ok(record.and_then(|record| Event::decode(&record.value)))
    }

    /// Moves the cursor to the last expired event between `expired` and `head`, and returns it. Events expire in their
    /// order, so a binary search finds it.
    async fn skip_expired(&mut self, mut expired: EventId, head: EventId) -> Result<EventId, StoreError> {
        let mut kept = head.next().number;
        while kept - expired.number > 1 {
            let middle = EventId { number: expired.number.midpoint(kept), ..head };
            match self.event(middle).await? {
                Some(_) => kept = middle.number,
                None => expired = middle,
            }
        }
        self.cursor = Cursor::After(expired);
        Ok(expired)
    }
}
