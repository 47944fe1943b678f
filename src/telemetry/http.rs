//! The access log and the metrics of the HTTP gateway.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use http::StatusCode;
use http::request::Parts;
use metrics::{counter, histogram};
use tracing::{info, warn};
use trunkline_http::rate::{Quota, Rate};

use crate::message::Text;

use super::log_writer::ACCESS;
use super::names;

/// A request on its way through the gateway. Values of the request never become labels of metrics.
pub struct Access {
    method: String,
    path: String,
    address: IpAddr,
    began: Instant,
    /// The name of the route.
    pub route: Option<Text>,
    /// The name of the caller.
    pub caller: Option<Arc<str>>,
    /// The id of the message.
    pub message_id: Option<Text>,
    /// The reason why the caller was not identified. The caller does not see it.
    pub denied: Option<String>,
    /// The reason why the broker did not accept the message, or why it has no reply. The caller does not see it.
    pub failed: Option<String>,
    /// The quota of the caller after this request.
    pub quota: Option<(Rate, Quota)>,
}

impl Access {
    /// Starts to measure a request.
    pub fn begin(head: &Parts, address: IpAddr) -> Self {
        Self {
            method: head.method.to_string(),
            // A query can have secrets.
            path: head.uri.path().to_owned(),
            address,
            began: Instant::now(),
            route: None,
            caller: None,
            message_id: None,
            denied: None,
            failed: None,
            quota: None,
        }
    }

    /// Logs and counts the request with its response.
    pub fn end(self, status: StatusCode) {
        let Self { method, path, address, began, route, caller, message_id, denied, failed, quota: _ } = self;
        let (route, caller) = (route.unwrap_or_default().to_string(), caller.as_deref().unwrap_or_default().to_owned());
        let (status, duration) = (status.as_u16(), began.elapsed());
        let (message_id, reason) = (message_id.as_deref(), failed.as_deref());
        match denied {
            Some(reason) => {
                warn!(method, path, %address, route, status, ?duration, reason, "HTTP caller was not identified");
            }
            None => info!(
                name: ACCESS,
                method, path, %address, route, caller, status, ?duration, message_id, reason,
                "HTTP request"
            ),
        }
        histogram!(names::HTTP_DURATION, names::ROUTE => route.clone()).record(duration);
        let labels = [(names::ROUTE, route), (names::CALLER, caller), (names::STATUS, status.to_string())];
        counter!(names::HTTP_REQUESTS, &labels).increment(1);
    }
}
