//! Sessions that the target refuses.

use tokio::time::{advance, pause, resume};

use super::server::{Reply, Server, response};
use super::*;

/// Starts a target that answers the login and all other requests with these statuses.
async fn target(login: &'static str, others: &'static str) -> (Server, Client) {
    let status = move |request: &str| if request.starts_with("GET /v1/login") { login } else { others };
    let server = Server::start(move |request| Reply::Send(response(status(request), ""))).await;
    let session = session::Settings { path: "/login".to_owned(), renew_on: vec![302, 403], ..Default::default() };
    let client = Client::new(Settings { session: Some(session), ..settings(server.port) }).unwrap();
    (server, client)
}

/// Returns the numbers of logins and of other requests.
fn counts(server: &Server) -> (usize, usize) {
    let requests = server.requests();
    let logins = requests.iter().filter(|request| request.starts_with("GET /v1/login")).count();
    (logins, requests.len() - logins)
}

#[tokio::test]
async fn refusal_counts_only_in_a_session_that_was_opened_for_the_request() {
    let (server, client) = target("200 OK", "403 Forbidden").await;
    assert_eq!(client.send(post("/", "x"), LONG).await.unwrap().status, StatusCode::FORBIDDEN);
    let outcome = client.call(post("/", "x"), false, LONG).await;
    assert!(matches!(outcome.answer, Err(Error::NotSent(_))));
    assert_eq!((outcome.refused_with, counts(&server)), (Some(StatusCode::FORBIDDEN), (2, 3)));
}

#[tokio::test]
async fn redirect_renews_the_session_and_repeats_only_repeatable_requests() {
    for (is_repeatable, sent) in [(false, 1), (true, 2)] {
        let (server, client) = target("200 OK", "302 Found").await;
        assert_eq!(client.call(post("/", "x"), is_repeatable, LONG).await.answer.unwrap().status, StatusCode::FOUND);
        client.probe(LONG).await.unwrap();
        assert_eq!(counts(&server), (2, sent));
    }
}

#[tokio::test]
async fn wrong_password_is_tried_less_often_than_an_unavailable_login() {
    for (status, logins) in [("401 Unauthorized", 1), ("403 Forbidden", 1), ("503 Service Unavailable", 3)] {
        let (server, client) = target(status, "200 OK").await;
        for _ in 0..3 {
            assert!(matches!(client.send(post("/", "x"), LONG).await, Err(Error::NotSent(_))));
            pause();
            advance(Duration::from_secs(5)).await;
            resume();
        }
        assert_eq!(counts(&server), (logins, 0), "{status}");
    }
}
