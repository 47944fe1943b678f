//! The planned times of a schedule.

use std::collections::VecDeque;
use std::fmt;
use std::iter::successors;
use std::time::Duration;

use croner::Cron;
use croner::parser::{CronParser, FixedTimeRule, Year};
use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::route::notation::spell;
use crate::transform::time_zone;

/// A sequence of times in whole seconds. It depends only on the route, so all instances agree on it.
#[derive(Clone, Debug)]
pub(crate) enum Timetable {
    /// The multiples of an interval since 1970.
    Every(Duration),
    /// The times that match an expression on the clocks of a time zone.
    Cron { cron: Box<Cron>, written: String, zone: TimeZone },
}

/// Returns a time zone by its name, or a hint.
pub(super) fn zone(name: &str) -> Result<TimeZone, String> {
    time_zone::named(name).ok_or_else(|| match time_zone::similar(name) {
        Some(similar) => format!("write `{similar}`"),
        None => "write `UTC`, or a name of the IANA database, such as `America/New_York`".to_owned(),
    })
}

impl Timetable {
    /// Parses a cron expression. Refuses one that never matches, such as February 30.
    pub(crate) fn cron(expression: &str, zone: TimeZone) -> Result<Self, String> {
        // As in a crontab, a day must match both day fields if one of them begins with `*`.
        let has_wildcard = expression.split_whitespace().rev().step_by(2).take(2).any(|field| field.starts_with('*'));
        let parser = CronParser::builder().year(Year::Disallowed).fixed_time_rule(FixedTimeRule::NoWildcard);
        let parser = parser.dom_and_dow(has_wildcard).build();
        let cron = parser.parse(expression).map_err(|error| error.to_string())?;
        let timetable = Self::Cron { cron: Box::new(cron), written: expression.to_owned(), zone };
        timetable.next_after(Timestamp::UNIX_EPOCH).map(|_| timetable).ok_or_else(|| "no day matches it".to_owned())
    }

    /// Returns the first planned time after a time.
    pub(crate) fn next_after(&self, time: Timestamp) -> Option<Timestamp> {
        let second = time.as_second();
        match self {
            Self::Every(interval) => {
                let interval = i64::try_from(interval.as_secs()).ok()?;
                Timestamp::from_second(second - second.checked_rem_euclid(interval)? + interval).ok()
            }
            Self::Cron { cron, zone, .. } => {
                let start = Timestamp::from_second(second).ok()?.to_zoned_datetime(zone.clone());
                Some(cron.find_next_occurrence(&start, false).ok()?.timestamp()).filter(|next| *next > time)
            }
        }
    }

    /// Returns the last `most` planned times after `start` and up to `end`, the oldest first. The work does not grow with
    /// the distance between them.
    pub(crate) fn latest(&self, start: Timestamp, end: Timestamp, most: usize) -> VecDeque<Timestamp> {
        let mut window = Duration::from_secs(1);
        loop {
            let from = end.checked_sub(window).map_or(start, |from| from.max(start));
            let mut times = VecDeque::new();
            for time in successors(self.next_after(from), |time| self.next_after(*time)).take_while(|time| *time <= end)
            {
                if times.len() == most {
                    times.pop_front();
                }
                times.push_back(time);
            }
            if times.len() == most || from == start {
                return times;
            }
            window = window.saturating_mul(2);
        }
    }

    /// Writes a time in RFC 3339 format, with the offset of the time zone.
    pub(crate) fn local(&self, time: Timestamp) -> String {
        match self {
            Self::Every(_) => time.to_string(),
            Self::Cron { zone, .. } => time.display_with_offset(zone.to_offset(time)).to_string(),
        }
    }
}

