//! Suggestions for misspelled names.

/// Returns the candidate that is most similar to `name`, if one is similar enough.
pub fn did_you_mean<'a>(name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let budget = ((name.chars().count() + 1) / 3).max(1);
    candidates
        .into_iter()
        .map(|candidate| (if swapped(name, candidate) { 1 } else { strsim::levenshtein(name, candidate) }, candidate))
        .filter(|(distance, _)| *distance <= budget)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// Returns whether two names have the same letters in a different order, such as `ulr` and `url`.
fn swapped(a: &str, b: &str) -> bool {
    let sorted = |text: &str| {
        let mut letters: Vec<char> = text.chars().collect();
        letters.sort_unstable();
        letters
    };
    a.len() == b.len() && sorted(a) == sorted(b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_what_was_meant() {
        assert_eq!(did_you_mean("tranform", ["transform", "filter"]), Some("transform"));
        assert_eq!(did_you_mean("acepts", ["accepts", "from"]), Some("accepts"));
        assert_eq!(did_you_mean("ulr", ["url", "tls"]), Some("url"));
        assert_eq!(did_you_mean("banana", ["transform", "filter"]), None);
    }
}
