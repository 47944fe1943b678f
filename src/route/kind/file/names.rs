//! The names of files: those that a source takes, their markers, and those that a target may write.

use std::collections::BTreeSet;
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
const ANY_CASE: MatchOptions =
    MatchOptions { case_sensitive: false, require_literal_separator: false, require_literal_leading_dot: false };

/// The patterns of the names that a source takes.
#[derive(Clone, Debug)]
pub(crate) struct Names(pub(super) Vec<Pattern>);

impl Names {
    /// Whether the source takes a file. Letter case is ignored, because Windows ignores it.
    pub(crate) fn matches(&self, name: &str) -> bool {
        let lowercase = name.to_ascii_lowercase();
        !HIDDEN.iter().any(|start| name.starts_with(start))
            && !UNFINISHED.iter().any(|end| lowercase.ends_with(end))
            && self.0.iter().any(|pattern| pattern.matches_with(name, ANY_CASE))
    }

    /// Whether some name matches both.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.0.iter().any(|one| other.0.iter().any(|other| intersects(&tokens(one), &tokens(other))))
    }

    /// Whether a pattern matches every name.
    pub(crate) fn is_all(&self) -> bool {
        self.0.iter().any(|pattern| pattern.as_str() == "*")
    }
}

/// Splits a pattern into `*` and the patterns of single characters.
fn tokens(pattern: &Pattern) -> Vec<&str> {
    let mut rest = pattern.as_str();
    let tokens = std::iter::from_fn(|| {
        // The first member of a class can be `]`.
        let start = if rest.starts_with("[!") { 3 } else { 2 };
        let length = match rest.chars().next()? {
            '[' => rest.char_indices().skip(start).find(|(_, one)| *one == ']')?.0 + 1,
            one => one.len_utf8(),
        };
        let token;
        (token, rest) = rest.split_at(length);
        Some(token)
    });
    tokens.collect()
}

/// Whether some text matches two lists of tokens.
fn intersects(one: &[&str], other: &[&str]) -> bool {
    let (mut open, mut seen) = (vec![(0, 0)], BTreeSet::new());
    while let Some((here, there)) = open.pop() {
        match (one.get(here), other.get(there)) {
            _ if !seen.insert((here, there)) => {}
            (None, None) => return true,
            (Some(&"*"), Some(_)) | (Some(_), Some(&"*")) => open.extend([(here + 1, there), (here, there + 1)]),
            (Some(&"*"), None) => open.push((here + 1, there)),
            (None, Some(&"*")) => open.push((here, there + 1)),
            (Some(one), Some(other)) if share_character(one, other) => open.push((here + 1, there + 1)),
            _ => {}
        }
    }
    false
}

fn share_character(one: &str, other: &str) -> bool {
    let matches = |token, text: &str| Pattern::new(token).is_ok_and(|token| token.matches_with(text, ANY_CASE));
    let mut candidates = one.chars().chain(other.chars()).chain(' '..='~').map(String::from);
    candidates.any(|text| matches(one, &text) && matches(other, &text))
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

    /// Returns the names of a file's marker: as written, in upper case and in lower case. A marker itself has none.
    pub(crate) fn of(&self, name: &[u8]) -> impl Iterator<Item = Vec<u8>> {
        let spellings = [<[u8]>::to_vec, <[u8]>::to_ascii_uppercase, <[u8]>::to_ascii_lowercase];
        let forms = spellings.map(|spell| (spell(self.before.as_bytes()), spell(self.after.as_bytes())));
        let is_marker = forms.iter().any(|(before, after)| name.starts_with(before) && name.ends_with(after));
        let middle = if self.is_stem { split_extension(name).0 } else { name };
        forms.into_iter().filter(move |_| !is_marker).map(move |(before, after)| [&before, middle, &after].concat())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_overlap_if_a_name_matches_both() {
        let names = |pattern| Names(vec![Pattern::new(pattern).unwrap()]);
        for (one, other, expected) in [
            ("order*", "*.json", true),
            ("*.XML", "a?.xml", true),
            ("[a-m]*", "[!a-l]x", true),
            ("[]]ä", "?ä", true),
            ("*.xml", "*.json", false),
            ("order*", "invoice*", false),
            ("[0-9]*", "[!0-9]*", false),
            ("a?", "a", false),
        ] {
            assert_eq!(names(one).overlaps(&names(other)), expected, "{one} {other}");
            assert_eq!(names(other).overlaps(&names(one)), expected, "{other} {one}");
        }
    }
}
