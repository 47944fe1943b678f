//! References to secrets: `${env:NAME}` and `${file:/run/secrets/name}`, in scalar values only.

use std::path::Path;

use config::{Value, ValueKind};

use crate::diagnostic::{Diagnostic, codes};
use crate::format::xml;

use super::environment::Environment;
use super::layers::Layers;

/// Maximum size of a secret file. A larger file is most likely the wrong one.
const LARGEST_SECRET: u64 = 64 << 10;

/// The texts that come from references or from the environment, each with the path of its setting.
pub(super) struct Hidden(Vec<(Vec<String>, String)>);

impl Hidden {
    /// Returns the texts that an HTTP target can know. It never sees limits, names of files, or a private key.
    pub(super) fn of_target(&self, name: &str) -> Vec<String> {
        let is_known = |path: &[String]| match path.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
            [_, _, _, "private" | "in_flight" | "rate" | "answer" | "tls", ..] | [_, _, _, "oauth", "key"] => false,
            [_, _, _, "soap", "username_token", "digest" | "nonce" | "timestamp"] => false,
            ["http", "targets", target, ..] => *target == name,
            _ => false,
        };
        self.0.iter().filter(|(path, _)| is_known(path)).map(|(_, text)| text.clone()).collect()
    }
}

/// Replaces every reference with its secret. A relative path begins at the project's folder.
pub(super) fn resolve(
    layers: &mut Layers,
    environment: &Environment,
    directory: &Path,
    wrong: &mut Vec<Diagnostic>,
) -> Hidden {
    let mut hidden = Vec::new();
    let mut root = std::mem::take(&mut layers.root.kind);
    each_text(&mut root, &mut Vec::new(), &mut |text, path| {
        let mut hide = |secret: &str| hidden.push((path.to_vec(), secret.to_owned()));
        if !text.contains("${") {
            if layers.places.get(path).is_some_and(|places| places.is_hidden) {
                hide(text);
            }
            return;
        }
        let is_xml = matches!(path, [.., soap, headers, _] if soap == "soap" && headers == "headers")
            && text.trim_start().starts_with('<');
        match replace(text, environment, directory, is_xml, hide) {
            Ok(resolved) => {
                *text = resolved;
                if let Some(places) = layers.places.get_mut(path) {
                    places.is_hidden = true;
                }
            }
            Err((message, hint)) => {
                let place = layers.place_of(path);
                let found = Diagnostic::error(codes::SECRET_UNRESOLVED, &place.file, place.span.clone(), message);
                wrong.push(found.hint(hint));
            }
        }
    });
    layers.root.kind = root;
    Hidden(hidden)
}

/// Visits every text with its path.
fn each_text(kind: &mut ValueKind, path: &mut Vec<String>, visit: &mut impl FnMut(&mut String, &[String])) {
    let mut inner = |key: String, value: &mut Value| {
        path.push(key);
        each_text(&mut value.kind, path, visit);
        path.pop();
    };
    match kind {
        ValueKind::String(text) => visit(text, path),
        ValueKind::Array(items) => {
            items.iter_mut().enumerate().for_each(|(position, item)| inner(position.to_string(), item));
        }
        ValueKind::Table(entries) => entries.iter_mut().for_each(|(key, value)| inner(key.clone(), value)),
        _ => {}
    }
}

/// Replaces the references in a text. In XML, each secret is escaped.
fn replace(
    text: &str,
    environment: &Environment,
    directory: &Path,
    is_xml: bool,
    mut hide: impl FnMut(&str),
) -> Result<String, (String, String)> {
    let mut rest = text;
    let mut resolved = String::with_capacity(text.len());
    while let Some((before, after)) = rest.split_once("${") {
        let Some((reference, after)) = after.split_once('}') else {
            return Err(("a reference to a secret is not closed".to_owned(), "close it with `}`".to_owned()));
        };
        resolved.push_str(before);
        let secret = look_up(reference, environment, directory)?;
        hide(&secret);
        resolved.push_str(&if is_xml { xml::escaped(&secret) } else { secret });
        rest = after;
    }
    resolved.push_str(rest);
    Ok(resolved)
}

fn look_up(reference: &str, environment: &Environment, directory: &Path) -> Result<String, (String, String)> {
    match reference.split_once(':') {
        Some(("env", name)) => environment.get(name).map(str::to_owned).ok_or_else(|| {
            let message = format!("the environment variable `{name}` is not set");
            (message, format!("set `{name}` before starting, or name another variable"))
        }),
        Some(("file", path)) => read(&directory.join(path)).map_err(|reason| {
            let message = format!("the secret file `{path}` cannot be read: {reason}");
            (message, "make the file readable for the user that runs the bus".to_owned())
        }),
        _ => {
            let message = format!("`${{{reference}}}` is not a reference to a secret");
            Err((message, "write `${env:NAME}` or `${file:/run/secrets/name}`".to_owned()))
        }
    }
}

fn read(path: &Path) -> Result<String, String> {
    let size = std::fs::metadata(path).map_err(|error| error.to_string())?.len();
    if size > LARGEST_SECRET {
        return Err(format!("it has {size} bytes, but the limit is {LARGEST_SECRET}"));
    }
    let text = std::fs::read_to_string(path).map_err(|error| error.to_string())?;
    Ok(text.trim_end_matches(['\n', '\r']).to_owned())
}
