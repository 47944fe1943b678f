//! The campaign of requests: HTTP clients repeat their requests while the bus is killed and Redis fails over. No request
//! may take effect twice at the target, and none with a 2xx response may be missing there.

mod balance;
mod clients;
mod dead_letters;
mod faults;
mod project;
mod store;
mod target;

use std::path::Path;
use std::time::{Duration, Instant};

use clap::Parser;
use tokio::sync::Semaphore;

use super::bus::Bus;
use super::node::Node;
use super::page;
use super::world::pause;

use balance::Balance;
use clients::Clients;
use faults::{FAULTS, Window};
use store::Store;
use target::Target;

/// The longest wait for a condition.
const LONGEST_WAIT: Duration = Duration::from_secs(90);
/// The longest time until the broker updates the counts of a queue.
const AGE_OF_COUNTS: Duration = Duration::from_secs(6);
/// The heartbeat of the broker in seconds. No fault freezes a process.
const HEARTBEAT: u32 = 30;

/// Repeats HTTP requests while faults strike, and checks that each takes effect at most once.
#[derive(Debug, Parser)]
pub struct Plan {
    /// Seed for the faults, and for the behavior of the clients and the target; random by default.
    #[arg(long, default_value_t = fastrand::u64(1..1_000_000), hide_default_value = true)]
    seed: u64,
    /// Number of requests, without their repetitions.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(1..))]
    requests: u32,
    /// Number of requests between two faults.
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..))]
    every: u32,
    /// Write the table to docs/benchmarks.md if the run passes.
    #[arg(long)]
    write_docs: bool,
}

impl Plan {
    /// The short test, which has each fault once.
    pub const SHORT: Self = Self { seed: 3, requests: 600, every: 150, write_docs: false };

    /// Returns the command that reproduces the run.
    fn command(&self) -> String {
        let Self { seed, requests, every, .. } = self;
        format!("make chaos-requests ARGS=\"--seed {seed} --requests {requests} --every {every}\"")
    }
}

/// Runs the plan, prints the result, and returns whether the laws hold.
pub async fn takes_effect_once(plan: &Plan, folder: &Path) -> bool {
    eprintln!("campaign: {}", plan.command());
    let Balance { table, violations } = run(plan, folder).await;
    println!("{table}");
    if !violations.is_empty() {
        violations.iter().take(50).for_each(|violation| eprintln!("{violation}"));
        let (count, folder) = (violations.len(), folder.display());
        eprintln!("FAILED: {count} errors. The logs are in {folder}\nReproduce it with: {}", plan.command());
    } else if plan.write_docs {
        page::replace("requests", &format!("`{}`\n\n{table}", plan.command())).expect("the page is written");
    }
    violations.is_empty()
}

async fn run(plan: &Plan, folder: &Path) -> Balance {
    let node = Node::start(&format!("chaos{}", std::process::id()), 1, HEARTBEAT).remove(0);
    let mut store = Store::start(folder).await;
    let mut random = fastrand::Rng::with_seed(plan.seed);
    let target = Target::start(plan.requests, &mut random).await;
    let mut buses = [("sentinel", store.sentinel_url()), ("address", store.address_url())].map(|(name, redis)| {
        let folder = folder.join(format!("bus-{name}"));
        project::write(&folder, &redis, &target.url).expect("the project is written");
        Bus::new(&folder, &node.url(), None)
    });
    buses.iter_mut().for_each(Bus::start);
    let clients = Clients::new(buses.iter().map(Bus::log).collect());
    assert!(clients.reach_every_instance().await, "the bus does not start; the logs are in {}", folder.display());

    let permits = Semaphore::new(0);
    let (histories, windows) = tokio::join!(
        clients.send_all(plan.requests, &permits, random.fork()),
        inflict(plan, &permits, &mut buses, &mut store, &clients, random.fork())
    );

    let is_drained = drain(&node).await;
    let dead_letters = dead_letters::take(&node).await.expect("the broker works");
    let mut balance = Balance::of(&histories, &target.ledger(), &dead_letters, &windows);
    if !is_drained {
        balance.violations.push("messages stay in the queues of the bus".to_owned());
    }
    if buses.iter().any(|bus| bus.log().panics() > 0) {
        balance.violations.push("the bus has panicked".to_owned());
    }
    balance
}

/// Releases the requests in rounds. A fault strikes when half of the requests of a round have begun.
async fn inflict(
    plan: &Plan,
    permits: &Semaphore,
    buses: &mut [Bus],
    store: &mut Store,
    clients: &Clients,
    mut random: fastrand::Rng,
) -> Vec<Window> {
    let mut faults = FAULTS;
    let mut windows = Vec::new();
    for (round, first) in (0..plan.requests).step_by(plan.every as usize).enumerate() {
        if round % faults.len() == 0 {
            random.shuffle(&mut faults);
        }
        let size = plan.every.min(plan.requests - first) as usize;
        permits.add_permits(size);
        while permits.available_permits() > size / 2 {
            pause(1).await;
        }
        let fault = faults[round % faults.len()];
        eprintln!("{} after {first} requests", fault.name());
        windows.push(fault.strike(buses, store, clients, &mut random).await);
    }
    windows
}

/// Waits until only dead letters are left. The broker's counts include unacknowledged messages.
async fn drain(node: &Node) -> bool {
    let mut last_busy = Instant::now();
    eventually(async || {
        let queues = node.ask(&["list_queues", "--no-table-headers", "name", "messages"]).await;
        if !queues.lines().all(|queue| queue.contains(".dlq\t") || queue.ends_with("\t0")) {
            last_busy = Instant::now();
        }
        last_busy.elapsed() > AGE_OF_COUNTS
    })
    .await
}

/// Waits for a condition, and returns whether it holds within [`LONGEST_WAIT`].
async fn eventually(mut holds: impl AsyncFnMut() -> bool) -> bool {
    let began = Instant::now();
    while began.elapsed() < LONGEST_WAIT {
        if holds().await {
            return true;
        }
        pause(50).await;
    }
    false
}
