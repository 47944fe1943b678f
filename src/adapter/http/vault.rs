//! Keeps the refresh tokens of targets in the store.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio_util::task::TaskTracker;
use trunkline_http::client::oauth::Vault;

use crate::endpoint::BoxFuture;
use crate::endpoint::store::{Change, Expect, Name, Store, WhenFull};
use crate::message::Text;

/// The space of the records.
const SPACE: &str = "(logins)";
/// The time after which an unused login is removed.
const KEPT: Duration = Duration::from_secs(400 * 24 * 3600);

/// A store as a vault.
pub(super) struct StoreVault {
    pub(super) store: Arc<dyn Store>,
    pub(super) renewals: TaskTracker,
}

fn record(name: &str) -> Name {
    Name { space: Text::borrowed(SPACE), key: Text::from(name) }
}

impl Vault for StoreVault {
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<(u64, Vec<u8>)>, String>> {
        Box::pin(async move {
            let found = self.store.load(&record(name), SystemTime::now()).await.map_err(|error| error.to_string())?;
            Ok(found.map(|record| (record.version, record.value.to_vec())))
        })
    }

    fn replace<'a>(
        &'a self,
        name: &'a str,
        version: Option<u64>,
        value: Vec<u8>,
    ) -> BoxFuture<'a, Result<bool, String>> {
        Box::pin(async move {
            let (now, expect) = (SystemTime::now(), version.map_or(Expect::Nothing, Expect::Version));
            let change = Change { name: record(name), expect, to: Some((value.into(), now.checked_add(KEPT))) };
            // There is one record for each login, and a lost token cannot be replaced.
            self.store.commit(&[change], WhenFull::Pass, now).await.map_err(|error| error.to_string())
        })
    }

    fn renewals(&self) -> &TaskTracker {
        &self.renewals
    }
}
