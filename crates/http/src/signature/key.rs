//! Keys that verify and sign.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use ring::signature::{ECDSA_P256_SHA256_ASN1, ED25519, UnparsedPublicKey};
use subtle::ConstantTimeEq;

use super::Error;
use super::scheme::Algorithm;

/// The bytes before the point of a P-256 key in its `SubjectPublicKeyInfo`.
const P256_HEADER: &[u8] = &[
    0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce,
    0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00,
];

/// A secret or a public key. [`Scheme::key`](super::Scheme::key) creates it.
#[derive(Clone)]
pub struct Key {
    kind: Kind,
    /// The prefix of the key's signatures, if it is not the one of the scheme.
    pub(super) prefix: Option<&'static str>,
}

#[derive(Clone)]
enum Kind {
    Token(Vec<u8>),
    Hmac(hmac::Key),
    Public(UnparsedPublicKey<Vec<u8>>),
    /// The ID of a webhook at PayPal. A certificate verifies.
    WebhookId(String),
}

impl Key {
    pub(super) fn parse(text: &str, algorithm: Algorithm) -> Result<Self, Error> {
        if text.is_empty() {
            return Err(Error("the key is empty".to_owned()));
        }
        let kind = match algorithm {
            Algorithm::Token => Kind::Token(text.as_bytes().to_vec()),
            Algorithm::Hmac(algorithm) => Kind::Hmac(hmac::Key::new(algorithm, text.as_bytes())),
            Algorithm::Ed25519 => ed25519(text)?,
            Algorithm::EcdsaP256 => p256(text)?,
            Algorithm::StandardWebhooks => match text.strip_prefix("whpk_") {
                Some(text) => return Ok(Self { kind: ed25519(text)?, prefix: Some("v1a,") }),
                None => {
                    let secret = base64(text.strip_prefix("whsec_").unwrap_or(text))?;
                    Kind::Hmac(hmac::Key::new(hmac::HMAC_SHA256, &secret))
                }
            },
            Algorithm::PayPal { .. } => Kind::WebhookId(text.to_owned()),
        };
        Ok(Self { kind, prefix: None })
    }

    pub(super) fn public(key: UnparsedPublicKey<Vec<u8>>) -> Self {
        Self { kind: Kind::Public(key), prefix: None }
    }

    /// Checks whether one of the signatures matches. The time that this takes reveals nothing about the secret.
    pub(super) fn matches(&self, text: &[u8], signatures: &[Vec<u8>]) -> bool {
        let has = |expected: &[u8]| signatures.iter().any(|signature| expected.ct_eq(signature).into());
        match &self.kind {
            Kind::Token(token) => has(token),
            Kind::Hmac(key) => has(hmac::sign(key, text).as_ref()),
            Kind::Public(key) => signatures.iter().any(|signature| key.verify(text, signature).is_ok()),
            Kind::WebhookId(_) => false,
        }
    }

    pub(super) fn sign(&self, text: &[u8]) -> Result<Vec<u8>, Error> {
        match &self.kind {
            Kind::Token(token) => Ok(token.clone()),
            Kind::Hmac(key) => Ok(hmac::sign(key, text).as_ref().to_vec()),
            Kind::Public(_) | Kind::WebhookId(_) => Err(Error("a public key cannot sign".to_owned())),
        }
    }

    pub(super) fn webhook_id(&self) -> &str {
        match &self.kind {
            Kind::WebhookId(id) => id,
            _ => "",
        }
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Key(..)")
    }
}

fn base64(text: &str) -> Result<Vec<u8>, Error> {
    STANDARD.decode(text).ok().filter(|key| !key.is_empty()).ok_or_else(|| Error("the key is not base64".to_owned()))
}

fn ed25519(text: &str) -> Result<Kind, Error> {
    let key = hex::decode(text).ok().or_else(|| STANDARD.decode(text).ok()).filter(|key| key.len() == 32);
    let key =
        key.ok_or_else(|| Error("the key is not an Ed25519 public key of 32 bytes in base64 or hex".to_owned()))?;
    Ok(Kind::Public(UnparsedPublicKey::new(&ED25519, key)))
}

fn p256(text: &str) -> Result<Kind, Error> {
    let key = base64(text)?;
    let point = key.strip_prefix(P256_HEADER).filter(|point| point.len() == 65);
    let point = point.ok_or_else(|| Error("the key is not a P-256 public key (SubjectPublicKeyInfo)".to_owned()))?;
    Ok(Kind::Public(UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, point.to_vec())))
}
