//! API keys: random texts, of which the settings have only the digests.

use std::io;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom, SystemRandom};

/// The beginning of each key. Scanners for leaked secrets can search for it.
const PREFIX: &str = "tl_";

/// Creates an API key. Returns the key for the caller, and its SHA-256 digest in hexadecimal digits for the settings.
///
/// # Errors
/// The operating system has no random numbers.
pub fn new_api_key() -> io::Result<(String, String)> {
    let mut random = [0; 32];
    SystemRandom::new().fill(&mut random).map_err(|_| io::Error::other("the system has no random numbers"))?;
    let key = format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(random));
    let digest = hex::encode(api_key_digest(&key));
    Ok((key, digest))
}

/// Returns the SHA-256 digest of an API key.
///
/// A fast hash is enough, because a key with 256 random bits cannot be guessed from its digest.
pub fn api_key_digest(key: &str) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(digest(&SHA256, key.as_bytes()).as_ref());
    bytes
}

/// Reports whether a text looks like a key from [`new_api_key`], known or not.
pub(super) fn has_prefix(text: &str) -> bool {
    text.starts_with(PREFIX)
}
