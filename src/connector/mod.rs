//! Connectors: the I/O of each [kind of endpoint](crate::route::kind) outside the broker, except HTTP.
//!
//! A connector creates drivers and pumps, and the runtime runs them.

pub mod file;
pub(crate) mod schedule;
pub(crate) mod stream;

mod links;

pub(crate) use links::{Connector, links};
