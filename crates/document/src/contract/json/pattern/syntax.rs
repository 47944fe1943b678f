//! Translates a regular expression of ECMA-262 for the crates `regex` and `fancy_regex`.
//!
//! A pattern matches code points, as with the flag `u`, but it has the lenient syntax of annex B: `]`, `{` and unknown
//! escapes are literals. Inline flags, `\A`, `\z` and `\x{…}` of other dialects mean what their authors meant.

use std::fmt::Write;

const DIGIT: &[(u32, u32)] = &[(0x30, 0x39)];
const WORD: &[(u32, u32)] = &[(0x30, 0x39), (0x41, 0x5A), (0x5F, 0x5F), (0x61, 0x7A)];
const SPACE: &[(u32, u32)] = &[
    (0x9, 0xD),
    (0x20, 0x20),
    (0xA0, 0xA0),
    (0x1680, 0x1680),
    (0x2000, 0x200A),
    (0x2028, 0x2029),
    (0x202F, 0x202F),
    (0x205F, 0x205F),
    (0x3000, 0x3000),
    (0xFEFF, 0xFEFF),
];
const LAST: u32 = char::MAX as u32;
const ANY: &str = r"[\x{0}-\x{10FFFF}]";
const NOTHING: &str = r"[^\x{0}-\x{10FFFF}]";
/// `\b` and `\B` for `regex`, and for `fancy_regex`, which has them only for Unicode.
const BOUNDARIES: [(&str, &str); 2] = [
    (r"(?-u:\b)", "(?:(?<=[0-9A-Za-z_])(?![0-9A-Za-z_])|(?<![0-9A-Za-z_])(?=[0-9A-Za-z_]))"),
    (r"(?-u:\B)", "(?:(?<=[0-9A-Za-z_])(?=[0-9A-Za-z_])|(?<![0-9A-Za-z_])(?![0-9A-Za-z_]))"),
];

/// The treatment of look-around.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LookAround {
    Keep,
    Omit,
}

/// A translated pattern.
#[derive(Default)]
pub(super) struct Translation {
    pub(super) pattern: String,
    /// Whether it has look-around or backreferences.
    pub(super) backtracks: bool,
    /// Whether it has a repetition without an upper bound.
    pub(super) has_long_loop: bool,
}

/// A character or a set of characters.
enum Item {
    /// A code point, which can be half of a surrogate pair.
    Point(u32),
    /// The content of a class.
    Set(String),
}

pub(super) fn translate(pattern: &str, look_around: LookAround) -> Result<Translation, String> {
    let mut reader = Reader { rest: pattern, out: Translation::default(), groups: Vec::new(), dot_is_any: false };
    // For each open group: where it starts in the translation, if it is look-around, and the flag `s` around it.
    let mut open: Vec<(Option<usize>, bool)> = Vec::new();
    while let Some(next) = reader.next() {
        match next {
            '\\' => reader.escape_outside()?,
            '[' => reader.class()?,
            '(' => {
                let (start, outer) = (reader.out.pattern.len(), reader.dot_is_any);
                let look = reader.group()?.then_some(start);
                // The flag of `(?s)` stays after its parenthesis.
                let is_empty = reader.rest.starts_with(')') && !reader.out.pattern.ends_with(':');
                open.push((look, if is_empty { reader.dot_is_any } else { outer }));
            }
            ')' => {
                let look;
                (look, reader.dot_is_any) = open.pop().ok_or("`)` has no `(`")?;
                match look.filter(|_| look_around == LookAround::Omit) {
                    Some(start) => reader.out.pattern.truncate(start),
                    None => reader.push(")"),
                }
            }
            '.' if reader.dot_is_any => reader.push(ANY),
            '.' => reader.push(r"[^\n\r\x{2028}\x{2029}]"),
            '{' => reader.braces(),
            '^' | '$' | '|' | '?' | '*' | '+' => {
                reader.out.has_long_loop |= matches!(next, '*' | '+');
                reader.out.pattern.push(next);
            }
            _ => reader.item(Item::Point(next.into())),
        }
    }
    let mut out = reader.out;
    if !open.is_empty() {
        return Err("`(` is not closed".to_owned());
    }
    if out.backtracks && look_around == LookAround::Keep {
        out.pattern = BOUNDARIES.iter().fold(out.pattern, |pattern, (linear, other)| pattern.replace(linear, other));
    }
    Ok(out)
}

struct Reader<'p> {
    rest: &'p str,
    out: Translation,
    /// The names of the capturing groups so far. A group without a name has an empty one.
    groups: Vec<&'p str>,
    dot_is_any: bool,
}

