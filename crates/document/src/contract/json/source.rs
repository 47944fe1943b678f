//! A JSON or YAML file with schemas, parsed strictly, and the positions of its values.

use std::ops::Range;
use std::sync::OnceLock;

use serde_json::Value as Json;

use crate::contract::file::has_extension;
use crate::contract::place::offset;
use crate::diagnostic::yaml::invisible;
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::format::json::{locate, pointer, read};
use crate::format::yaml::{self, Places};
use crate::message::{Limits, Value};

use super::lint::Findings;
use super::openapi::{self, Description};
use super::resources::Resources;

/// The limits of a file. The largest descriptions of APIs have a million values.
const LIMITS: Limits = Limits { body_bytes: usize::MAX, depth: 128, nodes: 4_000_000, steps: 0, output_bytes: 0 };

/// A parsed schema file.
#[derive(Debug)]
pub(crate) struct Source {
    pub(crate) file: SourceFile,
    /// The schema with all digits of its numbers. For an OpenAPI file, it holds the translated schemas.
    pub(crate) value: Value,
    pub(crate) resources: Resources,
    /// Set for an OpenAPI file, once its schemas are translated.
    pub(crate) description: Option<Description>,
    pub(super) findings: OnceLock<Findings>,
    /// The positions in a YAML file. Only diagnostics need them.
    places: OnceLock<Places>,
}

impl Source {
    /// Parses a file by the format that its extension names.
    pub(super) fn parse(path: &str, file: &SourceFile) -> Result<Self, Diagnostic> {
        let mistake = |start: usize, message: String| {
            let length = file.text.get(start..).and_then(|rest| rest.chars().next()).map_or(0, char::len_utf8);
            Diagnostic::error(codes::CONTRACT_SYNTAX, file, start..start + length, message)
        };
        let value = if is_json(file) {
            read(file.text.as_bytes(), &LIMITS).map_err(|violation| {
                let (line, column) = (violation.line.unwrap_or(1), violation.column.unwrap_or(1));
                mistake(offset(&file.text, line as usize, column as usize), violation.message)
                    .hint("correct the JSON here; comments and trailing commas are not allowed")
            })?
        } else {
            let read = yaml::read(&file.text, &LIMITS);
            let refused = |(start, message)| {
                invisible(file, start).unwrap_or_else(|| mistake(start, message).hint("correct the YAML here"))
            };
            read.map_err(refused)?.0
        };
        let schemas = if openapi::is_openapi(&value) { openapi::schemas(&value) } else { vec![String::new()] };
        let resources = Resources::new(path, &value, &schemas);
        let (findings, places) = (OnceLock::new(), OnceLock::new());
        Ok(Self { file: file.clone(), value, resources, description: None, findings, places })
    }

    /// Returns the pointers of the named schemas.
    pub(crate) fn definitions(&self) -> Vec<String> {
        let places = if self.description.is_some() { openapi::NAMED } else { ["/$defs", "/definitions"] };
        let mut found = Vec::new();
        for place in places {
            if let Some(Value::Object(members)) = pointer::resolve(&self.value, place) {
                found.extend(members.keys().map(|name| below(place, name)));
            }
        }
        found
    }

    /// Returns the byte range of the value at a pointer.
    pub(crate) fn span(&self, pointer: &str) -> Range<usize> {
        let text = &self.file.text;
        if !is_json(&self.file) {
            let span = self.places().at(pointer).value.clone();
            let line = text.get(span.clone()).and_then(|value| value.find('\n'));
            return line.map_or(span.clone(), |length| span.start..span.start + length);
        }
        let Some((line, column)) = locate(text, pointer) else { return 0..0 };
        let start = offset(text, line as usize, column as usize);
        let rest = text.get(start..).unwrap_or_default();
        start..start + token_length(rest)
    }

    /// Returns the byte range of a member's key. The pointer refers to the value of the member.
    pub(crate) fn key_span(&self, pointer: &str, key: &str) -> Range<usize> {
        if !is_json(&self.file) {
            return self.places().at(pointer).key.clone();
        }
        let value = self.span(pointer);
        let quoted = Json::from(key).to_string();
        let before = self.file.text.get(..value.start).unwrap_or_default();
        before.rfind(&quoted).map_or(value, |start| start..start + quoted.len())
    }

    fn places(&self) -> &Places {
        self.places.get_or_init(|| yaml::read(&self.file.text, &LIMITS).map(|(_, places)| places).unwrap_or_default())
    }
}

/// Returns the pointer of a member or an item.
pub(super) fn below(at: &str, token: &str) -> String {
    let mut below = at.to_owned();
    pointer::push(&mut below, token);
    below
}

fn is_json(file: &SourceFile) -> bool {
    has_extension(&file.path, ".json")
}

/// Returns the length of a string, number or literal. For an object or array, returns the length of the opening
/// bracket.
fn token_length(text: &str) -> usize {
    let mut escaped = false;
    let mut characters = text.char_indices();
    match characters.next() {
        Some((_, '"')) => characters
            .find(|(_, c)| {
                let ends = *c == '"' && !escaped;
                escaped = *c == '\\' && !escaped;
                ends
            })
            .map_or(text.len(), |(at, _)| at + 1),
        Some((_, '{' | '[')) => 1,
        _ => text.find([',', '}', ']', ' ', '\t', '\r', '\n']).unwrap_or(text.len()),
    }
}
