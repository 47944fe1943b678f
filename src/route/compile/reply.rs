//! The reply of a route: its contract, the form of its error replies, and the addresses that it may reply to.

use std::ops::Range;
use std::sync::Arc;

use crate::contract::Contract;
use crate::diagnostic::codes;
use crate::endpoint::SHORT_STRING;
use crate::message::Text;
use crate::route::engine::reply_address::{PATTERN_HINT, ReplyAddresses, is_pattern};
use crate::route::model::{ErrorBody, Route};
use crate::route::plan::error_form::ErrorForm;
use crate::route::recovery::problem;
use crate::transform::{Documents, VARIABLES, Wanted};

use super::Compiler;

/// The variables that exist only while a message is processed.
const OF_A_RUN: [&str; 2] = ["state", "reply_headers"];

impl Compiler<'_> {
    pub(super) fn reply(&mut self, route: &Route) -> Option<Option<Arc<Contract>>> {
        let reply = route.reply.as_ref()?;
        if let Some(why) = self.flow.take_end() {
            let message = format!("the route never replies: {why}");
            self.error(codes::REPLY_MISPLACED, &reply.span, message, "remove `reply`, or the step that ends the route");
        }
        self.answers_for_a_group(&reply.span);
        let Some(reference) = &reply.value.contract else { return Some(None) };
        let contract = self.contract(reference)?;
        self.expect(&contract, reference, "reply");
        Some(Some(contract))
    }

    /// Registers a step that can end a request with an error reply.
    pub(crate) fn rejects(&mut self, span: &Range<usize>) {
        self.sends = true;
        if let Some(reason) = self.no_reply {
            let hint = "use `fail` for a dead letter, or `stop` to end without one";
            self.error(codes::REPLY_MISPLACED, span, format!("`reject` cannot reply here: {reason}"), hint);
        }
    }

    /// Returns the form of the error replies, or `None` if it has a mistake.
    pub(super) fn error_form(&mut self, route: &Route) -> Option<Option<ErrorForm>> {
        let Some(error) = error_body(route) else { return Some(None) };
        let Some(written) = error.written_map() else {
            if let Some(contract) = &error.contract {
                let hint = "add `map:` with a jq expression that returns the body";
                self.error(codes::YAML_MISSING_KEY, &contract.span, "`contract` needs a `map`", hint);
            }
            return Some(None);
        };
        let map = self.expression_without_variables(written);
        let contract = match &error.contract {
            Some(reference) => self.contract(reference).map(Some),
            None => Some(None),
        };
        let (map, contract) = (map?, contract?);
        for (name, is_used) in VARIABLES.into_iter().zip(map.program().uses()) {
            if is_used && OF_A_RUN.contains(&name) {
                let message = format!("`${name}` is unknown after a failure");
                let hint = "use the problem document, `$headers`, `$properties`, `$route` or `$message`";
                self.error(codes::VALUE_INVALID, &written.span, message, hint);
            }
        }
        let wanted = contract.clone().map_or(Wanted::Anything, Wanted::Document);
        self.follow(&map, Documents::of(problem::contract()), wanted);
        Some(Some(ErrorForm { map, contract }))
    }

    /// Returns the property `type` of the error replies.
    pub(super) fn error_type(&mut self, route: &Route) -> Option<Text> {
        let written = error_body(route)?.kind.as_ref()?;
        if written.value.len() > SHORT_STRING {
            self.error(codes::VALUE_INVALID, &written.span, "the property `type` has at most 255 bytes", "shorten it");
        } else if written.value.starts_with('"') {
            let message = "`type` is plain text here, not a jq expression";
            self.error(codes::VALUE_INVALID, &written.span, message, "remove the inner quotes, as in `type: error`");
        }
        Some(Text::from(written.value.as_str()))
    }

    /// Returns the allowed reply addresses from the settings and from the route.
    pub(super) fn reply_addresses(&mut self, route: &Route) -> ReplyAddresses {
        let Some(reply) = &route.reply else { return ReplyAddresses::default() };
        for wrong in reply.value.to.iter().filter(|pattern| !is_pattern(&pattern.value)) {
            let message = format!("`{}` is not a reply address", wrong.value);
            self.error(codes::VALUE_INVALID, &wrong.span, message, PATTERN_HINT);
        }
        let own = reply.value.to.iter().map(|pattern| pattern.value.as_str());
        ReplyAddresses::new(self.library.reply_to.iter().map(String::as_str).chain(own))
    }
}

fn error_body(route: &Route) -> Option<&ErrorBody> {
    route.reply.as_ref()?.value.error.as_ref()
}
