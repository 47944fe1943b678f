//! `trunkline.yaml`: broker, listener, limits, log, shutdown, directories.

mod broker;
mod check;
mod read;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::SocketAddr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use broker::{Broker, Connection, Tls};

use super::http::Http;
use super::project::Sources;
use super::store::Store;
use super::units::{Duration, Size};
use super::values::Values;
use crate::connector::{self, Connector};
use crate::contract::Registry;
use crate::endpoint::topology::QueueSizes;
use crate::message;
use crate::telemetry::logs;

/// The settings of a bus. The environment can override every value: `TRUNKLINE__BROKER__URL` sets `broker.url`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// Further files with settings, such as `packs/*/settings.yaml`, relative to the project's folder. This file and the
    /// environment override them. Two included files must not have the same setting.
    pub include: Vec<String>,
    /// The broker: `embedded`, or the connection to RabbitMQ.
    pub broker: Broker,
    /// The HTTP listener for `/metrics`, `/livez` and `/readyz`.
    pub ops: Ops,
    /// The limits of one message. A message that exceeds a limit is refused, never truncated.
    pub limits: Limits,
    /// The limits of messages and requests in flight.
    pub in_flight: InFlight,
    /// The size limits of the queues that the bus declares.
    pub queues: Queues,
    /// The number of threads that process bodies, in addition to the thread that all routes share. With 0, that thread
    /// does everything. The default depends on the number of cores.
    pub threads: Option<usize>,
    /// The store in which routes remember the keys of processed messages. A route with `idempotent` needs it.
    pub store: Option<Store>,
    /// The replies of all routes.
    pub replies: Replies,
    /// HTTP: the listeners, their callers, and the systems that routes call.
    pub http: Http,
    /// The folders that routes read and write.
    pub file: connector::file::Settings,
    /// The values that mappings and expressions read as `$values`, such as the name of a model. They are no secrets.
    pub values: Values,
    /// The log, on stderr.
    pub log: logs::Settings,
    /// The shutdown of the bus.
    pub shutdown: Shutdown,
    /// The events that reload the files, in addition to SIGHUP.
    pub reload: Reload,
    /// The schema files.
    pub schemas: Schemas,
    /// The folders of the project's files, relative to the project's folder.
    pub directories: Directories,
}

/// The HTTP listener for operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Ops {
    /// Address and port.
    pub listen: SocketAddr,
    /// Whether other machines can reach the listener and read the metrics. It must be `true` for an address that is not
    /// loopback.
    pub allow_remote: bool,
}

/// The limits of one message.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// The size of a body.
    pub body: Size,
    /// The levels of nesting.
    pub depth: usize,
    /// The number of nodes in a document: values, elements and attributes.
    pub nodes: usize,
    /// The number of evaluation steps in one run of a mapping. A calculation with numbers of more than 18 digits needs
    /// one more step for each digit.
    pub steps: u64,
    /// The size of a document that a mapping or conversion produces.
    pub output: Size,
}

/// The limits of messages and requests in flight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct InFlight {
    /// The total size of a route's bodies in flight. At this limit, the route stops consuming. A route can set its own
    /// limit with `prefetch_bytes`.
    pub bytes: Size,
    /// The total size of all routes' bodies in flight. Each route is guaranteed an equal share and may borrow unused
    /// capacity.
    pub total_bytes: Size,
    /// The number of messages in flight for all routes together, shared in the same way.
    pub total_messages: usize,
    /// The number of requests of a route that can wait for their replies at a time. The same number of HTTP
    /// callers can wait for each route.
    pub calls: usize,
}

/// The replies of all routes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Replies {
    /// Addresses that a sender may name in `reply_to`, in addition to the queues of RPC clients: a queue, such as
    /// `crm.replies` or `shop.*.replies`, or an exchange and a routing key, such as `replies/*`. A `*` matches any
    /// text. A route can allow more with `reply: { to: [...] }`.
    pub to: Vec<String>,
}

