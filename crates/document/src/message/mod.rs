//! The message: headers, properties and a body, and the document that the body contains.

mod decimal;
mod failure;
mod field;
pub mod header_names;
mod limits;
mod members;
mod inline_cache;
mod number;
mod shared;
mod text;
mod value;
mod violation;
pub mod wire;

use bytes::Bytes;

pub use failure::{Author, Class, ErrorAnswer, Failure, Fault, Kind, QUOTED, Stage};
pub use field::{Field, Headers, Properties};
pub(crate) use inline_cache::Near;
pub use limits::Limits;
pub use members::{Iter as MembersIter, Members};
pub(crate) use number::power;
pub use number::{MAX_EXPONENT, Number};
pub use shared::Shared;
pub use text::Text;
pub use value::Value;
pub use violation::{MAX_VIOLATIONS, Violation, Violations};

/// A message as it was received, with its original body.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Message {
    /// The application's headers.
    pub headers: Headers,
    /// The basic properties.
    pub properties: Shared<Properties>,
    /// The body. It keeps its original bytes until a step replaces it.
    pub body: Bytes,
}
