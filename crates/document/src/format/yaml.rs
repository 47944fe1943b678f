//! Reads a YAML 1.2 document as a JSON value, with exact numbers and the position of each value.

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;

use serde_saphyr::granit_parser::{ErrorKind, Event, Parser, ScalarStyle};

use crate::message::{Limits, Members, Number, Text, Value};

use super::json::pointer;

/// The key that merges other maps into a map.
const MERGE: &str = "<<";

/// The bytes of a scalar that count as one node.
const BYTES_PER_NODE: usize = 16;
/// The spaces that are added to a line with too little indentation.
const INDENT: usize = 256;
/// The maximum number of such lines. Each costs a pass over the file.
const MOST_INDENTED: usize = 200;

/// The reason why a text is no document, and its byte offset.
pub(crate) type Refusal = (usize, String);

/// The position of a value, and those of its items or members. Values that an alias repeats have none of their own.
#[derive(Debug, Default)]
pub(crate) struct Places {
    /// The key of a member, or else the value.
    pub(crate) key: Range<usize>,
    pub(crate) value: Range<usize>,
    /// The members by their keys, or the items by their indexes.
    inside: Vec<(Text, Places)>,
}

impl Places {
    /// Returns the position of the value at a pointer, or of the innermost value around it that has one.
    pub(crate) fn at(&self, at: &str) -> &Self {
        let mut places = self;
        for token in pointer::tokens(at) {
            match places.inside.iter().find(|(key, _)| *key == *token) {
                Some((_, inside)) => places = inside,
                None => break,
            }
        }
        places
    }
}

/// A finished value.
struct Node {
    value: Value,
    places: Places,
    extent: Extent,
}

/// The size of a value, with all aliases expanded.
#[derive(Clone, Copy)]
struct Extent {
    nodes: usize,
    depth: usize,
}

/// A map or list whose end has not been read.
struct Open {
    is_map: bool,
    anchor: usize,
    start: Range<usize>,
    /// The items, or keys and values in turn.
    nodes: Vec<Node>,
}

/// Reads a text with one document. The limits of nodes and depth apply after aliases are expanded.
pub(crate) fn read(text: &str, limits: &Limits) -> Result<(Value, Places), Refusal> {
    let (mut text, mut indented) = (Cow::Borrowed(text), Vec::new());
    loop {
        let original = |at: usize| at.saturating_sub(INDENT * indented.partition_point(|line| *line < at));
        let read = read_strictly(&text, &original, limits);
        match read.is_err().then(|| shallow_line(&text)).flatten().filter(|_| indented.len() < MOST_INDENTED) {
            Some(line) => {
                text.to_mut().insert_str(line, &" ".repeat(INDENT));
                indented.push(line);
            }
            None => return read,
        }
    }
}

/// Returns the start of the first line in a quoted text that has tabs or too few spaces as its indentation. Common
/// parsers allow that. The indentation is not part of the text, so more of it changes no value.
fn shallow_line(text: &str) -> Option<usize> {
    let error = Parser::new_from_str(text).find_map(Result::err)?;
    let before = text.get(..error.marker().byte_offset()?)?;
    let is_shallow = matches!(error.kind(), ErrorKind::TabInIndentation | ErrorKind::InvalidQuotedScalarIndent);
    before.rfind('\n').filter(|_| is_shallow).map(|line_break| line_break + 1)
}

