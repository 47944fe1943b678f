//! Finds the caller of a bearer token. The token of one identity provider is a secret that no other provider may see.

use std::net::IpAddr;
use std::time::SystemTime;

use url::Url;

use super::failed_attempts::FailedAttempts;
use super::introspection::Introspector;
use super::jwt::{Token, claimed_issuer};
use super::known_caller::KnownCaller;
use super::{Caller, Failure, visitor};

/// The bearer token of a request.
pub(super) struct Bearer<'a> {
    pub(super) text: &'a str,
    /// The address of the sender.
    pub(super) address: IpAddr,
    /// All callers of the route, also those that do not send from the address.
    pub(super) accepted: &'a [&'a KnownCaller],
}

impl Bearer<'_> {
    /// Finds the caller. `guesses` limits the new, invalid tokens that providers are asked about.
    pub(super) async fn identify(&self, guesses: &FailedAttempts) -> Result<Caller, Failure> {
        if visitor::is_token(self.text) {
            return self.find_visitor();
        }
        let mut failures = match self.verify().await {
            Ok(caller) => return Ok(caller),
            Err(failures) => failures,
        };
        match self.introspect(guesses).await {
            Ok(caller) => return Ok(caller),
            Err(more) => failures.extend(more),
        }
        let unknown = || Failure::Invalid("the bearer token is not a known API key".to_owned());
        Err(Failure::mildest(&failures).unwrap_or_else(unknown))
    }

    /// Returns the callers that may send from the address.
    fn callers(&self) -> impl Iterator<Item = &KnownCaller> {
        self.accepted.iter().copied().filter(|caller| caller.may_send_from(self.address))
    }

    fn find_visitor(&self) -> Result<Caller, Failure> {
        let mut failures = Vec::new();
        for (caller, tokens) in self.callers().filter_map(|caller| Some((caller, caller.visitor.as_ref()?))) {
            match tokens.verify(self.text, SystemTime::now()) {
                Ok(claims) => return Ok(caller.identified_by_token(claims, None)),
                Err(failure) => failures.push(failure.of(&caller.name)),
            }
        }
        Err(Failure::mildest(&failures).unwrap_or_else(|| Failure::Invalid("no visitor is accepted here".to_owned())))
    }

    async fn verify(&self) -> Result<Caller, Vec<Failure>> {
        let token = Token::read(self.text);
        let mut failures = Vec::new();
        for caller in self.callers() {
            let Some(verifier) = &caller.jwt else { continue };
            let claims = match &token {
                Ok(token) => verifier.verify(token).await,
                Err(failure) => Err(failure.clone()),
            };
            match claims {
                Ok(claims) => return Ok(caller.identified_by_token(claims, verifier.roles())),
                Err(failure) => failures.push(failure.of(&caller.name)),
            }
        }
        Err(failures)
    }

    async fn introspect(&self, guesses: &FailedAttempts) -> Result<Caller, Vec<Failure>> {
        let mut failures = Vec::new();
        for (caller, introspector) in self.introspectors().map_err(|failure| vec![failure])? {
            match introspector.claims(self.text, !guesses.are_exhausted(self.address)).await {
                Ok(claims) => return Ok(caller.identified_by_token(claims, introspector.roles())),
                Err(failure) => failures.push(failure.of(&caller.name)),
            }
        }
        if failures.iter().any(|failure| matches!(failure, Failure::Invalid(_))) {
            guesses.count(self.address);
        }
        Err(failures)
    }

    /// Returns the callers whose provider may see the token. They all have the same endpoint.
    fn introspectors(&self) -> Result<Vec<(&KnownCaller, &Introspector)>, Failure> {
        let all: Vec<_> = self.callers().filter_map(|caller| Some((caller, caller.introspection.as_ref()?))).collect();
        let Some((first, endpoint)) = all.first() else { return Ok(all) };
        if let Some(owner) = self.other_owner(endpoint.url()) {
            return Err(Failure::Invalid(format!("the token has the issuer of `{}`", owner.name)).of(&first.name));
        }
        match all.iter().find(|(_, other)| other.url() != endpoint.url()) {
            Some((second, _)) => Err(Failure::Excused(format!(
                "`{}` and `{}` have different introspection endpoints, so the token could reach the wrong provider",
                first.name, second.name
            ))),
            None => Ok(all),
        }
    }

    /// Returns the caller that has the issuer of the token, unless the endpoint is to verify the token instead.
    fn other_owner(&self, endpoint: &Url) -> Option<&KnownCaller> {
        let issuer = claimed_issuer(self.text)?;
        // A route may verify the tokens of one provider with keys in one network, and with the endpoint in another.
        let is_same_provider = endpoint.as_str().starts_with(&format!("{}/", issuer.trim_end_matches('/')));
        self.accepted.iter().copied().find(|caller| {
            caller.jwt.as_ref().is_some_and(|verifier| verifier.issuer() == issuer)
                && (caller.may_send_from(self.address) || !is_same_provider)
        })
    }
}
