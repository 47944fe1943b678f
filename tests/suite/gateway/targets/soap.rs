//! SOAP: one-way operations, faults, and bodies that do not fit into an envelope.

use crate::gateway::bus::{Answer, Gateway};
use crate::gateway::participant::Participant;

use crate::runtime::header;

use super::setup::{reason, settings, start, start_with};

const CALL: &str = "call: { http: { target: t, path: /x, soap: { version: '1.2' } } }";

async fn post(bus: &Gateway, body: &str) -> Answer {
    bus.request(reqwest::Method::POST, "/r", &[("content-type", "text/xml")], body).await
}

fn fault(code: &str, reason: &str) -> String {
    format!(
        r#"<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope"><s:Body><s:Fault>
           <s:Code><s:Value>s:{code}</s:Value></s:Code><s:Reason><s:Text>{reason}</s:Text></s:Reason>
           </s:Fault></s:Body></s:Envelope>"#
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn one_way_operation_succeeds() {
    let target = Participant::start(|seen| {
        let status = [202, 200].into_iter().find(|status| seen.body.contains(&format!("<a>{status}")));
        Some((status.unwrap_or(500), Vec::new(), String::new()))
    })
    .await;
    let bus = start(&target.url, &CALL.replace("call", "to")).await;
    for body in ["<a>202</a>", "<a>200</a>", "<crashed/>"] {
        post(&bus, body).await;
    }
    assert_eq!(bus.next("r.dlq").await.body, "<crashed/>");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_one_element_enters_the_envelope() {
    let target = Participant::start(|_| Some((202, Vec::new(), String::new()))).await;
    let bus = start(&target.url, CALL).await;
    let escape = "<a/></soap:Body><soap:Header><u>x</u></soap:Header><soap:Body>";
    for body in [
        escape,
        "<a/><b/>",
        "<a/><!--",
        "<!DOCTYPE a [<!ELEMENT a ANY>]><a/>",
        r#"{"a":1}"#,
        r#"<?xml version="1.0" a="?><b/>"?><a/>"#,
    ] {
        let refused = post(&bus, body).await;
        assert_eq!((refused.status, target.seen("/x").len()), (400, 0), "{body}: {refused:?}");
    }
    assert_eq!(post(&bus, "<?xml version='1.0' encoding='ISO-8859-1'?>\n<!DOCTYPE a><a>1</a>\n").await.status, 200);
    assert!(target.seen("/x")[0].body.contains("<soap:Body><a>1</a></soap:Body>"));
}

#[tokio::test(flavor = "multi_thread")]
async fn caller_reads_only_faults_of_the_sender() {
    let target = Participant::start(|seen| match seen.earlier {
        0 => Some((400, Vec::new(), fault("Sender", "no such order"))),
        1 => Some((500, Vec::new(), fault("Receiver", "at Orders.java"))),
        _ => Some((200, Vec::new(), "<html>Orders.java</html>".to_owned())),
    })
    .await;
    let bus = start(&target.url, CALL).await;
    for (detail, logged) in [
        ("no such order", "SOAP fault: no such order"),
        ("A participant reported an error", "SOAP fault: at Orders.java"),
        ("A participant sent an invalid reply", "no SOAP envelope"),
    ] {
        let failed = post(&bus, "<a/>").await;
        assert_eq!((failed.status, failed.json()["detail"].as_str()), (502, Some(detail)));
        assert!(reason(&bus).await.contains(logged), "{logged}");
    }
}

fn envelope(body: &str) -> String {
    format!(r#"<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>{body}</s:Body></s:Envelope>"#)
}

const BLOCKED: &str = "<s:Fault><faultcode>s:Server.Blocked</faultcode><faultstring>Application error</faultstring>\
                       <detail><code>E4711</code></detail></s:Fault>";

#[tokio::test(flavor = "multi_thread")]
async fn detail_of_a_fault_reaches_the_dead_letter_but_no_caller() {
    let target = Participant::start(|_| Some((500, Vec::new(), envelope(BLOCKED)))).await;
    let bus = start(&target.url, CALL).await;
    let failed = post(&bus, "<a/>").await;
    assert!(failed.status == 502 && !failed.body.contains("E4711"), "{failed:?}");
    let letter = bus.next("r.dlq").await;
    assert_eq!(header(&letter, "trunkline-failure-code"), "Server.Blocked");
    assert!(header(&letter, "trunkline-failure-detail").ends_with(">E4711</code>"), "{letter:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn catch_reads_the_fault() {
    let target = Participant::start(|_| Some((500, Vec::new(), envelope(BLOCKED)))).await;
    let text = r#"$headers["trunkline-failure-code"] + ($headers["trunkline-failure-detail"] | fromxml).children[0]"#;
    let bus =
        start(&target.url, &format!("try: {{ steps: [{CALL}], catch: [steps: [write_text: {{ text: '{text}' }}]] }}"))
            .await;
    assert_eq!(post(&bus, "<a/>").await.body, "Server.BlockedE4711");
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_of_the_header_are_removed_from_a_fault() {
    for is_digest in [false, true] {
        let target = Participant::start(|seen| {
            let echo =
                seen.body.split("#Password").nth(1).expect("has a password").replace('&', "&amp;").replace('<', "&lt;");
            Some((500, Vec::new(), envelope(&BLOCKED.replace("E4711", &echo).replace("Application error", &echo))))
        })
        .await;
        let login = format!("soap: {{ username_token: {{ user: bus, password: open&sesame, digest: {is_digest} }} }}");
        let bus = start_with(&settings(&target.url, &login), CALL).await;
        post(&bus, "<a/>").await;
        let letter = bus.next("r.dlq").await;
        assert_eq!(target.seen("/x")[0].body.contains(">open&amp;sesame<"), !is_digest);
        for name in ["trunkline-failure-reason", "trunkline-failure-detail"] {
            assert!(header(&letter, name).contains("\">***"), "{letter:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_login_is_not_repeated() {
    let refused = envelope(&BLOCKED.replace("s:Server.Blocked", "wsse:FailedAuthentication"));
    let target = Participant::start(move |_| Some((500, Vec::new(), refused.clone()))).await;
    let bus = start(&target.url, &CALL.replace("soap:", "repeatable: true, soap:")).await;
    assert_eq!((post(&bus, "<a/>").await.status, target.seen("/x").len()), (502, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn header_element_without_a_contract_keeps_text_as_text() {
    let target = Participant::start(|_| Some((202, Vec::new(), String::new()))).await;
    let elements = r#"elements: ['{ name: "Tenant", ns: "urn:erp", children: ["</a>"] }', 'null']"#;
    let bus = start(&target.url, &CALL.replace("version: '1.2'", elements)).await;
    post(&bus, "<a/>").await;
    let sent = &target.seen("/x")[0].body;
    assert!(sent.contains("Tenant xmlns") && sent.contains(">&lt;/a&gt;</"), "{sent}");
}

#[tokio::test(flavor = "multi_thread")]
async fn attachment_of_mtom_takes_its_place() {
    let target = Participant::start(|seen| {
        let include = r#"<File><x:Include xmlns:x="http://www.w3.org/2004/08/xop/include" href="cid:a%40b"/></File>"#;
        let id = ["a@b", "other"][seen.earlier];
        let parts = format!("--p\r\n\r\n{}\r\n--p\r\nContent-ID: <{id}>\r\n\r\noak\r\n--p--\r\n", envelope(include));
        Some((200, vec![("content-type", r#"multipart/related; type="application/xop+xml"; boundary=p"#)], parts))
    })
    .await;
    let bus = start(&target.url, CALL).await;
    assert!(post(&bus, "<a/>").await.body.ends_with(">b2Fr</File>"));
    assert_eq!(post(&bus, "<a/>").await.status, 502);
    assert!(reason(&bus).await.contains("the attachment `a@b` is missing"));
}

#[tokio::test(flavor = "multi_thread")]
async fn encoded_answer_is_refused_by_name() {
    let answer = envelope(r##"<Stock><Count href="#v1"/></Stock><multiRef id="v1">4</multiRef>"##);
    let target = Participant::start(move |_| Some((200, Vec::new(), answer.clone()))).await;
    let bus = start(&target.url, CALL).await;
    assert_eq!(post(&bus, "<a/>").await.status, 502);
    assert!(reason(&bus).await.contains("rpc/encoded"));
}
