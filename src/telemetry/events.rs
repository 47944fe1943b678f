//! All log lines of the running bus: fixed text, and fields from [`super::names::LOG_FIELDS`].

use std::time::Duration;

use tracing::{Level, debug, error, info, warn};

use crate::message::{Failure, Properties, Text};
use crate::route::Outcome;
use crate::route::ports::Handler;

/// Maximum number of queues that one line names.
const NAMED: usize = 20;

fn id(value: Option<&Text>) -> &str {
    value.map_or("", |text| text.as_str())
}

/// The bus starts.
pub fn starting(adapter: &str, routes: usize) {
    info!(adapter, version = env!("CARGO_PKG_VERSION"), "starting {routes} routes");
}

/// The embedded broker is used.
pub fn not_durable() {
    warn!("embedded broker: not durable; messages in it are lost when the process ends");
}

/// All routes are up for the first time.
pub fn ready() {
    info!("ready");
}

/// A route consumes messages.
pub fn route_up(route: &str, queue: &str) {
    info!(route, queue, "route is up");
}

/// A route has lost its session, or could not open one.
pub fn route_down(route: &str, reason: &str, delay: Duration) {
    warn!(route, reason, delay = ?delay, "route is down; retrying until it is up");
}

/// The HTTP gateway accepts requests.
pub fn http_listening(listener: &str, address: &str) {
    info!(listener, address, "listening for HTTP callers");
}

/// The HTTP gateway has no session with the broker, and answers with status 503.
pub fn inlet_down(reason: &str, delay: Duration) {
    warn!(reason, delay = ?delay, "the HTTP gateway cannot reach the broker; retrying");
}

/// The broker refuses what the route needs. An operator must correct the route or the broker.
pub fn route_refused(route: &str, reason: &str, delay: Duration) {
    error!(
        route,
        reason,
        delay = ?delay,
        "the broker refuses what the route needs; retrying until the route or the broker is corrected"
    );
}

/// A dead letter cannot be published, or the store does not work.
pub fn route_paused(route: &str, reason: &str) {
    error!(route, reason, "the route is paused: it consumes no messages until this works again");
}

/// The cause of a pause is gone.
pub fn route_resumed(route: &str) {
    info!(route, "the route continues");
}

/// Queues have other limits than the settings, which RabbitMQ cannot change.
pub fn queues_with_other_limits(queues: &[Text]) {
    let mut names = queues.iter().take(NAMED).map(Text::as_str).collect::<Vec<_>>().join(", ");
    if queues.len() > NAMED {
        names.push_str(", …");
    }
    warn!(
        queue = names,
        "{} queues exist with other size limits than the configured ones and are used as they are; to change that, \
         delete a queue when it is empty, or set a policy",
        queues.len()
    );
}

/// Another program has declared the queue of a route.
pub fn queue_as_found(queue: &str, missing: &str) {
    warn!(
        queue,
        reason = missing,
        "the queue exists with other arguments and is used as it is; it lacks guarantees of a queue that the bus declares"
    );
}

/// Bindings that only earlier versions of a route had are removed.
pub fn unbound(queue: &str, bindings: &str) {
    info!(queue, bindings, "removed bindings that the route no longer has");
}

/// Bindings that only earlier versions of a route had cannot be removed.
pub fn bindings_stay(queue: &str, bindings: &str, reason: &str) {
    warn!(queue, bindings, reason, "cannot remove bindings that the route no longer has: it still gets their messages");
}

/// This instance has older files than another one that consumes the same queue.
pub fn bindings_left(queue: &str, bindings: &str) {
    warn!(
        queue,
        bindings,
        "another instance runs with newer files, so its bindings stay; if these files are the right ones, remove the \
         bindings by hand"
    );
}

/// The queue of a route has bindings that no route declares, and the bus has no record of them.
pub fn bindings_unknown(queue: &str, bindings: &str) {
    warn!(queue, bindings, "the queue has bindings that no route declares; remove those that an older route has left");
}

