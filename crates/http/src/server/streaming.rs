//! Responses that stay open, and whose body is produced over time.

use std::convert::Infallible;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use futures_util::stream::{BoxStream, Stream, StreamExt};
use http::HeaderValue;
use http::header::CONNECTION;
use http_body_util::{Either, Full, StreamBody};
use hyper::body::Frame;
use tokio_util::sync::CancellationToken;

use super::Response;
use super::slots::Slot;

/// The body of any response.
pub(super) type Body = Either<Full<Bytes>, StreamBody<BoxStream<'static, Result<Frame<Bytes>, Infallible>>>>;

type Chunks = BoxStream<'static, Bytes>;

/// The permission for one open response. It counts towards [`Limits::streams`](super::Limits::streams).
pub struct StreamPermit(pub(super) Slot);

/// The chunks of an open response with their slot, on their way from the handler to the connection. They are shared
/// only because an extension of a response must be `Clone`.
#[derive(Clone)]
struct Handover(Arc<Mutex<Option<(Chunks, Slot)>>>);

impl StreamPermit {
    /// Returns a response with these chunks as its body. The next chunk is requested only if the client keeps up.
    ///
    /// The chunks are dropped when the client disconnects, when it reads nothing for
    /// [`Limits::body_time`](super::Limits::body_time), or when the server stops.
    pub fn respond(self, chunks: impl Stream<Item = Bytes> + Send + 'static) -> Response {
        let mut response = Response::default();
        response.extensions_mut().insert(Handover(Arc::new(Mutex::new(Some((chunks.boxed(), self.0))))));
        response
    }
}

/// Returns a response with its final body. An open response also has a slot, and is the last one of its connection.
pub(super) fn unpack(mut response: Response, stop: &CancellationToken) -> (http::Response<Body>, Option<Slot>) {
    let handover = response.extensions_mut().remove::<Handover>();
    let open = handover.and_then(|handover| handover.0.lock().unwrap_or_else(PoisonError::into_inner).take());
    let Some((chunks, slot)) = open else { return (response.map(Either::Left), None) };
    let frames = chunks.take_until(stop.clone().cancelled_owned()).map(|chunk| Ok(Frame::data(chunk)));
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    (response.map(|_| Either::Right(StreamBody::new(frames.boxed()))), Some(slot))
}