impl<'p> Reader<'p> {
    fn next(&mut self) -> Option<char> {
        let mut characters = self.rest.chars();
        let next = characters.next();
        self.rest = characters.as_str();
        next
    }

    fn eat(&mut self, token: &str) -> bool {
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    /// Reads up to and including a character, and returns the text before it.
    fn until(&mut self, end: char) -> Result<&'p str, String> {
        let (before, rest) = self.rest.split_once(end).ok_or_else(|| format!("`{end}` is missing"))?;
        self.rest = rest;
        Ok(before)
    }

    fn push(&mut self, text: &str) {
        self.out.pattern.push_str(text);
    }

    fn item(&mut self, item: Item) {
        let text = match item {
            Item::Point(point) => match char::from_u32(point) {
                Some(plain) if plain.is_ascii_alphanumeric() => plain.to_string(),
                Some(_) => format!(r"\x{{{point:X}}}"),
                None => NOTHING.to_owned(),
            },
            Item::Set(set) => format!("[{set}]"),
        };
        self.push(&text);
    }

    /// Translates a quantifier such as `{1,3}`. Any other `{` is a literal.
    fn braces(&mut self) {
        let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let length = self.rest.find(|next: char| !next.is_ascii_digit() && next != ',').unwrap_or(0);
        let (bounds, rest) = self.rest.split_at(length);
        let (least, most) = bounds.split_once(',').unwrap_or((bounds, bounds));
        match rest.strip_prefix('}').filter(|_| is_number(least) && (most.is_empty() || is_number(most))) {
            Some(rest) => {
                self.out.has_long_loop |= most.is_empty();
                self.push(&format!("{{{bounds}}}"));
                self.rest = rest;
            }
            None => self.item(Item::Point('{'.into())),
        }
    }

    /// Translates the start of a group, and returns whether it is look-around.
    fn group(&mut self) -> Result<bool, String> {
        if let Some(kind) = ["?=", "?!", "?<=", "?<!"].into_iter().find(|kind| self.eat(kind)) {
            self.out.backtracks = true;
            self.push(&format!("({kind}"));
            return Ok(true);
        }
        self.push("(");
        if self.eat("?<") || self.eat("?P<") {
            let name = self.until('>')?;
            self.groups.push(name);
        } else if self.eat("?") {
            let length = self.rest.find(|flag| !"ims-".contains(flag)).unwrap_or(0);
            let (flags, rest) = self.rest.split_at(length);
            if !rest.starts_with([':', ')']) {
                return Err("`(?` begins no kind of group".to_owned());
            }
            self.dot_is_any |= flags.split('-').next().is_some_and(|set| set.contains('s'));
            self.rest = rest;
            let colon = if self.eat(":") { ":" } else { "" };
            self.push(&format!("?{flags}{colon}"));
        } else {
            self.groups.push("");
        }
        Ok(false)
    }

    fn escape_outside(&mut self) -> Result<(), String> {
        let [(boundary, _), (no_boundary, _)] = BOUNDARIES;
        let assertions = [("b", boundary), ("B", no_boundary), ("A", r"\A"), ("z", r"\z"), ("Z", r"\z")];
        if let Some((_, assertion)) = assertions.into_iter().find(|(letter, _)| self.eat(letter)) {
            self.push(assertion);
            return Ok(());
        }
        let digits = self.rest.find(|next: char| !next.is_ascii_digit()).unwrap_or(self.rest.len());
        let (number, rest) = self.rest.split_at(digits);
        let numbered = number.parse().ok().filter(|group| !number.starts_with('0') && *group <= self.groups.len());
        let group = if let Some(group) = numbered {
            self.rest = rest;
            group
        } else if self.eat("k<") {
            let name = self.until('>')?;
            1 + self.groups.iter().position(|known| *known == name).ok_or(format!("no group is named `{name}`"))?
        } else {
            return self.escape().map(|item| self.item(item));
        };
        // A group that has not matched stands for the empty text.
        self.push(&format!(r"(?({group})\{group}|)"));
        self.out.backtracks = true;
        Ok(())
    }

