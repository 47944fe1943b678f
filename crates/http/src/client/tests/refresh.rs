//! Refresh tokens that work once, with clients that share a vault.

use std::sync::Mutex;

use tokio::task::yield_now;
use tokio::time::{advance, pause, resume};
use tokio_util::task::TaskTracker;

use super::server::{Reply, Server, response};
use super::*;
use crate::BoxFuture;
use crate::client::oauth::{Grant, Vault};

/// A vault for one record.
#[derive(Default)]
struct Memory(Mutex<Option<(u64, Vec<u8>)>>, TaskTracker);

impl Vault for Memory {
    fn read<'a>(&'a self, _: &'a str) -> BoxFuture<'a, Result<Option<(u64, Vec<u8>)>, String>> {
        Box::pin(async { Ok(self.0.lock().unwrap().clone()) })
    }

    fn replace<'a>(&'a self, _: &'a str, version: Option<u64>, value: Vec<u8>) -> BoxFuture<'a, Result<bool, String>> {
        let mut record = self.0.lock().unwrap();
        let is_current = record.as_ref().map(|(version, _)| *version) == version;
        if is_current {
            *record = Some((version.unwrap_or_default() + 1, value));
        }
        Box::pin(async move { Ok(is_current) })
    }

    fn renewals(&self) -> &TaskTracker {
        &self.1
    }
}

/// A token endpoint, and a target that returns the access token of the request.
struct Provider {
    server: Server,
    login: Arc<Mutex<Login>>,
    vault: Arc<dyn Vault>,
}

#[derive(Default)]
struct Login {
    generation: usize,
    valid: Vec<String>,
    token_type: &'static str,
    delay: Duration,
}

impl Login {
    fn answer(&mut self, request: &str) -> Reply {
        if !request.starts_with("POST /token") {
            let token = self.valid.iter().find(|token| request.contains(&format!("Bearer {token}\r\n")));
            return Reply::Send(token.map_or(response("401 Unauthorized", ""), |token| response("200 OK", token)));
        }
        if !request.contains(&format!("refresh_token=r{}&", self.generation)) {
            return Reply::Send(response("400 Bad Request", r#"{"error":"invalid_grant"}"#));
        }
        self.generation += 1;
        let (next, kind) = (self.generation, self.token_type);
        self.valid.push(format!("a{next}"));
        let body = format!(r#"{{"access_token":"a{next}","refresh_token":"r{next}","token_type":"{kind}"}}"#);
        Reply::Late(self.delay, response("200 OK", &body))
    }
}

impl Provider {
    async fn start() -> Self {
        let login = Arc::new(Mutex::new(Login { token_type: "Bearer", ..Login::default() }));
        let shared = Arc::clone(&login);
        let server = Server::start(move |request| shared.lock().unwrap().answer(request)).await;
        Self { server, login, vault: Arc::new(Memory::default()) }
    }

    fn client(&self, scope: &str) -> Client {
        let oauth = oauth::Settings {
            token_url: format!("http://127.0.0.1:{}/token", self.server.port).parse().unwrap(),
            grant: Grant::RefreshToken("r0".to_owned()),
            client_id: "bus".to_owned(),
            client_secret: None,
            scope: Some(scope.to_owned()),
            audience: None,
            secret_place: None,
            header: None,
        };
        let authentication = Some(Authentication::OAuth(oauth));
        let client = Client::new(Settings { authentication, ..settings(self.server.port) }).unwrap();
        client.use_vault(&self.vault);
        client
    }

    fn end_access_tokens(&self) {
        self.login.lock().unwrap().valid.clear();
    }
}

/// Returns the access token that the target has accepted.
async fn token(client: &Client) -> Result<Bytes, Error> {
    client.send(post("/", "x"), LONG * 5).await.map(|answer| answer.body)
}

#[tokio::test]
async fn scopes_share_the_login_but_no_access_token() {
    let provider = Provider::start().await;
    for (scope, expected) in [("mail", "a1"), ("files", "a2"), ("mail", "a1"), ("files", "a2")] {
        assert_eq!(token(&provider.client(scope)).await.unwrap(), expected);
    }
}

#[tokio::test]
async fn oldest_access_token_makes_room() {
    let provider = Provider::start().await;
    for scope in 1..=17 {
        token(&provider.client(&scope.to_string())).await.unwrap();
    }
    assert_eq!(token(&provider.client("2")).await.unwrap(), "a2");
    assert_eq!(token(&provider.client("1")).await.unwrap(), "a18");
}

#[tokio::test]
async fn unusable_access_token_does_not_lose_the_refresh_token() {
    let provider = Provider::start().await;
    provider.login.lock().unwrap().token_type = "mac";
    assert!(matches!(token(&provider.client("a")).await, Err(Error::NotSent(_))));
    provider.login.lock().unwrap().token_type = "bot";
    assert_eq!(token(&provider.client("a")).await.unwrap(), "a2");
}

#[tokio::test]
async fn ended_token_of_another_client_is_replaced_at_once() {
    let provider = Provider::start().await;
    let (first, second) = (provider.client("a"), provider.client("a"));
    for client in [&first, &second] {
        assert_eq!(token(client).await.unwrap(), "a1");
    }
    for (client, expected) in [(&first, "a2"), (&second, "a3")] {
        provider.end_access_tokens();
        assert_eq!(token(client).await.unwrap(), expected);
    }
}

#[tokio::test]
async fn token_that_ends_soon_after_a_replacement_fails_transiently() {
    let provider = Provider::start().await;
    let client = provider.client("a");
    for expected in ["a1", "a2"] {
        assert_eq!(token(&client).await.unwrap(), expected);
        provider.end_access_tokens();
    }
    assert!(matches!(token(&client).await, Err(Error::NotSent(_))));
    assert_eq!(provider.login.lock().unwrap().generation, 2);
}

#[tokio::test]
async fn slow_answer_keeps_the_login() {
    const DELAY: Duration = Duration::from_secs(45);
    let provider = Provider::start().await;
    provider.login.lock().unwrap().delay = DELAY;
    let client = provider.client("a");
    let skip_delay = async {
        while provider.server.requests().is_empty() {
            yield_now().await;
        }
        pause();
        advance(DELAY).await;
        resume();
    };
    assert_eq!(tokio::join!(token(&client), skip_delay).0.unwrap(), "a1");
}

#[tokio::test]
async fn closing_vault_allows_no_renewal() {
    let provider = Provider::start().await;
    provider.vault.renewals().close();
    assert!(matches!(token(&provider.client("a")).await, Err(Error::NotSent(_))));
    assert!(provider.server.requests().is_empty());
}
