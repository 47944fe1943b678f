//! The parts of the settings that routes are compiled with: values, functions and the rules of targets.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::route::engine::http::TargetRules;
use crate::transform::lang::Definitions;

/// The values, functions and rules that all routes of a project share.
#[derive(Debug, Default)]
pub(crate) struct Commons {
    pub(crate) definitions: Definitions,
    /// The rules of HTTP targets, by name.
    pub(crate) targets: BTreeMap<String, Arc<TargetRules>>,
}
