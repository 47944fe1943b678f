//! Bodies other than plain JSON and XML, in requests and responses.

use reqwest::Method;

use super::bus::{Answer, Gateway};

const FORM: &str = "application/x-www-form-urlencoded";
const MULTIPART: &str = "multipart/form-data; boundary=part";

async fn start(steps: &str) -> Gateway {
    let route =
        format!("from: {{ http: {{ path: /in, callers: anyone }} }}\naccepts: any\nsteps: [{steps}]\nreply: {{}}");
    let settings = "http: { listeners: { main: { listen: 127.0.0.1:0 } } }";
    Gateway::start(&[("trunkline.yaml", settings), ("schemas/any.json", "{}"), ("routes/in.yaml", &route)]).await
}

async fn post(bus: &Gateway, content_type: &str, body: &str) -> Answer {
    bus.request(Method::POST, "/in", &[("content-type", content_type)], body).await
}

fn part(disposition: &str, content: &str) -> String {
    format!("--part\r\nContent-Disposition: form-data; {disposition}\r\n\r\n{content}\r\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn every_notation_becomes_its_document() {
    let bus = start("").await;
    let parts = [part(r#"name="a""#, "1\r\n"), part("name=a", "ü"), part(r#"name="f"; filename="a;b.txt""#, "oak")];
    let form = r#"{"a":["1\r\n","ü"],"f":{"filename":"a;b.txt","content_type":"text/plain","base64":"b2Fr"}}"#;
    for (content_type, body, document) in [
        ("text/plain; charset=UTF-8", r#"{"event":"shipped"}"#, r#"{"event":"shipped"}"#),
        ("application/x-ndjson", "{\"id\":1}\n{\"id\":2.0}\n", r#"[{"id":1},{"id":2.0}]"#),
        (MULTIPART, &(parts.concat() + "--part--\r\n"), form),
        (FORM, r#"{"phone":"+43 1"}"#, r#"{"phone":"+43 1"}"#),
        (FORM, r#"["a=b"]"#, r#"["a=b"]"#),
        (FORM, "phone=%2B43+1", r#"{"phone":"+43 1"}"#),
    ] {
        let answer = post(&bus, content_type, body).await;
        assert_eq!((answer.status, answer.body.as_str()), (200, document), "{body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_notation_is_refused() {
    let bus = start("").await;
    for (content_type, body) in [
        ("text/plain", "hello"),
        ("application/x-ndjson", "{}\n{"),
        (MULTIPART, &part("name=a", "cut off")),
        (FORM, r#"{"phone":"+43 1""#),
    ] {
        assert_eq!(post(&bus, content_type, body).await.status, 400, "{body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_can_be_plain_text() {
    let bus = start("write_text: { text: '@csv' }").await;
    let answer = bus.post("/in", &[], r#"[1, "oak"]"#).await;
    assert_eq!((answer.header("content-type"), answer.body.as_str()), ("text/plain; charset=utf-8", r#"1,"oak""#));
}
