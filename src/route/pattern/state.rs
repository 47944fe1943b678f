//! Conversation state: data that several messages share.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::BoxFuture;
use crate::endpoint::store::Name;
use crate::format::json;
use crate::message::{Failure, Kind, Text, Value};
use crate::route::compile::{Compiler, Place};
use crate::route::engine::expression::Expression;
use crate::route::engine::run::Run;
use crate::route::engine::step::{Description, Flow, Step};
use crate::route::state::conversation::{STATE, Save, space};
use crate::transform::Wanted;

use super::idempotent::key;
use super::{Pattern, call};

/// Loads or saves the state of a conversation: data that several messages share.
///
/// `state: { load: chat, key: .session }` loads the state with this key into the variable `$state`. All later
/// expressions and transforms of the route can read it. If the state does not exist, `$state` is `null`. All routes
/// that load `chat` share its states.
///
/// `state: { save: "$state | .asked += 1", keep: 24h }` replaces the loaded state. The new state is saved durably after
/// the last step, before anything is sent. If another message has saved the state since this message loaded it, this
/// message is retried from the beginning with the new state. With `after_send: true`, the state is saved only after all
/// sends are confirmed.
///
/// A message that is redelivered after it has saved the state does not save it again. It sees the state from before it
/// saved, unless other messages have saved the state since then.
///
/// With `into`, a route loads further states into other variables. `state: { put: customer, key: .email, value: .chat }`
/// replaces a state without reading it. All states of a message are saved in one transaction. If several steps save the
/// same state, for example in the branches of a `choice`, the last one takes effect.
///
/// The step is not allowed among the steps of `split`, `multicast`, `wire_tap`, `try`, `loop` and
/// `routing_slip`. Needs a `store` in `trunkline.yaml`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct State {
    /// The name of the state to load, such as `chat`: at most 100 letters, digits, `-` and `_`.
    #[serde(default)]
    pub load: Option<Spanned<String>>,
    /// The name of a state to replace with `value`, without reading it.
    #[serde(default)]
    pub put: Option<Spanned<String>>,
    /// The key of the state, a jq expression such as `.session`. It must return text or a number, at most 512 bytes long.
    /// Required with `load` and `put`.
    #[serde(default)]
    pub key: Option<Spanned<String>>,
    /// The contract of the state, with `load` or `put`. The state is validated when it is loaded and when it is saved.
    #[serde(default)]
    pub contract: Option<Spanned<String>>,
    /// The variable of the state, with `load` or `save`, such as `customer` for `$customer`; `state` if omitted.
    #[serde(default)]
    pub into: Option<Spanned<String>>,
    /// The new state for `put`, a jq expression.
    #[serde(default)]
    pub value: Option<Spanned<String>>,
    /// The new state, a jq expression such as `$state | .asked += 1`. It can be as large as a body.
    #[serde(default)]
    pub save: Option<Spanned<String>>,
    /// The time after which the state expires if no message saves it again, such as `30m` or `90d`, from `1s` to
    /// `365d`; `24h` if omitted. Only with `save` and `put`.
    #[serde(default)]
    pub keep: Option<Spanned<String>>,
    /// Whether the state is saved only after all sends are confirmed, as the cursor of a poll must be; `false` if
    /// omitted. Each attempt then sends all parts of the message. Only with `save` and `put`.
    #[serde(default)]
    pub after_send: Option<bool>,
}

/// The place of a state in the store.
#[derive(Debug)]
struct Location {
    name: Text,
    space: Text,
    key: Expression,
}

/// The new value of a state.
#[derive(Debug)]
struct Update {
    value: Expression,
    contract: Option<Arc<Contract>>,
    keep: Duration,
    keep_text: String,
    is_after_send: bool,
}

#[derive(Debug)]
enum Compiled {
    Load { at: Location, into: Text, contract: Option<Arc<Contract>> },
    Save { into: Text, update: Update },
    Put { at: Location, update: Update },
}

