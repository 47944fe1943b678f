//! The connections to systems that speak HTTP.

mod answer;
mod request;
mod secrets;
mod soap;
mod target;
mod vault;

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use http::HeaderMap;
use tokio::runtime::Handle;
use tokio_util::task::{AbortOnDropHandle, TaskTracker};
use trunkline_http::client::oauth::Vault;
use trunkline_http::client::{self, Answer, Outcome};

use crate::endpoint::store::Store;
use crate::endpoint::{BoxFuture, Connector, EndpointError, HttpRequest, Refusal};
use crate::message::{Class, Kind, Message};

use super::shared_rate::SharedRates;

pub(crate) use soap::{SoapHeaders, UsernameToken};
pub use target::Target;
use vault::StoreVault;

/// The time for a look at a target.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The time that the store has to count a request.
const COUNT_TIMEOUT: Duration = Duration::from_millis(500);

/// All targets by name. They can be replaced while requests are running.
pub struct Targets {
    by_name: RwLock<Arc<BTreeMap<String, Arc<Target>>>>,
    /// The runtime with the sockets. Routes send requests from others.
    sockets: Handle,
    shared: Arc<OnceLock<Shared>>,
}

/// The data of the targets that is in the store.
struct Shared {
    rates: SharedRates,
    vault: Arc<dyn Vault>,
}

impl Targets {
    /// Creates an empty list. The current tokio runtime gets the sockets.
    pub fn here() -> Self {
        Self { by_name: RwLock::default(), sockets: Handle::current(), shared: Arc::default() }
    }

    /// Shares the rates and the refresh tokens of the targets with all instances that use this store.
    pub(crate) fn share(&self, store: Arc<dyn Store>) {
        let vault = Arc::new(StoreVault { store: Arc::clone(&store), renewals: TaskTracker::new() });
        self.shared.get_or_init(|| Shared { rates: SharedRates::new(store, COUNT_TIMEOUT), vault });
    }

    /// Uses no further refresh token, and waits until the store has the results of running renewals. This includes
    /// targets that were replaced.
    pub(crate) async fn finish_renewals(&self) {
        if let Some(Shared { vault, .. }) = self.shared.get() {
            vault.renewals().close();
            vault.renewals().wait().await;
        }
    }

    /// Uses these targets from now on.
    pub fn replace(&self, targets: BTreeMap<String, Arc<Target>>) {
        *self.by_name.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(targets);
    }

    fn find(&self, name: &str) -> Option<Arc<Target>> {
        self.by_name.read().unwrap_or_else(PoisonError::into_inner).get(name).cloned()
    }
}

impl Connector for Targets {
    fn exchange(
        &self,
        to: &Arc<HttpRequest>,
        message: Message,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Message, Refusal>> {
        let refused = |reason| Refusal { class: Class::Permanent, kind: Kind::Internal, reason };
        let missing = || refused(format!("the settings have no HTTP target `{}`", to.target));
        let found = self.find(&to.target).ok_or_else(missing);
        let prepared = found.and_then(|target| {
            let refused = |reason: String| refused(target.secrets.redact_text(&reason));
            let path = target.below(to).map_err(|reason| Refusal { kind: Kind::Permission, ..refused(reason) })?;
            let request = target.request(to, path, message).map_err(refused)?;
            Ok((request, target))
        });
        let ((request, digest), target) = match prepared {
            Ok(prepared) => prepared,
            Err(refusal) => return Box::pin(ready(Err(refusal))),
        };
        // Without its future, the request ends.
        let sent = self.sockets.spawn({
            let (target, to, shared) = (Arc::clone(&target), Arc::clone(to), Arc::clone(&self.shared));
            async move { target.send(&to, request, timeout, shared.get()).await }
        });
        let (to, sent) = (Arc::clone(to), AbortOnDropHandle::new(sent));
        Box::pin(async move {
            let Outcome { answer, tokens, refused_with, .. } =
                sent.await.unwrap_or_else(|stopped| client::Error::Unknown(stopped.to_string()).into());
            let pausing = refused_with.filter(|status| to.pause_on.contains(&status.as_u16()));
            match (answer.map_err(|error| redacted(error, &target)), pausing) {
                (Ok(answer), _) => Ok(target.reply(answer, tokens, digest)),
                (Err(client::Error::NotSent(reason)), Some(status)) => {
                    let body = format!("the login has failed: {reason}").into();
                    Ok(answer::message(Answer { status, headers: HeaderMap::new(), body }))
                }
                (Err(error), _) => Err(refusal(&to, error)),
            }
        })
    }

    fn probe<'a>(&'a self, target: &'a str) -> BoxFuture<'a, Result<(), EndpointError>> {
        Box::pin(async move {
            let missing = || EndpointError::Refused(format!("the settings have no HTTP target `{target}`"));
            let found = self.find(target).ok_or_else(missing)?;
            let probed = found.client.probe(PROBE_TIMEOUT).await;
            probed.map_err(|error| match redacted(error, &found) {
                client::Error::Refused(reason) => EndpointError::Refused(reason),
                client::Error::NotSent(reason) | client::Error::Unknown(reason) => EndpointError::Unavailable(reason),
            })
        })
    }
}

/// Removes the secrets of a target from an error, which can quote a token endpoint or a certificate.
fn redacted(mut error: client::Error, target: &Target) -> client::Error {
    let (client::Error::NotSent(reason) | client::Error::Unknown(reason) | client::Error::Refused(reason)) = &mut error;
    *reason = target.secrets.redact_text(reason);
    error
}

fn refusal(to: &HttpRequest, error: client::Error) -> Refusal {
    match error {
        client::Error::NotSent(reason) => Refusal::not_sent(to, &reason),
        client::Error::Unknown(reason) => Refusal::not_answered(to, &reason),
        client::Error::Refused(reason) => {
            let reason = format!("{} cannot be called: {reason}", to.target);
            Refusal { class: Class::Permanent, kind: Kind::Permission, reason }
        }
    }
}
