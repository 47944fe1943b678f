//! Streams in the commands that need no broker.

use crate::daemon::project;
use crate::program::{Output, trunkline};

use super::{ECHO, NOTICES, Settings};

fn check(settings: &str, route: &str) -> Output {
    let (_folder, path) = project(&[("r", route)]);
    std::fs::write(path.join("trunkline.yaml"), settings).unwrap();
    trunkline().folder(&path).arg("check").run()
}

fn assert_refused(output: &Output, words: &str) {
    assert!(output.code == 2 && output.stderr.contains(words), "{words}: {output:?}");
}

#[test]
fn wrong_routes_are_reported() {
    for (route, words) in [
        (NOTICES.replace("name: chat", "name: chats"), "no stream `chats`"),
        (NOTICES.replace("name: chat", "name: chat, event: gap"), "`gap` cannot be the type of an event"),
        (NOTICES.replace("[to:", "[call:"), "the endpoint `stream` sends no reply"),
        (ECHO.replace("/chat/messages", "/chat/start"), "`POST /chat/start` is already a path"),
        (ECHO.replace("/chat/messages", "'/chat/{id}/events', method: GET"), "is already a path"),
    ] {
        assert_refused(&check(&Settings::default().text(), &route), words);
    }
}

#[test]
fn wrong_settings_are_reported() {
    for (right, wrong, words) in [
        ("store: { path: store.redb }", "", "a stream keeps its events in the store"),
        ("/chat/{key}/events", "/chat/{id}/events", "not the path of a stream"),
        ("/chat/start", "chat", "not a fixed path"),
        ("path: /chat/start", "path: /a, client: /a", "another stream or visitor has this path"),
        ("[guest, staff]", "[gest]", "no caller `gest`"),
        ("[guest, staff]", "[]", "nobody may read"),
        ("[guest, staff]", "[guest], allow: '1 +'", "write a condition"),
        ("[guest, staff]", "[guest], keep: 0s", "out of range"),
        ("[guest, staff]", "[guest], listener: side", "no such HTTP listener"),
        ("[guest, staff]", "[guest], conversation_bytes: 1KiB", "raise `conversation_bytes`"),
        ("path: /chat/start", "path: /a, daily_bytes: 1KiB", "no request fits"),
        ("the-secret-of-these-tests", "short", "at least 16 bytes"),
    ] {
        assert_refused(&check(&Settings::default().text().replace(right, wrong), NOTICES), words);
    }
}

#[test]
fn stream_with_several_identity_providers_needs_allow() {
    let settings = |issuer: &str, allow: &str| {
        let caller = |name: &str, issuer: &str| {
            format!("    {name}: {{ jwt: {{ issuer: 'https://{issuer}', audience: {name}, algorithms: [RS256] }} }}\n")
        };
        let callers = [caller("shop", "a.example"), caller("partner", issuer), "  streams:".to_owned()].concat();
        let text = Settings { stream: allow, ..Settings::default() }.text();
        text.replace("  streams:", &callers).replace("[guest, staff]", "[guest, shop, partner]")
    };
    assert_refused(&check(&settings("b.example", ""), NOTICES), "several identity providers");
    let allow = r#"allow: '$headers["path-key"] == "\($caller.name):\($caller.claims.sub)"',"#;
    for accepted in [settings("a.example", ""), settings("b.example", allow)] {
        let output = check(&accepted, NOTICES);
        assert_eq!(output.code, 0, "{output:?}");
    }
}

#[test]
fn commands_understand_the_example() {
    for (arguments, words) in [
        (&["check", "--deny-warnings"][..], ""),
        (&["test"], ""),
        (&["explain", "web/turn"], "stream chat, event visitor with the key $caller.claims.sub"),
        (&["graph"], "stream chat"),
    ] {
        let output = trunkline().args(arguments).args(["--dir", "examples/chat"]).run();
        assert!(output.code == 0 && output.stdout.contains(words), "{arguments:?}: {output:?}");
    }
}

#[test]
fn trace_shows_the_key() {
    let (_folder, path) = project(&[("r", NOTICES)]);
    std::fs::write(path.join("trunkline.yaml"), Settings::default().text()).unwrap();
    std::fs::write(path.join("m.json"), r#"{"to":"a"}"#).unwrap();
    let output = trunkline().folder(&path).args(["trace", "r", "m.json"]).run();
    assert!(output.stdout.contains(r#"stream chat {"key":"a","event":"message"}"#), "{output:?}");
}
