//! Test cases whose turns pass through several routes.

use tempfile::TempDir;

use crate::daemon::project;
use crate::program::{Output, trunkline};

/// A web page asks, a bot counts and asks a route for the stock, and two subscribers get the answer.
const BOT: [(&str, &str); 5] = [
    (
        "web",
        "from: { http: { path: /chat, callers: anyone } }
steps:
  - { id: next, to: { amqp: { exchange: chat, routing_key: asked.web } } }",
    ),
    (
        "bot",
        "from: { amqp: { queue: bot, bindings: [{ exchange: chat, routing_key: 'asked.*' }] } }
steps:
  - state: { load: chat, key: '\"ada\"' }
  - state: { save: '{ asked: (($state.asked // 0) + 1) }', keep: 1h }
  - { id: lookup, call: { amqp: { routing_key: stock }, timeout: 2s } }
  - { id: next, to: { amqp: { exchange: chat, routing_key: answered } } }
on_error: { retry: { immediate: 0, delayed: [] } }",
    ),
    (
        "stock",
        "from: { amqp: { queue: stock } }
steps:
  - { id: erp, call: { http: { target: erp, method: GET, path: /stock }, timeout: 1s } }
reply: {}",
    ),
    (
        "archive",
        "from: { amqp: { queue: archive, bindings: [{ exchange: chat, routing_key: answered }] } }
steps:
  - aggregate: { key: '\"all\"', count: 9, timeout: 10m }
  - { id: out, to: { file: { folder: archive, name: '\"day.json\"' } } }",
    ),
    (
        "answer",
        "from: { amqp: { queue: answer, bindings: [{ exchange: chat, routing_key: answered }] } }
steps:
  - { id: out, to: { amqp: { routing_key: customer } } }",
    ),
];

const DIALOG: &str = "\
- name: dialog
  arrives: { caller: anyone }
  turns:
    - send: { json: { sku: a } }
      participants: { erp: { reply: { json: { count: 1 } } } }
      expect: { sent: { customer: { json: { count: 1 } } } }
    - send: { json: { sku: a } }
      participants: { lookup: { reply: { json: { count: 2 } } } }
      expect:
        sent: { 'answer#out': { json: { count: 2 } }, chat/asked.web: { json: { sku: a } } }
        state: { chat: { ada: { asked: 2 } } }
    - route: answer
      send: { text: shipped }
      expect: { sent: { out: { text: shipped } } }
    - wait: 10m
      expect:
        sent: { 'archive#out': { json: [{ count: 1 }, { count: 2 }], arguments: { name: day.json } } }
";

struct Folder(TempDir);

impl Folder {
    /// Creates a project with the cases of its first route.
    fn new(routes: &[(&str, &str)], cases: &str) -> Self {
        let test = format!("{}.test", routes[0].0);
        let (folder, path) = project(&[routes, &[(&test, cases)]].concat());
        let http = "{ listeners: { main: {} }, targets: { erp: { url: 'https://erp.example' } } }";
        let settings = format!("store: {{ path: store.redb }}\nhttp: {http}\n");
        std::fs::write(path.join("trunkline.yaml"), settings).expect("is written");
        Self(folder)
    }

    #[track_caller]
    fn run(&self, line: &str, code: i32) -> Output {
        let out = trunkline().folder(self.0.path()).args(line.split(' ')).input("{}").run();
        assert_eq!(out.code, code, "{}{}", out.stdout, out.stderr);
        out
    }
}

#[test]
fn turns_share_the_store_and_cover_all_routes() {
    let out = Folder::new(&BOT, DIALOG).run("test --coverage", 0);
    assert!(out.stdout.contains("steps          100%  9 of 9"), "{}", out.stdout);
}

#[test]
fn a_mismatch_names_its_turn_and_the_route_that_fails() {
    let cases = DIALOG.replace("{ reply: { json: { count: 1 } } }", "{ status: 404 }");
    let out = Folder::new(&BOT, &cases).run("test", 1);
    assert!(out.stdout.contains("routes/web.test.yaml:6:15: turn 1: expect.outcome in stock"), "{}", out.stdout);
    let cases = DIALOG.replace("{ sent: { customer: { json: { count: 1 } } } }", "{ sent: {} }");
    let out = Folder::new(&BOT, &cases).run("test --format junit", 1);
    assert!(out.stdout.contains("message=\"turn 1: expect.sent\""), "{}", out.stdout);
}

