//! Conversation state: data that several messages share.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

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
use crate::route::state::conversation::{self, space};
use crate::transform::Wanted;

use super::Pattern;
use super::idempotent::key;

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
/// A route can load one state. If several steps save it, for example in the branches of a `choice`, the last one takes
/// effect. The step is not allowed among the steps of `split`, `multicast`, `wire_tap`, `try`, `loop` and
/// `routing_slip`. Needs a `store` in `trunkline.yaml`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct State {
    /// The name of the state to load, such as `chat`: at most 100 letters, digits, `-` and `_`.
    #[serde(default)]
    pub load: Option<Spanned<String>>,
    /// The key of the state to load, a jq expression such as `.session`. It must return text or a number, at most 512
    /// bytes long. Required with `load`.
    #[serde(default)]
    pub key: Option<Spanned<String>>,
    /// The new state, a jq expression such as `$state | .asked += 1`. It can be as large as a body.
    #[serde(default)]
    pub save: Option<Spanned<String>>,
    /// The time after which the state expires if no message saves it again, such as `30m` or `168h`, from `1s` to
    /// `8760h`; `24h` if omitted. Only with `save`.
    #[serde(default)]
    pub keep: Option<Spanned<String>>,
    /// Whether the state is saved only after all sends are confirmed, as the cursor of a poll must be; `false` if
    /// omitted. Each attempt then sends all parts of the message. Only with `save`.
    #[serde(default)]
    pub after_send: Option<bool>,
}

#[derive(Debug)]
struct Load {
    name: Text,
    space: Text,
    key: Expression,
}

#[derive(Debug)]
struct Save {
    value: Expression,
    keep: Duration,
    keep_text: String,
    is_after_send: bool,
}

impl Pattern for State {
    fn compile(&self, place: &Place<'_>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Step>> {
        compiler.stores(&place.span);
        match (&self.load, &self.key, &self.save, &self.keep) {
            (Some(name), Some(by), None, None) if self.after_send.is_none() => {
                compiler.loads_state(&place.span);
                let named = named(name, compiler);
                let key = compiler.expression_of_document(by, Wanted::Key("key"))?;
                let name = named?;
                Some(Box::new(Load { space: space(&name), name, key }))
            }
            (None, None, Some(value), keep) => {
                compiler.saves_state(&place.span);
                compiler.times_save(self.after_send, &place.span);
                let (value, keep_for) =
                    (compiler.expression_of_document(value, Wanted::Anything), compiler.keep(keep.as_ref()));
                let keep_text = keep.as_ref().map_or_else(|| "24h".to_owned(), |written| written.value.clone());
                let is_after_send = self.after_send.unwrap_or_default();
                Some(Box::new(Save { value: value?, keep: keep_for?, keep_text, is_after_send }))
            }
            _ => {
                let message = "`state` needs either `load` and `key`, or `save`";
                compiler.report(
                    Diagnostic::error(codes::STEP_SHAPE, compiler.file, place.span.clone(), message)
                        .hint("write `state: { load: chat, key: .session }` or `state: { save: \"…\", keep: 24h }`"),
                );
                None
            }
        }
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

impl Step for Load {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(async {
            let name = Name { space: self.space.clone(), key: key(&self.key.one(run)?)? };
            run.load_conversation(name).await?;
            Ok(Flow::Continue)
        })
    }

    fn describe(&self) -> Description<'_> {
        Description::line(format!("load the state `{}` with the key {} into $state", self.name, self.key.source()))
    }
}

impl Save {
    fn save(&self, run: &mut Run<'_>) -> Result<Flow, Failure> {
        let value: Value = self.value.one(run)?;
        let written = json::write(&value, run.limits());
        let text = written.map_err(|violation| Failure::permanent(Kind::Limit, format!("the state: {violation}")))?;
        run.save_conversation(conversation::Save { text, keep: self.keep, is_after_send: self.is_after_send })?;
        Ok(Flow::Continue)
    }
}

impl Step for Save {
    fn run<'a>(&'a self, run: &'a mut Run<'_>) -> BoxFuture<'a, Result<Flow, Failure>> {
        Box::pin(std::future::ready(self.save(run)))
    }

    fn describe(&self) -> Description<'_> {
        let (value, keep) = (self.value.source(), &self.keep_text);
        let time = if self.is_after_send { "after all sends are confirmed" } else { "before anything is sent" };
        Description::line(format!("save {value} as the state for {keep}, {time}"))
    }
}
