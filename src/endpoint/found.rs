//! Existing queues whose properties differ from the declaration of the bus.
//!
//! A broker cannot change the properties of a queue. So the bus uses a queue of another program as it is, and reports
//! the missing guarantees. The queues of the bus itself must match their declaration.

use std::fmt;

use crate::message::{Field, Headers, Text};

use super::topology::{Owner, Queue, is_limit};

/// The argument that makes a broker deliver to one consumer at a time.
pub const SINGLE_ACTIVE_CONSUMER: &str = "x-single-active-consumer";
/// The argument that limits the number of deliveries of a message.
pub const DELIVERY_LIMIT: &str = "x-delivery-limit";

/// The remedy for a queue whose route has gained or lost its order.
pub(crate) const MIGRATE: &str = "Run `trunkline migrate ROUTE`, which declares the queue again and keeps its messages";

const TYPE: &str = "x-queue-type";
const DEAD_LETTER_EXCHANGE: &str = "x-dead-letter-exchange";
const TTL: &str = "x-message-ttl";
/// The arguments of a wait queue that return a message to its source queue.
const WAY_BACK: [&str; 3] = [TTL, DEAD_LETTER_EXCHANGE, "x-dead-letter-routing-key"];

/// The properties of an existing queue.
#[derive(Clone, Debug, PartialEq)]
pub struct Found {
    /// Whether the queue survives a restart of the broker.
    pub durable: bool,
    /// Whether the queue is deleted with its last consumer.
    pub auto_delete: bool,
    /// The arguments, such as `x-queue-type`.
    pub arguments: Headers,
}

/// A property whose existing value differs from the declared one.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference {
    /// The name of the property, such as `x-queue-type` or `durable`.
    pub property: Text,
    /// The declared value, if any.
    pub ours: Option<Field>,
    /// The existing value, if any.
    pub theirs: Option<Field>,
}

/// The reason why the bus cannot use a queue as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// The reason as one clause with the name of the queue.
    pub reason: String,
    /// The instructions to repair it.
    pub remedy: &'static str,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}. {}", self.reason, self.remedy)
    }
}

impl Found {
    /// Returns the properties with which a queue is declared.
    pub fn as_declared(queue: &Queue) -> Self {
        Self { durable: true, auto_delete: false, arguments: queue.arguments.clone() }
    }

