//! Finds the caller of a request.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use http::HeaderMap;
use http::header::AUTHORIZATION;

use crate::signature::Sender;

use super::api_key::{api_key_digest, has_prefix};
use super::bearer::Bearer;
use super::credentials::Credentials;
use super::failed_attempts::FailedAttempts;
use super::jwt::KeySets;
use super::known_caller::KnownCaller;
use super::{Attempt, Caller, Denied, Failure, Settings, SettingsError, visitor};

/// All callers of the settings.
pub struct Callers {
    callers: HashMap<Arc<str>, KnownCaller>,
    /// The names of the callers by the digests of their API keys.
    api_keys: HashMap<[u8; 32], Arc<str>>,
    failed_attempts: FailedAttempts,
    /// The failed attempts that have cost an introspection. Wrong keys and signatures must not lock out new tokens.
    guessed_tokens: FailedAttempts,
    key_sets: KeySets,
}

impl Callers {
    /// Prepares the callers. Identity providers are asked only when the first token arrives.
    ///
    /// # Errors
    /// A caller has an invalid setting or no proof, or two callers have the same name or API key.
    pub fn new(settings: Vec<Settings>) -> Result<Self, SettingsError> {
        Self::with_key_sets(settings, KeySets::default())
    }

    /// Prepares callers with changed settings. They keep the public keys of their identity providers, so a reload works
    /// during an outage.
    ///
    /// # Errors
    /// The same as those of [`new`](Self::new).
    pub fn reload(&self, settings: Vec<Settings>) -> Result<Self, SettingsError> {
        Self::with_key_sets(settings, self.key_sets.successor())
    }

    fn with_key_sets(settings: Vec<Settings>, mut key_sets: KeySets) -> Result<Self, SettingsError> {
        let (mut callers, mut api_keys) = (HashMap::new(), HashMap::new());
        for settings in settings {
            let name: Arc<str> = settings.name.as_str().into();
            let wrong = |reason: String| SettingsError { caller: name.to_string(), reason };
            for digest in &settings.api_keys {
                let other = api_keys.insert(*digest, Arc::clone(&name)).filter(|other| *other != name);
                if let Some(other) = other {
                    return Err(wrong(format!("`{other}` has the same API key")));
                }
            }
            let caller = KnownCaller::new(settings, &mut key_sets).map_err(wrong)?;
            if callers.insert(Arc::clone(&name), caller).is_some() {
                return Err(wrong("the name is used twice".to_owned()));
            }
        }
        key_sets.forget_previous();
        let (failed_attempts, guessed_tokens) = (FailedAttempts::default(), FailedAttempts::default());
        Ok(Self { callers, api_keys, failed_attempts, guessed_tokens, key_sets })
    }

    /// Reports whether a caller with this name exists.
    pub fn has(&self, name: &str) -> bool {
        self.callers.contains_key(name)
    }

