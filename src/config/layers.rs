//! The layers of the settings: included files, `trunkline.yaml`, and the environment. Each overrides those before it. The
//! crate `config` merges them.
//!
//! Every value keeps its place, so that an error is reported where it was made, in any layer.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use config::{Config, ConfigError, Map, Source, Value, ValueKind};

use crate::diagnostic::yaml::{self, Spanned};
use crate::diagnostic::{Diagnostic, SourceFile, codes};

use super::environment::Environment;
use super::include;
use super::raw::Raw;
use super::values::{self, is_value};

/// The name of the virtual file with the variables.
const ENVIRONMENT: &str = "the environment";

/// The place of a value or a key.
#[derive(Clone, Debug)]
pub(super) struct Place {
    pub(super) file: SourceFile,
    pub(super) span: Range<usize>,
}

/// The places of a value and its key. The path of a value consists of its keys and list positions.
#[derive(Clone, Debug)]
pub(super) struct Places {
    pub(super) key: Place,
    pub(super) value: Place,
    /// Whether the value comes from the environment or a secret. It is text for any type, and is never shown.
    pub(super) is_hidden: bool,
}

/// The merged settings before they are decoded.
#[derive(Debug)]
pub(super) struct Layers {
    pub(super) root: Value,
    pub(super) places: BTreeMap<Vec<String>, Places>,
    /// The values that the checks cannot judge, because their secrets are absent.
    pub(super) unchecked: Vec<Vec<String>>,
    /// The main file as a whole.
    whole: Place,
}

/// A key with its value.
pub(super) type Entry = (Spanned<String>, Spanned<Raw>);

/// A parsed file of settings.
#[derive(Clone, Debug)]
pub(super) struct SettingsFile {
    pub(super) file: SourceFile,
    pub(super) entries: Arc<[Entry]>,
    span: Range<usize>,
}

impl SettingsFile {
    /// Parses a file, which may be empty.
    pub(super) fn parse(file: &SourceFile) -> Result<Self, Vec<Diagnostic>> {
        let Spanned { value, span } = yaml::parse(file)?;
        let entries = match value {
            Raw::Null => Vec::new(),
            Raw::Map(entries) => entries,
            _ => {
                let found = Diagnostic::error(codes::YAML_WRONG_TYPE, file, span, "expected a map of settings");
                return Err(vec![found.hint("write sections such as `broker:`")]);
            }
        };
        Ok(Self { file: file.clone(), entries: entries.into(), span })
    }
}

impl Layers {
    /// Reads one file, and overrides it with the variables of the environment.
    pub(super) fn read(file: &SourceFile, environment: &Environment) -> Result<Self, Vec<Diagnostic>> {
        Self::merge(Vec::new(), SettingsFile::parse(file)?, environment)
    }

    /// Does the same on top of the files that it includes from a project's folder.
    pub(super) fn with_includes(
        file: &SourceFile,
        environment: &Environment,
        folder: &Path,
    ) -> Result<Self, Vec<Diagnostic>> {
        let main = SettingsFile::parse(file)?;
        Self::merge(include::read(folder, &main)?, main, environment)
    }

    fn merge(
        included: Vec<SettingsFile>,
        main: SettingsFile,
        environment: &Environment,
    ) -> Result<Self, Vec<Diagnostic>> {
        let whole = Place { file: main.file.clone(), span: main.span.clone() };
        let places = Arc::new(Mutex::new(BTreeMap::new()));
        let layer = |SettingsFile { file, entries, .. }| FileLayer { file, entries, places: Arc::clone(&places) };
        let of_files =
            included.into_iter().chain([main]).map(layer).fold(Config::builder(), |all, one| all.add_source(one));
        let of_environment = EnvironmentLayer { environment: environment.clone(), places: Arc::clone(&places) };
        let root = of_files.add_source(of_environment).build().map_err(|error| {
            vec![
                Diagnostic::error(codes::SETTING_INVALID, &whole.file, 0..0, error.to_string())
                    .hint("correct the variable"),
            ]
        })?;
        let places = std::mem::take(&mut *places.lock().unwrap_or_else(PoisonError::into_inner));
        Ok(Self { root: root.cache, places, unchecked: Vec::new(), whole })
    }

    /// Returns an error about a setting, unless an absent secret may be its cause.
    pub(super) fn error(&self, path: &[&str], message: String) -> Option<Diagnostic> {
        let is_related = |other: &Vec<String>| other.iter().zip(path).all(|(one, other)| one == other);
        if self.unchecked.iter().any(is_related) {
            return None;
        }
        let Place { file, span } = self.place_of(path);
        let found = Diagnostic::error(codes::SETTING_INVALID, file, span.clone(), message);
        let inner = self.places.iter().filter(|(other, _)| other.len() > path.len() && is_related(other));
        let mut files = inner.map(|(_, places)| &places.value.file.path);
        Some(match files.find(|other| **other != file.path && &***other != ENVIRONMENT) {
            Some(other) => found.label(format!("`{other}` also has values of this setting")),
            None => found,
        })
    }

