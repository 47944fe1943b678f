//! Shared parts of the benchmarks: the order that they send, and the project that processes it.

#![allow(dead_code, reason = "each benchmark uses a part")]

use std::path::Path;

use trunkline::config::{Environment, Project};

/// The body of every message, in bytes.
pub const BODY: usize = 2048;

/// The shipped example, compiled.
pub fn project() -> Project {
    let project = Project::load(Path::new(env!("CARGO_MANIFEST_DIR")), &Environment::default());
    assert!(project.is_sound(), "{:?}", project.diagnostics);
    project
}

/// Returns an order event of the shop with six lines. A note pads it to exactly [`BODY`] bytes.
pub fn order() -> Vec<u8> {
    let mut lines = Vec::new();
    for at in 0..6_u64 {
        let id = 12_345_678_901_234_567_890_u64 + at;
        lines.push(format!(
            r#"{{"id":{id},"sku":"007-441{at}-B","title":"Oak shelf, {at}0 cm, <oiled> & waxed","quantity":{},"price":"19.9{at}","tax_rate":0.19,"store":"010{at}","serials":["A{at}1","A{at}2"]}}"#,
            at + 1
        ));
    }
    let event = |note: &str| {
        format!(
            r#"{{"id":"evt_01JD9Q5W3A","topic":"orders/create","created_at":"2026-11-18T09:30:02Z","test":false,"order":{{"number":"W-2026-004711","source":"web","currency":"EUR","placed_at":"2026-11-18T09:30:00Z","customer":{{"id":90071992547409931234,"first_name":"Ida","last_name":"Brandt","email":"ida@example.org","phone":null,"tags":["vip","newsletter"]}},"billing_address":{{"name":"Ida Brandt","address1":"Königstraße 7","address2":"Hinterhaus","zip":"01067","city":"Dresden","province":null,"country_code":"DE"}},"shipping_address":null,"deliver_on":null,"line_items":[{}],"discounts":[{{"code":"WELCOME","amount":"5.00"}}],"shipping":{{"carrier":"DHL","price":"4.90"}},"note":"{note}"}}}}"#,
            lines.join(",")
        )
    };
    let bare = event("").len();
    assert!(bare < BODY, "{bare}");
    let body = event(&"Please ring twice. ".repeat(BODY / 19)[..BODY - bare]);
    assert_eq!(body.len(), BODY);
    body.into_bytes()
}

/// Returns the median.
pub fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// The range that a measurement should be in.
#[derive(Clone, Copy)]
pub enum Goal {
    AtLeast(f64),
    Below(f64),
}

/// Prints a table that compares each measurement with its goal.
pub fn print_goals(rows: &[(&str, f64, Goal)]) {
    println!("\n| figure | measured | goal |\n| --- | ---: | --- |");
    for &(figure, measured, goal) in rows {
        let (goal, is_met) = match goal {
            Goal::AtLeast(limit) => (format!("at least {limit}"), measured >= limit),
            Goal::Below(limit) => (format!("below {limit}"), measured < limit),
        };
        let decimals = if measured < 10.0 { 2 } else { usize::from(measured < 100.0) };
        println!("| {figure} | {measured:.decimals$} | {goal}{} |", if is_met { "" } else { " (missed)" });
    }
}
