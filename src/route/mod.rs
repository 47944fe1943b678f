//! Routes: the file is compiled into a plan, and the plan processes messages.
//!
//! [`model`] represents the file, [`mod@compile`] checks it and resolves its names, and [`Plan`] processes messages. A
//! plan accesses the outside world only through its [`ports`].
//!
//! The modules are in dependency order: each one may use only those above it. The exceptions are `kind`, `pattern`,
//! `model` and `compile`, because kinds and patterns compile their own settings, which can contain steps.

pub(crate) mod notation;
pub mod ports;
pub(crate) mod body;
pub(crate) mod identity;
pub(crate) mod state;
pub mod recovery;
pub mod engine;
pub mod plan;
pub mod kind;
pub mod pattern;
pub mod model;
pub mod compile;
pub mod view;

#[cfg(test)]
mod tests;

pub(crate) use body::{names_format, read, weight};
pub use compile::{Library, SubRoutes, check_set, compile};
pub use engine::outcome::{Ended, Outcome};
pub use engine::reply_address::ReplyAddresses;
pub use plan::order::Order;
pub use plan::{Plan, Processed};
pub use recovery::dead_letter::{Origin, dead_letter, without_headers};
pub use recovery::error_reply::error_reply;
pub use view::explain::explain;
