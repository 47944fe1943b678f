//! A visitor, and a reader of server-sent events.

use std::sync::LazyLock;

use reqwest::{Client, Response};
use serde_json::Value;

use crate::broker::soon;

/// A client without a pool, because a connection belongs to the runtime of one test.
static CLIENT: LazyLock<Client> = LazyLock::new(|| Client::builder().pool_max_idle_per_host(0).build().unwrap());

/// An anonymous visitor.
#[derive(Clone)]
pub(crate) struct Visitor {
    pub(crate) id: String,
    pub(crate) token: String,
}

/// An open stream.
pub(crate) struct Events {
    pub(crate) response: Response,
    unread: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Event {
    pub(crate) id: String,
    pub(crate) kind: String,
    pub(crate) data: String,
}

impl Visitor {
    pub(crate) async fn start(address: &str) -> Self {
        let response = soon("a visitor", CLIENT.post(format!("http://{address}/chat/start")).send()).await.unwrap();
        let body: Value = serde_json::from_str(&response.text().await.unwrap()).unwrap();
        let member = |name: &str| body[name].as_str().unwrap_or_else(|| panic!("{body}")).to_owned();
        Self { id: member("conversation"), token: member("token") }
    }

    /// Posts a document, and returns the status.
    pub(crate) async fn post(&self, address: &str, path: &str, body: &str) -> u16 {
        let request = CLIENT.post(format!("http://{address}{path}")).bearer_auth(&self.token).body(body.to_owned());
        soon("a response", request.header("content-type", "application/json").send()).await.unwrap().status().as_u16()
    }
}

impl Events {
    /// Requests the conversation with this key, after the event `last`.
    pub(crate) async fn open(address: &str, key: &str, token: &str, last: Option<&str>) -> reqwest::Result<Self> {
        let request = CLIENT.get(format!("http://{address}/chat/{key}/events")).bearer_auth(token);
        let request = last.into_iter().fold(request, |request, last| request.header("last-event-id", last));
        Ok(Self { response: soon("a stream", request.send()).await?, unread: Vec::new() })
    }

    pub(crate) fn status(&self) -> u16 {
        self.response.status().as_u16()
    }

    /// Waits for the next event. Returns `None` at the end of the response or of the connection.
    pub(crate) async fn receive(&mut self) -> Option<Event> {
        loop {
            let Some(end) = self.unread.windows(2).position(|pair| pair == b"\n\n") else {
                self.unread.extend(self.response.chunk().await.ok()??);
                continue;
            };
            let block = String::from_utf8(self.unread.drain(..end + 2).collect()).expect("is UTF-8");
            let field = |name| block.split(['\n', '\r']).find_map(|line| line.strip_prefix(name)).map(str::to_owned);
            if let Some(data) = field("data: ") {
                return Some(Event {
                    id: field("id: ").expect("an id"),
                    kind: field("event: ").expect("a type"),
                    data,
                });
            }
        }
    }

    pub(crate) async fn next(&mut self) -> Event {
        soon("an event", self.receive()).await.expect("the stream is open")
    }

    /// Waits for the end of the response, which must be complete and have no further event.
    pub(crate) async fn ends(self) {
        let rest = soon("the end of the stream", self.response.text()).await.expect("is complete");
        assert!(!rest.contains("data: "), "{rest}");
    }
}

impl Event {
    /// Returns the member `n` of the data.
    pub(crate) fn number(&self) -> usize {
        let data: Value = serde_json::from_str(&self.data).expect("is JSON");
        data["n"].as_u64().unwrap_or_else(|| panic!("{self:?}")).try_into().expect("is small")
    }
}
