//! The names of files: those that a source takes, their markers, and those that a target may write.

use std::fmt;

use glob::{MatchOptions, Pattern};

/// The longest name in common file systems, in bytes.
pub(crate) const LONGEST_NAME: usize = 255;
/// The end of the name of the file that explains why another one has failed.
pub(crate) const REASON_SUFFIX: &str = ".reason.txt";
/// The beginnings of hidden files, and of the lock files of Microsoft Office.
const HIDDEN: [&str; 2] = [".", "~$"];
/// The ends of files that are still being written, and of our own explanations.
const UNFINISHED: [&str; 6] = [".part", ".partial", ".filepart", ".tmp", ".crdownload", REASON_SUFFIX];

/// The patterns of the names that a source takes.
#[derive(Clone, Debug)]
pub(crate) struct Names(pub(super) Vec<Pattern>);

impl Names {
    /// Whether the source takes a file. Letter case is ignored, because Windows ignores it.
    pub(crate) fn matches(&self, name: &str) -> bool {
        let lowercase = name.to_ascii_lowercase();
        let options = MatchOptions { case_sensitive: false, ..MatchOptions::new() };
        !HIDDEN.iter().any(|start| name.starts_with(start))
            && !UNFINISHED.iter().any(|end| lowercase.ends_with(end))
            && self.0.iter().any(|pattern| pattern.matches_with(name, options))
    }

    /// Whether these patterns obviously match all names of one of the others.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        other.0.iter().any(|pattern| self.matches(pattern.as_str()) || self.0.contains(pattern))
    }

    /// Whether a pattern matches every name.
    pub(crate) fn is_all(&self) -> bool {
        self.0.iter().any(|pattern| pattern.as_str() == "*")
    }
}

impl fmt::Display for Names {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.iter().map(Pattern::as_str).collect::<Vec<_>>().join(", "))
    }
}

/// The form of a marker's name, such as `{name}.ok`.
#[derive(Clone, Debug)]
pub(crate) struct Marker {
    before: String,
    after: String,
    /// Whether the name of the file loses its extension.
    is_stem: bool,
}

impl Marker {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (before, after) = text.split_once("{name}").or_else(|| text.split_once("{stem}"))?;
        let rest = [before, after].concat();
        let is_valid = !rest.is_empty() && !rest.contains(['/', '{', '}', '\0']);
        is_valid.then(|| Self { before: before.to_owned(), after: after.to_owned(), is_stem: text.contains("{stem}") })
    }

    /// Returns the name of a file's marker; `None` if the file is a marker itself.
    pub(crate) fn of(&self, name: &[u8]) -> Option<Vec<u8>> {
        let (before, after) = (self.before.as_bytes(), self.after.as_bytes());
        let is_marker = name.starts_with(before) && name.ends_with(after);
        let middle = if self.is_stem { split_extension(name).0 } else { name };
        (!is_marker).then(|| [before, middle, after].concat())
    }
}

impl fmt::Display for Marker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{{{}}}{}", self.before, if self.is_stem { "stem" } else { "name" }, self.after)
    }
}

/// Splits a name before its last dot.
pub(crate) fn split_extension(name: &[u8]) -> (&[u8], &[u8]) {
    name.split_at(name.iter().rposition(|byte| *byte == b'.').unwrap_or(name.len()))
}

/// Returns the reason why a target must not write a file with this name.
pub(super) fn flaw(name: &str) -> Option<&'static str> {
    [
        (name.is_empty(), "it is empty"),
        (name.len() > LONGEST_NAME, "it has more than 255 bytes"),
        (name.contains(['/', '\\']), "it contains a slash or a backslash"),
        (name.starts_with('.'), "it begins with a dot"),
        (name.contains(char::is_control), "it contains a control character"),
    ]
    .into_iter()
    .find_map(|(applies, flaw)| applies.then_some(flaw))
}
