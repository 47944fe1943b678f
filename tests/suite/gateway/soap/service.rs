//! Envelopes that a service gets, and its faults.

use reqwest::Method;

use crate::gateway::bus::{Answer, Gateway};

use super::{SERVICE, start};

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
