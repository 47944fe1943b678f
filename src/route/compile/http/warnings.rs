//! Warns about keys of HTTP operations that have no effect.

use std::ops::Range;

use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::settings::{BodyForm, HttpTarget, SoapVersion};
use crate::route::compile::Compiler;
use crate::route::engine::expression::Expression;
use crate::route::engine::http::Styles;
use crate::transform::VARIABLES;

impl Compiler<'_> {
    /// Reports keys that another key overrides.
    pub(super) fn overridden_keys(&mut self, http: &HttpTarget) {
        if let (Some(false), Some(header)) = (http.repeatable, &http.idempotency_header) {
            let message =
                "`repeatable: false` has no effect, because `idempotency_header` makes the request repeatable";
            self.no_effect(&header.span, message, "remove one of the two keys");
        }
        let has_action = http.soap.as_ref().is_some_and(|soap| soap.version == SoapVersion::V11);
        for (name, value) in &http.headers {
            let is = |other: &str| name.eq_ignore_ascii_case(other);
            let winner = if http.idempotency_header.as_ref().is_some_and(|header| is(&header.value)) {
                "idempotency_header"
            } else if has_action && is("SOAPAction") {
                "soap.action"
            } else if let Some(other) = http.headers.keys().find(|other| *other > name && is(other)) {
                other.as_str()
            } else {
                continue;
            };
            let message = format!("the header `{name}` has no effect, because `{winner}` replaces it");
            self.no_effect(&value.span, message, "remove the header");
        }
    }

    /// Reports styles for parameters that the request does not have.
    pub(super) fn unused_styles(&mut self, http: &HttpTarget) {
        let is_used =
            |name: &String| http.body == BodyForm::Form || name == Styles::OTHERS || http.query.contains_key(name);
        for (name, style) in http.styles.iter().filter(|(name, _)| !is_used(name)) {
            let message = format!("the style of `{name}` has no effect, because `query` has no such parameter");
            self.no_effect(&style.span, message, "add the parameter or `body: form`, or remove the style");
        }
    }

    /// Reports the variables in an expression that reads only an answer.
    pub(super) fn missing_variables(&mut self, key: &str, expression: &Expression, span: &Range<usize>) {
        for (name, _) in VARIABLES.iter().zip(expression.program().uses()).filter(|(_, is_used)| *is_used) {
            let message = format!("`${name}` is always `null` in `{key}`");
            self.no_effect(span, message, "read `.status`, `.headers` or `.body` of the answer");
        }
    }

    /// Reports a key that has no effect.
    pub(crate) fn no_effect(&mut self, span: &Range<usize>, message: impl Into<String>, hint: &str) {
        self.report(Diagnostic::warning(codes::SETTING_IGNORED, self.file, span.clone(), message.into()).hint(hint));
    }
}
