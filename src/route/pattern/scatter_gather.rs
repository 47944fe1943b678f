//! Scatter-Gather: calls several participants in parallel, and merges their replies into one document.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use schemars::JsonSchema;
use serde::de::MapAccess;
use serde::{Deserialize, Deserializer};

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::settings::Endpoint;
use crate::message::{Author, Class, Failure, Kind, Message, Stage, Text, Value};
use crate::route::compile::timeout::timeout;
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::engine::target::{Destination, Target};
use crate::route::kind::{TargetKind, WithEndpoint, with_endpoint};
use crate::route::ports::Handler;
use crate::transform::Documents;

use super::Pattern;
use super::call::{merged, named};
use super::split::number;

const MOST_ASKED: usize = 32;
/// The longest reason of a failure, in characters.
const LONGEST: usize = 2000;

/// Calls several participants in parallel, and waits for their replies until the timeout. Then `gather` merges the
/// replies into the new document. The message keeps its headers and properties.
///
/// A participant has failed if its reply is late, has the header `trunkline-error`, or violates the contract. If fewer
/// than `at_least` participants reply successfully, the message fails. The failure is transient if any of the
/// participants has a transient failure. A retry calls only the participants without a successful reply.
///
/// `gather` can also select the best reply: `.replies | map(.) | min_by(.price)`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ScatterGather {
    /// The participants by name, from 1 to 32.
    pub ask: BTreeMap<String, Spanned<Asked>>,
    /// The maximum time to wait for replies, such as `3s`, at most `15m`; `10s` if omitted.
    #[serde(default)]
    pub timeout: Option<Spanned<String>>,
    /// The replies to wait for; `all` if omitted.
    #[serde(default)]
    pub until: Until,
    /// The required number of replies. If omitted, all are required, or one with `until: first`.
    #[serde(default)]
    pub at_least: Option<Spanned<u32>>,
    /// A jq expression that returns the new document. Its input has the replies by name in `.replies`, and the current
    /// document in `.message`. If `until: first` requires only one reply, `gather` is optional, and the reply is the
    /// new document.
    #[serde(default)]
    pub gather: Option<Spanned<String>>,
    /// The contract of the new document. If omitted, it is written as JSON without validation.
    #[serde(default)]
    pub contract: Option<Spanned<String>>,
}

/// A participant.
#[derive(Debug, Default, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Asked {
    /// The participant that gets the request.
    #[schemars(flatten)]
    endpoint: Endpoint<TargetKind>,
    /// The contract of the reply. If omitted, the reply must be JSON.
    accepts: Option<Spanned<String>>,
}

impl WithEndpoint for Asked {
    const EXPECTED: &'static str = "a participant, such as `amqp: { … }`";

    fn endpoint(&mut self) -> &mut Endpoint<TargetKind> {
        &mut self.endpoint
    }

    fn read<'de, M: MapAccess<'de>>(&mut self, name: &str, map: &mut M) -> Result<bool, M::Error> {
        let is_known = name == "accepts";
        if is_known {
            self.accepts = map.next_value()?;
        }
        Ok(is_known)
    }
}

impl<'de> Deserialize<'de> for Asked {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        with_endpoint(deserializer)
    }
}

/// The replies to wait for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Until {
    /// All replies, until the timeout.
    #[default]
    All,
    /// The first replies, as many as `at_least` requires.
    First,
}

#[derive(Debug)]
struct Compiled {
    names: Vec<Text>,
    targets: Vec<Target>,
    accepts: Vec<Option<Arc<Contract>>>,
    timeout: Duration,
    until: Until,
    at_least: usize,
    gather: Option<Expression>,
    contract: Option<Arc<Contract>>,
}

