//! The paths for chat front ends, which need no route: streams of events, the start of visitors, and the chat client.

mod client;
mod events;
mod feed;
mod visitors;

use std::collections::BTreeMap;
use std::sync::Arc;

use http::Method;
use http::header::ACCESS_CONTROL_REQUEST_METHOD;
use matchit::Router;
use percent_encoding::percent_decode_str;
use trunkline_http::server::{Request, Response};

use crate::telemetry::http::Access;

use super::{Door, Now, cors};

pub(crate) use events::StreamDoor;
pub(crate) use visitors::{REQUEST_BYTES, Start};
pub(super) use visitors::{count_bytes, is_foreign};

/// The name of the value in a path that is the key of a conversation.
const KEY: &str = "key";

/// The paths of streams and visitors, and the limits of visitors.
#[derive(Default)]
pub struct Push {
    /// The paths by listener.
    paths: BTreeMap<String, Router<Endpoint>>,
    /// The bytes that the visitors of one address may send in a day, by caller.
    daily_bytes: BTreeMap<String, usize>,
}

/// The purpose of a path.
pub(crate) enum Endpoint {
    Stream(Arc<StreamDoor>),
    Start(Arc<Start>),
    Client,
}

impl Endpoint {
    fn method(&self) -> &'static str {
        match self {
            Self::Stream(_) | Self::Client => "GET",
            Self::Start(_) => "POST",
        }
    }
}

impl Push {
    /// Adds a path to a listener. Returns `false` if the path is taken.
    pub(crate) fn add(&mut self, listener: &str, path: &str, endpoint: Endpoint) -> bool {
        self.paths.entry(listener.to_owned()).or_default().insert(path, endpoint).is_ok()
    }

    /// Sets the bytes that a caller's visitors may send from one address in a day.
    pub(crate) fn limit_bytes(&mut self, caller: &str, daily_bytes: usize) {
        self.daily_bytes.insert(caller.to_owned(), daily_bytes);
    }

    /// Returns the endpoint of a request, and the encoded key in its path.
    pub(crate) fn find<'a>(&'a self, listener: &str, method: &str, path: &'a str) -> Option<(&'a Endpoint, &'a str)> {
        let found = self.paths.get(listener)?.at(path).ok().filter(|found| found.value.method() == method)?;
        Some((found.value, found.params.get(KEY).unwrap_or_default()))
    }
}

/// Answers a request, unless it is left to the routes.
pub(super) async fn answer(door: &Door, now: &Now, request: &mut Request, access: &mut Access) -> Option<Response> {
    let head = &request.head;
    let method = match head.headers.get(ACCESS_CONTROL_REQUEST_METHOD) {
        Some(planned) if head.method == Method::OPTIONS => planned.to_str().ok()?,
        _ => head.method.as_str(),
    };
    let (endpoint, key) = now.settings.push.find(&door.listener, method, head.uri.path())?;
    let origins = &now.settings.listeners.get(&door.listener)?.origins;
    let may_use_cookies = cors::is_listed(head, origins);
    let mut response = match (cors::preflight(head, method), endpoint) {
        (Some(response), _) => response,
        (None, Endpoint::Client) => client::script(head),
        (None, Endpoint::Start(start)) => start.answer(door, now, &request.peer, access).await,
        (None, Endpoint::Stream(stream)) => {
            let (stream, key) = (Arc::clone(stream), percent_decode_str(key).collect());
            stream.answer(door, now, request, key, access).await
        }
    };
    if may_use_cookies {
        cors::allow_cookies(&mut response);
    }
    Some(response)
}
