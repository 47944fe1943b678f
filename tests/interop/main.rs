//! Tests real client libraries with the real program and a real RabbitMQ, each used as its own documentation shows.
//!
//! `make interop` installs the clients and runs them all. The programs and the routes between them are in
//! `examples/clients/`, and the result is the table in `docs/connect/frameworks.md`.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "a test fails by panicking"
)]

mod broker;
mod cells;
mod clients;
mod fanout;
mod page;
mod participant;
mod program;
mod project;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use futures_util::future::join_all;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use broker::Node;
use cells::Cells;
use clients::Client;
use fanout::Fanout;
use participant::Participant;

/// Number of participants that run at the same time. More of them would cause timeouts.
const AT_ONCE: usize = 4;

fn main() -> ExitCode {
    let chosen: Vec<String> = std::env::args().skip(1).filter(|argument| !argument.starts_with('-')).collect();
    let Some(folder) = std::env::var_os("TRUNKLINE_INTEROP_CLIENTS").map(PathBuf::from) else {
        eprintln!("the clients are not installed: run `make interop`");
        return ExitCode::FAILURE;
    };
    let clients = clients::read(&folder, &chosen);
    let threads = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().expect("threads");
    let failures = threads.block_on(run(&folder, clients, chosen.is_empty()));
    failures.iter().for_each(|failure| eprintln!("\n{failure}"));
    if failures.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Runs all clients concurrently, and returns a report for each failed one.
async fn run(folder: &Path, clients: Vec<Client>, whole: bool) -> Vec<String> {
    let node = Arc::new(Node::start(clients.iter().map(|client| client.id.as_str()).chain([fanout::HOST])));
    let mut fanout = clients.iter().any(|client| client.id == fanout::CLIENT).then(|| Fanout::start(folder, &node));
    let turns = Arc::new(Semaphore::new(AT_ONCE));
    let working = clients.into_iter().map(|client| {
        let (folder, node, turns) = (folder.to_owned(), Arc::clone(&node), Arc::clone(&turns));
        tokio::spawn(async move {
            let _turn = turns.acquire().await;
            Participant::work(client, &folder, &node).await
        })
    });
    let participants = joined(working).await;
    let mut failures = Vec::new();
    if let Some(fanout) = &mut fanout {
        failures.extend(fanout.broadcast("before the restart").await.err());
    }
    node.restart().await;
    if let Some(mut fanout) = fanout {
        failures.extend(fanout.broadcast("after the restart").await.err());
    }
    let leaving = participants.into_iter().map(|mut participant| {
        let turns = Arc::clone(&turns);
        tokio::spawn(async move {
            participant.reconnect(&turns).await;
            participant.leave().await;
            participant
        })
    });
    let participants = joined(leaving).await;

    let table = page::table(&participants);
    println!("{table}");
    let count = |of: fn(&Cells) -> usize| participants.iter().map(|participant| of(&participant.cells)).sum::<usize>();
    println!("{} passed, {} failed", count(Cells::passed), count(Cells::failed));
    failures.extend(participants.iter().filter_map(Participant::report));
    if failures.is_empty() && whole {
        failures.extend(page::keep(&table).err());
    }
    failures
}

async fn joined(tasks: impl Iterator<Item = JoinHandle<Participant>>) -> Vec<Participant> {
    join_all(tasks).await.into_iter().map(|task| task.expect("no panic")).collect()
}
