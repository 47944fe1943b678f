//! Transforms: declarative mappings from one contract to another.

pub mod lang;

mod check;
mod compile;
mod documents;
mod embedded;
mod model;
mod run;
mod scope;
#[doc(hidden)]
pub mod time_zone;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::message::Value;

pub use check::{Entrance, Use, Wanted, admits};
pub use compile::Transform;
pub use documents::{Documents, of_json};
pub use embedded::Embedded;
pub use model::{Cell, Model};
pub use scope::{Scope, StepVariables, check_variable_name};

/// The variables of every mapping and expression, in the order in which a run binds them: `$headers`,
/// `$properties`, `$route`, `$message`, `$state`, `$reply_headers`, `$caller`.
pub const VARIABLES: [&str; 7] = ["headers", "properties", "route", "message", "state", "reply_headers", "caller"];

/// A value for each of [`VARIABLES`].
pub type Variables = [Value; VARIABLES.len()];

/// Whether a program reads each of [`VARIABLES`].
pub type Uses = [bool; VARIABLES.len()];

/// The transforms of a project by name, such as `chat/order-status-to-erp`.
pub type Transforms = BTreeMap<String, Arc<Transform>>;
