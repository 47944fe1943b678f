//! OAuth with a server that is both the target and the token endpoint.

use std::sync::atomic::{AtomicUsize, Ordering};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use futures_util::future::join_all;
use ring::signature::{ECDSA_P256_SHA256_FIXED, KeyPair, RSA_PKCS1_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey};
use serde_json::Value;

use super::server::{Reply, Server, response};
use super::*;
use crate::client::oauth::Grant;

const SECRET: &str = "very+geheim";

fn logging_in(port: u16, grant: Grant) -> Client {
    let oauth = oauth::Settings {
        token_url: format!("http://127.0.0.1:{port}/token?a=b").parse().unwrap(),
        client_secret: matches!(grant, Grant::ClientCredentials).then(|| SECRET.to_owned()),
        grant,
        client_id: "bus".to_owned(),
        scope: Some("a b".to_owned()),
        audience: None,
        secret_place: None,
        header: None,
    };
    let settings = Settings { authentication: Some(Authentication::OAuth(oauth)), ..settings(port) };
    assert!(!format!("{settings:?}").contains(SECRET));
    Client::new(settings).unwrap()
}

/// Starts a server that accepts only the token with this number. The endpoint returns the numbers in order.
async fn server(accepted: usize) -> Server {
    let tokens = AtomicUsize::new(0);
    Server::start(move |request| {
        if request.starts_with("POST /token?a=b ") {
            let token = tokens.fetch_add(1, Ordering::Relaxed);
            return Reply::Send(response("200 OK", &format!(r#"{{"access_token":"t{token}","expires_in":"3600"}}"#)));
        }
        let is_accepted = request.contains(&format!("authorization: Bearer t{accepted}\r\n"));
        Reply::Send(response(if is_accepted { "200 OK" } else { "401 Unauthorized" }, ""))
    })
    .await
}

fn token_requests(server: &Server) -> Vec<String> {
    server.requests().into_iter().filter(|request| request.starts_with("POST /token")).collect()
}

#[tokio::test]
async fn many_requests_cause_one_login() {
    let server = server(0).await;
    let client = logging_in(server.port, Grant::ClientCredentials);
    for answer in join_all((0..20).map(|_| client.send(post("/", "x"), LONG))).await {
        assert_eq!(answer.unwrap().status, StatusCode::OK);
    }
    let requests = token_requests(&server);
    assert_eq!(requests.len(), 1);
    assert!(requests[0].contains("authorization: Basic YnVzOnZlcnklMkJnZWhlaW0=\r\n"), "{}", requests[0]);
    assert!(requests[0].ends_with("\r\n\r\ngrant_type=client_credentials&scope=a+b"), "{}", requests[0]);
}

#[tokio::test]
async fn a_refused_token_is_replaced_and_the_request_is_sent_again() {
    let server = server(1).await;
    let client = logging_in(server.port, Grant::ClientCredentials);
    client.probe(LONG).await.unwrap();
    for answer in join_all((0..20).map(|_| client.send(post("/", "x"), LONG))).await {
        assert_eq!(answer.unwrap().status, StatusCode::OK);
    }
    assert_eq!(token_requests(&server).len(), 2);
}

#[tokio::test]
async fn a_target_that_refuses_every_token_causes_no_storm() {
    let server = server(usize::MAX).await;
    let client = logging_in(server.port, Grant::ClientCredentials);
    for _ in 0..5 {
        assert_eq!(client.send(post("/", "x"), LONG).await.unwrap().status, StatusCode::UNAUTHORIZED);
    }
    assert_eq!((token_requests(&server).len(), server.requests().len()), (2, 2 + 6));
}

#[tokio::test]
async fn the_secret_is_sent_in_the_form_if_the_endpoint_wants_that() {
    let server = Server::start(|request| {
        let is_accepted = request.contains("&client_id=bus&client_secret=very%2Bgeheim") || request.starts_with("GET");
        let (status, body) = if is_accepted { ("200 OK", r#"{"access_token":"t"}"#) } else { ("400 Bad Request", "") };
        Reply::Send(response(status, body))
    })
    .await;
    let client = logging_in(server.port, Grant::ClientCredentials);
    assert_eq!(client.send(Request::get("/"), LONG).await.unwrap().status, StatusCode::OK);
    assert_eq!(token_requests(&server).len(), 2);
}

#[tokio::test]
async fn errors_of_the_endpoint_show_no_secret() {
    for (answer, expected) in [
        (
            response("401 Unauthorized", r#"{"error":"invalid_client","error_description":"not very+geheim"}"#),
            "(invalid_client)",
        ),
        (response("400 Bad Request", r#"{"error":"very+geheim"}"#), "(no error code)"),
        (response("200 OK", r#"{"token_type":"mac","access_token":"very+geheim"}"#), "bearer"),
        (response("200 OK", r#"{"access_token":["very+geheim"]}"#), "no access token"),
        (response("200 OK", r#"{"access_token":"very+geheim\n"}"#), "invalid"),
        (response("200 OK", r#"{"token_type":"DPoP","access_token":"very+geheim"}"#), "bearer"),
        (response("200 OK", r#"{"ok":false,"error":"invalid_refresh_token"}"#), "(invalid_refresh_token)"),
        (response("302 Found", "very+geheim"), "302 Found"),
    ] {
        let server = Server::start(move |_| Reply::Send(answer.clone())).await;
        let error = logging_in(server.port, Grant::ClientCredentials).send(post("/", "x"), LONG).await.unwrap_err();
        assert!(matches!(&error, Error::NotSent(reason) if reason.contains(expected)), "{error}");
        assert!(!format!("{error} {error:?}").contains("geheim"), "{error}");
        assert_eq!(token_requests(&server).len(), server.requests().len());
    }
}

#[tokio::test]
async fn only_wrong_credentials_count_as_a_refused_login() {
    for (status, code, is_refused) in [
        ("401 Unauthorized", "", true),
        ("403 Forbidden", "", true),
        ("400 Bad Request", "invalid_grant", true),
        ("200 OK", "invalid_client", true),
        ("429 Too Many Requests", "", false),
        ("503 Service Unavailable", "temporarily_unavailable", false),
    ] {
        let server = Server::start(move |_| Reply::Send(response(status, &format!(r#"{{"error":"{code}"}}"#)))).await;
        let outcome = logging_in(server.port, Grant::ClientCredentials).call(post("/", "x"), false, LONG).await;
        assert!(matches!(outcome.answer, Err(Error::NotSent(_))), "{status}");
        assert_eq!(outcome.refused_with, is_refused.then_some(StatusCode::UNAUTHORIZED), "{status}");
    }
}

#[tokio::test]
async fn signs_tokens_with_both_kinds_of_keys() {
    let rsa = include_bytes!("rsa.pem").to_vec();
    let ecdsa = rcgen::KeyPair::generate().unwrap();
    let rsa_public = {
        use rustls::pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
        let der = PrivatePkcs8KeyDer::from_pem_slice(&rsa).unwrap();
        RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).unwrap().public_key().as_ref().to_vec()
    };
    let rsa_public = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, rsa_public);
    let ecdsa_public = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, ecdsa.public_key_raw().to_vec());
    let server = server(0).await;
    for (key_pem, algorithm, public) in
        [(rsa, "RS256", rsa_public), (ecdsa.serialize_pem().into_bytes(), "ES256", ecdsa_public)]
    {
        let grant = Grant::JwtBearer { key_pem, subject: "someone".to_owned(), issuer: "bus".to_owned() };
        logging_in(server.port, grant).probe(LONG).await.unwrap();
        let request = token_requests(&server).pop().unwrap();
        let form = url::form_urlencoded::parse(request.split("\r\n\r\n").nth(1).unwrap().as_bytes());
        let token = form.into_owned().find(|(name, _)| name == "assertion").unwrap().1;
        let (signed, signature) = token.rsplit_once('.').unwrap();
        public.verify(signed.as_bytes(), &URL_SAFE_NO_PAD.decode(signature).unwrap()).unwrap();
        let parts: Vec<Value> = signed
            .split('.')
            .map(|part| serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).unwrap()).unwrap())
            .collect();
        assert_eq!(parts[0]["alg"], algorithm);
        assert_eq!(
            (&parts[1]["iss"], &parts[1]["sub"], &parts[1]["scope"]),
            (&"bus".into(), &"someone".into(), &"a b".into())
        );
        assert_eq!(parts[1]["aud"], format!("http://127.0.0.1:{}/token?a=b", server.port));
    }
}

#[test]
fn refuses_unusable_keys_and_unsafe_endpoints() {
    let client = |token_url: &str, key_pem: &[u8]| {
        let grant = Grant::JwtBearer { key_pem: key_pem.to_vec(), subject: String::new(), issuer: String::new() };
        let token_url = token_url.parse().unwrap();
        let oauth = oauth::Settings {
            token_url,
            grant,
            client_id: String::new(),
            client_secret: None,
            scope: None,
            audience: None,
            secret_place: None,
            header: None,
        };
        let ca = rcgen::generate_simple_self_signed(Vec::new()).unwrap().cert.pem().into_bytes();
        let authentication = Some(Authentication::OAuth(oauth));
        Client::new(Settings { ca: Some(ca), authentication, ..Settings::new("https://name.example".parse().unwrap()) })
    };
    let rsa = include_bytes!("rsa.pem");
    assert!(client("https://login.example/", rsa).is_ok());
    assert!(matches!(client("https://login.example/", b"geheim"), Err(SettingsError::Key(_))));
    assert!(matches!(client("http://login.example/", rsa), Err(SettingsError::Url { .. })));
    assert!(matches!(client("https://0x7f.1/", rsa), Err(SettingsError::Private { .. })));
}
