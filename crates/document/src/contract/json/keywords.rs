//! The engine with our own keywords, and validation of a single string or number with it.

use std::sync::Arc;

use jsonschema::{Keyword, PatternOptions, Retrieve, ValidationError, ValidationOptions};

use crate::message::Value;

use super::node::{Document, to_serde};
use super::pattern::{self, Patterns};
use super::{exact, format};

/// The limit of backtracking for the name of one member in `patternProperties`.
const NAME_BACKTRACKS: usize = 10_000;

/// The result of building a keyword.
pub(super) type Made<'a> = Result<Box<dyn for<'i> Keyword<'i, Document>>, ValidationError<'a>>;

/// Returns whether we implement a keyword instead of the engine.
pub(super) fn is_own(keyword: &str) -> bool {
    exact::KEYWORDS.contains(&keyword) || ["format", "pattern"].contains(&keyword)
}

/// Returns the options of the engine. It never reads from the disk or the network.
pub(super) fn options<'i>(patterns: &Arc<Patterns>) -> ValidationOptions<'i, Arc<dyn Retrieve>, Document> {
    let mut options = jsonschema::options_for::<Document>()
        .offline()
        .with_pattern_options(PatternOptions::fancy_regex().backtrack_limit(NAME_BACKTRACKS))
        .with_keyword("format", format::keyword)
        .with_keyword("pattern", pattern::keyword(Arc::clone(patterns)));
    for name in exact::KEYWORDS {
        options = options.with_keyword(name, exact::keyword(name));
    }
    options
}

/// Returns whether a value satisfies the keywords of a small schema, with the engine that also validates whole
/// documents. A schema that the engine refuses allows every value.
pub(crate) fn allows(keywords: &Value, value: &Value) -> bool {
    let Ok(validator) = options(&Arc::default()).build(&to_serde(keywords)) else { return true };
    pattern::within_budget(|| validator.is_valid(value)).unwrap_or(true)
}
