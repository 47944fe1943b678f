//! The labels of a body: its format, compression and charset, as various clients write them.

use crate::contract::{Contract, Format};
use crate::format::Charset;
use crate::message::{Field, Message, Text};

/// The content type of Java's serialization.
const JAVA_TYPE: &str = "application/x-java-serialized-object";
/// The first bytes of every serialized Java object.
const JAVA_OBJECT: &[u8] = b"\xAC\xED\x00\x05";
/// The header of Spring AMQP on a body that consists of several messages.
const SPRING_BATCH: &str = "springBatchFormat";
/// The header of kombu on a compressed body.
const KOMBU_COMPRESSION: &str = "compression";

/// Content encodings that do not change the body.
const PLAIN: [&str; 5] = ["", "identity", "binary", "8bit", "7bit"];
/// Names of the formats that [`inflate`](crate::format::inflate) expands, in `content_encoding` and in kombu's header.
const COMPRESSED: [&str; 5] = ["gzip", "deflate", "x-gzip", "zlib", "application/x-gzip"];

/// The steps from the bytes of a body to its text.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Encoding {
    /// Whether the body is compressed.
    pub(super) is_compressed: bool,
    /// The charset that the labels name. The document may name another one itself.
    pub(super) charset: Option<Charset>,
}

impl Encoding {
    /// Reads the labels of a message.
    ///
    /// # Errors
    /// The reason why its body cannot be read, and what to change in the sender.
    pub(super) fn of(message: &Message) -> Result<Self, String> {
        if message.headers.contains_key(SPRING_BATCH) {
            return Err(format!(
                "the body is a batch of several messages (header `{SPRING_BATCH}`), and a route reads one message at a \
                 time; send each message separately, with `RabbitTemplate` instead of `BatchingRabbitTemplate`"
            ));
        }
        let mut encoding = Self { is_compressed: is_compressed_by_kombu(message)?, charset: None };
        if let Some(labels) = &message.properties.content_encoding {
            encoding.add(labels)?;
        }
        let content_type = message.properties.content_type.as_deref().unwrap_or_default();
        if let Some(name) = charset_of(content_type) {
            let charset = Charset::named(name);
            encoding.charset = Some(charset.ok_or_else(|| format!("`{content_type}` names an unknown charset"))?);
        }
        Ok(encoding)
    }

    /// Adds the labels in `content_encoding`. Some clients write a charset there. UTF-8 and ASCII only mean text.
    fn add(&mut self, labels: &str) -> Result<(), String> {
        for label in each(labels) {
            if is_one_of(label, &PLAIN) {
                continue;
            }
            if is_one_of(label, &COMPRESSED) && !self.is_compressed {
                self.is_compressed = true;
            } else if let Some(charset) = Charset::named(label) {
                self.charset = Some(charset).filter(|charset| !matches!(charset, Charset::Utf8 | Charset::Ascii));
            } else {
                return Err(format!(
                    "the content encoding `{labels}` is not supported; send the body uncompressed, or compressed once with \
                     gzip or deflate"
                ));
            }
        }
        Ok(())
    }
}

/// Splits `content_encoding` into its parts. Spring AMQP separates them by `, ` or `:`.
fn each(content_encoding: &str) -> impl Iterator<Item = &str> {
    content_encoding.split([',', ':']).map(str::trim)
}

/// Checks whether a body is labeled as compressed.
pub(super) fn is_compressed(message: &Message) -> bool {
    let labels = message.properties.content_encoding.as_deref();
    labels.is_some_and(|labels| each(labels).any(|label| is_one_of(label, &COMPRESSED)))
        || is_compressed_by_kombu(message) == Ok(true)
}

/// Returns the content encoding under which a body can travel without the headers of its message.
pub(crate) fn content_encoding(message: &Message) -> Option<Text> {
    if is_compressed_by_kombu(message) == Ok(true) {
        return Some(Text::borrowed("deflate"));
    }
    message.properties.content_encoding.clone()
}

/// Checks for kombu's header. Other programs may use its name for something else.
fn is_compressed_by_kombu(message: &Message) -> Result<bool, String> {
    let Some(compression) = message.headers.get(KOMBU_COMPRESSION).and_then(Field::as_str) else { return Ok(false) };
    if is_one_of(compression, &COMPRESSED) {
        Ok(true)
    } else if compression.starts_with("application/") {
        Err(format!("the compression `{compression}` is not supported; let kombu compress with `gzip`"))
    } else {
        Ok(false)
    }
}

