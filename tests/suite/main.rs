//! The integration tests: one binary with a module per area.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

mod amqp;
mod authoring;
mod check;
mod claim_check;
mod cli;
mod clients;
mod cli_xml;
mod bindings;
mod breaker;
mod broker;
mod conformance;
mod conversion;
mod corpus;
mod csv;
mod daemon;
mod deadlines;
mod declaring;
mod docs;
mod doctor;
mod endpoints;
mod full_queues;
mod fuzz;
mod gather;
mod gateway;
mod generate;
mod handled;
mod http_tools;
mod idempotent;
mod init;
mod install;
mod language;
mod log_reader;
mod mapped_routes;
mod mapped_values;
mod mappings;
mod mutations;
mod order;
mod parts;
mod pressure;
mod program;
mod push;
mod raw;
mod redis;
mod reference;
mod reload;
mod replies;
mod resequence;
mod retries;
mod runtime;
mod schemathesis;
mod settings;
mod slow_disk;
mod store;
mod structure;
mod testing;
mod text_headers;
mod transient_exchanges;
mod unresponsive;
mod unavailable;
mod upgrade;
mod vendors;
mod verbatim;
mod waits;
mod well_formed;
