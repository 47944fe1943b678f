//! References to contracts: `erp/order-status#OrderStatusRequest`, `chat/order#/$defs/line`.

use crate::diagnostic::{codes, did_you_mean};

use super::catalog::{Catalog, stem};
use super::file::is_plain;
use super::resolve::ResolveError;

/// The file that a reference names, and the part after its `#`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Target<'a> {
    /// The path of the file in the map.
    pub(crate) path: &'a str,
    /// The root element or JSON Pointer. Empty if the reference has none.
    pub(crate) root: &'a str,
}

/// Finds the file of a reference.
pub(crate) fn target<'a>(catalog: &'a Catalog, reference: &'a str) -> Result<Target<'a>, ResolveError> {
    let (name, root) = reference.split_once('#').unwrap_or((reference, ""));
    match catalog.named(name).as_slice() {
        [] => Err(unknown(catalog, name)),
        [path] => Ok(Target { path, root }),
        [first, second, ..] => {
            let message = format!("the contract name `{name}` matches both `{first}` and `{second}`");
            let hint =
                if is_plain(first) { "rename one of the two files" } else { "write the name with its extension" };
            Err(ResolveError::new(codes::CONTRACT_AMBIGUOUS, message).hint(hint))
        }
    }
}

fn unknown(catalog: &Catalog, path: &str) -> ResolveError {
    let error = ResolveError::new(codes::CONTRACT_UNKNOWN, format!("no contract `{path}`"));
    if catalog.files().contains_key(path) {
        return error.hint(format!("write `{}`, without the extension", stem(path)));
    }
    if let Some(bare) = path.strip_prefix("schemas/").filter(|bare| !catalog.named(bare).is_empty()) {
        return error.hint(format!("write `{bare}`: names are relative to `schemas/`"));
    }
    let names = || catalog.contracts().map(|path| catalog.name(path));
    let file = path.rsplit('/').next();
    let elsewhere = || names().find(|name| name.rsplit('/').next() == file);
    match did_you_mean(path, names()).or_else(elsewhere) {
        Some(meant) => error.hint(format!("did you mean `{meant}`?")),
        None => error.hint(format!("create `schemas/{path}.json` or `schemas/{path}.xsd`")),
    }
}
