//! The identity of callers, and their quotas.

use std::sync::Arc;
use std::time::Duration;

use trunkline_http::callers::{Attempt, Caller, Denied};
use trunkline_http::rate::{Quota, Rate};
use trunkline_http::server::Peer;

use crate::route::plan::door::{ANYONE, Door};

use super::Now;
use super::quotas::Quotas;

/// The result of an identification.
pub(super) enum Identified {
    Caller(Caller),
    /// The caller may be identified by a signature, which covers the body.
    NeedsBody,
    Denied(Denied),
}

/// Identifies one of the `accepted` callers, or anyone. Without the body, signatures cannot be verified yet.
pub(super) async fn identify(
    now: &Now,
    accepted: Option<&[Arc<str>]>,
    head: &http::request::Parts,
    peer: &Peer,
    url: &str,
    body: Option<&[u8]>,
) -> Identified {
    let Some(accepted) = accepted else {
        let claims = serde_json::Value::Object(serde_json::Map::new());
        return Identified::Caller(Caller { name: ANYONE.into(), roles: Vec::new(), claims, delivery_id: None });
    };
    if body.is_none() && now.settings.callers.needs_body(accepted) {
        return Identified::NeedsBody;
    }
    let attempt = Attempt { method: head.method.as_str(), url, headers: &head.headers, peer, body };
    match now.settings.callers.identify(accepted, &attempt).await {
        Ok(caller) => Identified::Caller(caller),
        Err(denied) => Identified::Denied(denied),
    }
}

/// Counts a request of a caller to a route. Each visitor has a quota of their own. Returns `None` if the caller has no
/// rate.
pub(super) async fn count(quotas: &Quotas, now: &Now, caller: &Caller, route: &str) -> Option<(Rate, Quota)> {
    let rate = *now.settings.rates.get(&*caller.name)?;
    let sender = caller.visitor().map_or_else(|| Arc::clone(&caller.name), |id| format!("{} {id}", caller.name).into());
    Some((rate, quotas.take(&sender, route, rate).await))
}

/// Whether the caller has one of the required roles.
pub(super) fn has_role(door: &Door, caller: &Caller) -> bool {
    door.roles.is_empty() || door.roles.iter().any(|role| caller.roles.contains(role))
}

/// Rounds a time up to whole seconds, for `Retry-After`.
pub(super) fn seconds(time: Duration) -> u64 {
    time.as_secs().saturating_add(u64::from(time.subsec_nanos() > 0)).max(1)
}
