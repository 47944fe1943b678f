//! Updates the expectations in test files to the actual results. Only the values that differ are replaced. Comments and
//! everything else stay the same.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::diagnostic::SourceFile;
use crate::format::json;
use crate::message::{Limits, Value};

use super::case::Cases;
use super::emit;
use super::judge::{Fix, Mismatch};

/// The changes to write.
#[derive(Debug, Default)]
pub struct Update {
    /// The new text of the test file, if it changes.
    pub text: Option<String>,
    /// Files of documents, with their new content.
    pub files: Vec<(String, Vec<u8>)>,
}

/// Returns the changes that make the expectations of a file match the results.
pub fn update(cases: &Cases, results: &[(usize, Vec<Mismatch>, std::time::Duration)]) -> Update {
    let file = &cases.file;
    let mut edits: Vec<(Range<usize>, String)> = Vec::new();
    let mut files = Vec::new();
    let inputs = inputs(cases);
    for (index, mismatches, _) in results {
        let Some(case) = cases.cases.get(*index) else { continue };
        for mismatch in mismatches {
            let span = content(file, &mismatch.span);
            match &mismatch.fix {
                None => {}
                Some(Fix::File(path, _)) if inputs.contains(path.as_str()) => {}
                Some(Fix::File(path, body)) => files.push((path.clone(), readable(path, body))),
                Some(Fix::Value(shown)) => edits.push(value(file, span, shown)),
                Some(Fix::Plain(word)) => edits.push((span, word.clone())),
                Some(Fix::Text(text)) => edits.push(scalar(file, span, text)),
                Some(Fix::Key(name, word)) => {
                    let at = span.start;
                    edits.push(match file.text.get(span).is_some_and(|text| text.starts_with('{')) {
                        true => (at + 1..at + 1, format!(" {name}: {word},")),
                        false => (at..at, format!("{name}: {word}\n{}", " ".repeat(column(file, at)))),
                    });
                }
                Some(Fix::Expect(members)) => {
                    // In a conversation, the mismatch is at its turn.
                    let whole = if case.conversation.is_some() { &mismatch.span } else { &case.whole };
                    edits.push(expectation(file, &content(file, whole), members));
                }
            }
        }
    }
    files.dedup();
    Update { text: apply(&file.text, edits), files }
}

/// Returns the key `expect` for the end of a case.
fn expectation(file: &SourceFile, case: &Range<usize>, members: &[(String, Value)]) -> (Range<usize>, String) {
    let written = file.text.get(case.clone()).unwrap_or_default();
    if written.starts_with('{') {
        let at = case.start + written.strip_suffix('}').unwrap_or(written).trim_end().len();
        let value = members.iter().map(|(name, value)| (name.as_str().into(), value.clone())).collect::<Value>();
        return (at..at, format!(", expect: {}", emit::flow(&value)));
    }
    let column = column(file, case.start);
    let text = format!("\n{}expect:\n{}", " ".repeat(column), emit::block(members, column + 2));
    (case.end..case.end, text.trim_end().to_owned())
}

/// Returns the documents that the cases send or reply with. Updates must not overwrite them.
fn inputs(cases: &Cases) -> BTreeSet<&str> {
    cases.cases.iter().flat_map(|case| case.sent_files.iter().map(String::as_str)).collect()
}

/// Returns the whole span of a value. For maps and lists, the YAML reader only returns the beginning.
fn content(file: &SourceFile, span: &Range<usize>) -> Range<usize> {
    let text = file.text.get(span.start..).unwrap_or_default();
    let length = if text.starts_with(['{', '[']) {
        in_brackets(text)
    } else if span.is_empty() {
        in_block(text, column(file, span.start))
    } else {
        return span.start..span.start + file.text.get(span.clone()).unwrap_or_default().trim_end().len();
    };
    span.start..span.start + length
}

/// Returns the length of a map or list in brackets. Ignores brackets in quotes and comments.
fn in_brackets(text: &str) -> usize {
    let (mut depth, mut quote, mut before) = (0_usize, None, ' ');
    let mut escaped = false;
    for (at, character) in text.char_indices() {
        match (quote, character) {
            (Some('"'), '\\') if !escaped => {
                escaped = true;
                continue;
            }
            (Some(open), close) if open == close && !escaped => quote = None,
            (Some('#'), '\n') => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') if !before.is_alphanumeric() => quote = Some(character),
            (None, '#') if before.is_whitespace() => quote = Some('#'),
            (None, '{' | '[') => depth += 1,
            (None, '}' | ']') => {
                depth = depth.saturating_sub(1);
                if depth == 0 {
                    return at + character.len_utf8();
                }
            }
            (None, _) => {}
        }
        (escaped, before) = (false, character);
    }
    text.len()
}

/// Returns the length of a map or list without brackets that begins in this column. Its lines are indented at least
/// that far.
fn in_block(text: &str, column: usize) -> usize {
    let (mut end, mut at) = (0, 0);
    for (number, line) in text.split_inclusive('\n').enumerate() {
        let indentation = line.len() - line.trim_start_matches(' ').len();
        let words = line.trim();
        let is_empty = words.is_empty() || words.starts_with('#');
        if number > 0 && !is_empty && indentation < column {
            break;
        }
        if !is_empty {
            end = at + line.trim_end().len();
        }
        at += line.len();
    }
    end
}

