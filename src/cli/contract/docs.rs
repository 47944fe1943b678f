//! `trunkline contract docs`: writes a Markdown page about each contract.

use std::path::{Path, PathBuf};

use crate::cli::{Exit, contracts, output};
use crate::config::{Environment, Project};
use crate::contract::docs::page;
use crate::route::view::graph::of_bus;

/// The last line of each generated page. A file without it is never overwritten.
const MARK: &str = "<!-- Written by `trunkline contract docs`. -->\n";

pub(super) fn run(dir: &Path, reference: Option<&str>, folder: Option<&Path>) -> Result<Exit, Exit> {
    match (reference, folder) {
        (Some(reference), None) => {
            let found = contracts::find(dir, reference)?;
            let text =
                page(&found.contract, &users(dir, reference), &found.limits).ok_or_else(|| no_root(reference))?;
            Ok(output::data(&text))
        }
        (None, Some(folder)) => all(dir, folder),
        (Some(_), Some(_)) => {
            Err(output::misuse("`--out` writes the pages of all contracts", Some("omit the contract or `--out`")))
        }
        (None, None) => Err(output::misuse(
            "no contract is named",
            Some("name a contract, or a folder for the pages of all contracts with `--out`"),
        )),
    }
}

/// Writes a page for each contract of the project. A file with several roots gets a page for each of them.
fn all(dir: &Path, folder: &Path) -> Result<Exit, Exit> {
    let project = Project::load(dir, &Environment::offline());
    if let Some(end) = output::refuse_broken(&project) {
        return Err(end);
    }
    let limits = project.settings.limits.message();
    let mut pages: Vec<(PathBuf, String)> = Vec::new();
    for name in project.contracts.names() {
        let roots = match project.contracts.resolve(name) {
            Ok(contract) if contract.xml_schema().is_none_or(|(_, root)| root.is_some()) => vec![name.to_owned()],
            _ => {
                let roots = project.contracts.roots(name).unwrap_or_default();
                // The schemas inside the operations of an OpenAPI file have no names, so only those in use get a page.
                let references = roots.iter().map(|root| (root, format!("{name}#{root}")));
                let has_page = |(root, reference): &(&String, String)| {
                    !root.starts_with("/paths/") || !users_in(&project, reference).is_empty()
                };
                references.filter(has_page).map(|(_, reference)| reference).collect()
            }
        };
        for reference in roots {
            let contract = project.contracts.resolve(&reference).ok();
            let text = contract.and_then(|contract| page(&contract, &users_in(&project, &reference), &limits));
            pages.extend(text.map(|text| (folder.join(file_name(&reference)), text + "\n" + MARK)));
        }
    }
    // Check all files first, so that nothing is written if one of them must not be overwritten.
    for (path, _) in &pages {
        match std::fs::read_to_string(path) {
            Ok(text) if !text.ends_with(MARK) => {
                let message = format!("`{}` already exists and was not written by this command", path.display());
                return Err(output::misuse(&message, Some("choose another folder with `--out`")));
            }
            _ => {}
        }
    }
    for (path, text) in &pages {
        let made = path.parent().map_or(Ok(()), std::fs::create_dir_all);
        made.and_then(|()| std::fs::write(path, text))
            .map_err(|error| output::misuse(&format!("`{}` cannot be written: {error}", path.display()), None))?;
    }
    let list: String = pages.iter().map(|(path, _)| format!("{}\n", path.display())).collect();
    Ok(output::data(&list))
}

/// Returns the path of a page. The root of a reference comes from a schema, so it cannot add folders.
fn file_name(reference: &str) -> String {
    match reference.split_once('#') {
        Some((name, root)) => format!("{name}.{}.md", root.trim_start_matches('/').replace('/', ".")),
        None => format!("{reference}.md"),
    }
}

fn no_root(reference: &str) -> Exit {
    let hint = format!("name one, such as `{reference}#Name`");
    output::misuse(&format!("`{reference}` has several root elements and names none of them"), Some(&hint))
}

/// Returns the users of a contract, or none if there is no valid project.
fn users(dir: &Path, reference: &str) -> Vec<String> {
    let project = Project::load(dir, &Environment::offline());
    if project.is_sound() { users_in(&project, reference) } else { Vec::new() }
}

fn users_in(project: &Project, reference: &str) -> Vec<String> {
    let mut users = Vec::new();
    for (name, transform) in &project.transforms {
        if transform.from().reference() == reference {
            users.push(format!("transform `{name}`, which maps from it"));
        }
        if transform.to().reference() == reference {
            users.push(format!("transform `{name}`, which maps to it"));
        }
    }
    let graph = of_bus(project.plans.iter().map(AsRef::as_ref));
    let label = |id: &str| graph.nodes.iter().find(|node| node.id == id).map_or("", |node| node.label.as_str());
    for edge in graph.edges.iter().filter(|edge| edge.contracts.iter().any(|one| one == reference)) {
        let words = edge.label.as_deref().map(|words| format!(" ({words})")).unwrap_or_default();
        users.push(format!("{} → {}{words}", label(&edge.from), label(&edge.to)));
    }
    users.dedup();
    users
}
