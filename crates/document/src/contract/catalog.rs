//! The schema files of a project: their kinds, their names, and the URLs that stand for them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use crate::diagnostic::SourceFile;
use crate::format::percent::decoded;

use super::file::{has_extension, is_plain};
use super::json::is_openapi_yaml;
use super::place::join;
use super::xsd::Survey;
use super::{Files, Locations};

/// The language of the schemas in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// JSON Schema or OpenAPI, as JSON or YAML.
    Json,
    /// An XSD or a WSDL.
    Xml,
}

impl Kind {
    pub(crate) fn of(path: &str) -> Self {
        if has_extension(path, ".json") || is_yaml(path) { Self::Json } else { Self::Xml }
    }
}

fn is_yaml(path: &str) -> bool {
    has_extension(path, ".yaml") || has_extension(path, ".yml")
}

/// Returns a path without its extension.
pub(crate) fn stem(path: &str) -> &str {
    path.rsplit_once('.').filter(|(_, extension)| !extension.contains('/')).map_or(path, |(stem, _)| stem)
}

/// The files of a registry.
#[derive(Debug)]
pub(crate) struct Catalog {
    files: Files,
    locations: Locations,
    surveys: BTreeMap<Arc<str>, OnceLock<Survey>>,
}

impl Catalog {
    pub(crate) fn new(files: Files, locations: Locations) -> Self {
        let surveys = files.keys().filter(|path| Kind::of(path) == Kind::Xml);
        Self { surveys: surveys.map(|path| (path.clone(), OnceLock::new())).collect(), files, locations }
    }

    pub(crate) fn files(&self) -> &Files {
        &self.files
    }

    pub(crate) fn files_of(&self, kind: Kind) -> impl Iterator<Item = (&Arc<str>, &SourceFile)> {
        self.files.iter().filter(move |(path, _)| Kind::of(path) == kind)
    }

    /// Returns the files that are contracts. Other YAML files only count if something refers to them.
    pub(crate) fn contracts(&self) -> impl Iterator<Item = &str> {
        self.files.iter().filter(|(path, file)| !is_yaml(path) || is_openapi_yaml(&file.text)).map(|(path, _)| &**path)
    }

    /// Returns the files that a name can mean. `.json` and `.xsd` have priority. Any other file can also be named
    /// with its extension.
    pub(crate) fn named(&self, name: &str) -> Vec<&str> {
        let from_name = self.files.range::<str, _>((std::ops::Bound::Included(name), std::ops::Bound::Unbounded));
        let similar = from_name.map(|(path, _)| &**path).take_while(|path| path.starts_with(name));
        let found: Vec<&str> =
            similar.filter(|path| stem(path) == name || (*path == name && !is_plain(path))).collect();
        let has_plain = found.iter().any(|path| is_plain(path));
        found.into_iter().filter(|path| is_plain(path) == has_plain).collect()
    }

    /// Returns the shortest name of a file.
    pub(crate) fn name<'p>(&self, path: &'p str) -> &'p str {
        if is_plain(path) || self.named(stem(path)) == [path] { stem(path) } else { path }
    }

    /// Returns the facts about an XSD or a WSDL.
    pub(crate) fn survey(&self, path: &str) -> Option<(&Arc<str>, &SourceFile, &Survey)> {
        let ((path, survey), file) = self.surveys.get_key_value(path).zip(self.files.get(path))?;
        Some((path, file, survey.get_or_init(|| Survey::of(path, file))))
    }

    /// Returns the path that the settings give for a URL or a namespace.
    pub(crate) fn mapped(&self, url: &str) -> Option<String> {
        if let Some(path) = self.locations.get(url).filter(|path| self.files.contains_key(path.as_str())) {
            return Some(path.clone());
        }
        // A longer prefix comes after a shorter one.
        let (prefix, folder) =
            self.locations.iter().rfind(|(prefix, _)| prefix.ends_with('/') && url.starts_with(*prefix))?;
        join("", &format!("{folder}/{}", decoded(url.strip_prefix(prefix)?)))
    }

    /// Returns the hint for a URL without a file. `known` is a file that probably is its copy.
    pub(crate) fn mapping_hint(url: &str, known: Option<&str>) -> String {
        let setting = format!("`schemas: {{ locations: {{ '{url}': {} }} }}`", known.unwrap_or("FILE"));
        match known {
            Some(_) => format!("schemas are not downloaded: name the copy in the settings, with {setting}"),
            None => format!("schemas are not downloaded: save a copy in `schemas/`, and add {setting} to the settings"),
        }
    }
}
