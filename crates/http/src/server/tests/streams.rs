//! Responses that stay open.

use futures_util::stream::{self, StreamExt};

use super::*;

const SHORT: Duration = Duration::from_millis(200);

/// A handler whose responses never end. They have one chunk, or endless chunks at `/flood`.
#[derive(Default)]
struct Endless(Arc<TestHandler>);

impl Handler for Endless {
    fn handle(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        let response = request.permit_stream().map(|permit| {
            let guard = OnDrop(Arc::clone(&self.0));
            let rest = match request.head.uri.path() {
                "/flood" => stream::repeat(Bytes::from(vec![b'x'; 4096])).boxed(),
                _ => stream::pending().boxed(),
            };
            permit.respond(stream::iter([Bytes::from("first")]).chain(rest).inspect(move |_| _ = &guard))
        });
        Box::pin(std::future::ready(response.unwrap_or_else(|| problem(StatusCode::SERVICE_UNAVAILABLE))))
    }
}

async fn start(limits: Limits) -> (Server, Arc<TestHandler>) {
    let handler = Endless::default();
    let events = Arc::clone(&handler.0);
    (Server::start(settings(limits), Arc::new(handler)).await.expect("starts"), events)
}

async fn request(server: &Server, path: &str) -> TcpStream {
    let mut stream = connect(server).await;
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: a\r\n\r\n").as_bytes()).await.expect("sends");
    stream
}

async fn open(server: &Server) -> TcpStream {
    let mut stream = request(server, "/").await;
    read_until(&mut stream, "first\r\n").await;
    stream
}

#[tokio::test]
async fn streams_have_a_limit_of_their_own() {
    let (server, events) = start(Limits { connections: 1, streams_per_address: 3, ..Limits::default() }).await;
    let mut streams = vec![open(&server).await, open(&server).await, open(&server).await];
    assert_eq!(server.connections(), 0);
    let refused = exchange(&server, "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n").await;
    assert!(refused.starts_with("HTTP/1.1 503"), "{refused}");

    streams.pop();
    soon(events.dropped.notified()).await;
    wait_for_connections(&server, 0).await;
    open(&server).await;
}

#[tokio::test]
async fn client_that_stops_reading_loses_its_stream() {
    let (server, events) = start(Limits { body_time: SHORT, ..Limits::default() }).await;
    let _stalled = request(&server, "/flood").await;
    soon(events.dropped.notified()).await;
}

#[tokio::test]
async fn stopping_server_ends_its_streams() {
    let (server, _) = start(Limits::default()).await;
    let (mut idle, mut stalled) = (open(&server).await, request(&server, "/flood").await);
    soon(stalled.read_u8()).await.expect("has begun");
    soon(server.stop(TEST_TIMEOUT * 2)).await;
    assert_eq!(read_to_end(&mut idle).await, "0\r\n\r\n");
}
