//! The bus as an operator runs it: the shipped example with its participants.
//!
//! With RabbitMQ, the real program runs in a separate process with its own virtual host. The embedded broker exists
//! only inside the process of its bus, so there the bus runs inside the test.

mod answers;
mod competing;
mod dead_letters;
mod duplicates;
mod faults;
mod forged;
mod gathered;
mod hostile;
mod limits;
mod migration;
mod operations;
mod process;
mod replay;
mod resequenced;
mod rubbish;
mod sending;
mod shop;
mod systemd;

pub(crate) use process::{Daemon, Start, VirtualHost, metric, project};
