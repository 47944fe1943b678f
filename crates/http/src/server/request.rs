//! A request, whose body is read only when the handler asks for it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::StatusCode;
use http::header::EXPECT;
use http::request::Parts;
use http_body_util::BodyExt;
use hyper::body::{Body, Incoming};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::listener::Listener;
use super::slots::Slots;
use super::{Peer, StreamPermit};

/// The largest unread body that is received to keep the connection, in bytes.
const DISCARDED: usize = 16 << 10;
/// The longest time for that.
const DISCARD_TIME: Duration = Duration::from_secs(1);

/// A request. Its head has passed all checks, and its body is still unread.
pub struct Request {
    /// The method, the URI, the headers and the extensions.
    pub head: Parts,
    /// The client.
    pub peer: Peer,
    body: Option<Incoming>,
    /// Whether the whole body was read.
    is_complete: bool,
    memory: Arc<Semaphore>,
    time: Duration,
    streams: Arc<Slots>,
}

/// The reason why a body is missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BodyError {
    /// The body exceeds the limit.
    #[error("the body is too large")]
    TooLarge,
    /// The client did not send the whole body in time.
    #[error("the body did not arrive in time")]
    TooSlow,
    /// The connection was lost, the chunks are invalid, or the body was read before.
    #[error("the body is incomplete or invalid")]
    Broken,
    /// The bodies of other requests use all the memory that is reserved for bodies.
    #[error("too many request bodies are in memory")]
    Busy,
}

impl BodyError {
    /// Returns the status to answer with.
    pub fn status(self) -> StatusCode {
        match self {
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::TooSlow => StatusCode::REQUEST_TIMEOUT,
            Self::Broken => StatusCode::BAD_REQUEST,
            Self::Busy => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

impl Request {
    pub(super) fn new(head: Parts, peer: Peer, body: Incoming, listener: &Listener) -> Self {
        let (memory, streams) = (Arc::clone(&listener.bodies), Arc::clone(&listener.streams));
        Self { head, peer, body: Some(body), is_complete: false, memory, time: listener.body_time, streams }
    }

    /// Returns the permission for a response that stays open, unless the server or this client has too many.
    pub fn permit_stream(&self) -> Option<StreamPermit> {
        self.streams.take(Some(self.peer.address)).map(StreamPermit)
    }

    /// Reads the body, up to a limit in bytes. Trailers are dropped.
    ///
    /// Clients that sent `Expect: 100-continue` send the body only now, so check everything else before. The returned
    /// bytes, their clones and their slices count towards [`Limits::bodies`](super::Limits::bodies) until the last one
    /// is dropped. After an error the connection is closed with the response.
    ///
    /// # Errors
    /// The body is too large, too slow or broken, or there is no memory for it. A second call returns
    /// [`BodyError::Broken`].
    pub async fn body(&mut self, limit: usize) -> Result<Bytes, BodyError> {
        let body = self.body.take().ok_or(BodyError::Broken)?;
        let read = read(body, limit, Arc::clone(&self.memory));
        let body = tokio::time::timeout(self.time, read).await.unwrap_or(Err(BodyError::TooSlow));
        self.is_complete = body.is_ok();
        body
    }

    /// Discards a small body that is still unread, so that the connection can be used again.
    ///
    /// Returns `false` if the server will close the connection. The response then needs the header `Connection: close`.
    /// Without it, the client could send its next request there and lose it.
    pub async fn finish(mut self) -> bool {
        let Some(body) = &self.body else { return self.is_complete };
        let is_small = body.size_hint().upper().is_some_and(|size| size <= DISCARDED as u64);
        if !is_small || self.head.headers.contains_key(EXPECT) {
            return false;
        }
        self.time = self.time.min(DISCARD_TIME);
        self.body(DISCARDED).await.is_ok()
    }
}

async fn read(mut body: Incoming, limit: usize, memory: Arc<Semaphore>) -> Result<Bytes, BodyError> {
    let size = body.size_hint();
    if size.lower() > limit as u64 {
        return Err(BodyError::TooLarge);
    }
    let largest = size.exact().and_then(|size| usize::try_from(size).ok()).unwrap_or(limit);
    let mut buffer = Buffer { bytes: Vec::new(), permit: None };
    while let Some(frame) = body.frame().await {
        let Ok(data) = frame.map_err(|_| BodyError::Broken)?.into_data() else { continue };
        if data.len() > largest.saturating_sub(buffer.bytes.len()) {
            return Err(BodyError::TooLarge);
        }
        buffer.append(&data, largest, &memory)?;
    }
    Ok(if buffer.bytes.is_empty() { Bytes::new() } else { Bytes::from_owner(buffer) })
}

/// The bytes of a body, with a permit for all the memory that they use.
struct Buffer {
    bytes: Vec<u8>,
    permit: Option<OwnedSemaphorePermit>,
}

impl Buffer {
    /// Appends data that fits into `largest`. The memory grows with the data that arrived, not with the length that the
    /// client declared.
    fn append(&mut self, data: &[u8], largest: usize, memory: &Arc<Semaphore>) -> Result<(), BodyError> {
        let (capacity, length) = (self.bytes.capacity(), self.bytes.len() + data.len());
        if length > capacity {
            let grown = capacity.saturating_mul(2).min(largest).max(length);
            let more = u32::try_from(grown - capacity).map_err(|_| BodyError::Busy)?;
            let permit = Arc::clone(memory).try_acquire_many_owned(more).map_err(|_| BodyError::Busy)?;
            match &mut self.permit {
                Some(held) => held.merge(permit),
                None => self.permit = Some(permit),
            }
            self.bytes.reserve_exact(grown - self.bytes.len());
        }
        self.bytes.extend_from_slice(data);
        Ok(())
    }
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
