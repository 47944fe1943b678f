//! The part of a reference after its `#`: a root element or a JSON Pointer.

use crate::diagnostic::{codes, did_you_mean};
use crate::format::json::pointer;
use crate::format::xml::ExpandedName;
use crate::message::Value;

use super::json::Source;
use super::resolve::ResolveError;
use super::xsd::Schema;

/// The number of names that a hint lists.
const SHOWN: usize = 12;

/// Finds the root element with a local name, or with a name such as `Q{urn:erp}Order`. Without a name, returns the
/// only root element, if there is one.
pub(super) fn element(schema: &Schema, name: &str) -> Result<Option<ExpandedName>, ResolveError> {
    if name.is_empty() {
        return Ok(schema.only_root().cloned());
    }
    let is_named = |root: &&ExpandedName| root.local == name || qualified(root) == name;
    let mut own = schema.own_roots().iter().filter(is_named);
    if let (Some(first), Some(second)) = (own.next(), own.next()) {
        let message = format!("`{}` has several messages with the element `{name}`", schema.path());
        let hint = format!("write `#{}` or `#{}`", qualified(first), qualified(second));
        return Err(ResolveError::new(codes::CONTRACT_AMBIGUOUS, message).hint(hint));
    }
    schema.roots().iter().find(is_named).map(|root| Some(root.clone())).ok_or_else(|| no_element(schema, name))
}

/// Returns the shortest name that [`element`] resolves to a root element.
pub(super) fn name_of(schema: &Schema, root: &ExpandedName) -> String {
    match element(schema, &root.local) {
        Ok(Some(found)) if found == *root => root.local.to_string(),
        _ => qualified(root),
    }
}

fn qualified(name: &ExpandedName) -> String {
    format!("Q{{{}}}{}", name.namespace, name.local)
}

fn no_element(schema: &Schema, root: &str) -> ResolveError {
    let names = || schema.roots().iter().map(|root| root.local.as_str());
    let message = format!("`{}` has no global element `{root}`", schema.path());
    let error = ResolveError::new(codes::CONTRACT_ROOT, message);
    match (schema.operation(root), did_you_mean(root, names())) {
        (Some(operation), _) if operation.is_encoded => {
            let message =
                format!("the operation `{root}` of `{}` is rpc/encoded, which is not supported", schema.path());
            ResolveError::new(codes::CONTRACT_UNSUPPORTED, message).hint(super::xsd::ENCODED_HINT)
        }
        (Some(operation), _) if operation.elements.iter().any(|name| name.local == root) => {
            error.hint("a message of the WSDL names this element, but no schema declares it")
        }
        (Some(operation), _) if !operation.elements.is_empty() => {
            let elements: Vec<String> = operation.elements.iter().map(|name| format!("`{}`", name.local)).collect();
            error.hint(format!("name an element: the messages of this operation are {}", elements.join(" and ")))
        }
        (_, Some(meant)) => error.hint(format!("did you mean `{meant}`?")),
        _ if schema.roots().is_empty() => error.hint("the schema has no global elements"),
        _ => error.hint(format!("the global elements are {}", list(names(), ""))),
    }
}

/// Checks that a pointer names a schema in a file.
pub(super) fn pointer(source: &Source, path: &str, at: &str) -> Result<(), ResolveError> {
    let is_schema = matches!(pointer::resolve(&source.value, at), Some(Value::Object(_) | Value::Bool(_)));
    if is_schema && source.description.as_ref().is_none_or(|description| description.contains(at)) {
        return Ok(());
    }
    let known = source.definitions();
    let error = |message: String| ResolveError::new(codes::CONTRACT_ROOT, message);
    if !at.is_empty() && !at.starts_with('/') {
        let meant = known.iter().find(|known| known.rsplit('/').next() == Some(at));
        let usual = if source.description.is_some() { "/components/schemas" } else { "/$defs" };
        let meant = meant.cloned().unwrap_or_else(|| format!("{usual}/{at}"));
        return Err(error(format!("`#{at}` is not a JSON Pointer into `{path}`")).hint(format!("write `#{meant}`")));
    }
    let all = source.description.as_ref().map_or(&known[..], |description| description.schemas());
    let error = error(match at {
        "" => format!("`{path}` is an OpenAPI document: name one of its schemas"),
        _ => format!("`{path}` has no schema at `{at}`"),
    });
    let inside = || all.iter().map(String::as_str).filter(|known| !at.is_empty() && known.starts_with(at));
    let listed = if known.is_empty() { all } else { &known };
    Err(match did_you_mean(at, all.iter().map(String::as_str)) {
        Some(meant) => error.hint(format!("did you mean `#{meant}`?")),
        None if inside().next().is_some() => error.hint(format!("the schemas there are {}", list(inside(), "#"))),
        None if all.is_empty() && source.description.is_some() => error.hint("the document has no schemas"),
        None if all.is_empty() => error.hint("the schema has no `$defs`"),
        None => error.hint(format!("the definitions are {}", list(listed.iter().map(String::as_str), "#"))),
    })
}

fn list<'n>(mut names: impl Iterator<Item = &'n str>, mark: &str) -> String {
    let mut shown: Vec<String> = names.by_ref().take(SHOWN).map(|name| format!("`{mark}{name}`")).collect();
    shown.extend(names.next().map(|_| "…".to_owned()));
    shown.join(", ")
}
