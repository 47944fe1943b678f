//! The states that a run loads and saves.

use crate::endpoint::store::Name;
use crate::format::json;
use crate::message::{Failure, Text, Value};
use crate::route::identity::digest_of;
use crate::route::state::conversation::{self, Conversation, States};

use super::Run;
use super::variables::STATE;

impl Run<'_> {
    /// Returns the loaded states.
    pub(crate) fn states(&mut self) -> &mut States {
        self.states.get_or_insert_default()
    }

    /// Loads a state unless it is loaded, and returns its value. The value also goes into the variable, if there is one.
    pub(crate) async fn load_state(&mut self, record: Name, variable: Option<&Text>) -> Result<Value, Failure> {
        if self.states().seen(&record).is_none() {
            let id = self.message.properties.message_id.as_deref().unwrap_or_default();
            let loaded =
                Conversation::load(self.ports, record.clone(), self.route(), id, self.original(), self.limits());
            let loaded = loaded.await?;
            self.states().add(loaded);
        }
        let value = self.states().seen(&record).cloned().unwrap_or_default();
        let Some(variable) = variable else { return Ok(value) };
        self.states().name(variable.clone(), record);
        if variable == conversation::STATE {
            self.variables[STATE] = Some(value.clone());
        } else {
            let earlier = self.further_states.as_deref().unwrap_or_default();
            self.further_states = Some(digest_of([earlier, &json::compact(&value)]).into());
            self.set_variable(variable, value.clone());
        }
        Ok(value)
    }

    /// Saves the states that are due before the sends, or after them.
    pub(crate) async fn save_states(&mut self, is_after_send: bool) -> Result<(), Failure> {
        let Some(states) = &mut self.states else { return Ok(()) };
        let changes = states.take_changes(is_after_send, self.ports.now());
        if changes.is_empty() {
            return Ok(());
        }
        // A message that must wait for an endpoint saves only after that, because others may save in the meantime.
        self.may_send()?;
        self.progress.effects().add();
        Box::pin(conversation::commit(&changes, self.ports)).await
    }
}
