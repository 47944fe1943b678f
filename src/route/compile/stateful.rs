//! The requirements of steps that use the store.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use crate::contract::Contract;
use crate::diagnostic::yaml::Spanned;
use crate::diagnostic::{Diagnostic, codes};
use crate::endpoint::settings::{AmqpSource, parse_duration};
use crate::endpoint::topology::{Owner, Queue};
use crate::message::Text;
use crate::route::engine::entry::INTERNAL;
use crate::route::state::conversation::STATE;
use crate::transform::{Documents, Embedded};

use super::Compiler;

const DEFAULT_KEEP: Duration = Duration::from_secs(24 * 3600);
const SHORTEST_KEEP: Duration = Duration::from_secs(1);
const LONGEST_KEEP: Duration = Duration::from_secs(365 * 24 * 3600);

/// The stateful steps of a route so far.
#[derive(Debug, Default)]
pub(super) struct Stateful {
    /// Whether any step needs the store.
    pub(super) stores: bool,
    /// Whether the current step is inside another step.
    pub(super) nested: bool,
    pub(super) senders: Senders,
    /// Whether a source only triggers the route.
    pub(super) is_triggered: bool,
    /// Whether a step saves the state after the sends.
    pub(super) has_cursor: bool,
    /// The places of the keys and names that depend only on some headers, with these headers.
    pub(super) identifiers: Vec<(Range<usize>, Vec<String>)>,
    /// The variables of the loaded states, with their contracts.
    loaded: BTreeMap<String, Option<Arc<Contract>>>,
    gathers: bool,
    /// Whether the current step belongs to `finally`, which begins without a state.
    pub(super) is_finally: bool,
}

/// The senders whose keys meet in a route.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Senders {
    /// The number of named HTTP callers.
    pub(crate) callers: usize,
    /// Whether the route expects senders at the broker.
    pub(crate) at_broker: bool,
}

