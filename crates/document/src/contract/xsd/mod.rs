//! XML Schema 1.0 contracts: loading XSDs and WSDLs, and validating XML documents.

mod base64;
mod built_in;
mod closure;
mod document;
mod explain;
mod engine;
mod load;
mod markup;
mod names;
mod report;
mod schema;
mod scope;
mod survey;
#[cfg(test)]
mod tests;
mod validate;
mod walk;
mod wsdl;

pub(crate) use closure::Closure;
pub use document::Published;
pub use schema::Schema;
pub(crate) use survey::{Survey, is_schema};
pub(crate) use wsdl::ENCODED_HINT;