impl Pattern for ScatterGather {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.sends = true;
        if !(1..=MOST_ASKED).contains(&self.ask.len()) {
            let message = format!("`scatter_gather` calls {} participants", self.ask.len());
            compiler.report(
                Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), message)
                    .hint("write 1 to 32 participants, such as `ask: { north: { amqp: { … } } }`"),
            );
        }
        let asked: Vec<_> = self.ask.values().map(|asked| Self::asked(asked, compiler)).collect();
        let timeout = timeout(self.timeout.as_ref(), compiler);
        compiler.waits.call(timeout.unwrap_or_default(), true);
        let all = self.ask.len().max(1);
        let default = if self.until == Until::All { all } else { 1 };
        let most = u32::try_from(all).unwrap_or(u32::MAX);
        let at_least = number(compiler, self.at_least.as_ref(), most).map_or(default, |written| written as usize);
        if self.gather.is_none() && (self.until == Until::All || at_least > 1) {
            let message = "`gather` is required to merge several replies into one document";
            compiler
                .report(Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), message).hint(
                    "add `gather:` with a jq expression over `.replies` and `.message`, or write `until: first`",
                ));
        }
        let gather = self.gather.as_ref().map(|gather| compiler.expression(gather));
        let contract = named(self.contract.as_ref(), compiler);
        let asked: Option<Vec<_>> = asked.into_iter().collect();
        match (&asked, &gather, &contract) {
            (Some(asked), Some(Some(gather)), Some(contract)) => {
                let replies = self.replies(asked, at_least == all);
                compiler.becomes_merged(gather, "replies", replies, contract.as_ref());
            }
            (_, _, Some(Some(contract))) => compiler.flow.becomes(Some(contract.clone())),
            (Some(asked), None, _) => {
                let replies = asked.iter().map(|(_, accepts)| Documents::of(accepts.as_ref()));
                compiler.flow.becomes_made(Documents::one_of(replies.collect()));
            }
            _ => compiler.flow.becomes_anything(),
        }
        let (targets, accepts) = asked?.into_iter().unzip();
        Some(Box::new(Compiled {
            names: self.ask.keys().map(|name| Text::from(name.as_str())).collect(),
            targets,
            accepts,
            timeout: timeout?,
            until: self.until,
            at_least,
            gather: gather.map_or(Some(None), |gather| gather.map(Some))?,
            contract: contract?,
        }))
    }
}

impl ScatterGather {
    /// Returns the replies by name. All of them are present, or only some.
    fn replies(&self, asked: &[(Target, Option<Arc<Contract>>)], all: bool) -> Arc<Documents> {
        let replies = self.ask.keys().zip(asked);
        let reply = |(name, (_, accepts)): (&String, &(Target, Option<Arc<Contract>>))| {
            (Text::from(name.as_str()), Documents::of(accepts.as_ref()), all)
        };
        Documents::members(replies.map(reply).collect())
    }

    fn asked(asked: &Spanned<Asked>, compiler: &mut Compiler<'_>) -> Option<(Target, Option<Arc<Contract>>)> {
        let target = compiler.called_target(&asked.value.endpoint, &["accepts"], &asked.span);
        let accepts = named(asked.value.accepts.as_ref(), compiler);
        Some((target?, accepts?))
    }
}

