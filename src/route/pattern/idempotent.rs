//! Idempotent Receiver: processes only one of several messages with the same key.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::store::{Key, LONGEST_KEY};
use crate::message::{Failure, Kind, Message, Text, Value};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::outcome::Outcome;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::identity::stamp::Stamp;
use crate::route::state::idempotency::ClaimedKey;
use crate::transform::Wanted;

use super::Pattern;

/// The space in which senders at the broker find the keys of all HTTP callers.
const ANY_CALLER: &str = "any";

/// Drops the message if this route has already processed a message with the same key. The duplicate ends as
/// `duplicate`: it is acknowledged, and is not a failure. A route with `reply` sends the reply of the first request
/// again. If that reply is no longer available, the sender gets a short notice with the header
/// `trunkline-outcome: duplicate`.
///
/// The key counts as processed when everything that the route has sent for the message is confirmed. If the message
/// fails, its key becomes free again. If a message with the same key is still in progress, the second one waits for it.
/// After ten seconds, the second message has a transient failure, and is retried as `on_error` defines.
///
/// Each HTTP caller has its own keys, and so has each user of a caller with tokens. Senders at the broker share
/// their keys with all of them.
///
/// A route can have this step only once. Put it first, because the steps before it also run for duplicates. Needs a
/// `store` in `trunkline.yaml`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Idempotent {
    /// A jq expression that returns the key of a message, such as `.order.id`: text or a number, at most 512 bytes
    /// long. Numbers are compared as they are written. Use `$properties.message_id` only if the publisher sets it,
    /// because the bus gives a new id to every message without one.
    pub key: Spanned<String>,
    /// The time for which a key is remembered, such as `30m` or `168h`, from `1s` to `8760h`; `24h` if omitted.
    #[serde(default)]
    pub keep: Option<Spanned<String>>,
    /// Whether a route with `reply` keeps its replies for repeated requests, as long as the keys and up to 64 KiB each;
    /// `true` if omitted.
    #[serde(default)]
    pub keep_reply: Option<bool>,
    /// Whether all HTTP callers share their keys, because they can report the same event; `false` if omitted. Only the
    /// first caller can get the kept reply.
    #[serde(default)]
    pub across_callers: Option<bool>,
}

#[derive(Debug)]
struct Compiled {
    key: Expression,
    keep: Duration,
    keep_text: String,
    keep_reply: bool,
    across_callers: bool,
    /// Whether the route has both named callers and senders at the broker.
    is_mixed: bool,
}

impl Idempotent {
    fn key(&self, compiler: &mut Compiler<'_>) -> Option<Expression> {
        let key = compiler.expression_of_document(&self.key, Wanted::Key("key"))?;
        if key.constant_truth().is_some() {
            let message = "the key is the same for every message, so all but the first would be duplicates";
            compiler.report(
                Diagnostic::error(codes::VALUE_INVALID, compiler.file, self.key.span.clone(), message)
                    .hint("write an expression such as `.order.id` or `$properties.message_id`"),
            );
            return None;
        }
        if key.reads_document() && self.across_callers.is_none() && compiler.senders().callers > 1 {
            let hint = "write `across_callers: true` if they can send the same event, or else `across_callers: false`";
            compiler.no_effect(&self.key.span, "the same key from two callers is no duplicate", hint);
        }
        compiler.identifies(&key, &self.key.span);
        Some(key)
    }
}

impl Pattern for Idempotent {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.remembers(&place.span);
        let (key, keep) = (self.key(compiler), compiler.keep(self.keep.as_ref()));
        let keep_text = self.keep.as_ref().map_or_else(|| "24h".to_owned(), |written| written.value.clone());
        let keep_reply = self.keep_reply.unwrap_or(true);
        let (senders, across_callers) = (compiler.senders(), self.across_callers.unwrap_or_default());
        let is_mixed = senders.at_broker && senders.callers > 0;
        Some(Box::new(Compiled { key: key?, keep: keep?, keep_text, keep_reply, across_callers, is_mixed }))
    }
}

