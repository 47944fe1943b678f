//! The permissions and quotas of visitors and other readers.

use reqwest::Method;

use crate::broker::{soon, to_queue};
use crate::runtime::header;

use super::{STAFF, Settings};

const SHOP: (&str, &str) = ("origin", "https://shop.example");

#[tokio::test(flavor = "multi_thread")]
async fn visitor_reads_only_their_own_conversation() {
    for stream in ["", "allow: 'true',"] {
        let bus = Settings { stream, ..Settings::default() }.start(&[]).await;
        let (ada, bob) = (bus.visitor().await, bus.visitor().await);
        let forged = bob.token.replace(&bob.id, &ada.id);
        for (token, status) in [(&*ada.token, 200), (&bob.token, 403), (&forged, 401), ("", 401), (STAFF, 200)] {
            assert_eq!(bus.events(&ada.id, token, None).await.status(), status, "{stream} {token}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn allow_limits_other_callers() {
    let stream = r#"allow: '$caller.name == "staff" and ($headers["path-key"] | startswith("eu-"))',"#;
    let bus = Settings { stream, ..Settings::default() }.start(&[]).await;
    assert_eq!(bus.events("eu-1", STAFF, None).await.status(), 200);
    assert_eq!(bus.events("us-1", STAFF, None).await.status(), 403);
    assert_eq!(bus.events(&"eu-".repeat(100), STAFF, None).await.status(), 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_writes_only_to_their_own_conversation() {
    let route = |path: &str, key: &str| {
        let from =
            format!("from: {{ amqp: {{ queue: '{}' }}, http: {{ path: '{path}', callers: [guest] }} }}", &path[1..5]);
        format!("{from}\nsteps: [to: {{ stream: {{ name: chat, key: '{key}' }} }}]")
    };
    let routes = [route("/path/{key}", r#"$headers["path-key"]"#), route("/body", ".to"), route("/desk", r#""desk""#)];
    let files = [("routes/path.yaml", &*routes[0]), ("routes/body.yaml", &routes[1]), ("routes/desk.yaml", &routes[2])];
    let bus = Settings::default().start(&files).await;
    let (ada, bob) = (bus.visitor().await, bus.visitor().await);
    let (to_ada, notice) = (format!("/path/{}", ada.id), |n: usize| format!(r#"{{"to":"{}","n":{n}}}"#, ada.id));

    assert_eq!(bob.post(&bus.address, &to_ada, &notice(1)).await, 403);
    assert_eq!(bob.post(&bus.address, "/body", &notice(2)).await, 202);
    assert_eq!(header(&bus.next("body.dlq").await, "trunkline-failure-type"), "permission");
    assert_eq!(bob.post(&bus.address, "/desk", &notice(3)).await, 202);
    assert_eq!(bus.events("desk", STAFF, None).await.next().await.number(), 3);

    let mut events = bus.events(&ada.id, &ada.token, None).await;
    for (path, number) in [(&*to_ada, 4), ("/body", 5)] {
        assert_eq!(ada.post(&bus.address, path, &notice(number)).await, 202);
        assert_eq!(events.next().await.number(), number);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unverifiable_caller_writes_to_no_conversation() {
    let route = "from: { amqp: { queue: body }, http: { path: /body, callers: [guest] } }
steps: [to: { stream: { name: chat, key: .to } }]";
    let bus = Settings::default().start(&[("routes/body.yaml", route)]).await;
    assert_eq!(bus.visitor().await.post(&bus.address, "/body", r#"{"to":"a"}"#).await, 202);
    let letter = bus.next("body.dlq").await;
    let (mut changed, mut unsigned) = (letter.clone(), letter);
    changed.body = r#"{"to":"b"}"#.into();
    unsigned.properties.message_id = Some("other".into());
    let sink = bus.session.sink().await.unwrap();
    for message in [changed, unsigned] {
        soon("a confirm", sink.send(&to_queue(&"body".into()), message)).await.unwrap();
        let letter = bus.next("body.dlq").await;
        assert_eq!(header(&letter, "trunkline-failure-type"), "permission");
        assert!(header(&letter, "trunkline-failure-reason").contains("cannot be verified"), "{letter:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn group_of_a_visitor_reaches_their_conversation_by_its_key() {
    let route = "from: { http: { path: /parts, callers: [guest] } }
steps:
  - aggregate: { key: $caller.claims.sub, count: 2, timeout: 1m }
  - to: { stream: { name: chat, key: $properties.correlation_id } }";
    let bus = Settings::default().start(&[("routes/parts.yaml", route)]).await;
    let visitor = bus.visitor().await;
    for _ in 0..2 {
        assert_eq!(visitor.post(&bus.address, "/parts", "1").await, 202);
    }
    assert_eq!(bus.events(&visitor.id, &visitor.token, None).await.next().await.data, "[1,1]");
}

#[tokio::test(flavor = "multi_thread")]
async fn visitors_of_one_address_share_their_daily_bytes() {
    let (listener, visitor) = ("trusted_proxies: [127.0.0.1/32],", "daily_bytes: 8KiB,");
    let bus = Settings { listener, visitor, ..Settings::default() }.start(&[]).await;
    let post = async |header: (&str, &str), bytes: usize| {
        let bearer = format!("Bearer {}", bus.visitor().await.token);
        let headers = [header, ("authorization", &bearer)];
        bus.post("/chat/messages", &headers, &format!("\"{}\"", "x".repeat(bytes - 2))).await.status
    };
    let (one, other) = (("x-forwarded-for", "192.0.2.1"), ("x-forwarded-for", "192.0.2.2"));
    for (header, bytes, status) in [
        (one, 8 << 10, 413),
        (one, 3 << 10, 202),
        (one, 1 << 10, 202),
        (one, 3 << 10, 429),
        (one, 1 << 10, 202),
        (one, 2, 429),
        (other, 3 << 10, 202),
        (("content-encoding", "gzip"), 2, 415),
    ] {
        assert_eq!(post(header, bytes).await, status, "{header:?} {bytes}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cookie_has_the_path_behind_a_proxy() {
    let listener = "url: 'https://shop.example/bus/',";
    let bus = Settings { listener, visitor: "cookie: true,", ..Settings::default() }.start(&[]).await;
    let start = bus.post("/chat/start", &[], "").await;
    let path = format!("; Path=/bus/chat/{}/events;", start.json()["conversation"].as_str().unwrap());
    assert!(start.header("set-cookie").contains(&path), "{}", start.header("set-cookie"));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_visitor_and_each_address_has_a_quota() {
    let (caller, visitor) = ("rate: { messages: 1, per: 1h },", "starts: { messages: 2, per: 1h },");
    let bus = Settings { listener: "trusted_proxies: [127.0.0.1/32],", caller, visitor, ..Settings::default() };
    let bus = bus.start(&[]).await;
    for visitor in [bus.visitor().await, bus.visitor().await] {
        for status in [202, 429] {
            assert_eq!(visitor.post(&bus.address, "/chat/messages", "1").await, status);
        }
    }
    for (address, status) in [("127.0.0.1", 429), ("2001:db8::1", 200), ("2001:db8::2", 200), ("2001:db8::3", 429)] {
        assert_eq!(bus.post("/chat/start", &[("x-forwarded-for", address)], "").await.status, status, "{address}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stream_ends_with_its_token() {
    let bus = Settings { visitor: "keep: 5s,", ..Settings::default() }.start(&[]).await;
    let visitor = bus.visitor().await;
    let events = bus.events(&visitor.id, &visitor.token, None).await;
    assert_eq!(events.status(), 200);
    events.ends().await;
    assert_eq!(bus.events(&visitor.id, &visitor.token, None).await.status(), 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn cookie_only_reads_and_needs_a_named_origin() {
    let listener = "origins: ['https://shop.example', '*'], limits: { streams: 0 },";
    let bus = Settings { listener, visitor: "cookie: true,", ..Settings::default() }.start(&[]).await;
    let start = bus.post("/chat/start", &[SHOP], "").await;
    let path = format!("/chat/{}/events", start.json()["conversation"].as_str().unwrap());
    let (cookie, attributes) = start.header("set-cookie").split_once("; ").unwrap();
    assert_eq!(attributes, format!("Path={path}; Max-Age=86400; HttpOnly; SameSite=Strict"));

    for (origin, credentials) in [(SHOP, "true"), (("origin", "https://other.example"), "")] {
        let read = bus.request(Method::GET, &path, &[origin, ("cookie", &format!("a=b; {cookie}"))], "").await;
        assert_eq!((read.status, read.header("access-control-allow-credentials")), (200, credentials));
    }
    assert_eq!(bus.post("/chat/messages", &[("cookie", cookie)], "1").await.status, 401);
    let key = format!("trunkline.visitor={STAFF}");
    assert_eq!(bus.request(Method::GET, &path, &[("cookie", &key)], "").await.status, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn browser_keeps_the_client_until_it_changes() {
    let bus = Settings { visitor: "client: /chat/client.js,", ..Settings::default() }.start(&[]).await;
    let script = bus.request(Method::GET, "/chat/client.js", &[], "").await;
    assert_eq!((script.status, script.header("content-type")), (200, "text/javascript; charset=utf-8"));
    let tag = script.header("etag");
    for (known, status) in [(tag, 304), (&format!("\"old\", W/{tag}"), 304), ("W/\"old\"", 200)] {
        let again = bus.request(Method::GET, "/chat/client.js", &[("if-none-match", known)], "").await;
        assert_eq!(again.status, status, "{known}");
    }
    assert_eq!(bus.post("/chat/start", &[], "").await.header("set-cookie"), "");
}
