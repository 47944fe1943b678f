//! The functions of regular expressions. Patterns are constant, and compiled with the program.

mod search;
mod syntax;

use std::ops::Range;

use crate::message::{Members, Text, Value};
use crate::transform::lang::eval::Out;
use crate::transform::lang::eval::env::Env;
use crate::transform::lang::eval::ops;
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, fail};
use crate::transform::lang::node::{Node, RegexOp};

use search::Found;
pub(crate) use search::Regex;

/// Counts characters up to increasing byte positions.
struct Characters<'t> {
    text: &'t str,
    byte: usize,
    character: usize,
}

impl Characters<'_> {
    fn at(&mut self, byte: usize) -> Value {
        if byte < self.byte {
            (self.byte, self.character) = (0, 0);
        }
        self.character += self.text.get(self.byte..byte).unwrap_or_default().chars().count();
        self.byte = byte;
        ops::count(self.character)
    }
}

impl Run<'_> {
    pub(crate) fn regex(
        &self,
        op: RegexOp,
        regex: &Regex,
        with: Option<&Node>,
        env: &Env<'_>,
        input: &Value,
        out: Out<'_>,
    ) -> Flow {
        let Value::String(text) = input else {
            return Err(fail(format!("{} cannot be matched: it is not a string", ops::described(input))));
        };
        self.charge(1 + text.len() / 16)?;
        match op {
            RegexOp::Test => out(Value::Bool(regex.is_match(self, text)?)),
            RegexOp::Match => {
                let mut characters = Characters { text, byte: 0, character: 0 };
                regex.each(self, text, |found| out(described(regex, &found, text, &mut characters)))
            }
            RegexOp::Capture => regex.each(self, text, |found| out(named(regex, &found, text))),
            RegexOp::Scan => regex.each(self, text, |Found { whole, groups }| match groups.as_slice() {
                [] => out(part(text, Some(whole))),
                _ => out(groups.into_iter().map(|group| part(text, group)).collect()),
            }),
            RegexOp::Split | RegexOp::Splits => {
                let (mut parts, mut from) = (Vec::new(), 0);
                regex.each(self, text, |Found { whole, .. }| {
                    parts.push(part(text, Some(from..whole.start)));
                    from = whole.end;
                    self.charge_items(parts.len(), 0)
                })?;
                parts.push(part(text, Some(from..text.len())));
                if op == RegexOp::Split { out(Value::array(parts)) } else { parts.into_iter().try_for_each(out) }
            }
            RegexOp::Sub => {
                let with = with.ok_or_else(|| fail("sub needs a replacement"))?;
                self.substitute(regex, with, env, text, out)
            }
        }
    }

    /// Replaces matches. The first outputs of the replacement make the first result, and so on.
    fn substitute(&self, regex: &Regex, with: &Node, env: &Env<'_>, text: &Text, out: Out<'_>) -> Flow {
        let (mut results, mut from) = (Vec::<String>::new(), 0);
        regex.each(self, text, |found| {
            let (between, mut at) = (text.get(from..found.whole.start).unwrap_or_default(), 0);
            from = found.whole.end;
            self.each(with, env, &named(regex, &found, text), &mut |value| {
                let replacement = match &value {
                    Value::String(replacement) => replacement.as_str(),
                    Value::Null => "",
                    other => {
                        return Err(fail(format!("a replacement must be a string, not {}", ops::described(other))));
                    }
                };
                at += 1;
                self.charge_items(at, 1)?;
                results.resize(results.len().max(at), String::new());
                results.get_mut(at - 1).map_or(Ok(()), |result| {
                    result.extend([between, replacement]);
                    self.charge_text(result.len(), between.len() + replacement.len())
                })
            })
        })?;
        if results.is_empty() {
            return out(Value::String(text.clone()));
        }
        let rest = text.get(from..).unwrap_or_default();
        results.into_iter().try_for_each(|result| {
            self.charge_text(result.len() + rest.len(), rest.len())?;
            out(Value::String(Text::from(result + rest)))
        })
    }
}

/// Returns the text of a group, or `null` if it has not matched.
fn part(text: &Text, range: Option<Range<usize>>) -> Value {
    range.map_or(Value::Null, |range| Value::String(text.try_slice(range).unwrap_or_default()))
}

/// Returns the output of `match`.
fn described(regex: &Regex, found: &Found, text: &Text, characters: &mut Characters<'_>) -> Value {
    let mut describe = |range: Option<Range<usize>>| -> Members {
        let offset = range.as_ref().map_or(Value::from(-1), |range| characters.at(range.start));
        let string = part(text, range);
        let length = ops::count(string.as_str().map_or(0, |text| text.chars().count()));
        let members = [("offset", offset), ("length", length), ("string", string)];
        members.into_iter().map(|(name, value)| (Text::from_static(name), value)).collect()
    };
    let mut whole = describe(Some(found.whole.clone()));
    let groups = found.groups.iter().zip(&regex.names).map(|(range, name)| {
        let mut group = describe(range.clone());
        group.insert(Text::from_static("name"), name.clone().map_or(Value::Null, Value::String));
        Value::object(group)
    });
    let groups: Value = groups.collect();
    whole.insert(Text::from_static("captures"), groups);
    Value::object(whole)
}

/// Returns the object of the named groups. Of several groups with one name, the last one counts.
fn named(regex: &Regex, found: &Found, text: &Text) -> Value {
    let mut members = Members::default();
    for (range, name) in found.groups.iter().zip(&regex.names) {
        if let Some(name) = name {
            members.insert(name.clone(), part(text, range.clone()));
        }
    }
    Value::object(members)
}
