//! Moves the bindings of a queue to another one, also those that other programs have made.

use serde_json::Value;

use crate::adapter::management::BindingFacts;
use crate::cli::output;
use crate::endpoint::topology::Binding;
use crate::message::{Field, Headers, Text};

use super::{Error, Migration};

/// The types of exchanges that route to a queue regardless of its name and of other bindings.
const PLAIN_EXCHANGES: [&str; 4] = ["direct", "topic", "fanout", "headers"];

/// Converts an integer to one type of AMQP, if it fits.
type Width = fn(i64) -> Option<Field>;

const I8: Width = |number| number.try_into().ok().map(Field::I8);
const U8: Width = |number| number.try_into().ok().map(Field::U8);
const I16: Width = |number| number.try_into().ok().map(Field::I16);
const U16: Width = |number| number.try_into().ok().map(Field::U16);
const I32: Width = |number| number.try_into().ok().map(Field::I32);
const U32: Width = |number| number.try_into().ok().map(Field::U32);

/// The ways in which clients write integers: with the first type that fits, or else with 64 bits.
const WIDTHS: [&[Width]; 8] =
    [&[], &[I32], &[I16, I32], &[I8, I16, I32], &[I8, I16, U16, I32, U32], &[U32], &[U16, U32], &[U8, U16, U32]];

impl Migration<'_> {
    /// Returns the bindings of a queue, without that of the default exchange.
    pub(super) async fn bindings(&self, queue: &str) -> Result<Vec<BindingFacts>, Error> {
        let answer = self.api.bindings_of_queue(self.amqp.virtual_host(), queue).await?;
        let mut bindings = self.of_queue(queue, answer).await?.unwrap_or_default();
        bindings.retain(|binding| !binding.source.is_empty());
        Ok(bindings)
    }

    /// Refuses exchanges that would distribute their messages differently during a migration.
    pub(super) async fn check_exchanges(&self, queue: &str) -> Result<(), Error> {
        for BindingFacts { source, .. } in self.bindings(queue).await? {
            let exchange = self.api.exchange(self.amqp.virtual_host(), &source).await?;
            if let Some(exchange) = exchange.filter(|exchange| !PLAIN_EXCHANGES.contains(&exchange.kind.as_str())) {
                let reason = format!("`{queue}` is bound to the exchange `{source}` of the type `{}`", exchange.kind);
                return Err(Error::Refused { reason, remedy: "stop its publishers, and remove the binding for now" });
            }
        }
        Ok(())
    }

    /// Moves all bindings of a queue.
    pub(super) async fn move_bindings(&self, from: &Text, to: &Text) -> Result<(), Error> {
        self.rebind(&self.bindings(from).await?, from, to).await
    }

    /// Moves these bindings of a queue.
    pub(super) async fn rebind(&self, bindings: &[BindingFacts], from: &Text, to: &Text) -> Result<(), Error> {
        for facts in bindings {
            let binding = |queue: &Text, widths: &[Width]| Binding {
                queue: queue.clone(),
                exchange: Text::from(facts.source.as_str()),
                routing_key: Text::from(facts.routing_key.as_str()),
                arguments: table(&facts.arguments, widths),
            };
            // The API does not show the width of an integer. Routing ignores it, but removing a binding does not.
            let mut old = WIDTHS.map(|widths| binding(from, widths)).to_vec();
            old.dedup();
            self.broker.rebind(&binding(to, &[]), &old).await?;
        }
        if !bindings.is_empty() {
            output::say(&format!("moved {} from `{from}` to `{to}`", output::count(bindings.len(), "binding")));
        }
        self.require_unbound(from).await
    }

    /// Refuses to continue while a queue has a binding.
    pub(super) async fn require_unbound(&self, queue: &str) -> Result<(), Error> {
        let Some(binding) = self.bindings(queue).await?.into_iter().next() else { return Ok(()) };
        let BindingFacts { source, routing_key, arguments, .. } = binding;
        let reason = format!("`{queue}` is still bound to `{source}` with the key `{routing_key}` and {arguments}");
        Err(Error::Refused { reason, remedy: "stop the program that makes this binding, or move it by hand" })
    }
}

/// Converts the arguments of a binding. The parser of JSON limits their depth.
fn table(arguments: &Value, widths: &[Width]) -> Headers {
    let members = arguments.as_object().into_iter().flatten();
    members.map(|(name, value)| (Text::from(name.as_str()), field(value, widths))).collect()
}

fn field(value: &Value, widths: &[Width]) -> Field {
    let integer = |number| widths.iter().find_map(|width| width(number)).unwrap_or(Field::I64(number));
    match value {
        Value::Null => Field::Void,
        Value::Bool(flag) => Field::Bool(*flag),
        Value::Number(number) => {
            number.as_i64().map_or_else(|| Field::F64(number.as_f64().unwrap_or_default()), integer)
        }
        Value::String(text) => Field::text(text.as_str()),
        Value::Array(items) => Field::Array(items.iter().map(|item| field(item, widths)).collect()),
        Value::Object(_) => Field::Table(table(value, widths)),
    }
}
