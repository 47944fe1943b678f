//! Tests that every output of a program is in its computed shape, for every example of the language and for random
//! programs over random documents.

use crate::message::{Limits, Value};
use crate::transform::lang::Program;
use crate::transform::lang::tests::{AGREED, OURS, json, tables};

use super::shape::Shape;
use super::walk::Walk;

/// Returns a less precise shape of a value: types instead of values.
fn blurred(value: &Value) -> Shape {
    match value {
        Value::String(_) => Shape::text(),
        Value::Number(_) => Shape::number(),
        Value::Bool(_) => Shape::truth(),
        Value::Array(items) => {
            let items = items.iter().map(blurred).reduce(Shape::join).unwrap_or_default();
            Shape::list(super::lazy::Lazy::of(items), false, None)
        }
        Value::Object(_) | Value::Null => Shape::exactly(value, None),
    }
}

/// Asserts that every output is in the shape.
fn holds(text: &str, input: &Value) {
    let Ok(program) = Program::compile(text, &["headers"], &tables()) else { return };
    let limits = Limits { steps: 200_000, ..Limits::default() };
    let mut outputs = Vec::new();
    // Outputs before a failure count, too.
    let _failed = program.each(input, &[Value::Null], &limits, |value| {
        outputs.push(value);
        true
    });
    for shape in [Shape::exactly(input, None), blurred(input), Shape::anything()] {
        for tells in [true, false] {
            let mut walk = Walk::new(&program.code, super::Context { source: text, variables: &[] }, false);
            walk.tells = tells;
            let made = walk.program(&shape);
            for output in &outputs {
                assert!(made.admits(output), "{text} for {input:?}: {output:?} is not in {made:?}, from {shape:?}");
            }
        }
    }
}

#[test]
fn every_example_of_the_language_is_in_its_shape() {
    let ours = OURS.iter().map(|(program, input, ..)| (*program, *input));
    let all: Vec<(&str, &str)> = AGREED.iter().map(|(program, input, _)| (*program, *input)).chain(ours).collect();
    assert!(all.len() > 120, "{} examples", all.len());
    for (program, input) in all {
        holds(program, &json(input));
    }
}

proptest::proptest! {
    #[test]
    fn every_random_program_is_in_its_shape(
        program in crate::transform::lang::tests::differential::program(),
        input in crate::transform::lang::tests::differential::document(),
    ) {
        holds(&program, &json(&input));
    }
}
