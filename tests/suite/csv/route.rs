//! Runs routes on fake ports.

use futures_util::FutureExt;
use tempfile::TempDir;
use trunkline::config::{Environment, Project};
use trunkline::endpoint::{BrokerAddress, Delivery, Tag};
use trunkline::message::{Failure, Message};
use trunkline::route::ports::fake::Fake;
use trunkline::route::recovery::progress::Progress;

/// The usual contract `row`.
pub(super) const ROW: &str = r#"{
  "type": "object", "required": ["sku", "price"], "additionalProperties": false,
  "properties": { "sku": { "type": "string" }, "name": { "type": "string" }, "price": { "type": "number", "minimum": 0 } }
}"#;
/// A step that sends the message.
pub(super) const SEND: &str = "to: { amqp: { routing_key: out } }";

/// Creates a project with the contract `row` and the route `csv`.
pub(super) fn folder(schema: &str, steps: &str) -> TempDir {
    let folder = tempfile::tempdir().expect("created");
    let route = format!("from: {{ amqp: {{ queue: in }} }}\nsteps: [{steps}]\n");
    for (name, text) in [("trunkline.yaml", "{}"), ("schemas/row.json", schema), ("routes/csv.yaml", &route)] {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().expect("has a folder")).expect("created");
        std::fs::write(path, text).expect("written");
    }
    folder
}

/// Loads and checks such a project.
pub(super) fn project(schema: &str, steps: &str) -> Project {
    let mut project = Project::load(folder(schema, steps).path(), &Environment::default());
    project.check_mappings(false);
    project
}

pub(super) fn message(body: impl AsRef<[u8]>) -> Message {
    let mut message = Message { body: body.as_ref().to_vec().into(), ..Message::default() };
    message.properties.message_id = Some("m".into());
    message
}

pub(super) fn text(message: &Message) -> String {
    String::from_utf8(message.body.to_vec()).expect("is UTF-8")
}

pub(super) struct Route(Project);

impl Route {
    pub(super) fn new(schema: &str, steps: &str) -> Self {
        let project = project(schema, steps);
        assert!(project.is_sound(), "{:#?}", project.diagnostics);
        Self(project)
    }

    /// Creates a route that sends the array of all rows.
    pub(super) fn reading(schema: &str, settings: &str) -> Self {
        Self::new(schema, &format!("read_csv: {{ {settings} }}, {SEND}"))
    }

    /// Returns the sent messages and the failure.
    pub(super) fn run_on(&self, message: Message, ports: &Fake) -> (Vec<Message>, Option<Failure>) {
        let address = BrokerAddress { exchange: "".into(), routing_key: "in".into() };
        let delivery = Delivery { tag: Tag(1), redelivered: false, address, message };
        let processed = self.0.plans[0].process(&delivery, &Progress::default(), ports).now_or_never();
        let failure = processed.expect("fakes never wait").result.err();
        (ports.sent().into_iter().map(|(_, message)| message).collect(), failure)
    }

    pub(super) fn run(&self, message: Message) -> (Vec<Message>, Option<Failure>) {
        self.run_on(message, &Fake::new())
    }

    /// Returns the only sent body, or the reason of the failure.
    pub(super) fn output(&self, body: impl AsRef<[u8]>) -> Result<String, String> {
        match self.run(message(body)) {
            (sent, None) if sent.len() == 1 => Ok(text(&sent[0])),
            (sent, Some(failure)) if sent.is_empty() => Err(failure.reason),
            other => panic!("{other:?}"),
        }
    }

    #[track_caller]
    pub(super) fn assert_refuses(&self, body: impl AsRef<[u8]>, words: &[&str]) {
        let reason = self.output(&body).expect_err("is refused");
        assert!(words.iter().all(|word| reason.contains(word)), "{words:?} are not in: {reason}");
    }
}
