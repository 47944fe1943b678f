//! Throttle: limits the rate of messages.

use std::borrow::Cow;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::message::Failure;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::transform::Wanted;

use super::Pattern;
use super::idempotent::key;
use super::split::number;

const MOST: u32 = 100_000;
const SHORTEST_PERIOD: Duration = Duration::from_millis(10);
const LONGEST_PERIOD: Duration = Duration::from_secs(10 * 60);

/// Limits the rate of messages. They pass in their order of arrival and at equal intervals: with `messages: 10` and
/// `per: 1s`, one message every 100 ms. The other messages wait in the route. Because of the `prefetch`, all further
/// messages stay in the queue. Each instance of the bus has a separate limit, and a change of the route resets it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Throttle {
    /// The number of messages, from 1 to 100000.
    pub messages: Spanned<u32>,
    /// The period for this number of messages, such as `1s`, from `10ms` to `10m`.
    pub per: Spanned<String>,
    /// A jq expression that returns a key, such as `.chat.id`. Each key then has a limit of its own. Waiting messages use
    /// the `prefetch`, so a burst that fills it delays all keys. The step remembers up to 100000 keys within one interval.
    #[serde(default)]
    pub key: Option<Spanned<String>>,
}

#[derive(Debug)]
struct Compiled {
    id: String,
    every: Duration,
    key: Option<Expression>,
    text: String,
}

impl Pattern for Throttle {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        let messages = number(compiler, Some(&self.messages), MOST)?.max(1);
        let period = compiler.duration(&self.per, SHORTEST_PERIOD, LONGEST_PERIOD)?;
        compiler.stands_alone("throttle", &place.span);
        let every = period / messages;
        if every < Duration::from_micros(10) {
            let message = format!("{messages} messages in {} are more than a route can process", self.per.value);
            compiler.report(
                Diagnostic::error(codes::VALUE_INVALID, compiler.file, self.messages.span.clone(), message)
                    .hint("remove the `throttle`, or let fewer messages pass"),
            );
        }
        compiler.paced(every, &place.span);
        let key = match &self.key {
            Some(key) => Some(compiler.expression_of_document(key, Wanted::Key("key"))?),
            None => None,
        };
        let each = key.as_ref().map(|key| format!(" for each value of {}", key.source())).unwrap_or_default();
        let text = format!("let at most {messages} messages pass per {}{each}", self.per.value);
        Some(Box::new(Compiled { id: place.id.to_owned(), every, key, text }))
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(async move {
            let place = match &self.key {
                Some(by) => Cow::Owned(format!("{} {}", self.id, key(&by.one(run)?)?)),
                None => Cow::Borrowed(self.id.as_str()),
            };
            run.ports().pass(&place, self.every).await;
            Ok(Flow::Continue)
        })
    }

    fn reads_body(&self) -> bool {
        self.key.as_ref().is_some_and(Expression::reads_document)
    }

    fn describe(&self) -> Description<'_> {
        Description::line(self.text.clone())
    }
}
