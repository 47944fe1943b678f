//! Measures the engine without a broker: the cost of each stage for one order, from JSON bytes to validated XML bytes.

#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a benchmark that cannot start has nothing to measure"
)]

use std::time::{Duration, Instant};

use bytes::Bytes;
use mimalloc::MiMalloc;
use trunkline::contract::convert::to_xml;
use trunkline::contract::is_surely_valid;
use trunkline::format::{json, xml};
use trunkline::message::{Limits, Value};

mod support;

use support::{Goal, order, print_goals, project};

/// The XSD validation stage. For most documents, the compiled plan validates instead of the XSD engine.
const XSD: &str = "validate XML";
/// Measuring time per stage.
const EACH: Duration = Duration::from_secs(1);
/// Runs in a row. A batch is short, so that some batches are never interrupted.
const BATCH: u32 = 20;

/// The allocator of the program.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// Returns the seconds of one run in the fastest batch, because other load can only slow a batch down.
fn measure(run: &mut dyn FnMut()) -> f64 {
    let end = Instant::now() + EACH;
    let mut fastest = Duration::MAX;
    while Instant::now() < end {
        let started = Instant::now();
        for _ in 0..BATCH {
            run();
        }
        fastest = fastest.min(started.elapsed());
    }
    fastest.as_secs_f64() / f64::from(BATCH)
}

fn main() {
    let project = project();
    let limits = Limits::default();
    let accepts = project.contracts.resolve("shop/order-event").expect("a contract");
    let transform = &project.transforms["shop/order-to-erp"];
    let sends = transform.to();
    let plan = sends.xml_plan().expect("an XSD contract with one root");
    let (schema, root) = sends.xml_schema().expect("an XSD contract");
    let nothing = [const { Value::Null }; 4];

    let body = Bytes::from(order());
    let event = json::read(&body, &limits).expect("JSON");
    let mapped = transform.run(&event, &nothing, &limits).expect("mapped");
    let tree = to_xml(&plan, &mapped, &limits).expect("converted");
    let sent = xml::write(&tree, &limits).expect("written");

    // `cargo bench --bench engine -- STAGE` runs a single stage, for example under a profiler.
    let only = std::env::args().nth(1).filter(|argument| !argument.starts_with('-'));
    let seconds = |name: &'static str, run: &mut dyn FnMut()| {
        let wanted = only.as_deref().is_none_or(|only| only == name);
        (name, if wanted { measure(run) } else { 0.0 })
    };
    let mut stages = vec![
        seconds("read JSON", &mut || drop(json::read(&body, &limits).expect("JSON"))),
        seconds("validate JSON", &mut || accepts.validate(&event, &limits).expect("valid")),
        seconds("map", &mut || drop(transform.run(&event, &nothing, &limits).expect("mapped"))),
        seconds("convert to XML", &mut || drop(to_xml(&plan, &mapped, &limits).expect("converted"))),
        seconds(XSD, &mut || assert!(is_surely_valid(&plan, &tree))),
        seconds("write XML", &mut || drop(xml::write(&tree, &limits).expect("written"))),
    ];
    let back = Bytes::from(sent);
    let (_, chain) = seconds("chain", &mut || {
        let event = accepts.read(&body, &limits).expect("valid JSON");
        let order = transform.run(&event, &nothing, &limits).expect("mapped");
        drop(sends.write(&order, &limits).expect("valid XML"));
    });
    let (_, reverse) = seconds("back", &mut || drop(sends.read(&back, &limits).expect("valid XML")));
    let (_, engine) = seconds("XSD engine", &mut || schema.check(&tree, root, None).expect("valid"));
    stages.retain(|(_, seconds)| *seconds > 0.0);
    let all: f64 = stages.iter().map(|(_, seconds)| seconds).sum();
    stages.push(("remainder: the total minus the single stages", chain - all));

    println!("One order, {} bytes of JSON to {} bytes of XML, on one core:\n", body.len(), back.len());
    println!("| stage | microseconds | share |\n| --- | ---: | ---: |");
    for (stage, seconds) in &stages {
        println!("| {stage} | {:.1} | {:.0} % |", seconds * 1e6, seconds / chain * 100.0);
    }
    println!("| all stages in a row | {:.1} | 100 % |", chain * 1e6);
    println!("\nThe reverse direction (read XML, validate, convert to JSON) takes {:.1} microseconds.", reverse * 1e6);
    println!("If a document needs the full XSD engine, its validation takes {:.1} microseconds.", engine * 1e6);
    let xsd: f64 = stages.iter().filter(|(stage, _)| *stage == XSD).map(|(_, seconds)| seconds).sum();
    print_goals(&[
        ("all stages, messages per second", 1.0 / chain, Goal::AtLeast(8_000.0)),
        ("single stages except XSD validation, microseconds", (all - xsd) * 1e6, Goal::Below(40.0)),
    ]);
}
