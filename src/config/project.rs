//! Reads and compiles a whole folder, or reports all of its errors at once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use crate::connector;
use crate::contract::{Files, Registry};
use crate::diagnostic::{Diagnostic, Severity, SourceFile, codes};
use crate::endpoint::external::Links;
use crate::route::compile::compile_with;
use crate::route::{Library, Plan, SubRoutes, check_set};
use crate::transform::{Scope, Transform, Transforms, Use};

use super::environment::Environment;
use super::settings::{Directories, Settings};
use super::{commons, files, http, unused};

/// The name of the settings file.
pub const SETTINGS_FILE: &str = "trunkline.yaml";

/// The content of a project's folder. Parts with errors are absent, and are reported in `diagnostics`.
#[derive(Debug)]
pub struct Project {
    /// The settings; the defaults if the file is missing.
    pub settings: Settings,
    /// The contracts.
    pub contracts: Registry,
    /// The transforms that compile, by name.
    pub transforms: Transforms,
    /// The routes that compile, in the order of their names.
    pub plans: Vec<Arc<Plan>>,
    /// All diagnostics, by file and place.
    pub diagnostics: Vec<Diagnostic>,
}

/// Reads the test files of a project, by the names of their routes. Unreadable files are absent, and reported in
/// `wrong`.
pub fn test_files(
    folder: &Path,
    directories: &Directories,
    wrong: &mut Vec<Diagnostic>,
) -> BTreeMap<String, SourceFile> {
    let files = files::below(folder, &directories.routes, &[".test.yaml"], wrong);
    let named = |(path, file): (Arc<str>, SourceFile)| Some((path.strip_suffix(".test.yaml")?.to_owned(), file));
    files.into_iter().filter_map(named).collect()
}

/// The files of a project, as they were read.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// Routes by name.
    pub routes: BTreeMap<String, SourceFile>,
    /// Files of steps by name.
    pub steps: BTreeMap<String, SourceFile>,
    /// Transforms by name.
    pub transforms: BTreeMap<String, SourceFile>,
    /// Files of jq functions by name.
    pub functions: BTreeMap<String, SourceFile>,
    /// Schema files by their path below the folder of schemas.
    pub schemas: Files,
}

impl Sources {
    /// Reads the files of a project. Unreadable files are absent, and reported in `wrong`.
    pub fn read(folder: &Path, directories: &Directories, wrong: &mut Vec<Diagnostic>) -> Self {
        let mut named = |below: &str| {
            let mut names = BTreeMap::new();
            for (path, file) in files::below(folder, below, &[".yaml", ".yml"], wrong) {
                match files::name(&path, &file) {
                    Ok(Some(name)) => drop(names.insert(name, file)),
                    Ok(None) => {}
                    Err(found) => wrong.push(found),
                }
            }
            names
        };
        let routes = named(&directories.routes);
        let steps = named(&directories.steps);
        let transforms = named(&directories.transforms);
        let functions = files::below(folder, &directories.transforms, &[".jq"], wrong).into_iter();
        let functions =
            functions.filter_map(|(path, file)| Some((path.strip_suffix(".jq")?.to_owned(), file))).collect();
        Self { routes, steps, transforms, functions, schemas: files::schemas(folder, &directories.schemas, wrong) }
    }
}

impl Project {
    /// Reads and compiles `trunkline.yaml`, `schemas/`, `transforms/`, `steps/` and `routes/` of a folder.
    pub fn load(folder: &Path, environment: &Environment) -> Self {
        let (settings, mut wrong) = match Settings::load(folder, environment) {
            Ok(settings) => (settings, Vec::new()),
            Err(wrong) => (Settings::unknown(), wrong),
        };
        let is_known = wrong.is_empty();
        let sources = Sources::read(folder, &settings.directories, &mut wrong);
        let mut project = Self::compile(settings, &sources, wrong);
        if !is_known {
            // Routes may refer to listeners, callers, targets and values that the broken settings have.
            project
                .diagnostics
                .retain(|found| found.code != codes::HTTP_UNKNOWN && !found.message.contains("`$values."));
        }
        project
    }

