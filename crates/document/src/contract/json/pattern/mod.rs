//! The keyword `pattern`. A pattern runs in linear time, unless it has look-around, backreferences or huge counts.
//! Such patterns share a budget for each document.

mod syntax;

use std::cell::Cell;
use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use jsonschema::paths::Location;
use jsonschema::{Keyword, ValidationError};
use serde_json::{Map, Value as Json};

use crate::format::backtracker::{Backtracker, EXHAUSTED, Options, last_line};
use crate::message::Value;

use super::keywords::Made;
use super::node::Document;
use syntax::{LookAround, Translation, translate};

/// The steps of backtracking for one document.
const BUDGET: usize = 10_000_000;
/// The maximum size of an automaton in bytes.
const MAX_SIZE: usize = 10 << 20;

thread_local! {
    /// The rest of the budget for the document that this thread validates, or `None` if a search has exceeded it. The
    /// engine passes no state to keywords.
    static LEFT: Cell<Option<usize>> = const { Cell::new(Some(BUDGET)) };
}

/// Runs a validation with a new budget. If a search has exceeded it, the result is an error, because a keyword such as
/// `not` could otherwise turn the failed search into a success.
pub(super) fn within_budget<T>(validate: impl FnOnce() -> T) -> Result<T, T> {
    LEFT.set(Some(BUDGET));
    let result = validate();
    if LEFT.get().is_some() { Ok(result) } else { Err(result) }
}

/// A compiled pattern.
pub(crate) struct Pattern {
    written: String,
    engine: Engine,
}

enum Engine {
    Linear(regex::Regex),
    Backtracking(Box<Backtracker>),
}

impl Pattern {
    /// Compiles a regular expression of ECMA-262.
    pub(crate) fn new(written: &str) -> Result<Self, String> {
        let linear = |pattern: &str| regex::RegexBuilder::new(pattern).size_limit(MAX_SIZE).build();
        let backtracking = |pattern: String, has_long_loop| {
            let options = Options { size: MAX_SIZE, skips_empty: false, has_long_loop };
            Backtracker::new(pattern, options).map(|backtracker| Engine::Backtracking(Box::new(backtracker)))
        };
        // An automaton has a copy for each repetition of `\p{L}{1,4000}`. Look-around at the end, even one that always
        // holds, makes the backtracking engine count them instead.
        let counting = |all: &Translation| backtracking(format!(r"(?:{})(?!\b\B)", all.pattern), all.has_long_loop);
        let engine = match translate(written, LookAround::Keep) {
            // Schemas also have the syntax of other languages, such as `(?x)`.
            Err(reason) => Engine::Linear(linear(written).map_err(|_| reason)?),
            Ok(translated) if translated.backtracks => {
                backtracking(translated.pattern.clone(), translated.has_long_loop).or_else(|_| counting(&translated))?
            }
            Ok(translated) => match linear(&translated.pattern) {
                Err(regex::Error::CompiledTooBig(_)) => counting(&translated)?,
                built => Engine::Linear(built.map_err(|error| last_line(&error))?),
            },
        };
        Ok(Self { written: written.to_owned(), engine })
    }

    /// Returns whether a pattern is valid and matches a text, for the tools that read schemas.
    pub(crate) fn matches(written: &str, text: &str) -> bool {
        Self::new(written).is_ok_and(|pattern| pattern.finds(text))
    }

    /// Returns whether the pattern matches a text within a budget of its own.
    pub(crate) fn finds(&self, text: &str) -> bool {
        within_budget(|| self.is_match(text)) == Ok(Some(true))
    }

    /// Returns whether the pattern matches a part of the text, or `None` if the budget is used up.
    fn is_match(&self, text: &str) -> Option<bool> {
        let backtracker = match &self.engine {
            Engine::Linear(regex) => return Some(regex.is_match(text)),
            Engine::Backtracking(backtracker) => backtracker,
        };
        let pay = |steps| {
            LEFT.set(LEFT.get().and_then(|left| left.checked_sub(steps)));
            LEFT.get().map(drop).ok_or(())
        };
        backtracker.find((text, 0), pay, || LEFT.set(None)).ok().map(|found| found.is_some())
    }
}

/// Translates a pattern for the crate `regex`, so that an example can be generated. The example may not match.
pub(crate) fn without_look_around(written: &str) -> Option<String> {
    translate(written, LookAround::Omit).ok().map(|translation| translation.pattern)
}

