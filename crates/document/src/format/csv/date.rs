//! Reads dates in regional forms.

use jiff::civil::Date;

use crate::message::Value;

use super::DateOrder;
use super::cell::CellError;
use super::number::is_digits;

const MIDNIGHT: [&str; 6] = [" 0:00", " 00:00", " 0:00:00", " 00:00:00", " 00:00:00.000", "T00:00:00"];

/// Returns a date in the form of RFC 3339. `31/01/2026` needs the order too, so that a route does not work only on the
/// days after the twelfth.
pub(super) fn read(text: &str, order: Option<DateOrder>, first_year: Option<u16>) -> Result<Value, CellError> {
    // Spreadsheets add midnight to a date, and Hungarian dates end with a point.
    let text = MIDNIGHT.iter().find_map(|time| text.strip_suffix(time)).unwrap_or(text);
    let text = text.strip_suffix('.').unwrap_or(text);
    let parts = parts(text).filter(|parts| parts.iter().all(|part| is_digits(part))).ok_or(CellError::Date)?;
    let [first, second, third] = parts;
    let [year, month, day] = match (parts.map(str::len), order) {
        ([4, 1 | 2, 1 | 2], _) => parts,
        ([1 | 2, 1 | 2, 2 | 4], Some(DateOrder::DayFirst)) => [third, second, first],
        ([1 | 2, 1 | 2, 2 | 4], Some(DateOrder::MonthFirst)) => [third, first, second],
        ([1 | 2, 1 | 2, 2 | 4], None) => return Err(CellError::DateOrder),
        _ => return Err(CellError::Date),
    };
    let year = match (year.len(), year.parse::<u32>(), first_year.map(u32::from)) {
        (4, Ok(year), _) => year,
        (_, Ok(year), Some(first)) => first + (year + 100 - first % 100) % 100,
        _ => return Err(CellError::Century),
    };
    let date = format!("{year:04}-{month:0>2}-{day:0>2}");
    date.parse::<Date>().map(|_| Value::from(date.as_str())).map_err(|_| CellError::Day)
}

/// Splits a date at its marks. Eight digits begin with the year: a century in the place of the month is refused later.
fn parts(text: &str) -> Option<[&str; 3]> {
    if text.len() == 8 && is_digits(text) {
        return Some([text.get(..4)?, text.get(4..6)?, text.get(6..)?]);
    }
    let mut parts = text.splitn(3, ['-', '/', '.']).map(str::trim);
    Some([parts.next()?, parts.next()?, parts.next()?])
}
