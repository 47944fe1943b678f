//! The global variables of mappings and expressions for the current message.

use std::borrow::Cow;
use std::sync::Arc;

use crate::contract::Contract;
use crate::message::{Failure, Headers, Stage, Text, Value};
use crate::route::body;
use crate::route::engine::variables;
use crate::route::identity::caller;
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

    /// Adds the variables of steps that a program reads.
    pub(crate) fn bind<'v>(&self, program: &Embedded, variables: &'v Variables) -> Cow<'v, [Value]> {
        program.bind(variables, |name| self.step_variables.get(name).cloned().unwrap_or_default())
    }

    /// Sets a variable for the later steps.
    pub(crate) fn set_variable(&mut self, name: &Text, value: Value) {
        self.step_variables.insert(name.clone(), value);
    }

    /// Validates a value that is no body, if it has a contract. `subject` names the value in the failure.
    pub(crate) fn validate(
        &self,
        value: &Value,
        contract: Option<&Contract>,
        subject: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        let Some(Err(violations)) = contract.map(|contract| contract.validate(value, self.limits())) else {
            return Ok(());
        };
        let failure = body::failure(violations, Stage::Process);
        Err(Failure { reason: format!("{}: {}", subject(), failure.reason), ..failure })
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
