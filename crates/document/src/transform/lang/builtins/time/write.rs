//! Writes a time as `strftime` of the GNU C library does in the C locale.

use crate::transform::lang::eval::run::Run;
use crate::transform::lang::eval::stop::Flow;

use super::{Directive, Local, MONTHS, WEEKDAYS, expansion, timestamp};

/// Fills a format. An unknown directive stays as it is.
pub(super) fn text(run: &Run<'_>, time: &Local, mut format: &str) -> Flow<String> {
    let mut text = String::new();
    while let Some((literal, written)) = format.split_once('%') {
        let (directive, rest) = Directive::parse(written);
        let filled = match directive.letter.and_then(expansion) {
            Some(expansion) => Some(directive.word(&self::text(run, time, expansion)?)),
            None => directive.fill(time),
        };
        let filled = filled.unwrap_or_else(|| format!("%{}", written.strip_suffix(rest).unwrap_or_default()));
        text.extend([literal, &filled]);
        run.charge_text(text.len(), 16 + literal.len() + filled.len())?;
        format = rest;
    }
    run.charge_text(text.len() + format.len(), format.len())?;
    Ok(text + format)
}

impl Directive {
    fn fill(&self, time: &Local) -> Option<String> {
        let clock = time.clock;
        let (year, hour, day) = (i64::from(clock.year()), i64::from(clock.hour()), i64::from(clock.day_of_year()));
        let weekday = i64::from(clock.weekday().to_sunday_zero_offset());
        let (zeros, spaces) = (|value, digits| self.number(value, digits, '0'), |value| self.number(value, 2, '_'));
        let name = |names: &[&str], at: i64, is_short: bool| {
            let name = names.get(usize::try_from(at).ok()?)?;
            let name = self.word(if is_short { name.get(..3)? } else { name });
            Some(if self.swaps_case { name.to_uppercase() } else { name })
        };
        let capitals = |text: &str| if self.swaps_case { self.word(text).to_lowercase() } else { self.word(text) };
        let half = if hour < 12 { "AM" } else { "PM" };
        Some(match self.letter? {
            letter @ ('a' | 'A') => name(&WEEKDAYS, weekday, letter == 'a')?,
            letter @ ('b' | 'h' | 'B') => name(&MONTHS, i64::from(clock.month()) - 1, letter != 'B')?,
            'C' => zeros(year.div_euclid(100), 2),
            'd' => zeros(clock.day().into(), 2),
            'e' => spaces(clock.day().into()),
            'f' => self.fraction(clock.subsec_nanosecond(), self.width),
            'G' => zeros(clock.iso_week_date().year().into(), 4),
            'g' => zeros(clock.iso_week_date().year().rem_euclid(100).into(), 2),
            'H' => zeros(hour, 2),
            'I' => zeros((hour + 11) % 12 + 1, 2),
            'j' => zeros(day, 3),
            'k' => spaces(hour),
            'l' => spaces((hour + 11) % 12 + 1),
            'M' => zeros(clock.minute().into(), 2),
            'm' => zeros(clock.month().into(), 2),
            'N' => self.fraction(clock.subsec_nanosecond(), self.width.or(Some(9))),
            'n' => self.word("\n"),
            'P' => self.word(half).to_lowercase(),
            'p' => capitals(half),
            'Q' => time.zone.iana_name().map_or_else(|| self.offset(time.offset.seconds()), str::to_owned),
            'q' => zeros((i64::from(clock.month()) + 2) / 3, 1),
            'S' => zeros(clock.second().into(), 2),
            's' => self.word(&time.second().to_string()),
            't' => self.word("\t"),
            'U' => zeros((day + 6 - weekday) / 7, 2),
            'u' => zeros((weekday + 6) % 7 + 1, 1),
            'V' => zeros(clock.iso_week_date().week().into(), 2),
            'W' => zeros((day + 6 - (weekday + 6) % 7) / 7, 2),
            'w' => zeros(weekday, 1),
            'Y' => zeros(year, 4),
            'y' => zeros(year.rem_euclid(100), 2),
            'Z' => capitals(time.zone.to_offset_info(timestamp(time.since_epoch())).abbreviation()),
            'z' => self.offset(time.offset.seconds()),
            '%' => self.word("%"),
            _ => return None,
        })
    }

    fn word(&self, text: &str) -> String {
        let (text, width) =
            (if self.is_upper { text.to_uppercase() } else { text.to_owned() }, self.width.unwrap_or_default());
        if self.padding == Some('0') { format!("{text:0>width$}") } else { format!("{text:>width$}") }
    }

    fn number(&self, value: i64, digits: usize, padding: char) -> String {
        let width = digits.max(self.width.unwrap_or_default());
        match self.padding.unwrap_or(padding) {
            '-' => self.word(&value.to_string()),
            '_' => format!("{value:width$}"),
            _ => format!("{value:0width$}"),
        }
    }

    /// Writes some digits of a fraction, or else all but the zeros at its end.
    fn fraction(&self, nanos: i32, digits: Option<usize>) -> String {
        let all = format!("{nanos:09}");
        match (digits.map_or(all.trim_end_matches('0'), |digits| all.get(..digits).unwrap_or(&all)), self.has_point) {
            ("", true) => String::new(),
            ("", false) => "0".to_owned(),
            (digits, true) => format!(".{digits}"),
            (digits, false) => digits.to_owned(),
        }
    }

    fn offset(&self, offset: i32) -> String {
        let (sign, offset) = (if offset < 0 { '-' } else { '+' }, offset.unsigned_abs());
        let (hours, minutes, seconds) = (offset / 3600, offset / 60 % 60, offset % 60);
        match (self.colons, minutes, seconds) {
            (0, ..) => format!("{sign}{hours:02}{minutes:02}"),
            (3, 0, 0) => format!("{sign}{hours:02}"),
            (1, ..) | (3, _, 0) => format!("{sign}{hours:02}:{minutes:02}"),
            _ => format!("{sign}{hours:02}:{minutes:02}:{seconds:02}"),
        }
    }
}
