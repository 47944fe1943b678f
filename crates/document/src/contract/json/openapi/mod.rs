//! OpenAPI 2.0, 3.0 and 3.1 as a source of contracts. Its schemas are translated to draft 2020-12 of JSON Schema.
//!
//! The translation is a document in which each schema has the same pointer as in the file. Other targets of
//! references, such as the parts of a schema and the files of a split description, are added to its `$defs`.

mod discriminator;
mod schema;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use crate::contract::place::{SCHEME, to_location};
use crate::diagnostic::{Diagnostic, codes};
use crate::format::json::pointer;
use crate::format::percent::decoded;
use crate::message::{Members, Text, Value};

use super::source::{Source, below};
use super::sources::{Location, Sources};
use discriminator::Families;
pub(super) use discriminator::select_by_condition;

/// The places of named schemas, in versions 3 and 2.
pub(super) const NAMED: [&str; 2] = ["/components/schemas", "/definitions"];

/// The maximum number of references on the way to a schema.
const MOST_ALIASES: usize = 8;

/// Returns whether a document is an OpenAPI description.
pub(super) fn is_openapi(document: &Value) -> bool {
    version(document).is_some()
}

/// Returns whether a YAML text looks like an OpenAPI description, even if it has a syntax error.
pub(crate) fn is_openapi_yaml(text: &str) -> bool {
    let key = |line: &'_ str| line.split(':').next().map(|key| key.trim_matches(['"', '\'', '{']).to_owned());
    text.lines().filter_map(key).any(|key| key == "openapi" || key == "swagger")
}

/// Returns the key of the version, and the version.
fn version(document: &Value) -> Option<(&'static str, Text)> {
    ["openapi", "swagger"].into_iter().find_map(|key| match document.get(key)? {
        Value::String(version) => Some((key, version.clone())),
        Value::Number(version) => Some((key, version.to_text())),
        _ => None,
    })
}

/// Returns the pointers of the outermost schemas: the named ones, those of bodies, parameters and headers, and the
/// `$defs` of all these.
pub(super) fn schemas(document: &Value) -> Vec<String> {
    let mut found = Description::default();
    find_schemas(document, &mut String::new(), &mut found);
    found.outermost
}

/// Collects the outermost schemas and the aliases. The recursion is no deeper than the file.
fn find_schemas(value: &Value, at: &mut String, found: &mut Description) {
    if let Some(target) = value.get("$ref").and_then(|reference| reference.as_str()?.strip_prefix('#')) {
        found.aliases.push((at.clone(), decoded(target)));
    }
    let holds_schemas = NAMED.contains(&at.as_str());
    // In these objects, the keys are names and not fields.
    let holds_names = ["/headers", "/parameters", "/requestBodies", "/responses"].iter().any(|end| at.ends_with(end));
    let mut visit = |key: &str, inner: &Value| {
        let length = at.len();
        pointer::push(at, key);
        match inner {
            Value::Object(_) | Value::Bool(_) if holds_schemas || (key == "schema" && !holds_names) => {
                found.outermost.push(at.clone());
                if let Some(Value::Object(inner)) = inner.get("$defs") {
                    found.outermost.extend(inner.keys().map(|name| below(&format!("{at}/$defs"), name)));
                }
            }
            _ if !holds_names && ["example", "examples"].contains(&key) => {}
            _ if !holds_names && key.starts_with("x-") && key != "x-webhooks" => {}
            _ => find_schemas(inner, at, found),
        }
        at.truncate(length);
    };
    match value {
        Value::Object(members) => members.iter().for_each(|(key, inner)| visit(key, inner)),
        Value::Array(items) => items.iter().enumerate().for_each(|(index, item)| visit(&index.to_string(), item)),
        _ => {}
    }
}

