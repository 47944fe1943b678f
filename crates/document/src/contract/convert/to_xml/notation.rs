//! Writes a number as the patterns of its type demand. Only zeros and a plus sign are added or removed.

use crate::contract::plan::rules::Pattern;
use crate::message::Text;

/// The maximum number of zeros that are added on one side.
const MOST_ZEROS: usize = 24;

/// Returns the notation of a decimal number that matches one pattern of each list, with the fewest added characters.
pub(super) fn matching(number: &Text, patterns: &[Vec<Pattern>], is_integer: bool) -> Option<Text> {
    let matches = |text: &str| patterns.iter().all(|any| any.iter().any(|pattern| pattern.is_match(text)));
    if matches(number) {
        return Some(number.clone());
    }
    let (signs, digits) =
        number.as_str().strip_prefix('-').map_or((&["", "+"][..], number.as_str()), |digits| (&["-"], digits));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    if digits.contains(['e', 'E']) {
        return None;
    }
    let (whole, fraction) = (whole.trim_start_matches('0'), fraction.trim_end_matches('0'));
    let mut text = String::new();
    for zeros in 0..=2 * MOST_ZEROS {
        for trailing in zeros.saturating_sub(MOST_ZEROS)..=if is_integer { 0 } else { zeros.min(MOST_ZEROS) } {
            let leading = zeros - trailing;
            for sign in signs {
                text.clear();
                text.push_str(sign);
                text.extend(std::iter::repeat_n('0', leading));
                text.push_str(whole);
                text.extend((trailing + fraction.len() > 0).then_some('.'));
                text.push_str(fraction);
                text.extend(std::iter::repeat_n('0', trailing));
                // A digit before the point is preferred, so `.5` comes last.
                if leading + whole.len() > 0 && matches(&text) {
                    return Some(Text::from(text));
                }
            }
        }
    }
    let sign = signs.first()?;
    let short = (0..=MOST_ZEROS).map(|zeros| format!("{sign}.{fraction}{}", "0".repeat(zeros)));
    short
        .filter(|text| whole.is_empty() && !is_integer && !text.ends_with('.'))
        .find(|text| matches(text))
        .map(Text::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contract::plan::rules::translate;

    #[test]
    fn only_zeros_and_signs_change() {
        for (number, pattern, expected) in [
            ("10.5", r"[0-9]{1,9}\.[0-9]{2}", Some("10.50")),
            ("10", r"\d+\.\d{2}", Some("10.00")),
            ("10.500", r"\d+(\.\d{1,2})?", Some("10.5")),
            ("10.00", r"\d+", Some("10")),
            ("742", "[0-9]{5}", Some("00742")),
            ("-7.5", r"[+\-]\d{4}\.\d{3}", Some("-0007.500")),
            ("0", r"[+\-]\d{2}", Some("+00")),
            ("0.5", r"\.\d{2}", Some(".50")),
            ("10.505", r"\d+\.\d{2}", None),
            ("100", r"\d{2}", None),
            ("1e2", r"\d{4}", None),
        ] {
            let found = matching(&number.into(), &[vec![translate(pattern).unwrap()]], false);
            assert_eq!(found.as_deref(), expected, "{number} as {pattern}");
        }
    }
}
