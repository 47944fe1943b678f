//! Converts the text of a cell to the type of its column.

use crate::message::{Text, Value};

use super::{Column, Delimiter, Reader, Type, Types, date, number};

/// The words for true and false. Excel writes them in the language of its user.
const BOOLEANS: [(&str, &str); 10] = [
    ("true", "false"),
    ("1", "0"),
    ("yes", "no"),
    ("y", "n"),
    ("t", "f"),
    ("wahr", "falsch"),
    ("vrai", "faux"),
    ("verdadero", "falso"),
    ("vero", "falso"),
    ("waar", "onwaar"),
];

/// The reason why a cell has no value.
#[derive(Debug, thiserror::Error)]
pub(super) enum CellError {
    #[error("the cell is empty, but the contract requires a value")]
    Empty,
    #[error("expected `true` or `false`")]
    Boolean,
    #[error("expected a number")]
    Number,
    #[error("the number has other marks than the route states; set {0}")]
    Marks(String),
    #[error(
        "the point may mark a fraction or thousands; set `decimal: point`, or `decimal: comma` and `grouping: point`"
    )]
    Point,
    #[error("a spreadsheet may have rounded a long number; export the column as text, or set `scientific: true`")]
    Rounded,
    #[error("the number has a currency that the route does not state; set `currency: \"{0}\"`")]
    Currency(String),
    #[error("expected a date such as `2026-01-31`; give the column the type `string` for other forms")]
    Date,
    #[error("the year has two digits; set `first_year`, such as 1970 for the years from 1970 to 2069")]
    Century,
    #[error("the order of day and month is not stated; set `dates: day_first` or `dates: month_first`")]
    DateOrder,
    #[error("the calendar has no such day; check the setting `dates`")]
    Day,
}

/// The converter of the cells of one file.
pub(super) struct Converter<'r> {
    pub(super) reader: &'r Reader,
    pub(super) delimiter: Delimiter,
}

impl Converter<'_> {
    /// Returns the value of a cell; `None` omits the member. Text has priority if the column allows several types.
    pub(super) fn value(&self, text: &str, column: Option<&Column>) -> Result<Option<Value>, CellError> {
        let types = column.map_or(&self.reader.columns.others, |column| &column.types);
        let is_text = types.contains(&Type::Text) || types.contains(&Type::Word(Text::from(text)));
        let text = if is_text { text } else { text.trim() };
        if text.is_empty() {
            return match column.map(|column| column.is_required) {
                _ if types.contains(&Type::Null) => Ok(Some(Value::Null)),
                None | Some(true) if is_text => Ok(Some(Value::from(text))),
                Some(true) => Err(CellError::Empty),
                None | Some(false) => Ok(None),
            };
        }
        if column.is_some() && !self.reader.scientific && number::is_rounded(text.trim()) {
            return Err(CellError::Rounded);
        }
        if is_text { Ok(Some(Value::from(text))) } else { self.typed(text, types).map(Some) }
    }

    /// Tries each type of the column. Without any, the cell stays text and the contract judges it.
    fn typed(&self, text: &str, types: &Types) -> Result<Value, CellError> {
        let has_fractions = types.contains(&Type::Fraction);
        let attempts = [
            (has_fractions || types.contains(&Type::Integer)).then(|| self.number(text, has_fractions)),
            types.contains(&Type::Date).then(|| date::read(text, self.reader.dates, self.reader.first_year)),
            types.contains(&Type::Boolean).then(|| boolean(text)),
        ];
        attempts.into_iter().flatten().min_by_key(Result::is_err).unwrap_or_else(|| Ok(Value::from(text)))
    }

    fn number(&self, text: &str, has_fractions: bool) -> Result<Value, CellError> {
        let Reader { decimal, grouping, .. } = *self.reader;
        let text = &*number::without_currency(text, self.reader.currency.as_deref())?;
        // Regions with decimal commas use another delimiter than the comma.
        let is_point_clear = has_fractions && self.delimiter == Delimiter::default();
        if decimal.is_none() && grouping.is_none() && !is_point_clear && number::has_ambiguous_point(text) {
            return Err(CellError::Point);
        }
        let number = number::read(text, decimal.unwrap_or_default(), grouping)?;
        Ok(Value::Number(if has_fractions { number } else { number::without_zero_fraction(number) }))
    }
}

fn boolean(text: &str) -> Result<Value, CellError> {
    let mut words = BOOLEANS.iter().flat_map(|(yes, no)| [(yes, true), (no, false)]);
    words.find(|(word, _)| word.eq_ignore_ascii_case(text)).map(|(_, value)| value.into()).ok_or(CellError::Boolean)
}
