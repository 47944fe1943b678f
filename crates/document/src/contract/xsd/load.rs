//! Compiles an XSD or a WSDL with all files that it needs.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use xsd_schema::parser::location::SourceLocation;
use xsd_schema::{
    EmbeddedLoader, LocationRequest, ResolverConfig, SchemaError, SchemaLoader, SchemaResolver, SchemaResult,
    SchemaSet, SchemaSetBuilder, XsdVersion,
};

use crate::contract::catalog::Catalog;
use crate::contract::place::{SCHEME, element_span, offset, to_location};
use crate::contract::plan::Prefixes;
use crate::contract::substitution::leave_blocked_groups;
use crate::diagnostic::{Diagnostic, SourceFile, codes};
use crate::format::xml::ExpandedName;
use crate::message::Text;

use super::closure::Closure;
use super::document::{Document, documents};
use super::explain::explained;
use super::wsdl::{Operation, Service};

/// A compiled file.
pub(super) struct Loaded {
    pub(super) set: SchemaSet,
    /// The paths of all files. The file itself comes first, and the others are sorted.
    pub(super) paths: Vec<String>,
    pub(super) prefixes: Prefixes,
    /// Whether values can have the type `xs:QName` or `xs:NOTATION`. The engine then needs the namespace bindings of
    /// the document.
    pub(super) has_names_in_values: bool,
    pub(super) operations: BTreeMap<Text, Operation>,
    /// The elements of the messages, if the file is a WSDL.
    pub(super) messages: Option<BTreeSet<ExpandedName>>,
}

/// Loads and compiles a file and all files that it needs, as XSD 1.0.
pub(super) fn load(catalog: &Catalog, path: &str) -> Result<Loaded, Vec<Diagnostic>> {
    let closure = Closure::of(catalog, path);
    let Some(first) = closure.files.first() else { return Err(Vec::new()) };
    let service = Service::of(&closure.files);
    let errors: Vec<Diagnostic> = service.refusal.clone().map_or_else(|| closure.errors(), |refusal| vec![refusal]);
    if !errors.is_empty() {
        return Err(errors);
    }
    let documents = documents(&closure, &service, &location);
    let set = Compilation { documents: &documents, file: first.source }.run()?;
    let mut sorted: Vec<_> = documents.iter().filter_map(|one| Some((one.file?.path, one.text.as_str()))).collect();
    sorted.sort_by_key(|(known, _)| (*known != path, *known));
    let mut paths: Vec<String> = closure.paths().into_iter().map(str::to_owned).collect();
    paths.sort_by_key(|known| known != path);
    Ok(Loaded {
        set,
        paths,
        prefixes: Prefixes::of_documents([&*first.source.text].into_iter().chain(sorted.iter().map(|(_, text)| *text))),
        has_names_in_values: sorted.iter().any(|(_, text)| text.contains("QName") || text.contains("NOTATION")),
        operations: service.operations,
        messages: first.survey.is_wsdl().then_some(service.elements),
    })
}

/// Returns the engine's location of a document.
fn location(index: usize, path: &str) -> String {
    format!("{}?{index}", to_location(path))
}

struct Compilation<'a> {
    documents: &'a [Document<'a>],
    /// The file for errors without a position.
    file: &'a SourceFile,
}

