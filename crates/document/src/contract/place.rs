//! Positions in schema files: paths and URIs of files, and byte offsets of lines and columns.

use std::ops::Range;

use crate::format::percent::decoded;

/// The URI scheme of the files in memory: `contract:///<path>`. With this scheme, a location can never refer to a file
/// on disk or to a network host.
pub(crate) const SCHEME: &str = "contract:///";

/// Resolves `location`, written in the file `from`, to a path of the map. Returns `None` if the result is outside the
/// map.
pub(crate) fn join(from: &str, location: &str) -> Option<String> {
    if location.contains("://") {
        return None;
    }
    let location = location.split('#').next().unwrap_or_default();
    if location.is_empty() {
        return Some(from.to_owned());
    }
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    if location.starts_with('/') {
        parts.clear();
    }
    for part in location.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            part => parts.push(part),
        }
    }
    Some(parts.join("/"))
}

/// Returns the relative path from one file to another.
pub(crate) fn relative(from: &str, to: &str) -> String {
    let from: Vec<&str> = from.split('/').collect();
    let target: Vec<&str> = to.split('/').collect();
    let folders = from.len().saturating_sub(1);
    let common = from.iter().zip(&target).take(folders).take_while(|(a, b)| a == b).count();
    let up = std::iter::repeat_n("..", folders.saturating_sub(common));
    up.chain(target.into_iter().skip(common)).collect::<Vec<_>>().join("/")
}

/// Returns the number of folders that two files share, and how few folders lie between them. Greater is nearer.
pub(crate) fn nearness(from: &str, to: &str) -> (usize, std::cmp::Reverse<usize>) {
    let folders = |path: &'_ str| path.matches('/').count();
    let shared = from.split('/').zip(to.split('/')).take(folders(from).min(folders(to))).take_while(|(a, b)| a == b);
    (shared.count(), std::cmp::Reverse(folders(to)))
}

/// Returns the file itself if it is among the paths, or else the first of those that are nearest to it.
pub(crate) fn nearest<'p>(from: &str, paths: impl Iterator<Item = &'p str>) -> Option<&'p str> {
    paths.min_by_key(|path| (*path != from, std::cmp::Reverse(nearness(from, path))))
}

/// Converts a path to a location for the engine. Special characters are escaped.
pub(crate) fn to_location(path: &str) -> String {
    let mut location = String::from(SCHEME);
    for byte in path.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~/".contains(&byte) {
            location.push(char::from(byte));
        } else {
            location.push_str(&format!("%{byte:02X}"));
        }
    }
    location
}

/// Converts a location back to a path. See [`to_location`]. A query names a part of the file, and is ignored.
pub(crate) fn from_location(location: &str) -> Option<String> {
    Some(decoded(location.strip_prefix(SCHEME)?.split('?').next()?))
}

/// Returns the byte offset of a line and column. Both start at 1, and columns count characters.
pub(crate) fn offset(text: &str, line: usize, column: usize) -> usize {
    let mut start = 0;
    for _ in 1..line {
        match text.get(start..).and_then(|rest| rest.find('\n')) {
            Some(at) => start += at + 1,
            None => return text.len(),
        }
    }
    let rest = text.get(start..).unwrap_or_default();
    start + rest.char_indices().nth(column.saturating_sub(1)).map_or(rest.len(), |(at, _)| at)
}

/// Returns the byte range of the tag at or around an offset, up to the end of its line.
pub(crate) fn element_span(text: &str, offset: usize) -> Range<usize> {
    let before = text.get(..offset).unwrap_or(text);
    let rest = text.get(before.len()..).unwrap_or_default();
    let start = if rest.starts_with('<') { before.len() } else { before.rfind('<').unwrap_or(before.len()) };
    let tag = text.get(start..).unwrap_or_default();
    let end = tag.find(['>', '\n']).map_or(tag.len(), |at| at + usize::from(tag.as_bytes().get(at) == Some(&b'>')));
    start..start + end
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joins_inside_the_map_only() {
        assert_eq!(join("erp/order.xsd", "common.xsd").as_deref(), Some("erp/common.xsd"));
        assert_eq!(join("erp/order.xsd", "./../b/./c.xsd").as_deref(), Some("b/c.xsd"));
        assert_eq!(join("erp/order.xsd", "/b.xsd").as_deref(), Some("b.xsd"));
        assert_eq!(join("erp/order.json", "#/$defs/a").as_deref(), Some("erp/order.json"));
        assert_eq!(join("erp/order.xsd", "../../etc/passwd"), None);
        assert_eq!(join("erp/order.xsd", "http://example.com/x.xsd"), None);
        assert_eq!(join("erp/order.xsd", "file:///etc/passwd"), None);
    }

    #[test]
    fn locations_survive_any_path() {
        for path in ["a.xsd", "erp/order status.xsd", "ä/100%.xsd", "a#b?c.xsd"] {
            assert_eq!(from_location(&to_location(path)).as_deref(), Some(path));
        }
    }

    #[test]
    fn relative_paths() {
        assert_eq!(relative("a/b.xsd", "a/c.xsd"), "c.xsd");
        assert_eq!(relative("a/b.xsd", "x/c.xsd"), "../x/c.xsd");
        assert_eq!(relative("b.xsd", "x/c.xsd"), "x/c.xsd");
        assert_eq!(relative("a/b/c.xsd", "a.xsd"), "../../a.xsd");
    }

    #[test]
    fn places() {
        let text = "a\n  <ä b='1'>\n</ä>";
        assert_eq!(offset(text, 2, 3), 4);
        assert_eq!(&text[element_span(text, 4)], "<ä b='1'>");
        assert_eq!(&text[element_span(text, offset(text, 2, 6))], "<ä b='1'>");
        assert_eq!(offset(text, 9, 1), text.len());
    }
}