    /// Compares the queue with its declaration.
    pub fn differences(&self, queue: &Queue) -> Vec<Difference> {
        let flag = |property: &'static str, ours: bool, theirs: bool| {
            let [ours, theirs] = [ours, theirs].map(|value| Some(Field::Bool(value)));
            (ours != theirs).then(|| Difference { property: property.into(), ours, theirs })
        };
        let flags = [flag("auto_delete", false, self.auto_delete), flag("durable", true, self.durable)];
        let added = self.arguments.keys().filter(|name| !queue.arguments.contains_key(*name));
        let mut names: Vec<&Text> = queue.arguments.keys().chain(added).collect();
        names.sort();
        let arguments = names.into_iter().filter_map(|name| {
            let [ours, theirs] = [&queue.arguments, &self.arguments].map(|all| all.get(name).cloned());
            (!is_same(name, &ours, &theirs)).then(|| Difference { property: name.clone(), ours, theirs })
        });
        flags.into_iter().flatten().chain(arguments).collect()
    }

    /// Returns the reason why the bus cannot use the queue, if any.
    pub fn obstacle(&self, queue: &Queue) -> Option<Obstacle> {
        let name = &queue.name;
        if queue.owner == Owner::Bus {
            return self.obstacle_of_ours(queue);
        }
        if self.text(TYPE) == Some("stream") {
            let reason = format!("queue `{name}` is a stream, which keeps the messages that a route has processed");
            return Some(Obstacle { reason, remedy: "Consume a quorum queue instead" });
        }
        (queue.arguments.contains_key(SINGLE_ACTIVE_CONSUMER) && !self.has_single_active_consumer()).then(|| Obstacle {
            reason: format!(
                "queue `{name}` exists without `{SINGLE_ACTIVE_CONSUMER}`, but the route keeps order, which several \
                 instances of the bus would break"
            ),
            remedy: if queue.is_declared() {
                MIGRATE
            } else {
                "Let the owner of the queue declare it with this argument"
            },
        })
    }

    fn obstacle_of_ours(&self, queue: &Queue) -> Option<Obstacle> {
        let differences = self.differences(queue);
        let is_wait_queue = queue.arguments.contains_key(TTL);
        let blocks = |one: &&Difference| {
            let is_ttl_kept = one.property == TTL && one.theirs.is_some();
            is_wait_queue && WAY_BACK.contains(&one.property.as_str()) && !is_ttl_kept
        };
        let no_way_back = differences.iter().find(blocks);
        let Difference { property, ours, theirs } =
            no_way_back.or_else(|| differences.iter().find(|one| !is_limit(&one.property)))?;
        let (name, ours, theirs) = (&queue.name, shown(ours.as_ref()), shown(theirs.as_ref()));
        let effect = if no_way_back.is_some() { ": messages that wait in it would never return" } else { "" };
        Some(Obstacle {
            reason: format!("queue `{name}` exists with {property} {theirs} instead of {ours}{effect}"),
            remedy: match property.as_str() {
                SINGLE_ACTIVE_CONSUMER => MIGRATE,
                _ => "The queue belongs to the bus: delete it when it is empty, and the bus declares it again",
            },
        })
    }

    /// Returns the guarantees that the queue lacks compared with its declaration, as text for operators.
    pub fn missing(&self, queue: &Queue) -> Vec<String> {
        if queue.owner == Owner::Bus {
            return Vec::new();
        }
        let lacks = |name: &str| queue.arguments.contains_key(name) && !self.arguments.contains_key(name);
        let is_quorum = |arguments: &Headers| arguments.get(TYPE).and_then(Field::as_str) == Some("quorum");
        let has_limit = self.arguments.keys().any(|name| is_limit(name));
        let refuses = self.text("x-overflow").is_some_and(|overflow| overflow.starts_with("reject-publish"));
        let found = [
            (!self.durable).then(|| "a restart of the broker deletes the queue and its messages".to_owned()),
            self.auto_delete.then(|| "the queue and its messages are deleted with its last consumer".to_owned()),
            self.number("x-expires")
                .map(|time| format!("the queue and its messages are deleted after {time} ms without use")),
            self.number(TTL).map(|time| format!("messages are removed after {time} ms")),
            (is_quorum(&queue.arguments) && !is_quorum(&self.arguments))
                .then(|| "a classic queue is not replicated, and counts no deliveries".to_owned()),
            lacks(DEAD_LETTER_EXCHANGE)
                .then(|| "without a dead-letter target, messages that the broker removes are lost".to_owned()),
            (has_limit && !refuses).then(|| "a full queue drops its oldest messages".to_owned()),
        ];
        found.into_iter().flatten().collect()
    }

    /// Returns how often a message can return to the queue, if the queue has such a limit.
    pub fn delivery_limit(&self) -> Option<i64> {
        self.number(DELIVERY_LIMIT)
    }

    /// Whether the queue delivers to one consumer at a time.
    pub(crate) fn has_single_active_consumer(&self) -> bool {
        self.arguments.get(SINGLE_ACTIVE_CONSUMER) == Some(&Field::Bool(true))
    }

    /// Whether the queue is known to be a classic queue.
    pub fn is_classic(&self) -> bool {
        self.text(TYPE) == Some("classic")
    }

    fn number(&self, argument: &str) -> Option<i64> {
        self.arguments.get(argument)?.as_i64()
    }

    fn text(&self, argument: &str) -> Option<&str> {
        self.arguments.get(argument)?.as_str()
    }
}

