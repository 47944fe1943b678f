//! The files that an XSD or a WSDL needs. Only files in memory are used.

use std::collections::BTreeSet;

use crate::contract::catalog::{Catalog, Kind};
use crate::contract::place::{join, nearness, relative};
use crate::diagnostic::{Diagnostic, SourceFile, codes, did_you_mean};
use crate::format::percent::decoded;
use crate::message::Text;

use super::built_in;
use super::survey::{Link, Survey, Unit};

/// An XSD or a WSDL.
#[derive(Clone, Copy)]
pub(super) struct File<'c> {
    pub(super) path: &'c str,
    pub(super) source: &'c SourceFile,
    pub(super) survey: &'c Survey,
}

/// A file and all files that it needs.
pub(crate) struct Closure<'c> {
    catalog: &'c Catalog,
    /// The first file is the one that was asked for.
    pub(super) files: Vec<File<'c>>,
    /// The files that no `schemaLocation` leads to. The engine gets them directly.
    pub(super) direct: BTreeSet<&'c str>,
}

impl<'c> Closure<'c> {
    pub(crate) fn of(catalog: &'c Catalog, path: &str) -> Self {
        let mut closure = Self { catalog, files: Vec::new(), direct: BTreeSet::new() };
        closure.add_directly(closure.file(path));
        let mut next = 0;
        loop {
            while let Some(file) = closure.files.get(next).copied() {
                next += 1;
                for link in file.survey.definitions.iter().flat_map(|definitions| &definitions.imports) {
                    closure.add_directly(closure.linked(file, link));
                }
                for link in
                    file.survey.units.iter().flat_map(|unit| &unit.directives).filter_map(|one| one.location.as_ref())
                {
                    match closure.linked(file, link) {
                        Some(wsdl) if wsdl.survey.is_wsdl() => closure.add_directly(Some(wsdl)),
                        found => closure.add(found),
                    }
                }
            }
            // The search by namespace comes last, so that it never competes with a location.
            closure.by_namespace().into_iter().for_each(|file| closure.add_directly(Some(file)));
            if next == closure.files.len() {
                return closure;
            }
        }
    }

    /// Returns the paths of all files.
    pub(crate) fn paths(&self) -> BTreeSet<&'c str> {
        self.files.iter().map(|file| file.path).collect()
    }

    /// Returns all schemas with their files.
    pub(super) fn units(&self) -> impl Iterator<Item = (File<'c>, &'c Unit)> {
        self.files.iter().flat_map(|file| file.survey.units.iter().map(|unit| (*file, unit)))
    }

    /// Returns whether one of the files has a schema for a namespace.
    pub(super) fn has(&self, namespace: &str) -> bool {
        self.units().any(|(_, unit)| unit.namespace == namespace)
    }

    /// Returns the file at a location.
    pub(super) fn linked(&self, from: File<'c>, link: &Link) -> Option<File<'c>> {
        // Tools on Windows write backslashes.
        let spellings = [link.to.to_string(), decoded(&link.to).replace('\\', "/")];
        let paths = spellings.iter().filter_map(|location| join(from.path, location));
        paths.chain(self.catalog.mapped(&link.to)).find_map(|path| self.file(&path))
    }

    /// Returns the errors in the WSDLs, and the locations without a file. An import needs no file if its namespace is
    /// loaded anyway.
    pub(super) fn errors(&self) -> Vec<Diagnostic> {
        let mut found: Vec<Diagnostic> = self.files.iter().filter_map(|file| file.survey.error.clone()).collect();
        for file in &self.files {
            let is_supplied = |namespace: &Text| built_in::has(namespace) || self.has(namespace);
            let directives = file.survey.units.iter().flat_map(|unit| &unit.directives);
            let needed = directives.filter(|one| !one.namespace.as_ref().is_some_and(is_supplied));
            let imports = file.survey.definitions.iter().flat_map(|definitions| &definitions.imports);
            let links = needed.filter_map(|one| one.location.as_ref()).chain(imports);
            found.extend(links.filter(|link| self.linked(*file, link).is_none()).map(|link| self.missing(*file, link)));
        }
        found
    }

    fn file(&self, path: &str) -> Option<File<'c>> {
        self.catalog.survey(path).map(|(path, source, survey)| File { path, source, survey })
    }

    fn add(&mut self, file: Option<File<'c>>) {
        self.files.extend(file.filter(|file| self.files.iter().all(|known| known.path != file.path)));
    }

    fn add_directly(&mut self, file: Option<File<'c>>) {
        self.direct.extend(file.map(|file| file.path));
        self.add(file);
    }

    /// Returns the files for the first namespace that a schema uses, and imports without a location.
    fn by_namespace(&self) -> Vec<File<'c>> {
        let mut needs = self.units().flat_map(|(file, unit)| unit.uses.iter().map(move |used| (file, unit, used)));
        let found = needs.find_map(|(file, unit, (namespace, names))| {
            let mut imports = unit.directives.iter().filter(|one| one.namespace.as_ref() == Some(namespace));
            // A WSDL often has no import at all.
            let is_open = imports.next().map_or(file.survey.is_wsdl(), |import| import.location.is_none());
            let files = (is_open && !self.has(namespace)).then(|| self.defining(file, namespace, names))?;
            files.iter().any(|new| self.files.iter().all(|known| known.path != new.path)).then_some(files)
        });
        found.unwrap_or_default()
    }

    /// Returns the file that the settings name for a namespace, or else the nearest XSDs that define these names.
    fn defining(&self, from: File<'c>, namespace: &Text, names: &BTreeSet<Text>) -> Vec<File<'c>> {
        if let Some(mapped) = self.catalog.mapped(namespace).and_then(|path| self.file(&path)) {
            return vec![mapped];
        }
        let is_of_namespace = |file: &File<'_>| {
            !file.survey.is_wsdl() && file.survey.units.iter().all(|unit| unit.namespace == *namespace)
        };
        let all = self.catalog.files_of(Kind::Xml).filter_map(|(path, _)| self.file(path));
        let mut files: Vec<File<'c>> =
            all.filter(|file| !built_in::is_of_engine(namespace) && is_of_namespace(file)).collect();
        let best = files.iter().map(|file| nearness(from.path, file.path)).max();
        files.retain(|file| Some(nearness(from.path, file.path)) == best);
        let defines = |file: &File<'_>| file.survey.units.iter().any(|unit| !unit.defines.is_disjoint(names));
        // The names can also be in a file without a namespace that one of them includes.
        if files.iter().any(defines) {
            files.retain(defines);
        }
        files
    }

    fn missing(&self, from: File<'_>, link: &Link) -> Diagnostic {
        let location = link.to.as_str();
        let message = format!("`{location}` is not a file in `schemas/`");
        let diagnostic = Diagnostic::error(codes::CONTRACT_REFERENCE, from.source, link.value.clone(), message);
        let name = location.rsplit('/').next().unwrap_or(location);
        let others = || self.catalog.files_of(Kind::Xml).map(|(path, _)| &**path).filter(|known| *known != from.path);
        let same_name = others().find(|known| known.rsplit('/').next() == Some(name));
        let known = same_name.or_else(|| did_you_mean(&join(from.path, location)?, others()));
        diagnostic.hint(match known {
            _ if location.contains("://") => Catalog::mapping_hint(location, known),
            Some(known) => format!("write `schemaLocation=\"{}\"`", relative(from.path, known)),
            None => "add the file, or correct the path, which is relative to this file".to_owned(),
        })
    }
}
