//! Dates and times: seconds since 1970, and arrays of parts, as in jq.
//!
//! All calculations use civil times, because the timestamps of `jiff` end before the last day of the year 9999.

mod read;
mod write;

use bigdecimal::RoundingMode;
use jiff::civil::{Date, DateTime};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use crate::message::{Number, Value};
use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::{Flow, Stop, fail};
use crate::transform::lang::eval::{num, ops};

const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
const NANOS: i64 = 1_000_000_000;
const ISO_8601: &str = "%Y-%m-%dT%H:%M:%SZ";
const WEEKDAYS: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];

/// A time on the clocks of a time zone.
struct Local {
    clock: DateTime,
    offset: Offset,
    zone: TimeZone,
}

impl Local {
    fn at(since_epoch: SignedDuration, zone: TimeZone) -> Flow<Self> {
        let offset = zone.to_offset(timestamp(since_epoch));
        let clock = since_epoch.checked_add(duration(offset)).and_then(|local| EPOCH.checked_add(local).ok());
        Ok(Self { clock: clock.ok_or_else(out_of_range)?, offset, zone })
    }

    /// Reads seconds since 1970, or parts on the clocks of the zone.
    fn of(run: &Run<'_>, value: &Value, zone: TimeZone) -> Flow<Self> {
        let Value::Array(parts) = value else { return Self::at(seconds(value)?, zone) };
        let clock = clock(run, parts)?;
        // A repeated time is in its first pass, and a skipped one moves forward.
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { before: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) = zone.to_ambiguous_timestamp(clock).offset();
        Self::at(clock.duration_since(EPOCH) - duration(offset), zone)
    }

    fn since_epoch(&self) -> SignedDuration {
        self.clock.duration_since(EPOCH) - duration(self.offset)
    }

    /// Returns the seconds since 1970, rounded down.
    fn second(&self) -> i64 {
        let time = self.since_epoch();
        time.as_secs() - i64::from(time.subsec_nanos() < 0)
    }
}

fn out_of_range() -> Stop {
    fail("the time is not in the years from -9999 to 9999; divide milliseconds by 1000")
}

fn duration(offset: Offset) -> SignedDuration {
    SignedDuration::from_secs(offset.seconds().into())
}

/// Returns the nearest timestamp.
fn timestamp(since_epoch: SignedDuration) -> Timestamp {
    let limit = if since_epoch.is_negative() { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_duration(since_epoch).unwrap_or(limit)
}

fn seconds(value: &Value) -> Flow<SignedDuration> {
    let Value::Number(number) = value else {
        return Err(fail(format!("a time must be a number of seconds since 1970, not {}", ops::described(value))));
    };
    if let Some(whole) = number.as_i64() {
        return Ok(SignedDuration::from_secs(whole));
    }
    let whole = num::round(number, RoundingMode::Floor)?;
    let nanos = num::index(&num::multiply(&num::subtract(number, &whole)?, &Number::from(NANOS))?);
    SignedDuration::from_secs(num::index(&whole))
        .checked_add(SignedDuration::from_nanos(nanos))
        .ok_or_else(out_of_range)
}

fn with_fraction(whole: i64, nanos: i32) -> Flow<Value> {
    if nanos == 0 {
        return Ok(Value::from(whole));
    }
    let fraction = num::divide(&Number::from(i64::from(nanos)), &Number::from(NANOS))?;
    Ok(Value::Number(num::add(&Number::from(whole), &fraction)?))
}

/// Returns the day at a position in a month from 0. Both can overflow.
fn day_at(year: i64, month: i64, day: i64) -> Option<Date> {
    let year = i16::try_from(year.checked_add(month.div_euclid(12))?).ok()?;
    let first = Date::new(year, i8::try_from(month.rem_euclid(12) + 1).ok()?, 1).ok()?;
    first.checked_add(SignedDuration::from_secs(day.checked_sub(1)?.checked_mul(86_400)?)).ok()
}

/// Returns the time of some parts. A part that is too large or too small changes the ones before it.
fn clock(run: &Run<'_>, parts: &[Value]) -> Flow<DateTime> {
    let mut numbers = [1900, 0, 0, 0, 0, 0];
    for (number, part) in numbers.iter_mut().zip(parts) {
        run.charge_operand(part)?;
        let Value::Number(part) = part else {
            return Err(fail("the parts of a time must be numbers: year, month from 0, day, hour, minute and second"));
        };
        *number = i32::try_from(num::index(part)).map_err(|_| out_of_range())?;
    }
    let [year, month, day, hour, minute, _] = numbers.map(i64::from);
    let second = parts.get(5).map(seconds).transpose()?.unwrap_or_default();
    let time = SignedDuration::from_secs((day - 1) * 86_400 + hour * 3600 + minute * 60) + second;
    day_at(year, month, 1).and_then(|first| DateTime::from(first).checked_add(time).ok()).ok_or_else(out_of_range)
}

/// Splits a time: year, month from 0, day, hour, minute, second, day of the week, and day of the year from 0.
fn parts(clock: DateTime) -> Flow<Vec<Value>> {
    let whole = [
        clock.year().into(),
        i64::from(clock.month()) - 1,
        clock.day().into(),
        clock.hour().into(),
        clock.minute().into(),
    ];
    let second = with_fraction(clock.second().into(), clock.subsec_nanosecond())?;
    let days = [clock.weekday().to_sunday_zero_offset().into(), i64::from(clock.day_of_year()) - 1];
    Ok(whole.map(Value::from).into_iter().chain([second]).chain(days.map(Value::from)).collect())
}

/// Returns the directives that a directive stands for.
fn expansion(directive: char) -> Option<&'static str> {
    Some(match directive {
        'c' => "%a %b %e %H:%M:%S %Y",
        'D' | 'x' => "%m/%d/%y",
        'F' => "%Y-%m-%d",
        'R' => "%H:%M",
        'r' => "%I:%M:%S %p",
        'T' | 'X' => "%H:%M:%S",
        _ => return None,
    })
}

