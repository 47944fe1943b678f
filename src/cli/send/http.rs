//! Sends a message to the HTTP path of a route, like a caller.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use http::{HeaderMap, HeaderName, HeaderValue};
use trunkline_http::client::{Client, Request, Settings};
use url::{Position, Url};

use crate::cli::{Exit, broker_session, output};
use crate::config::http::Listener;
use crate::message::{Field, Headers, Message, header_names};
use crate::route::engine::http::{PATH_PREFIX, QUERY_PREFIX};
use crate::route::plan::door::Door;

/// Sends the message, and prints the response. The header `path-id` is the value of `{id}` in the path, and `query-page`
/// is the query parameter `page`. All other headers are those of the request.
pub(super) fn send(listener: &Listener, door: &Door, message: Message) -> Exit {
    let prepared = url(listener, door, &message.headers).and_then(|url| Ok((request(door, &url, message)?, url)));
    let (request, url) = match prepared {
        Ok(prepared) => prepared,
        Err(reason) => return output::misuse(&reason, None),
    };
    // The gateway answers before this time.
    let patience = door.timeout.saturating_add(Duration::from_secs(5));
    let answered = broker_session::at_broker(async {
        let client = Client::new(Settings { private: true, ..Settings::new(root(&url)) });
        client.map_err(|error| error.to_string())?.send(request, patience).await.map_err(|error| error.to_string())
    });
    match answered {
        Err(end) => end,
        Ok(Err(reason)) => {
            output::misuse(&format!("no response from {url}: {reason}"), Some("start the bus with `trunkline run`"))
        }
        Ok(Ok(answer)) => {
            let id = answer.headers.get(header_names::MESSAGE_ID).and_then(|id| id.to_str().ok());
            let id = id.map(|id| format!(" for the message_id {id}")).unwrap_or_default();
            output::say(&format!("{door} answered with status {}{id}", answer.status.as_u16()));
            let printed = if answer.body.is_empty() { Exit::Good } else { output::line(&answer.body) };
            if answer.status.is_success() { printed } else { Exit::Invalid }
        }
    }
}

/// Returns the URL of a request, with its path and query.
fn url(listener: &Listener, door: &Door, headers: &Headers) -> Result<Url, String> {
    let scheme = if listener.tls.is_some() { "https" } else { "http" };
    let local = match listener.listen.ip() {
        ip if ip.is_unspecified() => SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), listener.listen.port()),
        _ => listener.listen,
    };
    let text = listener.url.clone().unwrap_or_else(|| format!("{scheme}://{local}"));
    let mut url = Url::parse(&text).map_err(|error| format!("`{text}` is not a URL: {error}"))?;
    let value = |prefix: &str, name: &str| headers.get(format!("{prefix}{name}").as_str()).and_then(Field::as_str);
    let mut segments = Vec::new();
    for segment in door.path.trim_start_matches('/').split('/') {
        segments.push(match segment.strip_prefix('{').and_then(|name| name.strip_suffix('}')) {
            None => segment,
            Some(name) => {
                let missing = || format!("the path needs a value: add `--header {PATH_PREFIX}{name}=…`");
                value(PATH_PREFIX, name).ok_or_else(missing)?
            }
        });
    }
    if let Ok(mut path) = url.path_segments_mut() {
        path.pop_if_empty().extend(segments);
    }
    for name in &door.query {
        if let Some(value) = value(QUERY_PREFIX, name) {
            url.query_pairs_mut().append_pair(name, value);
        }
    }
    Ok(url)
}

fn request(door: &Door, url: &Url, message: Message) -> Result<Request, String> {
    let method = door.method.name().parse().map_err(|_| format!("`{door}` has an unknown method"))?;
    let path = url[Position::BeforePath..Position::AfterQuery].to_owned();
    let mut headers = HeaderMap::new();
    let content_type = message.properties.content_type.as_deref().map(|kind| ("content-type", kind));
    let given = message.headers.iter().filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
    let given = given.filter(|(name, _)| !name.starts_with(PATH_PREFIX) && !name.starts_with(QUERY_PREFIX));
    for (name, value) in content_type.into_iter().chain(given) {
        let wrong = || format!("`{name}` is not a header that HTTP allows");
        let name: HeaderName = name.parse().map_err(|_| wrong())?;
        headers.insert(name, value.parse::<HeaderValue>().map_err(|_| wrong())?);
    }
    let body = if door.method.has_body() { message.body } else { Default::default() };
    Ok(Request { method, path, headers, body })
}

/// Returns the URL without its path.
fn root(url: &Url) -> Url {
    let mut root = url.clone();
    root.set_path("");
    root.set_query(None);
    root
}
