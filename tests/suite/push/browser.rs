//! The chat client in Chromium. The screenshots are in `.test/screenshots`.

use std::process::Command;

use crate::gateway::bus::Gateway;

use super::Settings;
use super::peers::Peer;

const BOT: &str = "from: { http: { path: /chat/messages, callers: [guest] } }
steps:
  - to: { stream: { name: chat, key: $caller.claims.sub, event: visitor } }
  - transform: answer
  - to: { stream: { name: chat, key: $caller.claims.sub } }";

const ANSWER: &str = r#"from: any
to: any
map: |
  { text: "You said: \(.value // .text)" } + if .text != "buttons" then {} else {
    buttons: [{ text: "<i>Yes</i>", value: "yes" }],
    links: [
      { text: "Shop", url: "https://shop.example" },
      { text: "Script", url: " JavaScript:document.title=3" },
      { text: "Data", url: "data:text/html,<b>" },
      { text: "Mail", url: "mailto:help@shop.example" }] } end"#;

#[tokio::test(flavor = "multi_thread")]
async fn conversation_survives_a_restart_and_markup_stays_text() {
    let mut browser = Peer::node("conversation.js", &[]);
    let listener = &format!("origins: ['{}'],", browser.line().await.expect("an origin"));
    let settings = Settings { listener, visitor: "client: /chat/client.js, cookie: true,", ..Settings::default() };
    let files = [("routes/echo.yaml", BOT), ("transforms/answer.yaml", ANSWER), ("schemas/any.json", "{}")];
    let (mut bus, mut commands) = (None::<Gateway>, Vec::new());
    while let Some(command) = browser.line().await {
        match (command.as_str(), &mut bus) {
            ("start", None) => bus = Some(settings.start(&files).await),
            ("start", Some(bus)) => bus.kill_and_restart().await,
            ("kill", Some(bus)) => bus.daemon.kill(),
            (other, _) => panic!("{other}"),
        }
        // Another test may get the port of a killed bus.
        browser.answer(bus.as_ref().filter(|_| command == "start").map_or("", |bus| &bus.address));
        commands.push(command);
    }
    assert_eq!(commands, ["start", "kill", "start"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn demo_answers_and_sends_a_shipment_notice() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut demo = Command::new(env!("CARGO_BIN_EXE_trunkline"));
    demo.args(["demo", "--embedded", "--stay", "--messages", "10"]).current_dir(folder.path());
    demo.env("TRUNKLINE__HTTP__LISTENERS__MAIN__LISTEN", "127.0.0.1:0").env("TMPDIR", folder.path());
    let mut demo = Peer::spawn(&mut demo);
    let page = loop {
        let line = demo.line().await.expect("the demo stays");
        if line.starts_with("http://") {
            break line;
        }
    };
    assert_eq!(Peer::node("demo.js", &[&page]).line().await, None);
}
