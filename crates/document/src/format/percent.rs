//! The percent-encoding of URIs (RFC 3986, section 2.1).

/// Decodes the percent-encoding of a URI. A text that is not encoded correctly stays as it is.
pub(crate) fn decoded(text: &str) -> String {
    let decode = || {
        let (mut bytes, mut rest) = (Vec::with_capacity(text.len()), text);
        while let Some((before, after)) = rest.split_once('%') {
            bytes.extend_from_slice(before.as_bytes());
            let (hex, after) = after.split_at_checked(2)?;
            bytes.push(u8::from_str_radix(hex, 16).ok()?);
            rest = after;
        }
        bytes.extend_from_slice(rest.as_bytes());
        String::from_utf8(bytes).ok()
    };
    decode().unwrap_or_else(|| text.to_owned())
}
