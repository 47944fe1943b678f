//! Sends a message to the embedded broker of a running bus, through its HTTP listener.

use std::net::SocketAddr;
use std::time::Duration;

use http::header::CONTENT_TYPE;
use http::{HeaderMap, Method, StatusCode};
use trunkline_http::client::{Answer, Client, Error, Request, Settings};
use url::Url;
use url::form_urlencoded::Serializer;

use crate::message::Message;

use super::Reply;

/// The time limit for sending, in addition to the wait for a reply.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);
/// The largest reply, in bytes. RabbitMQ allows no larger message.
const LARGEST_REPLY: usize = 512 << 20;

/// Posts a message to the listener at this address.
pub(super) async fn send(
    at: SocketAddr,
    queue: &str,
    message: Message,
    wait: Option<Duration>,
) -> Result<Option<Reply>, String> {
    let root = Url::parse(&format!("http://{at}")).map_err(|error| format!("`{at}` has no URL: {error}"))?;
    let request = request(root.clone(), queue, message, wait).map_err(|error| error.to_string())?;
    let client = Client::new(Settings { private: true, answer_bytes: LARGEST_REPLY, ..Settings::new(root) });
    let timeout = wait.unwrap_or_default().saturating_add(SEND_TIMEOUT);
    let answer = client.map_err(|error| error.to_string())?.send(request, timeout).await;
    let Answer { status, body, .. } = answer.map_err(|error| match error {
        Error::NotSent(reason) => {
            format!(
                "no bus listens on {at}: {reason}; start it with `trunkline run --embedded`, or correct `ops.listen`"
            )
        }
        other => other.to_string(),
    })?;
    let text = || String::from_utf8_lossy(&body).trim_end().to_owned();
    match status {
        StatusCode::ACCEPTED => Ok(None),
        StatusCode::OK => Ok(Some(Ok(body.into()))),
        StatusCode::UNPROCESSABLE_ENTITY => Ok(Some(Err(text()))),
        StatusCode::NOT_FOUND if body.is_empty() => {
            Err(format!("the bus at {at} does not use the embedded broker; omit `--embedded`"))
        }
        _ => Err(text()),
    }
}

fn request(mut url: Url, queue: &str, message: Message, wait: Option<Duration>) -> Result<Request, http::Error> {
    let mut query = Serializer::new(String::new());
    for (name, value) in &message.headers {
        query.append_pair("header", &format!("{name}={}", value.as_str().unwrap_or_default()));
    }
    if let Some(id) = &message.properties.message_id {
        query.append_pair("id", id);
    }
    if let Some(wait) = wait {
        query.append_pair("wait", &format!("{}ms", wait.as_millis()));
    }
    if let Ok(mut segments) = url.path_segments_mut() {
        segments.push("send").extend(queue.split('/'));
    }
    let mut headers = HeaderMap::new();
    if let Some(kind) = &message.properties.content_type {
        headers.insert(CONTENT_TYPE, kind.parse()?);
    }
    let path = format!("{}?{}", url.path(), query.finish());
    Ok(Request { method: Method::POST, path, headers, body: message.body })
}
