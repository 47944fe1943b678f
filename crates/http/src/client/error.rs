//! Errors of requests, told apart by whether the target may have received the request.

use std::error::Error as StdError;

use http::StatusCode;
use hyper_util::client::legacy;

use super::resolver::PrivateAddress;

/// A reason why a request has no answer. No message shows a secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The target has received nothing: the connection, TLS or the login failed, or the request waited too long for a
    /// slot. It is safe to retry.
    #[error("the request was not sent: {0}")]
    NotSent(String),
    /// The request was sent at least in part, and there is no complete answer. The target may have processed it.
    #[error("the target may have processed the request: {0}")]
    Unknown(String),
    /// A retry would fail again: a private address, an invalid path or header, or too large an answer to a repeatable
    /// request. A request that is not repeatable has not been sent.
    #[error("{0}")]
    Refused(String),
}

impl Error {
    /// Classifies an error of the HTTP client. `has_connection` means that the request was handed to a connection.
    pub(super) fn from_client(error: &legacy::Error, has_connection: bool) -> Self {
        if let Some(private) = find::<PrivateAddress>(error) {
            return Self::Refused(private.to_string());
        }
        let reason = describe(error.source().unwrap_or(error));
        // hyper returns `canceled` only if it has not begun to write the request, for example if an idle connection was
        // closed.
        let is_unwritten = !has_connection || find::<hyper::Error>(error).is_some_and(hyper::Error::is_canceled);
        if is_unwritten { Self::NotSent(reason) } else { Self::Unknown(reason) }
    }

    /// Classifies an error of a connection without a request.
    pub(super) fn from_connector(error: &(dyn StdError + 'static)) -> Self {
        match find::<PrivateAddress>(error) {
            Some(private) => Self::Refused(private.to_string()),
            None => Self::NotSent(describe(error)),
        }
    }
}

/// A reason why a client has no token or no session.
#[derive(Clone)]
pub(super) struct LoginError {
    pub(super) error: Error,
    /// Whether the credentials were refused. Otherwise the login is unavailable, or its answer cannot be used.
    pub(super) is_refused: bool,
}

impl LoginError {
    /// Converts the error to that of a request, of which the target has received nothing.
    pub(super) fn summarized(self, summary: &str) -> Self {
        let error = match self.error {
            Error::NotSent(reason) | Error::Unknown(reason) => Error::NotSent(format!("{summary}: {reason}")),
            Error::Refused(reason) => Error::Refused(format!("{summary}: {reason}")),
        };
        Self { error, ..self }
    }
}

impl From<Error> for LoginError {
    fn from(error: Error) -> Self {
        Self { error, is_refused: false }
    }
}

/// Whether the status of a login means that the credentials are wrong.
pub(super) fn refuses_login(status: StatusCode) -> bool {
    matches!(status, StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN)
}

/// Returns the messages of an error and its causes.
pub(super) fn describe(error: &dyn StdError) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        let next = error.to_string();
        if !text.ends_with(&next) {
            text = format!("{text}: {next}");
        }
        cause = error.source();
    }
    text
}

fn find<'a, E: StdError + 'static>(error: &'a (dyn StdError + 'static)) -> Option<&'a E> {
    let mut next = Some(error);
    while let Some(error) = next {
        if let Some(found) = error.downcast_ref() {
            return Some(found);
        }
        next = error.source();
    }
    None
}
