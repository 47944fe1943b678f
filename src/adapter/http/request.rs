//! From a message to the request to a target.

use std::time::SystemTime;

use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use trunkline_http::client::Request;
use trunkline_http::signature;
use url::Url;

use crate::endpoint::HttpRequest;
use crate::format::soap;
use crate::message::Message;

use super::Target;

impl Target {
    /// Returns the path below the URL of the target. A link must not lead to another system.
    pub(super) fn below(&self, to: &HttpRequest) -> Result<String, String> {
        if !to.is_link {
            return Ok(to.path.to_string());
        }
        let outside = || format!("the URL `{}` is not below {}", to.path, self.url);
        let folder = Url::parse(&format!("{}/", self.url));
        let mut link = folder.and_then(|folder| folder.join(&to.path)).map_err(|_| outside())?;
        link.set_fragment(None);
        let below =
            link.as_str().strip_prefix(&self.url).filter(|rest| rest.is_empty() || rest.starts_with(['/', '?']));
        below.map(str::to_owned).ok_or_else(outside)
    }

    /// Returns the signed request for a message, and the digest of its password if it has one.
    pub(super) fn request(
        &self,
        to: &HttpRequest,
        path: String,
        mut message: Message,
    ) -> Result<(Request, Option<String>), String> {
        let (elements, digest) = if to.is_soap { self.soap.write() } else { Default::default() };
        if !elements.is_empty() {
            message.body = soap::add_headers(&message.body, &elements).into();
        }
        let method = to.method.parse().map_err(|_| format!("`{}` is not an HTTP method", to.method))?;
        let mut headers = HeaderMap::new();
        let id = message.properties.message_id.as_deref().unwrap_or_default();
        let properties = [
            (CONTENT_TYPE, message.properties.content_type.as_deref()),
            (CONTENT_ENCODING, message.properties.content_encoding.as_deref().filter(|coding| is_coding(coding))),
        ];
        for (name, value) in properties {
            if let Some(value) = value {
                headers.insert(name, value_of(value)?);
            }
        }
        let own = to.id_header.as_deref().map(|name| (name, id));
        for (name, value) in to.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())).chain(own) {
            let name: HeaderName = name.parse().map_err(|_| format!("`{name}` is not the name of a header"))?;
            headers.insert(name, value_of(value)?);
        }
        if let Some((scheme, keys)) = &self.signature {
            let url = format!("{}{path}", self.url);
            let request = signature::Request {
                method: &to.method,
                url: &url,
                headers: &headers,
                body: &message.body,
                certificate: None,
            };
            let signed =
                scheme.sign_with_all(&request, id, keys, SystemTime::now()).map_err(|error| error.to_string())?;
            headers.extend(signed);
        }
        Ok((Request { method, path, headers, body: message.body }, digest))
    }
}

fn value_of(text: &str) -> Result<HeaderValue, String> {
    text.parse().map_err(|_| "a header has a character that HTTP does not allow".to_owned())
}

/// Whether a content encoding is one of HTTP. AMQP clients also write charsets there.
fn is_coding(coding: &str) -> bool {
    matches!(coding, "gzip" | "deflate" | "br" | "zstd")
}

#[cfg(test)]
mod tests {
    use trunkline_http::client;

    use super::*;

    #[test]
    fn a_link_never_leads_to_another_system() {
        let target = Target::new(client::Settings::new("https://shop.example/v2/".parse().unwrap()), None).unwrap();
        let below = |link: &str| {
            let to = HttpRequest { path: link.into(), is_link: true, ..HttpRequest::default() };
            target.below(&to)
        };
        for link in [
            "https://shop.example/v2/orders?page=2",
            "/v2/orders?page=2",
            "./a/../orders?page=2#top",
            "//SHOP.example:443/v2/orders?page=2",
        ] {
            assert_eq!(below(link), Ok("/orders?page=2".to_owned()), "{link}");
        }
        for link in [
            "https://shop.example.evil.example/v2/orders",
            "https://shop.example/v2@evil.example/",
            "https://shop.example/v22",
            "https://evil.example/v2/orders",
            "//evil.example/v2/orders",
            "/v1/orders",
            "./../orders",
            "/v2/%2e%2e/orders",
        ] {
            assert!(below(link).is_err(), "{link}");
        }
    }
}
