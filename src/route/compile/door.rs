//! Compiles the HTTP entrance of a route.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes, did_you_mean};
use crate::endpoint::settings::{AcceptedCallers, HttpSource};
use crate::message::Text;
use crate::route::engine::expression::Expression;
use crate::route::engine::http::{PATH_PREFIX, QUERY_PREFIX};
use crate::route::identity::caller;
use crate::route::model::Route;
use crate::route::notation::spell;
use crate::route::plan::door::Door;
use crate::route::recovery::retry::RetrySchedule;
use crate::transform::Wanted;

use super::timeout::timeout;
use super::{Compiler, backticks};

/// Maximum number of names in a path. The router of the gateway has a limit, too.
const MOST_NAMES: usize = 16;

impl Compiler<'_> {
    /// Compiles the HTTP entrance.
    pub(super) fn door(&mut self, http: &HttpSource, route: &Route) -> Option<Door> {
        let listener = self.listener(http);
        self.door_path(&http.path);
        let callers = match &http.callers.value {
            AcceptedCallers::Anyone(_) => None,
            AcceptedCallers::Named(names) => Some(self.callers(names, &http.callers)),
        };
        let allow = match &http.allow {
            Some(written) => Some(self.expression_of_document(written, Wanted::Anything)?),
            None => None,
        };
        let timeout = timeout(http.timeout.as_ref(), self)?;
        if let (Some(reply), true) = (&route.reply, http.response.is_some()) {
            let message = "a route with `reply` answers with the reply, not with `response`";
            self.error(codes::STEP_SHAPE, &reply.span, message, "remove `reply` or `response`");
        }
        let method = http.method.as_ref().map(|method| method.value).unwrap_or_default();
        if let Some(accepts) = route.accepts.as_ref().filter(|_| !method.has_body()) {
            let message = format!("a `{}` request has no body, so it can match no contract", method.name());
            let hint = "remove `accepts`, and read `$headers`, or change the method";
            self.error(codes::STEP_SHAPE, &accepts.span, message, hint);
        }
        let texts = |texts: &[Spanned<String>]| texts.iter().map(|text| text.value.to_ascii_lowercase()).collect();
        for header in http.headers.iter().filter(|header| is_secret(&header.value)) {
            let message = format!("`{}` is a secret of the caller", header.value);
            self.error(codes::VALUE_INVALID, &header.span, message, "remove it, and use `$caller` in `allow`");
        }
        let soap = match &http.soap {
            Some(soap) => Some(self.soap_operation(soap, http, route)?),
            None => None,
        };
        Some(Door {
            soap,
            listener: listener?,
            path: http.path.value.clone(),
            method,
            callers,
            roles: http.roles.iter().map(|role| role.value.clone()).collect(),
            allow,
            timeout,
            headers: texts(&http.headers),
            query: http.query.iter().map(|name| name.value.clone()).collect(),
            response: http.response.clone(),
            span: http.path.span.clone(),
        })
    }

    /// Warns if the caller stops waiting before the route stops to retry a call.
    pub(super) fn fits_door(&mut self, door: &Door, retries: &RetrySchedule) {
        let attempts = retries.immediate.saturating_add(1);
        let total = self.waits.calls.saturating_add(self.waits.repeated.saturating_mul(retries.immediate));
        if total > door.timeout {
            let message = format!(
                "{attempts} attempts of the route can take {}, but the caller waits only {}",
                spell(total),
                spell(door.timeout)
            );
            let diagnostic = Diagnostic::warning(codes::HTTP_TIMEOUT, self.file, door.span.clone(), message);
            self.report(diagnostic.hint("increase `timeout` of `http`, or shorten the `timeout` of the calls"));
        }
    }

    /// Warns about a member that `$caller` never has.
    pub(super) fn caller_members(&mut self, expression: &Expression, written: &Spanned<String>) {
        if let Some(member) = caller::unknown_member(expression.program()) {
            let hint =
                format!("`$caller` has `name`, `roles`, `address` and `claims`, as in `$caller.claims.{member}`");
            self.no_effect(&written.span, format!("`$caller.{member}` is always `null`"), &hint);
        }
    }

    fn listener(&mut self, http: &HttpSource) -> Option<Text> {
        let known = self.library.http.listeners;
        let span = http.listener.as_ref().map_or(&http.path.span, |listener| &listener.span);
        match (&http.listener, known) {
            (Some(listener), _) if known.contains(&listener.value) => Some(Text::from(listener.value.as_str())),
            (None, [only]) => Some(Text::from(only.as_str())),
            (None, [_, _, ..]) => {
                let hint = format!("write `listener:` with one of {}", backticks(known));
                self.error(codes::HTTP_UNKNOWN, span, "there are several HTTP listeners", hint);
                None
            }
            (_, []) => {
                let hint = "add `http: { listeners: { main: { listen: 127.0.0.1:8080 } } }` to `trunkline.yaml`";
                self.error(codes::HTTP_UNKNOWN, span, "the settings have no HTTP listener", hint);
                None
            }
            (Some(listener), _) => {
                let message = format!("no HTTP listener `{}`", listener.value);
                self.error(codes::HTTP_UNKNOWN, span, message, format!("use {}", backticks(known)));
                None
            }
        }
    }

    fn callers(&mut self, names: &[String], at: &Spanned<AcceptedCallers>) -> Vec<Arc<str>> {
        let known = self.library.http.callers;
        for name in names.iter().filter(|name| !known.contains(name)) {
            let hint = match did_you_mean(name, known.iter().map(String::as_str)) {
                Some(similar) => format!("write `{similar}`"),
                None => format!("add `{name}` to `http.callers` in `trunkline.yaml`"),
            };
            self.error(codes::HTTP_UNKNOWN, &at.span, format!("no caller `{name}`"), hint);
        }
        if names.is_empty() {
            let hint = "name the callers, or write `callers: anyone`";
            self.error(codes::VALUE_INVALID, &at.span, "nobody may call the route", hint);
        }
        names.iter().map(|name| Arc::from(name.as_str())).collect()
    }

    fn door_path(&mut self, path: &Spanned<String>) {
        let is_valid = path.value.starts_with('/')
            && path.value.split('/').skip(1).all(|segment| match segment.strip_prefix('{') {
                Some(name) => name.strip_suffix('}').is_some_and(is_name),
                None => segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte)),
            });
        if !is_valid {
            let message = format!("`{}` is not a path", path.value);
            let hint =
                "write segments of letters, digits, `-`, `.`, `_` and `~`, or a name in braces, such as `/orders/{id}`";
            self.error(codes::VALUE_INVALID, &path.span, message, hint);
        }
        let names: Vec<&str> = path.value.split('/').filter(|segment| segment.starts_with('{')).collect();
        let different: BTreeSet<&str> = names.iter().copied().collect();
        if names.len() > MOST_NAMES || different.len() < names.len() {
            let message = format!("a path has at most {MOST_NAMES} names in braces, all different");
            self.error(codes::VALUE_INVALID, &path.span, message, "rename or remove some of them");
        }
    }
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Whether a header has a secret, or would be confused with a header of the bus.
fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    matches!(name.as_str(), "authorization" | "cookie" | "proxy-authorization" | "x-api-key")
        || [crate::message::header_names::PREFIX, PATH_PREFIX, QUERY_PREFIX].iter().any(|own| name.starts_with(own))
}
