//! Removes the secrets of a target from the texts that the target returns.
//!
//! The connector [redacts](Secrets::redact) the credentials in an answer with an error status. Everything else is data
//! and must not change, so the connector only [marks](Secrets::mark) it. A route reads such an answer through [`read`], which
//! describes a failure by a redacted copy. Both ways remove a secret before any text is parsed or shortened.

mod spellings;

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use regex::bytes::Regex;

use crate::format::inflate;
use crate::message::{Author, Failure, Field, Headers, Limits, Message, Text};

/// The text in the place of a secret. It needs no escaping in JSON, XML or a URL.
const MASK: &[u8] = b"***";
/// The length of the shortest secret in bytes. Shorter values occur in every text.
const SHORTEST: usize = 4;
/// The header that lists the secrets which an answer contains. No HTTP header can have this name.
const MARK: &str = ":secrets";

/// A set of secrets.
#[derive(Clone, Default)]
pub(crate) struct Secrets {
    /// The longest secret is first, because it can contain a shorter one.
    all: Vec<Arc<Secret>>,
}

struct Secret {
    text: String,
    spellings: Regex,
}

impl Secrets {
    /// Adds secrets.
    pub(crate) fn with<S: AsRef<str>>(mut self, secrets: impl IntoIterator<Item = S>) -> Self {
        for text in secrets {
            let text = text.as_ref().trim();
            let is_common = text.len() < SHORTEST || matches!(text, "true" | "false" | "null");
            if !is_common && self.all.iter().all(|known| known.text != text) {
                let secret = spellings::of(text).map(|spellings| Secret { text: text.to_owned(), spellings });
                self.all.extend(secret.map(Arc::new));
            }
        }
        self.all.sort_by_key(|secret| Reverse(secret.text.len()));
        self
    }

    /// Returns a text without the secrets.
    pub(crate) fn redact_text(&self, text: &str) -> String {
        String::from_utf8_lossy(&self.replace(text.as_bytes())).into_owned()
    }

    /// Removes the secrets from the headers and the body. A compressed body with a secret is expanded. A body that
    /// cannot be expanded to at most `most` bytes cannot be searched, and is removed.
    pub(crate) fn redact(&self, answer: &mut Message, most: usize) {
        if self.all.is_empty() {
            return;
        }
        for field in answer.headers.values_mut() {
            if let Some(text) = field.as_str() {
                *field = Field::text(self.redact_text(text));
            }
        }
        answer.properties.content_type =
            answer.properties.content_type.as_deref().map(|label| Text::from(self.redact_text(label)));
        answer.body = match plain_body(answer, most).as_deref().map(|body| self.replace(body)) {
            Some(Cow::Borrowed(_)) => return,
            Some(Cow::Owned(redacted)) => redacted.into(),
            None => Bytes::new(),
        };
        answer.properties.content_encoding = None;
    }

    /// Notes the secrets that an answer contains, for [`read`].
    pub(crate) fn mark(&self, answer: &mut Message, most: usize) {
        if self.all.is_empty() {
            return;
        }
        let body = plain_body(answer, most).unwrap_or_else(|| answer.body.clone());
        let texts = || answer.headers.values().filter_map(Field::as_str).map(str::as_bytes).chain([&*body]);
        let found = self.all.iter().filter(|secret| texts().any(|text| secret.spellings.is_match(text)));
        let found: Vec<Field> = found.map(|secret| Field::text(secret.text.as_str())).collect();
        set_marked(answer, found);
    }

    fn replace<'t>(&self, text: &'t [u8]) -> Cow<'t, [u8]> {
        let mut text = Cow::Borrowed(text);
        for secret in &self.all {
            if let Cow::Owned(redacted) = secret.spellings.replace_all(&text, MASK) {
                text = Cow::Owned(redacted);
            }
        }
        text
    }
}

/// The secrets that are marked in several answers, such as the pages of a list.
#[derive(Default)]
pub(crate) struct Marks(BTreeSet<String>);

impl Marks {
    /// Marks the secrets of all earlier answers in the next one, too.
    pub(crate) fn carry_over(&mut self, answer: &mut Message) {
        self.0.extend(marked(answer).map(str::to_owned));
        set_marked(answer, self.0.iter().map(Field::text).collect());
    }
}

fn marked(answer: &Message) -> impl Iterator<Item = &str> {
    let secrets: &[Field] = if let Some(Field::Array(secrets)) = answer.headers.get(MARK) { secrets } else { &[] };
    secrets.iter().filter_map(Field::as_str)
}

fn set_marked(answer: &mut Message, secrets: Vec<Field>) {
    if !secrets.is_empty() {
        answer.headers.insert(Text::borrowed(MARK), Field::Array(secrets));
    }
}

/// Reads an answer with a pure function. A failure contains none of the secrets that are marked in the answer.
pub(crate) fn read<T>(
    answer: &Message,
    limits: &Limits,
    reader: impl Fn(&Message) -> Result<T, Failure>,
) -> Result<T, Failure> {
    reader(answer).map_err(|failure| {
        if !answer.headers.contains_key(MARK) {
            return failure;
        }
        let mut redacted = answer.clone();
        Secrets::default().with(marked(answer)).redact(&mut redacted, limits.body_bytes);
        let Failure { reason, path, violations, author, fault, answer, .. } =
            reader(&redacted).err().unwrap_or_else(|| Failure {
                author: Author::Reporter(Box::default()),
                ..Failure::permanent(failure.kind, "the answer is refused because of a value that contains a secret")
            });
        Failure { reason, path, violations, author, fault, answer, ..failure }
    })
}

/// Returns the headers of an answer without the list of its secrets.
pub(crate) fn unmarked(mut headers: Headers) -> Headers {
    headers.remove(MARK);
    headers
}

/// Returns a body in the form in which it is searched and quoted: expanded, and without the zero bytes of UTF-16.
/// Returns `None` if the body cannot be expanded to at most `most` bytes.
pub(crate) fn plain_body(answer: &Message, most: usize) -> Option<Bytes> {
    let body = match answer.properties.content_encoding.as_deref() {
        Some("gzip" | "deflate") => inflate(&answer.body, most).ok()?.into(),
        _ => answer.body.clone(),
    };
    let is_wide = body.iter().take(4).any(|byte| *byte == 0);
    Some(if is_wide { body.iter().copied().filter(|byte| *byte != 0).collect() } else { body })
}
