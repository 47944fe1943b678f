//! The values of settings, as a route writes them.

use schemars::JsonSchema;
use serde::Deserialize;

/// The character between two cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delimiter(pub(super) u8);

impl Delimiter {
    /// The delimiters that are recognized without a setting.
    pub(super) const COMMON: [Self; 4] = [Self(b','), Self(b';'), Self(b'\t'), Self(b'|')];

    /// Reads the word `tab`, or one ASCII character that is not a letter, a digit, a space, a quote or a line end.
    pub fn parse(text: &str) -> Option<Self> {
        match text.as_bytes() {
            b"tab" => Some(Self(b'\t')),
            [byte] => Self::of(*byte),
            _ => None,
        }
    }

    pub(super) fn of(byte: u8) -> Option<Self> {
        (byte.is_ascii() && !byte.is_ascii_alphanumeric() && !b" \"\r\n".contains(&byte)).then_some(Self(byte))
    }
}

impl Default for Delimiter {
    fn default() -> Self {
        Self(b',')
    }
}

/// The mark before the fraction of a number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DecimalMark {
    /// Such as `12.5`.
    #[default]
    Point,
    /// Such as `12,5`.
    Comma,
}

impl DecimalMark {
    /// Returns the mark.
    pub fn character(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }
}

/// The mark between the thousands of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Grouping {
    /// Such as `1,234`.
    Comma,
    /// Such as `1.234`.
    Point,
    /// Such as `1 234`, also with a no-break space.
    Space,
    /// Such as `1'234`.
    Apostrophe,
}

impl Grouping {
    /// Returns the forms of the mark.
    pub fn characters(self) -> &'static [char] {
        match self {
            Self::Comma => &[','],
            Self::Point => &['.'],
            Self::Space => &[' ', '\u{A0}', '\u{202F}'],
            Self::Apostrophe => &['\'', '’'],
        }
    }
}

/// The order of day and month in a date that ends with the year.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DateOrder {
    /// Such as `31.01.2026` or `31/1/2026`.
    DayFirst,
    /// Such as `1/31/2026`.
    MonthFirst,
}

/// The treatment of values for which the route names no column.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum UnknownColumns {
    /// No value is dropped. A row fails if it cannot keep one.
    #[default]
    Keep,
    /// The values are dropped.
    Ignore,
}

/// The treatment of a row that has a label such as `Total`, and then only figures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Totals {
    /// The row is data.
    Keep,
    /// The row is dropped.
    Ignore,
}

/// The reader of a written file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Audience {
    /// A person opens the file in a spreadsheet. Text that would run as a formula gets a leading `'`, and UTF-8 gets a
    /// byte order mark.
    Spreadsheet,
    /// A program reads the file. All text is exact.
    Program,
}

/// The end of a written row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LineEnd {
    /// Carriage return and line feed, as in RFC 4180.
    #[default]
    Crlf,
    /// Only a line feed.
    Lf,
}
