//! The global variables of mappings and expressions for the current message.

use std::sync::Arc;

use crate::endpoint::store::Name;
use crate::message::{Failure, Headers, Kind, Value};
use crate::route::engine::variables;
use crate::route::identity::caller;
use crate::route::state::conversation::{Conversation, Save};
use crate::transform::{Embedded, Uses, Variables};

use super::Run;

/// The positions of these variables in [`VARIABLES`](crate::transform::VARIABLES).
pub(super) const HEADERS: usize = 0;
pub(super) const PROPERTIES: usize = 1;
pub(super) const STATE: usize = 4;
pub(super) const REPLY_HEADERS: usize = 5;
const CALLER: usize = 6;

impl Run<'_> {
    /// Returns the values of the global variables that a program uses.
    pub fn variables(&mut self, uses: Uses) -> Variables {
        let [headers, properties, route, message, state, reply_headers, caller] = &mut self.variables;
        let [use_headers, use_properties, use_route, use_message, use_state, use_reply_headers, use_caller] = uses;
        let (profile, delivery, ports) = (self.profile, self.delivery, self.ports);
        let received = || self.reply_headers.as_deref().map_or_else(no_headers, variables::headers);
        [
            lazy(headers, use_headers, || variables::headers(&self.message.headers)),
            lazy(properties, use_properties, || variables::properties(&self.message.properties)),
            lazy(route, use_route, || variables::route(&profile.name, &profile.queue)),
            lazy(message, use_message, || variables::message(delivery, ports.now())),
            lazy(state, use_state, || Value::Null),
            lazy(reply_headers, use_reply_headers, received),
            lazy(caller, use_caller, || caller::named(&delivery.message.headers)),
        ]
    }

    /// Does the same, with the members of `$caller` that need a proof.
    pub(crate) fn variables_of(
        &mut self,
        program: &Embedded,
        uses: Uses,
        access: &caller::Access,
    ) -> Result<Variables, Failure> {
        let mut variables = self.variables(uses);
        if uses[CALLER] {
            let (proof, signer) = (self.progress.caller(), self.ports.signer());
            variables[CALLER] = access.read(program, self.original(), proof, self.route(), signer)?;
        }
        Ok(variables)
    }

    /// Loads the state of a conversation as `$state`.
    pub(crate) async fn load_conversation(&mut self, name: Name) -> Result<(), Failure> {
        let message_id = self.message.properties.message_id.as_deref().unwrap_or_default();
        let (ports, original) = (self.ports, self.original());
        let conversation = Conversation::load(ports, name, self.route(), message_id, original, self.limits()).await?;
        self.variables[STATE] = Some(conversation.seen().clone());
        self.conversation = Some(Box::new(conversation));
        Ok(())
    }

    /// Saves a new value of the loaded state after the last step. Fails if nothing was loaded, because the `load` is in
    /// a branch that did not run.
    pub(crate) fn save_conversation(&mut self, save: Save) -> Result<(), Failure> {
        let Some(conversation) = &mut self.conversation else {
            return Err(Failure::permanent(Kind::State, "nothing to save: no state was loaded for this message"));
        };
        conversation.set(save);
        Ok(())
    }

    /// Sets `$reply_headers` to the headers of a participant's reply.
    pub(crate) fn set_reply_headers(&mut self, headers: Headers) {
        self.variables[REPLY_HEADERS] = None;
        self.reply_headers = (!headers.is_empty()).then(|| Arc::new(headers));
    }
}

fn no_headers() -> Value {
    variables::headers(&Headers::new())
}

fn lazy(slot: &mut Option<Value>, used: bool, make: impl FnOnce() -> Value) -> Value {
    if used { slot.get_or_insert_with(make).clone() } else { Value::Null }
}
