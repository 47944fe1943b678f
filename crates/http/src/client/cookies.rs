//! The cookies of one session. All its requests go to one origin, so only names and values count.

use http::HeaderMap;
use http::header::SET_COOKIE;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;

/// The most cookies of a session. Further ones are ignored.
const MOST: usize = 100;
/// The size of the largest cookie, as in browsers.
const LARGEST: usize = 4096;

/// Names and values, in the order of their arrival.
#[derive(Default)]
pub(super) struct Cookies(Vec<(String, String)>);

impl Cookies {
    /// Sets and removes cookies as an answer demands.
    pub(super) fn update(&mut self, headers: &HeaderMap) {
        let lines = headers.get_all(SET_COOKIE).iter().filter_map(|line| std::str::from_utf8(line.as_bytes()).ok());
        for line in lines {
            let (cookie, attributes) = line.split_once(';').unwrap_or((line, ""));
            let Some((name, value)) = pair(cookie).filter(|(name, _)| !name.is_empty()) else { continue };
            let is_kept = !is_expired(attributes) && name.len() + value.len() <= LARGEST;
            let has_room = self.0.len() < MOST;
            match self.0.iter_mut().find(|(known, _)| known == name) {
                Some((_, known)) if is_kept => value.clone_into(known),
                Some(_) => self.0.retain(|(known, _)| known != name),
                None if is_kept && has_room => self.0.push((name.to_owned(), value.to_owned())),
                None => {}
            }
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(String, String)> {
        self.0.iter()
    }
}

fn pair(text: &str) -> Option<(&str, &str)> {
    text.split_once('=').map(|(name, value)| (name.trim(), value.trim()))
}

fn is_expired(attributes: &str) -> bool {
    let attribute = |wanted| {
        attributes.rsplit(';').filter_map(pair).find(|(name, _)| name.eq_ignore_ascii_case(wanted)).map(|found| found.1)
    };
    match attribute("max-age").and_then(|age| age.parse::<i64>().ok()) {
        Some(age) => age <= 0,
        None => attribute("expires").and_then(date).is_some_and(|end| end <= Timestamp::now()),
    }
}

/// Reads the date of RFC 6265, and the older one that SAP and Java servers write: `Tuesday, 01-Jan-1980 00:00:01 GMT`.
fn date(text: &str) -> Option<Timestamp> {
    let (_weekday, date) = text.split_once(',')?;
    DateTimeParser::new().parse_timestamp(date.replacen('-', " ", 2).trim()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(line: &str) -> Vec<(String, String)> {
        let mut cookies = Cookies(vec![("id".into(), "old".into())]);
        cookies.update(&HeaderMap::from_iter([(SET_COOKIE, line.parse().unwrap())]));
        cookies.0
    }

    #[test]
    fn expired_cookie_is_removed() {
        for line in [
            "id=; Max-Age=0",
            "id=x; max-age=-1; Expires=Fri, 01 Jan 2100 00:00:00 GMT",
            "id=x; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
            "id=x; Expires=Thu, 01-Jan-70 00:00:10 GMT; Path=/",
            "id=0; expires=Tuesday, 01-Jan-1980 00:00:01 GMT; path=/",
        ] {
            assert_eq!(after(line), [], "{line}");
        }
    }

    #[test]
    fn value_is_kept_as_written() {
        for (line, value) in [
            ("id=a%3d==; HttpOnly", "a%3d=="),
            (r#"id = "a b" ; Expires=never"#, r#""a b""#),
            ("id=x; Max-Age=9; Expires=Thu, 01 Jan 1970 00:00:00 GMT", "x"),
            ("=x", "old"),
            ("id", "old"),
        ] {
            assert_eq!(after(line), [("id".to_owned(), value.to_owned())], "{line}");
        }
    }
}
