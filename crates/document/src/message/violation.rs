//! Violations: the errors of syntax, JSON Schema, XSD and conversion, in a common form.

use std::fmt;

use serde::Serialize;

/// The maximum number of violations that are kept for one document.
pub const MAX_VIOLATIONS: usize = 10;

/// A rule that a document violates, and the affected place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// The reference of the contract, such as `erp/order-status#OrderStatusRequest`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contract: Option<String>,
    /// The path of the affected value: a JSON Pointer (RFC 6901) for JSON, or an XPath with indices for XML. Empty for
    /// the whole document.
    pub path: String,
    /// The violated rule: a JSON Schema keyword, `cvc-…`, or one of our own rules, such as `json-duplicate-key`.
    pub rule: String,
    /// A description of the problem.
    pub message: String,
    /// The invalid value, shortened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// The line in the document, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// The column in characters, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<u32>,
    /// The place where the rule is defined: a JSON Pointer into the schema, or `file.xsd:line`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_location: Option<String>,
}

impl Violation {
    /// Creates a violation of `rule` at `path`.
    pub fn new(rule: impl Into<String>, path: impl Into<String>, message: impl Into<String>) -> Self {
        Self { rule: rule.into(), path: path.into(), message: message.into(), ..Self::default() }
    }

    /// Adds the invalid value, shortened to 80 characters.
    #[must_use]
    pub fn with_value(mut self, value: &str) -> Self {
        let mut short: String = value.chars().take(80).collect();
        if short.len() < value.len() {
            short.push('…');
        }
        self.value = Some(short);
        self
    }

    /// Adds the position in the document.
    #[must_use]
    pub fn at(mut self, line: u32, column: u32) -> Self {
        (self.line, self.column) = (Some(line), Some(column));
        self
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.line, self.column) {
            (Some(line), Some(column)) => write!(f, "{line}:{column}: ")?,
            (Some(line), None) => write!(f, "line {line}: ")?,
            (None, _) => {}
        }
        if !self.path.is_empty() {
            write!(f, "{}: ", self.path)?;
        }
        write!(f, "{} [{}]", self.message, self.rule)
    }
}

/// The violations of one document, from one to [`MAX_VIOLATIONS`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violations(Vec<Violation>);

impl Violations {
    /// Returns `Ok` for an empty list. Otherwise, returns `Err` with the first [`MAX_VIOLATIONS`] violations.
    pub fn none_of(mut all: Vec<Violation>) -> Result<(), Self> {
        all.truncate(MAX_VIOLATIONS);
        if all.is_empty() { Ok(()) } else { Err(Self(all)) }
    }

    /// Returns the violations in the order in which they were found.
    pub fn iter(&self) -> std::slice::Iter<'_, Violation> {
        self.0.iter()
    }

    /// Sets the contract of all violations.
    #[must_use]
    pub fn of_contract(mut self, contract: &str) -> Self {
        for violation in &mut self.0 {
            violation.contract = Some(contract.to_owned());
        }
        self
    }

    /// Returns the violations as a vector.
    pub fn into_vec(self) -> Vec<Violation> {
        self.0
    }
}

impl From<Violation> for Violations {
    fn from(violation: Violation) -> Self {
        Self(vec![violation])
    }
}

impl fmt::Display for Violations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, violation) in self.0.iter().enumerate() {
            if position > 0 {
                f.write_str("; ")?;
            }
            violation.fmt(f)?;
        }
        Ok(())
    }
}

impl std::error::Error for Violations {}
