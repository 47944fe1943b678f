//! The command line of the campaign.

use std::collections::BTreeSet;

use clap::Parser;

use super::campaign::Plan;
use super::faults::Kind;
use super::requests;

/// A short test with a fixed seed.
struct Short {
    /// The name in lists and filters of `cargo test`.
    name: &'static str,
    every: u32,
    /// Faults that take little time.
    kinds: &'static [Kind],
    webhooks: bool,
}

const SHORT: [Short; 2] = [
    Short {
        name: "nothing_is_lost_in_a_short_campaign",
        every: 300,
        kinds: &[
            Kind::BusKill,
            Kind::BusStop,
            Kind::ConnectionsClosed,
            Kind::Unbound,
            Kind::ErpRubbish,
            Kind::DeadLettersFull,
            Kind::ErpLate,
            Kind::Overflow,
            Kind::Reload,
        ],
        webhooks: false,
    },
    Short {
        name: "no_accepted_webhook_is_lost_in_a_short_campaign",
        every: 1_000,
        kinds: &[Kind::Unconfirmed, Kind::BrokerStop],
        webhooks: true,
    },
];

/// The name of the short test with requests.
const SHORT_REQUESTS: &str = "repeated_requests_take_effect_once_in_a_short_campaign";

pub enum Run {
    Messages(Options),
    Requests(requests::Plan),
}

#[derive(Debug)]
pub struct Options {
    pub plan: Plan,
    pub write_docs: bool,
}

impl Options {
    /// Returns the command-line options that reproduce the run.
    pub fn words(&self) -> String {
        let Plan { seed, messages, every, kinds, webhooks } = &self.plan;
        let kinds: Vec<_> = kinds.iter().map(|kind| kind.name()).collect();
        let what = if self.plan.is_flood() { "--flood".to_owned() } else { format!("--faults {}", kinds.join(",")) };
        let how = if *webhooks { " --webhooks" } else { "" };
        format!("--seed {seed} --messages {messages} --every {every} {what}{how}")
    }
}

/// Sends messages through the bus while faults strike, and checks that none is lost.
#[derive(Debug, Parser)]
#[command(name = "chaos")]
struct Words {
    /// Seed for the faults, their order and their times; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// Number of messages to publish.
    #[arg(long, default_value_t = 100_000)]
    messages: u32,
    /// Number of messages between two faults.
    #[arg(long, default_value_t = 2_000)]
    every: u32,
    /// Kinds of faults, separated by commas; all by default.
    #[arg(long, value_delimiter = ',', value_parser = kind)]
    faults: Vec<Kind>,
    /// Run the flood instead of faults: for a minute, all participants are unavailable and nearly all messages need
    /// them.
    #[arg(long)]
    flood: bool,
    /// Use three RabbitMQ nodes and two instances of the bus, with the faults of a cluster.
    #[arg(long)]
    cluster: bool,
    /// Send the messages as signed webhooks, with faults of the bus and the broker.
    #[arg(long, conflicts_with_all = ["flood", "cluster"])]
    webhooks: bool,
    /// Write the tables and the plot to docs/benchmarks.md if no message is lost.
    #[arg(long)]
    write_docs: bool,
}

fn kind(name: &str) -> Result<Kind, String> {
    let all: Vec<Kind> = Kind::all().into_iter().chain(Kind::cluster()).collect();
    Kind::parse(name).filter(|kind| all.contains(kind)).ok_or_else(|| {
        let names: BTreeSet<_> = all.iter().map(|kind| kind.name()).collect();
        format!("unknown fault; use one of {}", names.into_iter().collect::<Vec<_>>().join(", "))
    })
}

/// Returns the runs for `campaign OPTION…` or `request-campaign OPTION…`, or the short tests for the filters and flags
/// of the standard test harness that `cargo test` passes.
pub fn parse(arguments: impl Iterator<Item = String>) -> Vec<Run> {
    let arguments: Vec<String> = arguments.collect();
    if arguments.first().is_some_and(|first| first == "request-campaign") {
        return vec![Run::Requests(requests::Plan::parse_from(arguments))];
    }
    if arguments.first().is_some_and(|first| first == "campaign") {
        let words = Words::parse_from(arguments);
        let kinds = match (words.flood, words.faults) {
            (true, _) => vec![Kind::Flood],
            (false, faults) if faults.is_empty() && words.cluster => Kind::cluster(),
            (false, faults) if faults.is_empty() && words.webhooks => Kind::webhooks(),
            (false, faults) if faults.is_empty() => Kind::all(),
            (false, faults) => faults,
        };
        let seed = words.seed.unwrap_or_else(|| fastrand::u64(1..1_000_000));
        let (messages, every, webhooks) = (words.messages.max(1), words.every.max(1), words.webhooks);
        let plan = Plan { seed, messages, every, kinds, webhooks };
        return vec![Run::Messages(Options { plan, write_docs: words.write_docs })];
    }
    if arguments.iter().any(|argument| argument == "--list") {
        SHORT.iter().map(|test| test.name).chain([SHORT_REQUESTS]).for_each(|name| println!("{name}: test"));
        return Vec::new();
    }
    let skipped: Vec<_> = arguments.windows(2).filter(|pair| pair[0] == "--skip").map(|pair| &pair[1]).collect();
    let filters: Vec<_> = arguments.iter().filter(|word| !word.starts_with('-') && !skipped.contains(word)).collect();
    let matches = |name: &str, parts: &[&String]| parts.iter().any(|part| name.contains(part.as_str()));
    let is_wanted = |name: &str| (filters.is_empty() || matches(name, &filters)) && !matches(name, &skipped);
    let options = |&Short { every, kinds, webhooks, .. }: &Short| {
        let plan = Plan { seed: 3, messages: 3_000, every, kinds: kinds.to_vec(), webhooks };
        Run::Messages(Options { plan, write_docs: false })
    };
    let requests = is_wanted(SHORT_REQUESTS).then_some(Run::Requests(requests::Plan::SHORT));
    SHORT.iter().filter(|test| is_wanted(test.name)).map(options).chain(requests).collect()
}
