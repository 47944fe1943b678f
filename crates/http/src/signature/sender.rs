//! Senders that need more than the verification of their signature.

use ring::digest::{SHA256, digest};

use super::Scheme;

/// A sender of webhooks with a handshake of its own, or with ids that are not unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Sender {
    /// Shopify.
    Shopify,
    /// Slack.
    Slack,
    /// WooCommerce.
    WooCommerce,
}

impl Scheme {
    /// Recognizes the sender by the header of its signature, so that a described scheme works like the known one.
    pub(crate) fn sender(&self) -> Option<Sender> {
        match self.header()?.as_str() {
            "x-shopify-hmac-sha256" => Some(Sender::Shopify),
            "x-slack-signature" => Some(Sender::Slack),
            "x-wc-webhook-signature" => Some(Sender::WooCommerce),
            _ => None,
        }
    }

    /// Returns an ID that only the repetitions of a delivery share.
    ///
    /// WooCommerce uses one ID for all deliveries of a webhook in the same second, so the digest of the body is added.
    pub(crate) fn unique_id(&self, id: String, body: &[u8]) -> String {
        match self.sender() {
            Some(Sender::WooCommerce) => format!("{id}:{}", hex::encode(digest(&SHA256, body))),
            _ => id,
        }
    }
}
