//! One target: its rate, its connection and its secrets.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};
use trunkline_http::client::{self, Answer, Client, Outcome, Request};
use trunkline_http::rate::Rate;
use trunkline_http::signature::{Key, Scheme};

use crate::endpoint::HttpRequest;
use crate::endpoint::store::Name;
use crate::message::{Message, Text};
use crate::redaction::Secrets;

use super::{Shared, SoapHeaders, answer};

/// The space of the targets' rates in the store. The rates of callers have the name of a route there.
const RATES: &str = "(targets)";

/// A target with its connection.
pub struct Target {
    pub(super) client: Client,
    /// The URL, without a slash at the end.
    pub(super) url: String,
    /// The scheme and the keys with which requests are signed.
    pub(super) signature: Option<(Scheme, Vec<Key>)>,
    pub(super) soap: SoapHeaders,
    /// The secrets of the settings.
    pub(super) secrets: Secrets,
    /// The part of them that is also removed from an error that the route accepts.
    certain: Secrets,
    /// The tokens of the latest request, and both sets with these tokens.
    with_tokens: Mutex<(Vec<String>, [Secrets; 2])>,
    rate: Option<Rate>,
    answer_bytes: usize,
}

impl Target {
    /// Creates a target. It connects with the first request.
    pub fn new(settings: client::Settings, signature: Option<(Scheme, Key)>) -> Result<Self, client::SettingsError> {
        Self::with_secrets(settings, signature.map(|(scheme, key)| (scheme, vec![key])), &[])
    }

    /// Creates a target that signs with several keys. `hidden` has secrets in addition to those of the login.
    pub(crate) fn with_secrets(
        settings: client::Settings,
        signature: Option<(Scheme, Vec<Key>)>,
        hidden: &[String],
    ) -> Result<Self, client::SettingsError> {
        let (secrets, certain) =
            (super::secrets::possible(&settings, hidden), super::secrets::certain(&settings, hidden));
        Ok(Self {
            url: settings.url.as_str().trim_end_matches('/').to_owned(),
            signature,
            soap: SoapHeaders::default(),
            with_tokens: Mutex::new((Vec::new(), [secrets.clone(), certain.clone()])),
            secrets,
            certain,
            rate: settings.rate.map(|(events, per)| Rate { events, per }).filter(|rate| !rate.interval().is_zero()),
            answer_bytes: settings.answer_bytes,
            client: Client::new(settings)?,
        })
    }

    /// Adds header elements to each SOAP request.
    pub(crate) fn with_soap(self, soap: SoapHeaders) -> Self {
        Self { soap, ..self }
    }

    /// Sends a request as soon as the rate of all instances allows it. The client limits the rate of this instance.
    pub(super) async fn send(
        &self,
        to: &HttpRequest,
        request: Request,
        timeout: Duration,
        shared: Option<&Shared>,
    ) -> Outcome {
        let started = Instant::now();
        if let Some(Shared { vault, .. }) = shared {
            self.client.use_vault(vault);
        }
        if let Some((Shared { rates, .. }, rate)) = shared.zip(self.rate) {
            // The other half remains for the answer. A request that is sent at the last moment has an unknown outcome.
            let longest_wait = timeout / 2;
            let name = Name { space: Text::borrowed(RATES), key: to.target.clone() };
            let used = timeout_at(started + longest_wait, rates.count(&name, rate, longest_wait)).await;
            match used.ok().flatten().and_then(|used| rate.decide(used).1.retry_after) {
                Some(wait) if wait > longest_wait => {
                    return client::Error::NotSent("the shared rate limit allows no request in time".to_owned()).into();
                }
                Some(wait) => sleep(wait).await,
                None => {}
            }
        }
        self.client.call(request, to.is_repeatable, timeout.saturating_sub(started.elapsed())).await
    }

    /// Converts the answer to a request that carried these tokens of logins, and this digest of a password.
    pub(super) fn reply(&self, answer: Answer, tokens: Vec<String>, digest: Option<String>) -> Message {
        let [secrets, certain] = self.secrets_with(tokens);
        let (secrets, is_success) = (secrets.with(digest), answer.status.is_success());
        let mut reply = answer::message(answer);
        if !is_success {
            certain.redact(&mut reply, self.answer_bytes);
        }
        secrets.mark(&mut reply, self.answer_bytes);
        reply
    }

    fn secrets_with(&self, tokens: Vec<String>) -> [Secrets; 2] {
        let mut latest = self.with_tokens.lock().unwrap_or_else(PoisonError::into_inner);
        if latest.0 != tokens {
            let secrets = [&self.secrets, &self.certain].map(|secrets| secrets.clone().with(&tokens));
            *latest = (tokens, secrets);
        }
        latest.1.clone()
    }
}
