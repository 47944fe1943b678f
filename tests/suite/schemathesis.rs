//! Tests the HTTP gateway of the demo with a few requests that schemathesis generates from the served OpenAPI document.
//! `make schemathesis` sends more.

use std::path::Path;
use std::process::Command;

#[test]
fn generated_requests_get_the_responses_that_the_document_describes() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut script = Command::new(root.join("scripts/schemathesis"));
    script.env("TRUNKLINE_TEST_BINARY", env!("CARGO_BIN_EXE_trunkline"));
    script.args(["--max-examples", "10", "--seed", "1", "--phases", "examples,fuzzing", "--no-shrink"]);
    let output = script.output().expect("the script runs");
    let [found, errors] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert!(output.status.success(), "{found}\n{errors}");
}