/// Whether two values of an argument are equal. A missing value is the default of the broker.
fn is_same(name: &str, ours: &Option<Field>, theirs: &Option<Field>) -> bool {
    let default = match name {
        TYPE => Some("classic"),
        "x-overflow" => Some("drop-head"),
        "x-dead-letter-strategy" => Some("at-most-once"),
        _ => None,
    };
    let default = default.map(Field::text);
    let [ours, theirs] = [ours, theirs].map(|value| value.as_ref().or(default.as_ref()));
    match (ours, theirs) {
        (Some(ours), Some(theirs)) => ours == theirs || ours.as_i64().is_some() && ours.as_i64() == theirs.as_i64(),
        (ours, theirs) => ours.is_none() && theirs.is_none(),
    }
}

/// Formats the value of an argument: in backticks, or as `none`.
pub fn shown(value: Option<&Field>) -> String {
    let Some(value) = value else { return "none".to_owned() };
    match (value, value.as_str(), value.as_i64()) {
        (Field::Bool(flag), ..) => format!("`{flag}`"),
        (_, Some(text), _) => format!("`{text}`"),
        (_, _, Some(number)) => format!("`{number}`"),
        _ => format!("`{value:?}`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn arguments(all: &[(&'static str, Field)]) -> Headers {
        all.iter().map(|(name, value)| (Text::borrowed(name), value.clone())).collect()
    }

    fn queue(owner: Owner, all: &[(&'static str, Field)]) -> Queue {
        Queue { name: "q".into(), arguments: arguments(all), owner }
    }

    fn found(all: &[(&'static str, Field)]) -> Found {
        Found { durable: true, auto_delete: false, arguments: arguments(all) }
    }

    #[test]
    fn a_queue_of_the_bus_may_differ_in_its_size_only() {
        let wanted = queue(Owner::Bus, &[(TYPE, Field::text("quorum")), ("x-max-length", Field::I64(5))]);
        let other_size = found(&[(TYPE, Field::text("quorum")), ("x-max-length-bytes", Field::I32(7))]);
        assert_eq!(other_size.obstacle(&wanted), None);
        assert_eq!(other_size.differences(&wanted).len(), 2);
        let classic = found(&[("x-max-length", Field::I32(5))]).obstacle(&wanted).expect("is refused");
        assert_eq!(classic.reason, "queue `q` exists with x-queue-type none instead of `quorum`");
        let transient = Found { durable: false, ..Found::as_declared(&wanted) };
        assert!(
            transient.obstacle(&wanted).is_some_and(|one| one.reason.contains("durable `false` instead of `true`"))
        );
    }

    #[test]
    fn a_wait_queue_needs_its_way_back() {
        let back =
            [(TTL, Field::I64(5)), (DEAD_LETTER_EXCHANGE, Field::text("")), (WAY_BACK[2], Field::text("orders"))];
        let wanted = queue(Owner::Bus, &back);
        assert_eq!(found(&back).obstacle(&wanted), None);
        for missing in 0..back.len() {
            let mut rest = back.to_vec();
            rest.remove(missing);
            let reason = found(&rest).obstacle(&wanted).expect("is refused").reason;
            assert!(reason.ends_with(": messages that wait in it would never return"), "{reason}");
        }
    }

    #[test]
    fn a_queue_of_others_is_used_unless_it_breaks_the_order() {
        let full = [
            (TYPE, Field::text("quorum")),
            (DEAD_LETTER_EXCHANGE, Field::text("")),
            ("x-overflow", Field::text("reject-publish")),
        ];
        let wanted = queue(Owner::Shared, &full);
        assert_eq!((found(&full).obstacle(&wanted), found(&full).missing(&wanted)), (None, Vec::new()));
        let theirs = Found { durable: false, ..found(&[(TTL, Field::I32(9)), ("x-max-length", Field::I32(1))]) };
        assert_eq!(theirs.obstacle(&wanted), None);
        assert_eq!(theirs.missing(&wanted).len(), 5, "{:?}", theirs.missing(&wanted));
        let ordered = queue(Owner::Shared, &[(SINGLE_ACTIVE_CONSUMER, Field::Bool(true))]);
        assert!(theirs.obstacle(&ordered).is_some());
        assert!(found(&[(SINGLE_ACTIVE_CONSUMER, Field::Bool(true))]).obstacle(&ordered).is_none());
        assert!(found(&[(TYPE, Field::text("stream"))]).obstacle(&wanted).is_some());
    }
}
