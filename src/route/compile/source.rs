//! The sources of a route: its queue, and everything that feeds this queue.

use std::ops::Range;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::found::SINGLE_ACTIVE_CONSUMER;
use crate::endpoint::settings::AmqpSource;
use crate::endpoint::topology::{Owner, Queue};
use crate::message::{Field, Text};
use crate::route::engine::expression::Expression;
use crate::route::engine::sequence::Sequence;
use crate::route::kind::{SourceKind, WrittenSource};
use crate::route::model::Route;
use crate::route::plan::batcher::row_reader;
use crate::route::plan::door::Door;
use crate::route::plan::source::ExternalSource;
use crate::transform::VARIABLES;

use super::Compiler;
use super::endpoint::{REPEATED_DELIVERY_LIMIT, quorum};
use super::stateful::Senders;

/// The size limit of a queue that elects an instance. Its messages are tiny.
const LOCK_BYTES: usize = 1 << 20;

/// The compiled key `from`.
pub(super) struct Sources {
    pub(super) queue: AmqpSource,
    pub(super) door: Option<Door>,
    pub(super) external: Vec<ExternalSource>,
}

impl Compiler<'_> {
    /// Compiles the sources. Without `amqp`, the queue has the name of the route.
    pub(super) fn sources(&mut self, name: &str, route: &Route) -> Option<Sources> {
        let (from, span) = (&route.from.value, &route.from.span);
        let kinds: Vec<&SourceKind> = self.kinds(from, &[], span).collect();
        let http = kinds.iter().find_map(|kind| if let SourceKind::Http(http) = kind { Some(http) } else { None });
        let amqp = kinds.iter().find_map(|kind| if let SourceKind::Amqp(amqp) = kind { Some(amqp) } else { None });
        let queue = amqp.cloned().or_else(|| {
            let span = http.map(|http| &http.path.span).or(from.kinds.first().map(|(key, _)| &key.span))?;
            Some(AmqpSource::named(Spanned { value: name.replace('/', "."), span: span.clone() }))
        });
        let external = from.kinds.iter().filter_map(|(key, kind)| match (kind, &queue) {
            (SourceKind::External(written), Some(queue)) => Some(self.external(written, &key.span, &queue.queue)),
            _ => None,
        });
        // All mistakes are reported, not only the first one.
        let external: Vec<_> = external.collect();
        self.keeps_order(route, external.iter().flatten());
        self.stateful.is_triggered = external.iter().flatten().any(|source| source.feed.is_trigger());
        let queue = queue?;
        self.queue(&queue, self.waits.ordered);
        let door = match http {
            Some(http) => Some(self.door(http, route)?),
            None => None,
        };
        let callers = door.as_ref().and_then(|door| door.callers.as_ref()).map_or(0, Vec::len);
        self.stateful.senders = Senders { callers, at_broker: amqp.is_some() };
        Some(Sources { queue, door, external: external.into_iter().collect::<Option<_>>()? })
    }

    /// Registers an expression that must tell messages apart, such as a key or the name of a file.
    pub(crate) fn identifies(&mut self, expression: &Expression, span: &Range<usize>) {
        let program = expression.program();
        let is_header_only = VARIABLES.iter().zip(program.uses()).all(|(name, is_used)| !is_used || *name == "headers");
        let headers: Option<Vec<_>> = program.members("headers").map(|name| name.map(str::to_owned)).collect();
        if let Some(headers) = headers
            .filter(|_| is_header_only && !expression.reads_document() && program.step_variables().next().is_none())
        {
            self.stateful.identifiers.push((span.clone(), headers));
        }
    }

    /// Returns whether the route gets files in batches. Reports the identifiers that are the same for all of them.
    pub(super) fn batches(&mut self, sources: &[ExternalSource], steps: &Sequence) -> bool {
        let shared = row_reader(steps).and_then(|_| sources.iter().find_map(|source| source.feed.batch_headers()));
        let Some(shared) = shared else { return false };
        for (span, headers) in std::mem::take(&mut self.stateful.identifiers) {
            if headers.iter().all(|name| shared.contains(&name.as_str())) {
                let message = "the route gets a file in batches, and this value is the same for all of them";
                let hint = "add `$headers[\"file-lines\"]`, or use `$properties.message_id`";
                self.error(codes::VALUE_INVALID, &span, message, hint);
            }
        }
        true
    }

    fn external(&mut self, written: &WrittenSource, span: &Range<usize>, queue: &str) -> Option<ExternalSource> {
        let (kind, feed) = (written.kind, written.keys.compile(span, self)?);
        let lock = feed.is_exclusive().then(|| Text::from(format!("{queue}.{kind}.lock")));
        if let Some(name) = lock.clone() {
            let mut arguments = quorum(REPEATED_DELIVERY_LIMIT, LOCK_BYTES);
            arguments.insert(SINGLE_ACTIVE_CONSUMER.into(), Field::Bool(true));
            self.topology.queues.push(Queue { name, arguments, owner: Owner::Bus });
        }
        Some(ExternalSource { kind, lock, feed })
    }
}
