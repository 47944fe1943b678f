//! Refresh tokens that work only once.
//!
//! Providers revoke a login whose old token is used again. So the clients of a login share one record in a vault. The client
//! that has a lease on it asks the endpoint, and the others with the same scope take the access token that it writes.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use ring::digest::{SHA256, digest};
use serde_json::json;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use crate::client::error::{Error, LoginError};

use super::endpoint::{self, Access, Endpoint, Issued};
use super::vault::{Record, Slot, StoredAccess, Vault};
use super::{Grant, Settings};

/// The time for which one client may use the refresh token. It covers the request, the write, and clocks that differ.
const LEASE: Duration = Duration::from_secs(endpoint::REFRESH_TIMEOUT.as_secs() + 10);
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
    /// The name of this client's access tokens in the record.
    purpose: String,
    slot: OnceLock<Slot>,
    /// The access token that this client got last. It stays locked until the vault has the newest refresh token.
    previous: Arc<Mutex<Option<String>>>,
}

/// The result of the wait for the record.
enum Turn {
    /// Another client has written this token.
    Shared(Access),
    /// This client has the lease.
    Own(Record),
}

impl Rotation {
    /// Returns the rotation of a login, if it has a refresh token.
    pub(super) fn of(settings: &Settings) -> Option<Self> {
        let Grant::RefreshToken(token) = &settings.grant else { return None };
        let purpose = json!([settings.token_url.as_str(), settings.client_id, settings.scope]).to_string();
        let purpose = hex::encode(digest(&SHA256, purpose.as_bytes()));
        Some(Self { first_token: token.clone(), purpose, slot: OnceLock::new(), previous: Arc::default() })
    }

    pub(super) fn use_vault(&self, vault: &Arc<dyn Vault>) {
        self.slot.get_or_init(|| Slot::new(Arc::clone(vault), &self.first_token));
    }

    pub(super) fn has_vault(&self) -> bool {
        self.slot.get().is_some()
    }

    /// Returns another access token than the previous one.
    pub(super) async fn next(&self, endpoint: &Endpoint) -> Result<Access, LoginError> {
        let unavailable = |reason: &str| Error::NotSent(format!("the refresh token is unavailable: {reason}"));
        let slot = self.slot.get().ok_or_else(|| unavailable("there is no store"))?;
        let renewal = slot.renewals().token();
        let waited = timeout(LONGEST_WAIT, async {
            let previous = Arc::clone(&self.previous).lock_owned().await;
            turn(slot, &self.purpose, previous.as_deref()).await.map(|turn| (turn, previous))
        });
        let waited = waited.await.map_err(|_| unavailable("the store does not release it"))?;
        let (leased, mut previous) = match waited.map_err(|reason| unavailable(&reason))? {
            (Turn::Own(record), previous) => (record, previous),
            (Turn::Shared(access), mut previous) => {
                *previous = Some(access.token.clone());
                return Ok(access);
            }
        };
        let Issued { access, refresh_token } = endpoint.issue(Some(&leased.refresh_token)).await;
        let stored = access.as_ref().ok().map(|access| {
            *previous = Some(access.token.clone());
            let end = access.life.and_then(|life| SystemTime::now().checked_add(life));
            StoredAccess { purpose: self.purpose.clone(), token: access.token.clone(), end }
        });
        let slot = slot.clone();
        let written = tokio::spawn(async move {
            let write = async {
                while end_lease(&slot, &leased, refresh_token.as_deref(), stored.as_ref()).await != Ok(true) {
                    sleep(WRITE_PAUSE).await;
                }
            };
            let _given_up = timeout(LONGEST_WRITE, write).await;
            drop((previous, renewal));
        });
        let _continues = timeout(WRITE_WAIT, written).await;
        access
    }
}

/// Waits until the record has a new access token for this purpose, or until this client has the lease.
async fn turn(slot: &Slot, purpose: &str, previous: Option<&str>) -> Result<Turn, String> {
    let own = fastrand::u64(..);
    while !slot.renewals().is_closed() {
        let ((version, mut record), now) = (slot.read().await?, SystemTime::now());
        let is_new = |access: &&StoredAccess| access.purpose == purpose && Some(access.token.as_str()) != previous;
        if let Some(StoredAccess { token, end, .. }) = record.access_tokens.iter().find(is_new) {
            let life = end.map(|end| end.duration_since(now).unwrap_or_default());
            if life.is_none_or(|life| life >= SHORTEST_LIFE) {
                return Ok(Turn::Shared(Access { token: token.clone(), life, is_inherited: true }));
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
    Err("the store is closing".to_owned())
}

/// Writes the new tokens, if there are any, and removes the lease. Keeps the tokens and the lease of a client that came
/// later. Returns `false` if the record has changed meanwhile.
async fn end_lease(
    slot: &Slot,
    leased: &Record,
    refresh_token: Option<&str>,
    access: Option<&StoredAccess>,
) -> Result<bool, String> {
    let (version, mut record) = slot.read().await?;
    if record.refresh_token != leased.refresh_token {
        return Ok(true);
    }
    if record.lease == leased.lease {
        record.lease = None;
    }
    if let Some(token) = refresh_token {
        token.clone_into(&mut record.refresh_token);
    }
    if let Some(access) = access {
        record.keep(access.clone());
    }
    slot.replace(version, &record).await
}
