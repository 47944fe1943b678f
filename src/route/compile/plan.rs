//! Assembles the plan of a route from its compiled parts.

use crate::diagnostic::{Diagnostic, codes};
use crate::message::Text;
use crate::route::engine::profile::Profile;
use crate::route::engine::sequence::Placed;
use crate::route::model::Route;
use crate::route::plan::{Plan, Version, breaker};

use super::Compiler;
use super::document_flow::DocumentFlow;
use super::source::Sources;

impl Compiler<'_> {
    pub(super) fn route(&mut self, name: &str, route: &Route) -> Option<Plan> {
        let sources = self.sources(name, route);
        let accepts = match &route.accepts {
            Some(reference) => self.contract(reference).map(Some),
            None => Some(None),
        };
        self.flow = accepts.clone().map_or_else(DocumentFlow::default, DocumentFlow::of);
        let original = self.flow.clone();
        let order = self.order(route);
        let steps = self.sequence(&route.steps, "");
        let ends = self.stops.drain(..).chain([self.flow.clone()]).collect();
        self.flow.join(ends);
        let reply = self.reply(route);
        let finally = self.finally(route, original);
        let all: Vec<&Placed> = [steps.all(), finally.all()].concat();
        let reads = route.accepts.is_some() || matches!(reply, Some(Some(_)));
        if route.steps.is_empty() && route.reply.is_none() {
            let message = "the route does nothing with its messages";
            self.error(codes::ROUTE_EMPTY, &route.from.span, message, "add `steps`, such as `- to: { amqp: { … } }`");
        } else if !self.sends && route.reply.is_none() {
            let message = "the route sends nothing: its messages end here";
            let diagnostic = Diagnostic::warning(codes::ROUTE_EMPTY, self.file, route.from.span.clone(), message);
            self.report(diagnostic.hint("add a `to`, a `call` or a `reply`"));
        }
        let endpoints = breaker::endpoints(&all);
        let breaker = self.breaker(route);
        let retries = self.retries(route, breaker.as_ref().filter(|_| !endpoints.is_empty()));
        let Sources { queue: source, mut door, external } = sources?;
        if let Some(operation) = door.as_mut().and_then(|door| door.soap.as_mut()) {
            operation.response = self.soap_response(route, reply.as_ref().and_then(Option::as_ref));
        }
        let source = &source;
        // Without a reply, the caller does not wait for the steps.
        if let Some(door) = door.as_ref().filter(|_| route.reply.is_some()) {
            self.fits_door(door, &retries);
        }
        let has_batches = self.batches(&external, &steps);
        let (prefetch, prefetch_bytes) = (self.prefetch(route, source, has_batches), self.prefetch_bytes(source));
        if self.waits.ordered {
            self.fits_in_place(route, &retries);
        } else {
            let delays = self.waits.delays.clone();
            self.wait_queues(&source.queue.value, retries.delayed.iter().chain(&delays).chain(&retries.pause));
        }
        let has_timers = !self.timers.is_empty();
        let internal = self.internal_queue(source);
        self.fits_pace(prefetch);
        let (error_form, reply_addresses) = (self.error_form(route), self.reply_addresses(route));
        let error_type = self.error_type(route);
        let limits = self.library.limits.clone();
        Some(Plan {
            profile: Profile {
                name: name.to_owned(),
                queue: Text::from(source.queue.value.as_str()),
                internal,
                accepts: accepts?,
                limits: limits.clone(),
                replies: route.reply.is_some(),
                reply_addresses: reply_addresses.clone(),
                divides: self.divides,
            },
            description: route.description.clone(),
            file: self.file.clone(),
            queue_span: source.queue.span.clone(),
            prefetch,
            prefetch_bytes,
            order: order?,
            door,
            sources: external,
            has_cursor: self.stateful.has_cursor,
            own_retries: std::mem::take(&mut self.own_retries),
            reads_body: reads || steps.all().iter().any(|placed| placed.step.reads_body()),
            reads_envelope: all.iter().flat_map(|placed| placed.step.targets()).any(|to| to.reads_envelope()),
            uses: std::mem::take(&mut self.uses),
            entrances: std::mem::take(&mut self.entrances),
            // Timers and groups of a step skip the steps before it.
            needed: if has_timers || route.reply.is_some() { Vec::new() } else { breaker::needed(&steps) },
            endpoints,
            steps,
            finally,
            reply,
            error_form: error_form?,
            error_type,
            breaker,
            retries,
            topology: std::mem::take(&mut self.topology),
            durability: std::mem::take(&mut self.durability),
            version: Version {
                files: std::mem::take(&mut self.files).into_values().collect(),
                limits,
                reply_addresses,
                settings: std::mem::take(&mut self.settings),
            },
        })
    }
}
