//! Checks of schema files for errors that the engine accepts or cannot locate: misspelled keywords, broken references,
//! patterns, and numbers that it cannot hold.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::diagnostic::{Diagnostic, Severity, codes, did_you_mean};
use crate::message::{Members, Value};

use super::draft::Draft;
use super::node::is_held_exactly;
use super::source::{Source, below};
use super::sources::{Location, Sources};
use super::subschemas::{self, MANY, NAMED, ONE};
use super::{format, meta};

/// The keywords that refer to other schemas.
pub(super) const REFERENCES: [&str; 3] = ["$ref", "$dynamicRef", "$recursiveRef"];

/// Keywords without subschemas, of all drafts.
const PLAIN: [&str; 43] = [
    "$anchor",
    "$comment",
    "$dynamicAnchor",
    "$dynamicRef",
    "$id",
    "$recursiveAnchor",
    "$recursiveRef",
    "$ref",
    "$schema",
    "$vocabulary",
    "const",
    "contentEncoding",
    "contentMediaType",
    "default",
    "dependentRequired",
    "deprecated",
    "description",
    "discriminator",
    "enum",
    "example",
    "examples",
    "exclusiveMaximum",
    "exclusiveMinimum",
    "format",
    "id",
    "maxContains",
    "maxItems",
    "maxLength",
    "maxProperties",
    "maximum",
    "minContains",
    "minItems",
    "minLength",
    "minProperties",
    "minimum",
    "multipleOf",
    "pattern",
    "readOnly",
    "required",
    "title",
    "type",
    "uniqueItems",
    "writeOnly",
];

/// The results of checking a schema file.
#[derive(Debug, Default)]
pub(super) struct Findings {
    diagnostics: Vec<Diagnostic>,
    /// The schemas of other files that the file refers to.
    uses: Vec<Location>,
}

/// Reports the errors and warnings of the schema at a pointer, and of the schemas that it refers to. A JSON Schema file
/// counts as a whole. Of an OpenAPI file, only the schemas that are used count.
pub(crate) fn diagnose(sources: &Sources, path: &str, at: &str) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    let mut seen = BTreeSet::new();
    let mut next = vec![Location { path: path.into(), at: at.to_owned() }];
    while let Some(Location { path, at }) = next.pop() {
        match sources.get(&path) {
            Some(Ok(Source { description: Some(_), .. })) if !seen.insert((Arc::clone(&path), at.clone())) => {}
            Some(Ok(Source { description: Some(description), .. })) => description.follow(&at, &mut found, &mut next),
            _ if !seen.insert((Arc::clone(&path), String::new())) => {}
            Some(Ok(source)) => {
                let findings = source.findings.get_or_init(|| lint(sources, &path, source));
                next.extend(findings.uses.iter().cloned());
                found.extend(findings.diagnostics.iter().cloned());
            }
            Some(Err(diagnostic)) => found.push(diagnostic.clone()),
            None => {}
        }
    }
    found
}

/// Returns whether the diagnostics contain an error, so that the file cannot be used.
pub(crate) fn is_fatal(diagnostics: &[Diagnostic]) -> bool {
    diagnostics.iter().any(|one| one.severity == Severity::Error)
}

fn lint(sources: &Sources, path: &str, source: &Source) -> Findings {
    let mut lint = Lint { sources, path, source, findings: Findings::default(), formats: BTreeSet::new() };
    subschemas::all(&source.value, &mut String::new(), &mut |schema, at| lint.schema(schema, at));
    lint.findings.diagnostics.extend(meta::violation(source));
    lint.findings
}

struct Lint<'a> {
    sources: &'a Sources,
    path: &'a str,
    source: &'a Source,
    findings: Findings,
    /// The unknown formats. Each is reported once.
    formats: BTreeSet<String>,
}

