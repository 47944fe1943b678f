//! Tests of routes without a broker: the real plans run on fakes, with a simulated clock.
//!
//! A test file is next to its route, for example `routes/chat/order.test.yaml` next to `routes/chat/order.yaml`. It is
//! read ([`model`]), resolved against the route's plan ([`case`]), run ([`mod@simulator`]) and judged ([`judge`]). A case
//! with [`turns`] runs through the [`network`] of all routes.

pub mod model;
pub mod json;
pub mod message;
pub mod endpoints;
pub mod http;
pub(crate) mod wiring;
pub mod case;
pub mod recorder;
pub mod participants;
pub mod simulator;
pub mod diff;
mod csv;
mod text_headers;
pub mod judge;
mod network;
mod turns;
pub mod coverage;
pub mod suite;
pub mod emit;
pub mod update;
pub mod trace;
pub mod report;