/// `original` returns the offset in the file for an offset in the text.
fn read_strictly(text: &str, original: &dyn Fn(usize) -> usize, limits: &Limits) -> Result<(Value, Places), Refusal> {
    let mut anchors: HashMap<usize, (Value, Extent)> = HashMap::new();
    let mut open: Vec<Open> = Vec::new();
    let mut document: Option<Node> = None;
    for event in Parser::new_from_str(text) {
        let (event, span) =
            event.map_err(|error| (original(error.marker().byte_offset().unwrap_or(0)), error.info()))?;
        let at = span.byte_range().map_or(0..0, |bytes| original(bytes.start)..original(bytes.end));
        let leaf = |value, extent| Node {
            value,
            places: Places { key: at.clone(), value: at.clone(), inside: Vec::new() },
            extent,
        };
        let (node, anchor) = match event {
            Event::MappingStart(_, anchor, _) | Event::SequenceStart(_, anchor, _) => {
                let is_map = matches!(event, Event::MappingStart(..));
                open.push(Open { is_map, anchor, start: at, nodes: Vec::new() });
                continue;
            }
            Event::MappingEnd | Event::SequenceEnd => {
                let Some(closed) = open.pop() else { continue };
                let anchor = closed.anchor;
                (closed.finish()?, anchor)
            }
            Event::Scalar(text, style, anchor, tag) => {
                let is_key = open.last().is_some_and(|parent| parent.is_map && parent.nodes.len().is_multiple_of(2));
                let is_text = style != ScalarStyle::Plain || tag.is_some_and(|tag| tag.is_yaml_core_schema_tag("str"));
                let extent = Extent { nodes: 1 + text.len() / BYTES_PER_NODE, depth: 0 };
                (leaf(if is_key || is_text { Value::from(&*text) } else { scalar(&text) }, extent), anchor)
            }
            Event::Alias(anchor) => match anchors.get(&anchor) {
                Some((value, extent)) => (leaf(value.clone(), *extent), 0),
                None => return Err((at.start, "an alias cannot be inside its own anchor".to_owned())),
            },
            _ => continue,
        };
        if node.extent.nodes > limits.nodes || node.extent.depth > limits.depth {
            let message = format!("the document has more than {} values or {} levels", limits.nodes, limits.depth);
            return Err((node.places.value.start, message));
        }
        if anchor != 0 {
            anchors.insert(anchor, (node.value.clone(), node.extent));
        }
        match (open.last_mut(), &document) {
            (Some(parent), _) => parent.nodes.push(node),
            (None, None) => document = Some(node),
            // A `---` at the end of a file begins an empty document.
            (None, Some(_)) if node.value == Value::Null => {}
            (None, Some(_)) => return Err((node.places.value.start, "expected one YAML document".to_owned())),
        }
    }
    Ok(document.map_or((Value::Null, Places::default()), |node| (node.value, node.places)))
}

impl Open {
    fn finish(self) -> Result<Node, Refusal> {
        let extent = Extent {
            nodes: self.nodes.iter().fold(1, |sum: usize, node| sum.saturating_add(node.extent.nodes)),
            depth: 1 + self.nodes.iter().map(|node| node.extent.depth).max().unwrap_or(0),
        };
        let mut inside = Vec::new();
        let value = if self.is_map {
            map(self.nodes, &mut inside)?
        } else {
            let item = |(index, node): (usize, Node)| {
                inside.push((Text::from(index.to_string()), node.places));
                node.value
            };
            self.nodes.into_iter().enumerate().map(item).collect()
        };
        Ok(Node { value, places: Places { key: self.start.clone(), value: self.start, inside }, extent })
    }
}

fn map(nodes: Vec<Node>, inside: &mut Vec<(Text, Places)>) -> Result<Value, Refusal> {
    let (mut members, mut merged) = (Members::with_capacity(nodes.len() / 2), Vec::new());
    let mut nodes = nodes.into_iter();
    while let (Some(key), Some(member)) = (nodes.next(), nodes.next()) {
        let at = key.places.value;
        let Value::String(name) = key.value else { return Err((at.start, "a key must be text".to_owned())) };
        match member.value {
            Value::Object(_) if name == MERGE => merged.push(member.value),
            Value::Array(maps) if name == MERGE => merged.extend(maps.iter().cloned()),
            _ if members.contains_key(&name) => return Err((at.start, format!("duplicate key `{name}`"))),
            value => {
                members.insert(name.clone(), value);
                inside.push((name, Places { key: at, ..member.places }));
            }
        }
    }
    for map in merged {
        let Value::Object(map) = map else { continue };
        for (name, value) in map.iter() {
            if !members.contains_key(name) {
                members.insert(name.clone(), value.clone());
            }
        }
    }
    Ok(Value::object(members))
}

