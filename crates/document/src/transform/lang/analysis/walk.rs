//! The walk through a program, which computes the outputs of each node.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use crate::transform::lang::Code;
use crate::transform::lang::node::{Arg, Kind, Node, Span};

use super::cases::{Optional, touch};
use super::env::{Env, up};
use super::operators::assignment;
use super::shape::{Field, Shape};
use super::{Context, Finding};

/// Maximum number of visits to nodes.
const FUEL: usize = 200_000;
/// Maximum nesting of nodes.
const MAX_LEVELS: usize = 2_000;
/// Step numbers for a key and a condition, which the surrounding node checks.
pub(super) const KEY: usize = usize::MAX;
const CONDITION: usize = usize::MAX - 1;

/// Outputs of a node.
#[derive(Clone, Debug)]
pub(super) struct Outs {
    pub(super) shape: Shape,
    /// Whether the node always has an output, and never fails.
    pub(super) sure: bool,
}

impl Outs {
    pub(super) fn sure(shape: Shape) -> Self {
        Self { shape, sure: true }
    }

    /// Returns outputs that may be missing or end with a failure.
    pub(super) fn maybe(shape: Shape) -> Self {
        Self { shape, sure: false }
    }
}

/// Observations at one place of the program.
#[derive(Debug, Default)]
struct Seen {
    /// Whether it was right at least once.
    right: bool,
    /// The mistake, if there was one.
    wrong: Option<Finding>,
}

/// State of a walk.
pub(super) struct Walk<'p> {
    pub(super) code: &'p Code,
    pub(super) source: &'p str,
    variables: &'p [Shape],
    /// Whether a mistake produces an unknown value, so that it is reported only once.
    pub(super) tells: bool,
    fuel: usize,
    levels: usize,
    /// Number of surrounding expressions that catch failures.
    pub(super) guarded: usize,
    /// Observations by the address of a node and the number of a step, and in a case also by the call that led there.
    seen: BTreeMap<(usize, usize, Span), Seen>,
    /// Whether the documents are those of a [case](super::cases).
    pub(super) in_case: bool,
    /// The innermost call that is written in the program, not in the library.
    call: Span,
    /// The optional members that were read.
    pub(super) touched: Vec<Arc<Optional>>,
}

impl<'p> Walk<'p> {
    pub(super) fn new(code: &'p Code, Context { source, variables }: Context<'p>, in_case: bool) -> Self {
        Self {
            code,
            source,
            variables,
            tells: true,
            fuel: FUEL,
            levels: 0,
            guarded: 0,
            seen: BTreeMap::new(),
            in_case,
            call: None,
            touched: Vec::new(),
        }
    }

    /// Returns the shape of the program's outputs.
    pub(super) fn program(&mut self, input: &Shape) -> Shape {
        let code = self.code;
        self.node(&code.main, &Rc::new(Env::Root), input).shape
    }

    /// Returns the findings, or `None` if the program was too large to analyze.
    pub(super) fn findings(&mut self) -> Option<Vec<Finding>> {
        // A case is about one document, so a single failure counts.
        let counts = |seen: &Seen| self.in_case || !seen.right;
        let wrong = std::mem::take(&mut self.seen).into_values().filter(counts).filter_map(|seen| seen.wrong);
        (self.fuel > 0).then(|| wrong.collect())
    }

    /// Returns the number of visits so far.
    pub(super) fn spent(&self) -> usize {
        FUEL - self.fuel
    }

    /// Notes that the program reads a member, if documents may lack it.
    pub(super) fn touch(&mut self, value: &Shape, key: &str) {
        let field = value.object.as_ref().and_then(|object| object.fields.get(key));
        if let Some(Field { optional: Some(optional), certain, shape, .. }) = field
            && !self.in_case
            && (!certain || shape.look().null)
        {
            touch(&mut self.touched, optional);
        }
    }

    /// Analyzes a condition, and reports one that changes a value.
    pub(super) fn tested(&mut self, condition: &'p Node, env: &Rc<Env<'p>>, input: &Shape) -> Outs {
        let outs = self.node(condition, env, input);
        if !self.in_case && !outs.shape.is_never() {
            let wrong = match &condition.kind {
                Kind::Closure(hops) => match up(env, *hops).as_ref() {
                    Env::Filter(filter, ..) => assignment(filter),
                    _ => None,
                },
                _ => assignment(condition),
            };
            self.saw(condition, CONDITION, wrong);
        }
        outs
    }

    /// Spends one visit. Returns whether any are left.
    pub(super) fn spend(&mut self) -> bool {
        self.fuel = self.fuel.saturating_sub(1);
        self.fuel > 0
    }