    /// Reads an escape that is the same inside and outside a class.
    fn escape(&mut self) -> Result<Item, String> {
        let letter = self.next().ok_or("the pattern ends with `\\`")?;
        Ok(match letter {
            'd' | 'D' => set(DIGIT, letter == 'D'),
            'w' | 'W' => set(WORD, letter == 'W'),
            's' | 'S' => set(SPACE, letter == 'S'),
            'p' | 'P' if self.eat("{") => Item::Set(format!(r"\{letter}{{{}}}", self.until('}')?)),
            'p' | 'P' if self.rest.starts_with(['C', 'L', 'M', 'N', 'P', 'S', 'Z']) => {
                Item::Set(format!(r"\{letter}{{{}}}", self.next().unwrap_or_default()))
            }
            'u' | 'x' if self.eat("{") => {
                let point = u32::from_str_radix(self.until('}')?, 16).ok().filter(|point| *point <= LAST);
                Item::Point(point.ok_or("an escape names no character")?)
            }
            'x' => Item::Point(self.digits(2, 16).unwrap_or(letter.into())),
            'u' => Item::Point(self.utf16().unwrap_or(letter.into())),
            'c' if self.rest.starts_with(|next: char| next.is_ascii_alphabetic()) => {
                Item::Point(self.next().map_or(0, |control| u32::from(control) % 32))
            }
            '0'..='7' => {
                let mut point = letter.to_digit(8).unwrap_or(0);
                for _ in 0..if point < 4 { 2 } else { 1 } {
                    point = self.digits(1, 8).map_or(point, |digit| point * 8 + digit);
                }
                Item::Point(point)
            }
            'b' => Item::Point(0x8),
            't' => Item::Point(0x9),
            'n' => Item::Point(0xA),
            'v' => Item::Point(0xB),
            'f' => Item::Point(0xC),
            'r' => Item::Point(0xD),
            _ => Item::Point(letter.into()),
        })
    }

    /// Reads a number with exactly this many digits, if it is next.
    fn digits(&mut self, count: usize, radix: u32) -> Option<u32> {
        let (digits, rest) = self.rest.split_at_checked(count)?;
        let number = digits.chars().try_fold(0, |number, digit| Some(number * radix + digit.to_digit(radix)?))?;
        self.rest = rest;
        Some(number)
    }

    /// Reads the digits after `\u`, and the second half of a surrogate pair.
    fn utf16(&mut self) -> Option<u32> {
        let high = self.digits(4, 16)?;
        let before = self.rest;
        if (0xD800..0xDC00).contains(&high)
            && self.eat(r"\u")
            && let Some(low @ 0xDC00..0xE000) = self.digits(4, 16)
        {
            return Some(0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00));
        }
        self.rest = before;
        Some(high)
    }

    /// Translates a class after its `[`. The result has no classes inside.
    fn class(&mut self) -> Result<(), String> {
        let is_negated = self.eat("^");
        let mut content = String::new();
        while !self.eat("]") {
            let first = self.class_item()?;
            let is_range = self.rest.starts_with('-') && !self.rest.starts_with("-]") && self.eat("-");
            let items = match (first, is_range.then(|| self.class_item()).transpose()?) {
                (Item::Point(from), Some(Item::Point(to))) if from > to => {
                    return Err("a range in `[…]` ends before it starts".to_owned());
                }
                (Item::Point(from), Some(Item::Point(to))) => vec![set(&[(from, to)], false)],
                // Beside a set such as `\w`, a hyphen is a literal.
                (first, Some(last)) => vec![first, Item::Point('-'.into()), last],
                (first, None) => vec![first],
            };
            for item in items {
                match item {
                    Item::Point(point) => push_range(&mut content, point, point),
                    Item::Set(set) => content.push_str(&set),
                }
            }
        }
        match (content.is_empty(), is_negated) {
            (true, true) => self.push(ANY),
            (true, false) => self.push(NOTHING),
            (false, _) => self.push(&format!("[{}{content}]", if is_negated { "^" } else { "" })),
        }
        Ok(())
    }

    fn class_item(&mut self) -> Result<Item, String> {
        match self.next().ok_or("`[` is not closed")? {
            '\\' => self.escape(),
            other => Ok(Item::Point(other.into())),
        }
    }
}

/// Returns the set of these sorted ranges, or of all other characters.
fn set(ranges: &[(u32, u32)], is_negated: bool) -> Item {
    let mut content = String::new();
    let mut next = 0;
    for &(from, to) in ranges {
        match is_negated {
            true => push_range(&mut content, next, from.saturating_sub(1)),
            false => push_range(&mut content, from, to),
        }
        next = to + 1;
    }
    if is_negated {
        push_range(&mut content, next, LAST);
    }
    Item::Set(content)
}

/// Writes a range without the surrogates at its ends, because they are no characters.
fn push_range(content: &mut String, from: u32, to: u32) {
    let from = char::from_u32(from).map_or(0xE000, u32::from);
    let to = char::from_u32(to).map_or(0xD7FF, u32::from);
    if from <= to {
        // Writing into a text cannot fail.
        let _written = write!(content, r"\x{{{from:X}}}-\x{{{to:X}}}");
    }
}