impl Compiled {
    async fn claim(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let key = Key { route: Text::from(run.route()), key: key(&self.key.one(run)?)? };
        let stamp = Stamp::unverified(run.original(), run.route());
        let own = stamp.as_ref().and_then(|stamp| in_scope(&key, run.original(), stamp));
        let reply_key = own.as_ref().unwrap_or(&key);
        // After a change of the signing key, the scope still keeps keys apart, but gives no access to replies.
        let is_proven = own.is_none() || Stamp::of(run.original(), run.route(), run.ports().signer()).is_some();
        let claim_key = if self.across_callers { &key } else { reply_key };
        let ports = run.ports();
        let claim = |key: &Key| ClaimedKey::claim(ports, key.clone(), self.keep);
        let Some(claimed) = claim(claim_key).await? else {
            return duplicate(run, is_proven.then_some(reply_key)).await;
        };
        if let Some(stamp) = stamp.filter(|_| *claim_key != key) {
            // A key without a scope counts for all callers. It is from a sender at the broker, or from store format 2.
            let former = former_key(&key, run.original(), &stamp);
            let Some(_free) = claim(&former).await? else {
                let is_own = is_proven && self.is_own(&key, run.original(), &stamp);
                return duplicate(run, is_own.then_some(&former)).await;
            };
            if self.is_mixed
                && let Some(first) = claim(&below(&key, ANY_CALLER)).await?
            {
                run.hold(first);
            }
        } else if self.is_mixed && claim(&below(&key, ANY_CALLER)).await?.is_none() {
            return duplicate(run, is_proven.then_some(reply_key)).await;
        }
        run.hold(claimed.with_reply((self.keep_reply && is_proven && run.replies()).then(|| reply_key.clone())));
        Ok(Flow::Continue)
    }

    /// Whether no other sender can have used a key without a scope.
    fn is_own(&self, key: &Key, message: &Message, stamp: &Stamp) -> bool {
        let is_shared = if has_id(key, message) { stamp.shares_id } else { stamp.has_peers };
        !is_shared && !self.is_mixed
    }
}

/// Ends a duplicate. `reply_key` is that of the first reply, if the sender may see it.
async fn duplicate(run: &mut Run<'_>, reply_key: Option<&Key>) -> Result<Flow, Failure> {
    run.reply_again(reply_key).await?;
    Ok(Flow::End(Outcome::Duplicate))
}

fn has_id(key: &Key, message: &Message) -> bool {
    message.properties.message_id.as_deref().is_some_and(|id| key.key.contains(id))
}

/// Returns the key in the scope of an HTTP caller, unless the route is public.
fn in_scope(key: &Key, message: &Message, stamp: &Stamp) -> Option<Key> {
    let scope = stamp.scope.as_ref()?;
    Some(match stamp.topic.as_ref().filter(|_| has_id(key, message)) {
        Some(topic) => below(key, &scope.name(topic)),
        None => below(key, scope.as_str()),
    })
}

/// Returns a key in a separate space of its route.
fn below(key: &Key, space: &str) -> Key {
    Key { route: Text::from(format!("{}#{space}", key.route)), key: key.key.clone() }
}

/// Returns the key that store format 2 has for a message.
fn former_key(key: &Key, message: &Message, stamp: &Stamp) -> Key {
    match (&message.properties.message_id, &stamp.former_id) {
        (Some(id), Some(former)) => Key { key: key.key.as_str().replace(id.as_str(), former).into(), ..key.clone() },
        _ => key.clone(),
    }
}

/// Converts the result of a key expression to a key.
pub(super) fn key(value: &Value) -> Result<Text, Failure> {
    let refused = |what: &str| {
        let reason = format!("the key must be text or a number, but is {what}");
        Err(Failure::permanent(Kind::Mapping, reason))
    };
    let key = match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => Text::from(number.to_text()),
        Value::Null => return refused("null: the message has no key"),
        Value::Bool(_) => return refused("a boolean"),
        Value::Array(_) => return refused("an array"),
        Value::Object(_) => return refused("an object"),
    };
    match key.len() {
        0 => refused("empty"),
        1..=LONGEST_KEY => Ok(key),
        long => {
            let reason =
                format!("the key has {long} bytes, but at most {LONGEST_KEY} are allowed; choose a shorter one");
            Err(Failure::permanent(Kind::Limit, reason))
        }
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.claim(run))
    }

    fn exits(&self) -> &'static [Outcome] {
        &[Outcome::Duplicate]
    }

    fn describe(&self) -> Description<'_> {
        let (key, keep) = (self.key.source(), &self.keep_text);
        let reply = if self.keep_reply { "" } else { ", without its reply" };
        let callers = if self.across_callers { " of any caller" } else { "" };
        Description::line(format!(
            "continue once for each {key}{callers}, remembered for {keep} after the message is processed{reply}"
        ))
    }
}