#[test]
fn an_update_writes_the_expectations_of_each_turn() {
    let cases = "\
- name: dialog
  turns:
    - send: { json: { sku: a } } # first
      participants: { erp: { reply: { json: 1 } } }

    - { route: answer, send: { text: shipped }, expect: { sent: { customer: { text: lost } } } }
    - wait: 10m
";
    let folder = Folder::new(&BOT, cases);
    folder.run("test --update", 0);
    let updated = std::fs::read_to_string(folder.0.path().join("routes/web.test.yaml")).expect("is there");
    insta::assert_snapshot!(updated, @r#"
    - name: dialog
      turns:
        - send: { json: { sku: a } } # first
          participants: { erp: { reply: { json: 1 } } }
          expect:
            outcome: delivered
            sent: { "answer#out": { json: 1 } }

        - { route: answer, send: { text: shipped }, expect: { sent: { customer: { text: shipped } } } }
        - wait: 10m
          expect:
            outcome: delivered
            sent: { "archive#out": { arguments: { name: day.json }, json: [1] } }
    "#);
}

#[test]
fn a_call_to_a_slow_route_times_out_and_dead_letters_reach_their_route() {
    let slow =
        "from: { amqp: { queue: stock } }\nsteps: [{ call: { amqp: { routing_key: erp }, timeout: 3s } }]\nreply: {}";
    let alert = "from: { amqp: { queue: bot.dlq, declare: false } }\nsteps: [{ to: { amqp: { routing_key: pager } } }]";
    let cases = "\
- name: late
  turns:
    - send: { json: 1 }
      participants: { erp: { fail: timeout } }
      expect: { outcome: dead_lettered, failure: { step: lookup, type: timeout }, sent: { pager: { json: 1 } } }
";
    Folder::new(&[BOT[1], ("stock", slow), ("alert", alert)], cases).run("test", 0);
}

#[test]
fn events_of_a_stream_are_expected_like_other_sends() {
    let push = "from: { amqp: { queue: customer } }\nsteps: [{ id: push, to: { stream: { name: chat, key: .to } } }]";
    let cases = "\
- name: pushed
  turns:
    - send: { json: { to: ada } }
      expect: { sent: { push: { json: { to: ada }, arguments: { key: ada } } } }
";
    let folder = Folder::new(&[BOT[4], ("push", push)], cases);
    let settings = "\
store: { path: store.redb }
http:
  listeners: { main: {} }
  callers: { guest: { visitor: { path: /start, secrets: ['${file:absent}'] } } }
  streams: { chat: { path: '/chat/{key}/events', callers: [guest] } }
";
    std::fs::write(folder.0.path().join("trunkline.yaml"), settings).expect("is written");
    folder.run("test", 0);
}

#[test]
fn loops_between_routes_end() {
    let route = |from: &str, steps: &str| format!("from: {{ amqp: {{ queue: {from} }} }}\nsteps: [{steps}]\n");
    let (send, call) = ("{ to: { amqp: { routing_key: X } } }", "{ call: { amqp: { routing_key: X }, timeout: 1s } }");
    for (steps, more, limit) in [
        (send.to_owned(), "", "after 64 routes"),
        (format!("{send}, {send}"), "", "more than 10000 messages"),
        (call.to_owned(), "reply: {}", "more than 8 nested calls"),
    ] {
        let [a, b] = [("a", "b"), ("b", "a")].map(|(from, to)| route(from, &steps.replace('X', to)) + more);
        let folder = Folder::new(&[("a", &a), ("b", &b)], "- { name: loop, turns: [{ send: {}, expect: {} }] }");
        let out = folder.run("test", 1);
        assert!(out.stdout.contains("turn 1: loop") && out.stdout.contains(limit), "{}", out.stdout);
    }
}

#[test]
fn a_trace_follows_a_message_or_a_case() {
    let folder = Folder::new(&BOT, DIALOG);
    let outline = |line: &str, code| {
        let out = folder.run(line, code).stdout;
        let heads = out.lines().filter(|line| line.starts_with("route ") || line.starts_with("== "));
        heads.map(|line| line.split(' ').nth(1).expect("a name")).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(outline("trace web -", 0), "web");
    assert_eq!(outline("trace web - --follow --participant erp=404", 1), "web bot stock");
    let all = "turn web bot stock answer archive turn web bot answer archive turn answer turn archive archive";
    assert_eq!(outline("trace web --case dialog", 0), all);
    assert!(folder.run("trace web --case dialgo", 2).stderr.contains("did you mean `dialog`?"));
}

#[test]
fn mistakes_in_turns_are_reported() {
    for (case, expected) in [
        ("wait: 1s", "the key `send` is missing"),
        ("turns: []", "the case has no turns"),
        ("turns: [{ wait: 1s }], expect: {}", "a case with `turns` cannot have `expect`"),
        ("turns: [{ wait: 1s }], send: {}", "a case with `turns` cannot have `send`"),
        ("turns: [{ expect: {} }]", "the turn has neither `send` nor `wait`"),
        ("turns: [{ route: bott, send: {} }]", "write `bot`"),
        ("turns: [{ send: {}, arrives: { at: 2026-01-01T00:00:00Z } }]", "a turn cannot set the clock"),
        ("turns: [{ send: {}, participants: { out: {} } }]", "write `archive#out` or `answer#out`"),
    ] {
        let out = Folder::new(&BOT, &format!("- {{ name: a, {case} }}")).run("check", 2);
        assert!(out.stderr.contains(expected), "{case}: {}", out.stderr);
    }
}
