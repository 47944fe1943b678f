//! Findings in targets.

use crate::config::http::Http;
use crate::config::http::login::Grant;

use super::{Section, is_plain_http, rate, signatures};

pub(super) fn review(http: &Http, at: &mut Section<'_>) {
    for (name, target) in &http.targets {
        let mut at = at.below(name);
        if is_plain_http(&target.url) && target.oauth.as_ref().is_none_or(|login| is_plain_http(&login.token_url)) {
            at.ignored(&["tls"], "with an `http://` URL");
        } else if target.tls.certificate.is_some() != target.tls.key.is_some() {
            at.warn("tls", "a client certificate needs both `certificate` and `key`", "set both or neither");
        }
        if target.oauth.as_ref().is_some_and(|login| login.grant != Grant::JwtBearer) {
            at.below("oauth").ignored(&["key", "subject"], "without `grant: jwt_bearer`");
        }
        if let Some(signature) = &target.sign {
            signatures::outgoing(signature, &mut at.below("sign"));
        }
        if target.in_flight == Some(0) {
            at.warn("in_flight", "a limit of 0 is applied as 1", "write 1 or more, or remove `in_flight`");
        }
        rate(target.rate, &mut at);
    }
}
