//! The compiled program: a tree of nodes, each with its position in the source.

use std::collections::BTreeMap;
use std::sync::Arc;

use jaq_core::ops::{Cmp, Math};

use crate::contract::Contract;
use crate::message::{Near, Text, Value};

use super::builtins::native::Native;
use super::builtins::pattern::Regex;

/// Byte range in the source. `None` for nodes of the library.
pub(crate) type Span = Option<(u32, u32)>;

/// One expression.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) kind: Kind,
    pub(crate) span: Span,
    /// Whether the node has exactly one output, unless it fails.
    pub(crate) one: bool,
    /// Maximum number of members of an object literal, or of a sum that starts with one. Zero for all other nodes.
    pub(crate) members: usize,
}

/// A function of the program or of the library. Its parameters are bound in order before the body runs.
#[derive(Debug)]
pub(crate) struct Def {
    pub(crate) body: Node,
}

/// An argument of a call.
#[derive(Debug)]
pub(crate) enum Arg {
    /// Evaluated before the call, for `$name` parameters.
    Value(Node),
    /// Passed to the function unevaluated.
    Filter(Node),
}

/// The member names of an object literal. They are constant and distinct.
#[derive(Debug)]
pub(crate) struct Names {
    pub(crate) all: Box<[Text]>,
    /// Whether the object that this one is added to has none of these names.
    pub(crate) new: bool,
}

/// A destructuring pattern, as in `.[…] as PATTERN`.
#[derive(Debug)]
pub(crate) enum Pattern {
    Var,
    Parts(Box<[(Node, Pattern)]>),
}

/// One step of a path.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) part: Part,
    /// Whether the step is followed by `?`, which skips values that it cannot access.
    pub(crate) optional: bool,
    pub(crate) near: Near,
}

#[derive(Debug)]
pub(crate) enum Part {
    Key(Text),
    Index(Node),
    Iterate,
    Slice(Option<Node>, Option<Node>),
}

impl Step {
    pub(crate) fn new(part: Part, optional: bool) -> Self {
        let near = if let Part::Key(key) = &part { Near::new(key) } else { Near::default() };
        Self { part, optional, near }
    }

    /// Returns whether the step has exactly one output for each input.
    pub(crate) fn one(&self) -> bool {
        !self.optional
            && match &self.part {
                Part::Key(_) => true,
                Part::Index(index) => index.one,
                Part::Iterate => false,
                Part::Slice(from, to) => [from, to].into_iter().flatten().all(|bound| bound.one),
            }
    }
}

/// A piece of an interpolated string.
#[derive(Debug)]
pub(crate) enum Piece {
    Text(Text),
    Node(Node),
}

/// The encodings of `@name`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    Text,
    Json,
    Csv,
    Tsv,
    Html,
    Uri,
    Urid,
    Sh,
    Base64,
    Base64d,
}

/// Functions over filters that cannot be written in the language itself, or would be too slow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Special {
    Path,
    First,
    Last,
    Limit,
    Skip,
    Range,
    IsEmpty,
    Any,
    All,
    SortBy,
    GroupBy,
    UniqueBy,
    MinBy,
    MaxBy,
    Del,
    GetPath,
    Recurse,
    Walk,
    Error,
    Combinations,
}

/// Operation of a regular expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RegexOp {
    Test,
    Match,
    Capture,
    Scan,
    Split,
    Splits,
    Sub,
}

#[derive(Debug)]
pub(crate) enum Kind {
    Identity,
    Recurse,
    Empty,
    Not(Box<Node>),
    Const(Value),
    /// A value of the project. Another installation can have another one, so the analysis knows only its type.
    Setting(Value),
    /// A bound variable, by the number of bindings in between.
    Var(usize),
    /// A variable of the run.
    Global(usize),
    /// A filter parameter, by the number of bindings in between.
    Closure(usize),
    Path(Box<Node>, Box<[Step]>),
    Pipe(Box<Node>, Box<Node>),
    Bind(Box<Node>, Pattern, Box<Node>),
    Comma(Box<[Node]>),
    Array(Box<Node>),
    /// Distinct constant keys, one value each.
    Record(Names, Box<[Node]>),
    Object(Box<[(Node, Node)]>),
    Interpolate(Format, Box<[Piece]>),
    Format(Format),
    Negate(Box<Node>),
    /// The flag allows string repetition: one side is a constant number.
    Math(Math, Box<Node>, Box<Node>, bool),
    Compare(Cmp, Box<Node>, Box<Node>),
    And(Box<Node>, Box<Node>),
    Or(Box<Node>, Box<Node>),
    Alternative(Box<Node>, Box<Node>),
    If(Box<Node>, Box<Node>, Box<Node>),
    Try(Box<Node>, Option<Box<Node>>),
    Reduce(Box<Fold>),
    Foreach(Box<Fold>, Option<Box<Node>>),
    Label(Box<Node>),
    Break(usize),
    Assign(Box<Node>, Box<Node>),
    Update(Box<Node>, Box<Node>),
    UpdateMath(Box<Node>, Math, Box<Node>),
    UpdateAlternative(Box<Node>, Box<Node>),
    /// A function, its arguments, and the number of bindings between the call and the definition.
    Call(usize, Box<[Arg]>, usize),
    Native(Native, Box<[Node]>),
    Special(Special, Box<[Node]>),
    Regex(RegexOp, Arc<Regex>, Option<Box<Node>>),
    Table(Arc<str>, Arc<BTreeMap<Text, Value>>),
    FromXml(Arc<Contract>),
    ToXml(Arc<Contract>),
}

