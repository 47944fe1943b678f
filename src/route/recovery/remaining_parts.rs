//! The parts of a message that are still to do. A header carries them while the message waits for a retry or is in a
//! dead-letter queue, so that neither a retry nor a replay repeats the completed parts.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::message::{Field, Headers, Text, header_names};

/// The largest number of parts that a step makes of a message.
pub const MOST_PARTS: u32 = 10_000;
/// The longest header, in bytes. A longer one is not written, and all parts are repeated.
const LONGEST: usize = 8 << 10;

/// The positions of parts, from 1.
pub type Positions = BTreeSet<u32>;

/// The parts that are still to do.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RemainingParts {
    /// The step at which the run ended, so that no later step is done; `None` if the run reached its end.
    pub at: Option<Text>,
    /// The remaining parts of each step. Other steps that split the message are done, up to the one in `at`.
    pub parts: BTreeMap<Text, Positions>,
}

/// The form in the header: `{"route":"orders","at":"lines","parts":{"lines":"2,5-7"}}`.
#[derive(Serialize, Deserialize)]
struct Written {
    route: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    at: Option<String>,
    parts: BTreeMap<String, String>,
}

impl RemainingParts {
    /// Removes this route's entry from the headers and returns it. An entry of another route stays.
    pub fn take(headers: &mut Headers, route: &str) -> Option<Self> {
        let text = headers.get(header_names::PARTS_LEFT)?.as_str().filter(|text| text.len() <= LONGEST)?;
        let written: Written = serde_json::from_str(text).ok().filter(|written: &Written| written.route == route)?;
        headers.remove(header_names::PARTS_LEFT);
        let parts = written.parts.into_iter().map(|(step, ranges)| Some((Text::from(step), read(&ranges)?)));
        Some(Self { at: written.at.map(Text::from), parts: parts.collect::<Option<_>>()? })
    }

    /// Returns the value of the header; `None` if it would be too long.
    pub fn write(&self, route: &str) -> Option<Text> {
        self.write_with(route, write).or_else(|| self.write_with(route, write_bits))
    }

    fn write_with(&self, route: &str, write: fn(&Positions) -> String) -> Option<Text> {
        let parts = self.parts.iter().map(|(step, positions)| (step.to_string(), write(positions))).collect();
        let written = Written { route: route.to_owned(), at: self.at.as_ref().map(Text::to_string), parts };
        serde_json::to_string(&written).ok().filter(|text| text.len() <= LONGEST).map(Text::from)
    }
}

/// Records the remaining parts in a message.
pub fn mark(headers: &mut Headers, left: &Text) {
    headers.insert(Text::borrowed(header_names::PARTS_LEFT), Field::text(left.as_str()));
}

/// Returns the remaining parts that a message has recorded.
pub fn left_of(headers: &Headers) -> Option<Text> {
    headers.get(header_names::PARTS_LEFT)?.as_str().map(Text::from)
}

/// Formats positions, such as `2,5-7`.
fn write(positions: &Positions) -> String {
    let mut text = String::new();
    let mut rest = positions.iter().copied().peekable();
    while let Some(first) = rest.next() {
        let mut last = first;
        while let Some(next) = rest.next_if(|next| last.checked_add(1) == Some(*next)) {
            last = next;
        }
        let comma = if text.is_empty() { "" } else { "," };
        text.push_str(&if first == last { format!("{comma}{first}") } else { format!("{comma}{first}-{last}") });
    }
    text
}

/// Formats many scattered positions: `x`, and then one bit for each position from 0, in hexadecimal digits.
fn write_bits(positions: &Positions) -> String {
    let byte = |at: u32| positions.range(at * 8..=at * 8 + 7).fold(0_u8, |byte, position| byte | 1 << (position % 8));
    let bytes: Vec<u8> = (0..=positions.last().map_or(0, |last| last / 8)).map(byte).collect();
    format!("x{}", hex::encode(bytes))
}

fn read_bits(digits: &str) -> Option<Positions> {
    let bytes = hex::decode(digits).ok()?;
    let is_set = |position: &u32| bytes.get(*position as usize / 8).is_some_and(|byte| byte >> (position % 8) & 1 == 1);
    Some((1..=MOST_PARTS).filter(is_set).collect())
}

fn read(text: &str) -> Option<Positions> {
    if let Some(digits) = text.strip_prefix('x') {
        return read_bits(digits);
    }
    let mut positions = Positions::new();
    for range in text.split(',') {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let (first, last) = (first.parse::<u32>().ok()?, last.parse::<u32>().ok()?);
        if first == 0 || first > last || last > MOST_PARTS {
            return None;
        }
        positions.extend(first..=last);
    }
    Some(positions)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn what_is_written_is_read(positions in prop::collection::btree_set(1..=MOST_PARTS, 1..200), at in any::<bool>()) {
            let at = at.then(|| Text::from("lines"));
            let left = RemainingParts { at, parts: [(Text::from("lines"), positions)].into() };
            let mut headers = Headers::new();
            mark(&mut headers, &left.write("a").expect("is short"));
            prop_assert_eq!(RemainingParts::take(&mut headers, "b"), None);
            prop_assert_eq!(headers.len(), 1, "it is another route's");
            prop_assert_eq!(RemainingParts::take(&mut headers, "a"), Some(left));
            prop_assert!(headers.is_empty());
        }

        #[test]
        fn any_text_is_read_or_refused(text in ".{0,40}", ranges in "[0-9,-]{0,20}") {
            let json = serde_json::json!({ "route": "a", "parts": { "s": ranges } }).to_string();
            for text in [text, json] {
                let mut headers = Headers::new();
                mark(&mut headers, &Text::from(text));
                let _read = RemainingParts::take(&mut headers, "a");
            }
        }
    }

    #[test]
    fn neighbours_are_a_range() {
        assert_eq!(write(&Positions::from([2, 5, 6, 7, 9])), "2,5-7,9");
        for wrong in ["", "0", "3-2", "1-10001", "1-4294967295", "a", "1,,2"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn what_does_not_fit_is_not_written() {
        let parts = ["a", "b", "c", "d"].map(|step| (Text::from(step), (1..=MOST_PARTS).step_by(2).collect())).into();
        assert_eq!(RemainingParts { at: None, parts }.write("a"), None);
    }
}
