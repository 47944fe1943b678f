//! The ends of failed calls: an apology before the dead letter, or an error reply without one.

use trunkline::message::Field;
use trunkline::message::header_names::{FAILURE_FINALLY, FAILURE_TYPE};

use crate::broker::message;
use crate::docs::printed;
use crate::gateway::bus::Gateway;
use crate::gateway::participant::{Participant, json};
use crate::program::trunkline;
use crate::runtime::header;

use super::setup::{call, publish, reason, settings, start, start_with};

const PAGE: &str = "docs/conversations.md";

/// Starts the bot of the manual. It answers to the queue `answers`.
async fn bot(url: &str, answers: &str) -> Gateway {
    let route = printed(PAGE, "routes/bot.yaml");
    assert!(route.lines().count() <= 40 && !route.contains("headers"), "the story stays short");
    let target = format!("{{ url: '{url}', private: true }}");
    let settings = format!(
        "store: {{ path: store.redb }}\nvalues: {{ model: small, prompt: Find it. }}\n\
         http: {{ listeners: {{ main: {{ listen: 127.0.0.1:0 }} }}, targets: {{ model: {target}, shop: {target} }} }}"
    );
    let contracts = ["question", "intent", "memory"].map(|name| format!("schemas/bot/{name}.json"));
    let contracts = contracts.map(|path| (printed(PAGE, &path), path));
    let route = route.replace("bot.answers", answers);
    let mut files = vec![("trunkline.yaml", settings.as_str()), ("routes/bot.yaml", &route)];
    files.extend(contracts.iter().map(|(text, path)| (path.as_str(), text.as_str())));
    Gateway::start(&files).await
}

fn question(text: &str) -> String {
    format!(r#"{{"conversation":"c","customer":"k","text":"{text}"}}"#)
}

#[tokio::test(flavor = "multi_thread")]
async fn bot_answers_remembers_and_apologizes() {
    let intent = |order: &str| {
        let content = format!(r#"{{"name":"order_status","order":{order}}}"#);
        json(200, &serde_json::json!({ "choices": [{ "message": { "content": content } }] }).to_string())
    };
    let systems = Participant::start(move |seen| match (seen.path.as_str(), seen.earlier) {
        ("/chat/completions", 0) => intent(r#""7""#),
        ("/chat/completions", 1) => intent("null"),
        ("/chat/completions", 2) => intent(r#""8""#),
        ("/chat/completions", _) => json(401, "{}"),
        ("/customers/k/orders/7", _) => json(200, r#"{"status":"shipped"}"#),
        _ => json(404, "{}"),
    })
    .await;
    let bus = bot(&systems.url, "out").await;
    let mut last = None;
    for (id, answer) in [
        ("1", "Order 7 is shipped."),
        ("2", "Order 7 is shipped."),
        ("3", "I cannot find order 8."),
        ("4", "Sorry, please try again later."),
    ] {
        bus.publish("bot.questions", id, &question(id)).await;
        let sent = last.insert(bus.next("out").await);
        assert_eq!(sent.body, format!(r#"{{"conversation":"c","text":"{answer}"}}"#));
    }
    assert_ne!(last.expect("the apology").properties.message_id.as_deref(), Some("4"));
    bus.daemon.logged("bot.questions.dlq").await;

    let replayed = trunkline().args(["dlq", "replay", "bot"]).folder(bus.folder.path());
    assert_eq!(replayed.env("TRUNKLINE__BROKER__URL", &bus.broker).run().code, 0);
    assert_eq!(bus.next("bot.questions.dlq").await.body, question("4"));
    assert_eq!(systems.seen("/chat/completions").len(), 5);
    bus.is_empty("out").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_apology_keeps_the_dead_letter() {
    let systems = Participant::start(|_| json(400, "{}")).await;
    let bus = bot(&systems.url, "missing").await;
    bus.publish("bot.questions", "1", &question("Hello")).await;
    let letter = bus.next("bot.questions.dlq").await;
    assert_eq!((&letter.body, header(&letter, FAILURE_TYPE)), (&question("Hello").into(), "participant"));
    assert!(header(&letter, FAILURE_FINALLY).contains("(unroutable) in step `finally.1-to`"), "{letter:?}");
    bus.daemon.logged(r#""finally""#).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn expected_error_reaches_the_caller_without_secrets_and_dead_letter() {
    let target = Participant::start(|_| json(404, r#"{"error":"no order for token-of-the-bus"}"#)).await;
    let steps = "call: { http: { target: t, path: /x }, errors: { 4xx: reject } }";
    let bus =
        start_with(&(settings(&target.url, "bearer: token-of-the-bus") + "store: { path: store.redb }"), steps).await;
    for _repetition in 0..2 {
        let answer = bus.post("/r", &[("idempotency-key", "k")], "{}").await;
        assert_eq!((answer.status, &answer.json()["detail"]), (404, &r#"{"error":"no order for ***"}"#.into()));
    }
    assert_eq!(target.seen("/x").len(), 1);
    bus.is_empty("r.dlq").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn url_from_a_message_stays_below_the_target() {
    let target = Participant::start(|_| json(200, "{}")).await;
    let bus = start(&format!("{}/hooks", target.url), "call: { http: { target: t, url_from: . } }").await;
    assert_eq!(bus.post("/r", &[], &format!(r#""{}/hooks/a/b?c=1""#, target.url)).await.status, 200);
    assert_eq!(target.seen("/hooks/a/b?c=1").len(), 1);
    for outside in ["/admin", "/hooks/../admin", "/hooksadmin"] {
        assert_eq!(bus.post("/r", &[], &format!(r#""{}{outside}""#, target.url)).await.status, 500);
        assert!(reason(&bus).await.contains("is not below"), "{outside}");
    }
    assert!(target.seen("/admin").is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn header_in_a_variable_tells_requests_apart() {
    let target = Participant::start(|_| json(200, "{}")).await;
    let request = call("headers: { x-shop: $shop }, idempotency_header: key");
    let bus = start(&target.url, &format!("let: {{ shop: $headers.shop }}, {request}")).await;
    for shop in ["north", "south"] {
        let mut message = message("same", r#""x""#);
        message.headers.insert("shop".into(), Field::text(shop));
        message.properties.reply_to = Some("out".into());
        publish(&bus, message).await;
        bus.next("out").await;
    }
    let requests = target.seen("/x");
    assert_ne!(requests[0].headers["key"], requests[1].headers["key"]);
}