impl Pattern for State {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.stores(&place.span);
        let contract = call::named(self.contract.as_ref(), compiler);
        let into = self.into.clone().unwrap_or_else(|| Spanned { value: STATE.to_owned(), span: place.span.clone() });
        let has_times = self.keep.is_some() || self.after_send.is_some();
        let compiled = match (&self.load, &self.put, &self.key, &self.save, &self.value) {
            (Some(name), None, Some(key), None, None) if !has_times => {
                compiler.loads_state(&place.span);
                let at = Location::compile(name, key, compiler);
                let into = compiler.state_variable(&into, contract.clone().flatten());
                Compiled::Load { at: at?, into: into?, contract: contract? }
            }
            (None, None, None, Some(value), None) if self.contract.is_none() => {
                compiler.saves_state(&place.span);
                let contract = compiler.loaded_state(&into);
                let update = self.update(value, contract, place, compiler)?;
                Compiled::Save { into: Text::from(into.value), update }
            }
            (None, Some(name), Some(key), None, Some(value)) if self.into.is_none() => {
                compiler.loads_state(&place.span);
                let at = Location::compile(name, key, compiler);
                let update = self.update(value, contract?, place, compiler);
                Compiled::Put { at: at?, update: update? }
            }
            _ => {
                let message = "`state` needs either `load` and `key`, or `save`, or `put`, `key` and `value`";
                let hint = "write `state: { load: chat, key: .session }` or `state: { save: \"…\", keep: 24h }`";
                compiler.error(codes::STEP_SHAPE, &place.span, message, hint);
                return None;
            }
        };
        Some(Box::new(compiled))
    }
}

impl State {
    fn update(
        &self,
        value: &Spanned<String>,
        contract: Option<Arc<Contract>>,
        place: &Place<'_>,
        compiler: &mut Compiler<'_>,
    ) -> Option<Update> {
        compiler.times_save(self.after_send, &place.span);
        let (value, _) = compiler.document_expression(value, contract.as_ref());
        let keep = compiler.keep(self.keep.as_ref())?;
        let keep_text = self.keep.as_ref().map_or_else(|| "24h".to_owned(), |written| written.value.clone());
        Some(Update { value: value?, contract, keep, keep_text, is_after_send: self.after_send.unwrap_or_default() })
    }
}

fn named(name: &Spanned<String>, compiler: &mut Compiler<'_>) -> Option<Text> {
    let valid = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
    if (1..=100).contains(&name.value.len()) && name.value.chars().all(valid) {
        return Some(Text::from(name.value.as_str()));
    }
    let message = format!("`{}` is not a valid name for a state", name.value);
    compiler.report(
        Diagnostic::error(codes::VALUE_INVALID, compiler.file, name.span.clone(), message)
            .hint("write at most 100 letters, digits, `-` and `_`, such as `chat`"),
    );
    None
}

impl Location {
    fn compile(name: &Spanned<String>, key: &Spanned<String>, compiler: &mut Compiler<'_>) -> Option<Self> {
        let (name, key) = (named(name, compiler), compiler.expression_of_document(key, Wanted::Key("key")));
        let name = name?;
        Some(Self { space: space(&name), name, key: key? })
    }

    fn record(&self, run: &mut Run<'_>) -> Result<Name, Failure> {
        Ok(Name { space: self.space.clone(), key: key(&self.key.one(run)?)? })
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the state `{}` with the key {}", self.name, self.key.source())
    }
}

impl Update {
    fn evaluate(&self, run: &mut Run<'_>) -> Result<Save, Failure> {
        let value = self.value.one(run)?;
        // `null` is the value of a state that does not exist.
        let contract = self.contract.as_deref().filter(|_| value != Value::Null);
        run.validate(&value, contract, || "the new state".to_owned())?;
        let written = json::write(&value, run.limits());
        let text = written.map_err(|violation| Failure::permanent(Kind::Limit, format!("the state: {violation}")))?;
        Ok(Save { text, keep: self.keep, is_after_send: self.is_after_send })
    }

    fn describe(&self, state: &str) -> String {
        let time = if self.is_after_send { "after all sends are confirmed" } else { "before anything is sent" };
        format!("save {} as {state} for {}, {time}", self.value.source(), self.keep_text)
    }
}

impl Compiled {
    async fn apply(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        match self {
            Self::Load { at, into, contract } => {
                let record = at.record(run)?;
                let value = run.load_state(record, Some(into)).await?;
                let contract = contract.as_deref().filter(|_| value != Value::Null);
                run.validate(&value, contract, || format!("the stored state `{}`", at.name))?;
            }
            Self::Save { into, update } => {
                let save = update.evaluate(run)?;
                run.states().save_variable(into, save)?;
            }
            Self::Put { at, update } => {
                let (record, save) = (at.record(run)?, update.evaluate(run)?);
                run.load_state(record.clone(), None).await?;
                run.states().save_record(&record, save);
            }
        }
        Ok(Flow::Continue)
    }
}

impl Step for Compiled {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(self.apply(run))
    }

    fn describe(&self) -> Description<'_> {
        Description::line(match self {
            Self::Load { at, into, contract: None } => format!("load {at} into ${into}"),
            Self::Load { at, into, contract: Some(contract) } => {
                format!("load {at} into ${into}, contract {}", contract.reference())
            }
            Self::Save { into, update } if into == STATE => update.describe("the state"),
            Self::Save { into, update } => update.describe(&format!("the state of ${into}")),
            Self::Put { at, update } => update.describe(&at.to_string()),
        })
    }
}
