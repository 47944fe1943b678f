//! Reads a time as `strptime` of the GNU C library does in the C locale.

use std::ops::RangeInclusive;

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, ISOWeekDate, Weekday};

use crate::message::Value;
use crate::transform::lang::eval::stop::{Flow, fail};

use super::{Directive, EPOCH, MONTHS, WEEKDAYS, day_at, expansion, out_of_range, with_fraction};

/// The day of the week and of the year that jq returns for a text without a date.
const NO_DAYS: (i64, i64) = (8, 367);
/// The most characters of a text that an error quotes.
const QUOTED: usize = 40;

/// The parts that a text has had so far.
#[derive(Default)]
struct Reader<'t> {
    rest: &'t str,
    year: Option<i64>,
    century: Option<i64>,
    /// Whether the year had only two digits.
    lacks_century: bool,
    /// From 0.
    month: Option<i64>,
    day: Option<i64>,
    /// From 0.
    day_of_year: Option<i64>,
    /// From Sunday as 0.
    weekday: Option<i64>,
    /// The number of the week, and the weekday with which weeks begin.
    week: Option<(i64, i64)>,
    iso_year: Option<i64>,
    iso_week: Option<i64>,
    hour: i64,
    has_half_days: bool,
    is_afternoon: bool,
    minute: i64,
    second: i64,
    nanos: i32,
    offset: i64,
}

/// Returns the parts of a time in UTC. Further text must begin with a space, and becomes a last part.
pub(super) fn parts(text: &str, format: &str) -> Flow<Value> {
    let wrong = |reason: &str| fail(format!("\"{text:.QUOTED$}\" does not match \"{format}\": {reason}"));
    let mut reader = Reader { rest: text, ..Reader::default() };
    if reader.follow(format).is_none() || reader.rest.starts_with(|one| !is_space(one)) {
        return Err(match reader.rest {
            "" => wrong("it ends too early"),
            rest => wrong(&format!("it differs at \"{rest:.QUOTED$}\"")),
        });
    }
    let date = reader.date().ok_or_else(|| wrong("the calendar has no such day"))?;
    let mut parts = reader.parts(date)?;
    parts.extend((!reader.rest.is_empty()).then(|| Value::from(reader.rest)));
    Ok(Value::array(parts))
}

fn is_space(character: char) -> bool {
    matches!(character, ' ' | '\t'..='\r')
}

