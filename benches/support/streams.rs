//! Measures streams with the store in Redis: the cost of idle ones, and the time from a `POST` to its event.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use axum::body::Bytes;
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::broker::Client;
use super::process::Running;
use super::relays::trunkline;
use super::support::{Goal, median, print_goals};
use super::visitors::Visitors;

const IDLE_STREAMS: usize = 5_000;
/// The conversations in which visitors write at the same time.
const CONVERSATIONS: usize = 50;
const ROUNDS: usize = 3;
/// Requests of each throughput measurement.
const REQUESTS: u32 = 3_000;
/// Seconds of each latency measurement. Each idle stream has a heartbeat in this time.
const LOADED: f64 = 16.0;

/// An anonymous visitor.
struct Guest {
    conversation: String,
    token: String,
}

/// The measurements of other callers, by round.
#[derive(Default)]
struct Others {
    rates: Vec<f64>,
    p99: Vec<f64>,
}

/// Measures everything, and prints the results.
pub async fn measure(client: &Client) {
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).expect("a higher limit on open files");
    let project = write_project();
    let (bus, address) = start(client, &project);
    let guests = arrive(&address, IDLE_STREAMS).await;

    let (mut alone, mut beside, mut kib) = (Others::default(), Others::default(), None);
    for _ in 0..ROUNDS {
        let half = alone.measure(&address, None).await;
        let before = bus.usage().resident_mib;
        let _open = open_all(&address, &guests).await;
        beside.measure(&address, Some(half)).await;
        // Later rounds reuse the memory of the first one.
        kib.get_or_insert((bus.usage().resident_mib - before) * 1024.0 / IDLE_STREAMS as f64);
    }

    // Visitors post to one instance and read from the other, and both instances run the route.
    let (second, reading) = start(client, &project);
    let _open = open_all(&reading, &guests[CONVERSATIONS..]).await;
    let talkers = guests[..CONVERSATIONS].iter().map(|guest| Talker::new(guest, &address, &reading));
    let mut talkers = join_all(talkers).await;
    let full = talk(&mut talkers, Duration::ZERO).await.len() as f64 / LOADED;
    let millis = talk(&mut talkers, Duration::from_secs_f64(CONVERSATIONS as f64 / (full / 2.0))).await;
    second.stop().await;
    bus.stop().await;

    let [rate, rate_beside, p99, p99_beside] = [alone.rates, beside.rates, alone.p99, beside.p99].map(median);
    println!("\n| other callers | requests/s | p99 at half load, ms |\n| --- | ---: | ---: |");
    println!("| without streams | {rate:.0} | {p99:.1} |");
    println!("| with {IDLE_STREAMS} idle streams | {rate_beside:.0} | {p99_beside:.1} |");
    println!("\n{CONVERSATIONS} conversations on two instances reach {full:.0} events per second.");
    println!("At half of that, the median from the POST to the event is {:.1} ms.", median(millis.clone()));
    print_goals(&[
        ("memory of an idle stream, KiB", kib.expect("a round"), Goal::Below(32.0)),
        ("requests/s of other callers, with ÷ without idle streams", rate_beside / rate, Goal::AtLeast(0.9)),
        ("from the POST to the event at half load, p99 in ms", p99_of(millis), Goal::Below(200.0)),
    ]);
}

impl Others {
    /// Measures the throughput, and the latency at `rate` or else at half of the throughput. Returns that rate.
    async fn measure(&mut self, address: &str, rate: Option<f64>) -> f64 {
        let mut callers = Visitors::arrive(address.to_owned(), "{}".into()).await;
        let started = Instant::now();
        callers.send(REQUESTS, f64::INFINITY).await;
        let full = f64::from(REQUESTS) / started.elapsed().as_secs_f64();
        let rate = rate.unwrap_or(full / 2.0);
        self.rates.push(full);
        self.p99.push(p99_of(callers.send((rate * LOADED) as u32, rate).await));
        rate
    }
}

/// A visitor with a connection for messages, and an open stream.
struct Talker<'a> {
    guest: &'a Guest,
    connection: SendRequest<Full<Bytes>>,
    events: TcpStream,
}

impl<'a> Talker<'a> {
    async fn new(guest: &'a Guest, posting: &str, reading: &str) -> Self {
        Self { guest, connection: connect(posting).await, events: open(reading, guest).await }
    }

