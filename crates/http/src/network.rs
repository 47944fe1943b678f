//! Networks in CIDR notation, and the addresses that belong to the public internet.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

use ipnet::IpNet;

#[cfg(test)]
mod tests;

/// A range of addresses, such as `10.0.0.0/8`, `::1/128`, or a single address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Network(IpNet);

/// A text that is not a network.
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not a network; expected an address or a range such as `10.0.0.0/8`")]
pub struct NetworkError(String);

/// IPv4 ranges that are not public, from IANA's registry of special-purpose addresses.
const SPECIAL: [Network; 16] = [
    ipv4([0, 0, 0, 0], 8),        // this host
    ipv4([10, 0, 0, 0], 8),       // private
    ipv4([100, 64, 0, 0], 10),    // carrier-grade NAT
    ipv4([127, 0, 0, 0], 8),      // loopback
    ipv4([168, 63, 129, 16], 32), // Azure's host agent: looks public, hands out secrets of the machine
    ipv4([169, 254, 0, 0], 16),   // link-local, with the metadata services of clouds
    ipv4([172, 16, 0, 0], 12),    // private
    ipv4([192, 0, 0, 0], 24),     // IETF protocols
    ipv4([192, 0, 2, 0], 24),     // documentation
    ipv4([192, 88, 99, 0], 24),   // 6to4 relays
    ipv4([192, 168, 0, 0], 16),   // private
    ipv4([198, 18, 0, 0], 15),    // benchmarks
    ipv4([198, 51, 100, 0], 24),  // documentation
    ipv4([203, 0, 113, 0], 24),   // documentation
    ipv4([224, 0, 0, 0], 4),      // multicast
    ipv4([240, 0, 0, 0], 4),      // reserved, and broadcast
];

const fn ipv4([a, b, c, d]: [u8; 4], prefix: u8) -> Network {
    Network(IpNet::new_assert(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), prefix))
}

impl Network {
    /// Returns whether an address is in this network. An IPv4-mapped IPv6 address counts as IPv4.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }

    /// Returns whether two networks have an address in common.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.contains(other.0.addr()) || other.contains(self.0.addr())
    }
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        parse(text).ok_or_else(|| NetworkError(text.to_owned()))
    }
}

impl fmt::Display for Network {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Parses a network. The parser of `ipnet` would accept the ambiguous `010.0.0.0/8`, and no single address.
fn parse(text: &str) -> Option<Network> {
    let (address, prefix) = text.split_once('/').map_or((text, None), |(address, prefix)| (address, Some(prefix)));
    let address: IpAddr = address.parse().ok()?;
    let network = match prefix {
        None => IpNet::from(address),
        Some(digits) if digits.starts_with('+') => return None,
        Some(digits) => IpNet::new(address, digits.parse().ok()?).ok()?,
    };
    // `::ffff:10.0.0.0/104` is `10.0.0.0/8`.
    let canonical = address.to_canonical();
    let mapping_bits = if canonical == address { 0 } else { 96 };
    IpNet::new(canonical, network.prefix_len().checked_sub(mapping_bits)?).ok().map(Network)
}

/// Returns whether an address belongs to the public internet.
///
/// An IPv6 address that carries an IPv4 address (mapped, NAT64, 6to4, Teredo) is only as public as that one.
pub fn is_public(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(_) => !SPECIAL.iter().any(|network| network.contains(address)),
        IpAddr::V6(address) => is_public_ipv6(address),
    }
}

fn is_public_ipv6(address: Ipv6Addr) -> bool {
    let embedded = |high: u16, low: u16| is_public(Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)).into());
    match address.segments() {
        [0x64, 0xff9b, 0, 0, 0, 0, high, low] => embedded(high, low), // NAT64
        [0x2002, high, low, ..] => embedded(high, low),               // 6to4
        // Teredo: the server's address, and the client's with all bits inverted.
        [0x2001, 0, high, low, _, _, client_high, client_low] => {
            embedded(high, low) && embedded(!client_high, !client_low)
        }
        [0x2001, ..0x200 | 0xdb8, ..] => false, // IETF protocols, documentation
        [0x3fff, ..0x1000, ..] => false,        // documentation
        // Everything else outside of 2000::/3 is local, multicast, deprecated or not assigned.
        [first, ..] => first & 0xe000 == 0x2000,
    }
}
