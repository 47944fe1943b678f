//! The values in forms, paths and queries arrive exactly, or the request is refused.

use reqwest::Method;

use crate::runtime::header;

use super::bus::Gateway;

const SETTINGS: &str = "http: { listeners: { main: { listen: 127.0.0.1:0 } } }\n";
const HOOK: &str = "
from: { http: { path: '/hook/{name}', callers: anyone, query: [city] } }
steps: [to: { amqp: { routing_key: out } }]
";

#[tokio::test(flavor = "multi_thread")]
async fn no_value_of_a_request_is_changed_silently() {
    let bus = Gateway::start(&[("trunkline.yaml", SETTINGS), ("routes/hook.yaml", HOOK)]).await;
    let send = async |path: &str, parameters: &str, body: &str| {
        let content_type = format!("application/x-www-form-urlencoded{parameters}");
        bus.request(Method::POST, path, &[("content-type", &content_type)], body).await
    };
    for (path, body, detail) in [
        ("/hook/M%FCller", "", "the value of `name` is not UTF-8"),
        ("/hook/a?city=%00", "", "the value of `city` contains a null character"),
        ("/hook/a?city=K%F6ln", "", "the value of `city` is not UTF-8"),
        ("/hook/a?city=Bonn&city=Ulm", "", "`city` comes more than once"),
        ("/hook/a", "a=1&name=M%FCller", "field 2 of the form: the bytes are not UTF-8"),
    ] {
        let refused = send(path, "", body).await;
        assert_eq!((refused.status, refused.json()["detail"].as_str()), (400, Some(detail)), "{path}");
    }
    assert_eq!(send("/hook/a", "; charset=unknown", "a=1").await.status, 415);
    bus.is_empty("out").await;

    let large = "x".repeat(100 << 10);
    for (parameters, form, json) in [
        ("", "a=007&a=1%2B1+=+2&&b&c=M%C3%BCller", r#"{"a":["007","1+1 = 2"],"b":"","c":"Müller"}"#),
        ("; charset=ISO-8859-1", "name=M%FCller", r#"{"name":"Müller"}"#),
        ("", &format!("a={large}"), &format!(r#"{{"a":"{large}"}}"#)),
    ] {
        assert_eq!(send("/hook/a+%C3%A4?city=Bad+T%C3%B6lz&other=%FF", parameters, form).await.status, 202);
        let message = bus.next("out").await;
        assert_eq!(message.body, json);
        assert_eq!(["path-name", "query-city"].map(|name| header(&message, name)), ["a+ä", "Bad Tölz"]);
    }
    bus.daemon.stop().await;
}
