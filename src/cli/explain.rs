//! `trunkline explain`: describes a route or the whole bus, as text or as a drawing.

use std::path::Path;

use crate::config::{Environment, Project};
use crate::route::view::explain::{explain, explain_bus};
use crate::route::view::graph::{of_bus, of_route};

use super::graph::{GraphStyle, draw};
use super::{Exit, output};

/// Explains one route.
pub(super) fn route(dir: &Path, route: &str, style: GraphStyle) -> Exit {
    let project = Project::load(dir, &Environment::offline());
    if let Some(plan) = project.plans.iter().find(|plan| plan.name() == route) {
        return match style {
            GraphStyle::Text => output::data(&explain(plan)),
            style => draw(&of_route(plan), style),
        };
    }
    output::no_route(&project, route)
}

/// Explains all routes together.
pub(super) fn bus(dir: &Path, style: GraphStyle) -> Exit {
    let project = Project::load(dir, &Environment::offline());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    let plans = project.plans.iter().map(AsRef::as_ref);
    match style {
        GraphStyle::Text => output::data(&explain_bus(plans)),
        style => draw(&of_bus(plans), style),
    }
}
