//! All JSON and YAML files of a project, and the schemas that references name in them.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use crate::contract::catalog::{Catalog, Kind};
use crate::contract::place::{from_location, join, nearest, relative};
use crate::diagnostic::{Diagnostic, codes, did_you_mean};
use crate::format::json::pointer;
use crate::format::percent::decoded;
use crate::message::Value;

use super::lint::REFERENCES;
use super::openapi;
use super::pattern::Patterns;
use super::resources::{Base, Resource, Resources, written_id};
use super::source::{Source, below};

/// The parsed files, by path and by `$id`.
#[derive(Debug)]
pub(crate) struct Sources {
    catalog: Arc<Catalog>,
    parsed: BTreeMap<Arc<str>, Result<Source, Diagnostic>>,
    /// The files that have a schema with this URI, or whose `$id` is written in this way.
    ids: HashMap<String, Vec<Arc<str>>>,
    pub(super) patterns: Arc<Patterns>,
}

/// The place of a schema.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Location {
    pub(crate) path: Arc<str>,
    /// The JSON Pointer in the file.
    pub(crate) at: String,
}

/// The reason why a reference names no schema.
pub(super) enum Unresolved {
    /// The reference names a meta-schema, which the engine has built in.
    BuiltIn,
    /// The file has a syntax error.
    Broken(Arc<str>),
    Wrong {
        message: String,
        hint: Option<String>,
    },
}

impl Unresolved {
    /// Returns the diagnostic for the reference at a pointer of a file.
    pub(super) fn diagnostic(self, sources: &Sources, source: &Source, at: &str) -> Option<Diagnostic> {
        match self {
            Self::BuiltIn => None,
            Self::Broken(path) => sources.get(&path)?.as_ref().err().cloned(),
            Self::Wrong { message, hint } => {
                let found = Diagnostic::error(codes::CONTRACT_REFERENCE, &source.file, source.span(at), message);
                Some(Diagnostic { hint, ..found })
            }
        }
    }
}

impl Sources {
    /// Parses every JSON and YAML file, and translates the schemas of OpenAPI files.
    pub(crate) fn new(catalog: &Arc<Catalog>) -> Self {
        let files = catalog.files_of(Kind::Json).map(|(path, file)| (path.clone(), Source::parse(path, file)));
        let parsed: BTreeMap<_, _> = files.collect();
        let mut ids: HashMap<String, Vec<Arc<str>>> = HashMap::new();
        for (path, source) in &parsed {
            let Ok(source) = source else { continue };
            let uris = source.resources.iter().map(|resource| resource.base.uri.as_str());
            for id in uris.chain(written_id(&source.value)) {
                ids.entry(id.to_owned()).or_default().push(path.clone());
            }
        }
        let mut sources = Self { catalog: Arc::clone(catalog), parsed, ids, patterns: Arc::default() };
        // A translation reads other files as they are written, so no file is replaced before all are translated.
        let described = sources.iter().filter(|(_, source)| openapi::is_openapi(&source.value));
        let translate =
            |(path, source): (&Arc<str>, &Source)| (path.clone(), openapi::translate(&sources, path, source));
        let translated: Vec<_> = described.map(translate).collect();
        for (path, (value, description)) in translated {
            if let Some(Ok(source)) = sources.parsed.get_mut(&path) {
                source.resources = Resources::new(&path, &value, &[]);
                (source.value, source.description) = (value, Some(description));
            }
        }
        sources
    }

    /// Returns the parsed file at a path, or the syntax error in the file.
    pub(crate) fn get(&self, path: &str) -> Option<&Result<Source, Diagnostic>> {
        self.parsed.get(path)
    }

    /// Returns the parsed file at a path, if it has no syntax error.
    pub(crate) fn source(&self, path: &str) -> Option<&Source> {
        self.get(path)?.as_ref().ok()
    }

