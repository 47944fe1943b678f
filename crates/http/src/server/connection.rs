//! One connection: the TLS handshake, then one request after the other.

use std::convert::Infallible;
use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use http::header::CONNECTION;
use http::{HeaderValue, StatusCode};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;

use super::check::check;
use super::head_scanner::ContentLength;
use super::listener::Listener;
use super::slots::Slot;
use super::socket::{Socket, Stream};
use super::streaming::{self, Body};
use super::{Peer, Request, Response, problem, tls};

/// The longest time of a TLS handshake.
const HANDSHAKE: Duration = Duration::from_secs(5);
/// The time that a client has to read the end of an open response when the server stops.
const LAST_CHUNK: Duration = Duration::from_secs(1);

/// The limit towards which a connection counts.
enum Counted {
    Connection { _slot: Slot },
    Stream { _slot: Slot },
}

fn lock(counted: &Mutex<Counted>) -> MutexGuard<'_, Counted> {
    counted.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Listener {
    /// Serves a connection until the client or a limit ends it, or the server stops.
    pub(super) async fn connection(self: Arc<Self>, stream: TcpStream, address: IpAddr, slot: Slot) {
        let counted = Mutex::new(Counted::Connection { _slot: slot });
        // Only a socket that is closed already refuses this.
        let _ = stream.set_nodelay(true);
        // The state of a handshake is large, and must not stay in the task.
        let handshake = Box::pin(self.handshake(stream, address));
        let Some((stream, peer)) = self.stop.run_until_cancelled(handshake).await.flatten() else { return };
        let content_length = Arc::new(ContentLength::default());
        let socket = Socket::new(stream, Arc::clone(&content_length), self.body_time);
        let service = service_fn(|request| {
            self.answer(request, &peer, &content_length).map(|response| self.open(response, &counted))
        });
        let mut connection = std::pin::pin!(self.http.serve_connection(TokioIo::new(socket), service));
        let result = tokio::select! {
            result = connection.as_mut() => result,
            () = self.stop.cancelled() => {
                connection.as_mut().graceful_shutdown();
                let is_stream = matches!(*lock(&counted), Counted::Stream { .. });
                match is_stream {
                    true => tokio::time::timeout(LAST_CHUNK, connection).await.unwrap_or(Ok(())),
                    false => connection.await,
                }
            }
        };
        if let Err(error) = result {
            tracing::debug!(%address, %error, "connection closed");
        }
    }

    /// Performs the TLS handshake, if the server has certificates.
    async fn handshake(&self, stream: TcpStream, address: IpAddr) -> Option<(Box<dyn Stream>, Peer)> {
        let config = self.tls.borrow().clone();
        let Some(config) = config else {
            return Some((Box::new(stream), Peer { address, is_secure: false, certificate_names: Arc::default() }));
        };
        match tokio::time::timeout(HANDSHAKE, TlsAcceptor::from(config).accept(stream)).await {
            Ok(Ok(stream)) => {
                let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
                let certificate_names = certificate.map(|certificate| tls::names(certificate)).unwrap_or_default();
                Some((Box::new(stream), Peer { address, is_secure: true, certificate_names }))
            }
            Ok(Err(error)) => {
                tracing::debug!(%address, %error, "TLS handshake failed");
                None
            }
            Err(_) => {
                tracing::debug!(%address, "TLS handshake timed out");
                None
            }
        }
    }

    /// Returns a response for hyper. With an open response, the connection counts as a stream from now on.
    fn open(&self, response: Response, counted: &Mutex<Counted>) -> Result<http::Response<Body>, Infallible> {
        let (response, slot) = streaming::unpack(response, &self.stop);
        if let Some(slot) = slot {
            *lock(counted) = Counted::Stream { _slot: slot };
        }
        Ok(response)
    }

    /// Answers one request.
    async fn answer(&self, request: hyper::Request<Incoming>, peer: &Peer, content_length: &ContentLength) -> Response {
        let (head, body) = request.into_parts();
        if let Err(status) = check(&head, content_length.take()) {
            tracing::debug!(address = %peer.address, status = status.as_u16(), "request refused");
            let mut response = problem(status);
            // Where the next request starts may be uncertain.
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            return response;
        }
        let peer = peer.behind_proxies(&head.headers, |address| self.trusts(address));
        let request = Request::new(head, peer, body, self);
        let handler = Arc::clone(&self.handler);
        let response = AssertUnwindSafe(async move { handler.handle(request).await }).catch_unwind().await;
        response.unwrap_or_else(|_| {
            tracing::error!("a request handler panicked");
            problem(StatusCode::INTERNAL_SERVER_ERROR)
        })
    }
}