    #[cfg(test)]
    pub(super) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.callers.keys()
    }

    /// Reports whether one of the accepted callers may sign its requests. If so, read the body before
    /// [`identify`](Self::identify).
    pub fn needs_body(&self, accepted: &[Arc<str>]) -> bool {
        accepted.iter().filter_map(|name| self.callers.get(name)).any(|caller| caller.signature.is_some())
    }

    /// Reports whether a caller may send from an address.
    pub fn may_send_from(&self, name: &str, address: IpAddr) -> bool {
        self.callers.get(name).is_some_and(|caller| caller.may_send_from(address))
    }

    /// Returns the tokens of a caller whose users are anonymous visitors.
    pub fn visitor_tokens(&self, name: &str) -> Option<&visitor::Tokens> {
        self.callers.get(name)?.visitor.as_ref()
    }

    /// Returns the sender of a caller's webhooks, if it needs special treatment.
    pub fn sender(&self, name: &str) -> Option<Sender> {
        self.callers.get(name)?.sender()
    }

    /// Reports whether a request has the header of a caller's signature, valid or not.
    pub fn is_signed(&self, name: &str, headers: &HeaderMap) -> bool {
        self.callers.get(name).is_some_and(|caller| caller.is_signed(headers))
    }

    /// Reports whether a request has a key, a token, or the signature header of an accepted caller, valid or not.
    pub fn has_credentials(&self, accepted: &[Arc<str>], headers: &HeaderMap) -> bool {
        Credentials::read(headers) != Ok(Credentials { api_key: None, bearer: None })
            || accepted.iter().any(|name| self.is_signed(name, headers))
    }

    /// Finds the accepted caller that sent a request. Call it once for each request, since it counts failed attempts.
    ///
    /// # Errors
    /// The request does not come from an accepted caller, or an identity provider is unavailable.
    pub async fn identify(&self, accepted: &[Arc<str>], attempt: &Attempt<'_>) -> Result<Caller, Denied> {
        let address = attempt.peer.address;
        let credentials = match Credentials::read(attempt.headers) {
            Ok(credentials) => credentials,
            Err(reason) => return Err(self.deny(address, &[Failure::Invalid(reason)])),
        };
        let accepted: Vec<&KnownCaller> = accepted.iter().filter_map(|name| self.callers.get(name)).collect();
        let callers: Vec<_> = accepted.iter().copied().filter(|caller| caller.may_send_from(address)).collect();
        if callers.is_empty() {
            return Err(Denied::Unidentified(format!("no accepted caller sends from {address}")));
        }
        if let Some(caller) = callers.iter().find(|caller| caller.has_certificate(attempt.peer)) {
            return Ok(caller.identified());
        }
        let mut failures = Vec::new();
        // An API key must never reach an identity provider, even if its caller is not accepted here.
        let bearer_key = credentials.bearer.filter(|text| self.is_api_key(text));
        for key in [credentials.api_key, bearer_key].into_iter().flatten() {
            match self.find_api_key(&callers, key) {
                Ok(caller) => return Ok(caller),
                Err(failure) => failures.push(failure),
            }
        }
        // The secret of a webhook can look like a token, and must not reach an identity provider either.
        let (like_tokens, others): (Vec<&KnownCaller>, Vec<_>) =
            callers.iter().partition(|caller| caller.signature_header() == Some(&AUTHORIZATION));
        match self.find_signature(&like_tokens, attempt).await {
            Ok(caller) => return Ok(caller),
            Err(more) => failures.extend(more),
        }
        if let (Some(text), None) = (credentials.bearer, bearer_key) {
            let bearer = Bearer { text, address, accepted: &accepted };
            match bearer.identify(&self.guessed_tokens).await {
                Ok(caller) => return Ok(caller),
                Err(failure) => failures.push(failure),
            }
        }
        match self.find_signature(&others, attempt).await {
            Ok(caller) => return Ok(caller),
            Err(more) => failures.extend(more),
        }
        match callers.iter().find(|caller| caller.is_known_by_address) {
            Some(caller) => Ok(caller.identified()),
            None => Err(self.deny(address, &failures)),
        }
    }

    fn is_api_key(&self, text: &str) -> bool {
        has_prefix(text) || self.api_keys.contains_key(&api_key_digest(text))
    }

    fn find_api_key(&self, callers: &[&KnownCaller], key: &str) -> Result<Caller, Failure> {
        let name = self.api_keys.get(&api_key_digest(key));
        let name = name.ok_or_else(|| Failure::Invalid("the API key is unknown".to_owned()))?;
        let caller = callers.iter().find(|caller| caller.name == *name);
        caller.map(|caller| caller.identified()).ok_or_else(|| {
            Failure::Invalid(format!("the API key of `{name}` is not accepted here, or not from this address"))
        })
    }

    async fn find_signature(&self, callers: &[&KnownCaller], attempt: &Attempt<'_>) -> Result<Caller, Vec<Failure>> {
        let mut failures = Vec::new();
        for caller in callers {
            let may_fetch = !self.failed_attempts.are_exhausted(attempt.peer.address);
            match caller.verify_signature(attempt, may_fetch).await {
                Some(Ok(caller)) => return Ok(caller),
                Some(Err(failure)) => failures.push(failure.of(&caller.name)),
                None => {}
            }
        }
        Err(failures)
    }

    /// Decides how a request is refused, and counts it if it has an invalid credential.
    fn deny(&self, address: IpAddr, failures: &[Failure]) -> Denied {
        let is_guess = failures.iter().any(|failure| matches!(failure, Failure::Invalid(_)));
        let wait = if is_guess { self.failed_attempts.count(address) } else { None };
        match Failure::mildest(failures) {
            None => Denied::Unidentified("the request has no credentials that an accepted caller uses".to_owned()),
            Some(Failure::Unavailable(reasons)) => Denied::Unavailable(reasons),
            // With 429, the client would wait instead of renewing its token.
            Some(Failure::Excused(reasons)) => Denied::Unidentified(reasons),
            Some(Failure::Invalid(reasons)) => wait.map_or(Denied::Unidentified(reasons), Denied::TooMany),
        }
    }
}
