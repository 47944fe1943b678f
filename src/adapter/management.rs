//! RabbitMQ's management API (plugin `rabbitmq_management`), for facts that AMQP does not provide: bindings,
//! policies, permissions and alarms. Read only.

use std::sync::OnceLock;
use std::time::Duration;

use http::StatusCode;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use trunkline_http::client::{self, Answer, Authentication, Client, Request, Settings, SettingsError};
use url::Url;

use super::amqp::AmqpSettings;

/// The time limit of each request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The largest response, in bytes. It has room for thousands of bindings.
const LARGEST: usize = 16 << 20;

/// A client of the API.
pub struct Management {
    base: Url,
    user: String,
    settings: Settings,
    /// Created for the first request, so that checking an address needs no certificates.
    client: OnceLock<Result<Client, SettingsError>>,
}

/// An error of the management API. No message shows the password.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The address is invalid.
    #[error("not an address of the management API: {0}; expected `http://user:password@host:15672`")]
    BrokerAddress(String),
    /// There is no valid response.
    #[error("the management API at {at} is unavailable: {reason}")]
    Unavailable {
        /// Host and port.
        at: String,
        /// The reason.
        reason: String,
    },
    /// The user is unknown, or lacks the permission.
    #[error("the management API at {at} denies the user `{user}` access to {path}")]
    Denied {
        /// Host and port.
        at: String,
        /// The user name.
        user: String,
        /// The path of the request.
        path: String,
    },
}

/// The version of the broker.
#[derive(Debug, Deserialize)]
pub struct Overview {
    /// The version, such as `3.10.8`.
    pub rabbitmq_version: String,
}

/// One node of the cluster.
#[derive(Debug, Deserialize)]
pub struct Node {
    /// The name, such as `rabbit@host`.
    pub name: String,
    /// Whether the node is up. The other values exist only then.
    #[serde(default)]
    pub running: bool,
    /// Whether the node has too little memory, and accepts no messages.
    #[serde(default)]
    pub mem_alarm: bool,
    /// Whether the node has too little disk space, and accepts no messages.
    #[serde(default)]
    pub disk_free_alarm: bool,
    /// The nodes that it cannot reach.
    #[serde(default)]
    pub partitions: Vec<String>,
}

/// The current state of a queue.
#[derive(Debug, Deserialize)]
pub struct QueueFacts {
    /// The settings from policies.
    #[serde(default)]
    pub effective_policy_definition: Value,
}

/// The messages of a queue, up to 5 s ago. A broker without statistics reports none.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct QueueLoad {
    /// The size of all bodies.
    pub(crate) message_bytes: u64,
    /// The messages that consumers have not settled.
    pub(crate) messages_unacknowledged: u64,
    /// The expired or rejected messages that the dead-letter target has not yet confirmed.
    pub(crate) messages_dlx: u64,
}

/// A connection of a client, up to 5 s ago.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ConnectionFacts {
    /// The addresses of both ends.
    pub(crate) name: String,
    pub(crate) user: String,
    client_properties: Value,
}

impl ConnectionFacts {
    /// Returns the name that the client has given to the connection.
    pub(crate) fn client_name(&self) -> Option<&str> {
        self.client_properties.get("connection_name")?.as_str()
    }
}

/// The current state of an exchange.
#[derive(Debug, Deserialize)]
pub struct ExchangeFacts {
    /// The type, such as `topic`.
    #[serde(rename = "type")]
    pub kind: String,
}

/// An existing binding.
#[derive(Debug, Deserialize)]
pub struct BindingFacts {
    /// The exchange; empty for the default one.
    pub source: String,
    /// The queue or exchange.
    pub destination: String,
    /// `queue` or `exchange`.
    pub destination_type: String,
    /// The key or pattern.
    pub routing_key: String,
    /// The headers that a headers exchange compares.
    #[serde(default)]
    pub arguments: Value,
}

/// The permissions of a user in a virtual host: regular expressions for names.
#[derive(Debug, Deserialize)]
pub struct Permission {
    /// The virtual host.
    pub vhost: String,
    /// Names that the user may declare and delete.
    pub configure: String,
    /// Names to which the user may publish or bind.
    pub write: String,
    /// Names from which the user may consume or bind.
    pub read: String,
}

impl Management {
    /// Parses an address such as `http://user:password@host:15672`, or `https://…` for TLS.
    ///
    /// # Errors
    /// The address is invalid.
    pub fn new(address: &str) -> Result<Self, Error> {
        let wrong = |reason: &str| Error::BrokerAddress(reason.to_owned());
        let mut base = Url::parse(address).map_err(|error| wrong(&error.to_string()))?;
        if !matches!(base.scheme(), "http" | "https") {
            return Err(wrong("only `http` and `https` are supported"));
        }
        if base.username().is_empty() {
            return Err(wrong("it has no user name"));
        }
        let decoded = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let (user, password) = (decoded(base.username()), decoded(base.password().unwrap_or_default()));
        if base.set_password(None).is_err() || base.set_username("").is_err() {
            return Err(wrong("it cannot have a user name"));
        }
        let root = base.join("/").map_err(|error| wrong(&error.to_string()))?;
        let authentication = Some(Authentication::Basic { user: user.clone(), password });
        let settings = Settings { authentication, private: true, answer_bytes: LARGEST, ..Settings::new(root) };
        Ok(Self { base, user, settings, client: OnceLock::new() })
    }

