//! Logins at targets: tokens in other headers, refresh tokens that work once, sessions, and pauses after a refused token.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use axum::Router;
use futures_util::future::join_all;
use tokio::sync::Notify;

use crate::broker::{soon, variable};
use crate::gateway::bus::Gateway;
use crate::gateway::participant::{Participant, Reaction, Seen, json};
use crate::program::trunkline;

use super::setup::{reason, serve, settings, start_with};

const CALL: &str = "call: { http: { target: t, path: /x }, timeout: 3s }";
const FILE_STORE: &str = "store: { path: store.redb }";

fn header<'s>(seen: &'s Seen, name: &str) -> &'s str {
    seen.headers.get(name).map(|value| value.to_str().expect("is text")).unwrap_or_default()
}

#[tokio::test(flavor = "multi_thread")]
async fn secret_goes_in_the_body_and_token_in_its_own_header() {
    let shop = Participant::start(|seen| match seen.path.as_str() {
        "/token" => json(200, r#"{"access_token":"shpat_1","scope":"read_orders","expires_in":86399}"#),
        _ => json(200, "{}"),
    })
    .await;
    let oauth = format!("token_url: '{}/token', client_id: bus, client_secret: secret", shop.url);
    let keys = format!("oauth: {{ {oauth}, client_auth: body, header: X-Shopify-Access-Token }}");
    assert_eq!(start_with(&settings(&shop.url, &keys), CALL).await.post("/r", &[], "{}").await.status, 200);
    let ([login], [request]) = (&shop.seen("/token")[..], &shop.seen("/x")[..]) else { panic!("one of each") };
    assert_eq!(login.body, "grant_type=client_credentials&client_id=bus&client_secret=secret");
    assert_eq!([login, request].map(|seen| header(seen, "authorization")), ["", ""]);
    assert_eq!(header(request, "x-shopify-access-token"), "shpat_1");
}

/// A provider whose refresh tokens work once. An old one revokes the login.
struct Provider {
    server: Participant,
    first_token: String,
    login: Arc<Mutex<Login>>,
}

#[derive(Default)]
struct Login {
    generation: usize,
    is_access_valid: bool,
    is_revoked: bool,
}

impl Provider {
    async fn start() -> Self {
        let (name, login) = (format!("refresh-{}", fastrand::u64(..)), Arc::new(Mutex::new(Login::default())));
        let (first_token, shared) = (format!("{name}-0"), Arc::clone(&login));
        let server = Participant::start(move |seen| shared.lock().expect("is whole").answer(&name, seen)).await;
        Self { server, first_token, login }
    }

    fn settings(&self, store: &str) -> String {
        let (url, token) = (&self.server.url, &self.first_token);
        let grant = format!("grant: refresh_token, refresh_token: {token}, client_id: bus");
        settings(url, &format!("oauth: {{ token_url: '{url}/token', {grant} }}")) + store
    }

    fn end_access_token(&self) {
        self.login.lock().expect("is whole").is_access_valid = false;
    }
}

impl Login {
    fn answer(&mut self, name: &str, seen: &Seen) -> Reaction {
        if seen.path != "/token" {
            let is_current = header(seen, "authorization") == format!("Bearer access-{}", self.generation);
            return json(if is_current && self.is_access_valid && !self.is_revoked { 200 } else { 401 }, "{}");
        }
        self.is_revoked |=
            seen.body != format!("grant_type=refresh_token&refresh_token={name}-{}&client_id=bus", self.generation);
        if self.is_revoked {
            return json(400, r#"{"error":"invalid_grant"}"#);
        }
        (self.generation, self.is_access_valid) = (self.generation + 1, true);
        let next = self.generation;
        json(200, &format!(r#"{{"access_token":"access-{next}","refresh_token":"{name}-{next}","expires_in":1800}}"#))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rotated_token_survives_a_kill_and_is_stored_encrypted() {
    let provider = Provider::start().await;
    let mut bus = start_with(&provider.settings(FILE_STORE), CALL).await;
    for generation in 1..=3 {
        assert_eq!(bus.post("/r", &[], "{}").await.status, 200);
        assert_eq!(provider.server.seen("/token").len(), generation);
        bus.kill_and_restart().await;
        provider.end_access_token();
    }
    let stored = std::fs::read(bus.folder.path().join("store.redb")).expect("is readable");
    assert!(!stored.windows("refresh-".len()).any(|bytes| bytes == b"refresh-"));
    trunkline().arg("doctor").folder(bus.folder.path()).env("TRUNKLINE__BROKER", "embedded").run();
    assert_eq!(provider.server.seen("/token").len(), 3, "`doctor` uses up no token");
}

#[tokio::test(flavor = "multi_thread")]
async fn instances_share_one_rotation() {
    let provider = Provider::start().await;
    let settings = provider.settings(&format!("store: {{ redis: '{}' }}", variable("TRUNKLINE_TEST_REDIS_URL")));
    let buses: [Gateway; 2] = tokio::join!(start_with(&settings, CALL), start_with(&settings, CALL)).into();
    for generation in 1..=2 {
        let answers = join_all(buses.iter().cycle().take(20).map(|bus| bus.post("/r", &[], "{}"))).await;
        assert!(answers.iter().all(|answer| answer.status == 200), "{answers:?}");
        assert_eq!(provider.server.seen("/token").len(), generation);
        provider.end_access_token();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stop_waits_until_a_running_renewal_is_stored() {
    let (asked, released) = (Arc::new(Notify::new()), Arc::new(Notify::new()));
    let shared = (Arc::clone(&asked), Arc::clone(&released));
    // The endpoint answers once.
    let (endpoint, _server) = serve(Router::new().fallback(move || {
        let (asked, released) = shared.clone();
        async move {
            asked.notify_one();
            released.notified().await;
            r#"{"access_token":"late","refresh_token":"second"}"#
        }
    }))
    .await;
    let (target, folder) = (Participant::start(|_| json(200, "{}")).await, tempfile::tempdir().expect("a folder"));
    let oauth = format!("oauth: {{ token_url: '{endpoint}', grant: refresh_token, refresh_token: first }}");
    let store = format!("store: {{ path: '{}' }}", folder.path().join("store.redb").display());
    let settings = settings(&target.url, &oauth) + &store;
    let bus = start_with(&settings, &CALL.replace("3s", "100ms")).await;
    assert_ne!(bus.post("/r", &[], "{}").await.status, 200);
    soon("the renewal", asked.notified()).await;
    bus.daemon.signal("-TERM");
    bus.daemon.logged("stopped; ").await;
    released.notify_one();
    assert_eq!(bus.daemon.ended().await, Some(0));
    assert_eq!(start_with(&settings, CALL).await.post("/r", &[], "{}").await.status, 200);
    assert_eq!(header(&target.seen("/x")[0], "authorization"), "Bearer late");
}

#[tokio::test]
async fn refresh_grant_needs_a_store() {
    let (provider, folder) = (Provider::start().await, tempfile::tempdir().expect("a folder"));
    std::fs::write(folder.path().join("trunkline.yaml"), provider.settings("")).expect("is written");
    let checked = trunkline().arg("check").folder(folder.path()).run();
    assert!(checked.code == 2 && checked.stderr.contains("a refresh token needs a store"), "{checked:?}");
}

/// The cookies and the token of two sessions, in the form of an SAP gateway.
const SESSIONS: [(&str, &str); 2] = [
    ("SAP_SESSIONID=first%2bsession%3d; path=/; HttpOnly", "first-csrf-token=="),
    ("SAP_SESSIONID=second", "second-csrf-token=="),
];

#[tokio::test(flavor = "multi_thread")]
async fn session_repeats_cookies_and_token_and_is_renewed_once() {
    let valid = Arc::new(AtomicUsize::new(0));
    let shared = Arc::clone(&valid);
    let erp = Participant::start(move |seen| {
        let (cookie, token) = SESSIONS[shared.load(SeqCst)];
        if header(seen, "x-csrf-token") == "fetch" {
            let removed = "sap-login=gone; expires=Tuesday, 01-Jan-1980 00:00:01 GMT; path=/";
            let cookies = [cookie, "client=100", removed].map(|cookie| ("set-cookie", cookie));
            return Some((200, [&cookies[..], &[("x-csrf-token", token)]].concat(), String::new()));
        }
        match (header(seen, "x-csrf-token") == token, seen.body.as_str()) {
            (true, "1") => Some((200, vec![("set-cookie", "client=200")], "{}".to_owned())),
            (true, _) => json(400, &format!("\"{token}\"")),
            (false, _) => Some((403, vec![("x-csrf-token", "Required")], String::new())),
        }
    })
    .await;
    let session = "session: { headers: { x-csrf-token: fetch }, keep: [x-csrf-token, cookies] }";
    let bus = start_with(&settings(&erp.url, &format!("basic: {{ user: u, password: p }}, {session}")), CALL).await;
    for session in [0, 0, 1] {
        valid.store(session, SeqCst);
        assert_eq!(bus.post("/r", &[], "1").await.status, 200);
    }
    let requests = erp.seen("/x");
    let cookies: Vec<&str> = requests.iter().map(|seen| header(seen, "cookie")).collect();
    let [first, changed] = ["100", "200"].map(|client| format!("SAP_SESSIONID=first%2bsession%3d; client={client}"));
    assert_eq!(cookies, [&first, &changed, &changed, "SAP_SESSIONID=second; client=100"]);
    assert_eq!(erp.seen("/").iter().map(|seen| header(seen, "authorization")).collect::<Vec<_>>(), ["Basic dTpw"; 2]);
    bus.post("/r", &[], "2").await;
    assert_eq!(reason(&bus).await, r#"t answered with status 400: "***""#);
}

#[tokio::test(flavor = "multi_thread")]
async fn session_sends_its_password_as_json_or_as_a_form() {
    for (headers, expected) in [
        ("{}", r#"{"password":"a\"&b"}"#),
        ("{ Content-Type: application/x-www-form-urlencoded }", "password=a%22%26b"),
    ] {
        let target = Participant::start(|_| Some((200, vec![("set-cookie", "id=1")], "{}".to_owned()))).await;
        let keys = format!("session: {{ path: /login, headers: {headers}, body: {{ password: 'a\"&b' }} }}");
        assert_eq!(start_with(&settings(&target.url, &keys), CALL).await.post("/r", &[], "{}").await.status, 200);
        let login = &target.seen("/login")[0];
        assert_eq!((login.method.as_str(), login.body.as_str()), ("POST", expected));
        assert_eq!(header(&target.seen("/x")[0], "cookie"), "id=1");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_token_or_login_pauses_the_messages() {
    const ROUTE: &str = "
from: { amqp: { queue: r } }
steps: [call: { http: { target: t, path: /x } }, to: { amqp: { routing_key: out } }]
on_error: { retry: { immediate: 0, delayed: [] }, breaker: { pause: 200ms } }
";
    for login in ["bearer: token", "oauth: { token_url: 'URL/token', client_id: bus }"] {
        let is_valid = Arc::new(AtomicBool::new(false));
        let shared = Arc::clone(&is_valid);
        let target =
            Participant::start(move |_| json(if shared.load(SeqCst) { 200 } else { 401 }, r#"{"access_token":"t"}"#))
                .await;
        let settings =
            settings(&target.url, &format!("pause_on: [401], {}", login.replace("URL", &target.url))) + FILE_STORE;
        let bus = Gateway::start(&[("trunkline.yaml", &settings), ("routes/r.yaml", ROUTE)]).await;
        for id in ["1", "2", "3"] {
            bus.publish("r", id, "{}").await;
        }
        bus.daemon.reports("the pause", |report| report.to_string().contains("it answers with status 401")).await;
        is_valid.store(true, SeqCst);
        bus.reload(&[("trunkline.yaml", &settings.replace(": bus", ": corrected").replace(": token", ": corrected"))])
            .await;
        for _ in 0..3 {
            bus.next("out").await;
        }
        bus.is_empty("r.dlq").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn outage_of_the_token_endpoint_is_no_refused_login() {
    let target = Participant::start(|_| json(503, "{}")).await;
    let keys = format!("pause_on: [401], oauth: {{ token_url: '{}/token', client_id: bus }}", target.url);
    let route = format!(
        "from: {{ amqp: {{ queue: r }} }}\nsteps: [{CALL}]\non_error: {{ retry: {{ immediate: 0, delayed: [] }} }}"
    );
    let settings = settings(&target.url, &keys) + FILE_STORE;
    let bus = Gateway::start(&[("trunkline.yaml", &settings), ("routes/r.yaml", &route)]).await;
    bus.publish("r", "1", "{}").await;
    let reason = reason(&bus).await;
    assert!(reason.contains("503 Service Unavailable") && !reason.contains("status 401"), "{reason}");
}

#[test]
fn pause_on_refuses_statuses_of_requests_that_may_be_processed() {
    for (status, is_allowed) in [(302, false), (429, true), (500, false), (502, false), (503, true), (504, false)] {
        let url = "https://example.com".to_owned();
        let target = trunkline::config::http::Target { url, pause_on: vec![status], ..Default::default() };
        let error = target.connect(".".as_ref()).err();
        assert_eq!(error.is_some_and(|error| error.contains("may have processed")), !is_allowed, "{status}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_of_a_session_do_not_reach_routes() {
    let token = ("x-auth-token", "token-of-the-session");
    let target = Participant::start(move |seen| match seen.body.as_str() {
        "2" => Some((400, vec![("set-cookie", "id=the-second-cookie")], "bus hunter2 the-second-cookie".to_owned())),
        _ => Some((200, vec![token, ("set-cookie", "id=the-first-cookie"), ("x-other", "kept")], "{}".to_owned())),
    })
    .await;
    for headers in ["{}", "{ Content-Type: application/x-www-form-urlencoded }"] {
        let login = format!("path: /login, headers: {headers}, body: {{ user: bus, password: hunter2 }}");
        let keys = format!("session: {{ {login}, keep: [x-auth-token, cookies] }}");
        let step = "call: { http: { target: t, path: /x }, merge: $reply_headers }";
        let bus = start_with(&settings(&target.url, &keys), step).await;
        let seen_by_route = bus.post("/r", &[], "1").await.body;
        assert!(seen_by_route.contains("kept") && !seen_by_route.contains(token.1), "{seen_by_route}");
        bus.post("/r", &[], "2").await;
        assert_eq!(reason(&bus).await, "t answered with status 400: bus *** ***");
    }
}