impl Lint<'_> {
    fn schema(&mut self, schema: &Members, place: &str) {
        for (key, value) in schema.iter() {
            let (key, at) = (key.as_str(), below(place, key));
            self.keyword(key, &at);
            match (key, value) {
                (_, Value::String(reference)) if REFERENCES.contains(&key) => self.reference(reference, &at),
                ("$schema", Value::String(draft)) => self.draft(draft, &at),
                ("format", Value::String(name)) => self.format(name, &at),
                ("pattern", Value::String(pattern)) => self.pattern(pattern, &at),
                ("patternProperties", Value::Object(named)) => {
                    named.keys().for_each(|pattern| self.pattern(pattern, &below(&at, pattern)));
                }
                ("const" | "enum", _) => self.numbers(value, &at),
                _ => {}
            }
        }
    }

    /// Reports a keyword that has no effect.
    fn keyword(&mut self, key: &str, at: &str) {
        let known = || ONE.iter().chain(&MANY).chain(&NAMED).chain(&PLAIN).copied();
        let draft = self.source.resources.base_at(at).draft;
        let (language, hint) = match draft.other_draft_of(key) {
            // The `id` of a file names it in every draft.
            Some(_) if at == "/id" => return,
            Some(other) => (draft.name(), format!("{} has it: set `$schema` to `{}`", other.name(), other.uri())),
            None if key.starts_with("x-") || known().any(|known| known == key) => return,
            None if key == "nullable" => ("JSON Schema", "only OpenAPI has it: add `\"null\"` to `type`".to_owned()),
            None => match did_you_mean(key, known()) {
                Some(meant) => ("JSON Schema", format!("did you mean `{meant}`?")),
                None => {
                    ("JSON Schema", "if it is a note, write it as `$comment`, or begin its name with `x-`".to_owned())
                }
            },
        };
        let message = format!("{language} has no keyword `{key}`, so it has no effect");
        let span = self.source.key_span(at, key);
        let found = Diagnostic::warning(codes::CONTRACT_KEYWORD, &self.source.file, span, message);
        self.findings.diagnostics.push(found.hint(hint));
    }

    fn format(&mut self, name: &str, at: &str) {
        if format::names().any(|known| known == name) || !self.formats.insert(name.to_owned()) {
            return;
        }
        let message = format!("the format `{name}` is not known, so it has no effect");
        let found = Diagnostic::warning(codes::CONTRACT_KEYWORD, &self.source.file, self.source.span(at), message);
        self.findings.diagnostics.push(match did_you_mean(name, format::names()) {
            Some(meant) => found.hint(format!("did you mean `{meant}`?")),
            None => found.hint("to check such values, add a `pattern`"),
        });
    }

    fn pattern(&mut self, pattern: &str, at: &str) {
        if let Err(reason) = self.sources.patterns.get(pattern) {
            let message = format!("`{pattern}` is not a valid regular expression: {reason}");
            self.error(codes::CONTRACT_INVALID, at, message, "patterns have the syntax of JavaScript".to_owned());
        }
    }

    /// Reports constants with more digits than the engine can hold.
    fn numbers(&mut self, value: &Value, at: &str) {
        match value {
            Value::Number(number) if !is_held_exactly(number) => {
                let message = format!("the number `{number}` has more digits than the checker can hold exactly");
                let hint = "write at most 17 significant digits, or an integer below 18446744073709551616";
                self.error(codes::CONTRACT_UNSUPPORTED, at, message, hint.to_owned());
            }
            Value::Array(items) => {
                items.iter().enumerate().for_each(|(index, item)| self.numbers(item, &below(at, &index.to_string())));
            }
            _ => {}
        }
    }

    fn draft(&mut self, draft: &str, at: &str) {
        if Draft::named(draft).is_none() {
            let meant = did_you_mean(draft, Draft::ALL.map(Draft::uri)).unwrap_or(Draft::Of2020.uri());
            let message = format!("`{draft}` is not a draft of JSON Schema");
            self.error(codes::CONTRACT_INVALID, at, message, format!("write `{meant}`"));
        }
    }

    fn reference(&mut self, reference: &str, at: &str) {
        match self.sources.resolve(self.source.resources.base_at(at), reference) {
            Ok(location) if *location.path == *self.path => {}
            Ok(location) => self.findings.uses.push(location),
            Err(unresolved) => self.findings.diagnostics.extend(unresolved.diagnostic(self.sources, self.source, at)),
        }
    }

    fn error(&mut self, code: &'static str, at: &str, message: String, hint: String) {
        let found = Diagnostic::error(code, &self.source.file, self.source.span(at), message);
        self.findings.diagnostics.push(found.hint(hint));
    }
}