/// Checks that a body matches its content type, the contract and its first bytes.
///
/// # Errors
/// The mismatch, and a hint for the sender.
pub(super) fn check_format(message: &Message, contract: Option<&Contract>) -> Result<(), String> {
    let content_type = message.properties.content_type.as_deref().unwrap_or_default();
    if message.body.starts_with(JAVA_OBJECT) || media_type(content_type).eq_ignore_ascii_case(JAVA_TYPE) {
        return Err(
            "the body is a serialized Java object, which only Java can read; let the sender write JSON, in Spring \
                    with the bean `Jackson2JsonMessageConverter`"
                .to_owned(),
        );
    }
    match (format_of(content_type), contract) {
        (Some(Format::Xml), None) => Err("XML needs a contract: add `accepts` to the route".to_owned()),
        (Some(format), Some(contract)) if format != contract.format() => {
            let expected = match contract.format() {
                Format::Json => "JSON",
                Format::Xml => "XML",
            };
            let contract = contract.reference();
            Err(format!("content type `{content_type}` contradicts contract {contract}, which is {expected}"))
        }
        _ => Ok(()),
    }
}

/// Returns the format that a content type names, if any (RFC 8259 section 11, RFC 7303 section 4).
pub(super) fn format_of(content_type: &str) -> Option<Format> {
    let media_type = media_type(content_type);
    let ends_with = |suffix: &str| {
        let at = media_type.len().checked_sub(suffix.len());
        at.and_then(|at| media_type.get(at..)).is_some_and(|end| end.eq_ignore_ascii_case(suffix))
    };
    if is_one_of(media_type, &["application/json", "text/json", "text/x-json"]) || ends_with("+json") {
        Some(Format::Json)
    } else if is_one_of(media_type, &["application/xml", "text/xml"]) || ends_with("+xml") {
        Some(Format::Xml)
    } else {
        None
    }
}

/// Whether a content type names JSON or XML.
pub(crate) fn names_format(content_type: &str) -> bool {
    format_of(content_type).is_some()
}

/// Returns a content type without its parameters.
pub(crate) fn media_type(content_type: &str) -> &str {
    content_type.split(';').next().unwrap_or_default().trim()
}

/// Returns the charset that a content type names.
pub(crate) fn charset_of(content_type: &str) -> Option<&str> {
    let mut parameters = content_type.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
    let (_, charset) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
    Some(charset.trim().trim_matches('"'))
}

pub(super) fn is_one_of(name: &str, names: &[&str]) -> bool {
    names.iter().any(|one| one.eq_ignore_ascii_case(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::Properties;

    fn encoding(content_type: &str, content_encoding: &str) -> Result<Encoding, String> {
        let text = |text: &str| Some(Text::from(text)).filter(|text| !text.is_empty());
        let properties = Properties {
            content_type: text(content_type),
            content_encoding: text(content_encoding),
            ..Properties::default()
        };
        Encoding::of(&Message { properties: properties.into(), ..Message::default() })
    }

    #[test]
    fn content_types_name_formats() {
        for json in ["application/json", "application/json; charset=utf-8", "application/vnd.shop+JSON", "text/json"] {
            assert_eq!(format_of(json), Some(Format::Json), "{json}");
        }
        for xml in ["application/xml", "TEXT/XML;charset=utf-8", "application/soap+xml"] {
            assert_eq!(format_of(xml), Some(Format::Xml), "{xml}");
        }
        for other in ["", "text/plain", "application/octet-stream", "json", "é+jso"] {
            assert_eq!(format_of(other), None, "{other}");
        }
    }

    #[test]
    fn the_labels_of_every_client_are_read() {
        let of = |is_compressed, charset| Ok(Encoding { is_compressed, charset });
        for plain in ["", "utf-8", "UTF8", "utf_8", "binary", "8bit", "7bit", "us-ascii", "identity", "Identity, UTF-8"]
        {
            assert_eq!(encoding("application/json", plain), of(false, None), "{plain}");
        }
        for compressed in ["gzip", "x-gzip", "GZIP", "deflate", "zlib", "gzip:UTF-8", "gzip, UTF-8"] {
            assert_eq!(encoding("application/json", compressed), of(true, None), "{compressed}");
        }
        assert_eq!(encoding("text/xml", "iso-8859-1"), of(false, Some(Charset::Latin1)));
        assert_eq!(encoding("text/xml; Charset=\"latin1\"", "gzip"), of(true, Some(Charset::Latin1)));
        assert_eq!(encoding("text/xml; a=b;charset=utf-8", "iso-8859-1"), of(false, Some(Charset::Utf8)));
        for refused in ["br", "zstd", "base64", "gzip, gzip", "gzip, br"] {
            assert!(encoding("", refused).is_err(), "{refused}");
        }
        assert!(encoding("application/json; charset=utf-7", "").is_err());
    }

    #[test]
    fn the_header_of_kombu_is_read() {
        let with = |compression: &str| {
            let mut message = Message::default();
            message.headers.insert(KOMBU_COMPRESSION.into(), Field::text(compression));
            (Encoding::of(&message).map(|encoding| encoding.is_compressed).ok(), content_encoding(&message))
        };
        assert_eq!(with("application/x-gzip"), (Some(true), Some("deflate".into())));
        assert_eq!(with("application/x-bz2"), (None, None));
        assert_eq!(with("none"), (Some(false), None));
    }
}