/// Resolves a plain scalar by the core schema. A number that JSON cannot write with the same digits stays text, such as
/// `007` or `.inf`.
fn scalar(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => Value::Bool(true),
        "false" | "False" | "FALSE" => Value::Bool(false),
        _ => number(text).map_or_else(|| Value::from(text), Value::Number),
    }
}

fn number(text: &str) -> Option<Number> {
    if let Some((radix, digits)) =
        [(16, "0x"), (8, "0o")].iter().find_map(|(radix, mark)| Some((radix, text.strip_prefix(mark)?)))
    {
        return Number::parse(&u64::from_str_radix(digits, *radix).ok()?.to_string());
    }
    let (sign, digits) =
        text.strip_prefix('-').map_or(("", text.strip_prefix('+').unwrap_or(text)), |digits| ("-", digits));
    let zero = if digits.starts_with('.') && digits.len() > 1 { "0" } else { "" };
    Number::parse(&format!(
        "{sign}{zero}{}",
        digits.strip_suffix('.').filter(|whole| !whole.contains('.')).unwrap_or(digits)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::json::compact;

    fn json(text: &str) -> Result<String, Refusal> {
        read(text, &Limits::default()).map(|(value, _)| compact(&value))
    }

    #[test]
    fn scalars_follow_the_core_schema() {
        let text = "{ 200: 1.10, a: no, b: 007, c: '1', d: ~, e: !!str 2, f: .5, g: 2031-04-09, h: True, i: = }";
        let expected =
            r#"{"200":1.10,"a":"no","b":"007","c":"1","d":null,"e":"2","f":0.5,"g":"2031-04-09","h":true,"i":"="}"#;
        assert_eq!(json(text).as_deref(), Ok(expected));
    }

    #[test]
    fn numbers_have_more_notations_than_in_json() {
        assert_eq!(json("[+5, -.5, 1., 0x10, 0o7, ., 0x, 1.2.]").as_deref(), Ok(r#"[5,-0.5,1,16,7,".","0x","1.2."]"#));
    }

    #[test]
    fn quoted_text_needs_no_indentation() {
        let text = "a:\n  b:\n    c: \"x\n\t\ty\n z\"\n    d: end\n";
        assert_eq!(json(text).as_deref(), Ok(r#"{"a":{"b":{"c":"x y z","d":"end"}}}"#));
        assert_eq!(&text[read(text, &Limits::default()).unwrap().1.at("/a/b/d").value.clone()], "end");
    }

    #[test]
    fn aliases_and_merges_are_expanded() {
        let text = "a: &a { x: 1, y: 2 }\nb: { y: 3, <<: *a }\nc: [*a]\n---\n";
        assert_eq!(json(text).as_deref(), Ok(r#"{"a":{"x":1,"y":2},"b":{"y":3,"x":1},"c":[{"x":1,"y":2}]}"#));
    }

    #[test]
    fn values_have_their_places() {
        let text = "ä: 1\nb:\n  - x\n  - c: deep\n";
        let (_, places) = read(text, &Limits::default()).unwrap();
        let found = places.at("/b/1/c");
        assert_eq!((&text[found.key.clone()], &text[found.value.clone()]), ("c", "deep"));
    }

    #[test]
    fn bombs_and_mistakes_are_refused() {
        let levels = (1..40).map(|level| format!("l{level}: &l{level} [*l{0}, *l{0}]\n", level - 1));
        let bomb = format!("l0: &l0 x\n{}", levels.collect::<String>());
        assert!(json(&bomb).unwrap_err().1.contains("more than 1000000 values"));
        let long = format!("a: &a {}\nb: [{}]", "x".repeat(100_000), "*a,".repeat(1000));
        assert!(json(&long).unwrap_err().1.contains("more than 1000000 values"));
        assert_eq!(json("a: 1\na: 2"), Err((5, "duplicate key `a`".to_owned())));
        for text in ["&a [*a]", "a: 1\n---\nb: 2", "[a]: 1", "a: [", &"[".repeat(1000)] {
            assert!(json(text).is_err(), "{text}");
        }
    }
}
