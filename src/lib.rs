//! Trunkline: an enterprise service bus daemon over RabbitMQ.
//!
//! The modules are in dependency order: each may use those above it, and none below.

pub use trunkline_document::{contract, diagnostic, format, message, transform};

pub mod endpoint;
pub(crate) mod redaction;
pub mod route;
pub mod telemetry;
pub mod adapter;
pub mod connector;
pub mod runtime;
pub mod gateway;
pub mod ops;
pub mod config;
pub mod testing;
pub mod cli;
