//! Envelopes that a service gets, and its faults.

use reqwest::Method;

use crate::daemon::project;
use crate::gateway::bus::{Answer, Gateway};
use crate::program::trunkline;

use super::{DEPOT, SERVICE, start};

const V11: &str = "http://schemas.xmlsoap.org/soap/envelope/";
const V12: &str = "http://www.w3.org/2003/05/soap-envelope";
const GET: &str = "<d:GetStock><d:Sku>A1</d:Sku></d:GetStock>";

fn envelope(version: &str, header: &str, body: &str) -> String {
    format!(
        r#"<s:Envelope xmlns:s="{version}" xmlns:d="urn:depot"><s:Header>{header}</s:Header><s:Body>{body}</s:Body></s:Envelope>"#
    )
}

async fn post(bus: &Gateway, body: &str) -> Answer {
    bus.request(Method::POST, "/depot", &[("content-type", "text/xml")], body).await
}

#[tokio::test(flavor = "multi_thread")]
async fn response_has_the_version_of_its_request() {
    let bus = start("", &SERVICE).await;
    for (version, content_type) in [(V11, "text/xml"), (V12, "application/soap+xml")] {
        let answer = post(&bus, &envelope(version, "", GET)).await;
        assert!(answer.header("content-type").starts_with(content_type), "{answer:?}");
        assert!(
            answer.status == 200 && answer.body.contains(version) && answer.body.contains("Count>2<"),
            "{answer:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_request_gets_its_fault_and_reaches_no_route() {
    let bus = start("", &SERVICE).await;
    let mandatory = r#"<d:Audit s:mustUnderstand="1"/>"#;
    let session = "<d:Session><d:Id>1</d:Id></d:Session>";
    for (request, status, fault) in [
        (envelope(V11, mandatory, GET), 500, "<faultcode>soap:MustUnderstand<"),
        (envelope(V12, mandatory, GET), 500, r#"<soap:NotUnderstood qname="h:Audit" xmlns:h="urn:depot"/>"#),
        (envelope("urn:soap", "", GET), 500, "<faultcode>soap:VersionMismatch<"),
        (envelope(V11, "", "<d:Other/>"), 500, "No operation accepts the element `Other`"),
        (envelope(V11, "", "<d:GetStock/>"), 500, "<faultcode>soap:Client<"),
        (envelope(V12, "", "<d:GetStock/>"), 400, "<soap:Value>soap:Sender<"),
        (envelope(V11, "<d:Session/>", GET), 500, "<faultcode>soap:Client<"),
        (envelope(V11, &session.repeat(2), GET), 500, "comes more than once"),
        (envelope(V11, "", &GET.repeat(2)), 500, "more than one element"),
        ("{}".to_owned(), 500, "<faultcode>soap:Client<"),
    ] {
        let answer = post(&bus, &request).await;
        assert!(answer.status == status && answer.body.contains(fault), "{request}: {answer:?}");
    }
    bus.is_empty("out").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn headers_for_others_are_ignored() {
    let bus = start("", &SERVICE).await;
    let header = r#"<d:Audit/><d:Route s:mustUnderstand="1" s:actor="urn:proxy"/>"#;
    assert_eq!(post(&bus, &envelope(V11, header, GET)).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_operation_has_its_own_callers() {
    // The digest of the key `tl_example`.
    let shop = "callers: { shop: { api_keys: [23ae6948ecf25c4a5bc951cbbfb10ced36de1610c99871cb502cb66c97c15181] } }";
    let private = SERVICE[0].1.replace("anyone", "[shop]");
    let bus = start(shop, &[(SERVICE[0].0, &private), SERVICE[1]]).await;
    assert_eq!(post(&bus, &envelope(V11, "", GET)).await.status, 401);
    assert_eq!(post(&bus, &envelope(V11, "", &GET.replace("GetStock", "Reserve"))).await.status, 202);
    let headers = [("content-type", "text/xml"), ("x-api-key", "tl_example")];
    assert_eq!(bus.request(Method::POST, "/depot", &headers, &envelope(V11, "", GET)).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn private_listener_serves_no_wsdl() {
    let bus = start("", &SERVICE).await;
    bus.reload(&[("trunkline.yaml", "http: { listeners: { main: { listen: 127.0.0.1:0, openapi: false } } }")]).await;
    for query in ["wsdl", "xsd=1"] {
        assert_eq!(bus.request(Method::GET, &format!("/depot?{query}"), &[], "").await.status, 405, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn filtered_request_gets_a_fault() {
    let route =
        SERVICE[0].1.replace("to: { amqp: { routing_key: out } }", "filter: { when: '.GetStock.Sku != \"A1\"' }");
    let answer = post(&start("", &[(SERVICE[0].0, &route)]).await, &envelope(V11, "", GET)).await;
    assert!(answer.status == 500 && answer.body.contains("processed without a reply"), "{answer:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_operation_blocks_no_other() {
    let slow = SERVICE[0].1.replace(
        "to: { amqp: { routing_key: out } }",
        "call: { amqp: { routing_key: out }, accepts: 'depot#GetStock' }",
    );
    let settings = "http: { listeners: { main: { listen: 127.0.0.1:0, limits: { connections: 10 } } } }";
    let bus = start("", &[("trunkline.yaml", settings), ("routes/a.yaml", &slow), SERVICE[1]]).await;
    let request = envelope(V11, "", GET);
    let other = async {
        crate::runtime::take(&mut *bus.source("out").await, 8).await;
        post(&bus, &request.replace("GetStock", "Reserve")).await.status
    };
    tokio::select! {
        answers = futures_util::future::join_all((0..8).map(|_| post(&bus, &request))) => panic!("{answers:?}"),
        status = other => assert_eq!(status, 202),
    }
}

#[test]
fn mistakes_in_operations_are_reported() {
    for (soap, rest, said) in [
        ("{}", "steps: [call: { amqp: { routing_key: x }, timeout: 1s }]\nreply: {}", "cannot describe the response"),
        ("{ headers: ['depot#Session', 'depot#Session'] }", "reply: {}", "two header elements have the name"),
        ("{ operation: 'get stock' }", "reply: {}", "not a name in XML"),
    ] {
        let route =
            format!("from: {{ http: {{ path: /s, callers: anyone, soap: {soap} }} }}\naccepts: depot#GetStock\n{rest}");
        let (_folder, path) = project(&[("r", &route)]);
        std::fs::create_dir_all(path.join("schemas")).expect("is created");
        std::fs::write(path.join("schemas/depot.wsdl"), DEPOT).expect("is written");
        std::fs::write(path.join("trunkline.yaml"), "http: { listeners: { main: { listen: 127.0.0.1:0 } } }")
            .expect("is written");
        let output = trunkline().arg("check").folder(&path).run();
        assert!(output.stderr.contains(said), "{output:?}");
    }
}
