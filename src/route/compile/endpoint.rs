//! The endpoints of a route: its exchanges, queues and bindings, and the addresses to which it sends.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes, did_you_mean};
use crate::endpoint::BrokerAddress;
use crate::endpoint::SHORT_STRING;
use crate::endpoint::declaration::Declaration;
use crate::endpoint::found::SINGLE_ACTIVE_CONSUMER;
use crate::endpoint::settings::{AmqpBinding, AmqpSource, AmqpTarget, Endpoint, ExchangeKind, Kind, Matching};
use crate::endpoint::topology::{Binding, Exchange, MAX_LENGTH_BYTES, Owner, Queue};
use crate::message::{Field, Text};
use crate::route::engine::external::ExternalTarget;
use crate::route::engine::target::Target;
use crate::route::kind::{TargetKind, WrittenTarget};
use crate::route::plan::dead_letter_queue;
use crate::route::plan::durability::Durability;
use crate::transform::Wanted;

use super::{Compiler, backticks};

/// The number of times that a message can return to its queue, before the broker moves it to the dead-letter queue.
const DELIVERY_LIMIT: i64 = 50;
/// The limit for dead-letter and wait queues. Dead letters can be read and returned any number of times.
pub(super) const REPEATED_DELIVERY_LIMIT: i64 = 1_000_000;

/// Returns the arguments of a queue that refuses further messages when it holds this many bytes.
pub(super) fn quorum(delivery_limit: i64, bytes: usize) -> BTreeMap<Text, Field> {
    BTreeMap::from([
        (Text::borrowed(MAX_LENGTH_BYTES), Field::I64(i64::try_from(bytes).unwrap_or(i64::MAX))),
        (Text::from("x-queue-type"), Field::text("quorum")),
        (Text::from("x-overflow"), Field::text("reject-publish")),
        (Text::from("x-delivery-limit"), Field::I64(delivery_limit)),
    ])
}

