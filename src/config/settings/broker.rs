//! The section `broker` of the settings: the embedded broker, or the connection to RabbitMQ.

use std::borrow::Cow;
use std::fmt;
use std::path::Path;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::adapter::amqp::AmqpSettings;

/// The broker.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Broker {
    /// A broker in this process, not durable: for demos and tests.
    Embedded,
    /// RabbitMQ.
    #[serde(untagged)]
    Amqp(Connection),
}

/// The connection to RabbitMQ.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Connection {
    /// `amqp://user:password@host:5672/%2f`, or `amqps://…` for TLS.
    pub url: String,
    /// Certificates for `amqps`.
    pub tls: Tls,
    /// The URL of the broker's management API, such as `http://user:password@host:15672`. `trunkline doctor` needs it
    /// to check bindings, policies, permissions and alarms. At startup, the bus uses it to log bindings that no route
    /// declares. An `https` URL uses the certificates of `tls`.
    pub management: Option<String>,
    /// The secrets that sign the bus's own headers on waiting messages and dead letters. The first one signs, and all
    /// are accepted. To rotate, put the new one first, and keep the old one while such messages exist. All instances
    /// need the same secrets. The default is the broker's password, which every program with the same user knows.
    pub signing_keys: Vec<String>,
}

/// Certificates for `amqps`: paths of PEM files, relative to the project's folder.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Tls {
    /// The authority that signed the broker's certificate. If omitted, the authorities of this machine.
    pub ca: Option<String>,
    /// The client's certificate, if the broker requires one.
    pub certificate: Option<String>,
    /// The key of the client's certificate.
    pub key: Option<String>,
}

impl Default for Broker {
    fn default() -> Self {
        Self::Amqp(Connection::default())
    }
}

impl Default for Connection {
    fn default() -> Self {
        let url = "amqp://guest:guest@127.0.0.1:5672/%2f".to_owned();
        Self { url, tls: Tls::default(), management: None, signing_keys: Vec::new() }
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The URL holds a password, and the keys are secret.
        f.debug_struct("Connection").field("tls", &self.tls).finish_non_exhaustive()
    }
}

impl<'de> Deserialize<'de> for Broker {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(BrokerVisitor)
    }
}

struct BrokerVisitor;

impl<'de> Visitor<'de> for BrokerVisitor {
    type Value = Broker;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("`embedded`, or a map such as `url: amqp://…`")
    }

    fn visit_str<E: de::Error>(self, word: &str) -> Result<Broker, E> {
        match word {
            "embedded" => Ok(Broker::Embedded),
            word => Err(E::invalid_value(de::Unexpected::Str(word), &self)),
        }
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<Broker, M::Error> {
        Connection::deserialize(MapAccessDeserializer::new(map)).map(Broker::Amqp)
    }
}

impl JsonSchema for Broker {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Broker".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "oneOf": [{ "const": "embedded" }, generator.subschema_for::<Connection>()] })
    }
}

impl Connection {
    /// Returns the adapter's settings, and reads the certificates.
    pub fn adapter(&self, folder: &Path) -> std::io::Result<AmqpSettings> {
        let read =
            |path: &Option<String>| path.as_ref().map(|path| std::fs::read_to_string(folder.join(path))).transpose();
        let identity = read(&self.tls.certificate)?.zip(read(&self.tls.key)?);
        let (url, signing_keys) = (self.url.clone(), self.signing_keys.clone());
        Ok(AmqpSettings { url, ca: read(&self.tls.ca)?, identity, signing_keys, ..AmqpSettings::default() })
    }
}
