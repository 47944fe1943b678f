//! The source `schedule`: ticks at planned times.

mod timetable;

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::diagnostic::codes;
use crate::diagnostic::yaml::Spanned;
use crate::endpoint::settings::parse_duration;
use crate::route::compile::Compiler;
use crate::route::plan::source::Feed;

use super::SourceKeys;

pub(crate) use timetable::Timetable;

const LONGEST_INTERVAL: Duration = Duration::from_secs(365 * 24 * 3600);

/// The times at which the bus puts a tick into the queue of the route: `every`, or `cron` with `time_zone`. One instance
/// publishes the ticks for all. The body of a tick is `{ "planned": "2026-03-01T06:00:00+01:00" }`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ScheduleSource {
    /// The interval, such as `30s`, `5m` or `24h`, in whole seconds up to `8760h`. The ticks are at its multiples since
    /// 1970 in UTC, so `15m` ticks at each quarter of an hour.
    #[serde(default)]
    every: Option<Spanned<String>>,
    /// A cron expression with minute, hour, day, month and day of the week, such as `"30 6 * * MON-FRI"`. A sixth field
    /// in front of them is the second.
    #[serde(default)]
    cron: Option<Spanned<String>>,
    /// The time zone of `cron`, such as `Europe/Vienna` or `UTC`. Required with `cron`.
    #[serde(default)]
    time_zone: Option<Spanned<String>>,
    /// The fate of ticks that could not be published on time, because the bus or the broker was down; `skip` if omitted.
    #[serde(default)]
    missed: Option<Spanned<Missed>>,
    /// The fate of a tick while the route still processes an earlier one; `wait` if omitted.
    #[serde(default)]
    overlap: Overlap,
}

/// The fate of missed ticks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Missed {
    /// None of them is published.
    #[default]
    Skip,
    /// The latest one is published. Needs a `store`.
    Latest,
    /// All of them are published in order, at most the latest 10,000. Needs a `store`.
    All,
}

/// The fate of a tick that overlaps an earlier one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Overlap {
    /// The tick waits for its turn. The route keeps order, as with `ordered: true`.
    #[default]
    Wait,
    /// The tick is not published. The route keeps order, too.
    Skip,
    /// The route processes both at the same time.
    Allow,
}

/// A compiled schedule.
#[derive(Clone, Debug)]
pub(crate) struct Schedule {
    pub(crate) timetable: Timetable,
    pub(crate) missed: Missed,
    pub(crate) overlap: Overlap,
}

impl SourceKeys for ScheduleSource {
    fn compile(&self, span: &Range<usize>, compiler: &mut Compiler<'_>) -> Option<Box<dyn Feed>> {
        if let Some(missed) = self.missed.as_ref().filter(|missed| missed.value != Missed::Skip)
            && !compiler.library.store
        {
            let hint = "add `store: { path: state/store.redb }` to `trunkline.yaml`, or write `missed: skip`";
            compiler.error(codes::STORE_MISSING, &missed.span, "the bus needs a store to remember the last tick", hint);
        }
        let timetable = self.timetable(span).map_err(|(span, message, hint)| {
            compiler.error(codes::VALUE_INVALID, span, message, hint);
        });
        let missed = self.missed.as_ref().map(|missed| missed.value).unwrap_or_default();
        Some(Box::new(Schedule { timetable: timetable.ok()?, missed, overlap: self.overlap }))
    }
}

/// The place of a mistake, its description, and a hint.
type Mistake<'a> = (&'a Range<usize>, String, String);

impl ScheduleSource {
    fn timetable<'a>(&'a self, span: &'a Range<usize>) -> Result<Timetable, Mistake<'a>> {
        let wrong = |span, message: &str, hint: &str| Err((span, message.to_owned(), hint.to_owned()));
        match (&self.every, &self.cron, &self.time_zone) {
            (Some(every), None, None) => {
                let is_valid =
                    |time: &Duration| time.subsec_nanos() == 0 && !time.is_zero() && *time <= LONGEST_INTERVAL;
                match parse_duration(every).filter(is_valid) {
                    Some(interval) => Ok(Timetable::Every(interval)),
                    None => wrong(
                        &every.span,
                        &format!("`{}` is not an interval", every.value),
                        "write whole seconds from `1s` to `8760h`, such as `30s`, `5m` or `24h`",
                    ),
                }
            }
            (None, Some(cron), Some(zone)) => {
                let zone = timetable::zone(zone)
                    .map_err(|hint| (&zone.span, format!("no time zone `{}`", zone.value), hint))?;
                Timetable::cron(cron, zone).or_else(|reason| {
                    wrong(
                        &cron.span,
                        &format!("`{}` is not a valid cron expression: {reason}", cron.value),
                        "write minute, hour, day, month and day of the week, such as `\"30 6 * * MON-FRI\"`",
                    )
                })
            }
            (None, Some(cron), None) => {
                wrong(&cron.span, "`cron` needs a time zone", "add `time_zone: UTC`, or a name such as `Europe/Vienna`")
            }
            (Some(_), None, Some(zone)) => {
                wrong(&zone.span, "`every` does not depend on a time zone", "remove `time_zone`, or use `cron`")
            }
            (Some(_), Some(cron), _) => wrong(&cron.span, "`every` and `cron` exclude each other", "keep one of them"),
            (None, None, _) => wrong(span, "the schedule has no times", "add `every: 5m`, or `cron` and `time_zone`"),
        }
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.timetable.fmt(f)
    }
}

impl Feed for Schedule {
    fn details(&self) -> Vec<String> {
        let missed = match self.missed {
            Missed::Skip => "missed ticks are skipped",
            Missed::Latest => "the latest missed tick is published late",
            Missed::All => "all missed ticks are published late",
        };
        let overlap = match self.overlap {
            Overlap::Wait => "a tick waits until the earlier ones are done",
            Overlap::Skip => "a tick is skipped while an earlier one is not done",
            Overlap::Allow => "ticks can overlap",
        };
        vec![missed.to_owned(), overlap.to_owned()]
    }

    fn is_exclusive(&self) -> bool {
        true
    }

    fn is_sequential(&self) -> bool {
        self.overlap != Overlap::Allow
    }

    fn is_trigger(&self) -> bool {
        true
    }
}