/// The text of a format from a `%` to its letter.
#[derive(Default)]
struct Directive {
    /// The last of the flags `_`, `-` and `0`.
    padding: Option<char>,
    is_upper: bool,
    swaps_case: bool,
    width: Option<usize>,
    has_point: bool,
    colons: usize,
    letter: Option<char>,
}

impl Directive {
    /// Reads a directive after its `%`, and returns the rest of the format.
    fn parse(format: &str) -> (Self, &str) {
        let (mut directive, mut rest) = (Self::default(), format.chars());
        for character in rest.by_ref() {
            match (character, character.to_digit(10)) {
                ('_' | '-' | '0', _) if directive.width.is_none() => directive.padding = Some(character),
                ('^', _) => directive.is_upper = true,
                ('#', _) => directive.swaps_case = true,
                ('.', _) => directive.has_point = true,
                (':', _) => directive.colons += 1,
                // The locale has no alternative forms.
                ('E' | 'O', _) => {}
                (_, Some(digit)) => {
                    let width = directive.width.unwrap_or_default() * 10 + digit as usize;
                    directive.width = Some(width.min(u8::MAX.into()));
                }
                (letter, None) => {
                    directive.letter = Some(letter);
                    break;
                }
            }
        }
        (directive, rest.as_str())
    }
}

/// Implements `fromdate`: parses a time in RFC 3339, with fraction and offset.
pub(crate) fn from_iso8601(run: &Run<'_>, text: &str) -> Flow<Value> {
    let pieces = Pieces::parse(text).ok();
    let time = pieces.and_then(|pieces| {
        let clock = pieces.date().to_datetime(pieces.time()?);
        Some(clock.duration_since(EPOCH) - duration(pieces.to_numeric_offset()?))
    });
    match time {
        Some(time) => with_fraction(time.as_secs(), time.subsec_nanos()),
        // jq also accepts numbers without leading zeros.
        None => of_parts(run, &read::parts(text, ISO_8601)?, TimeZone::UTC),
    }
}

/// Implements `todate`: writes a time in RFC 3339, without a fraction.
pub(crate) fn to_iso8601(run: &Run<'_>, value: &Value) -> Flow<Value> {
    format(run, value, ISO_8601, TimeZone::UTC)
}

/// Implements `gmtime` and `localtime`.
pub(crate) fn to_parts(value: &Value, zone: TimeZone) -> Flow<Value> {
    parts(Local::at(seconds(value)?, zone)?.clock).map(Value::array)
}

/// Implements `mktime`.
pub(crate) fn of_parts(run: &Run<'_>, value: &Value, zone: TimeZone) -> Flow<Value> {
    match value {
        Value::Array(_) => Ok(Value::from(Local::of(run, value, zone)?.second())),
        other => Err(fail(format!("the parts of a time must be an array, not {}", ops::described(other)))),
    }
}

/// Implements `strftime` and `strflocaltime`, for seconds or parts.
pub(crate) fn format(run: &Run<'_>, value: &Value, format: &str, zone: TimeZone) -> Flow<Value> {
    Ok(Value::String(write::text(run, &Local::of(run, value, zone)?, format)?.into()))
}

/// Implements `strptime`.
pub(crate) fn parse(run: &Run<'_>, text: &str, format: &str) -> Flow<Value> {
    run.charge(format.len() / 4 + text.len() / 16)?;
    read::parts(text, format)
}