    /// Records a correct step of a node, or its mistake. A mistake in the library counts at its call, or not at all.
    pub(super) fn saw(&mut self, node: &Node, step: usize, wrong: Option<Finding>) {
        let call = self.call.filter(|_| self.in_case);
        let seen = self.seen.entry((std::ptr::from_ref(node) as usize, step, call)).or_default();
        match (wrong, node.span.is_some(), call) {
            (Some(wrong), true, _) => seen.wrong = Some(seen.wrong.take().unwrap_or(wrong)),
            (Some(wrong), false, Some((start, end))) => {
                seen.wrong = Some(Finding { span: start as usize..end as usize, ..wrong });
            }
            (Some(_), false, None) => {}
            (None, ..) => seen.right = true,
        }
    }

    /// Returns the outputs of a node for an input.
    pub(super) fn node(&mut self, node: &'p Node, env: &Rc<Env<'p>>, input: &Shape) -> Outs {
        if !self.spend() || self.levels >= MAX_LEVELS {
            self.fuel = 0;
            return Outs::maybe(Shape::anything());
        }
        if input.is_never() {
            return Outs::maybe(Shape::default());
        }
        self.levels += 1;
        let outs = self.node_of(node, env, input);
        self.levels -= 1;
        outs
    }

    fn node_of(&mut self, node: &'p Node, env: &Rc<Env<'p>>, input: &Shape) -> Outs {
        match &node.kind {
            Kind::Identity => Outs::sure(input.clone()),
            Kind::Recurse => Outs::sure(Shape::anything()),
            Kind::Empty | Kind::Break(_) => Outs::maybe(Shape::default()),
            Kind::Const(value) => Outs::sure(self.constant(value, node.span)),
            Kind::Var(hops) => match up(env, *hops).as_ref() {
                Env::Value(shape, _) => Outs::sure(shape.weak()),
                _ => Outs::sure(Shape::anything()),
            },
            Kind::Setting(value) => Outs::sure(Shape::type_of(value)),
            Kind::Global(at) => Outs::sure(self.variables.get(*at).map_or_else(Shape::anything, Shape::clone)),
            Kind::Closure(hops) => match up(env, *hops).as_ref() {
                Env::Filter(filter, outer, _) => self.node(filter, outer, input),
                _ => Outs::maybe(Shape::anything()),
            },
            Kind::Path(base, steps) => self.path(node, base, steps, env, input),
            Kind::Pipe(left, right) => {
                let left = self.node(left, env, input);
                let right = self.node(right, env, &left.shape);
                Outs { sure: left.sure && right.sure, ..right }
            }
            Kind::Bind(source, pattern, body) => {
                let bound = self.node(source, env, input);
                let (inner, sure) = self.bind(pattern, env, env, &bound.shape);
                let body = self.node(body, &inner, input);
                Outs { sure: bound.sure && sure && body.sure, ..body }
            }
            Kind::Comma(parts) => {
                let all: Vec<Outs> = parts.iter().map(|part| self.node(part, env, input)).collect();
                let sure = all.iter().all(|outs| outs.sure);
                let shape = all.into_iter().map(|outs| outs.shape).reduce(Shape::join).unwrap_or_default();
                Outs { shape, sure }
            }
            Kind::Array(inner) => self.array(inner, env, input),
            Kind::Record(keys, values) => self.record(node, keys.all.iter(), values, env, input),
            Kind::Object(entries) => self.object(node, entries, env, input),
            Kind::Interpolate(encoding, pieces) => self.interpolated(node, *encoding, pieces, env, input),
            Kind::Format(_) => Outs::maybe(Shape::text()),
            Kind::Not(inner) => {
                let outs = self.node(inner, env, input);
                let shape = Shape { yes: outs.shape.may_be_false(), no: outs.shape.may_be_true(), ..Shape::default() };
                Outs { shape, sure: outs.sure }
            }
            Kind::And(left, right) => self.both(left, right, env, input, true),
            Kind::Or(left, right) => self.both(left, right, env, input, false),
            Kind::Alternative(left, right) => {
                self.guarded += 1;
                let first = self.node(left, env, input);
                self.guarded -= 1;
                if first.sure && !first.shape.may_be_false() {
                    return first;
                }
                let other = self.node(right, env, input);
                Outs { shape: first.shape.that_holds().join(other.shape), sure: other.sure }
            }
            Kind::If(condition, then, otherwise) => self.branches(condition, then, otherwise, env, input),
            Kind::Try(body, catch) => {
                self.guarded += 1;
                let tried = self.node(body, env, input);
                self.guarded -= 1;
                let Some(catch) = catch else { return Outs { sure: false, ..tried } };
                let caught = self.node(catch, env, &Shape::anything());
                Outs { shape: tried.shape.join(caught.shape), sure: tried.sure || caught.sure && body.one }
            }
            Kind::Negate(inner) => self.negate(node, inner, env, input),
            Kind::Math(op, left, right, repeat) => {
                let (l, r) = (self.node(left, env, input), self.node(right, env, input));
                let shape = self.math(node, *op, &l.shape, &r.shape, *repeat);
                Outs { shape, sure: false }
            }
            Kind::Compare(op, left, right) => {
                let (l, r) = (self.node(left, env, input), self.node(right, env, input));
                let shape = super::operators::compare(*op, &l.shape, &r.shape);
                let wrong = [(left, &r.shape), (right, &l.shape)];
                let wrong = wrong.into_iter().find_map(|(text, other)| super::operators::never_equal(*op, text, other));
                self.saw(node, 0, wrong.filter(|_| !self.in_case));
                Outs { shape, sure: l.sure && r.sure }
            }
            Kind::Reduce(fold) => self.reduce(fold, env, input),
            Kind::Foreach(fold, extract) => self.foreach(fold, extract.as_deref(), env, input),
            Kind::Label(body) => {
                let inner = Rc::new(Env::Label(Rc::clone(env)));
                let outs = self.node(body, &inner, input);
                // `break` may end the body early, so only the first outputs are certain.
                Outs::maybe(outs.shape.weak())
            }
            Kind::Assign(..) | Kind::Update(..) | Kind::UpdateMath(..) | Kind::UpdateAlternative(..) => {
                self.updated(node, env, input)
            }
            Kind::Call(def, args, hops) => {
                let Some(Some(def)) = self.code.defs.get(*def) else { return Outs::maybe(Shape::anything()) };
                let mut scope = up(env, *hops);
                let mut sure = true;
                for arg in args {
                    scope = Rc::new(match arg {
                        Arg::Filter(filter) => Env::Filter(filter, Rc::clone(env), scope),
                        Arg::Value(value) => {
                            let outs = self.node(value, env, input);
                            sure &= outs.sure;
                            Env::Value(Rc::new(outs.shape), scope)
                        }
                    });
                }
                let call = self.call;
                self.call = node.span.or(call);
                let outs = self.node(&def.body, &scope, input);
                self.call = call;
                Outs { sure: outs.sure && sure, ..outs }
            }
            Kind::Native(native, args) => self.native(node, *native, args, env, input),
            Kind::Special(special, args) => self.special(node, *special, args, env, input),
            Kind::Regex(op, _, with) => self.regex(node, *op, with.as_deref(), env, input),
            Kind::Table(name, table) => self.table(node, name, table, input),
            Kind::FromXml(contract) => Outs::sure(contract.outline().as_ref().map_or_else(Shape::anything, Shape::of)),
            Kind::ToXml(_) => Outs::sure(Shape::text()),
        }
    }

