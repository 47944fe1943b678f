//! Refresh tokens that work only once.
//!
//! Providers revoke a login whose old token is used again. So the clients of a login share one record in a vault. The client
//! that has a lease on it asks the endpoint, and the others take the access token that it writes.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use crate::client::Error;

use super::endpoint::{self, Endpoint, Issued};
use super::vault::{Record, Slot, Vault};
use super::{Grant, Settings};

/// The time for which one client may use the refresh token. It covers the request, the write, and clocks that differ.
const LEASE: Duration = Duration::from_secs(endpoint::TIMEOUT.as_secs() * 2);
/// The longest wait for a turn. It outlasts the lease of a client that has crashed.
const LONGEST_WAIT: Duration = Duration::from_secs(LEASE.as_secs() + 5);
/// The interval at which a client looks whether another one has written a token.
const POLL: Duration = Duration::from_millis(100);
/// The shortest remaining life of a stored access token that is still used.
const SHORTEST_LIFE: Duration = Duration::from_secs(1);
/// The time for which requests wait until a new token is written. After it, the write continues in the background.
const WRITE_WAIT: Duration = Duration::from_secs(5);
/// The time for which a write is retried while the vault is unavailable.
const LONGEST_WRITE: Duration = Duration::from_secs(24 * 60 * 60);
/// The pause between two attempts to write.
const WRITE_PAUSE: Duration = Duration::from_millis(500);

/// The refresh tokens of one client.
pub(super) struct Rotation {
    first_token: String,
    slot: OnceLock<Slot>,
    /// The access token that this client got last. It stays locked until the vault has the newest refresh token.
    previous: Arc<Mutex<Option<String>>>,
}

/// The result of the wait for the record.
enum Turn {
    /// Another client has written this token.
    Shared(Issued),
    /// This client has the lease.
    Own(Record),
}

impl Rotation {
    /// Returns the rotation of a login, if it has a refresh token.
    pub(super) fn of(settings: &Settings) -> Option<Self> {
        let Grant::RefreshToken(token) = &settings.grant else { return None };
        Some(Self { first_token: token.clone(), slot: OnceLock::new(), previous: Arc::default() })
    }

    pub(super) fn use_vault(&self, vault: &Arc<dyn Vault>) {
        self.slot.get_or_init(|| Slot::new(Arc::clone(vault), &self.first_token));
    }

    pub(super) fn has_vault(&self) -> bool {
        self.slot.get().is_some()
    }

    /// Returns another access token than the previous one.
    pub(super) async fn next(&self, endpoint: &Endpoint) -> Result<Issued, Error> {
        let unavailable = |reason: &str| Error::NotSent(format!("the refresh token is unavailable: {reason}"));
        let slot = self.slot.get().ok_or_else(|| unavailable("there is no store"))?;
        let waited = timeout(LONGEST_WAIT, async {
            let previous = Arc::clone(&self.previous).lock_owned().await;
            turn(slot, previous.as_deref()).await.map(|turn| (turn, previous))
        });
        let waited = waited.await.map_err(|_| unavailable("the store does not release it"))?;
        let (leased, mut previous) = match waited.map_err(|reason| unavailable(&reason))? {
            (Turn::Own(record), previous) => (record, previous),
            (Turn::Shared(issued), mut previous) => {
                *previous = Some(issued.access_token.clone());
                return Ok(issued);
            }
        };
        let issued = endpoint.issue(Some(&leased.refresh_token)).await;
        let new = issued.as_ref().ok().map(|issued| {
            *previous = Some(issued.access_token.clone());
            let end = issued.life.and_then(|life| SystemTime::now().checked_add(life));
            let refresh_token = issued.refresh_token.as_ref().unwrap_or(&leased.refresh_token).clone();
            Record { refresh_token, access_token: Some((issued.access_token.clone(), end)), lease: None }
        });
        let slot = slot.clone();
        let written = tokio::spawn(async move {
            let _given_up = timeout(LONGEST_WRITE, end_lease(&slot, &leased, new)).await;
            drop(previous);
        });
        let _continues = timeout(WRITE_WAIT, written).await;
        issued
    }
}

/// Waits until the record has a new access token, or until this client has the lease.
async fn turn(slot: &Slot, previous: Option<&str>) -> Result<Turn, String> {
    let own = fastrand::u64(..);
    loop {
        let ((version, mut record), now) = (slot.read().await?, SystemTime::now());
        if let Some((token, end)) = record.access_token.clone().filter(|(token, _)| Some(token.as_str()) != previous) {
            let life = end.map(|end| end.duration_since(now).unwrap_or_default());
            if life.is_none_or(|life| life >= SHORTEST_LIFE) {
                return Ok(Turn::Shared(Issued { access_token: token, life, refresh_token: None }));
            }
        }
        match record.lease {
            // A write that seemed to fail can have succeeded.
            Some((holder, _)) if holder == own => return Ok(Turn::Own(record)),
            Some((_, end)) if end > now => {}
            _ => {
                record.lease = Some((own, now + LEASE));
                if slot.replace(version, &record).await? {
                    return Ok(Turn::Own(record));
                }
            }
        }
        sleep(POLL).await;
    }
}

/// Writes the new tokens, or only removes the lease if there are none. Keeps the tokens of a client that came later.
async fn end_lease(slot: &Slot, leased: &Record, new: Option<Record>) {
    while try_end_lease(slot, leased, new.as_ref()).await != Ok(true) {
        sleep(WRITE_PAUSE).await;
    }
}

async fn try_end_lease(slot: &Slot, leased: &Record, new: Option<&Record>) -> Result<bool, String> {
    let (version, stored) = slot.read().await?;
    match new {
        Some(new) if stored.refresh_token == leased.refresh_token => slot.replace(version, new).await,
        None if stored.lease == leased.lease => slot.replace(version, &Record { lease: None, ..stored }).await,
        _ => Ok(true),
    }
}
