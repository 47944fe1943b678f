//! Contracts: validation of documents against JSON Schema and XSD, and their conversion from and to bytes.

#[expect(clippy::module_inception, reason = "the module is named after its main type")]
mod contract;
mod catalog;
mod closure;
mod columns;
pub mod file;
pub mod infer;
mod json;
pub mod convert;
pub mod diff;
pub mod docs;
mod outline;
mod place;
pub mod plan;
mod portable;
mod reference;
mod registry;
mod resolve;
pub mod sample;
mod root;
mod substitution;
mod fast_path;
#[cfg(test)]
mod tests;
mod xml;
pub mod xsd;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use contract::Contract;
pub use fast_path::is_surely_valid;
pub use json::subschemas;
pub use outline::Outline;
pub use registry::Registry;
pub use resolve::ResolveError;

use crate::diagnostic::SourceFile;
pub use crate::format::Format;

/// The schema files of a project by their path below `schemas/`, such as `erp/order.xsd`.
pub type Files = BTreeMap<Arc<str>, SourceFile>;

/// The files that stand for URLs and namespaces in schemas. A URL that ends in `/` maps all URLs below it to a folder.
pub type Locations = BTreeMap<String, String>;