    fn branches(
        &mut self,
        condition: &'p Node,
        then: &'p Node,
        otherwise: &'p Node,
        env: &Rc<Env<'p>>,
        input: &Shape,
    ) -> Outs {
        let truth = self.tested(condition, env, input);
        match (truth.shape.may_be_true(), truth.shape.may_be_false()) {
            (true, true) => {
                // The branch that a value takes does not depend on its position alone.
                let input = input.weak();
                let holds = self.narrowed(condition, env, &input, true);
                let fails = self.narrowed(condition, env, &input, false);
                let (then, otherwise) = (self.node(then, env, &holds), self.node(otherwise, env, &fails));
                let sure = truth.sure && then.sure && otherwise.sure;
                Outs { shape: then.shape.join(otherwise.shape), sure }
            }
            (true, false) => {
                let then = self.node(then, env, input);
                Outs { sure: truth.sure && then.sure, ..then }
            }
            (false, true) => {
                let otherwise = self.node(otherwise, env, input);
                Outs { sure: truth.sure && otherwise.sure, ..otherwise }
            }
            (false, false) => Outs::maybe(Shape::default()),
        }
    }

    /// Analyzes `and` if `wanted` is true, and `or` otherwise.
    fn both(&mut self, left: &'p Node, right: &'p Node, env: &Rc<Env<'p>>, input: &Shape, wanted: bool) -> Outs {
        let first = self.tested(left, env, input);
        let (holds, ends) = match wanted {
            true => (first.shape.may_be_true(), first.shape.may_be_false()),
            false => (first.shape.may_be_false(), first.shape.may_be_true()),
        };
        let mut found = Shape::default();
        if ends {
            found = Shape::one_truth(!wanted);
        }
        let mut sure = first.sure;
        if holds {
            // The right side only runs if the left side does not decide the result.
            let input = self.narrowed(left, env, input, wanted);
            let second = self.tested(right, env, &input);
            sure &= second.sure;
            let truth = Shape { yes: second.shape.may_be_true(), no: second.shape.may_be_false(), ..Shape::default() };
            found = found.join(truth);
        }
        Outs { shape: found, sure }
    }
}