impl fmt::Display for Timetable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Every(interval) => write!(f, "every {}", spell(*interval)),
            Self::Cron { written, zone, .. } => write!(f, "{written} in {}", zone.iana_name().unwrap_or("UTC")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cron(expression: &str, name: &str) -> Timetable {
        Timetable::cron(expression, zone(name).unwrap()).unwrap()
    }

    fn between(timetable: &Timetable, start: &str, end: &str, most: usize) -> Vec<String> {
        let times = timetable.latest(start.parse().unwrap(), end.parse().unwrap(), most);
        times.into_iter().map(|time| timetable.local(time)).collect()
    }

    #[test]
    fn fixed_time_in_spring_gap_ticks_at_its_end() {
        let times = between(&cron("30 2 * * *", "Europe/Vienna"), "2026-03-28T00:00Z", "2026-03-30T12:00Z", 9);
        assert_eq!(times, ["2026-03-28T02:30:00+01:00", "2026-03-29T03:00:00+02:00", "2026-03-30T02:30:00+02:00"]);
    }

    #[test]
    fn fixed_time_in_repeated_hour_ticks_once() {
        let twice_a_day = cron("30 2,14 * * *", "Europe/Vienna");
        let times = between(&twice_a_day, "2026-10-24T23:00Z", "2026-10-25T23:00Z", 9);
        assert_eq!(times, ["2026-10-25T02:30:00+02:00", "2026-10-25T14:30:00+01:00"]);
        // An instance that starts in the second pass of the hour agrees.
        assert_eq!(between(&twice_a_day, "2026-10-25T01:10Z", "2026-10-25T23:00Z", 9), times[1..]);
    }

    #[test]
    fn wildcard_hours_follow_real_time_in_both_changes() {
        let hourly = cron("30 * * * *", "America/New_York");
        let spring = between(&hourly, "2026-03-08T06:00Z", "2026-03-08T08:00Z", 9);
        assert_eq!(spring, ["2026-03-08T01:30:00-05:00", "2026-03-08T03:30:00-04:00"]);
        let fall = between(&hourly, "2026-11-01T05:00Z", "2026-11-01T08:00Z", 9);
        assert_eq!(fall, ["2026-11-01T01:30:00-04:00", "2026-11-01T01:30:00-05:00", "2026-11-01T02:30:00-05:00"]);
    }

    #[test]
    fn next_time_does_not_depend_on_the_start() {
        let changes = [
            ("Europe/Vienna", ["2026-03-28T22:00Z", "2026-10-24T22:00Z"]),
            ("Australia/Lord_Howe", ["2026-04-04T12:00Z", "2026-10-03T12:00Z"]),
        ];
        for (name, start) in changes.into_iter().flat_map(|(name, starts)| starts.map(|start| (name, start))) {
            for expression in ["15 2 * * *", "45 1-3 * * *", "*/20 * * * *", "*/20 2 * * *", "0 */2 * * *"] {
                let (timetable, start) = (cron(expression, name), start.parse::<Timestamp>().unwrap());
                let all: Vec<_> =
                    successors(timetable.next_after(start), |at| timetable.next_after(*at)).take(30).collect();
                for time in (0..6 * 60).step_by(7).map(|minutes| start + Duration::from_secs(minutes * 60)) {
                    let expected = all.iter().copied().find(|planned| *planned > time);
                    assert_eq!(timetable.next_after(time), expected, "{expression} in {name} after {time}");
                }
            }
        }
    }

    #[test]
    fn day_fields_combine_as_in_a_crontab() {
        for (expression, days) in [("0 0 */2 * MON", &["09"][..]), ("0 0 3 * MON", &["02", "03", "09"])] {
            let times = between(&cron(expression, "UTC"), "2026-03-01T12:00Z", "2026-03-15T00:00Z", 9);
            assert_eq!(times.iter().filter_map(|time| time.get(8..10)).collect::<Vec<_>>(), days);
        }
    }

    #[test]
    fn intervals_are_aligned_and_long_gaps_are_bounded() {
        let quarters = Timetable::Every(Duration::from_secs(900));
        let times = between(&quarters, "2026-01-01T10:00:00Z", "2026-01-01T10:30:00Z", 9);
        assert_eq!(times, ["2026-01-01T10:15:00Z", "2026-01-01T10:30:00Z"]);
        let times = between(&cron("* * * * * *", "UTC"), "1970-01-01T00:00Z", "2026-01-01T00:00:00.5Z", 2);
        assert_eq!(times, ["2025-12-31T23:59:59+00:00", "2026-01-01T00:00:00+00:00"]);
    }
}
