//! The durable place of refresh tokens, and the encrypted record in it.

use std::sync::Arc;
use std::time::SystemTime;

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use ring::rand::{SecureRandom, SystemRandom};
use serde::{Deserialize, Serialize};
use tokio_util::task::TaskTracker;

use crate::BoxFuture;

/// The most access tokens in a record. The oldest one makes room.
const MOST_ACCESS_TOKENS: usize = 16;

/// The version and the value of a record.
type Versioned = (u64, Vec<u8>);

/// A durable place for small records, which all clients with the same login share. Errors are texts for people.
pub trait Vault: Send + Sync {
    /// Returns a record, if it exists.
    fn read<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Versioned>, String>>;

    /// Writes a record if it has this version, or for `None` if it does not exist. Returns whether it did, as soon as the
    /// record is durable.
    fn replace<'a>(
        &'a self,
        name: &'a str,
        version: Option<u64>,
        value: Vec<u8>,
    ) -> BoxFuture<'a, Result<bool, String>>;

    /// Returns the tracker of the renewals whose tokens are not written yet. Close it and wait for it before the vault
    /// ends. No renewal begins after it is closed.
    fn renewals(&self) -> &TaskTracker;
}

/// The current tokens of a login.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) refresh_token: String,
    /// The latest access token for each purpose, the oldest first.
    pub(super) access_tokens: Vec<StoredAccess>,
    /// The number of the client that uses the refresh token now, and the time after which others may try.
    pub(super) lease: Option<(u64, SystemTime)>,
}

/// An access token in a record.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StoredAccess {
    /// The digest of the endpoint, the client and the scope. Only clients with the same one may use the token.
    pub(super) purpose: String,
    pub(super) token: String,
    /// The time at which it expires, if that is known.
    pub(super) end: Option<SystemTime>,
}

impl Record {
    /// Replaces the access token with the same purpose.
    pub(super) fn keep(&mut self, access: StoredAccess) {
        self.access_tokens.retain(|known| known.purpose != access.purpose);
        if self.access_tokens.len() >= MOST_ACCESS_TOKENS {
            self.access_tokens.remove(0);
        }
        self.access_tokens.push(access);
    }
}

/// The record of one login. Its name and its key are derived from the first refresh token, which only the settings have.
#[derive(Clone)]
pub(super) struct Slot {
    vault: Arc<dyn Vault>,
    name: String,
    key: hmac::Tag,
    first_token: String,
}

impl Slot {
    pub(super) fn new(vault: Arc<dyn Vault>, first_token: &str) -> Self {
        let derive =
            |purpose: &str| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, first_token.as_bytes()), purpose.as_bytes());
        Self { vault, name: hex::encode(derive("name")), key: derive("key"), first_token: first_token.to_owned() }
    }

    pub(super) fn renewals(&self) -> &TaskTracker {
        self.vault.renewals()
    }

    /// Returns the version and the record. Before the first write, the record has the first refresh token.
    pub(super) async fn read(&self) -> Result<(Option<u64>, Record), String> {
        match self.vault.read(&self.name).await? {
            Some((version, sealed)) => Ok((Some(version), self.open(sealed).ok_or("the stored login cannot be read")?)),
            None => {
                Ok((None, Record { refresh_token: self.first_token.clone(), access_tokens: Vec::new(), lease: None }))
            }
        }
    }

    /// Writes the record, unless it has changed since it was read in this version.
    pub(super) async fn replace(&self, version: Option<u64>, record: &Record) -> Result<bool, String> {
        self.vault.replace(&self.name, version, self.seal(record).ok_or("the login cannot be encrypted")?).await
    }

    fn seal(&self, record: &Record) -> Option<Vec<u8>> {
        let (mut nonce, mut sealed) = ([0; NONCE_LEN], serde_json::to_vec(record).ok()?);
        SystemRandom::new().fill(&mut nonce).ok()?;
        self.cipher()?.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut sealed).ok()?;
        Some([&nonce[..], &sealed].concat())
    }

    fn open(&self, mut sealed: Vec<u8>) -> Option<Record> {
        let (nonce, rest) = sealed.split_first_chunk_mut()?;
        let plain = self.cipher()?.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), rest).ok()?;
        serde_json::from_slice(plain).ok()
    }

    fn cipher(&self) -> Option<LessSafeKey> {
        UnboundKey::new(&CHACHA20_POLY1305, self.key.as_ref()).ok().map(LessSafeKey::new)
    }
}
