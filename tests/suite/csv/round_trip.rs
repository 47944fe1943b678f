//! Seeded random rows are the same after they are written for a program and read again.

use fastrand::Rng;
use trunkline::format::json;
use trunkline::message::{Number, Value};

use super::route::{ROW, Route, SEND};

const PIECES: [&str; 16] =
    [",", ";", "\t", "|", "\"", "\"\"", "\r", "\n", "\r\n", " ", "=", "007", "ü", "𝄞", "\u{FEFF}", "sku"];

fn text(rng: &mut Rng) -> Value {
    let text: String = (0..rng.usize(1..6)).map(|_| PIECES[rng.usize(..PIECES.len())]).collect();
    Value::from(text.as_str())
}

fn row(rng: &mut Rng) -> Value {
    let price = Number::parse(&format!("{}.{}0", rng.u128(..) >> rng.u8(..128), rng.u8(..))).expect("is a number");
    let members = [("sku", text(rng)), ("name", text(rng)), ("price", Value::Number(price))];
    members.into_iter().map(|(name, value)| (name.into(), value)).collect()
}

#[test]
fn written_rows_are_read_exactly() {
    for (writing, reading) in [
        ("", ""),
        ("decimal: comma, line_end: lf", "decimal: comma"),
        ("delimiter: ';', decimal: comma, charset: gb18030", "decimal: comma"),
        ("delimiter: tab, charset: utf-16", "decimal: point"),
        ("header: false, charset: utf-16", "delimiter: ',', columns: [sku, name, price]"),
    ] {
        let write = format!("write_csv: {{ reader: program, contract: row, {writing} }}");
        let route = Route::new(ROW, &format!("{write}, read_csv: {{ contract: row, {reading} }}, {SEND}"));
        for seed in 0..200 {
            let mut rng = Rng::with_seed(seed);
            let rows = json::compact(&(0..rng.usize(..8)).map(|_| row(&mut rng)).collect());
            assert_eq!(route.output(&rows), Ok(rows), "seed {seed} with {writing}");
        }
    }
}