    /// Posts a message, and waits for its event.
    async fn turn(&mut self) {
        let request = Request::post("/chat/messages").header("authorization", format!("Bearer {}", self.guest.token));
        let posted = post(&mut self.connection, request, r#"{"text":"Where is my order?"}"#);
        let ((status, _), ()) = tokio::join!(posted, read_until(&mut self.events, "order?"));
        assert_eq!(status, StatusCode::ACCEPTED);
    }
}

/// Lets each visitor take a turn in every interval. Returns the latencies in milliseconds, with the time that a turn has
/// waited for the one before it.
async fn talk(talkers: &mut [Talker<'_>], interval: Duration) -> Vec<f64> {
    let started = Instant::now();
    let turns = (0..).zip(talkers).map(|(position, talker)| async move {
        let (mut millis, mut due) = (Vec::new(), started + interval * position / CONVERSATIONS as u32);
        while started.elapsed().as_secs_f64() < LOADED {
            tokio::time::sleep_until(due.into()).await;
            talker.turn().await;
            millis.push(due.elapsed().as_secs_f64() * 1e3);
            due += interval;
        }
        millis
    });
    join_all(turns).await.concat()
}

fn p99_of(mut millis: Vec<f64>) -> f64 {
    millis.sort_by(f64::total_cmp);
    millis[millis.len() * 99 / 100]
}

async fn connect(address: &str) -> SendRequest<Full<Bytes>> {
    let stream = TcpStream::connect(address).await.expect("a connection");
    stream.set_nodelay(true).expect("a TCP socket");
    let (client, connection) = handshake(TokioIo::new(stream)).await.expect("HTTP");
    tokio::spawn(connection);
    client
}

async fn post(
    connection: &mut SendRequest<Full<Bytes>>,
    request: hyper::http::request::Builder,
    body: &'static str,
) -> (StatusCode, Bytes) {
    let request = request.header("host", "bus").header("content-type", "application/json");
    connection.ready().await.expect("the connection lives");
    let response = connection.send_request(request.body(body.into()).expect("a request")).await.expect("a response");
    (response.status(), response.into_body().collect().await.expect("a body").to_bytes())
}

async fn arrive(address: &str, count: usize) -> Vec<Guest> {
    let (mut connection, mut guests) = (connect(address).await, Vec::new());
    for _ in 0..count {
        let (_, body) = post(&mut connection, Request::post("/chat/start"), "").await;
        let body: serde_json::Value = serde_json::from_slice(&body).expect("JSON");
        let member = |name: &str| body[name].as_str().expect("a text").to_owned();
        guests.push(Guest { conversation: member("conversation"), token: member("token") });
    }
    guests
}

async fn open(address: &str, Guest { conversation, token }: &Guest) -> TcpStream {
    let mut stream = TcpStream::connect(address).await.expect("a connection");
    let request =
        format!("GET /chat/{conversation}/events HTTP/1.1\r\nHost: bus\r\nAuthorization: Bearer {token}\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("is sent");
    // A refusal has a length instead.
    read_until(&mut stream, "transfer-encoding: chunked").await;
    stream
}

async fn open_all(address: &str, guests: &[Guest]) -> Vec<TcpStream> {
    stream::iter(guests).map(|guest| open(address, guest)).buffered(16).collect().await
}

async fn read_until(stream: &mut TcpStream, text: &str) {
    let mut bytes = Vec::with_capacity(1024);
    while !String::from_utf8_lossy(&bytes).contains(text) {
        assert!(stream.read_buf(&mut bytes).await.expect("is readable") > 0, "the stream has ended without `{text}`");
    }
}

/// Starts an instance, and returns it with the address of its listener.
fn start(client: &Client, project: &Path) -> (Running, String) {
    let mut running = trunkline(client, project);
    let line = running.wait_for("\"listening");
    let address = line.split("\"address\":\"").nth(1).and_then(|rest| rest.split('"').next()).expect("an address");
    running.wait_for("\"ready\"");
    running.drain();
    (running, address.to_owned())
}

fn write_project() -> PathBuf {
    let redis = std::env::var("TRUNKLINE_TEST_REDIS_URL").expect("TRUNKLINE_TEST_REDIS_URL is set: run `make bench`");
    let settings = format!(
        "store: {{ redis: '{redis}' }}
http:
  listeners:
    main: {{ listen: '127.0.0.1:0', limits: {{ connections_per_address: 1000, streams_per_address: 10000 }} }}
  callers:
    guest:
      rate: {{ messages: 1000, per: 1s }}
      visitor:
        path: /chat/start
        secrets: [the-secret-of-this-benchmark]
        starts: {{ messages: 10000, per: 1s }}
        daily_bytes: 256MiB
  streams:
    chat: {{ path: '/chat/{{key}}/events', callers: [guest], conversation_bytes: 16MiB }}"
    );
    let turn = "from: { http: { path: /chat/messages, callers: [guest] } }
steps: [to: { stream: { name: chat, key: $caller.claims.sub } }]";
    let other = "from: { http: { path: /api/chat, callers: anyone } }\nreply: {}";
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("bench-streams");
    std::fs::create_dir_all(folder.join("routes")).expect("a folder");
    for (name, text) in [("trunkline.yaml", &*settings), ("routes/turn.yaml", turn), ("routes/other.yaml", other)] {
        std::fs::write(folder.join(name), text).expect("is written");
    }
    folder
}
