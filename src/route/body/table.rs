//! Reads a body as CSV.

use crate::format::csv::{self, Excerpt, Header, Labels, Reader, Record};
use crate::format::json::pointer;
use crate::message::{Failure, Kind, Limits, Message, Stage, Violation, Violations};

use super::{kind_of, names_format, plain};

/// Returns the header and the records of a body that has at most `most` rows.
pub(crate) fn read<'r>(
    message: &Message,
    reader: &'r Reader,
    most: usize,
    limits: &Limits,
) -> Result<(Header<'r>, Vec<Record>), Failure> {
    let content_type = message.properties.content_type.as_deref().unwrap_or_default();
    if names_format(content_type) {
        let reason = format!("the content type `{content_type}` is not CSV; send `{}`", csv::MEDIA_TYPE);
        return Err(Failure::permanent(Kind::ContentType, reason));
    }
    let unreadable = |error| match error {
        csv::Error::Invalid(violation) => file_failure(violation, Stage::Process),
        csv::Error::Read(error) => Failure::permanent(Kind::Internal, error.to_string()),
    };
    let too_large = |limit: String| {
        let hint = "a file source reads larger ones in batches, if `read_csv` has `steps`";
        Err(Failure::permanent(Kind::Limit, format!("the table has more than {limit}; {hint}")))
    };
    let (bytes, charset) = plain(message, limits, Stage::Process)?;
    let table = reader.open(&*bytes, Labels::new(charset, Excerpt::of(content_type))).map_err(unreadable)?;
    let header = table.header().clone();
    let (mut records, mut nodes) = (Vec::new(), 0);
    for record in table {
        let record = record.map_err(unreadable)?;
        nodes += header.nodes(&record);
        if nodes > limits.nodes {
            return too_large(format!("{} values", limits.nodes));
        }
        if records.len() == most {
            return too_large(format!("{most} rows"));
        }
        records.push(record);
    }
    Ok((header, records))
}

/// Returns the failure of a whole file.
pub(crate) fn file_failure(violation: Violation, stage: Stage) -> Failure {
    let line = violation.line.map(|line| format!("line {line}: ")).unwrap_or_default();
    let failure = row_failure(violation.into());
    Failure { stage, reason: line + &failure.reason, ..failure }
}

/// Returns the failure of a row. The reason names the columns, and the caller adds the line.
pub(crate) fn row_failure(violations: Violations) -> Failure {
    let reason = violations.iter().map(describe).collect::<Vec<_>>().join("; ");
    Failure { reason, ..Failure::of_violations(Stage::Process, kind_of(&violations), violations) }
}

fn describe(violation: &Violation) -> String {
    let Violation { path, rule, message, value, column, .. } = violation;
    let column = pointer::tokens(path).next().map(|name| format!("`{name}`")).or(column.map(|at| at.to_string()));
    match (column, value.as_ref().filter(|value| !value.is_empty())) {
        (Some(column), Some(value)) => format!("column {column} has `{value}`: {message}"),
        (Some(column), None) => format!("column {column}: {message}"),
        (None, _) if ["additionalProperties", "unevaluatedProperties"].contains(&rule.as_str()) => {
            format!("{message}; set `unknown_columns: ignore` to drop such columns")
        }
        (None, _) => message.clone(),
    }
}
