//! Views of the plans: explanations as text, graphs, an AsyncAPI document, and an OpenAPI document.

pub mod asyncapi;
pub mod explain;
pub mod graph;
pub mod openapi;
pub(crate) mod wsdl;
