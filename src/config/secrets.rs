//! References to secrets: `${env:NAME}` and `${file:/run/secrets/name}`, in scalar values only.

use std::fs::File;
use std::io;
use std::path::Path;

use config::{Value, ValueKind};

use crate::diagnostic::{Diagnostic, codes};
use crate::format::xml;

use super::absent::{Absent, is_key_file};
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

/// A reference that cannot be resolved.
struct Unresolved {
    message: String,
    hint: String,
    /// Whether the reference is well-formed, and this process only lacks its secret.
    is_absent: bool,
}

impl Unresolved {
    fn malformed(message: impl Into<String>, hint: &str) -> Self {
        Self { message: message.into(), hint: hint.to_owned(), is_absent: false }
    }
}

/// Replaces every reference with its secret. A relative path begins at the project's folder. A text stays as it is if one
/// of its secrets is absent, and the command does not need it.
pub(super) fn resolve(
    layers: &mut Layers,
    environment: &Environment,
    directory: &Path,
) -> Result<(Hidden, Absent), Vec<Diagnostic>> {
    let (mut hidden, mut absent, mut wrong) = (Vec::new(), Vec::new(), Vec::new());
    let mut root = std::mem::take(&mut layers.root.kind);
    each_text(&mut root, &mut Vec::new(), &mut |text, path| {
        let mut hide = |secret: &str| hidden.push((path.to_vec(), secret.to_owned()));
        let is_needed = environment.purpose.needs(path);
        if text.contains("${") {
            if let Some(places) = layers.places.get_mut(path) {
                places.is_hidden = true;
            }
            let is_xml = matches!(path, [.., soap, headers, _] if soap == "soap" && headers == "headers")
                && text.trim_start().starts_with('<');
            match replace(text, environment, directory, is_xml, hide) {
                Ok(resolved) => *text = resolved,
                Err(Unresolved { is_absent: true, .. }) if !is_needed => return absent.push(path.to_vec()),
                Err(Unresolved { message, hint, .. }) => {
                    let place = layers.place_of(path);
                    let found = Diagnostic::error(codes::SECRET_UNRESOLVED, &place.file, place.span.clone(), message);
                    return wrong.push(found.hint(hint));
                }
            }
        } else if layers.places.get(path).is_some_and(|places| places.is_hidden) {
            hide(text);
        }
        if !is_needed && is_key_file(path) && File::open(directory.join(&*text)).is_err_and(|error| is_absent(&error)) {
            absent.push(path.to_vec());
        }
    });
    layers.root.kind = root;
    if wrong.is_empty() { Ok((Hidden(hidden), Absent(absent))) } else { Err(wrong) }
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
) -> Result<String, Unresolved> {
    let mut rest = text;
    let mut resolved = String::with_capacity(text.len());
    let mut first_absent = None;
    while let Some((before, after)) = rest.split_once("${") {
        let Some((reference, after)) = after.split_once('}') else {
            return Err(Unresolved::malformed("a reference to a secret is not closed", "close it with `}`"));
        };
        resolved.push_str(before);
        match look_up(reference, environment, directory) {
            Ok(secret) => {
                hide(&secret);
                resolved.push_str(&if is_xml { xml::escaped(&secret) } else { secret });
            }
            // A later reference may be malformed.
            Err(unresolved) if unresolved.is_absent => first_absent = first_absent.or(Some(unresolved)),
            Err(unresolved) => return Err(unresolved),
        }
        rest = after;
    }
    resolved.push_str(rest);
    first_absent.map_or(Ok(resolved), Err)
}

fn look_up(reference: &str, environment: &Environment, directory: &Path) -> Result<String, Unresolved> {
    match reference.split_once(':') {
        Some(("env", name)) => environment.get(name).map(str::to_owned).ok_or_else(|| Unresolved {
            message: format!("the environment variable `{name}` is not set"),
            hint: format!("set `{name}` before starting, or name another variable"),
            is_absent: !name.is_empty() && name.chars().all(|it| it.is_alphanumeric() || "_-.".contains(it)),
        }),
        Some(("file", path)) => read(&directory.join(path)).map_err(|error| Unresolved {
            message: format!("the secret file `{path}` cannot be read: {error}"),
            hint: "make the file readable for the user that runs the bus".to_owned(),
            is_absent: is_absent(&error) && path.trim() == path && !path.contains("${"),
        }),
        _ => {
            let message = format!("`${{{reference}}}` is not a reference to a secret");
            Err(Unresolved::malformed(message, "write `${env:NAME}` or `${file:/run/secrets/name}`"))
        }
    }
}

/// Returns whether a file is missing, or belongs to another user.
fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied)
}

fn read(path: &Path) -> io::Result<String> {
    let size = std::fs::metadata(path)?.len();
    if size > LARGEST_SECRET {
        return Err(io::Error::other(format!("it has {size} bytes, but the limit is {LARGEST_SECRET}")));
    }
    Ok(std::fs::read_to_string(path)?.trim_end_matches(['\n', '\r']).to_owned())
}
