//! Tests with raw sockets: the server must withstand clients that no HTTP library can imitate.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use http_body_util::Full;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Notify;

use super::*;

mod limits;
mod requests;
mod slow_clients;
mod stop;
mod streams;
mod tls;

/// No test waits longer for anything.
const TEST_TIMEOUT: Duration = Duration::from_secs(10);

/// A handler that returns the body, and does other things at some paths.
#[derive(Default)]
struct TestHandler {
    /// Notified when a request to `/wait` arrives.
    arrived: Notify,
    /// Lets a request to `/wait` continue.
    go_on: Notify,
    /// Notified when the future of a request to `/wait` is dropped.
    dropped: Notify,
}

struct OnDrop(Arc<TestHandler>);

impl Drop for OnDrop {
    fn drop(&mut self) {
        self.0.dropped.notify_one();
    }
}

impl Handler for TestHandler {
    fn handle(self: Arc<Self>, mut request: Request) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            match request.head.uri.path() {
                "/panic" => panic!("as the test wants it"),
                "/early" => return problem(StatusCode::UNAUTHORIZED),
                "/large" => return Response::new(Full::from(vec![b'x'; 32 << 20])),
                "/peer" => return Response::new(Full::from(format!("{:?}", request.peer))),
                _ => (),
            }
            let body = match request.body(100_000).await {
                Ok(body) => body,
                Err(error) => return problem(error.status()),
            };
            if request.head.uri.path() == "/wait" {
                let _guard = OnDrop(Arc::clone(&self));
                self.arrived.notify_one();
                self.go_on.notified().await;
            }
            Response::new(Full::new(body))
        })
    }
}

fn settings(limits: Limits) -> Settings {
    Settings { listen: SocketAddr::from(([127, 0, 0, 1], 0)), tls: None, trusted_proxies: Vec::new(), limits }
}

async fn start(limits: Limits) -> (Server, Arc<TestHandler>) {
    let handler = Arc::new(TestHandler::default());
    let server = Server::start(settings(limits), Arc::clone(&handler) as _).await.expect("starts");
    (server, handler)
}

async fn connect(server: &Server) -> TcpStream {
    TcpStream::connect(server.address()).await.expect("connects")
}

/// Fails the test if something takes too long.
async fn soon<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(TEST_TIMEOUT, future).await.expect("it takes too long")
}

/// Reads until the server closes the connection.
async fn read_to_end(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut bytes = Vec::new();
    soon(stream.read_to_end(&mut bytes)).await.expect("the connection is closed, not reset");
    String::from_utf8(bytes).expect("is UTF-8")
}

/// Reads one response, whose body ends with the given text.
async fn read_until(stream: &mut (impl AsyncRead + Unpin), end: &str) -> String {
    let mut bytes = Vec::new();
    while !bytes.ends_with(end.as_bytes()) {
        let count = soon(stream.read_buf(&mut bytes)).await.expect("the connection is not reset");
        assert!(count > 0, "closed after {:?}", String::from_utf8_lossy(&bytes));
    }
    String::from_utf8(bytes).expect("is UTF-8")
}

/// Sends bytes on a new connection, and returns everything that the server answers until it closes the connection.
async fn exchange(server: &Server, request: &str) -> String {
    let mut stream = connect(server).await;
    stream.write_all(request.as_bytes()).await.expect("sends");
    read_to_end(&mut stream).await
}

/// Waits until the server has a number of open connections.
async fn wait_for_connections(server: &Server, count: usize) {
    let start = Instant::now();
    while server.connections() != count {
        assert!(start.elapsed() < TEST_TIMEOUT, "{} connections instead of {count}", server.connections());
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}
