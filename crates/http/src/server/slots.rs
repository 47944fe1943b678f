//! The limits on open connections.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The connections that are open, in total and for each client.
pub(super) struct Slots {
    limit: usize,
    limit_per_client: usize,
    taken: Mutex<Taken>,
}

#[derive(Default)]
struct Taken {
    total: usize,
    by_client: HashMap<IpAddr, usize>,
}

/// The slot of an open connection. Released when dropped.
pub(super) struct Slot {
    slots: Arc<Slots>,
    client: Option<IpAddr>,
}

impl Slots {
    pub(super) fn new(limit: usize, limit_per_client: usize) -> Self {
        Self { limit, limit_per_client, taken: Mutex::default() }
    }

    /// Takes a slot. Returns `None` if there are too many connections, or too many of this client. Without a client
    /// only the total counts.
    pub(super) fn take(self: &Arc<Self>, client: Option<IpAddr>) -> Option<Slot> {
        let client = client.map(network_of);
        let mut taken = self.lock();
        if taken.total >= self.limit {
            return None;
        }
        if let Some(client) = client {
            let open = taken.by_client.get(&client).copied().unwrap_or(0);
            if open >= self.limit_per_client {
                return None;
            }
            taken.by_client.insert(client, open + 1);
        }
        taken.total += 1;
        Some(Slot { slots: Arc::clone(self), client })
    }

    /// Returns the number of open connections.
    pub(super) fn taken(&self) -> usize {
        self.lock().total
    }

    fn lock(&self) -> MutexGuard<'_, Taken> {
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut taken = self.slots.lock();
        taken.total -= 1;
        let Some(client) = self.client else { return };
        let open = taken.by_client.remove(&client).unwrap_or(1);
        if open > 1 {
            taken.by_client.insert(client, open - 1);
        }
    }
}

/// Returns the address that stands for a client. Each IPv6 client has a network of 64 bits to choose addresses from.
pub(super) fn network_of(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & !u128::from(u64::MAX)).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_client_cannot_change_its_address_to_get_more_slots() {
        let slots = Arc::new(Slots::new(10, 1));
        let take = |address: &str| slots.take(Some(address.parse().unwrap()));
        let slot = take("2001:db8::1").expect("the first one");
        assert!(take("2001:db8::2").is_none());
        assert!(take("2001:db8:0:1::1").is_some());
        drop(slot);
        assert!(take("2001:db8::2").is_some());
        assert_eq!(slots.taken(), 0);
        assert!(slots.lock().by_client.is_empty());
    }
}
