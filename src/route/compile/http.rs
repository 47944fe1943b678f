//! Compiles operations of systems that speak HTTP.

mod warnings;

use std::ops::Range;
use std::sync::Arc;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{codes, did_you_mean};
use crate::endpoint::settings::{BodyForm, HttpTarget, omitted};
use crate::message::Text;
use crate::route::engine::expression::Expression;
use crate::route::engine::http::graphql_query::is_query;
use crate::route::engine::http::{Body, Operation, Segment, Styles, TargetRules};
use crate::route::engine::target::Target;
use crate::transform::Wanted;

use super::{Compiler, backticks};

impl Compiler<'_> {
    /// Compiles an operation.
    pub(super) fn http_target(&mut self, http: &HttpTarget, span: &Range<usize>) -> Option<Target> {
        self.http_name(&http.target);
        let method = http.method.as_ref().map(|method| method.value).unwrap_or_default();
        let path = self.http_location(http, span);
        let rules = self.target_rules(&http.target);
        let query = self.named_expressions(&http.query);
        let headers = self.named_expressions(&http.headers);
        let body = self.http_body(http, span);
        let success = self.answer_expression("success", http.success.as_ref());
        let next_page = self.answer_expression("next_page", http.next_page.as_ref());
        self.overridden_keys(http);
        self.unused_styles(http);
        if let Some(written) = http.next_page.as_ref().filter(|_| method.has_body()) {
            let hint = "add `method: GET`, or remove `next_page`";
            self.error(codes::STEP_SHAPE, &written.span, "`next_page` needs a request without a body", hint);
        }
        let by_nature = http.graphql.as_ref().map_or(method.is_idempotent(), |graphql| is_query(&graphql.query.value));
        let is_repeatable = http.repeatable.unwrap_or(by_nature) || http.idempotency_header.is_some();
        let written = http.url_from.as_ref().unwrap_or(&http.path);
        self.repeats(is_repeatable, &written.span);
        Some(Target::Http(Arc::new(Operation {
            target: Text::from(http.target.value.as_str()),
            name: Text::from(format!(
                "{} {}",
                method.name(),
                if http.url_from.is_some() { "{url}" } else { &http.path }
            )),
            method,
            path: path?,
            query: query?,
            headers: headers?,
            body: body?,
            styles: Styles(http.styles.iter().map(|(name, style)| (name.clone(), style.value)).collect()),
            success: success?.map(Arc::new),
            rules,
            assignments: self.assignments.clone(),
            next_page: next_page?,
            id_header: http.idempotency_header.as_ref().map(|name| Text::from(name.value.as_str())),
            is_repeatable,
        })))
    }

    /// Compiles an optional expression over an answer. Returns `None` if it is wrong.
    fn answer_expression(&mut self, key: &str, written: Option<&Spanned<String>>) -> Option<Option<Expression>> {
        let Some(written) = written else { return Some(None) };
        let expression = self.expression_without_variables(written)?;
        self.missing_variables(key, &expression, &written.span);
        Some(Some(expression))
    }

    fn http_name(&mut self, name: &Spanned<String>) {
        let known = self.library.http.targets;
        if known.contains(&name.value) {
            return;
        }
        let hint = match did_you_mean(&name.value, known.iter().map(String::as_str)) {
            Some(similar) => format!("write `{similar}`"),
            None => format!("add `http: {{ targets: {{ {}: {{ url: … }} }} }}` to `trunkline.yaml`", name.value),
        };
        self.error(codes::HTTP_UNKNOWN, &name.span, format!("no HTTP target `{}`", name.value), hint);
    }

    /// Returns the rules of a target, and adds them to the version of the route.
    fn target_rules(&mut self, name: &str) -> Arc<TargetRules> {
        let rules = self.commons.targets.get(name).cloned().unwrap_or_default();
        if let Some(success) = &rules.success {
            self.depends_on(success.program());
        }
        self.pauses |= !rules.pause_on.is_empty();
        let success = rules.success.as_ref().map(|success| success.program().source());
        self.settings.push(format!("{name} {success:?} {:?}", rules.pause_on));
        rules
    }

    /// Compiles `path` or `url_from`.
    fn http_location(&mut self, http: &HttpTarget, span: &Range<usize>) -> Option<Vec<Segment>> {
        match (&http.url_from, http.path != omitted()) {
            (None, true) => return self.http_path(http),
            (Some(url), false) if http.values.is_empty() => {
                return Some(vec![Segment::Url(self.expression_of_document(url, Wanted::Text("url_from"))?)]);
            }
            (Some(url), _) => {
                self.error(codes::STEP_SHAPE, &url.span, "`url_from` excludes `path` and `values`", "keep one of them");
            }
            (None, false) => self.error(codes::YAML_MISSING_KEY, span, "the operation has no `path`", "add `path: /…`"),
        }
        None
    }

    /// Splits a path at the names in braces, and compiles their values.
    fn http_path(&mut self, http: &HttpTarget) -> Option<Vec<Segment>> {
        let Spanned { value: path, span } = &http.path;
        if !path.starts_with('/') || path.contains(['#', ' ', '\\']) || path.chars().any(char::is_control) {
            let message = format!("`{path}` is not a path");
            self.error(codes::VALUE_INVALID, span, message, "begin with `/`, and write spaces as `%20`");
            return None;
        }
        let mut names = Vec::new();
        let mut segments = Vec::new();
        let mut rest = path.as_str();
        while let Some((fixed, after)) = rest.split_once('{') {
            let Some((name, after)) = after.split_once('}') else {
                self.error(codes::VALUE_INVALID, span, "a name in the path has no end", "close it with `}`");
                return None;
            };
            let Some(value) = http.values.get(name) else {
                let message = format!("the path has no value for `{name}`");
                self.error(codes::VALUE_INVALID, span, message, format!("add `values: {{ {name}: .{name} }}`"));
                return None;
            };
            segments.push(Segment::Fixed(fixed.to_owned()));
            segments.push(Segment::Value(name.to_owned(), self.value(value)?));
            names.push(name);
            rest = after;
        }
        segments.push(Segment::Fixed(rest.to_owned()));
        if let Some((name, value)) = http.values.iter().find(|(name, _)| !names.contains(&name.as_str())) {
            let message = format!("the path has no `{{{name}}}`");
            self.error(codes::VALUE_INVALID, &value.span, message, "remove the value, or add its name to the path");
        }
        Some(segments)
    }

    fn named_expressions<'v>(
        &mut self,
        values: impl IntoIterator<Item = (&'v String, &'v Spanned<String>)>,
    ) -> Option<Vec<(Text, Expression)>> {
        let compiled = values.into_iter().map(|(name, value)| Some((Text::from(name.as_str()), self.value(value)?)));
        // All mistakes are reported, not only the first one.
        compiled.collect::<Vec<_>>().into_iter().collect()
    }

    fn value(&mut self, written: &Spanned<String>) -> Option<Expression> {
        self.expression_of_document(written, Wanted::Anything)
    }

    fn http_body(&mut self, http: &HttpTarget, span: &Range<usize>) -> Option<Body> {
        let given = [("soap", http.soap.is_some()), ("graphql", http.graphql.is_some())];
        let given: Vec<&str> = given.into_iter().filter_map(|(name, is_given)| is_given.then_some(name)).collect();
        if given.len() > 1 || (!given.is_empty() && http.body != BodyForm::Document) {
            let message = format!("{} and another body exclude each other", backticks(&given));
            self.error(codes::STEP_SHAPE, span, message, "keep one of `body`, `soap` and `graphql`");
            return None;
        }
        if let Some(soap) = &http.soap {
            return self.soap_body(soap);
        }
        let Some(graphql) = &http.graphql else { return Some(Body::Message(http.body)) };
        let variables = match &graphql.variables {
            Some(written) => Some(self.value(written)?),
            None => None,
        };
        Some(Body::GraphQl { query: Text::from(graphql.query.value.as_str()), variables })
    }
}
