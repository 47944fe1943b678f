//! Anonymous visitors. Each one gets a random id in a signed token, so nothing is stored.
//!
//! A token is `tlv_ID.EXPIRY.SIGNATURE`. The signature is an HMAC that also covers the name of the caller.

use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{fmt, io};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use ring::rand::{SecureRandom, SystemRandom};
use serde_json::{Value, json};

use super::Failure;

/// The claim `iss` of all visitors.
pub const ISSUER: &str = "trunkline:visitor";

/// The beginning of each token.
const PREFIX: &str = "tlv_";
/// The minimum length of a secret, in bytes.
const SHORTEST_SECRET: usize = 16;

/// The tokens of one caller.
#[derive(Clone)]
pub struct Tokens {
    caller: String,
    signing: hmac::Key,
    /// Keys that only verify.
    former: Vec<hmac::Key>,
    lifetime: Duration,
}

/// A new visitor.
#[non_exhaustive]
pub struct Visitor {
    /// The id: 128 random bits in hexadecimal digits. It is the claim `sub` of the token.
    pub id: String,
    /// The bearer token.
    pub token: String,
    /// The time after which the token expires.
    pub lifetime: Duration,
}

/// Reports whether a text has the form of a visitor's token.
pub fn is_token(text: &str) -> bool {
    text.starts_with(PREFIX)
}

impl Tokens {
    /// Prepares the tokens of a caller. The first secret signs, and all secrets verify.
    ///
    /// # Errors
    /// There is no secret, or one is so short that it can be guessed.
    pub fn new(caller: &str, secrets: &[String], lifetime: Duration) -> Result<Self, String> {
        if secrets.iter().any(|secret| secret.len() < SHORTEST_SECRET) {
            return Err(format!("a secret for visitors needs at least {SHORTEST_SECRET} bytes"));
        }
        let mut keys = secrets.iter().map(|secret| hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()));
        let signing = keys.next().ok_or("visitors need a secret that signs their tokens")?;
        Ok(Self { caller: caller.to_owned(), signing, former: keys.collect(), lifetime })
    }

    /// Creates a visitor.
    ///
    /// # Errors
    /// The operating system has no random numbers.
    pub fn issue(&self, now: SystemTime) -> io::Result<Visitor> {
        let mut random = [0; 16];
        SystemRandom::new().fill(&mut random).map_err(|_| io::Error::other("the system has no random numbers"))?;
        let id = hex::encode(random);
        let claims = format!("{PREFIX}{id}.{}", seconds(now).saturating_add(self.lifetime.as_secs()));
        let signature = URL_SAFE_NO_PAD.encode(hmac::sign(&self.signing, self.signed(&claims).as_bytes()));
        Ok(Visitor { id, token: format!("{claims}.{signature}"), lifetime: self.lifetime })
    }

    /// Verifies a token and returns its claims.
    pub(super) fn verify(&self, token: &str, now: SystemTime) -> Result<Value, Failure> {
        let wrong = || Failure::Invalid("the signature of the visitor's token is wrong".to_owned());
        let (id, expiry) = self.genuine(token).ok_or_else(wrong)?;
        if expiry <= seconds(now) {
            return Err(Failure::Excused("the token has expired".to_owned()));
        }
        Ok(json!({ "iss": ISSUER, "sub": id, "exp": expiry }))
    }

    /// Returns the id and the expiry of a token with a valid signature.
    fn genuine<'t>(&self, token: &'t str) -> Option<(&'t str, u64)> {
        let (claims, signature) = token.rsplit_once('.')?;
        let (signed, signature) = (self.signed(claims), URL_SAFE_NO_PAD.decode(signature).ok()?);
        let mut keys = std::iter::once(&self.signing).chain(&self.former);
        keys.find(|key| hmac::verify(key, signed.as_bytes(), &signature).is_ok())?;
        let (id, expiry) = claims.strip_prefix(PREFIX)?.split_once('.')?;
        Some((id, expiry.parse().ok()?))
    }

    /// Returns the signed text. A header has no line break, so no token can pose as a part of the name.
    fn signed(&self, claims: &str) -> String {
        format!("{}\n{claims}", self.caller)
    }
}

impl fmt::Debug for Tokens {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Tokens").field("caller", &self.caller).finish_non_exhaustive()
    }
}

fn seconds(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    fn tokens(caller: &str, secrets: &[&str]) -> Tokens {
        Tokens::new(caller, &secrets.iter().map(|secret| secret.repeat(16)).collect::<Vec<_>>(), HOUR).unwrap()
    }

    #[test]
    fn token_is_valid_until_it_expires() {
        let (tokens, now) = (tokens("guest", &["a"]), UNIX_EPOCH);
        let Visitor { id, token, .. } = tokens.issue(now).unwrap();
        assert_eq!(tokens.verify(&token, now), Ok(json!({ "iss": ISSUER, "sub": id, "exp": 3600 })));
        assert!(matches!(tokens.verify(&token, now + HOUR), Err(Failure::Excused(_))));
        assert_ne!(tokens.issue(now).unwrap().id, id);
    }

    #[test]
    fn token_needs_its_caller_and_one_of_the_secrets() {
        let token = tokens("guest", &["a"]).issue(UNIX_EPOCH).unwrap().token;
        assert!(tokens("guest", &["b", "a"]).verify(&token, UNIX_EPOCH).is_ok());
        assert!(tokens("guest", &["b"]).verify(&token, UNIX_EPOCH).is_err());
        assert!(tokens("member", &["a"]).verify(&token, UNIX_EPOCH).is_err());
    }

    #[test]
    fn changed_or_shortened_token_is_invalid() {
        let tokens = tokens("guest", &["a"]);
        let token = tokens.issue(UNIX_EPOCH).unwrap().token;
        for at in 0..token.len() {
            let mut changed = token.clone();
            changed.replace_range(at..=at, if &token[at..=at] == "1" { "2" } else { "1" });
            for wrong in [&changed, &token[..at]] {
                assert!(matches!(tokens.verify(wrong, UNIX_EPOCH), Err(Failure::Invalid(_))), "{wrong}");
            }
        }
    }

    #[test]
    fn missing_or_short_secret_is_refused() {
        assert!(Tokens::new("guest", &[], HOUR).is_err());
        assert!(Tokens::new("guest", &["a".repeat(16), "short".to_owned()], HOUR).is_err());
    }
}