impl Compilation<'_> {
    fn run(&self) -> Result<SchemaSet, Vec<Diagnostic>> {
        let located = || {
            self.documents
                .iter()
                .enumerate()
                .map(|(index, one)| (location(index, one.file.map_or("built-in", |file| file.path)), one))
        };
        let indirect = located().filter(|(_, one)| one.file.is_some_and(|file| !file.survey.is_wsdl()));
        let loader = Box::new(Loader(indirect.map(|(location, one)| (location, one.text.clone())).collect()));
        let mut resolver = SchemaResolver::with_config_and_loader(ResolverConfig::default(), loader);
        resolver.catalog_mut().add_xml_catalog();
        // The locations are absolute, so the engine must not resolve them.
        resolver.set_location_rewriter(|request: &LocationRequest<'_>, _: &SchemaResolver| {
            request.location.starts_with(SCHEME).then(|| request.location.to_owned())
        });
        let builder = SchemaSetBuilder::with_resolver(resolver, XsdVersion::V1_0);
        let mut direct = located().filter(|(_, one)| one.is_direct);
        let builder = direct.try_fold(builder, |builder, (location, one)| builder.add_source(&one.text, &location));
        let compiled = builder.and_then(SchemaSetBuilder::compile).map_err(|error| vec![self.of_error(&error)])?;
        let mut set = compiled.into_schema_set();
        let failures = set.directive_failures().iter().filter(|failure| !failure.namespace_supplied());
        let failed = failures.map(|one| self.diagnostic(codes::CONTRACT_REFERENCE, one.location(), &one.to_string()));
        let mut errors: Vec<Diagnostic> = failed.chain(self.dangling(&set)).collect();
        errors.dedup();
        if !errors.is_empty() {
            return Err(errors);
        }
        leave_blocked_groups(&mut set);
        set.source_maps.compact();
        Ok(set)
    }

    /// Reports references to components that no file defines. XML Schema allows the engine to defer such errors until a
    /// document needs the component, but in a contract they are mistakes.
    fn dangling(&self, set: &SchemaSet) -> Vec<Diagnostic> {
        let of_elements = set.arenas.elements.values().filter_map(|element| element.deferred_type_error.as_ref());
        let of_lists = set.arenas.simple_types.values().filter_map(|list| list.deferred_item_type_error.as_ref());
        let deferred = of_elements.chain(of_lists).map(|one| (one.message.clone(), one.source.as_ref()));
        let heads = set.arenas.elements.values().filter_map(|element| {
            let head = element.substitution_group.get(element.resolved_substitution_groups.len())?;
            let name = set.name_table.resolve(head.local_name);
            Some((format!("the head `{name}` of a substitution group is not declared"), element.source.as_ref()))
        });
        let report = |(message, source): (String, _)| {
            self.diagnostic(codes::CONTRACT_INVALID, set.locate(source).as_ref(), &message)
        };
        deferred.chain(heads).map(report).collect()
    }

    /// Creates a diagnostic from an error of the engine.
    fn of_error(&self, error: &SchemaError) -> Diagnostic {
        let (code, message) = match error {
            SchemaError::XmlError { message, .. } => (codes::CONTRACT_SYNTAX, without_offset(message)),
            SchemaError::StructuralError { message, constraint, .. } => {
                (codes::CONTRACT_INVALID, format!("{message} [{constraint}]"))
            }
            SchemaError::NamespaceError { message, .. } | SchemaError::LimitExceeded { message, .. } => {
                (codes::CONTRACT_INVALID, message.clone())
            }
            SchemaError::FeatureError { message, .. } => (codes::CONTRACT_UNSUPPORTED, message.clone()),
            SchemaError::ResolutionError { message } => (codes::CONTRACT_REFERENCE, message.clone()),
            other => (codes::CONTRACT_INVALID, other.to_string()),
        };
        self.diagnostic(code, error.location(), &message)
    }

    /// Creates a diagnostic at the place in a file that a location of the engine stands for.
    fn diagnostic(&self, code: &'static str, at: Option<&SourceLocation>, message: &str) -> Diagnostic {
        let place = at.and_then(|at| {
            let document = self.documents.get(at.base_uri.rsplit_once('?')?.1.parse::<usize>().ok()?)?;
            let file = document.file?.source;
            Some((file, element_span(&file.text, document.origin(offset(&document.text, at.line, at.column)))))
        });
        let (file, span) = place.unwrap_or((self.file, 0..0));
        let paths = self.documents.iter().enumerate().rev().filter_map(|(index, one)| Some((index, one.file?.path)));
        explained(
            code,
            file,
            span,
            &paths.fold(message.to_owned(), |words, (index, path)| words.replace(&location(index, path), path)),
        )
    }
}

/// Provides the engine with the documents by their locations, and with its own copies of `xml.xsd` and `xlink.xsd`.
#[derive(Debug)]
struct Loader(HashMap<String, String>);

impl SchemaLoader for Loader {
    fn load(&self, location: &str) -> SchemaResult<String> {
        if EmbeddedLoader.can_load(location) {
            return EmbeddedLoader.load(location);
        }
        let missing = || SchemaError::resolution(format!("`{location}` is not a file in `schemas/`"));
        self.0.get(location).cloned().ok_or_else(missing)
    }

    fn can_load(&self, _: &str) -> bool {
        true
    }
}

/// Removes the byte offset from a message. It counts in the engine's copy of the schema, not in the file.
fn without_offset(message: &str) -> String {
    let (before, after) = message.split_once(" at byte ").unwrap_or((message, ""));
    format!("{before}{}", after.trim_start_matches(|digit: char| digit.is_ascii_digit()))
}
