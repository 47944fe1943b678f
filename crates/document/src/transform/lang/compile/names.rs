//! Resolves names: variables, patterns, definitions and the library.

use std::sync::LazyLock;

use jaq_core::load::parse::{self, Term};

use crate::diagnostic::{codes, did_you_mean};
use crate::message::Value;
use crate::transform::lang::eval::ops;
use crate::transform::lang::node::{Arg, Def, Kind, Node, Pattern, Span};

use super::lower::{Lower, list, union};
use super::refused;

/// The functions that are written in the language itself.
pub(crate) static LIBRARY: LazyLock<Vec<parse::Def<&'static str>>> =
    LazyLock::new(|| jaq_core::load::parse(include_str!("library.jq"), |parser| parser.defs()).unwrap_or_default());

/// Meaning of a name, with the number of bindings around it.
pub(crate) enum Entry {
    Var(usize),
    Filter(usize),
    Label(usize),
    Def { id: usize, values: Vec<bool>, slots: usize, open: bool },
}

impl<'s> Lower<'s> {
    /// Compiles a pattern and binds its variables. Also returns the scope to restore afterward.
    pub(crate) fn open_pattern(&mut self, pattern: &parse::Pattern<&'s str>) -> (Pattern, usize, usize) {
        let (mark, slots) = (self.names.len(), self.slots);
        let mut vars = Vec::new();
        let pattern = self.pattern(pattern, &mut vars);
        for name in vars {
            self.names.push((name, Entry::Var(self.slots)));
            self.slots += 1;
        }
        (pattern, mark, slots)
    }

    pub(crate) fn pattern(&mut self, pattern: &parse::Pattern<&'s str>, vars: &mut Vec<&'s str>) -> Pattern {
        match pattern {
            parse::Pattern::Var(name) => {
                vars.push(name);
                Pattern::Var
            }
            parse::Pattern::Arr(items) => {
                let part = |(at, item): (usize, &parse::Pattern<&'s str>)| {
                    let index = self.node(Kind::Const(ops::count(at)), None);
                    (index, self.pattern(item, vars))
                };
                Pattern::Parts(items.iter().enumerate().map(part).collect())
            }
            parse::Pattern::Obj(entries) => {
                let part = |(key, item): &(Term<&'s str>, parse::Pattern<&'s str>)| {
                    let key = self.term(key);
                    (key, self.pattern(item, vars))
                };
                Pattern::Parts(entries.iter().map(part).collect())
            }
        }
    }

    /// Returns the slot of a variable that the program itself binds.
    fn slot_of(&self, name: &str) -> Option<usize> {
        self.names.iter().rev().find_map(|(known, entry)| match entry {
            Entry::Var(slot) if *known == name => Some(*slot),
            _ => None,
        })
    }

    /// Returns the values of the project if a variable stands for them.
    pub(crate) fn values_named(&self, name: &str) -> Option<Value> {
        let definitions = self.definitions.filter(|_| name == "$values" && self.slot_of(name).is_none())?;
        Some(definitions.values.clone())
    }

    pub(crate) fn variable(&mut self, name: &'s str) -> Node {
        let span = self.span(name);
        let bare = name.trim_start_matches('$');
        if let Some(slot) = self.slot_of(name) {
            return self.node(Kind::Var(self.slots - slot - 1), span);
        }
        if let Some(values) = self.values_named(name) {
            return self.setting(values, Vec::new(), span);
        }
        if let Some(at) = self.variables.iter().position(|known| *known == bare) {
            self.globals.push(crate::transform::lang::GlobalRead { variable: at, member: None });
            return self.node(Kind::Global(at), span);
        }
        if let Some(hint) = refused::variable(bare) {
            let message = format!("`{name}` is not part of the mapping language");
            return self.error(codes::MAPPING_REFUSED, span, message, Some(hint.into()));
        }
        let bound = self.names.iter().filter(|(_, entry)| matches!(entry, Entry::Var(_)));
        let known: Vec<&str> = bound
            .map(|(name, _)| name.trim_start_matches('$'))
            .chain(self.variables.iter().copied())
            .chain(self.definitions.map(|_| "values"))
            .collect();
        let hint = match did_you_mean(bare, known.iter().copied()) {
            Some(similar) => Some(format!("did you mean `${similar}`?")),
            None if known.is_empty() => Some(format!("bind it first: `… as {name} | …`")),
            None => Some(format!("available: {}", list(known.iter().map(|name| format!("`${name}`"))))),
        };
        self.error(codes::MAPPING_UNKNOWN, span, format!("no variable `{name}`"), hint)
    }

