//! The names, metrics and log lines for operators.

pub mod events;
pub mod http;
mod log_buffer;
pub(crate) mod log_writer;
pub mod logs;
pub mod metrics;
pub mod names;
pub mod one_line;
pub mod rate_limit;
pub(crate) mod source;
pub(crate) mod store;
pub(crate) mod stream;
