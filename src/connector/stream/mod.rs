//! Streams: for each conversation, a list of events in the store.
//!
//! A [writer](StreamDriver) appends events in one transaction with the head of their conversation, and then wakes the
//! readers on all instances. A [`Reader`] keeps only its cursor, and loads each event when its client can take it.

mod budget;
mod reader;
mod records;
mod writer;

#[cfg(test)]
mod tests;

use std::time::Duration;

use crate::message::Text;

pub(crate) use reader::{Item, Reader};
pub(crate) use records::Conversation;
pub(crate) use writer::StreamDriver;

/// The settings of a stream that its writers need.
#[derive(Clone, Debug)]
pub(crate) struct Retention {
    /// The name of the stream.
    pub(crate) stream: Text,
    /// The time for which an event is kept.
    pub(crate) keep: Duration,
    /// The most bytes that all conversations take in the store.
    pub(crate) bytes: u64,
    /// The most bytes that one conversation takes in the store.
    pub(crate) conversation_bytes: u64,
    /// The size of the largest event.
    pub(crate) event_bytes: usize,
}