/// The facts about a translated file.
#[derive(Debug, Default)]
pub(crate) struct Description {
    entries: Vec<Entry>,
    /// The pointers of the outermost schemas. They are the first entries.
    outermost: Vec<String>,
    /// The pointers of references outside of schemas, such as a shared response, with their targets.
    aliases: Vec<(String, String)>,
    /// The rules that have no effect, because they have a mistake.
    warnings: Vec<Diagnostic>,
    /// The error that makes the whole file unusable.
    refusal: Option<Diagnostic>,
}

/// A schema of the translation.
#[derive(Debug)]
struct Entry {
    /// The pointer in the translation.
    at: String,
    origin: Location,
    /// Whether the schema is translated without its discriminator, for the schemas that extend it.
    is_base: bool,
    /// The entries that it refers to.
    uses: Vec<usize>,
    /// The schemas in JSON Schema files that it refers to.
    outside: Vec<Location>,
    errors: Vec<Diagnostic>,
}

impl Description {
    /// Returns the pointers of the outermost schemas.
    pub(crate) fn schemas(&self) -> &[String] {
        &self.outermost
    }

    /// Returns whether a pointer is that of a schema, or of something inside a schema.
    pub(crate) fn contains(&self, at: &str) -> bool {
        self.entry(at).is_some()
    }

    /// Returns the pointer of the schema that a user means: without percent-encoding, and through shared responses.
    pub(crate) fn followed(&self, at: &str) -> String {
        let plain = decoded(at);
        let through = |at: &String| {
            let rest = |alias: &String| at.strip_prefix(alias.as_str()).filter(|rest| rest.starts_with('/'));
            self.aliases.iter().find_map(|(alias, target)| Some(format!("{target}{}", rest(alias)?)))
        };
        let mut all = std::iter::successors(Some(plain), through).take(MOST_ALIASES);
        all.find(|at| self.contains(at)).unwrap_or_else(|| at.to_owned())
    }

    /// Returns the errors and warnings of all schemas.
    pub(crate) fn diagnostics(&self) -> impl Iterator<Item = &Diagnostic> {
        self.entries.iter().flat_map(|entry| &entry.errors).chain(&self.warnings).chain(&self.refusal)
    }

    /// Returns the files whose schemas were translated with this file.
    pub(crate) fn parts(&self) -> BTreeSet<&str> {
        self.entries.iter().map(|entry| &*entry.origin.path).collect()
    }

    /// Returns the JSON Schema files that the schemas refer to.
    pub(crate) fn outside(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().flat_map(|entry| &entry.outside).map(|location| &*location.path)
    }

    /// Returns the place in the vendor's files of a pointer in the translation.
    pub(super) fn origin(&self, at: &str) -> Option<Location> {
        let (number, rest) = self.entry(at)?;
        let Location { path, at } = &self.entries.get(number)?.origin;
        Some(Location { path: path.clone(), at: format!("{at}{rest}") })
    }

    /// Collects the errors of the schema at a pointer and of all that it uses, and their references to other files.
    pub(super) fn follow(&self, at: &str, errors: &mut Vec<Diagnostic>, outside: &mut Vec<Location>) {
        errors.extend(self.refusal.clone());
        let mut next: Vec<usize> = self.entry(at).map(|(number, _)| number).into_iter().collect();
        let mut seen = BTreeSet::new();
        while let Some(number) = next.pop() {
            if let Some(entry) = self.entries.get(number).filter(|_| seen.insert(number)) {
                errors.extend(entry.errors.iter().cloned());
                outside.extend(entry.outside.iter().cloned());
                next.extend(&entry.uses);
            }
        }
    }

    /// Returns the number of the innermost entry that contains a pointer, and the rest of the pointer.
    fn entry<'p>(&self, at: &'p str) -> Option<(usize, &'p str)> {
        self.entries.iter().enumerate().rev().find_map(|(number, entry)| {
            Some((number, at.strip_prefix(&entry.at).filter(|rest| rest.is_empty() || rest.starts_with('/'))?))
        })
    }
}