impl Compiler<'_> {
    /// Declares the queue of the route, its dead-letter queue and its bindings.
    pub(super) fn queue(&mut self, source: &AmqpSource, ordered: bool) {
        self.queue_name(&source.queue);
        if let Some(prefetch) = source.prefetch.as_ref().filter(|prefetch| !(1..=1000).contains(&prefetch.value)) {
            let message = format!("a prefetch of {} is out of range", prefetch.value);
            self.error(codes::VALUE_INVALID, &prefetch.span, message, "write a number from 1 to 1000");
        }
        let queue = Text::from(source.queue.value.as_str());
        let letters = quorum(REPEATED_DELIVERY_LIMIT, self.library.queues.dead_letters);
        self.topology.queues.push(Queue { name: dead_letter_queue(&queue), arguments: letters, owner: Owner::Bus });
        let queue = self.source_queue(source, ordered);
        let (name, declare) = (queue.name.clone(), queue.is_declared());
        self.topology.queues.push(queue);
        for binding in &source.bindings {
            if !declare {
                let message = "with `declare: false`, the bus declares no bindings";
                self.error(
                    codes::VALUE_INVALID,
                    &binding.exchange.span,
                    message,
                    "remove `bindings` or `declare: false`",
                );
            }
            self.binding(&name, binding, declare);
        }
    }

    /// Returns the queue of the route, with the arguments of its declaration.
    fn source_queue(&mut self, source: &AmqpSource, ordered: bool) -> Queue {
        let name = Text::from(source.queue.value.as_str());
        let (owner, arguments) = match source.declaration() {
            Declaration::Full => (Owner::Shared, self.arguments(&name, ordered)),
            Declaration::Never => (Owner::Others, self.arguments(&name, ordered)),
            Declaration::Durable => (Owner::Shared, BTreeMap::new()),
            Declaration::Quorum => (Owner::Shared, [("x-queue-type".into(), Field::text("quorum"))].into()),
        };
        if ordered
            && let Some(declare) = &source.declare
            && matches!(declare.value, Declaration::Durable | Declaration::Quorum)
        {
            let message = format!("the route keeps order, so its queue needs `{SINGLE_ACTIVE_CONSUMER}`");
            let hint =
                "remove `declare`, or write `declare: false` and let the other program declare the queue with it";
            self.error(codes::VALUE_INVALID, &declare.span, message, hint);
        }
        Queue { name, arguments, owner }
    }

    /// Returns the arguments of a queue that the route consumes, with all guarantees.
    pub(super) fn arguments(&self, source: &str, ordered: bool) -> BTreeMap<Text, Field> {
        let mut arguments = quorum(DELIVERY_LIMIT, self.library.queues.source);
        arguments.insert("x-dead-letter-exchange".into(), Field::text(""));
        arguments.insert("x-dead-letter-routing-key".into(), Field::text(dead_letter_queue(source).as_str()));
        arguments.insert("x-dead-letter-strategy".into(), Field::text("at-least-once"));
        if ordered {
            arguments.insert(SINGLE_ACTIVE_CONSUMER.into(), Field::Bool(true));
        }
        arguments
    }

    fn binding(&mut self, queue: &Text, binding: &AmqpBinding, declare: bool) {
        let (kind, place) = (binding.kind, &binding.exchange.span);
        let key = binding.routing_key.as_ref().map(|key| key.value.as_str()).unwrap_or_default();
        if key.is_empty() && kind.uses_routing_key() {
            let message = format!("a binding to the {} exchange needs a routing key", kind.name());
            self.error(codes::VALUE_INVALID, place, message, "add `routing_key: …`; for a topic, `#` matches all");
        }
        let mut arguments: BTreeMap<Text, Field> =
            binding.headers.iter().map(|(name, value)| (Text::from(name.as_str()), value.0.clone())).collect();
        if kind == ExchangeKind::Headers {
            if arguments.is_empty() {
                let message = "a binding to the headers exchange needs headers to compare";
                self.error(codes::VALUE_INVALID, place, message, "add `headers: { name: value }`");
            }
            if let Some(name) = binding.headers.keys().find(|name| name.starts_with("x-")) {
                let message = format!("the broker does not compare the header `{name}`: its name begins with `x-`");
                self.error(codes::VALUE_INVALID, place, message, "compare a header with another name");
            }
            let matching = binding.matching.as_ref().map_or(Matching::All, |matching| matching.value);
            arguments.insert("x-match".into(), Field::text(matching.name()));
        } else if !arguments.is_empty() || binding.matching.is_some() {
            let message = format!("a {} exchange does not compare headers", kind.name());
            self.error(codes::VALUE_INVALID, place, message, "add `kind: headers`, or remove `headers` and `match`");
        }
        self.exchange(&binding.exchange, kind.name(), declare);
        self.durability(Some(&binding.exchange), declare, binding.durable.as_ref());
        let exchange = Text::from(binding.exchange.value.as_str());
        self.topology.bindings.push(Binding { queue: queue.clone(), exchange, routing_key: key.into(), arguments });
    }

    fn queue_name(&mut self, queue: &Spanned<String>) {
        // Leaves room for `.dlq` and `.retry.<ms>`.
        if queue.value.is_empty() || queue.value.len() > SHORT_STRING - 25 {
            self.error(codes::VALUE_INVALID, &queue.span, "a queue name must have 1 to 230 bytes", "shorten the name");
        }
        if queue.value.starts_with("amq.") {
            let message = format!("the name `{}` is reserved for the broker", queue.value);
            self.error(codes::VALUE_INVALID, &queue.span, message, "choose a name that does not begin with `amq.`");
        }
    }

    fn exchange(&mut self, name: &Spanned<String>, kind: &'static str, declare: bool) {
        if name.value.is_empty() || name.value.len() > SHORT_STRING {
            let message = "an exchange name must have 1 to 255 bytes";
            self.error(codes::VALUE_INVALID, &name.span, message, "omit `exchange` for the default exchange");
            return;
        }
        let declare = declare && !is_built_in(name);
        let exchange = Exchange { name: name.value.as_str().into(), kind: kind.into(), declare };
        if !self.topology.exchanges.contains(&exchange) {
            self.topology.exchanges.push(exchange);
        }
    }

    /// Records the key `durable` of an endpoint.
    fn durability(&mut self, exchange: Option<&Spanned<String>>, declare: bool, written: Option<&Spanned<bool>>) {
        let Some(Spanned { value: durable, span }) = written.cloned() else { return };
        let Some(name) = exchange.filter(|name| declare && !is_built_in(name)) else {
            let message = "`durable` has no effect, because this endpoint declares no exchange";
            return self.error(codes::VALUE_INVALID, &span, message, "remove `durable`");
        };
        self.durability.push(Durability { exchange: name.as_str().into(), durable, file: self.file.clone(), span });
    }

    /// Returns the kinds of an endpoint, and reports wrong keys. The endpoint also has `options`. If it has no kind, an
    /// unknown key is reported as an unknown endpoint, unless it resembles an option.
    pub(super) fn kinds<'e, K: Kind>(
        &mut self,
        endpoint: &'e Endpoint<K>,
        options: &[&'static str],
        span: &Range<usize>,
    ) -> impl Iterator<Item = &'e K> + use<'e, K> {
        let is_named = !endpoint.kinds.is_empty();
        for key in &endpoint.unknown {
            let name = &key.value;
            let similar = did_you_mean(name, options.iter().chain(K::NAMES).copied());
            let hint = match similar {
                Some(similar) => format!("write `{similar}`"),
                None if is_named && !options.is_empty() => {
                    format!("known keys: {}", backticks(&[K::NAMES, options].concat()))
                }
                None => format!("known endpoints: {}", backticks(K::NAMES)),
            };
            let is_option = similar.is_some_and(|similar| options.contains(&similar));
            if is_option || (is_named && !options.is_empty()) {
                self.error(codes::YAML_UNKNOWN_KEY, &key.span, format!("unknown key `{name}`"), hint);
            } else {
                self.error(codes::ENDPOINT_UNKNOWN, &key.span, format!("unknown endpoint `{name}`"), hint);
            }
        }
        if !is_named && endpoint.unknown.is_empty() {
            self.error(codes::ENDPOINT_UNKNOWN, span, "no endpoint is named", "write `amqp: { … }`");
        }
        if let ([(first, _), (second, _), ..], false) = (endpoint.kinds.as_slice(), K::COMBINES) {
            let message = format!("`{}` and `{}` exclude each other", first.value, second.value);
            self.error(codes::STEP_SHAPE, &second.span, message, "keep one of them");
        }
        endpoint.kinds.iter().map(|(_, kind)| kind)
    }

    /// Compiles the endpoint of a step that also has `options`.
    pub fn target(
        &mut self,
        endpoint: &Endpoint<TargetKind>,
        options: &[&'static str],
        span: &Range<usize>,
    ) -> Option<Target> {
        match self.kinds(endpoint, options, span).next()? {
            TargetKind::Amqp(amqp) => self.amqp_target(amqp, span),
            TargetKind::Http(http) => self.http_target(http, span),
            TargetKind::External(WrittenTarget { kind, keys }) => {
                let target = ExternalTarget::new(kind, keys.compile(self)?);
                self.repeats(target.keys.is_repeatable(), span);
                Some(Target::External(target))
            }
        }
    }

    /// Does the same for a step that needs a reply.
    pub(crate) fn called_target(
        &mut self,
        endpoint: &Endpoint<TargetKind>,
        options: &[&'static str],
        span: &Range<usize>,
    ) -> Option<Target> {
        let target = self.target(endpoint, options, span)?;
        if let Target::External(ExternalTarget { operation, keys }) = &target
            && !keys.replies()
        {
            let message = format!("the endpoint `{}` sends no reply", operation.system.kind);
            self.error(codes::STEP_SHAPE, span, message, "send the message with `to`");
        }
        Some(target)
    }

    /// Warns if nothing prevents the repetition of a request that is not repeatable.
    pub(super) fn repeats(&mut self, is_repeatable: bool, span: &Range<usize>) {
        if !is_repeatable && !self.library.store {
            let message = "the bus has no store, so a crash can repeat this request";
            let hint =
                "add `store` to `trunkline.yaml`, or write `repeatable: true` if a repeated request does no harm";
            self.report(Diagnostic::warning(codes::HTTP_REPEATED, self.file, span.clone(), message).hint(hint));
        }
    }

    /// Compiles a sending address.
    fn amqp_target(&mut self, amqp: &AmqpTarget, span: &Range<usize>) -> Option<Target> {
        if let Some(exchange) = &amqp.exchange {
            self.exchange(exchange, amqp.kind.name(), amqp.declare);
        }
        self.durability(amqp.exchange.as_ref(), amqp.declare, amqp.durable.as_ref());
        let exchange = Text::from(amqp.exchange.as_ref().map(|name| name.value.as_str()).unwrap_or_default());
        match (&amqp.routing_key, &amqp.routing_key_from) {
            (Some(key), None) => {
                if key.value.len() > SHORT_STRING || (key.value.is_empty() && exchange.is_empty()) {
                    let message = "a routing key has at most 255 bytes, and names a queue if there is no exchange";
                    self.error(codes::VALUE_INVALID, &key.span, message, "write the queue name, or add `exchange`");
                }
                Some(Target::Fixed(BrokerAddress { exchange, routing_key: key.value.as_str().into() }))
            }
            (None, Some(key)) => self
                .expression_of_document(key, Wanted::Text("routing_key_from"))
                .map(|routing_key| Target::Computed { exchange, routing_key: Box::new(routing_key) }),
            (None, None) if !amqp.kind.uses_routing_key() && !exchange.is_empty() => {
                Some(Target::Fixed(BrokerAddress { exchange, routing_key: Text::new() }))
            }
            (None, None) => {
                let hint = "add `routing_key: …`, or `routing_key_from:` with a jq expression";
                self.error(codes::STEP_SHAPE, span, "the endpoint has no routing key", hint);
                None
            }
            (Some(_), Some(second)) => {
                let message = "`routing_key` and `routing_key_from` exclude each other";
                self.error(codes::STEP_SHAPE, &second.span, message, "keep one of them");
                None
            }
        }
    }
}

/// Whether an exchange belongs to the broker. It always exists, and cannot be declared.
fn is_built_in(exchange: &str) -> bool {
    exchange.starts_with("amq.")
}