/// The management API does not list bindings.
pub fn bindings_not_listed(reason: &str) {
    warn!(reason, "cannot check for bindings that older routes have left; `trunkline doctor` lists them");
}

/// The route of a queue is gone, and the queue still gets messages.
pub fn queue_stays_bound(queue: &str) {
    warn!(queue, "the route is removed, but its queue still gets messages: delete the queue if they are not needed");
}

/// The record of bindings cannot be read or written.
pub fn bindings_not_remembered(queue: &str, reason: &str) {
    warn!(
        queue,
        reason,
        "cannot record the bindings of the routes in this queue: bindings that a route loses while the bus is down stay \
         at the broker; `trunkline doctor` lists them"
    );
}

/// Logs an event about a failed message, with the fields of all such events and further ones.
macro_rules! failed {
    ($event:ident, $route:ident, $properties:ident, $failure:ident, $attempts:ident, $($more:tt)+) => {
        $event!(
            route = $route,
            message_id = id($properties.message_id.as_ref()),
            correlation_id = id($properties.correlation_id.as_ref()),
            step = $failure.step.as_deref().unwrap_or_default(),
            r#type = $failure.kind.name(),
            kind = $failure.kind.name(),
            stage = $failure.stage.name(),
            reason = $failure.reason,
            attempts = $attempts,
            $($more)+
        )
    };
}

/// A message is in the dead-letter queue.
pub fn dead_lettered(route: &str, properties: &Properties, failure: &Failure, attempts: u32, queue: &str) {
    failed!(warn, route, properties, failure, attempts, queue, "message dead-lettered");
}

/// A message waits for a delayed retry.
pub fn postponed(route: &str, properties: &Properties, failure: &Failure, attempts: u32, queue: &str) {
    failed!(info, route, properties, failure, attempts, queue, "message waits for a retry");
}

/// A message waits for a retry and stays in flight.
pub fn held(route: &str, properties: &Properties, failure: &Failure, attempts: u32, delay: Duration) {
    failed!(info, route, properties, failure, attempts, delay = ?delay, "message waits in its place for a retry");
}

/// A message continues after a failure.
pub(crate) fn handled(route: &str, handler: Handler, message: Option<&Properties>, failure: &Failure) {
    warn!(
        route,
        message_id = id(message.and_then(|message| message.message_id.as_ref())),
        correlation_id = id(message.and_then(|message| message.correlation_id.as_ref())),
        handler = handler.name(),
        step = failure.step.as_deref().unwrap_or_default(),
        r#type = failure.kind.name(),
        kind = failure.kind.name(),
        reason = failure.reason,
        "failure handled; the message continues"
    );
}

/// An endpoint fails repeatedly.
pub fn breaker_opened(route: &str, endpoint: &str, reason: &str, pause: Duration, is_needed: bool) {
    if is_needed {
        warn!(
            route,
            endpoint,
            reason,
            delay = ?pause,
            "circuit breaker open: after each delay, the route consumes only a few messages to test this endpoint"
        );
    } else {
        warn!(
            route,
            endpoint,
            reason,
            delay = ?pause,
            "circuit breaker open: messages that need this endpoint wait, and a few of them test it after each delay"
        );
    }
}

/// A message waits because a participant, a queue or the store is unavailable. This can occur often.
pub fn unavailable(route: &str, properties: &Properties, failure: &Failure, attempts: u32) {
    failed!(debug, route, properties, failure, attempts, "message waits for an unavailable dependency");
}

/// An endpoint works again.
pub fn breaker_closed(route: &str, endpoint: &str) {
    info!(route, endpoint, "circuit breaker closed: the route continues");
}

/// A message is dropped because another one with the same key was processed.
pub fn duplicate(route: &str, properties: &Properties, step: &str) {
    debug!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        step,
        "message dropped: a duplicate"
    );
}

/// A request is dropped: its deadline has passed, so no caller waits for the reply.
pub fn expired(route: &str, properties: &Properties) {
    info!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        "request dropped: its deadline has passed"
    );
}

