//! Exchanges, which route messages to queues.

use crate::endpoint::topology::Binding;
use crate::message::{Field, Headers, Text};

use super::topic;

/// The way in which an exchange compares a message with its bindings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Direct,
    Topic,
    Fanout,
    Headers,
}

impl Kind {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        [Self::Direct, Self::Topic, Self::Fanout, Self::Headers].into_iter().find(|kind| kind.name() == name)
    }

    /// Returns the name in AMQP.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Topic => "topic",
            Self::Fanout => "fanout",
            Self::Headers => "headers",
        }
    }
}

/// An exchange with its bindings.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub(crate) kind: Kind,
    bindings: Vec<Binding>,
}

impl Exchange {
    pub(crate) fn new(kind: Kind) -> Self {
        Self { kind, bindings: Vec::new() }
    }

    /// Binds a queue. Repeated bindings change nothing. The error is one sentence.
    pub(crate) fn bind(&mut self, binding: &Binding) -> Result<(), String> {
        let mode = binding.arguments.get(MATCH);
        if self.kind == Kind::Headers && mode.is_some_and(|mode| !matches!(mode.as_str(), Some("all" | "any"))) {
            return Err(format!(
                "binding queue `{}` to exchange `{}`: `x-match` must be `all` or `any`: PRECONDITION_FAILED",
                binding.queue, binding.exchange
            ));
        }
        if !self.bindings.contains(binding) {
            self.bindings.push(binding.clone());
        }
        Ok(())
    }

    /// Removes a binding, if it exists.
    pub(super) fn unbind(&mut self, binding: &Binding) {
        self.bindings.retain(|one| one != binding);
    }

    /// Removes all bindings of a deleted queue.
    pub(super) fn unbind_queue(&mut self, queue: &str) {
        self.bindings.retain(|binding| binding.queue != queue);
    }

    /// Returns the queues for a message, each one once.
    pub(crate) fn queues(&self, routing_key: &str, headers: &Headers) -> Vec<Text> {
        let mut queues: Vec<Text> = Vec::new();
        for binding in &self.bindings {
            let fits = match self.kind {
                Kind::Direct => binding.routing_key == routing_key,
                Kind::Topic => topic::matches(&binding.routing_key, routing_key),
                Kind::Fanout => true,
                Kind::Headers => fits(&binding.arguments, headers),
            };
            if fits && !queues.contains(&binding.queue) {
                queues.push(binding.queue.clone());
            }
        }
        queues
    }
}

/// The argument that decides whether `all` or `any` of a binding's arguments must match.
const MATCH: &str = "x-match";

/// Checks whether headers match a binding's arguments. Arguments that begin with `x-` do not count.
fn fits(arguments: &Headers, headers: &Headers) -> bool {
    let mut wanted = arguments.iter().filter(|(name, _)| !name.starts_with("x-"));
    let fits = |(name, value): (&Text, &Field)| headers.get(name).is_some_and(|found| same(value, found));
    if arguments.get(MATCH).and_then(Field::as_str) == Some("any") { wanted.any(fits) } else { wanted.all(fits) }
}

/// Compares values, and numbers regardless of their width. Void only requires the header to exist.
fn same(wanted: &Field, found: &Field) -> bool {
    matches!(wanted, Field::Void)
        || wanted == found
        || matches!((wanted.as_i64(), found.as_i64()), (Some(a), Some(b)) if a == b)
        || matches!((wanted, found), (Field::F32(a), Field::F64(b)) | (Field::F64(b), Field::F32(a)) if f64::from(*a) == *b)
}
