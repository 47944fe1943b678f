//! Streams and visitors as their clients see them: the real program with RabbitMQ.

mod access;
mod browser;
mod campaign;
pub(crate) mod client;
mod events;
mod peers;
mod tools;

use crate::gateway::bus::Gateway;

use client::{Events, Visitor};

/// The API key of the caller `staff`.
pub(crate) const STAFF: &str = "key";

/// A route that writes the document of a visitor to their conversation.
const ECHO: &str = "from: { http: { path: /chat/messages, callers: [guest] } }
steps: [to: { stream: { name: chat, key: $caller.claims.sub } }]";

/// A route that writes each message of the queue `notices` to the conversation `.to`.
const NOTICES: &str = "from: { amqp: { queue: notices } }\nsteps: [to: { stream: { name: chat, key: .to } }]";

/// Further keys for the parts of the settings, each one followed by a comma.
#[derive(Default)]
pub(crate) struct Settings<'a> {
    listener: &'a str,
    caller: &'a str,
    visitor: &'a str,
    stream: &'a str,
    /// Replaces the store in a file.
    store: Option<&'a str>,
}

impl Settings<'_> {
    pub(crate) fn text(&self) -> String {
        let Self { listener, caller, visitor, stream, store } = self;
        let store = store.unwrap_or("path: store.redb");
        format!(
            "store: {{ {store} }}
http:
  listeners: {{ main: {{ {listener} listen: '127.0.0.1:0' }} }}
  callers:
    guest: {{ {caller} visitor: {{ {visitor} path: /chat/start, secrets: [the-secret-of-these-tests] }} }}
    staff: {{ api_keys: [2c70e12b7a0646f92279f427c7b38e7334d8e5389cff167a1dc30e73f826b683] }}
  streams:
    chat: {{ {stream} path: '/chat/{{key}}/events', callers: [guest, staff] }}
"
        )
    }

    /// Starts a bus with the routes [`ECHO`] and [`NOTICES`], and with further files.
    async fn start(&self, files: &[(&str, &str)]) -> Gateway {
        let settings = self.text();
        let own = [("trunkline.yaml", &*settings), ("routes/echo.yaml", ECHO), ("routes/notices.yaml", NOTICES)];
        Gateway::start(&[&own, files].concat()).await
    }
}

impl Gateway {
    async fn visitor(&self) -> Visitor {
        Visitor::start(&self.address).await
    }

    /// Opens a conversation with a token, after the event `last`.
    async fn events(&self, key: &str, token: &str, last: Option<&str>) -> Events {
        Events::open(&self.address, key, token, last).await.expect("is answered")
    }

    /// Publishes the notice with this number. The number is also its id.
    async fn notify(&self, key: &str, number: usize) {
        self.publish("notices", &number.to_string(), &format!(r#"{{"to":"{key}","n":{number}}}"#)).await;
    }
}