impl Compiled {
    async fn ask(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let (ports, limits) = (run.ports(), run.limits());
        let mut waiting = FuturesUnordered::new();
        for ((name, target), accepts) in self.names.iter().zip(&self.targets).zip(&self.accepts) {
            let id = run.request_id(name);
            let answer: BoxFuture<'_, _> = match run.answer(&id, accepts.as_ref()) {
                Some(answer) => Box::pin(ready(Ok(answer))),
                None => {
                    let request = target.request(run, run.message().clone(), &id, self.timeout)?;
                    Box::pin(request.send(ports, limits))
                }
            };
            waiting.push(async move { (name, accepts, id, answer.await) });
        }
        let wanted = if self.until == Until::First { self.at_least } else { self.names.len() };
        let (mut replies, mut failures) = (Vec::new(), Vec::new());
        while replies.len() < wanted
            && let Some((name, accepts, id, answer)) = waiting.next().await
        {
            match answer.and_then(|answer| take(run, &id, answer, accepts.as_ref())) {
                Ok(reply) => replies.push((name.clone(), reply)),
                Err(failure) if failure.kind == Kind::Connection => return Err(failure),
                Err(failure) => failures.push((name, failure)),
            }
        }
        drop(waiting);
        if replies.len() < self.at_least {
            return Err(self.too_few(replies.len(), &failures));
        }
        for (name, failure) in failures {
            let (step, reason) = (run.step().map(Text::to_string), format!("{name}: {}", failure.reason));
            ports.handled(
                Handler::ScatterGather,
                Some(&run.original().properties),
                &Failure { step, reason, ..failure },
            );
        }
        replies.sort_by(|(one, _), (other, _)| one.cmp(other));
        let document = match &self.gather {
            Some(gather) => merged(run, gather, "replies", replies.into_iter().collect())?,
            None => replies.into_iter().next().map(|(_, reply)| reply).unwrap_or_default(),
        };
        run.set(document, self.contract.as_ref())?;
        run.note_fetched(&run.readable().body.clone());
        Ok(Flow::Continue)
    }
}

impl Compiled {
    fn too_few(&self, came: usize, failures: &[(&Text, Failure)]) -> Failure {
        let class = match failures.iter().any(|(_, failure)| failure.class == Class::Transient) {
            true => Class::Transient,
            false => Class::Permanent,
        };
        let kind =
            failures.iter().find(|(_, failure)| failure.class == class).map_or(Kind::Timeout, |(_, one)| one.kind);
        let unavailable = failures.iter().any(|(_, failure)| failure.unavailable);
        let why: Vec<_> = failures.iter().map(|(name, failure)| format!("{name}: {}", failure.reason)).collect();
        let (asked, needed) = (self.names.len(), self.at_least);
        let reason = format!("{came} of {asked} have replied, but {needed} are required; {}", why.join("; "));
        let reason: String = reason.chars().take(LONGEST).collect();
        let invalid =
            failures.iter().map(|(_, one)| &one.author).find(|author| matches!(author, Author::Participant(_)));
        let private = failures.iter().any(|(_, one)| is_private(one)).then(|| Author::Reporter(Box::default()));
        let author = invalid.cloned().or(private).unwrap_or_default();
        Failure { unavailable, author, ..Failure::new(class, Stage::Process, kind, reason) }
    }
}

/// Whether the reason has more than the participant's words for the sender, such as an error page.
fn is_private(failure: &Failure) -> bool {
    matches!(&failure.author, Author::Reporter(words) if words.is_empty() || !failure.reason.ends_with(&**words))
}

/// Returns the document of a successful reply, and keeps the reply for the next attempt.
fn take(run: &Run<'_>, id: &Text, answer: Message, accepts: Option<&Arc<Contract>>) -> Result<Value, Failure> {
    let document = run.read(&answer, accepts)?;
    run.keep_answer(id, answer);
    Ok(document)
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.ask(run))
    }

    fn targets(&self) -> &[Target] {
        &self.targets
    }

    fn needs(&self) -> Vec<Destination> {
        let all = self.at_least == self.targets.len();
        self.targets.iter().filter(|_| all).map(Destination::of).collect()
    }

    fn calls(&self) -> bool {
        true
    }

    fn answers(&self) -> &[Option<Arc<Contract>>] {
        &self.accepts
    }

    fn describe(&self) -> Description<'_> {
        let asked = self.names.iter().zip(&self.targets).map(|(name, target)| format!("{name} ({target})"));
        let asked = asked.collect::<Vec<_>>().join(", ");
        let wait = match self.until {
            Until::All => "all replies",
            Until::First => "the first replies",
        };
        let (timeout, needed) = (self.timeout, self.at_least);
        Description::line(format!("call {asked}, wait up to {timeout:?} for {wait}, at least {needed}"))
    }
}
