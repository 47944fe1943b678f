//! The parts of a message's envelope from which an operation computes its URL and its headers.

use std::sync::Arc;

use crate::route::engine::expression::Expression;
use crate::transform::Embedded;

use super::{Body, Operation, Segment};

impl Operation {
    /// Whether the URL or a header depends on this member of a variable, such as `$headers.shop`.
    pub(crate) fn reads(&self, variable: &str, member: &str) -> bool {
        self.members(variable).any(|read| read == member)
    }

    /// Whether the URL or a header depends on a header or on the routing key of the message.
    pub(crate) fn reads_envelope(&self) -> bool {
        self.members("headers").next().is_some() || self.reads("message", "routing_key")
    }

    fn members(&self, variable: &str) -> impl Iterator<Item = &str> {
        let reads_variables = self.programs().any(|program| program.step_variables().next().is_some());
        let assignments = self.assignments.iter().filter(move |_| reads_variables);
        self.programs().chain(assignments).flat_map(move |program| program.members(variable)).flatten()
    }

    fn programs(&self) -> impl Iterator<Item = &Arc<Embedded>> {
        let in_path = self.path.iter().filter_map(|segment| match segment {
            Segment::Value(_, value) | Segment::Url(value) => Some(value),
            Segment::Fixed(_) => None,
        });
        let others = self.query.iter().chain(&self.headers).map(|(_, value)| value);
        let in_envelope = if let Body::Soap { headers, .. } = &self.body { &headers[..] } else { &[] };
        in_path.chain(others).chain(in_envelope.iter().map(|header| &header.value)).map(Expression::program)
    }
}