/// The size limits of the queues that the bus declares, in bytes of bodies. A full queue refuses further messages.
///
/// RabbitMQ cannot change the limit of an existing queue. The bus uses such a queue as it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Queues {
    /// The queue of a route.
    pub bytes: Size,
    /// Each queue in which messages of a route wait for a retry or a delay.
    pub waiting_bytes: Size,
    /// The dead-letter queue of a route.
    pub dead_letter_bytes: Size,
}

/// The shutdown of the bus.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Shutdown {
    /// The time limit for messages in flight. Unfinished messages then go back to the broker.
    pub deadline: Duration,
}

/// The events that reload the files, in addition to SIGHUP.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Reload {
    /// The interval at which the files are checked for changes, such as `5s`. If omitted, they are not checked. A
    /// change takes effect after the files have stayed the same for one interval.
    pub watch: Option<Duration>,
    /// Whether `POST /reload` reloads the files. The HTTP listener must be on a loopback address.
    pub http: bool,
}

/// The schema files.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Schemas {
    /// The local copies of the URLs that schemas import, as paths below the folder of schemas. A URL that ends in `/`
    /// maps to a folder. A key can also be the namespace of an import without a location.
    pub locations: BTreeMap<String, String>,
}

/// The folders of the project's files.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Directories {
    /// The routes.
    pub routes: String,
    /// The steps that routes share.
    pub steps: String,
    /// The transforms.
    pub transforms: String,
    /// The contracts.
    pub schemas: String,
}

impl Default for Ops {
    fn default() -> Self {
        Self { listen: SocketAddr::from(([127, 0, 0, 1], 9640)), allow_remote: false }
    }
}

impl Default for Limits {
    fn default() -> Self {
        let message::Limits { body_bytes, depth, nodes, steps, output_bytes } = message::Limits::default();
        Self { body: Size(body_bytes), depth, nodes, steps, output: Size(output_bytes) }
    }
}

impl Limits {
    /// Returns the limits in the form that the engine needs.
    pub fn message(&self) -> message::Limits {
        let Self { body, depth, nodes, steps, output } = self.clone();
        message::Limits { body_bytes: body.0, depth, nodes, steps, output_bytes: output.0 }
    }
}

impl Default for InFlight {
    fn default() -> Self {
        Self { bytes: Size(64 << 20), total_bytes: Size(256 << 20), total_messages: 20_000, calls: 4096 }
    }
}

impl Default for Queues {
    fn default() -> Self {
        let QueueSizes { source, waiting, dead_letters } = QueueSizes::default();
        Self { bytes: Size(source), waiting_bytes: Size(waiting), dead_letter_bytes: Size(dead_letters) }
    }
}

impl Queues {
    /// Returns the sizes in the form that the compiler of routes needs.
    pub fn sizes(self) -> QueueSizes {
        let Self { bytes, waiting_bytes, dead_letter_bytes } = self;
        QueueSizes { source: bytes.0, waiting: waiting_bytes.0, dead_letters: dead_letter_bytes.0 }
    }
}

impl Default for Shutdown {
    fn default() -> Self {
        Self { deadline: Duration(std::time::Duration::from_secs(20)) }
    }
}

impl Default for Directories {
    fn default() -> Self {
        let [routes, steps, transforms, schemas] = ["routes", "steps", "transforms", "schemas"].map(str::to_owned);
        Self { routes, steps, transforms, schemas }
    }
}

impl Settings {
    /// Returns the connectors of all kinds.
    pub(crate) fn connectors(&self) -> Vec<&dyn Connector> {
        vec![&connector::schedule::Clock, &self.file, &self.http]
    }

    /// Returns the contracts of a project's files.
    pub(crate) fn contracts(&self, sources: &Sources) -> Registry {
        Registry::with_locations(sources.schemas.clone(), self.schemas.locations.clone())
    }
}
