//! The client of a request, behind any number of trusted proxies.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::HeaderMap;

use super::slots::network_of;

/// The other side of a connection.
#[derive(Debug, Clone)]
pub struct Peer {
    /// The client's address. Behind trusted proxies it is the last address in `X-Forwarded-For` that is not a trusted
    /// proxy. IPv4-mapped IPv6 addresses are IPv4.
    pub address: IpAddr,
    /// Whether the client uses HTTPS. Trusted proxies report it in `X-Forwarded-Proto`.
    pub is_secure: bool,
    /// The DNS names, URIs and email addresses of the verified client certificate. Behind a proxy that ends TLS, the
    /// certificate is that of the proxy.
    pub certificate_names: Arc<[String]>,
}

impl Peer {
    /// Returns the address under which limits count the client: an IPv4 address, or an IPv6 network of 64 bits.
    pub fn network(&self) -> IpAddr {
        network_of(self.address)
    }

    /// Returns the client that a connection's requests come from, as reported by trusted proxies.
    pub(super) fn behind_proxies(&self, headers: &HeaderMap, is_trusted: impl Fn(IpAddr) -> bool) -> Self {
        let mut peer = self.clone();
        if !is_trusted(self.address) {
            return peer;
        }
        // Each proxy appends the address that it sees. Everything before the first stranger may be forged.
        for entry in entries(headers, "x-forwarded-for").rev() {
            let Some(address) = parse_address(entry) else { break };
            peer.address = address;
            if !is_trusted(address) {
                break;
            }
        }
        if headers.contains_key("x-forwarded-proto") {
            peer.is_secure = entries(headers, "x-forwarded-proto").all(|scheme| scheme.eq_ignore_ascii_case("https"));
        }
        peer
    }
}

/// Returns the entries of a list that may extend over several headers. Text that is not ASCII is one empty entry.
fn entries<'a>(headers: &'a HeaderMap, name: &str) -> impl DoubleEndedIterator<Item = &'a str> {
    headers.get_all(name).into_iter().flat_map(|value| value.to_str().unwrap_or_default().split(',').map(str::trim))
}

/// Parses an address, with or without brackets and port.
fn parse_address(text: &str) -> Option<IpAddr> {
    let bare = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    let address = bare.parse().ok().or_else(|| text.parse::<SocketAddr>().ok().map(|address| address.ip()))?;
    Some(address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn behind(address: &str, headers: &[(&'static str, &str)]) -> (String, bool) {
        let connection =
            Peer { address: address.parse().unwrap(), is_secure: false, certificate_names: Arc::default() };
        let headers = headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect();
        let proxies: crate::network::Network = "10.0.0.0/8".parse().unwrap();
        let peer = connection.behind_proxies(&headers, |address| proxies.contains(address));
        (peer.address.to_string(), peer.is_secure)
    }

    #[test]
    fn only_trusted_proxies_name_the_client() {
        const FOR: &str = "x-forwarded-for";
        for (connection, forwarded, client) in [
            ("1.1.1.1", "2.2.2.2", "1.1.1.1"),
            ("10.0.0.1", "2.2.2.2", "2.2.2.2"),
            ("10.0.0.1", "forged, 3.3.3.3, 2.2.2.2,10.0.0.2", "2.2.2.2"),
            ("10.0.0.1", "10.0.0.3, 10.0.0.2", "10.0.0.3"),
            ("10.0.0.1", "2.2.2.2, unknown, 10.0.0.2", "10.0.0.2"),
            ("10.0.0.1", "", "10.0.0.1"),
            ("10.0.0.1", "2.2.2.2:1234", "2.2.2.2"),
            ("10.0.0.1", "[2a00::1]:1234", "2a00::1"),
            ("10.0.0.1", "[2a00::1]", "2a00::1"),
            ("10.0.0.1", "::ffff:2.2.2.2", "2.2.2.2"),
        ] {
            assert_eq!(behind(connection, &[(FOR, forwarded)]).0, client, "{connection}, {forwarded}");
        }
        assert_eq!(behind("10.0.0.1", &[(FOR, "3.3.3.3"), (FOR, "2.2.2.2, 10.0.0.2")]).0, "2.2.2.2");
    }

    #[test]
    fn only_trusted_proxies_report_https() {
        const PROTO: &str = "x-forwarded-proto";
        assert!(behind("10.0.0.1", &[(PROTO, "https")]).1);
        assert!(!behind("10.0.0.1", &[(PROTO, "https, http")]).1);
        assert!(!behind("10.0.0.1", &[]).1);
        assert!(!behind("1.1.1.1", &[(PROTO, "https")]).1);
    }
}
