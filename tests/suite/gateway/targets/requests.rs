//! Forms, signatures and labels of requests.

use axum::Router;
use axum::http::HeaderMap;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, Mac};
use sha2::Sha256;

use crate::broker::message;
use crate::gateway::participant::{Participant, json};

use super::setup::{call, gzip, publish, reason, serve, settings, start, start_with};

#[tokio::test(flavor = "multi_thread")]
async fn nested_form_names_each_value_by_its_path() {
    let target = Participant::start(|seen| json(200, &seen.body)).await;
    let bus = start(&target.url, "call: { http: { target: t, path: /x, body: nested_form } }").await;
    let order = r#"{"metadata":{"order":"1","a b":"&"},"items":[{"price":1.10},true],"note":null,"tags":[]}"#;
    let form = "metadata[order]=1&metadata[a%20b]=%26&items[0][price]=1.10&items[1]=true&note=";
    assert_eq!(bus.post("/r", &[], order).await.body, form);
    let long = format!(r#"{{"{}":[{}1]}}"#, "a".repeat(50_000), "1,".repeat(2_000));
    for (document, expected) in
        [(r#"{"metadata":{"a][b":1}}"#, "`a][b` in metadata"), (&*long, "the form has more than")]
    {
        assert_eq!(bus.post("/r", &[], document).await.status, 500);
        assert!(reason(&bus).await.contains(expected), "{expected}");
    }
    assert_eq!(target.seen("/x").len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_secret_signs() {
    let keys = ["the new secret of the partner", "the old secret of the partner"];
    let [new, old] = keys.map(|key| STANDARD.encode(key));
    let sign = format!("sign: {{ scheme: standard-webhooks, secrets: [whsec_{new}, whsec_{old}] }}");
    let target = Participant::start(|_| json(200, "{}")).await;
    let bus = start_with(&settings(&target.url, &sign), &call("")).await;
    assert_eq!(bus.post("/r", &[], "1").await.status, 200);
    let seen = target.seen("/1").remove(0);
    let header = |name: &str| seen.headers[name].to_str().expect("is text");
    let signed = format!("{}.{}.1", header("webhook-id"), header("webhook-timestamp"));
    let signatures = keys.map(|key| {
        let mac = Hmac::<Sha256>::new_from_slice(key.as_bytes()).expect("a key").chain_update(&signed);
        format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))
    });
    assert_eq!(header("webhook-signature"), signatures.join(" "));
}

#[tokio::test(flavor = "multi_thread")]
async fn compressed_request_has_the_label_of_http() {
    let label = |headers: HeaderMap| async move { format!("{:?}", headers.get("content-encoding")) };
    let (url, _target) = serve(Router::new().fallback(label)).await;
    let bus = start(&url, &call("")).await;
    let mut request = message("of-spring", "");
    request.body = gzip("1").into();
    request.properties.content_encoding = Some("gzip:UTF-8".into());
    request.properties.reply_to = Some("out".into());
    publish(&bus, request).await;
    assert_eq!(bus.next("out").await.body, r#"Some("gzip")"#);
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_in_success_fail_before_the_request() {
    let target = Participant::start(|_| json(200, "{}")).await;
    let bus = start(&target.url, &call("success: '.body.owner == $caller.claims.sub'")).await;
    assert_eq!((bus.post("/r", &[], "1").await.status, target.seen("/1").len()), (500, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn text_is_sent_without_quotes() {
    let target = Participant::start(|_| json(200, "{}")).await;
    let step = r#"call: { http: { target: t, path: /x, body: text, headers: { Content-Type: '"text/csv"' } } }"#;
    let bus = start(&target.url, step).await;
    assert_eq!(bus.post("/r", &[], r#""1,\"oak\"""#).await.status, 200);
    let sent = &target.seen("/x")[0];
    assert_eq!((sent.body.as_str(), &sent.headers["content-type"]), (r#"1,"oak""#, &"text/csv".try_into().unwrap()));
    assert_eq!(bus.post("/r", &[], "{}").await.status, 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn query_and_form_follow_their_styles() {
    let target = Participant::start(|_| json(200, "{}")).await;
    let styles = "styles: { ids: { explode: false }, '*': { style: deepObject } }";
    let bus = start(
        &target.url,
        &format!("call: {{ http: {{ target: t, path: /x, query: {{ ids: .ids }}, body: form, {styles} }} }}"),
    )
    .await;
    assert_eq!(bus.post("/r", &[], r#"{"ids": [1, 2], "by": {"name": "a&b"}}"#).await.status, 200);
    assert_eq!(target.seen("/x?ids=1,2")[0].body, "ids=1,2&by[name]=a%26b");
}
