//! `fromxml` and `toxml`: XML in strings, with a contract or in the generic JSON form.

use crate::contract::Contract;
use crate::format::{generic, xml};
use crate::message::{Value, Violations};
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, Stop, fail, limit};
use crate::transform::lang::node::Format;

use super::format::encode;
use super::native::text;

/// The bytes of XML that cost one step.
const BYTES_PER_STEP: usize = 4;

/// Parses the XML in a string.
pub(crate) fn read(run: &Run<'_>, input: &Value, contract: Option<&Contract>) -> Flow<Value> {
    let text = text(input)?;
    run.charge(text.len() / BYTES_PER_STEP)?;
    // A string in a document is often indented, and can have the byte order mark of the file that it came from.
    let text = text.as_str().trim_start_matches(['\u{feff}', ' ', '\t', '\r', '\n']);
    let read = match contract {
        Some(contract) => contract.read_text(text, run.limits()),
        None => xml::read_text(text, run.limits())
            .and_then(|tree| generic::xml_to_value(&tree, text))
            .map_err(Violations::from),
    };
    read.map_err(|violations| refused("the string cannot be read as XML", &violations))
}

/// Writes a value as XML, without an XML declaration.
pub(crate) fn write(run: &Run<'_>, input: &Value, contract: Option<&Contract>) -> Flow<Value> {
    let written = match contract {
        Some(contract) => contract.write_element(input, run.limits()),
        None => generic::element_to_text(input, run.limits()).map_err(Violations::from),
    };
    // A failure costs like a success, because `try` can repeat it.
    let cost = written
        .as_ref()
        .map_or_else(|_| encode(run, Format::Json, input).map(|text| text.len()), |text| Ok(text.len()))?;
    run.charge(cost / BYTES_PER_STEP)?;
    let written = written.map_err(|violations| refused("the value cannot be written as XML", &violations))?;
    Ok(Value::String(written.into()))
}

fn refused(summary: &str, violations: &Violations) -> Stop {
    let message = format!("{summary}: {violations}");
    if violations.iter().any(|one| one.rule.starts_with("limit-")) { limit(message) } else { fail(message) }
}
