//! The text that Twilio signs.

use ring::digest::{SHA256, digest};
use url::form_urlencoded;

/// Returns the URL with and without its default port, each followed by the parameters of a form.
///
/// For other bodies, the URL has a hash of the body. If the hash is wrong, there is no text that could be signed.
pub(super) fn signed_texts(url: &str, body: &[u8]) -> Vec<Vec<u8>> {
    let query = url.split_once('?').map_or("", |(_, query)| query);
    let hash = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "bodySHA256");
    let parameters = match hash {
        Some((_, hash)) if hash.eq_ignore_ascii_case(&hex::encode(digest(&SHA256, body))) => String::new(),
        Some(_) => return Vec::new(),
        None => parameters(body),
    };
    urls(url).into_iter().map(|url| (url + &parameters).into_bytes()).collect()
}

/// Returns names and values, sorted and without separators. Twilio signs repeated parameters once.
fn parameters(form: &[u8]) -> String {
    let mut parameters: Vec<_> = form_urlencoded::parse(form).collect();
    parameters.sort();
    parameters.dedup();
    parameters.iter().flat_map(|(name, value)| [name.as_ref(), value.as_ref()]).collect()
}

fn urls(url: &str) -> Vec<String> {
    let port = if url.starts_with("https:") { ":443" } else { ":80" };
    let Some((scheme, rest)) = url.split_once("://") else { return vec![url.to_owned()] };
    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let host = authority.strip_suffix(port).unwrap_or(authority);
    if host.contains(':') {
        return vec![url.to_owned()]; // another port
    }
    vec![format!("{scheme}://{host}{path}"), format!("{scheme}://{host}{port}{path}")]
}
