//! Runs the programs in `tests/peers/chat`.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use tokio::sync::mpsc;

use crate::broker::soon;

use super::{STAFF, Settings};

/// A child process with which a test exchanges lines.
pub(super) struct Peer {
    child: Child,
    lines: mpsc::UnboundedReceiver<String>,
}

impl Peer {
    pub(super) fn node(script: &str, arguments: &[&str]) -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        assert!(Command::new(root.join("scripts/chat-peers")).status().expect("the script runs").success());
        let mut node = Command::new("node");
        node.arg(root.join("tests/peers/chat").join(script)).args(arguments);
        Self::spawn(node.env("NODE_PATH", root.join(".test/chat-peers/node_modules")))
    }

    pub(super) fn spawn(command: &mut Command) -> Self {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("starts");
        let (output, (sender, lines)) = (BufReader::new(child.stdout.take().unwrap()), mpsc::unbounded_channel());
        std::thread::spawn(move || output.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        Self { child, lines }
    }

    /// Returns the next line, or `None` after the process has ended with success.
    pub(super) async fn line(&mut self) -> Option<String> {
        let line = soon("a line of the peer", self.lines.recv()).await;
        assert!(line.is_some() || self.child.wait().expect("is a child").success(), "the peer has failed");
        line
    }

    pub(super) fn answer(&mut self, line: &str) {
        writeln!(self.child.stdin.as_mut().unwrap(), "{line}").expect("the peer reads");
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        drop(self.child.kill().and_then(|()| self.child.wait()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn eventsource_resumes_by_itself() {
    let bus = Settings::default().start(&[]).await;
    let mut reader = Peer::node("reader.js", &[&format!("http://{}/chat/a/events", bus.address), STAFF]);
    bus.notify("a", 1).await;
    assert_eq!(reader.line().await.unwrap(), r#"{"to":"a","n":1}"#);
    // A reload ends the stream.
    bus.reload(&[]).await;
    bus.notify("a", 2).await;
    assert_eq!(reader.line().await.unwrap(), r#"{"to":"a","n":2}"#);
}
