//! Compiles the HTTP parts of a case: the answers of targets, and the caller.

use std::ops::Range;

use crate::diagnostic::codes;
use crate::message::Message;
use crate::testing::endpoints::Role;
use crate::testing::http;
use crate::testing::model::{self, Fail};

use super::{Act, Compiler};

impl Compiler<'_> {
    /// Compiles the response of an HTTP target. A target answers even if the route only sends to it.
    pub(super) fn answer_over_http(&mut self, role: &Role, written: &model::Answer, span: &Range<usize>) -> Act {
        let model::Answer { reply, status, fail, .. } = written;
        if let Some(fail) = fail {
            if reply.is_some() || status.is_some() {
                let message = "a participant answers or fails, not both".to_owned();
                self.reader.error(codes::VALUE_INVALID, &fail.span, message, "remove `fail`, or keep only `fail`");
            }
            if matches!(fail.value, Fail::Nack | Fail::Unroutable) {
                let message = format!("`{}` speaks HTTP, so only the broker can fail in this way", role.name);
                let hint = "write `status: 503`, `fail: timeout` or `fail: connection`";
                self.reader.error(codes::TEST_PARTICIPANT, &fail.span, message, hint);
            }
            return Act::Fail(fail.value);
        }
        if reply.is_none() && status.is_none() {
            if role.calls {
                let message = format!("`{}` is called, but has no reply here", role.name);
                let hint = "add `reply: …`, `status: …` or `fail: timeout`";
                self.reader.error(codes::TEST_PARTICIPANT, span, message, hint);
            }
            return Act::Take;
        }
        if let Some(status) = status
            && !(200..600).contains(&status.value)
        {
            let message = format!("`{}` is not the status of an answer", status.value);
            self.reader.error(codes::VALUE_INVALID, &status.span, message, "write a status from 200 to 599");
        }
        let message = match reply {
            Some(reply) => {
                let template = self.reader.sent(&reply.value, &reply.span);
                self.reader.message(&template, &reply.value)
            }
            None => Message::default(),
        };
        Act::Reply(Box::new(http::answer(message, status.as_ref().map_or(200, |status| status.value))))
    }

    /// Turns the message of a case into one that an HTTP caller has sent, if the case names one.
    pub(super) fn enter_over_http(&mut self, message: &mut Message, arrives: &model::Arrives) {
        let model::Arrives { caller, claims, roles, .. } = arrives;
        let Some(caller) = caller else {
            for span in claims.iter().map(|claims| &claims.span).chain(roles.iter().map(|roles| &roles.span)) {
                let message = "only an HTTP caller has claims and roles".to_owned();
                self.reader.error(codes::TEST_PARTICIPANT, span, message, "add `caller`");
            }
            return;
        };
        let Some(door) = self.plan.door() else {
            let hint = "remove `caller`, or add `http` to `from` in the route";
            let message = "the route has no HTTP entrance".to_owned();
            return self.reader.error(codes::TEST_PARTICIPANT, &caller.span, message, hint);
        };
        let accepted = door.accepted();
        if !accepted.contains(&caller.value.as_str()) {
            let message = format!("the route does not accept the caller `{}`", caller.value);
            let hint = format!("the route accepts {}", accepted.join(", "));
            self.reader.error(codes::TEST_PARTICIPANT, &caller.span, message, hint);
        }
        let claims = claims.as_ref().and_then(|claims| self.reader.members(claims, "claims")).map(|(claims, _)| claims);
        let roles = roles.as_ref().map(|roles| roles.value.as_slice()).unwrap_or_default();
        http::enter_as(message, self.plan.name(), &caller.value, roles, self.wiring.claims(caller, claims));
    }
}
