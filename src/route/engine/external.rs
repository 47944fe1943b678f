//! Compiled targets of the kinds that have a [driver](crate::endpoint::external::Driver).

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use crate::endpoint::{Address, ExternalOperation, ExternalRequest, System};
use crate::message::{Failure, Message, Text, Value};

use super::run::Run;

/// The compiled keys of a target.
pub(crate) trait TargetOperation: Any + fmt::Debug + Send + Sync {
    /// Returns the name of the system, and the name of the operation if the kind has several.
    fn names(&self) -> (Text, Text);

    /// Describes for people how the arguments are computed.
    fn describe(&self) -> String;

    /// Whether a repeated request does no harm. Otherwise the store prevents a repetition.
    fn is_repeatable(&self) -> bool;

    /// Whether the system replies, so that a step can call it.
    fn replies(&self) -> bool;

    /// Returns an object with the arguments for the current message.
    fn arguments(&self, run: &mut Run<'_>) -> Result<Value, Failure>;

    /// Returns a message in the form in which the driver gets it.
    fn request(&self, run: &mut Run<'_>, message: Message) -> Result<Message, Failure>;
}

/// A compiled target outside the broker.
#[derive(Debug)]
pub struct ExternalTarget {
    pub(crate) operation: ExternalOperation,
    pub(crate) keys: Box<dyn TargetOperation>,
}

impl ExternalTarget {
    pub(crate) fn new(kind: &'static str, keys: Box<dyn TargetOperation>) -> Self {
        let (system, name) = keys.names();
        Self { operation: ExternalOperation { system: System { kind, name: system }, name }, keys }
    }

    /// Returns the compiled keys, if they are those of this kind.
    pub(crate) fn downcast<T: TargetOperation>(&self) -> Option<&T> {
        (&*self.keys as &dyn Any).downcast_ref()
    }

    pub(super) fn address(&self, run: &mut Run<'_>) -> Result<Address, Failure> {
        let (operation, is_repeatable) = (self.operation.clone(), self.keys.is_repeatable());
        let arguments = self.keys.arguments(run)?;
        Ok(Address::External(Arc::new(ExternalRequest { operation, arguments, is_repeatable })))
    }
}
