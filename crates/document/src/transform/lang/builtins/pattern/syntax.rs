//! Translates a pattern from the syntax of jq, which is that of Perl in Oniguruma, into the syntax that the crates `regex`
//! and `fancy-regex` share.

use crate::message::Text;

/// The number of repetitions from which a loop counts as long.
const LONG_LOOP: u32 = 64;
/// The classes of POSIX, for all of Unicode.
const CLASSES: [(&str, &str); 14] = [
    ("alnum", r"\p{Alphabetic}\d"),
    ("alpha", r"\p{Alphabetic}"),
    ("ascii", r"\x00-\x7F"),
    ("blank", r"\p{Zs}\t"),
    ("cntrl", r"\p{Cc}"),
    ("digit", r"\d"),
    ("graph", r"[^\s\p{Cc}\p{Cn}]"),
    ("lower", r"\p{Lowercase}"),
    ("print", r"[^\p{Cc}\p{Cn}]"),
    ("punct", r"\p{P}\p{S}"),
    ("space", r"\s"),
    ("upper", r"\p{Uppercase}"),
    ("word", r"\w"),
    ("xdigit", "0-9A-Fa-f"),
];

/// A translated pattern.
#[derive(Default)]
pub(super) struct Translation {
    /// The pattern, without the names of groups.
    pub(super) pattern: String,
    pub(super) names: Vec<Option<Text>>,
    /// Whether it needs an engine that backtracks.
    pub(super) backtracks: bool,
    /// Whether one part of it can read a long text.
    pub(super) has_long_loop: bool,
}

struct Translator<'p> {
    rest: &'p str,
    done: Translation,
    /// Whether white space and comments are ignored.
    is_extended: bool,
    /// The same for the text around each open group.
    outer: Vec<bool>,
}

/// A member of a class.
enum Member {
    Character(char),
    /// A set of characters, translated.
    Set(String),
}

impl Member {
    fn text(&self) -> String {
        match self {
            Self::Character(one) if one.is_alphanumeric() => one.to_string(),
            Self::Character(one) => format!(r"\x{{{:X}}}", u32::from(*one)),
            Self::Set(text) => text.clone(),
        }
    }
}

/// Translates a pattern, or returns the reason why that is not possible.
pub(super) fn translate(pattern: &str) -> Result<Translation, String> {
    let mut translator =
        Translator { rest: pattern, done: Translation::default(), is_extended: false, outer: Vec::new() };
    while let Some(character) = translator.next() {
        let text = translator.token(character)?;
        translator.done.pattern.push_str(&text);
    }
    Ok(translator.done)
}

impl<'p> Translator<'p> {
    fn next(&mut self) -> Option<char> {
        let character = self.rest.chars().next()?;
        self.rest = self.rest.get(character.len_utf8()..)?;
        Some(character)
    }

