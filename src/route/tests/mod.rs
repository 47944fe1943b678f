//! Whole routes on fake ports.

mod aggregate;
mod bodies;
mod cache;
mod claim_check;
mod contracts;
mod control;
mod cursor;
mod deadlines;
mod diagnostics;
mod enrich;
mod errors;
mod external;
mod idempotent;
mod interleaved;
mod openapi;
mod replies;
mod reply_headers;
mod requests;
mod resequence;
mod schema;
mod split;
mod state;
mod steps;
mod sub_routes;
mod unavailable;
mod untouched;
mod waits;
mod ways;

use std::collections::BTreeSet;

use bytes::Bytes;
use futures_util::FutureExt;

use crate::contract::{Files, Registry};
use crate::diagnostic::{Diagnostic, SourceFile};
use crate::endpoint::{BrokerAddress, Delivery, Tag};
use crate::message::{Headers, Limits, Message, Properties};
use crate::transform::Transforms;

use super::compile::HttpNames;
use super::ports::fake::Fake;
use super::recovery::progress::Progress;
use super::{Library, Plan, Processed, SubRoutes, compile};

/// Compiles a route file. Returns the plan and the diagnostics.
fn compiled(text: &str) -> (Option<Plan>, Vec<Diagnostic>) {
    compiled_with(text, &SubRoutes::default())
}

/// Does the same with files of steps.
fn compiled_with(text: &str, sub_routes: &SubRoutes) -> (Option<Plan>, Vec<Diagnostic>) {
    let contracts = Registry::new(Files::new());
    let (transforms, broken) = (Transforms::new(), BTreeSet::new());
    let library = Library {
        contracts: &contracts,
        transforms: &transforms,
        broken_transforms: &broken,
        sub_routes,
        limits: Limits::default(),
        store: true,
        reply_to: &[],
        queues: Default::default(),
        http: HttpNames::default(),
    };
    compile("test", &SourceFile::new("routes/test.yaml", text), &library)
}

/// Returns the plan of a valid route file.
fn plan(text: &str) -> Plan {
    let (plan, diagnostics) = compiled(text);
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    plan.expect("a route without errors")
}

/// Returns a route with these steps and without retries.
fn route(steps: &str) -> String {
    format!("from: {{ amqp: {{ queue: q }} }}\non_error: {{ retry: {{ immediate: 0 }} }}\n{steps}")
}

/// Returns a message as it arrives from a queue.
fn delivery(body: &'static [u8]) -> Delivery {
    Delivery {
        tag: Tag(1),
        redelivered: false,
        address: BrokerAddress { exchange: "shop".into(), routing_key: "order.create".into() },
        message: Message {
            headers: Headers::new(),
            properties: Properties::default().into(),
            body: Bytes::from_static(body),
        },
    }
}

/// Processes a message. Fakes never wait, so a run is complete after one poll.
fn process(plan: &Plan, delivery: &Delivery, ports: &Fake) -> Processed {
    process_with(plan, delivery, &Progress::default(), ports)
}

/// Does the same with the progress of earlier attempts.
fn process_with(plan: &Plan, delivery: &Delivery, progress: &Progress, ports: &Fake) -> Processed {
    plan.process(delivery, progress, ports).now_or_never().expect("fakes never wait")
}

/// Processes a message in a [`route`] with these steps.
fn run(steps: &str, delivery: &Delivery, ports: &Fake) -> Processed {
    process(&plan(&route(steps)), delivery, ports)
}

/// Returns the routing keys of all sent messages.
fn keys(ports: &Fake) -> Vec<String> {
    ports.sent().iter().map(|(address, _)| address.routing_key.to_string()).collect()
}
