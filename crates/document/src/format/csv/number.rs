//! Reads numbers in regional forms. Every written digit of the fraction is kept.

use std::borrow::Cow;

use crate::message::Number;

use super::cell::CellError;
use super::{DecimalMark, Grouping};

/// The exponent from which Excel shows an integer in scientific notation, and saves it so.
const ROUNDED_FROM: usize = 11;

/// The regional forms, with their settings.
const FORMS: [(DecimalMark, Option<Grouping>, &str); 7] = [
    (DecimalMark::Point, None, "`decimal: point`"),
    (DecimalMark::Comma, None, "`decimal: comma`"),
    (DecimalMark::Point, Some(Grouping::Comma), "`decimal: point` and `grouping: comma`"),
    (DecimalMark::Comma, Some(Grouping::Point), "`decimal: comma` and `grouping: point`"),
    (DecimalMark::Comma, Some(Grouping::Space), "`decimal: comma` and `grouping: space`"),
    (DecimalMark::Point, Some(Grouping::Space), "`decimal: point` and `grouping: space`"),
    (DecimalMark::Point, Some(Grouping::Apostrophe), "`decimal: point` and `grouping: apostrophe`"),
];

/// Reads a number. The error names the settings with which the text would be one.
pub(super) fn read(text: &str, decimal: DecimalMark, grouping: Option<Grouping>) -> Result<Number, CellError> {
    parse(text, decimal, grouping).ok_or_else(|| {
        let fitting = FORMS.iter().filter(|(decimal, grouping, _)| {
            grouping.is_none_or(|mark| text.contains(mark.characters())) && parse(text, *decimal, *grouping).is_some()
        });
        let settings: Vec<_> = fitting.map(|(.., settings)| *settings).collect();
        if settings.is_empty() { CellError::Number } else { CellError::Marks(settings.join(", or ")) }
    })
}

/// Removes the currency that the route states, and turns the parentheses of accounting into a minus sign.
pub(super) fn without_currency<'t>(text: &'t str, currency: Option<&str>) -> Result<Cow<'t, str>, CellError> {
    let is_digit = |one: char| one.is_ascii_digit();
    if text.starts_with(is_digit) && text.ends_with(is_digit) {
        return Ok(text.into());
    }
    let around = currency.and_then(|currency| text.split_once(currency));
    let around = around.filter(|(before, after)| !before.contains(is_digit) || !after.contains(is_digit));
    let bare = around.map_or_else(|| text.to_owned(), |(before, after)| [before.trim(), after.trim()].concat());
    let (sign, digits) = match bare.trim().strip_prefix('(').and_then(|inner| inner.strip_suffix(')')) {
        Some(inner) => ("-", inner.trim()),
        None => bare.trim().strip_prefix('-').map_or(("", bare.trim()), |rest| ("-", rest.trim())),
    };
    let (before, after) = (digits.split(is_digit).next(), digits.rsplit(is_digit).next());
    match before.into_iter().chain(after).map(str::trim).find(|mark| is_currency(mark)) {
        Some(mark) if digits.contains(is_digit) => Err(CellError::Currency(mark.to_owned())),
        _ => Ok([sign, digits].concat().into()),
    }
}

fn is_currency(mark: &str) -> bool {
    mark.ends_with(['$', '€', '£', '¥', '₹']) || (mark.len() == 3 && mark.bytes().all(|byte| byte.is_ascii_uppercase()))
}

/// Whether a text is a number both with a decimal point and with a point between thousands, such as `1.234`.
pub(super) fn has_ambiguous_point(text: &str) -> bool {
    text.contains('.')
        && !text.contains(['e', 'E'])
        && parse(text, DecimalMark::Comma, Some(Grouping::Point)).is_some()
        && parse(text, DecimalMark::Point, None).is_some()
}

/// Whether a text has the form in which Excel saves a long number without its last digits, such as `1.23E+15`.
pub(super) fn is_rounded(text: &str) -> bool {
    let Some((mantissa, exponent)) = text.split_once("E+") else { return false };
    let (whole, fraction) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, "0"));
    let lacks_digits = |exponent: usize| exponent >= ROUNDED_FROM && exponent > fraction.len();
    whole.len() == 1 && is_digits(whole) && is_digits(fraction) && exponent.parse().is_ok_and(lacks_digits)
}

/// Turns `12.0` into `12`, because many receivers refuse a fraction in an integer.
pub(super) fn without_zero_fraction(number: Number) -> Number {
    let text = number.to_text();
    let parts = text.as_str().split_once('.').filter(|(_, fraction)| fraction.bytes().all(|digit| digit == b'0'));
    parts.and_then(|(whole, _)| Number::parse(whole)).unwrap_or(number)
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Rewrites a number in the grammar of JSON. SAP writes the minus sign after the digits.
fn parse(text: &str, decimal: DecimalMark, grouping: Option<Grouping>) -> Option<Number> {
    let (sign, text) = match text.strip_prefix(['-', '−']).or(text.strip_suffix('-')) {
        Some(text) => ("-", text),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let (mantissa, exponent) = text.split_at(text.find(['e', 'E']).unwrap_or(text.len()));
    let (whole, point, fraction) = match mantissa.split_once(decimal.character()) {
        Some(("", fraction)) => ("0", ".", fraction),
        Some((whole, fraction)) => (whole, ".", fraction),
        None => (mantissa, "", ""),
    };
    let digits = ungrouped(whole, grouping.map_or(&[], Grouping::characters)).filter(|digits| is_digits(digits))?;
    let whole = Some(digits.trim_start_matches('0')).filter(|digits| !digits.is_empty()).unwrap_or("0");
    Number::parse(&[sign, whole, point, fraction, exponent].concat())
}

/// Removes the marks between groups of three digits. In India, the groups before the last one have two digits.
fn ungrouped(whole: &str, marks: &[char]) -> Option<String> {
    let groups: Vec<_> = whole.split(marks).collect();
    let is_regular = match groups.as_slice() {
        [first, middle @ .., last] => {
            let fits = |size| (1..=size).contains(&first.len()) && middle.iter().all(|group| group.len() == size);
            !first.starts_with('0') && last.len() == 3 && (fits(3) || fits(2))
        }
        _ => true,
    };
    is_regular.then(|| groups.concat())
}