/// Translates the schemas of a file.
pub(super) fn translate(sources: &Sources, path: &Arc<str>, source: &Source) -> (Value, Description) {
    let (key, version) = version(&source.value).unwrap_or_default();
    let mut description = Description::default();
    find_schemas(&source.value, &mut String::new(), &mut description);
    if !version.starts_with(['2', '3']) {
        let message = format!("OpenAPI `{version}` is not supported");
        let found = Diagnostic::error(codes::CONTRACT_UNSUPPORTED, &source.file, source.span(&below("", key)), message);
        description.refusal = Some(found.hint("the versions 2.0, 3.0 and 3.1 are supported"));
    }
    let outermost: Vec<Location> =
        description.outermost.iter().map(|at| Location { path: path.clone(), at: at.clone() }).collect();
    let mut translator = Translator {
        sources,
        ignores_beside_references: version.starts_with('2') || version.starts_with("3.0"),
        families: Families::new(sources, &outermost),
        description,
        numbers: HashMap::new(),
        current: 0,
    };
    for origin in outermost {
        translator.add(origin.at.clone(), origin, false);
    }
    let mut document = Members::default();
    while let Some(entry) = translator.description.entries.get(translator.current) {
        let (at, origin, is_base) = (entry.at.clone(), entry.origin.clone(), entry.is_base);
        insert(&mut document, &at, translator.entry(&origin, is_base));
        translator.current += 1;
    }
    (Value::object(document), translator.description)
}

struct Translator<'s> {
    sources: &'s Sources,
    ignores_beside_references: bool,
    families: Families,
    description: Description,
    /// The numbers of the entries, by their origin and [`Entry::is_base`].
    numbers: HashMap<(Location, bool), usize>,
    /// The number of the entry that is being translated.
    current: usize,
}

impl Translator<'_> {
    fn add(&mut self, at: String, origin: Location, is_base: bool) -> usize {
        let number = self.description.entries.len();
        self.numbers.insert((origin.clone(), is_base), number);
        let (uses, outside, errors) = Default::default();
        self.description.entries.push(Entry { at, origin, is_base, uses, outside, errors });
        number
    }

    /// Returns a reference to the translation of a schema.
    fn refer_to(&mut self, target: Location, is_base: bool) -> Value {
        let is_json_schema = |source: &Source| source.value.get("$schema").is_some() && !is_openapi(&source.value);
        if self.sources.source(&target.path).is_some_and(is_json_schema) {
            let reference = format!("{}#{}", to_location(&target.path), fragment(&target.at));
            self.description
                .entries
                .get_mut(self.current)
                .into_iter()
                .for_each(|entry| entry.outside.push(target.clone()));
            return Value::from(reference.as_str());
        }
        let number = self.numbers.get(&(target.clone(), is_base)).copied().unwrap_or_else(|| {
            // The last token of a reference is the name that documentation shows.
            let name = if target.at.is_empty() { &*target.path } else { &target.at };
            let name = name.rsplit('/').next().unwrap_or_default().replace('~', "~0");
            self.add(format!("/$defs/{}/{name}", self.description.entries.len()), target, is_base)
        });
        self.description.entries.get_mut(self.current).into_iter().for_each(|entry| entry.uses.push(number));
        let at = self.description.entries.get(number).map_or("", |entry| &entry.at);
        Value::from(format!("#{}", fragment(at)).as_str())
    }
}

/// Escapes a pointer for a reference.
fn fragment(at: &str) -> String {
    to_location(at).trim_start_matches(SCHEME).to_owned()
}

/// Inserts a value at a pointer, and creates the objects around it. An index becomes a key.
fn insert(document: &mut Members, at: &str, value: Value) {
    let mut tokens = pointer::tokens(at).peekable();
    let mut members = document;
    while let Some(token) = tokens.next() {
        if tokens.peek().is_none() {
            members.insert(Text::from(&*token), value);
            return;
        }
        if !members.contains_key(&token) {
            members.insert(Text::from(&*token), Value::object(Members::default()));
        }
        let Some(Value::Object(inner)) = members.get_mut(&token) else { return };
        members = Arc::make_mut(inner);
    }
}