/// A sender has used headers that only the bus writes.
pub fn forged(route: &str, properties: &Properties) {
    debug!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        "control headers without a valid signature ignored"
    );
}

/// The store has its maximum number of keys, so the keys that expire first are removed early.
pub fn store_full(keys: u64) {
    warn!(keys, "the store of keys is full: keys are removed before they expire; raise `store.keys`");
}

/// A step of a route has a defect.
pub fn panicked(route: &str, reason: &str) {
    error!(route, reason, "a step panicked; this is a defect of the bus");
}

/// A reply came to a request that the route no longer needed.
pub fn canceled_reply(route: &str, properties: &Properties) {
    debug!(route, correlation_id = id(properties.correlation_id.as_ref()), "reply dropped: its request was canceled");
}

/// A reply matches no waiting request. `omitted` is the number of such lines since the last one.
pub fn unmatched_reply(route: &str, properties: &Properties, reason: &str, omitted: u64) {
    warn!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        reason,
        omitted,
        "reply dropped: no request waits for it"
    );
}

/// The sender of a request gets no reply. The request itself is processed, or is a dead letter.
pub fn reply_lost(route: &str, properties: &Properties, failure: &Failure) {
    warn!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        r#type = failure.kind.name(),
        kind = failure.kind.name(),
        reason = failure.reason,
        "reply lost; the request is not affected"
    );
}

/// A step `log` writes a line.
pub fn of_route(route: &str, level: Level, properties: &Properties, text: &str) {
    let message_id = id(properties.message_id.as_ref());
    let correlation_id = id(properties.correlation_id.as_ref());
    match level {
        Level::ERROR => error!(route, message_id, correlation_id, "{text}"),
        Level::WARN => warn!(route, message_id, correlation_id, "{text}"),
        Level::INFO => info!(route, message_id, correlation_id, "{text}"),
        Level::DEBUG => debug!(route, message_id, correlation_id, "{text}"),
        Level::TRACE => tracing::trace!(route, message_id, correlation_id, "{text}"),
    }
}

/// The outcome of a message is durable.
pub fn completed(route: &str, properties: &Properties, outcome: Outcome, duration: Duration) {
    debug!(
        route,
        message_id = id(properties.message_id.as_ref()),
        correlation_id = id(properties.correlation_id.as_ref()),
        outcome = outcome.name(),
        duration = ?duration,
        "message completed"
    );
}

/// A reload has replaced the routes.
pub fn reloaded(added: &[String], changed: &[String], removed: &[String]) {
    info!(?added, ?changed, ?removed, "reloaded");
}

/// The new files have errors, so the old version continues to run.
pub fn reload_refused(errors: usize, first: &str) {
    error!(errors, reason = first, "not reloaded: the project is broken, so the old version continues to run");
}

/// A section of the settings has changed that only a restart can apply.
pub fn restart_needed(section: &str) {
    warn!(section, "this section of the settings has changed; the change takes effect after a restart");
}

/// The project runs, but a setting has no effect or a caller is refused.
pub fn project_finding(finding: &str) {
    warn!(reason = finding, "the project does not work as written; run `trunkline check`");
}

/// The bus begins to stop.
pub fn draining(in_flight: usize) {
    info!(in_flight, "stopping: the messages in flight are finished");
}

/// The bus has stopped. The broker redelivers unfinished messages.
pub fn drained(in_flight: usize) {
    if in_flight == 0 {
        info!("stopped; all messages in flight were finished");
    } else {
        warn!(in_flight, "stopped; unfinished messages will be redelivered");
    }
}

/// The bus stops before it has stored the result of a refresh token.
pub(crate) fn renewal_unfinished() {
    warn!("a refresh token was not stored before the deadline; its login may be lost");
}

/// The log can be written again after a gap.
pub(super) fn log_lines_dropped(dropped: u64) {
    error!(dropped, "log lines dropped: stderr was read too slowly or could not be written");
}

/// The listener for metrics and probes is up.
pub fn listening(address: &str) {
    info!(address, "metrics and probes are served");
}