    /// Uses the authority and the client certificate of the broker connection for `https`.
    pub(crate) fn with_certificates(mut self, broker: &AmqpSettings) -> Self {
        if self.base.scheme() == "https" {
            self.settings.ca = broker.ca.clone().map(String::into_bytes);
            self.settings.identity = broker.identity.clone().map(|(chain, key)| (chain.into(), key.into()));
        }
        self
    }

    /// Returns the broker's version. A user who is refused here has no access at all.
    pub async fn overview(&self) -> Result<Option<Overview>, Error> {
        self.get(&["overview"]).await
    }

    /// Returns the nodes of the cluster.
    pub async fn nodes(&self) -> Result<Option<Vec<Node>>, Error> {
        self.get(&["nodes"]).await
    }

    /// Returns a queue, if it exists.
    pub async fn queue(&self, vhost: &str, name: &str) -> Result<Option<QueueFacts>, Error> {
        self.get(&["queues", vhost, name]).await
    }

    /// Returns the load of a queue, if it exists.
    pub(crate) async fn queue_load(&self, vhost: &str, name: &str) -> Result<Option<QueueLoad>, Error> {
        self.get(&["queues", vhost, name]).await
    }

    /// Returns the names of all queues in a virtual host.
    pub(crate) async fn queue_names(&self, vhost: &str) -> Result<Vec<String>, Error> {
        #[derive(Deserialize)]
        struct Named {
            name: String,
        }
        let queues: Option<Vec<Named>> = self.query(&["queues", vhost], "?columns=name").await?;
        Ok(queues.into_iter().flatten().map(|queue| queue.name).collect())
    }

    /// Returns the connections to a virtual host that the user may see.
    pub(crate) async fn connections(&self, vhost: &str) -> Result<Option<Vec<ConnectionFacts>>, Error> {
        self.query(&["vhosts", vhost, "connections"], "?columns=name,user,client_properties.connection_name").await
    }

    /// Returns an exchange, if it exists.
    pub async fn exchange(&self, vhost: &str, name: &str) -> Result<Option<ExchangeFacts>, Error> {
        self.get(&["exchanges", vhost, name]).await
    }

    /// Returns all bindings of a queue, if it exists.
    pub async fn bindings_of_queue(&self, vhost: &str, name: &str) -> Result<Option<Vec<BindingFacts>>, Error> {
        self.get(&["queues", vhost, name, "bindings"]).await
    }

    /// Returns all bindings with this exchange as their source, if it exists.
    pub async fn bindings_to_exchange(&self, vhost: &str, name: &str) -> Result<Option<Vec<BindingFacts>>, Error> {
        self.get(&["exchanges", vhost, name, "bindings", "source"]).await
    }

    /// Returns the permissions of a user.
    pub async fn permissions(&self, user: &str) -> Result<Option<Vec<Permission>>, Error> {
        self.get(&["users", user, "permissions"]).await
    }

    async fn get<T: DeserializeOwned>(&self, path: &[&str]) -> Result<Option<T>, Error> {
        self.query(path, "").await
    }

    async fn query<T: DeserializeOwned>(&self, path: &[&str], query: &str) -> Result<Option<T>, Error> {
        let mut url = self.base.clone();
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().push("api").extend(path);
        }
        let path = url.path();
        let answer = self.answer(&format!("{path}{query}")).await?;
        match answer.status {
            StatusCode::NOT_FOUND => Ok(None),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                Err(Error::Denied { at: self.at(), user: self.user.clone(), path: path.to_owned() })
            }
            StatusCode::OK => serde_json::from_slice(&answer.body)
                .map(Some)
                .map_err(|error| self.unavailable(format!("{path} returned an unexpected body: {error}"))),
            status => Err(self.unavailable(format!("{path} returned {status}"))),
        }
    }

    async fn answer(&self, path: &str) -> Result<Answer, Error> {
        use client::Error::{NotSent, Refused, Unknown};

        let client = self.client.get_or_init(|| Client::new(self.settings.clone()));
        let client = client.as_ref().map_err(|error| self.unavailable(error.to_string()))?;
        let answer = client.send(Request::get(path), REQUEST_TIMEOUT).await;
        // The request changes nothing, so it does not matter whether the broker has received it.
        answer.map_err(|(NotSent(reason) | Unknown(reason) | Refused(reason))| self.unavailable(reason))
    }

    fn unavailable(&self, reason: String) -> Error {
        Error::Unavailable { at: self.at(), reason }
    }

    fn at(&self) -> String {
        format!("{}:{}", self.base.host_str().unwrap_or_default(), self.base.port_or_known_default().unwrap_or(80))
    }
}

impl QueueFacts {
    /// Returns the settings from policies. RabbitMQ writes an empty list if there are none.
    pub fn policies(&self) -> Map<String, Value> {
        self.effective_policy_definition.as_object().cloned().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_names_who_asks() {
        let management = Management::new("http://us%40er:p%2Bw+x@host:15672/rabbit/").expect("is one");
        assert_eq!(management.at(), "host:15672");
        let Some(Authentication::Basic { user, password }) = management.settings.authentication else {
            panic!("no credentials");
        };
        assert_eq!((user.as_str(), password.as_str()), ("us@er", "p+w+x"));
        for wrong in ["", "host:15672", "ftp://u:p@h", "http://h:15672", "http://u:secret@"] {
            let error = Management::new(wrong).err().expect(wrong).to_string();
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
