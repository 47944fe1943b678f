//! Measures `POST /api/chat` through the bus to a participant and back, next to a bare chain of axum and lapin.
//!
//! Both use the same queues: that of the route, and that of the participant. The bus also validates the request, converts
//! it to XML for the participant, and converts its answer to JSON.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use super::broker::Client;
use super::process::Running;
use super::relays::trunkline;
use super::support::{Goal, median, print_goals};
use super::visitors::Visitors;

const QUEUE: &str = "bench.chat";
const PARTICIPANT: &str = "bench.chat.erp";
/// Requests per round.
const REQUESTS: u32 = 3_000;
/// Enough rounds for a stable median. The throughput of a single one varies by a fifth.
const ROUNDS: usize = 21;
/// Rounds of the latency measurement.
const LOADED_ROUNDS: usize = 7;
/// Seconds of each latency measurement at half load.
const LOADED: f64 = 4.0;

#[derive(Clone, Copy, Debug)]
enum Chain {
    Bare,
    Bus,
}

/// The chains in the order in which they take turns. The first one is the baseline.
const CHAINS: [Chain; 2] = [Chain::Bare, Chain::Bus];

impl Chain {
    fn title(self) -> &'static str {
        match self {
            Self::Bare => "(e) bare axum and lapin",
            Self::Bus => "(f) Trunkline, validate + map + JSON→XML and back",
        }
    }

    /// Starts the chain with its clients.
    async fn start(self, client: &Client, project: &Path) -> (Running, Visitors) {
        // The other chain may have stopped between a reply and its ack.
        client.purge(QUEUE).await;
        let mut running = match self {
            Self::Bare => {
                let mut command = Command::new(std::env::current_exe().expect("this program"));
                command.args(["chain", &client.url, QUEUE, PARTICIPANT]);
                Running::spawn(command, true)
            }
            Self::Bus => trunkline(client, project),
        };
        let line = running.wait_for("\"listening");
        let address = line.split("\"address\":\"").nth(1).and_then(|rest| rest.split('"').next());
        let address = address.expect("an address").to_owned();
        // The bus logs each request.
        running.drain();
        (running, Visitors::arrive(address, example("order-status-request.json").into()).await)
    }
}

/// The measurements of one chain, by round.
#[derive(Default)]
struct Measured {
    rates: Vec<f64>,
    cpu: Vec<f64>,
    broker_cpu: Vec<f64>,
    p50: Vec<f64>,
    p99: Vec<f64>,
}

/// Measures both chains, and prints the results.
pub async fn measure(client: &Client) {
    let project = write_project(client);
    client.declare(PARTICIPANT).await;
    // The route declares its queue.
    let running = trunkline(client, &project);
    running.wait_for("\"message\":\"ready\"");
    running.stop().await;
    let erp = client.answer(PARTICIPANT, example("order-status-response.xml"));
    let measure = async {
        let mut measured = CHAINS.map(|_| Measured::default());
        for _ in 0..ROUNDS {
            for (chain, measured) in CHAINS.iter().zip(&mut measured) {
                let (running, mut visitors) = chain.start(client, &project).await;
                visitors.send(REQUESTS / 5, f64::INFINITY).await;
                let (started, chain_cpu, broker_cpu) = (Instant::now(), running.usage().cpu, client.usage().cpu);
                visitors.send(REQUESTS, f64::INFINITY).await;
                measured.rates.push(f64::from(REQUESTS) / started.elapsed().as_secs_f64());
                let per_request = |seconds: f64| seconds / f64::from(REQUESTS) * 1e3;
                measured.cpu.push(per_request(running.usage().cpu - chain_cpu));
                measured.broker_cpu.push(per_request(client.usage().cpu - broker_cpu));
                running.stop().await;
            }
        }
        let load = measured.iter().map(|one| median(one.rates.clone())).fold(f64::INFINITY, f64::min) / 2.0;
        for _ in 0..LOADED_ROUNDS {
            for (chain, measured) in CHAINS.iter().zip(&mut measured) {
                let (running, mut visitors) = chain.start(client, &project).await;
                visitors.send(load as u32, load).await;
                let mut millis = visitors.send((load * LOADED) as u32, load).await;
                running.stop().await;
                millis.sort_by(f64::total_cmp);
                let at = |share: f64| millis[((millis.len() - 1) as f64 * share) as usize];
                measured.p50.push(at(0.5));
                measured.p99.push(at(0.99));
            }
        }
        (measured, load)
    };
    let (measured, load) = tokio::select! {
        measured = measure => measured,
        () = erp => panic!("the participant has ended"),
    };
    report(&measured, load);
}

fn report(measured: &[Measured; 2], load: f64) {
    println!(
        "\n| `POST /api/chat` to a participant and back | requests/s | CPU ms/request | broker CPU ms/request | p50 ms | p99 ms |"
    );
    println!("| --- | ---: | ---: | ---: | ---: | ---: |");
    for (chain, Measured { rates, cpu, broker_cpu, p50, p99 }) in CHAINS.iter().zip(measured) {
        let [rate, cpu, broker, p50, p99] = [rates, cpu, broker_cpu, p50, p99].map(|values| median(values.clone()));
        println!("| {} | {rate:.0} | {cpu:.2} | {broker:.2} | {p50:.1} | {p99:.1} |", chain.title());
    }
    println!("\np50 and p99 at {load:.0} requests/s, half the throughput of the slower chain.");
    // Compares the rounds pairwise, because a disturbance usually affects neighboring rounds too.
    let [bare, bus] = measured;
    let ratio = |bus: &[f64], bare: &[f64]| median(bus.iter().zip(bare).map(|(bus, bare)| bus / bare).collect());
    print_goals(&[
        (
            "throughput of `POST /api/chat`, relative to the bare chain",
            ratio(&bus.rates, &bare.rates),
            Goal::AtLeast(0.6),
        ),
        ("p99 of `POST /api/chat`, relative to the bare chain", ratio(&bus.p99, &bare.p99), Goal::Below(1.5)),
    ]);
}

/// Returns one of the example messages.
fn example(name: &str) -> Vec<u8> {
    std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/messages").join(name)).expect("is readable")
}

/// Writes a project with the route for order status of the shipped example, and an HTTP entrance.
fn write_project(client: &Client) -> PathBuf {
    let folder = Path::new(&client.folder).join("bench-chat");
    std::fs::create_dir_all(folder.join("routes")).expect("a folder");
    let settings = "http: { listeners: { main: { listen: 127.0.0.1:0 } } }\n";
    std::fs::write(folder.join("trunkline.yaml"), settings).expect("written");
    let route = format!(
        "from: {{ amqp: {{ queue: {QUEUE} }}, http: {{ path: /api/chat, callers: anyone }} }}
accepts: chat/order-status-request
steps:
  - transform: chat/order-status-to-erp
  - id: erp
    call:
      amqp: {{ routing_key: {PARTICIPANT} }}
      timeout: 3s
      accepts: erp/order-status#OrderStatusResponse
  - transform: chat/order-status-from-erp
reply: {{ contract: chat/order-status-reply }}
"
    );
    std::fs::write(folder.join("routes/chat.yaml"), route).expect("written");
    super::relays::link_example(&folder);
    folder
}
