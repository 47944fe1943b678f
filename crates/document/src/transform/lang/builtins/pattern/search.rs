//! Finds the matches of a pattern: in linear time, or else with backtracking that costs steps.

use std::fmt;
use std::ops::Range;

use crate::format::backtracker::{Backtracker, EXHAUSTED, Options, last_line};
use crate::message::Text;
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, limit};

use super::syntax::{Translation, translate};

/// Maximum size of a compiled expression in bytes.
const MAX_SIZE: usize = 1 << 20;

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
            Engine::Backtracking(backtracker) => write!(f, "/{}/", backtracker.as_str()),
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
            let options = Options { size: MAX_SIZE, skips_empty, has_long_loop };
            Engine::Backtracking(Box::new(Backtracker::new(pattern, options)?))
        } else {
            let built = regex::RegexBuilder::new(&pattern).size_limit(MAX_SIZE).build();
            Engine::Linear(built.map_err(|error| last_line(&error))?)
        };
        Ok(Self { engine, names, global: global || flags.contains('g') })
    }

    pub(super) fn is_match(&self, run: &Run<'_>, text: &str) -> Flow<bool> {
        match &self.engine {
            Engine::Linear(regex) => Ok(regex.is_match(text)),
            Engine::Backtracking(_) => Ok(self.find(run, text, 0)?.is_some()),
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
            Engine::Backtracking(backtracker) => {
                let found = backtracker.find((text, from), |steps| run.charge(steps), || limit(EXHAUSTED))?;
                found.and_then(|all| Found::of(all.iter().map(|one| Some(one?.range()))))
            }
        })
    }
}