    /// Returns the place of a value, or of the innermost map around it that has one.
    pub(super) fn place_of<K: AsRef<str>>(&self, path: &[K]) -> &Place {
        let mut path: Vec<String> = path.iter().map(|key| key.as_ref().to_owned()).collect();
        loop {
            if let Some(places) = self.places.get(&path) {
                return &places.value;
            }
            if path.pop().is_none() {
                return &self.whole;
            }
        }
    }
}

type Known = Arc<Mutex<BTreeMap<Vec<String>, Places>>>;

/// The values of a file.
#[derive(Clone, Debug)]
struct FileLayer {
    file: SourceFile,
    entries: Arc<[Entry]>,
    places: Known,
}

impl FileLayer {
    fn table(&self, entries: &[Entry], path: &mut Vec<String>) -> Map<String, Value> {
        let entry = |(key, value): &Entry| {
            path.push(key.value.clone());
            let read = self.value(value, &key.span, path);
            path.pop();
            (key.value.clone(), read)
        };
        entries.iter().map(entry).collect()
    }

    /// Records the places of a value. A map extends that of an earlier file, and any other value replaces it.
    fn record(&self, path: &[String], places: Places, is_map: bool) {
        let mut known = self.places.lock().unwrap_or_else(PoisonError::into_inner);
        if known.contains_key(path) {
            let is_inner = |other: &Vec<String>| other.len() > path.len() && other.starts_with(path);
            if is_map && known.keys().any(is_inner) {
                return;
            }
            known.retain(|other, _| !is_inner(other));
        }
        known.insert(path.to_vec(), places);
    }

    fn value(&self, raw: &Spanned<Raw>, key: &Range<usize>, path: &mut Vec<String>) -> Value {
        let at = |span: &Range<usize>| Place { file: self.file.clone(), span: span.clone() };
        let places = Places { key: at(key), value: at(&raw.span), is_hidden: false };
        self.record(path, places, matches!(raw.value, Raw::Map(_)));
        let kind = match &raw.value {
            Raw::Null => ValueKind::Nil,
            Raw::Bool(value) => ValueKind::Boolean(*value),
            Raw::Int(value) => ValueKind::I64(*value),
            Raw::Float(value) => ValueKind::Float(*value),
            Raw::Text(value) => ValueKind::String(value.clone()),
            Raw::List(items) => {
                let item = |(position, item): (usize, &Spanned<Raw>)| {
                    path.push(position.to_string());
                    let read = self.value(item, &item.span, path);
                    path.pop();
                    read
                };
                ValueKind::Array(items.iter().enumerate().map(item).collect())
            }
            Raw::Map(entries) => ValueKind::Table(self.table(entries, path)),
        };
        let (line, column) = self.file.line_column(raw.span.start);
        Value::new(Some(&format!("{}:{line}:{column}", self.file.path)), kind)
    }
}

impl Source for FileLayer {
    fn clone_into_box(&self) -> Box<dyn Source + Send + Sync> {
        Box::new(self.clone())
    }

    fn collect(&self) -> Result<Map<String, Value>, ConfigError> {
        Ok(self.table(&self.entries, &mut Vec::new()))
    }
}

/// The variables of the environment. Their places are in a virtual file that lists their names. It shows only the
/// texts for `values`, which are no secrets.
#[derive(Clone)]
struct EnvironmentLayer {
    environment: Environment,
    places: Known,
}

impl std::fmt::Debug for EnvironmentLayer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EnvironmentLayer").finish_non_exhaustive()
    }
}

impl Source for EnvironmentLayer {
    fn clone_into_box(&self) -> Box<dyn Source + Send + Sync> {
        Box::new(self.clone())
    }

    fn collect(&self) -> Result<Map<String, Value>, ConfigError> {
        let line = |(name, path, value): (&str, Vec<String>, &str)| match is_value(&path) {
            true => format!("{name}={value}"),
            false => name.to_owned(),
        };
        let lines: Vec<String> = self.environment.overrides().map(line).collect();
        let file = SourceFile::new(ENVIRONMENT, lines.join("\n"));
        let mut known = self.places.lock().unwrap_or_else(PoisonError::into_inner);
        let mut start = 0;
        let value = |((name, mut path, text), line): ((&str, Vec<String>, &str), &String)| {
            let key = Place { file: file.clone(), span: start..start + name.len() };
            let mut places = Places { key: key.clone(), value: key.clone(), is_hidden: true };
            let mut kind = ValueKind::from(text);
            if is_value(&path) {
                (places.value.span, places.is_hidden) = (key.span.end + 1..start + line.len(), false);
                kind = values::overriding(&mut path, text, &known).map_err(|wanted| {
                    ConfigError::Message(format!("`{name}` must be {wanted}, like the value in the file"))
                })?;
            }
            start += line.len() + 1;
            // The value replaces everything that the file has below this path.
            known.retain(|other, _| !other.starts_with(&path));
            for end in 1..path.len() {
                let places = Places { key: key.clone(), value: key.clone(), is_hidden: false };
                known.entry(path.iter().take(end).cloned().collect()).or_insert(places);
            }
            known.insert(path.clone(), places);
            Ok((path.join("."), Value::new(Some(&format!("the environment: {name}")), kind)))
        };
        self.environment.overrides().zip(&lines).map(value).collect()
    }
}
