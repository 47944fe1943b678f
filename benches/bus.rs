//! Measures the whole bus between two queues of a real RabbitMQ, next to a bare relay and RabbitMQ's shovel.
//!
//! Every relay moves the same messages between quorum queues. The relays take turns, so that other load on the machine
//! affects all of them equally. Compare the ratios, not the absolute numbers. `scripts/bench` starts the node and runs
//! this benchmark.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a benchmark that cannot run has nothing to measure"
)]

use std::time::{Duration, Instant};

#[path = "support/bare.rs"]
mod bare;
#[path = "support/broker.rs"]
mod broker;
#[path = "support/chain.rs"]
mod chain;
#[path = "support/chat.rs"]
mod chat;
#[path = "support/process.rs"]
mod process;
#[path = "support/relays.rs"]
mod relays;
#[path = "support/streams.rs"]
mod streams;
mod support;
#[path = "support/visitors.rs"]
mod visitors;

use broker::Client;
use process::Usage;
use relays::{RELAYS, Relay};
use support::{Goal, median, print_goals};

/// Messages per round.
const MESSAGES: u32 = 20_000;
/// Enough rounds for a stable median, even if other programs use the machine for some seconds.
const ROUNDS: usize = 7;
/// Duration of the latency measurement at half load.
const LOADED: Duration = Duration::from_secs(5);
/// Warm-up before the latency measurement, in which the relay connects.
const WARMING: Duration = Duration::from_secs(2);

/// Measurements of one round.
struct Round {
    rate: f64,
    relay_cpu: f64,
    broker_cpu: f64,
    peak_mib: f64,
}

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let threads = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("threads");
    // The bare relay and the bare chain run in their own processes, so that their CPU time can be measured.
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [_, "relay", url, from, to, ..] => threads.block_on(bare::relay(url, from, to)),
        [_, "chain", url, queue, participant, ..] => threads.block_on(chain::serve(url, queue, participant)),
        // Only the row of `POST /api/chat`.
        [_, "chat", ..] => threads.block_on(async { chat::measure(&Client::connect().await).await }),
        [_, "streams", ..] => threads.block_on(async { streams::measure(&Client::connect().await).await }),
        _ => threads.block_on(run()),
    }
}

async fn run() {
    let client = Client::connect().await;
    let body = support::order();
    let mut rounds: Vec<Vec<Round>> = RELAYS.iter().map(|_| Vec::new()).collect();
    for relay in RELAYS {
        relay.prepare(&client).await;
    }
    for round in 1..=ROUNDS {
        for (at, relay) in RELAYS.iter().enumerate() {
            let measured = throughput(&client, *relay, &body).await;
            eprintln!(
                "round {round}: {}: {:.0} messages/s, relay {:.2} and broker {:.2} CPU s/100k",
                relay.title(),
                measured.rate,
                measured.relay_cpu,
                measured.broker_cpu
            );
            rounds[at].push(measured);
        }
    }
    let of = |at: usize, figure: fn(&Round) -> f64| median(rounds[at].iter().map(figure).collect());
    // All relays get the same load: half the throughput of the slowest one.
    let load = (0..RELAYS.len()).map(|at| of(at, |round| round.rate)).fold(f64::INFINITY, f64::min) / 2.0;
    println!("\n| relay | messages/s | relay CPU s/100k | broker CPU s/100k | peak MiB | p50 ms | p99 ms |");
    println!("| --- | ---: | ---: | ---: | ---: | ---: | ---: |");
    for (at, relay) in RELAYS.iter().enumerate() {
        let (p50, p99) = latency(&client, *relay, &body, load).await;
        println!(
            "| {} | {:.0} | {:.2} | {:.2} | {:.1} | {p50:.1} | {p99:.1} |",
            relay.title(),
            of(at, |round| round.rate),
            of(at, |round| round.relay_cpu),
            of(at, |round| round.broker_cpu),
            of(at, |round| round.peak_mib),
        );
    }
    println!("\np50 and p99 at {load:.0} messages/s, half the throughput of the slowest relay.");
    let (ready, resting) = start_and_rest(&client).await;
    // Compares the rounds pairwise, because a disturbance usually affects neighboring rounds too.
    let against_bare = |at: usize| {
        median(rounds[at].iter().zip(&rounds[0]).map(|(one, bare): (&Round, &Round)| one.rate / bare.rate).collect())
    };
    print_goals(&[
        ("throughput with an untouched body, relative to the bare relay", against_bare(1), Goal::AtLeast(0.95)),
        ("throughput with validation and conversion, relative to the bare relay", against_bare(2), Goal::AtLeast(0.5)),
        ("resident memory of the idle example, MiB", resting, Goal::Below(32.0)),
        ("startup time of the example, milliseconds", ready.as_secs_f64() * 1e3, Goal::Below(200.0)),
    ]);
    chat::measure(&client).await;
}

async fn throughput(client: &Client, relay: Relay, body: &[u8]) -> Round {
    let (from, to) = relay.queues();
    client.purge(&to).await;
    client.fill(&from, body, MESSAGES).await;
    let running = relay.start(client);
    let (tenth, all) = (MESSAGES / 10, MESSAGES);
    client.until(&to, tenth).await;
    let (started, first) = (Instant::now(), client.count(&to).await);
    let before = (running.usage(), client.usage());
    client.until(&to, all).await;
    let moved = f64::from(all - first);
    let seconds = started.elapsed().as_secs_f64();
    let after = (running.usage(), client.usage());
    let per_100k = |before: &Usage, after: &Usage| (after.cpu - before.cpu) / moved * 1e5;
    let round = Round {
        rate: moved / seconds,
        relay_cpu: per_100k(&before.0, &after.0),
        broker_cpu: per_100k(&before.1, &after.1),
        peak_mib: after.0.peak_mib,
    };
    running.stop().await;
    round
}

async fn latency(client: &Client, relay: Relay, body: &[u8], rate: f64) -> (f64, f64) {
    let (from, to) = relay.queues();
    client.purge(&from).await;
    client.purge(&to).await;
    let running = relay.start(client);
    let mut millis = client.load(&from, &to, body, rate, WARMING + LOADED).await;
    running.stop().await;
    millis.drain(..(rate * WARMING.as_secs_f64()) as usize);
    millis.sort_by(f64::total_cmp);
    let at = |share: f64| millis[((millis.len() - 1) as f64 * share) as usize];
    (at(0.5), at(0.99))
}

/// Returns how long the shipped example takes until every route consumes, and its resident memory then.
async fn start_and_rest(client: &Client) -> (Duration, f64) {
    let mut times = Vec::new();
    let mut memory = Vec::new();
    for _ in 0..5 {
        let started = Instant::now();
        let running = relays::example(client);
        running.wait_for("\"message\":\"ready\"");
        times.push(started.elapsed().as_secs_f64());
        tokio::time::sleep(Duration::from_secs(1)).await;
        memory.push(running.usage().resident_mib);
        running.stop().await;
    }
    // The first start is left out: it also declares the queues.
    (Duration::from_secs_f64(median(times.split_off(1))), median(memory))
}
