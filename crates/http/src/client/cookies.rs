//! The cookies of one session. All its requests go to one origin, so each request carries all of them.

use http::HeaderMap;
use http::header::SET_COOKIE;
use jiff::fmt::rfc2822::DateTimeParser;
use jiff::{SignedDuration, Timestamp};

/// The most cookies of a session. Further ones are ignored.
const MOST: usize = 100;
/// The size of the largest cookie, as in browsers.
const LARGEST: usize = 4096;

/// The cookies in the order of their arrival, one for each name.
#[derive(Default)]
pub(super) struct Cookies(Vec<Cookie>);

struct Cookie {
    name: String,
    value: String,
    /// Only an answer that names the same path removes the cookie.
    path: String,
    end: Timestamp,
}

impl Cookies {
    /// Sets and removes cookies as the answer from a path demands.
    pub(super) fn update(&mut self, headers: &HeaderMap, request_path: &str, now: Timestamp) {
        self.remove_expired(now);
        let lines = headers.get_all(SET_COOKIE).iter().filter_map(|line| std::str::from_utf8(line.as_bytes()).ok());
        for new in lines.filter_map(|line| Cookie::parse(line, request_path, now)) {
            if new.end <= now {
                self.0.retain(|known| known.name != new.name || known.path != new.path);
            } else if let Some(known) = self.0.iter_mut().find(|known| known.name == new.name) {
                *known = new;
            } else if self.0.len() < MOST {
                self.0.push(new);
            }
        }
    }

    pub(super) fn remove_expired(&mut self, now: Timestamp) {
        self.0.retain(|cookie| cookie.end > now);
    }

    /// Returns the names and values.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|cookie| (cookie.name.as_str(), cookie.value.as_str()))
    }
}

impl Cookie {
    /// Reads a line of `Set-Cookie` (RFC 6265, sections 5.2 and 5.3).
    fn parse(line: &str, request_path: &str, now: Timestamp) -> Option<Self> {
        let (cookie, attributes) = line.split_once(';').unwrap_or((line, ""));
        let (name, value) =
            pair(cookie).filter(|(name, value)| !name.is_empty() && name.len() + value.len() <= LARGEST)?;
        let attribute = |wanted| {
            let found = attributes.rsplit(';').filter_map(pair).find(|(name, _)| name.eq_ignore_ascii_case(wanted));
            found.map(|(_, value)| value)
        };
        let end = match attribute("max-age").and_then(|age| age.parse::<i64>().ok()) {
            Some(age) => now.checked_add(SignedDuration::from_secs(age.max(0))).ok(),
            None => attribute("expires").and_then(date),
        };
        let folder = request_path.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| !folder.is_empty());
        let path = attribute("path").filter(|path| path.starts_with('/') && path.len() <= LARGEST).or(folder);
        Some(Self {
            name: name.to_owned(),
            value: value.to_owned(),
            path: path.unwrap_or("/").to_owned(),
            end: end.unwrap_or(Timestamp::MAX),
        })
    }
}

fn pair(text: &str) -> Option<(&str, &str)> {
    text.split_once('=').map(|(name, value)| (name.trim(), value.trim()))
}

/// Reads the date of RFC 6265, and the older one that SAP and Java servers write: `Tuesday, 01-Jan-1980 00:00:01 GMT`.
fn date(text: &str) -> Option<Timestamp> {
    let (_weekday, date) = text.split_once(',')?;
    DateTimeParser::new().parse_timestamp(date.replacen('-', " ", 2).trim()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::constant(1_000_000_000, 0);

    fn jar(line: &str) -> Cookies {
        let mut cookies = Cookies::default();
        for line in ["id=old; Path=/", line] {
            cookies.update(&HeaderMap::from_iter([(SET_COOKIE, line.parse().unwrap())]), "/login", NOW);
        }
        cookies
    }

    fn after(line: &str) -> Vec<(String, String)> {
        jar(line).iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn cookie_ends_at_its_time() {
        for line in ["id=x; Max-Age=20", "id=x; Expires=Sun, 09 Sep 2001 01:47:00 GMT"] {
            let mut cookies = jar(line);
            for (seconds, left) in [(19, 1), (20, 0)] {
                cookies.remove_expired(NOW + SignedDuration::from_secs(seconds));
                assert_eq!(cookies.iter().count(), left, "{line}");
            }
        }
    }

    #[test]
    fn removal_at_another_path_keeps_the_cookie() {
        assert_eq!(after("id=; Path=/login; Max-Age=0"), [("id".to_owned(), "old".to_owned())]);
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
            ("id=x; Max-Age=9223372036854775807", "x"),
            ("=x", "old"),
            ("id", "old"),
        ] {
            assert_eq!(after(line), [("id".to_owned(), value.to_owned())], "{line}");
        }
    }
}
