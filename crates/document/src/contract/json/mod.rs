//! JSON Schema contracts: parsed schema files, their diagnostics, and validation of documents.

mod bundle;
mod draft;
mod exact;
mod format;
mod keywords;
mod lint;
mod message;
mod meta;
mod node;
mod openapi;
mod pattern;
mod refs;
mod resources;
mod schema;
mod source;
mod sources;
pub mod subschemas;

pub(crate) use keywords::allows;
pub(crate) use lint::{diagnose, is_fatal};
pub(crate) use node::Document;
pub(crate) use openapi::is_openapi_yaml;
pub(crate) use pattern::{Pattern, without_look_around};
pub(crate) use refs::{At, start, target};
pub(crate) use resources::Base;
pub use schema::JsonSchema;
pub(crate) use schema::Validators;
pub(crate) use source::Source;
pub(crate) use sources::Sources;
