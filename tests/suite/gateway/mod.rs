//! The HTTP gateway as callers and participants see it: the real program with RabbitMQ.

mod bodies;
pub(crate) mod bus;
mod callers;
mod defaults;
mod handshakes;
mod hostile;
mod identity;
mod isolation;
mod lists;
pub(crate) mod participant;
mod protocol;
mod providers;
mod repeated;
mod replies;
mod requests;
mod retries;
mod sending;
mod soap;
mod targets;
mod unavailable;
mod unknown;
mod values;
mod webhooks;
