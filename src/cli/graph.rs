//! `trunkline graph`: shows which participants exchange messages, and over which contracts.

use std::path::Path;

use crate::config::{Environment, Project};
use crate::route::view::graph::{Graph, dot, mermaid, of_bus, text};

use super::{Exit, output};

/// The format of a graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum GraphStyle {
    /// For people.
    Text,
    /// A Mermaid flowchart, for Markdown documents.
    Mermaid,
    /// For Graphviz.
    Dot,
    /// Nodes and edges, for programs.
    Json,
}

pub(super) fn run(dir: &Path, style: GraphStyle) -> Exit {
    let project = Project::load(dir, &Environment::offline());
    if let Some(end) = output::refuse_broken(&project) {
        return end;
    }
    draw(&of_bus(project.plans.iter().map(AsRef::as_ref)), style)
}

/// Writes a graph to stdout.
pub(super) fn draw(graph: &Graph, style: GraphStyle) -> Exit {
    match style {
        GraphStyle::Text => output::data(&text(graph)),
        GraphStyle::Mermaid => output::data(&mermaid(graph)),
        GraphStyle::Dot => output::data(&dot(graph)),
        GraphStyle::Json => match serde_json::to_string_pretty(graph) {
            Ok(json) => output::data(&(json + "\n")),
            Err(error) => output::misuse(&format!("the graph cannot be written: {error}"), None),
        },
    }
}