/// The common part of `reduce` and `foreach`.
#[derive(Debug)]
pub(crate) struct Fold {
    pub(crate) source: Node,
    pub(crate) pattern: Pattern,
    pub(crate) init: Node,
    pub(crate) update: Node,
}

impl Node {
    /// Returns the value of a constant node.
    pub(crate) fn constant(&self) -> Option<&Value> {
        match &self.kind {
            Kind::Const(value) => Some(value),
            _ => None,
        }
    }
}

impl Kind {
    /// Returns whether the node has exactly one output for every input that does not fail.
    pub(crate) fn gives_one(&self, defs: &[Option<Def>]) -> bool {
        match self {
            Self::Identity | Self::Const(_) | Self::Setting(_) | Self::Var(_) | Self::Global(_) => true,
            Self::Array(_) | Self::Record(..) | Self::Format(_) | Self::Table(..) => true,
            Self::FromXml(_) | Self::ToXml(_) => true,
            Self::Recurse | Self::Empty | Self::Closure(_) | Self::Comma(_) | Self::Break(_) => false,
            Self::Path(base, steps) => base.one && steps.iter().all(Step::one),
            Self::Not(inner) | Self::Negate(inner) => inner.one,
            Self::Pipe(left, right) | Self::Math(_, left, right, _) | Self::Compare(_, left, right) => {
                left.one && right.one
            }
            Self::And(left, right) | Self::Or(left, right) | Self::Alternative(left, right) => left.one && right.one,
            Self::Bind(source, pattern, body) => source.one && pattern.one() && body.one,
            Self::Object(entries) => entries.iter().all(|(key, value)| key.one && value.one),
            Self::Interpolate(_, pieces) => pieces.iter().all(|piece| match piece {
                Piece::Text(_) => true,
                Piece::Node(node) => node.one,
            }),
            Self::If(condition, then, otherwise) => condition.one && then.one && otherwise.one,
            Self::Try(body, catch) => body.one && catch.as_ref().is_some_and(|catch| catch.one),
            Self::Reduce(fold) => fold.init.one,
            Self::Foreach(..) | Self::Label(_) => false,
            Self::Assign(path, value) | Self::UpdateMath(path, _, value) | Self::UpdateAlternative(path, value) => {
                value.one && !path.is_whole()
            }
            Self::Update(path, _) => !path.is_whole(),
            Self::Call(def, args, _) => {
                defs.get(*def).and_then(Option::as_ref).is_some_and(|def| def.body.one)
                    && args
                        .iter()
                        .all(|arg| matches!(arg, Arg::Filter(_)) || matches!(arg, Arg::Value(node) if node.one))
            }
            Self::Native(_, args) => args.iter().all(|arg| arg.one),
            Self::Special(special, args) => match special {
                Special::IsEmpty | Special::Any | Special::All | Special::SortBy | Special::GroupBy => true,
                Special::UniqueBy | Special::MinBy | Special::MaxBy | Special::Del => true,
                Special::GetPath => args.iter().all(|arg| arg.one),
                _ => false,
            },
            Self::Regex(op, ..) => matches!(op, RegexOp::Test | RegexOp::Split),
        }
    }
}

impl Node {
    /// Returns whether an update of this path can remove the whole input, so that there is no output.
    fn is_whole(&self) -> bool {
        !matches!(&self.kind, Kind::Path(base, steps) if !steps.is_empty() && matches!(base.kind, Kind::Identity))
    }
}

impl Pattern {
    fn one(&self) -> bool {
        match self {
            Self::Var => true,
            Self::Parts(parts) => parts.iter().all(|(index, pattern)| index.one && pattern.one()),
        }
    }
}