    fn take(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).map(|rest| self.rest = rest).is_some()
    }

    /// Returns the text before a mark, and continues after it.
    fn until(&mut self, mark: &str) -> Result<&'p str, String> {
        let text;
        (text, self.rest) = self.rest.split_once(mark).ok_or_else(|| format!("`{mark}` is missing"))?;
        Ok(text)
    }

    /// Returns the text before a mark, or else all of it.
    fn until_or_end(&mut self, mark: &str) -> &'p str {
        self.until(mark).unwrap_or_else(|_| std::mem::take(&mut self.rest))
    }

    fn backtracking(&mut self, text: impl Into<String>) -> String {
        self.done.backtracks = true;
        text.into()
    }

    fn token(&mut self, character: char) -> Result<String, String> {
        Ok(match character {
            '\\' => self.escape()?,
            '[' => self.class()?,
            '(' => self.group()?,
            ')' => {
                self.is_extended = self.outer.pop().unwrap_or_default();
                ")".to_owned()
            }
            '*' | '+' => self.quantifier(character.to_string(), None),
            '?' => self.quantifier(character.to_string(), Some(1)),
            '{' => self.interval().unwrap_or_else(|| Member::Character('{').text()),
            '.' | '^' | '$' | '|' => character.to_string(),
            '#' if self.is_extended => {
                self.until_or_end("\n");
                String::new()
            }
            _ if self.is_extended && character.is_ascii_whitespace() => String::new(),
            _ => Member::Character(character).text(),
        })
    }

    fn quantifier(&mut self, text: String, most: Option<u32>) -> String {
        self.done.has_long_loop |= most.is_none_or(|most| most > LONG_LOOP);
        if self.take("+") {
            self.backtracking(text + "+")
        } else if self.take("?") {
            text + "?"
        } else {
            text
        }
    }

    /// Reads `{n}`, `{n,}` or `{n,m}`. Any other brace is text.
    fn interval(&mut self) -> Option<String> {
        let length = self.rest.bytes().take_while(|byte| byte.is_ascii_digit() || *byte == b',').count();
        let (bounds, rest) = self.rest.split_at(length);
        let (least, most) = bounds.split_once(',').unwrap_or((bounds, bounds));
        self.rest = rest.strip_prefix('}').filter(|_| !least.is_empty() && !most.contains(','))?;
        Some(self.quantifier(format!("{{{bounds}}}"), most.parse().ok()))
    }

    fn group(&mut self) -> Result<String, String> {
        if self.take("?#") {
            return self.until(")").map(|_| String::new());
        }
        self.outer.push(self.is_extended);
        if let Some(kind) = ["?=", "?!", "?<=", "?<!", "?>"].into_iter().find(|kind| self.take(kind)) {
            return Ok(self.backtracking(format!("({kind}")));
        }
        let name = if self.take("?<") || self.take("?P<") {
            Some(self.until(">")?)
        } else if self.take("?'") {
            Some(self.until("'")?)
        } else if self.take("?") {
            return self.options();
        } else {
            None
        };
        if name.is_some_and(|name| name.is_empty() || name.contains(['(', ')'])) {
            return Err("the name of a group is not valid".to_owned());
        }
        self.done.names.push(name.map(Text::from));
        Ok("(".to_owned())
    }

    /// Reads the rest of `(?i)` or `(?i-s:`.
    fn options(&mut self) -> Result<String, String> {
        let (mut letters, mut is_on) = (String::new(), true);
        loop {
            match self.next().ok_or("`)` is missing")? {
                'x' => self.is_extended = is_on,
                ':' => return Ok(format!("(?{}:", letters.trim_end_matches('-'))),
                ')' => {
                    self.outer.pop();
                    let letters = letters.trim_end_matches('-');
                    return Ok(if letters.is_empty() { String::new() } else { format!("(?{letters})") });
                }
                letter @ ('i' | 'm' | 's' | 'u' | 'R' | 'U' | '-') => {
                    is_on &= letter != '-';
                    letters.push(letter);
                }
                other => return Err(format!("a group that begins with `(?{letters}{other}` is not supported")),
            }
        }
    }

    fn escape(&mut self) -> Result<String, String> {
        let before = self.rest;
        Ok(match self.next().ok_or("the pattern ends with a backslash")? {
            'b' if self.take("{start}") => r"\b{start}".to_owned(),
            'b' if self.take("{end}") => r"\b{end}".to_owned(),
            letter @ ('A' | 'z' | 'b' | 'B') => format!(r"\{letter}"),
            'Z' => self.backtracking(r"(?=\n?\z)"),
            'K' => self.backtracking(r"\K"),
            'R' => self.backtracking(r"(?>\r\n|[\n-\r\x{85}\x{2028}\x{2029}])"),
            'N' => r"[^\n]".to_owned(),
            'O' => "(?s:.)".to_owned(),
            'Q' => self.until_or_end(r"\E").chars().map(|one| Member::Character(one).text()).collect(),
            // Outside of a class, a property keeps its letter case.
            letter @ ('p' | 'P') => format!("(?-i:{})", self.property(letter == 'P')?.text()),
            'k' if self.take("<") => {
                let name = self.until(">")?;
                let named = self.done.names.iter().rposition(|known| known.as_deref() == Some(name)).map(|at| at + 1);
                self.reference(named.or(name.parse().ok()).ok_or_else(|| format!("no group `{name}` is before `\\k`"))?)
            }
            digit @ '1'..='9' if !self.rest.starts_with(|next: char| next.is_ascii_digit()) => {
                self.reference(digit as usize - '0' as usize)
            }
            '1'..='9' if self.done.names.len() > 9 => return Err(r"write `\k<10>` for such a group".to_owned()),
            _ => {
                self.rest = before;
                self.escaped_member()?.text()
            }
        })
    }

    fn reference(&mut self, group: usize) -> String {
        self.done.has_long_loop = true;
        self.backtracking(format!(r"(?:\{group})"))
    }

    /// Reads an escape that means the same in a class and outside of one.
    fn escaped_member(&mut self) -> Result<Member, String> {
        if self.rest.starts_with(|digit: char| digit.is_digit(8)) {
            return self.code(8, 3);
        }
        Ok(Member::Character(match self.next().ok_or("the pattern ends with a backslash")? {
            letter @ ('d' | 'D' | 's' | 'S' | 'w' | 'W') => return Ok(Member::Set(format!(r"\{letter}"))),
            letter @ ('p' | 'P') => return self.property(letter == 'P'),
            'x' | 'u' | 'U' if self.take("{") => {
                return self.code(16, 8).and_then(|code| self.until("}").map(|_| code));
            }
            'x' => return self.code(16, 2),
            'u' => return self.code(16, 4),
            'U' => return self.code(16, 8),
            'a' => '\x07',
            'b' => '\x08',
            'c' => char::from(self.next().and_then(|one| u8::try_from(one).ok()).ok_or(r"`\c` needs a letter")? & 31),
            'e' => '\x1B',
            'f' => '\x0C',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\x0B',
            other if other.is_ascii_alphanumeric() => return Err(format!(r"the escape `\{other}` is not supported")),
            other => other,
        }))
    }

    /// Reads the number of a character.
    fn code(&mut self, radix: u32, most: usize) -> Result<Member, String> {
        let digits;
        (digits, self.rest) =
            self.rest.split_at(self.rest.chars().take(most).take_while(|one| one.is_digit(radix)).count());
        let character = u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
        character.map(Member::Character).ok_or_else(|| format!("`{digits}` is not the number of a character"))
    }

    fn property(&mut self, is_negated: bool) -> Result<Member, String> {
        let name = if self.take("{") { self.until("}")?.to_owned() } else { self.next().into_iter().collect() };
        let (name, is_negated) = name.strip_prefix('^').map_or((&*name, is_negated), |name| (name, !is_negated));
        // As a property, `punct` has no symbols.
        let class = Some(name.to_lowercase()).filter(|name| name != "punct").and_then(|name| posix(&name, is_negated));
        Ok(class.unwrap_or_else(|| Member::Set(format!(r"\{}{{{name}}}", if is_negated { 'P' } else { 'p' }))))
    }

    /// Reads a class after its `[`. Another `[` is text, except after `&&`, `--` or `~~`, which combine two classes.
    fn class(&mut self) -> Result<String, String> {
        let (mut text, mut open, mut is_first) = (self.opening(), 1, true);
        while open > 0 {
            if !std::mem::take(&mut is_first) && self.take("]") {
                text.push(']');
                open -= 1;
            } else if let Some(operator) = ["&&", "--", "~~"].into_iter().find(|sign| self.take(&format!("{sign}["))) {
                text.extend([operator, &self.opening()]);
                (open, is_first) = (open + 1, true);
            } else {
                text.push_str(&self.range()?);
            }
        }
        Ok(text)
    }

    fn opening(&mut self) -> String {
        if self.take("^") { "[^" } else { "[" }.to_owned()
    }

    /// Reads a member, or a range of two characters. Any other hyphen is text.
    fn range(&mut self) -> Result<String, String> {
        let first = self.member()?;
        let is_end = self.rest.starts_with("-]") || self.rest.starts_with("--[");
        if matches!(first, Member::Set(_)) || is_end || !self.take("-") {
            return Ok(first.text());
        }
        Ok(match self.member()? {
            Member::Set(set) => [first.text(), Member::Character('-').text(), set].concat(),
            last => format!("{}-{}", first.text(), last.text()),
        })
    }

    fn member(&mut self) -> Result<Member, String> {
        if let Some((name, rest)) = self.rest.strip_prefix("[:").and_then(|rest| rest.split_once(":]"))
            && !name.contains(']')
        {
            self.rest = rest;
            let class = posix(name.trim_start_matches('^'), name.starts_with('^'));
            return class.ok_or_else(|| format!("`[:{name}:]` is not a class"));
        }
        match self.next().ok_or("`]` is missing")? {
            '\\' => self.escaped_member(),
            other => Ok(Member::Character(other)),
        }
    }
}

fn posix(name: &str, is_negated: bool) -> Option<Member> {
    let (_, members) = CLASSES.iter().find(|(known, _)| *known == name)?;
    Some(Member::Set(format!("[{}{members}]", if is_negated { "^" } else { "" })))
}
