//! The run of one message: its document, its steps, and the messages that it sends.

pub mod deadline;
pub mod entry;
pub mod expression;
pub mod external;
pub mod http;
pub mod immediate_retry;
pub mod inbound;
pub mod observer;
pub mod outcome;
pub mod profile;
pub mod refresh;
pub mod reply;
pub mod reply_address;
pub mod request;
pub mod run;
pub mod sequence;
pub mod step;
pub mod target;
pub mod timer;
pub mod variables;
