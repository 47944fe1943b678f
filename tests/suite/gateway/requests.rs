//! Requests to systems that speak HTTP: paths, SOAP, GraphQL, and answers that report an error in their own way.

use super::bus::Gateway;
use super::participant::{Participant, Reaction, Seen, json};

/// Returns the settings with a target and a store.
pub(super) fn settings(target: &Participant) -> String {
    format!(
        "
http:
  listeners: {{ main: {{ listen: 127.0.0.1:0 }} }}
  targets: {{ erp: {{ url: '{}/base', private: true, headers: {{ X-Key: secret }} }} }}
store: {{ path: state/store.redb }}
",
        target.url
    )
}

const REST: &str = r#"
from: { http: { path: /rest, callers: anyone } }
steps:
  - call:
      http:
        target: erp
        method: GET
        path: /orders/{id}/lines
        values: { id: .id }
        query: { q: .q, none: .none }
        headers: { X-Tenant: .q }
reply: {}
"#;
const SOAP: &str = "
from: { http: { path: /soap, callers: anyone } }
steps: [call: { http: { target: erp, path: /soap, soap: { action: 'urn:order' } } }]
reply: {}
";
const GRAPHQL: &str = "
from: { http: { path: /graphql, callers: anyone } }
steps:
  - call:
      http:
        target: erp
        path: /graphql
        graphql: { query: 'query Q($sku: String) { product(sku: $sku) { price } }', variables: '{ sku: .sku }' }
reply: {}
";
const CHAT: &str = "
from: { http: { path: /chat, callers: anyone } }
steps:
  - call: { http: { target: erp, path: /chat, success: '.body.ok // { fail: .body.error }' } }
reply: {}
";

pub(super) fn envelope(content: &str) -> String {
    format!(
        r#"<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>{content}</s:Body></s:Envelope>"#
    )
}

fn react(seen: &Seen) -> Reaction {
    let xml = |status, content: &str| Some((status, vec![("content-type", "text/xml")], envelope(content)));
    match seen.path.as_str() {
        "/base/soap" if seen.body.contains("<bad") => {
            xml(500, "<s:Fault><faultcode>s:Client</faultcode><faultstring>no such order</faultstring></s:Fault>")
        }
        "/base/soap" => xml(200, r#"<done n="1"/>"#),
        "/base/graphql" if seen.body.contains("unknown") => json(200, r#"{"errors":[{"message":"no such product"}]}"#),
        "/base/graphql" => json(200, r#"{"data":{"product":{"price":1.10}}}"#),
        "/base/chat" if seen.body.contains("nowhere") => json(200, r#"{"ok":false,"error":"channel_not_found"}"#),
        "/base/chat" => json(200, r#"{"ok":true}"#),
        _ => json(200, r#"{"lines":1.10}"#),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_route_calls_rest_soap_and_graphql() {
    let erp = Participant::start(react).await;
    let settings = settings(&erp);
    let files = [
        ("trunkline.yaml", &*settings),
        ("routes/rest.yaml", REST),
        ("routes/soap.yaml", SOAP),
        ("routes/graphql.yaml", GRAPHQL),
        ("routes/chat.yaml", CHAT),
    ];
    let bus = Gateway::start(&files).await;

    let replied = bus.post("/rest", &[], r#"{"id":"a/b?c","q":"x&y=z","none":null}"#).await;
    assert_eq!((replied.status, replied.body.as_str()), (200, r#"{"lines":1.10}"#), "{replied:?}");
    let seen = erp.seen("/base/orders/a%2Fb%3Fc/lines?q=x%26y%3Dz").remove(0);
    assert_eq!((seen.method.as_str(), seen.body.as_str()), ("GET", ""));
    assert_eq!(
        (&seen.headers["x-tenant"], &seen.headers["x-key"]),
        (&"x&y=z".parse().unwrap(), &"secret".parse().unwrap())
    );
    for injected in [r#"{"id":"1","q":"a\r\nX-Key: other"}"#, r#"{"id":"../1","q":"a"}"#] {
        let refused = bus.post("/rest", &[], injected).await;
        assert_eq!(refused.status, 500, "{injected}: {refused:?}");
    }

    let soap = async |body| bus.request(reqwest::Method::POST, "/soap", &[("content-type", "text/xml")], body).await;
    let replied = soap(r#"<order id="1"/>"#).await;
    assert_eq!((replied.status, replied.body.contains("<done ")), (200, true), "{replied:?}");
    let seen = erp.seen("/base/soap").remove(0);
    assert!(seen.body.contains("Envelope") && seen.body.contains(r#"<order id="1"/>"#), "{seen:?}");
    assert_eq!(seen.headers["soapaction"], "\"urn:order\"");
    let fault = soap("<bad/>").await;
    assert_eq!((fault.status, fault.json()["detail"].as_str()), (502, Some("no such order")), "{fault:?}");

    let replied = bus.post("/graphql", &[], r#"{"sku":"1"}"#).await;
    assert_eq!((replied.status, replied.body.as_str()), (200, r#"{"product":{"price":1.10}}"#), "{replied:?}");
    assert!(erp.seen("/base/graphql")[0].body.ends_with(r#""variables":{"sku":"1"}}"#));
    let failed = bus.post("/graphql", &[], r#"{"sku":"unknown"}"#).await;
    assert!(failed.status == 502 && failed.body.contains("no such product"), "{failed:?}");

    assert_eq!(bus.post("/chat", &[], r#"{"to":"here"}"#).await.status, 200);
    let failed = bus.post("/chat", &[], r#"{"to":"nowhere"}"#).await;
    assert_eq!((failed.status, failed.json()["detail"].as_str()), (502, Some("channel_not_found")), "{failed:?}");
    assert_eq!(erp.seen("/base/chat").len(), 2);
    bus.daemon.stop().await;
}