/// Translates those keys of `patternProperties` that the engine would not read as ECMA-262 does.
pub(super) fn translate_keys(named: &mut Map<String, Json>) {
    let foreign: Vec<String> = named.keys().filter(|key| regex::Regex::new(key).is_err()).cloned().collect();
    for key in foreign {
        let translated = translate(&key, LookAround::Keep).map(|translation| translation.pattern);
        if let (Some(schema), Ok(pattern)) = (named.remove(&key), translated) {
            named.insert(pattern, schema);
        }
    }
}

/// The patterns of a project. Each is compiled once.
#[derive(Default)]
pub(crate) struct Patterns(Mutex<HashMap<String, Result<Arc<Pattern>, String>>>);

impl Patterns {
    pub(super) fn get(&self, written: &str) -> Result<Arc<Pattern>, String> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry(written.to_owned()).or_insert_with(|| Pattern::new(written).map(Arc::new)).clone()
    }
}

impl fmt::Debug for Patterns {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Patterns").finish_non_exhaustive()
    }
}

/// Returns the function that builds the keyword.
pub(super) fn keyword(
    patterns: Arc<Patterns>,
) -> impl for<'a> Fn(&'a Map<String, Json>, &'a Json, Location) -> Made<'a> {
    move |_, written, _| match patterns.get(written.as_str().unwrap_or_default()) {
        Ok(pattern) => Ok(Box::new(Matching(pattern))),
        Err(reason) => Err(ValidationError::custom(reason)),
    }
}

struct Matching(Arc<Pattern>);

impl<'i> Keyword<'i, Document> for Matching {
    fn validate(&self, value: &'i Value) -> Result<(), ValidationError<'i>> {
        let written = &self.0.written;
        match value.as_str().map_or(Some(true), |text| self.0.is_match(text)) {
            Some(true) => Ok(()),
            Some(false) => Err(ValidationError::custom(format!("the string does not match `{written}`"))),
            None => Err(ValidationError::custom(format!("{EXHAUSTED}: `{written}`"))),
        }
    }

    fn is_valid(&self, value: &'i Value) -> bool {
        value.as_str().is_none_or(|text| self.0.is_match(text) == Some(true))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_mean_what_ecma_262_says() {
        for (pattern, yes, no) in [
            (r"^(?!\s*$).+", " a", " \u{a0}"),
            (r"^[\w-\.]+$", "oak.table-2", "a,b"),
            (r"^[+-\d]$", "-", ","),
            (r"^(?=.*\d)(?=.*[a-z]).{4,}$", "abc1", "abc٣"),
            (r"(?<!\$)\b\d+\b", "a 12", "$12"),
            (r"\bé|x\b", "xé", " é"),
            (r"^.$", "😀", "\r"),
            (r"^[^]$", "\n", ""),
            (r"^a[]?$", "a", "a]"),
            (r"^[[a&&b~~]+$", "[&~", "c"),
            (r"^{a}]x{,2}$", "{a}]x{,2}", "{a}]x"),
            (r"^\<\_\/\-\ \cJ\0\x41\u00e4\ud83d\ude00\u{1F600}$", "<_/- \n\0Aä😀😀", ""),
            (r"^[\u0000-\udfff\b]+$", "a\u{8}", "\u{e000}"),
            (r"^[^\S\n]+$", " \u{feff}", " \n"),
            (r"^[\D]$", "٣", "3"),
            (r#"^(?<quote>['"])?a\k<quote>$"#, "a", "'a\""),
            (r"^(a|b)\1$", "aa", "ab"),
            (r"^\p{Letter}+[\P{L}]$", "Müller1", "Müller"),
            (r"^a$", "a", "a\n"),
            (r"^[\p{L}\p{N} ]{2,4000}$", "Müller 1", "M"),
            (r"^(?!-)\p{L}{2,4000}$", "Müller", "M"),
            (r"^.{1,100000}$", &"ä".repeat(100_000), &"a".repeat(100_001)),
            (r"^(?s:.).(?s).$", "\na\n", "\n\n\n"),
            (r"(?x)^ a b $", "ab", "a b"),
            (r"(?i)\Aab\z", "AB", "abc"),
        ] {
            assert!(Pattern::matches(pattern, yes), "{pattern}: {:?}", Pattern::new(pattern).err());
            assert!(!Pattern::matches(pattern, no), "{pattern}");
        }
    }

    #[test]
    fn mistakes_are_refused() {
        for pattern in ["[", "(a", "a)", "[z-a]", "*", "\\", r"\p{Nothing}", r"\k<a>", "(?<a", &"(".repeat(10_000)] {
            assert!(Pattern::new(pattern).is_err(), "{pattern}");
        }
    }
}