#[cfg(test)]
pub(super) mod tests {
    use std::collections::BTreeSet;
    use std::io::{self, Write};
    use std::sync::{Arc, Mutex};

    use tracing::Dispatch;
    use tracing::subscriber::NoSubscriber;

    use super::*;
    use crate::message::Kind;
    use crate::telemetry::names::LOG_FIELDS;

    /// The lines of the log.
    #[derive(Clone, Default)]
    pub(in crate::telemetry) struct Lines(Arc<Mutex<Vec<u8>>>);

    impl Lines {
        pub(in crate::telemetry) fn text(&self) -> String {
            String::from_utf8(self.0.lock().unwrap().clone()).unwrap()
        }
    }

    impl Write for Lines {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    /// Sends the events of this thread to a subscriber.
    pub(in crate::telemetry) fn log_to(subscriber: impl Into<Dispatch>, events: impl FnOnce()) {
        // With a single subscriber, the first thread that reaches an event decides for all whether it is enabled.
        let _second = Dispatch::new(NoSubscriber::new());
        tracing::dispatcher::with_default(&subscriber.into(), events);
    }

    #[test]
    fn every_line_is_json_and_every_field_is_named() {
        let lines = Lines::default();
        let writer = lines.clone();
        let subscriber = tracing_subscriber::fmt()
            .with_max_level(Level::TRACE)
            .with_target(false)
            .json()
            .flatten_event(true)
            .with_writer(move || writer.clone())
            .finish();
        let failure = Failure::permanent(Kind::Mapping, "no such key").in_step("erp");
        let properties = Properties { message_id: Some("m1".into()), ..Properties::default() };
        log_to(subscriber, || {
            starting("amqp", 6);
            postponed("chat/order", &properties, &failure, 3, "chat.order.retry.5000");
            held("chat/order", &properties, &failure, 3, Duration::from_secs(5));
            breaker_opened("chat/order", "erp/order", "no answer", Duration::from_secs(30), true);
            breaker_opened("chat/order", "erp/order", "no answer", Duration::from_secs(30), false);
            unavailable("chat/order", &properties, &failure, 4);
            breaker_closed("chat/order", "erp/order");
            not_durable();
            handled("chat/order", Handler::Try, Some(&properties), &failure);
            log_lines_dropped(7);
            reloaded(&["chat/order".to_owned()], &[], &[]);
            reload_refused(1, "routes/a.yaml:1:1: unknown key");
            restart_needed("broker");
            ready();
            route_up("chat/order", "chat.order");
            route_down("chat/order", "connection refused", Duration::from_millis(100));
            route_refused("chat/order", "other arguments", Duration::from_secs(10));
            route_paused("chat/order", "queue is full");
            route_resumed("chat/order");
            dead_lettered("chat/order", &properties, &failure, 1, "chat.dlq");
            unbound("chat.order", "shop/order.*");
            panicked("chat/order", "index out of bounds");
            canceled_reply("chat/order", &properties);
            unmatched_reply("chat/order", &properties, "no correlation id", 3);
            reply_lost("chat/order", &properties, &failure);
            of_route("chat/order", Level::INFO, &properties, "a customer's order");
            completed("chat/order", &properties, Outcome::Delivered, Duration::from_millis(2));
            draining(3);
            drained(0);
            drained(2);
            duplicate("chat/order", &properties, "once");
            expired("chat/order", &properties);
            store_full(1_000_000);
            listening("127.0.0.1:9640");
            crate::telemetry::source::SourceTelemetry::new(&"erp/files".into(), "file").rejected("a.xml", "too large");
        });
        let text = lines.text();
        let mut fields = BTreeSet::new();
        for line in text.lines() {
            let line: serde_json::Value = serde_json::from_str(line).unwrap();
            fields.extend(line.as_object().unwrap().keys().cloned());
        }
        for (name, _) in LOG_FIELDS {
            assert!(fields.remove(*name), "no event has the field `{name}`");
        }
        assert_eq!(fields.into_iter().collect::<Vec<_>>(), ["level", "message", "timestamp"]);
    }
}
