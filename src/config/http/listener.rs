//! Listeners: the addresses on which callers reach routes.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration as Time;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use trunkline_http::network::Network;
use trunkline_http::server;

use crate::config::units::{Duration, Size};

use super::read_file;

/// An address on which callers reach routes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Listener {
    /// Address and port, such as `0.0.0.0:8443`.
    pub listen: SocketAddr,
    /// Whether other machines can reach the listener. An address that is not loopback requires `true`.
    pub allow_remote: bool,
    /// The URL under which callers reach the listener, such as `https://api.example.com`. The OpenAPI document and
    /// signatures that cover the URL need it.
    pub url: Option<String>,
    /// The certificate of the listener. If omitted, the listener speaks plain HTTP.
    pub tls: Option<ListenerTls>,
    /// The networks of proxies, such as `10.0.0.0/8`. Only these may name the address of the caller in
    /// `X-Forwarded-For`.
    pub trusted_proxies: Vec<String>,
    /// The origins of web pages that may call routes (CORS), such as `https://shop.example.com`.
    pub origins: Vec<String>,
    /// Whether everybody who reaches the listener can read the OpenAPI document of its routes at `/openapi.json`,
    /// and the WSDL of each SOAP service.
    pub openapi: bool,
    /// The limits of requests and connections.
    pub limits: ListenerLimits,
}

/// The certificate of a listener: paths of PEM files, relative to the project's folder. A reload reads them again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ListenerTls {
    /// The certificate with its intermediate certificates.
    pub certificate: String,
    /// The key of the certificate.
    pub key: String,
    /// The authority of client certificates. With it, callers can prove their identity by a certificate.
    pub client_ca: Option<String>,
}

/// The limits of a listener.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ListenerLimits {
    /// The size of a body.
    pub body: Size,
    /// The size of all bodies in memory together.
    pub bodies: Size,
    /// The size of all headers of a request.
    pub headers: Size,
    /// The time for the headers of a request, and the time after which an idle connection is closed. If omitted, it is
    /// 10 seconds, or 75 seconds with `trusted_proxies`: it must be longer than the idle time of a proxy.
    pub header_time: Option<Duration>,
    /// The time for a body.
    pub body_time: Duration,
    /// The number of open connections.
    pub connections: usize,
    /// The number of open connections of one client address.
    pub connections_per_address: usize,
    /// The number of open streams. They do not count as connections.
    pub streams: usize,
    /// The number of open streams of one client address.
    pub streams_per_address: usize,
}

impl Default for Listener {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 8080)),
            allow_remote: false,
            url: None,
            tls: None,
            trusted_proxies: Vec::new(),
            origins: Vec::new(),
            openapi: true,
            limits: ListenerLimits::default(),
        }
    }
}

impl Default for ListenerLimits {
    fn default() -> Self {
        let limits = server::Limits::default();
        Self {
            body: Size(1 << 20),
            bodies: Size(limits.bodies),
            headers: Size(limits.headers),
            header_time: None,
            body_time: Duration(limits.body_time),
            connections: limits.connections,
            connections_per_address: limits.connections_per_address,
            streams: limits.streams,
            streams_per_address: limits.streams_per_address,
        }
    }
}

impl Listener {
    /// Returns the settings of the server, and reads the certificates.
    pub fn server(&self, folder: &Path) -> Result<server::Settings, String> {
        let network = |text: &String| text.parse::<Network>().map_err(|error| format!("`{text}`: {error}"));
        let trusted_proxies = self.trusted_proxies.iter().map(network).collect::<Result<Vec<_>, _>>()?;
        let ListenerLimits { bodies, headers, header_time, body_time, connections, connections_per_address, .. } =
            self.limits.clone();
        let default = if trusted_proxies.is_empty() { Time::from_secs(10) } else { Time::from_secs(75) };
        Ok(server::Settings {
            listen: self.listen,
            tls: self.tls.as_ref().map(|tls| tls.read(folder)).transpose()?,
            trusted_proxies,
            limits: server::Limits {
                headers: headers.0,
                header_time: header_time.map_or(default, |time| time.0),
                body_time: body_time.0,
                bodies: bodies.0,
                connections,
                connections_per_address,
                streams: self.limits.streams,
                streams_per_address: self.limits.streams_per_address,
            },
        })
    }
}

impl ListenerTls {
    fn read(&self, folder: &Path) -> Result<std::sync::Arc<rustls::ServerConfig>, String> {
        let read = |path: &String| read_file(folder, path);
        let client_ca = self.client_ca.as_ref().map(read).transpose()?;
        let config = server::tls::config(&read(&self.certificate)?, &read(&self.key)?, client_ca.as_deref());
        config.map_err(|error| error.to_string())
    }
}
