//! Regular expressions with look-around or backreferences. They need backtracking, and the caller pays for it.

use std::fmt;
use std::sync::OnceLock;

use fancy_regex::{Captures, Regex, RegexBuilder};

/// The limits of backtracking for one search. The library does not tell how much it has used, so a search tries each
/// limit in turn, and pays for those that it exceeds.
const BACKTRACKS: [usize; 7] = [8, 64, 512, 4096, 32_768, 262_144, 2_097_152];
/// The bytes that a repetition can read for the cost of one step.
const BYTES_PER_STEP: usize = 64;

/// The reason why a search has no result.
pub(crate) const EXHAUSTED: &str = "the regular expression backtracks too often";

/// The properties of an expression.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Options {
    /// The maximum size of the compiled expression in bytes.
    pub(crate) size: usize,
    pub(crate) skips_empty: bool,
    /// Whether a repetition can read the whole text after each backtrack.
    pub(crate) has_long_loop: bool,
}

/// A compiled expression.
pub(crate) struct Backtracker {
    pattern: String,
    options: Options,
    /// The pattern with each limit of [`BACKTRACKS`], once it was needed.
    compiled: [OnceLock<Result<Regex, String>>; BACKTRACKS.len()],
}

impl Backtracker {
    /// Compiles an expression in the syntax of `fancy_regex`.
    pub(crate) fn new(pattern: String, options: Options) -> Result<Self, String> {
        let backtracker = Self { pattern, options, compiled: Default::default() };
        backtracker.with_limit(0)?;
        Ok(backtracker)
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.pattern
    }

    /// Finds the first match at or after `from`. `pay` gets the steps, and ends the search with its error. `exhausted`
    /// creates the error of a search that exceeds the highest limit.
    pub(crate) fn find<'t, E>(
        &self,
        (text, from): (&'t str, usize),
        mut pay: impl FnMut(usize) -> Result<(), E>,
        exhausted: impl FnOnce() -> E,
    ) -> Result<Option<Captures<'t, str>>, E> {
        let cost = 1 + if self.options.has_long_loop { text.len() / BYTES_PER_STEP } else { 0 };
        pay(cost)?;
        for (at, backtracks) in BACKTRACKS.into_iter().enumerate() {
            if let Ok(Ok(found)) = self.with_limit(at).map(|regex| regex.captures_from_pos(text, from)) {
                return Ok(found);
            }
            pay(backtracks.saturating_mul(cost))?;
        }
        Err(exhausted())
    }

    fn with_limit(&self, at: usize) -> Result<&Regex, String> {
        let (compiled, backtracks) = self.compiled.get(at).zip(BACKTRACKS.get(at)).ok_or(EXHAUSTED)?;
        let compiled = compiled.get_or_init(|| {
            let Options { size, skips_empty, .. } = self.options;
            let mut builder = RegexBuilder::new(&self.pattern);
            builder.backtrack_limit(*backtracks).delegate_size_limit(size).find_not_empty(skips_empty);
            builder.build().map_err(|error| last_line(&error))
        });
        compiled.as_ref().map_err(String::clone)
    }
}

/// Returns the reason of a library's error. The lines before it quote the translated pattern.
pub(crate) fn last_line(error: &impl fmt::Display) -> String {
    let text = error.to_string();
    text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
}
