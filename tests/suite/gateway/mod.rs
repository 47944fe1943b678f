//! The HTTP gateway as callers and participants see it: the real program with RabbitMQ.

mod bus;
mod callers;
mod defaults;
mod handshakes;
mod hostile;
mod isolation;
mod lists;
mod participant;
mod repeated;
mod replies;
mod requests;
mod retries;
mod sending;
mod unavailable;
mod unknown;
mod values;
mod webhooks;