fn line_start(file: &SourceFile, at: usize) -> usize {
    file.text.get(..at).and_then(|text| text.rfind('\n')).map_or(0, |newline| newline + 1)
}

/// Returns the indentation of the line at this position, including the dash of a list.
fn indent(file: &SourceFile, at: usize) -> usize {
    let line = file.text.get(line_start(file, at)..).unwrap_or_default();
    line.len() - line.trim_start_matches([' ', '-']).len()
}

fn column(file: &SourceFile, at: usize) -> usize {
    at - line_start(file, at)
}

/// Replaces a scalar with text: as a block scalar if it is or can be one, else in quotes. Returns the span to replace
/// and the new text.
fn scalar(file: &SourceFile, span: Range<usize>, text: &str) -> (Range<usize>, String) {
    let start = line_start(file, span.start);
    let before = file.text.get(start..span.start).unwrap_or_default();
    let lines = if text.starts_with('<') { emit::lines_of_xml(text) } else { text.to_owned() };
    let indented = |by: &str| lines.lines().collect::<Vec<_>>().join(&format!("\n{by}"));
    if before.trim().is_empty() && file.text.get(..start).is_some_and(is_block_mark) {
        return (span, indented(before));
    }
    if has_own_lines(file, &span) && lines.contains('\n') {
        let by = " ".repeat(indent(file, span.start) + 2);
        return (span, format!("|\n{by}{}", indented(&by)));
    }
    (span, emit::flow(&Value::from(text)))
}

/// Replaces a value: in block style if that is possible and better, else in brackets.
fn value(file: &SourceFile, span: Range<usize>, value: &Value) -> (Range<usize>, String) {
    let indent = indent(file, span.start);
    let short = emit::value(value, indent);
    match value {
        Value::Object(members) if short.contains('\n') && has_own_lines(file, &span) => {
            let members: Vec<_> = members.iter().map(|(name, value)| (name.to_string(), value.clone())).collect();
            // Also remove the space after the colon.
            let start = span.start.saturating_sub(1);
            (start..span.end, format!("\n{}", emit::block(&members, indent + 2).trim_end()))
        }
        _ => (span, short),
    }
}

/// Returns whether a value is alone after its key and outside of brackets, so that it may continue on the next lines.
fn has_own_lines(file: &SourceFile, span: &Range<usize>) -> bool {
    let before = file.text.get(line_start(file, span.start)..span.start).unwrap_or_default();
    let key = before.trim_start_matches([' ', '-']);
    let after = file.text.get(span.end..).unwrap_or_default().split('\n').next().unwrap_or_default();
    key.ends_with(": ") && !key.starts_with(['{', '[', '"']) && !key.contains(['{', '[']) && after.trim().is_empty()
}

/// Returns whether the previous line ends with the mark of a block scalar.
fn is_block_mark(before: &str) -> bool {
    before.trim_end().trim_end_matches(['+', '-']).ends_with(['|', '>'])
}

/// Formats a document for a file.
fn readable(path: &str, body: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(body);
    let mut text = match json::read(body, &Limits::default()) {
        Ok(value) => json::pretty(&value),
        Err(_) if path.ends_with(".xml") => emit::lines_of_xml(&text),
        Err(_) => return body.to_vec(),
    };
    if !text.ends_with('\n') {
        text.push('\n');
    }
    text.into_bytes()
}

/// Applies the edits to the text. If edits overlap, the one that begins earlier wins.
fn apply(text: &str, mut edits: Vec<(Range<usize>, String)>) -> Option<String> {
    edits.sort_by_key(|(span, _)| (span.start, span.end));
    edits.dedup();
    let mut out = String::with_capacity(text.len());
    let mut done = 0;
    for (span, new) in edits {
        if span.start < done {
            continue;
        }
        out.push_str(text.get(done..span.start)?);
        out.push_str(&new);
        done = span.end;
    }
    out.push_str(text.get(done..)?);
    (out != text).then_some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_all_of_a_value() {
        let text = "- name: a\n  flow: { a: 'x}', b: [\"]\\\"\", 1], # }\n    c: it's } # end\n  block:\n    one: 1\n    # inner\n    two: 2\n\n  # after\n- name: b\n";
        let file = SourceFile::new("x.yaml", text);
        let at = |word: &str| file.text.find(word).expect("is there");
        let whole = |span: Range<usize>| file.text[content(&file, &span)].to_owned();
        let flow = at("{ a");
        assert_eq!(whole(flow..flow + 1), "{ a: 'x}', b: [\"]\\\"\", 1], # }\n    c: it's }");
        assert_eq!(whole(at("one: 1")..at("one: 1")), "one: 1\n    # inner\n    two: 2");
        assert!(whole(at("name: a")..at("name: a")).ends_with("two: 2"));
    }
}