    /// Returns the files without syntax errors.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Arc<str>, &Source)> {
        self.parsed.iter().filter_map(|(path, source)| Some((path, source.as_ref().ok()?)))
    }

    /// Returns the schema at a location, and its file.
    pub(super) fn schema(&self, location: &Location) -> Option<(&Source, &Value)> {
        let source = self.source(&location.path)?;
        Some((source, pointer::resolve(&source.value, &location.at)?))
    }

    /// Returns the files that a file refers to, from any level of nesting.
    pub(crate) fn named_in(&self, path: &str) -> Vec<&str> {
        let Some(source) = self.source(path) else { return Vec::new() };
        if let Some(description) = &source.description {
            return description.parts().into_iter().chain(description.outside()).collect();
        }
        let mut found = Vec::new();
        let mut values = vec![(&source.value, String::new())];
        while let Some((value, at)) = values.pop() {
            for reference in REFERENCES.iter().filter_map(|key| value.get(key)?.as_str()?.split('#').next()) {
                match self.resource(source.resources.base_at(&at), reference) {
                    Ok((path, ..)) => found.push(&**path),
                    Err(Unresolved::Broken(path)) => {
                        found.extend(self.parsed.get_key_value(&path).map(|(path, _)| &**path))
                    }
                    Err(_) => {}
                }
            }
            match value {
                Value::Array(items) => {
                    values.extend(items.iter().zip(0_usize..).map(|(item, index)| (item, format!("{at}/{index}"))))
                }
                Value::Object(members) => values.extend(members.iter().map(|(key, member)| (member, below(&at, key)))),
                _ => {}
            }
        }
        found
    }

    /// Finds the schema that a reference names.
    pub(super) fn resolve(&self, base: &Base, reference: &str) -> Result<Location, Unresolved> {
        let (file, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let (path, source, resource) = self.resource(base, file)?;
        let fragment = decoded(fragment);
        let at = if fragment.is_empty() || fragment.starts_with('/') {
            let at = format!("{}{fragment}", resource.at);
            let exists = pointer::resolve(&source.value, &at).is_some();
            exists.then_some(at).ok_or_else(|| no_pointer(path, source, file, &fragment))?
        } else {
            resource.anchor(&fragment).ok_or_else(|| no_anchor(path, source, file, &fragment))?.to_owned()
        };
        Ok(Location { path: path.clone(), at })
    }

    /// Finds the resource that a reference without a fragment names.
    fn resource(&self, base: &Base, file: &str) -> Result<(&Arc<str>, &Source, &Resource), Unresolved> {
        let uri = base.join(file);
        if uri.as_deref().is_some_and(|uri| uri.contains("://json-schema.org/") && !self.ids.contains_key(uri)) {
            return Err(Unresolved::BuiltIn);
        }
        let path = self.path_of(base, file, uri.as_deref()).and_then(|path| self.parsed.get_key_value(path.as_str()));
        let (path, source) = path.ok_or_else(|| self.no_file(base, file))?;
        let source = source.as_ref().map_err(|_| Unresolved::Broken(path.clone()))?;
        let named = source.resources.iter().find(|resource| Some(&resource.base.uri) == uri.as_ref());
        Ok((path, source, named.unwrap_or(source.resources.get(0))))
    }

    /// Returns the file that a reference names. `uri` is the reference as an absolute URI. If the standard finds no
    /// file, the reference is read in the ways that common tools allow.
    fn path_of(&self, base: &Base, reference: &str, uri: Option<&str>) -> Option<String> {
        let exists = |path: &String| self.parsed.contains_key(path.as_str());
        let with_id = |id: &str| Some(nearest(&base.path, self.ids.get(id)?.iter().map(AsRef::as_ref))?.to_owned());
        let beside = || join(&base.path, &decoded(reference)).filter(exists);
        let standard = |uri: &str| {
            let at_path = || from_location(uri).filter(exists);
            with_id(uri).or_else(at_path).or_else(|| self.catalog.mapped(uri).filter(exists))
        };
        uri.and_then(standard).or_else(beside).or_else(|| self.beside_an_id(uri?)).or_else(|| with_id(reference))
    }

    /// Finds a file whose path relates to that of another file as the URI relates to the `$id` of that file.
    fn beside_an_id(&self, uri: &str) -> Option<String> {
        let mut bases = self.iter().map(|(_, source)| &source.resources.get(0).base).filter(|base| !base.is_local());
        bases.find_map(|base| {
            let (folder, _) = base.uri.rsplit_once('/')?;
            let path = join(&base.path, uri.strip_prefix(folder)?.strip_prefix('/')?)?;
            self.parsed.contains_key(path.as_str()).then_some(path)
        })
    }

    fn no_file(&self, base: &Base, file: &str) -> Unresolved {
        let name_of = |path: &'_ str| path.rsplit('/').next().unwrap_or_default().to_owned();
        let name = name_of(file);
        let others = || self.parsed.keys().map(AsRef::as_ref).filter(|path: &&str| *path != base.path);
        let names: Vec<String> = others().map(name_of).collect();
        let meant = names.iter().find(|known| **known == name).map(String::as_str);
        let meant = meant.or_else(|| did_you_mean(&name, names.iter().map(String::as_str)));
        let known = meant.and_then(|meant| others().find(|path| name_of(path) == meant));
        let hint = match known {
            _ if file.contains("://") => Catalog::mapping_hint(file, known),
            Some(known) => format!("did you mean `{}`?", relative(&base.path, known)),
            None => "use a path relative to this file, with the extension `.json`".to_owned(),
        };
        Unresolved::Wrong { message: format!("`{file}` is not a file in `schemas/`"), hint: Some(hint) }
    }
}

fn no_pointer(path: &str, source: &Source, file: &str, fragment: &str) -> Unresolved {
    let meant = || {
        let (parent, last) = fragment.rsplit_once('/')?;
        let Some(Value::Object(members)) = pointer::resolve(&source.value, parent) else { return None };
        let name = did_you_mean(last, members.keys().map(|key| key.as_str()))?;
        Some(format!("did you mean `{file}#{parent}/{name}`?"))
    };
    Unresolved::Wrong { message: format!("`{fragment}` does not exist in `{path}`"), hint: meant() }
}

fn no_anchor(path: &str, source: &Source, file: &str, name: &str) -> Unresolved {
    let named = source.definitions().into_iter().find(|at| at.rsplit('/').next() == Some(name));
    Unresolved::Wrong {
        message: format!("`{path}` has no `$anchor` with the name `{name}`"),
        hint: named.map(|at| format!("write `{file}#{at}`")),
    }
}
