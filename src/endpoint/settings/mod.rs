//! The settings of endpoints in route files.

mod amqp;
mod http;
mod kinds;

use std::time::Duration;

use crate::diagnostic::yaml::Spanned;

pub use amqp::{AmqpBinding, AmqpSource, AmqpTarget, ExchangeKind, HeaderValue, Matching};
pub use http::{
    AcceptedCallers, BodyForm, FixedResponse, GraphQl, HttpSource, HttpTarget, Method, ParameterStyle, Soap,
    SoapSource, SoapVersion, Style,
};
pub use kinds::{Endpoint, Kind};

pub use crate::route::kind::{SourceKind, TargetKind, WithEndpoint, with_endpoint};

/// Parses a duration such as `250ms`, `5s` or `2m`: digits and one of the units `ms`, `s`, `m` and `h`.
pub fn parse_duration(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.find(|c: char| !c.is_ascii_digit())?)?;
    let count: u64 = digits.parse().ok()?;
    let millis = match unit {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return None,
    };
    count.checked_mul(millis).map(Duration::from_millis)
}

/// Returns a text that has no place in the file. It stands for an omitted key.
pub(crate) fn omitted() -> Spanned<String> {
    Spanned { value: String::new(), span: 0..0 }
}

/// The units of a size, the largest first.
pub const SIZE_UNITS: [(&str, usize); 4] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("B", 1)];

/// Parses a size in bytes such as `64KiB`: digits and a unit. Returns `None` if the text is no size, or if the size is
/// too large for this machine.
pub fn parse_size(text: &str) -> Option<usize> {
    let (digits, unit) = text.split_at_checked(text.find(|c: char| !c.is_ascii_digit())?)?;
    let (_, factor) = SIZE_UNITS.into_iter().find(|(name, _)| *name == unit)?;
    digits.parse::<usize>().ok()?.checked_mul(factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_durations() {
        assert_eq!(parse_duration("250ms"), Some(Duration::from_millis(250)));
        assert_eq!(parse_duration("5s"), Some(Duration::from_secs(5)));
        assert_eq!(parse_duration("2m"), Some(Duration::from_secs(120)));
        for wrong in ["", "5", "s", "5 s", "-5s", "5sec", "99999999999999999999s", "18446744073709551615h"] {
            assert_eq!(parse_duration(wrong), None, "{wrong}");
        }
    }
}
