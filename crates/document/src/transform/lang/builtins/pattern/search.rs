//! Finds the matches of a pattern: in linear time, or else with backtracking that costs steps.

use std::fmt;
use std::ops::Range;
use std::sync::OnceLock;

use crate::message::Text;
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, limit};

use super::syntax::{Translation, translate};

/// Maximum size of a compiled expression in bytes.
const MAX_SIZE: usize = 1 << 20;
/// The limits of backtracking for one search. The library does not tell how much it has used, so a search tries each
/// limit in turn, and pays for those that it exceeds.
const BACKTRACKS: [usize; 7] = [8, 64, 512, 4096, 32_768, 262_144, 2_097_152];
/// The bytes that a repetition can read for the cost of one step.
const BYTES_PER_STEP: usize = 64;
const EXHAUSTED: &str = "the regular expression backtracks too often";

/// A regular expression with its search flags.
pub(crate) struct Regex {
    engine: Engine,
    /// The names of the groups.
    pub(super) names: Vec<Option<Text>>,
    global: bool,
}

enum Engine {
    Linear(regex::Regex),
    Backtracking(Box<Backtracker>),
}

struct Backtracker {
    pattern: String,
    skips_empty: bool,
    has_long_loop: bool,
    /// The pattern with each limit of [`BACKTRACKS`], once it was needed.
    compiled: [OnceLock<Result<fancy_regex::Regex, String>>; BACKTRACKS.len()],
}

/// The byte ranges of a match and its groups.
pub(super) struct Found {
    pub(super) whole: Range<usize>,
    pub(super) groups: Vec<Option<Range<usize>>>,
}

impl Found {
    fn of(mut ranges: impl Iterator<Item = Option<Range<usize>>>) -> Option<Self> {
        Some(Self { whole: ranges.next()??, groups: ranges.collect() })
    }
}

impl fmt::Debug for Regex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.engine {
            Engine::Linear(regex) => write!(f, "/{regex}/"),
            Engine::Backtracking(backtracker) => write!(f, "/{}/", backtracker.pattern),
        }
    }
}

impl Regex {
    /// Compiles an expression with jq's flags.
    pub(crate) fn new(pattern: &str, flags: &str, global: bool) -> Result<Self, String> {
        let options = flags.chars().map(|flag| match flag {
            'g' | 'n' => Ok(""),
            'i' => Ok("(?i)"),
            'm' | 's' => Ok("(?s)"),
            'p' => Ok("(?ms)"),
            'x' => Ok("(?x)"),
            other => Err(format!("`{other}` is not a flag; available: `g`, `i`, `m`, `n`, `p`, `s`, `x`")),
        });
        let Translation { pattern, names, backtracks, has_long_loop } =
            translate(&(options.collect::<Result<String, _>>()? + pattern))?;
        let skips_empty = flags.contains('n');
        let engine = if backtracks || skips_empty {
            let backtracker = Backtracker { pattern, skips_empty, has_long_loop, compiled: Default::default() };
            backtracker.with_limit(0)?;
            Engine::Backtracking(Box::new(backtracker))
        } else {
            let built = regex::RegexBuilder::new(&pattern).size_limit(MAX_SIZE).build();
            Engine::Linear(built.map_err(|error| last_line(&error))?)
        };
        Ok(Self { engine, names, global: global || flags.contains('g') })
    }

    pub(super) fn is_match(&self, run: &Run<'_>, text: &str) -> Flow<bool> {
        match &self.engine {
            Engine::Linear(regex) => Ok(regex.is_match(text)),
            Engine::Backtracking(backtracker) => Ok(backtracker.find(run, text, 0)?.is_some()),
        }
    }

    /// Visits the first match, or all of them. As in jq, an empty match can follow another match directly.
    pub(super) fn each(&self, run: &Run<'_>, text: &str, mut visit: impl FnMut(Found) -> Flow) -> Flow {
        let mut from = 0;
        while from <= text.len()
            && let Some(found) = self.find(run, text, from)?
        {
            run.charge(1 + found.groups.len())?;
            let end = found.whole.end;
            let next = text.get(end..).and_then(|rest| rest.chars().next()).map_or(1, char::len_utf8);
            from = if found.whole.is_empty() { end + next } else { end };
            visit(found)?;
            if !self.global {
                break;
            }
        }
        Ok(())
    }

    fn find(&self, run: &Run<'_>, text: &str, from: usize) -> Flow<Option<Found>> {
        Ok(match &self.engine {
            Engine::Linear(regex) if self.names.is_empty() => {
                regex.find_at(text, from).map(|found| Found { whole: found.range(), groups: Vec::new() })
            }
            Engine::Linear(regex) => {
                regex.captures_at(text, from).and_then(|all| Found::of(all.iter().map(|one| Some(one?.range()))))
            }
            Engine::Backtracking(backtracker) => backtracker.find(run, text, from)?,
        })
    }
}

impl Backtracker {
    fn with_limit(&self, at: usize) -> Result<&fancy_regex::Regex, String> {
        let (compiled, backtracks) = self.compiled.get(at).zip(BACKTRACKS.get(at)).ok_or(EXHAUSTED)?;
        let compiled = compiled.get_or_init(|| {
            let mut builder = fancy_regex::RegexBuilder::new(&self.pattern);
            builder.backtrack_limit(*backtracks).delegate_size_limit(MAX_SIZE).find_not_empty(self.skips_empty);
            builder.build().map_err(|error| last_line(&error))
        });
        compiled.as_ref().map_err(String::clone)
    }

    fn find(&self, run: &Run<'_>, text: &str, from: usize) -> Flow<Option<Found>> {
        // After each backtrack, a repetition can read the whole text.
        let cost = 1 + if self.has_long_loop { text.len() / BYTES_PER_STEP } else { 0 };
        run.charge(cost)?;
        for (at, backtracks) in BACKTRACKS.into_iter().enumerate() {
            if let Ok(found) = self.with_limit(at).map_err(limit)?.captures_from_pos(text, from) {
                return Ok(found.and_then(|all| Found::of(all.iter().map(|one| Some(one?.range())))));
            }
            run.charge(backtracks.saturating_mul(cost))?;
        }
        Err(limit(EXHAUSTED))
    }
}

/// Returns the reason of a library's error. The lines before it quote the translated pattern.
fn last_line(error: &impl fmt::Display) -> String {
    let text = error.to_string();
    text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
}
