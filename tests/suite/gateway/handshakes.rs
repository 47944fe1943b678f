//! Handshakes, with which senders of webhooks verify a new URL.

use std::time::UNIX_EPOCH;

use hmac::{Hmac, Mac};
use reqwest::Method;
use sha2::Sha256;

use super::bus::Gateway;

const SETTINGS: &str = "
http:
  listeners: { main: { listen: 127.0.0.1:0 } }
  callers:
    slack: { signature: { scheme: slack, secrets: [secret] } }
    meta: { signature: { scheme: meta, secrets: [other] }, verify_token: agreed }
    app: { api_keys: [23ae6948ecf25c4a5bc951cbbfb10ced36de1610c99871cb502cb66c97c15181] }
";
const HOOK: &str = "
from: { http: { path: /hook, callers: [slack, meta, app] } }
steps: [to: { amqp: { routing_key: out } }]
";
const CHALLENGE: &str = r#"{"type":"url_verification","challenge":"abc"}"#;

#[tokio::test(flavor = "multi_thread")]
async fn only_senders_of_webhooks_shake_hands() {
    let bus = Gateway::start(&[("trunkline.yaml", SETTINGS), ("routes/hook.yaml", HOOK)]).await;
    let time = UNIX_EPOCH.elapsed().expect("after 1970").as_secs().to_string();
    let mac = Hmac::<Sha256>::new_from_slice(b"secret").expect("any length is valid");
    let signature = format!("v0={:x}", mac.chain_update(format!("v0:{time}:{CHALLENGE}")).finalize().into_bytes());
    let headers = [("x-slack-request-timestamp", &*time), ("x-slack-signature", &*signature)];
    let slack = bus.post("/hook", &headers, CHALLENGE).await;
    assert_eq!((slack.status, slack.body.as_str()), (200, "abc"));

    let subscribe = async |token| {
        let path = format!("/hook?hub.mode=subscribe&hub.challenge=123&hub.verify_token={token}");
        bus.request(Method::GET, &path, &[], "").await
    };
    assert_eq!(subscribe("agreed").await.body, "123");
    assert_eq!(subscribe("guessed").await.status, 403);
    bus.is_empty("out").await;

    // From any other caller, the same document is a message.
    assert_eq!(bus.post("/hook", &[("x-api-key", "tl_example")], CHALLENGE).await.status, 202);
    assert_eq!(bus.next("out").await.body, CHALLENGE);
    bus.daemon.stop().await;
}