impl Reader<'_> {
    fn follow(&mut self, mut format: &str) -> Option<()> {
        while let Some(character) = format.chars().next() {
            format = format.get(character.len_utf8()..)?;
            match character {
                '%' => {
                    let directive;
                    (directive, format) = Directive::parse(format);
                    self.read(&directive)?;
                }
                _ if is_space(character) => self.skip_spaces(),
                _ => self.rest = self.rest.strip_prefix(character)?,
            }
        }
        Some(())
    }

    fn read(&mut self, directive: &Directive) -> Option<()> {
        match directive.letter? {
            'a' | 'A' => self.weekday = Some(self.name(&WEEKDAYS)?),
            'b' | 'h' | 'B' => self.month = Some(self.name(&MONTHS)?),
            'C' => self.century = Some(self.number(0..=99)?),
            'd' | 'e' => self.day = Some(self.number(1..=31)?),
            'f' | 'N' => self.fraction(directive.has_point)?,
            'G' => self.iso_year = Some(self.number(0..=9999)?),
            'g' => self.iso_year = Some(self.short_year()?),
            'H' | 'k' => (self.hour, self.has_half_days) = (self.number(0..=23)?, false),
            'I' | 'l' => (self.hour, self.has_half_days) = (self.number(1..=12)? % 12, true),
            'j' => self.day_of_year = Some(self.number(1..=366)? - 1),
            'M' => self.minute = self.number(0..=59)?,
            'm' => self.month = Some(self.number(1..=12)? - 1),
            'n' | 't' => self.skip_spaces(),
            'p' | 'P' => self.is_afternoon = self.name(&["AM", "PM"])? == 1,
            'S' => self.second = self.number(0..=61)?,
            's' => self.since_epoch()?,
            'U' => self.week = Some((self.number(0..=53)?, 0)),
            'u' => self.weekday = Some(self.number(1..=7)? % 7),
            'V' => self.iso_week = Some(self.number(0..=53)?),
            'W' => self.week = Some((self.number(0..=53)?, 1)),
            'w' => self.weekday = Some(self.number(0..=6)?),
            'Y' => (self.year, self.lacks_century) = (Some(self.number(0..=9999)?), false),
            'y' => (self.year, self.lacks_century) = (Some(self.short_year()?), true),
            'Z' => self.rest = self.rest.trim_start_matches(is_space).trim_start_matches(|one| !is_space(one)),
            'z' | 'Q' => self.offset = self.zone_offset()?,
            '%' => self.rest = self.rest.strip_prefix('%')?,
            other => self.follow(expansion(other)?)?,
        }
        Some(())
    }

    fn skip_spaces(&mut self) {
        self.rest = self.rest.trim_start_matches(is_space);
    }

    /// Reads as many digits as the end of the range has, but none that would surely exceed it.
    fn number(&mut self, range: RangeInclusive<i64>) -> Option<i64> {
        self.skip_spaces();
        let (mut value, mut length) = (0, 0);
        for digit in self.rest.chars().map_while(|one| one.to_digit(10)).take(range.end().ilog10() as usize + 1) {
            if value * 10 > *range.end() {
                break;
            }
            (value, length) = (value * 10 + i64::from(digit), length + 1);
        }
        self.rest = self.rest.get(length..).filter(|_| length > 0 && range.contains(&value))?;
        Some(value)
    }

    fn short_year(&mut self) -> Option<i64> {
        self.number(0..=99).map(|year| year + if year < 69 { 2000 } else { 1900 })
    }

    /// Reads a name or its first three letters, and returns its position.
    fn name(&mut self, names: &[&str]) -> Option<i64> {
        let forms = (0..).zip(names).flat_map(|(at, name)| [(at, *name), (at, name.get(..3).unwrap_or(name))]);
        let mut forms = forms.filter_map(|(at, name)| Some((at, name, self.rest.split_at_checked(name.len())?)));
        let (at, _, (_, rest)) = forms.find(|(_, name, (found, _))| found.eq_ignore_ascii_case(name))?;
        self.rest = rest;
        Some(at)
    }

    fn digits(&mut self) -> Option<&str> {
        let digits;
        (digits, self.rest) = self.rest.split_at(self.rest.bytes().take_while(u8::is_ascii_digit).count());
        (!digits.is_empty()).then_some(digits)
    }

    /// Reads the digits of a fraction. With its point, the fraction is optional.
    fn fraction(&mut self, has_point: bool) -> Option<()> {
        if has_point {
            let Some(rest) = self.rest.strip_prefix('.') else { return Some(()) };
            self.rest = rest;
        }
        self.nanos = format!("{:0<9}", self.digits().filter(|digits| digits.len() <= 9)?).parse().ok()?;
        Some(())
    }

    fn sign(&mut self) -> Option<i64> {
        let sign = if self.rest.starts_with('-') { -1 } else { 1 };
        self.rest = self.rest.strip_prefix(['+', '-'])?;
        Some(sign)
    }

    fn since_epoch(&mut self) -> Option<()> {
        let seconds = self.sign().unwrap_or(1) * self.digits()?.parse::<i64>().ok()?;
        let clock = EPOCH.checked_add(SignedDuration::from_secs(seconds)).ok()?;
        let [month, day, hour, minute, second] =
            [clock.month() - 1, clock.day(), clock.hour(), clock.minute(), clock.second()].map(i64::from);
        (self.year, self.month, self.day) = (Some(clock.year().into()), Some(month), Some(day));
        (self.hour, self.minute, self.second) = (hour, minute, second);
        Some(())
    }

    /// Reads `Z`, or hours with optional minutes and seconds.
    fn zone_offset(&mut self) -> Option<i64> {
        self.skip_spaces();
        if let Some(rest) = self.rest.strip_prefix('Z') {
            self.rest = rest;
            return Some(0);
        }
        let sign = self.sign()?;
        let mut pair = |mark: &str, most: i64| {
            let (digits, rest) = self.rest.strip_prefix(mark).unwrap_or(self.rest).split_at_checked(2)?;
            let value = digits.parse::<i64>().ok().filter(|value| *value <= most && !digits.starts_with(['+', '-']))?;
            self.rest = rest;
            Some(value)
        };
        let (hours, minutes) = (pair("", 99)?, pair(":", 59));
        let seconds = minutes.and_then(|_| pair(":", 59));
        Some(sign * (hours * 3600 + minutes.unwrap_or_default() * 60 + seconds.unwrap_or_default()))
    }

    /// Completes year, month and day, and returns their date. Without a day, that is the day before the month.
    fn date(&mut self) -> Option<Date> {
        if let Some(century) = self.century {
            self.year = Some(century * 100 + self.year.filter(|_| self.lacks_century).unwrap_or_default() % 100);
        }
        let year = self.year.unwrap_or(1900);
        let date = match (self.month.and(self.day), self.day_of_year, self.week.zip(self.weekday)) {
            (None, Some(day), _) => day_at(year, 0, day + 1).filter(|date| i64::from(date.year()) == year)?,
            (None, None, Some(((week, begin), weekday))) => {
                let first = i64::from(day_at(year, 0, 1)?.weekday().to_sunday_zero_offset());
                day_at(year, 0, (7 + begin - first) % 7 + (week - 1) * 7 + (7 + weekday - begin) % 7 + 1)?
            }
            (None, ..) if self.iso_year.and(self.iso_week).and(self.weekday).is_some() => {
                let weekday = Weekday::from_sunday_zero_offset(self.weekday?.try_into().ok()?).ok()?;
                ISOWeekDate::new(self.iso_year?.try_into().ok()?, self.iso_week?.try_into().ok()?, weekday).ok()?.date()
            }
            _ => {
                let date = day_at(year, self.month.unwrap_or_default(), self.day.unwrap_or_default())?;
                return self.day.is_none_or(|day| i64::from(date.day()) == day).then_some(date);
            }
        };
        (self.year, self.month, self.day) =
            (Some(date.year().into()), Some(i64::from(date.month()) - 1), Some(date.day().into()));
        Some(date)
    }

    fn parts(&self, date: Date) -> Flow<Vec<Value>> {
        let hour = self.hour + if self.has_half_days && self.is_afternoon { 12 } else { 0 };
        if self.offset != 0 {
            let time = SignedDuration::new(hour * 3600 + self.minute * 60 + self.second - self.offset, self.nanos);
            return super::parts(DateTime::from(date).checked_add(time).map_err(|_| out_of_range())?);
        }
        let (year, month) = (self.year.unwrap_or(1900), self.month.unwrap_or_default());
        let day_of_year = if i64::from(date.year()) == year { i64::from(date.day_of_year()) - 1 } else { -1 };
        let days =
            self.year.or(self.month).or(self.day).map(|_| (date.weekday().to_sunday_zero_offset().into(), day_of_year));
        let (weekday, day_of_year) = days.unwrap_or(NO_DAYS);
        let whole = [year, month, self.day.unwrap_or_default(), hour, self.minute].map(Value::from);
        let days = [self.weekday.unwrap_or(weekday), self.day_of_year.unwrap_or(day_of_year)].map(Value::from);
        Ok(whole.into_iter().chain([with_fraction(self.second, self.nanos)?]).chain(days).collect())
    }
}
