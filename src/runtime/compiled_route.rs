//! The interface between the runtime and a compiled route. Tests implement it with routes that panic or never end.

use std::sync::Arc;

use crate::endpoint::topology::Topology;
use crate::endpoint::{BoxFuture, BrokerAddress, Delivery};
use crate::message::{Failure, Message, Text};
use crate::route::engine::target::{Destination, Target};
use crate::route::engine::timer::TimedStep;
use crate::route::error_reply;
use crate::route::plan::Version;
use crate::route::plan::breaker::Breaker;
use crate::route::ports::Ports;
use crate::route::recovery::progress::Progress;
use crate::route::recovery::retry::RetrySchedule;
use crate::route::{Plan, Processed, ReplyAddresses};

/// A compiled route.
pub trait CompiledRoute: Send + Sync + 'static {
    /// Returns the route's name.
    fn name(&self) -> &str;
    /// Returns the version of the route's files. A reload does not touch a route with the same version.
    fn version(&self) -> &Version;
    /// Returns the queue that the route consumes.
    fn queue(&self) -> &str;
    /// Returns the queue to which the route publishes messages for itself, if it has one.
    fn internal_queue(&self) -> Option<&str> {
        None
    }
    /// Returns the steps whose timers return through that queue.
    fn timed_steps(&self) -> Vec<TimedStep> {
        Vec::new()
    }
    /// Returns the largest number of unsettled messages.
    fn prefetch(&self) -> u16;
    /// Returns the most bytes of bodies that may be unsettled, if the route sets a limit.
    fn prefetch_bytes(&self) -> Option<usize> {
        None
    }
    /// Whether messages with the same key are processed in order.
    fn ordered(&self) -> bool {
        false
    }
    /// Returns the key of a message if order is kept, or a failure if the message cannot be processed.
    fn key(&self, _: &Delivery, _: &dyn Ports) -> Result<Option<Text>, Failure> {
        Ok(None)
    }
    /// Returns the exchanges, queues and bindings that the route needs.
    fn topology(&self) -> &Topology;
    /// Returns the exchanges that the route declares as not durable.
    fn transient_exchanges(&self) -> Vec<Text> {
        Vec::new()
    }
    /// Returns the address of its dead letters.
    fn dead_letters(&self) -> BrokerAddress;
    /// Returns the retries after a transient failure.
    fn retries(&self) -> &RetrySchedule;
    /// Returns the settings of the circuit breakers, unless they are off.
    fn breaker(&self) -> Option<&Breaker> {
        None
    }
    /// Returns the endpoints that the route sends to or calls.
    fn endpoints(&self) -> &[Destination] {
        &[]
    }
    /// Returns the endpoints that every message needs.
    fn needed(&self) -> &[Destination] {
        &[]
    }
    /// Whether the route sends requests and waits for replies.
    fn calls(&self) -> bool;
    /// Returns the addresses to which the route may reply, also after a permanent failure; `None` if it does not reply.
    fn replies_to(&self) -> Option<&ReplyAddresses> {
        None
    }
    /// Composes the reply to a request that has failed permanently.
    fn error_reply(&self, failure: &Failure, _: &Delivery, message_id: Option<&Text>, _: &dyn Ports) -> Message {
        error_reply(failure, self.name(), message_id)
    }
    /// Whether the route may read bodies, so that its runs deserve their own tasks.
    fn reads_body(&self) -> bool;
    /// Processes one message with all immediate attempts. Resolves when everything that it sent is confirmed.
    fn process<'a>(
        &'a self,
        delivery: &'a Delivery,
        progress: &'a Progress,
        ports: &'a dyn Ports,
    ) -> BoxFuture<'a, Processed>;
    /// Runs the steps before a dead letter. Resolves when everything that they sent is confirmed.
    fn finish<'a>(
        &'a self,
        _: &'a Delivery,
        _: &'a Failure,
        _: &'a Progress,
        _: &'a dyn Ports,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(std::future::ready(Ok(())))
    }
}

/// Returns routes as trait objects.
pub(crate) fn erased<W: CompiledRoute>(routes: impl IntoIterator<Item = Arc<W>>) -> Vec<Arc<dyn CompiledRoute>> {
    routes.into_iter().map(|route| route as Arc<dyn CompiledRoute>).collect()
}

impl CompiledRoute for Plan {
    fn name(&self) -> &str {
        self.name()
    }

    fn version(&self) -> &Version {
        self.version()
    }

    fn queue(&self) -> &str {
        self.queue()
    }

    fn internal_queue(&self) -> Option<&str> {
        self.internal_queue().map(Text::as_str)
    }

    fn timed_steps(&self) -> Vec<TimedStep> {
        self.all_steps().iter().filter_map(|placed| placed.step.timed(self.name())).collect()
    }

    fn prefetch(&self) -> u16 {
        self.prefetch()
    }

    fn prefetch_bytes(&self) -> Option<usize> {
        self.prefetch_bytes()
    }

    fn ordered(&self) -> bool {
        self.order().is_kept()
    }

    fn key(&self, delivery: &Delivery, ports: &dyn Ports) -> Result<Option<Text>, Failure> {
        self.key(delivery, ports)
    }

    fn topology(&self) -> &Topology {
        self.topology()
    }

    fn transient_exchanges(&self) -> Vec<Text> {
        self.transient_exchanges()
    }

    fn dead_letters(&self) -> BrokerAddress {
        self.dead_letter_address()
    }

    fn retries(&self) -> &RetrySchedule {
        self.retries()
    }

    fn breaker(&self) -> Option<&Breaker> {
        self.breaker()
    }

    fn endpoints(&self) -> &[Destination] {
        self.endpoints()
    }

    fn needed(&self) -> &[Destination] {
        self.needed()
    }

    fn calls(&self) -> bool {
        self.all_steps()
            .iter()
            .any(|placed| placed.step.calls() && placed.step.targets().iter().any(Target::is_at_broker))
    }

    fn replies_to(&self) -> Option<&ReplyAddresses> {
        self.reply().map(|_| self.reply_addresses())
    }

    fn error_reply(
        &self,
        failure: &Failure,
        request: &Delivery,
        message_id: Option<&Text>,
        ports: &dyn Ports,
    ) -> Message {
        self.error_reply(failure, request, message_id, ports)
    }

    fn reads_body(&self) -> bool {
        self.reads_body()
    }

    fn process<'a>(
        &'a self,
        delivery: &'a Delivery,
        progress: &'a Progress,
        ports: &'a dyn Ports,
    ) -> BoxFuture<'a, Processed> {
        Box::pin(self.process(delivery, progress, ports))
    }

    fn finish<'a>(
        &'a self,
        delivery: &'a Delivery,
        failure: &'a Failure,
        progress: &'a Progress,
        ports: &'a dyn Ports,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(self.finish(delivery, failure, progress, ports, None))
    }
}
