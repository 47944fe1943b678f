//! Aggregator: combines messages that belong together.

mod aggregator;

use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::SHORT_STRING;
use crate::endpoint::settings::parse_duration;
use crate::format::json;
use crate::message::{Failure, Kind, Text};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::outcome::Outcome;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::timer::TimedStep;
use crate::route::notation::spell;
use crate::route::pattern::aggregate::aggregator::{Gathering, Part, When};
use crate::transform::{Documents, Wanted};

use super::Pattern;
use super::idempotent::key;

const MOST_PARTS: u32 = 1_000;
const SHORTEST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(7 * 24 * 3600);
const KEEP: Duration = Duration::from_secs(3600);

/// Collects messages with the same key into a group. The route continues with one message for the whole group: a JSON
/// array of the documents, in their order of arrival. To change the array, put a `transform` after this step.
///
/// A group is complete when it has `count` parts, when `when` is true, or when `timeout` has passed since the first
/// part. Later parts begin a new group.
///
/// A message is acknowledged when its part is in the store. A complete group is published to the internal queue of the
/// route, and has retries and dead letters like any other message. It has a new `message_id`, the key as its
/// `correlation_id`, and no headers of its parts. Instances with the same Redis share their groups.
///
/// A redelivered message, for example after a crash, is recognized by its `message_id` and body, and ends as
/// `duplicate`. Without a `message_id`, a message can be in a group twice after a crash.
///
/// For the later steps, the header `trunkline-aggregate-by` has the reason why the group is complete: `count`,
/// `condition` or `timeout`.
///
/// Not allowed inside other steps, or in a route with `reply`. Needs a `store` in `trunkline.yaml`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Aggregate {
    /// The key of the group: a jq expression such as `.order.id`. It returns text or a number of at most 255 bytes.
    pub key: Spanned<String>,
    /// The number of parts that completes a group, from 1 to 1000; 1000 if omitted.
    #[serde(default)]
    pub count: Option<Spanned<u32>>,
    /// Whether the group is complete: a jq expression over the array of its parts so far, such as `any(.last)`.
    #[serde(default)]
    pub when: Option<Spanned<String>>,
    /// The maximum time after the first part until the group is complete, from `1s` to `168h`.
    pub timeout: Spanned<String>,
    /// A jq expression that returns the part for the array. If omitted, the part is the document of the message.
    #[serde(default)]
    pub part: Option<Spanned<String>>,
    /// The time for which a part is remembered after its group was published, such as `30m`, from `1s` to `8760h`; `1h`
    /// if omitted. If the part is redelivered in this time, it does not join another group. Each part uses about 200
    /// bytes of the store.
    #[serde(default)]
    pub keep: Option<Spanned<String>>,
}

#[derive(Debug)]
struct Compiled {
    step: Text,
    key: Expression,
    count: u32,
    when: Option<Expression>,
    timeout: Duration,
    keep: Duration,
    part: Option<Expression>,
}

impl Aggregate {
    fn timeout(&self, compiler: &mut Compiler<'_>) -> Option<Duration> {
        let timeout = parse_duration(&self.timeout.value).filter(|read| (SHORTEST..=LONGEST).contains(read));
        if timeout.is_none() {
            let message = format!("`{}` is not a valid timeout", self.timeout.value);
            compiler.report(
                Diagnostic::error(codes::VALUE_INVALID, compiler.file, self.timeout.span.clone(), message)
                    .label("expected a duration from 1s to 168h")
                    .hint("write digits and a unit, such as `30s`, `5m` or `2h`"),
            );
        }
        timeout
    }

    fn count(&self, compiler: &mut Compiler<'_>) -> u32 {
        let Some(written) = &self.count else { return MOST_PARTS };
        if !(1..=MOST_PARTS).contains(&written.value) {
            let message = format!("a group of {} parts is not possible", written.value);
            compiler.report(
                Diagnostic::error(codes::VALUE_INVALID, compiler.file, written.span.clone(), message)
                    .hint("write a number from 1 to 1000"),
            );
        }
        written.value
    }
}

impl Pattern for Aggregate {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.stores(&place.span);
        compiler.gathers(&place.span);
        let key = compiler.expression_of_document(&self.key, Wanted::Key("key"));
        let part = self.part.as_ref().map(|part| compiler.expression_of_document(part, Wanted::Anything));
        let document = compiler.flow.documents();
        let group = Documents::array(&match &part {
            Some(Some(part)) => Documents::made(part.program(), document),
            _ => Arc::clone(document),
        });
        let when = self.when.as_ref().map(|when| compiler.expression(when));
        if let Some(Some(when)) = &when {
            compiler.follow(when, Arc::clone(&group), Wanted::Holds(Arc::clone(&group)));
        }
        let (count, timeout) = (self.count(compiler), self.timeout(compiler));
        let keep = self.keep.as_ref().map_or(Some(KEEP), |keep| compiler.keep(Some(keep)));
        compiler.flow.becomes_made(group);
        compiler.flow.variables_mut().clear();
        compiler.starts_timers(timeout?);
        let when = when.map_or(Some(None), |when| when.map(Some))?;
        let part = part.map_or(Some(None), |part| part.map(Some))?;
        Some(Box::new(Compiled {
            step: Text::from(place.id),
            key: key?,
            count,
            when,
            timeout: timeout?,
            keep: keep?,
            part,
        }))
    }
}

impl Compiled {
    fn gathering(&self, run: &Run<'_>, key: Text) -> Gathering {
        Gathering::new(run.route(), run.own_queue(), &self.step, key, self.timeout, self.keep)
    }

    async fn gather(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let key = key(&self.key.one(run)?)?;
        if key.len() > SHORT_STRING {
            let reason = format!("the key has {} bytes, but at most {SHORT_STRING} are allowed", key.len());
            return Err(Failure::permanent(Kind::Limit, reason));
        }
        let value = match &self.part {
            Some(part) => part.one(run)?,
            None => run.document()?.clone(),
        };
        let written = json::write(&value, run.limits());
        let text = written.map_err(|violation| Failure::permanent(Kind::Limit, format!("the part: {violation}")))?;
        let part = Part::of(run, &key, text);
        let gathering = self.gathering(run, key);
        gathering.add(run, part, &When { count: self.count, holds: self.when.as_ref() }).await
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.gather(run))
    }

    fn come_back<'a>(&'a self, run: &'a mut Run<'_>, is_timer: bool) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(async move {
            let key = run.message().properties.correlation_id.clone().unwrap_or_default();
            let gathering = self.gathering(run, key);
            if is_timer {
                return gathering.time_is_over(run).await;
            }
            Ok(if gathering.take(run).await? { Flow::Continue } else { Flow::End(Outcome::Duplicate) })
        })
    }

    fn timed(&self, route: &str) -> Option<TimedStep> {
        Some(aggregator::timed(route, &self.step))
    }

    fn exits(&self) -> &'static [Outcome] {
        &[Outcome::Gathered, Outcome::Duplicate]
    }

    fn describe(&self) -> Description<'_> {
        let count = format!("{} parts", self.count);
        let when = self.when.as_ref().map(|when| format!("when {}", when.source()));
        let timeout = format!("after {}", spell(self.timeout));
        let ends: Vec<_> = [Some(count), when, Some(timeout)].into_iter().flatten().collect();
        Description::line(format!("aggregate by {} into an array: {}", self.key.source(), ends.join(", or ")))
    }
}
