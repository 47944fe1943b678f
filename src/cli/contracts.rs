//! Resolves a contract argument: a name in the project, or the path of a schema file.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use crate::config::{Environment, Settings, Sources, files};
use crate::contract::{Contract, Registry, ResolveError, file};
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::message::Limits;

use super::{Exit, output};

/// Maximum number of files that are read for one schema file.
const MOST_FILES: usize = 2_000;

/// A contract and the limits for reading its documents.
pub(super) struct Found {
    pub(super) contract: Arc<Contract>,
    pub(super) limits: Limits,
}

/// The schema files that an argument can name.
pub(super) struct Scope {
    registry: Registry,
    /// The argument as a reference into the registry.
    reference: String,
    limits: Limits,
    /// The errors of the schema files that cannot be read.
    unreadable: Vec<Diagnostic>,
}

/// Finds the contract that an argument names, and reports an error if there is none.
pub(super) fn find(folder: &Path, argument: &str) -> Result<Found, Exit> {
    let scope = Scope::of(folder, argument)?;
    let contract = scope.registry.resolve(&scope.reference).map_err(|error| scope.refuse(&error))?;
    Ok(Found { contract, limits: scope.limits })
}

impl Scope {
    /// Reads the files for an argument.
    ///
    /// Before a `#root`, an argument can be the path of a schema file. It is one if it ends in `.xsd` or `.json`, or if
    /// such a file exists. That file and the files that it references are read from their own folders, without the
    /// project.
    pub(super) fn of(folder: &Path, argument: &str) -> Result<Self, Exit> {
        let (path, root) = argument.split_at(argument.find('#').unwrap_or(argument.len()));
        let is_file = Path::new(path).is_file()
            && (file::has_schema_extension(path) || files::has_schema_content(Path::new(path)));
        if file::is_plain(path) || is_file {
            let (registry, name) = standalone(Path::new(path))?;
            return Ok(Self { registry, reference: name + root, limits: Limits::default(), unreadable: Vec::new() });
        }
        let settings = Settings::load(folder, &Environment::offline()).map_err(|wrong| {
            output::diagnostics(&wrong);
            output::misuse("the settings are broken", None)
        })?;
        let mut unreadable = Vec::new();
        let sources = Sources::read(folder, &settings.directories, &mut unreadable);
        // Only the schema files matter here. `check` reports errors in the other files.
        unreadable.retain(|found| found.file.path.starts_with(&settings.directories.schemas));
        let (registry, limits) = (settings.contracts(&sources), settings.limits.message());
        Ok(Self { registry, reference: argument.to_owned(), limits, unreadable })
    }

    /// Checks the contract. If the argument names a whole OpenAPI file, checks all its schemas.
    pub(super) fn check(&self) -> Result<(), Exit> {
        let Self { registry, reference, .. } = self;
        let check = || match registry.resolve(reference) {
            Err(error) if error.code == codes::CONTRACT_ROOT && !reference.contains('#') => registry
                .roots(reference)?
                .iter()
                .try_for_each(|root| registry.resolve(&format!("{reference}#{root}")).map(drop)),
            resolved => resolved.map(drop),
        };
        check().map_err(|error| self.refuse(&error))
    }

    fn refuse(&self, error: &ResolveError) -> Exit {
        output::diagnostics(&[&self.unreadable[..], &error.diagnostics].concat());
        let general = "a contract is a path below `schemas/` without its extension, or the path of a schema file";
        output::misuse(&format!("{} ({})", error.message, error.code), Some(error.hint.as_deref().unwrap_or(general)))
    }
}

/// Returns a registry with a schema file and the files that it references, and the name of the schema file in it.
fn standalone(path: &Path) -> Result<(Registry, String), Exit> {
    let unreadable = |message: &str| output::misuse(message, Some("name a schema file, such as `order.xsd`"));
    let absolute = std::path::absolute(path)
        .map_err(|error| unreadable(&format!("`{}` cannot be read: {error}", path.display())))?;
    let first = normal(&absolute);
    let mut read = BTreeMap::new();
    let mut open = vec![first.clone()];
    while let Some(next) = open.pop() {
        if read.contains_key(&next) || read.len() >= MOST_FILES {
            continue;
        }
        let named = if next == first { path } else { &next };
        let text = match files::read_schema(Path::new(""), &named.to_string_lossy()) {
            Ok(file) => file.text,
            Err(found) if next == first => return Err(unreadable(&found.message)),
            // The compiler reports the reference to the missing file.
            Err(_) => continue,
        };
        open.extend(references(&text).filter_map(|reference| Some(normal(&next.parent()?.join(reference)))));
        if next == first && text.contains("import") {
            // An import without a location can mean any XSD in the same folder.
            let beside =
                first.parent().and_then(|folder| std::fs::read_dir(folder).ok()).into_iter().flatten().flatten();
            open.splice(
                ..0,
                beside.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|ending| ending == "xsd")),
            );
        }
        read.insert(next, text);
    }
    let folder = common_folder(read.keys());
    let below = |path: &Path| {
        let path = path.strip_prefix(&folder).unwrap_or(path);
        path.iter().map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
    };
    let name = below(&first);
    let name = [".xsd", ".json"].iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(&name).to_owned();
    let file = |(path, text): (PathBuf, Arc<str>)| {
        let below = below(&path);
        (Arc::from(below.as_str()), SourceFile::new(below, text))
    };
    Ok((Registry::new(read.into_iter().map(file).collect()), name))
}

/// Returns the local files that a schema references: by `schemaLocation`, by the `location` of a WSDL, or by `$ref`.
///
/// This only decides which files are read. The compiler validates the references.
fn references(text: &str) -> impl Iterator<Item = &str> {
    let marks = ["schemaLocation", "location", "$ref"];
    marks.into_iter().flat_map(|mark| text.split(mark).skip(1)).filter_map(|after| {
        let after = after.trim_start_matches(['"', '\'']).trim_start().strip_prefix(['=', ':'])?.trim_start();
        let value = match after.chars().next()? {
            quote @ ('"' | '\'') => after.get(1..)?.split(quote).next()?,
            _ => after.split([' ', ',', '}', '\r', '\n']).next()?,
        };
        let value = value.split('#').next()?;
        (!value.is_empty() && !value.contains("://")).then_some(value)
    })
}

/// Removes `.` and `..` from an absolute path.
fn normal(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => drop(normal.pop()),
            Component::CurDir => {}
            part => normal.push(part),
        }
    }
    normal
}

fn common_folder<'a>(paths: impl Iterator<Item = &'a PathBuf>) -> PathBuf {
    let mut folders = paths.map(|path| path.parent().unwrap_or(path));
    let first = folders.next().unwrap_or(Path::new("")).to_owned();
    folders.fold(first, |common, folder| {
        common.components().zip(folder.components()).take_while(|(a, b)| a == b).map(|(part, _)| part).collect()
    })
}