    /// Compiles a definition; its name is known from here on.
    pub(crate) fn define(&mut self, def: &parse::Def<&'s str>) -> usize {
        let id = self.defs.len();
        self.defs.push(None);
        let values: Vec<bool> = def.args.iter().map(|name| name.starts_with('$')).collect();
        self.names.push((def.name, Entry::Def { id, values, slots: self.slots, open: true }));
        let at = self.names.len();
        let slots = self.slots;
        for name in &def.args {
            let entry = if name.starts_with('$') { Entry::Var(self.slots) } else { Entry::Filter(self.slots) };
            self.names.push((name, entry));
            self.slots += 1;
        }
        let body = self.term(&def.body);
        self.slots = slots;
        self.names.truncate(at);
        if let Some((_, Entry::Def { open, .. })) = self.names.last_mut() {
            *open = false;
        }
        if let Some(slot) = self.defs.get_mut(id) {
            *slot = Some(Def { body });
        }
        id
    }

    /// Compiles a call of a name that the program itself defines.
    pub(crate) fn call_own(&mut self, name: &'s str, args: &[Term<&'s str>], span: Span) -> Option<Node> {
        let mut found = None;
        for (known, entry) in self.names.iter().rev() {
            match entry {
                Entry::Filter(slot) if *known == name && args.is_empty() => {
                    found = Some(Ok(Kind::Closure(self.slots - slot - 1)));
                }
                Entry::Var(slot) if args.is_empty() && known.strip_prefix('$') == Some(name) => {
                    found = self.is_parameter(*slot).then(|| Ok(Kind::Var(self.slots - slot - 1)));
                }
                Entry::Def { id, values, slots, open } if *known == name && values.len() == args.len() => {
                    found = Some(Err((*id, values.clone(), *slots, *open)));
                }
                _ => {}
            }
            if found.is_some() {
                break;
            }
        }
        match found? {
            Ok(kind) => Some(self.node(kind, span)),
            Err((_, _, _, true)) => {
                let message = format!("`{name}` calls itself");
                let hint = "use `..`, `walk(f)`, `reduce` or `range(n)`, which always end".to_owned();
                Some(self.error(codes::MAPPING_REFUSED, span, message, Some(hint)))
            }
            Err((id, values, slots, false)) => Some(self.call_def(id, &values, slots, args, span)),
        }
    }

    /// Returns whether a variable is a parameter. jq lets a parameter `$x` also be called as `x`.
    pub(crate) fn is_parameter(&self, slot: usize) -> bool {
        self.names.iter().any(|(_, entry)| match entry {
            Entry::Def { values, slots, open: true, .. } => (*slots..slots + values.len()).contains(&slot),
            _ => false,
        })
    }

    pub(crate) fn call_def(
        &mut self,
        id: usize,
        values: &[bool],
        slots: usize,
        args: &[Term<&'s str>],
        span: Span,
    ) -> Node {
        let args: Vec<Arg> = args
            .iter()
            .zip(values)
            .map(|(arg, value)| if *value { Arg::Value(self.term(arg)) } else { Arg::Filter(self.term(arg)) })
            .collect();
        self.node(Kind::Call(id, args.into(), self.slots - slots), span)
    }

    /// Compiles a call of a library function, which is compiled on its first call.
    pub(crate) fn call_library(&mut self, name: &'s str, args: &[Term<&'s str>], span: Span) -> Option<Node> {
        let def = LIBRARY.iter().find(|def| def.name == name && def.args.len() == args.len())?;
        let id = match self.library.get(&(def.name, def.args.len())) {
            Some(id) => *id,
            None => {
                let names = std::mem::take(&mut self.names);
                let slots = std::mem::take(&mut self.slots);
                let levels = std::mem::take(&mut self.levels);
                let id = self.define(def);
                (self.names, self.slots, self.levels) = (names, slots, levels);
                self.library.insert((def.name, def.args.len()), id);
                id
            }
        };
        let values: Vec<bool> = def.args.iter().map(|name| name.starts_with('$')).collect();
        Some(self.call_def(id, &values, 0, args, span))
    }

    /// Returns the span of a call: its name and its arguments, if there are any.
    pub(crate) fn call_span(&self, name: &str, nodes: &[Node]) -> Span {
        let span = nodes.iter().fold(self.span(name), |span, node| union(span, node.span));
        if nodes.is_empty() { span } else { self.widened(span, "", ")") }
    }
}