    /// Compiles files that are already in memory. `diagnostics` contains the errors of earlier stages.
    pub fn compile(settings: Settings, sources: &Sources, mut diagnostics: Vec<Diagnostic>) -> Self {
        if sources.routes.is_empty() {
            let nothing = SourceFile::new(format!("{}/", settings.directories.routes), "");
            let diagnostic = Diagnostic::error(codes::PROJECT_EMPTY, &nothing, 0..0, "the folder holds no routes");
            diagnostics.push(diagnostic.hint("name a project's folder with `--dir`, or write a `routes/NAME.yaml`"));
        }
        let contracts = settings.contracts(sources);
        let commons = commons::compile(&settings, sources, &contracts, &mut diagnostics);
        let mut transforms = Transforms::new();
        let mut broken_transforms = BTreeSet::new();
        for (name, file) in &sources.transforms {
            match Transform::compile_in(Scope::new(&contracts, &commons.definitions), name, file) {
                Ok(transform) => drop(transforms.insert(name.clone(), Arc::new(transform))),
                Err(wrong) => {
                    broken_transforms.insert(name.clone());
                    diagnostics.extend(wrong);
                }
            }
        }
        let (sub_routes, wrong) = SubRoutes::read(&sources.steps);
        diagnostics.extend(wrong);
        let names = settings.http.names();
        let library = Library {
            sub_routes: &sub_routes,
            contracts: &contracts,
            transforms: &transforms,
            broken_transforms: &broken_transforms,
            limits: settings.limits.message(),
            store: settings.store.is_some(),
            reply_to: &settings.replies.to,
            queues: settings.queues.sizes(),
            http: names.borrow(),
        };
        let mut plans = Vec::new();
        for (name, file) in &sources.routes {
            let (plan, wrong) = compile_with(name, file, &library, &commons);
            plans.extend(plan.map(Arc::new));
            diagnostics.extend(wrong);
        }
        // The schemas in use are loaded by now. The unused parts of a vendor's description must not stop the routes.
        let of_schemas = contracts.check_leniently();
        let is_reported = |one: &Diagnostic| {
            diagnostics.iter().any(|known| {
                (&known.file.path, &known.span, &known.message) == (&one.file.path, &one.span, &one.message)
            })
        };
        let of_schemas: Vec<Diagnostic> = of_schemas.into_iter().filter(|one| !is_reported(one)).collect();
        diagnostics.extend(of_schemas);
        diagnostics.extend(check_set(plans.iter().map(AsRef::as_ref)));
        diagnostics.extend(settings.connectors().iter().flat_map(|connector| connector.check(&plans)));
        if is_sound(&diagnostics) {
            // These warnings would only distract from errors, which cause most of them.
            diagnostics.extend(unused::unused(sources, &contracts));
        }
        sort(&mut diagnostics);
        Self { settings, contracts, transforms, plans, diagnostics }
    }

    /// Checks every mapping and expression against the contracts on both sides. A certain mismatch is an error, and
    /// with `strict` a possible one is a warning. Authors need these checks, but `run` does not.
    pub fn check_mappings(&mut self, strict: bool) {
        let all = || self.plans.iter().flat_map(|plan| plan.uses());
        // The routes know better than the contract of a transform which documents reach it. Differences are reported
        // once.
        let mappings = || all().filter(|one| one.is_mapping());
        let reached: BTreeSet<Arc<str>> = mappings().map(|one| one.place().0).collect();
        let is_open = |one: &Diagnostic| one.code != codes::MAPPING_LACKING || !reached.contains(&one.file.path);
        let transforms = self.transforms.values().flat_map(|transform| transform.check(strict)).filter(is_open);
        let lacking = mappings().flat_map(|one| one.check(strict));
        let lacking: BTreeMap<_, _> = lacking.map(|one| ((one.file.path.clone(), one.span.start), one)).collect();
        let mut uses: BTreeMap<(Arc<str>, usize), Use> = BTreeMap::new();
        for one in all().filter(|one| !one.is_mapping()) {
            // An expression in a file of steps may have several uses.
            let known = uses.remove(&one.place());
            uses.insert(one.place(), known.map_or_else(|| one.clone(), |known| known.join(one)));
        }
        let expressions = uses.values().flat_map(|one| one.check(strict));
        let entrances = self.plans.iter().flat_map(|plan| plan.entrances()).flat_map(|one| one.check(strict));
        let found: Vec<Diagnostic> =
            transforms.chain(lacking.into_values()).chain(expressions).chain(entrances).collect();
        self.diagnostics.extend(found);
        sort(&mut self.diagnostics);
    }

    /// Adds the HTTP settings that do not work as written. `run` only logs these findings, even the errors.
    pub(crate) fn check_http(&mut self, folder: &Path, environment: &Environment) {
        self.diagnostics.extend(http::review(folder, environment, &self.settings, &self.plans));
        sort(&mut self.diagnostics);
    }

    /// Creates the drivers and pumps of the routes. Must be called in the runtime that has the sockets.
    pub(crate) fn links(&self, folder: &Path) -> Result<Links, String> {
        connector::links(folder, &self.settings.connectors(), &self.plans)
    }

    /// Accepts a folder without routes if it holds contracts or transforms. Such a folder can be checked, not run.
    pub fn accept_no_routes(&mut self) {
        let is_no_route = |found: &Diagnostic| found.code == codes::PROJECT_EMPTY;
        let holds_more = !self.transforms.is_empty()
            || self.contracts.names().next().is_some()
            || !self.diagnostics.iter().all(is_no_route);
        if holds_more {
            self.diagnostics.retain(|found| !is_no_route(found));
        }
    }

    /// Returns whether the project has no errors.
    pub fn is_sound(&self) -> bool {
        is_sound(&self.diagnostics)
    }
}

fn is_sound(diagnostics: &[Diagnostic]) -> bool {
    diagnostics.iter().all(|diagnostic| diagnostic.severity < Severity::Error)
}

/// Sorts by file and place. Removes duplicates, which several users of one broken file report.
fn sort(diagnostics: &mut Vec<Diagnostic>) {
    let place = |one: &Diagnostic| (one.file.path.clone(), one.span.start, one.code, one.message.clone());
    diagnostics.sort_by_cached_key(place);
    diagnostics.dedup();
}
