//! A caller of the settings, ready to be recognized.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::SystemTime;

use http::{HeaderMap, HeaderName};
use serde_json::{Map, Value};

use crate::network::Network;
use crate::server::Peer;
use crate::signature::{Refusal, Request, Sender};

use super::certificates::Certificates;
use super::introspection::Introspector;
use super::jwt::{KeySets, Verifier};
use super::{Attempt, Caller, Failure, Settings, Signature, claims, visitor};

/// A caller with its proofs. API keys are not among them, since one map has those of all callers.
pub(super) struct KnownCaller {
    pub(super) name: Arc<str>,
    pub(super) jwt: Option<Verifier>,
    pub(super) introspection: Option<Introspector>,
    pub(super) visitor: Option<visitor::Tokens>,
    pub(super) signature: Option<Signature>,
    /// Whether the address is the only proof.
    pub(super) is_known_by_address: bool,
    /// The certificates that verify the signature.
    certificates: Certificates,
    certificate: Option<String>,
    from: Vec<Network>,
    roles: Vec<String>,
}

impl KnownCaller {
    pub(super) fn new(settings: Settings, key_sets: &mut KeySets) -> Result<Self, String> {
        let Settings { name, api_keys, jwt, introspection, visitor, signature, certificate, from, roles, providers } =
            settings;
        if signature.as_ref().is_some_and(|signature| signature.keys.is_empty()) {
            return Err("the signature has no key".to_owned());
        }
        if certificate.as_ref().is_some_and(String::is_empty) {
            return Err("the name in the certificate is empty".to_owned());
        }
        let has_credential = !api_keys.is_empty()
            || jwt.is_some()
            || introspection.is_some()
            || visitor.is_some()
            || signature.is_some()
            || certificate.is_some();
        if !has_credential && from.is_empty() {
            return Err("there is no way to prove this identity; add an API key, for example".to_owned());
        }
        Ok(Self {
            name: name.into(),
            jwt: jwt.map(|jwt| Verifier::new(jwt, providers.keys, key_sets)).transpose()?,
            introspection: introspection
                .map(|endpoint| Introspector::new(endpoint, &providers.introspection, providers.token_type))
                .transpose()?,
            visitor,
            signature,
            is_known_by_address: !has_credential,
            certificates: Certificates::new(providers.certificates),
            certificate,
            from,
            roles,
        })
    }

    /// Reports whether the caller may send from an address.
    pub(super) fn may_send_from(&self, address: IpAddr) -> bool {
        self.from.is_empty() || self.from.iter().any(|network| network.contains(address))
    }

    /// Reports whether the client certificate has the caller's name.
    pub(super) fn has_certificate(&self, peer: &Peer) -> bool {
        let Some(expected) = &self.certificate else { return false };
        // Only DNS names ignore the case. The path of a URI does not.
        let is_dns = !expected.contains([':', '@', '/']);
        peer.certificate_names.iter().any(|name| name == expected || is_dns && name.eq_ignore_ascii_case(expected))
    }

    /// Returns the header with the caller's signature.
    pub(super) fn signature_header(&self) -> Option<&HeaderName> {
        self.signature.as_ref()?.scheme.header()
    }

    /// Reports whether a request has the header of the caller's signature.
    pub(super) fn is_signed(&self, headers: &HeaderMap) -> bool {
        self.signature_header().is_some_and(|name| headers.contains_key(name))
    }

    /// Returns the sender of the caller's webhooks, if it needs special treatment.
    pub(super) fn sender(&self) -> Option<Sender> {
        self.signature.as_ref()?.scheme.sender()
    }

    /// Verifies the signature of a request. Returns `None` if the request or the caller has none.
    pub(super) async fn verify_signature(
        &self,
        attempt: &Attempt<'_>,
        may_fetch: bool,
    ) -> Option<Result<Caller, Failure>> {
        let (Signature { scheme, keys }, body) = (self.signature.as_ref()?, attempt.body?);
        let Attempt { method, url, headers, .. } = *attempt;
        if scheme.header().is_some_and(|name| !headers.contains_key(name)) {
            return None;
        }
        if scheme.needs_absolute_url() && url.starts_with('/') {
            return Some(Err(Failure::Excused("the signature covers the URL, but the listener has no `url`".into())));
        }
        let refused = |refusal: Refusal| match refusal {
            Refusal::Missing => None,
            refusal => Some(Err(Failure::Invalid(refusal.to_string()))),
        };
        let certificate = match scheme.certificate_url(headers) {
            Ok(None) => None,
            Ok(Some(url)) => match self.certificates.get(&url, may_fetch).await {
                Ok(certificate) => Some(certificate),
                Err(failure) => return Some(Err(failure)),
            },
            Err(refusal) => return refused(refusal),
        };
        let request = Request { method, url, headers, body, certificate: certificate.as_deref() };
        match scheme.verify(&request, keys, SystemTime::now()) {
            Ok(id) => Some(Ok(Caller { delivery_id: id.map(|id| scheme.unique_id(id, body)), ..self.identified() })),
            Err(refusal) => refused(refusal),
        }
    }

    /// Returns the caller without claims.
    pub(super) fn identified(&self) -> Caller {
        let (name, roles) = (Arc::clone(&self.name), self.roles.clone());
        Caller { name, roles, claims: Value::Object(Map::new()), delivery_id: None }
    }

    /// Returns the caller with the claims of its token, and with the roles at a path in them.
    pub(super) fn identified_by_token(&self, claims: Value, roles: Option<&[String]>) -> Caller {
        let mut caller = self.identified();
        caller.roles.extend(roles.into_iter().flat_map(|path| claims::roles(&claims, path)));
        Caller { claims, ..caller }
    }
}
