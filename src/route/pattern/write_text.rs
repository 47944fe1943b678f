//! Writes a string as the body.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::{BoxFuture, SHORT_STRING};
use crate::format::Charset;
use crate::message::{Failure, Text};
use crate::route::body;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::transform::Wanted;

use super::Pattern;

/// Writes a string as the body, in UTF-8 and without the quotes of JSON. The expressions of later steps still see the
/// document.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WriteText {
    /// A jq expression that returns the text, such as `"Order \(.id) has shipped"`. If omitted, the document is the
    /// string.
    pub text: Option<Spanned<String>>,
    /// The content type, such as `text/markdown`; `text/plain; charset=utf-8` if omitted.
    pub content_type: Option<Spanned<String>>,
}

#[derive(Debug)]
struct Compiled {
    text: Option<Expression>,
    content_type: Text,
}

impl Pattern for WriteText {
    fn compile(&self, _: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let text = self.text.as_ref().map(|written| compiler.expression_of_document(written, Wanted::Text("text")));
        // The document keeps its shape, but the body no longer has a contract.
        compiler.flow.becomes_made(Arc::clone(compiler.flow.documents()));
        if let Some(written) = self.content_type.as_ref().filter(|written| !is_label(written)) {
            let message = format!("`{}` is not a content type for UTF-8", written.value);
            let found = Diagnostic::error(codes::VALUE_INVALID, compiler.file, written.span.clone(), message);
            compiler.report(found.hint("write a type such as `text/markdown; charset=utf-8`"));
        }
        let content_type = self.content_type.as_ref().map_or(body::PLAIN_TEXT, |written| written).into();
        Some(Box::new(Compiled { text: text.map_or(Some(None), |compiled| compiled.map(Some))?, content_type }))
    }
}

fn is_label(content_type: &str) -> bool {
    content_type.len() <= SHORT_STRING
        && body::media_type(content_type).contains('/')
        && content_type.bytes().all(|byte| (b' '..=b'~').contains(&byte))
        && body::charset_of(content_type).is_none_or(|name| Charset::named(name) == Some(Charset::Utf8))
}

impl Compiled {
    fn write(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let text = match &self.text {
            Some(expression) => expression.one(run)?,
            None => run.document()?.clone(),
        };
        run.set_body(body::text(&text)?, self.content_type.clone());
        Ok(Flow::Continue)
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.write(run)))
    }

    fn describe(&self) -> Description<'_> {
        let text = self.text.as_ref().map_or("the document", Expression::source);
        Description::line(format!("write {text} as {}", self.content_type))
    }
}