impl Compiler<'_> {
    pub(crate) fn senders(&self) -> Senders {
        self.stateful.senders
    }

    /// Registers a step that needs the store.
    pub fn stores(&mut self, span: &Range<usize>) {
        self.stateful.stores = true;
        if !self.library.store {
            let message = "this step needs a store, but the settings have none";
            let hint = "add `store: { path: state/keys.redb }` to `trunkline.yaml`";
            self.error(codes::STORE_MISSING, span, message, hint);
        }
    }

    /// Returns the time for which data is kept: from a second to a year, and a day by default.
    pub fn keep(&mut self, written: Option<&Spanned<String>>) -> Option<Duration> {
        let Some(written) = written else { return Some(DEFAULT_KEEP) };
        let keep = parse_duration(&written.value).filter(|keep| (SHORTEST_KEEP..=LONGEST_KEEP).contains(keep));
        if keep.is_none() {
            let message = format!("`{}` is not a valid time to keep data", written.value);
            self.report(
                Diagnostic::error(codes::VALUE_INVALID, self.file, written.span.clone(), message)
                    .label("expected a duration from 1s to 365d")
                    .hint("write digits and a unit, such as `30m`, `24h` or `90d`"),
            );
        }
        keep
    }

    /// Registers a step that remembers the keys of processed messages.
    pub fn remembers(&mut self, span: &Range<usize>) {
        self.stores(span);
        if let Some(pattern) = self.part {
            let message = format!("`idempotent` is not allowed in the steps of `{pattern}`: a message has one key");
            self.error(codes::STEP_SHAPE, span, message, "put `idempotent` before it, into the steps of the route");
        }
        if self.remembers.replace(span.clone()).is_some() {
            let hint = "write one `idempotent` with a combined key, such as `\"\\(.shop)/\\(.id)\"`";
            self.error(codes::STEP_SHAPE, span, "a route can have only one `idempotent`", hint);
        }
    }

    /// Registers a step that loads a state.
    pub fn loads_state(&mut self, span: &Range<usize>) {
        self.whole_message(span, "state");
    }

    /// Registers the variable of a loaded state. Returns its name if it is valid.
    pub(crate) fn state_variable(&mut self, name: &Spanned<String>, contract: Option<Arc<Contract>>) -> Option<Text> {
        let documents = Documents::one_of(vec![Documents::null(), Documents::of(contract.as_ref())]);
        if self.stateful.loaded.insert(name.value.clone(), contract).is_some() {
            let message = format!("an earlier step loads a state into `${}`", name.value);
            self.error(codes::STEP_SHAPE, &name.span, message, "name another variable, such as `into: customer`");
        }
        if name.value != STATE {
            return self.sets_variable(name, documents);
        }
        self.flow.set_variable(Text::borrowed(STATE), documents);
        Some(Text::borrowed(STATE))
    }

    /// Reports a program that reads `$state` where it is always `null`.
    pub(super) fn provides_state(&mut self, program: &Embedded, span: &Range<usize>) {
        if self.stateful.is_finally && program.members(STATE).next().is_some() {
            let hint = "send the message to another route, which loads the state";
            self.error(codes::MAPPING_UNKNOWN, span, "the steps of `finally` have no `$state`", hint);
        }
    }

    /// Registers a step that saves a loaded state.
    pub fn saves_state(&mut self, span: &Range<usize>) {
        self.whole_message(span, "state");
        if self.stateful.loaded.is_empty() {
            let hint = "put `state: { load: chat, key: .session }` before it";
            self.error(codes::STEP_SHAPE, span, "there is no loaded state to save", hint);
        }
    }

    /// Returns the contract of the state in a variable, if it has one.
    pub(crate) fn loaded_state(&mut self, name: &Spanned<String>) -> Option<Arc<Contract>> {
        let loaded = self.stateful.loaded.get(&name.value).cloned();
        if let (None, Some(other)) = (&loaded, self.stateful.loaded.keys().next()) {
            let (message, hint) =
                (format!("no state is loaded into `${}`", name.value), format!("write `into: {other}`"));
            self.error(codes::STEP_SHAPE, &name.span, message, hint);
        }
        loaded.flatten()
    }

    /// Registers the time at which a step saves the state. Warns if a poll could lose items.
    pub(crate) fn times_save(&mut self, after_send: Option<bool>, span: &Range<usize>) {
        self.stateful.has_cursor |= after_send == Some(true);
        if after_send.is_none() && self.stateful.is_triggered {
            let message = "the state is saved before anything is sent, so a cursor would pass items whose send fails";
            let hint = "add `after_send: true` for a cursor, or else `after_send: false`";
            self.report(Diagnostic::warning(codes::CURSOR_EARLY, self.file, span.clone(), message).hint(hint));
        }
    }

    /// Registers a step that aggregates messages.
    pub fn gathers(&mut self, span: &Range<usize>) {
        self.stateful.gathers = true;
        // The route continues with a new message, which has not loaded a state yet.
        self.stateful.loaded.clear();
        if self.stateful.nested {
            let message = "`aggregate` is inside another step, where its groups cannot continue";
            self.error(codes::STEP_SHAPE, span, message, "put it after the other step, or into a separate route");
        }
    }

    /// Reports an error if a step for the whole message is among the steps for its parts.
    fn whole_message(&mut self, span: &Range<usize>, step: &str) {
        if let Some(pattern) = self.part {
            let message =
                format!("`{step}` is not allowed in the steps of `{pattern}`: it applies to the whole message");
            self.error(codes::STEP_SHAPE, span, message, "put it before or after, into the steps of the route");
        }
    }

    /// Registers a step that starts timers with this delay.
    pub fn starts_timers(&mut self, delay: Duration) {
        self.timers.push(delay);
    }

    /// Declares the queue to which the route itself publishes, and the wait queues of its timers.
    pub(super) fn internal_queue(&mut self, source: &AmqpSource) -> Option<Text> {
        let timers = std::mem::take(&mut self.timers);
        if timers.is_empty() {
            return None;
        }
        let source = source.queue.value.as_str();
        let name = Text::from(format!("{source}{INTERNAL}"));
        let arguments = self.arguments(source, self.waits.ordered);
        self.topology.queues.push(Queue { name: name.clone(), arguments, owner: Owner::Bus });
        self.wait_queues(&name, timers.iter());
        Some(name)
    }

    pub(super) fn answers_for_a_group(&mut self, reply: &Range<usize>) {
        if self.stateful.gathers {
            let message = "the messages of a group have several senders, so the route cannot reply";
            self.error(codes::REPLY_MISPLACED, reply, message, "send the result of the group with `to`");
        }
    }
}
