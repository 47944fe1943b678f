//! The forms in which a system can repeat a secret.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use regex::bytes::{Regex, RegexBuilder};

/// Returns a pattern that finds a secret or its Base64 form, with any mix of the escapes of URLs, JSON, XML and HTML.
pub(super) fn of(secret: &str) -> Option<Regex> {
    let mut forms = vec![secret.to_owned(), STANDARD_NO_PAD.encode(secret), URL_SAFE_NO_PAD.encode(secret)];
    forms.dedup();
    let forms: Vec<String> = forms.iter().map(|form| form.chars().map(character).collect()).collect();
    // The pattern is always valid, and its size is proportional to that of the secret.
    RegexBuilder::new(&forms.join("|")).unicode(false).size_limit(usize::MAX).build().ok()
}

/// Returns the pattern of one character. No encoder escapes ASCII letters and digits.
fn character(character: char) -> String {
    let text = character.to_string();
    if character.is_ascii_alphanumeric() {
        return text;
    }
    let each_byte = |prefix: &str| text.bytes().map(|byte| format!("{prefix}{byte:02x}")).collect::<Vec<_>>().concat();
    let (plain, url) = (each_byte(r"\x"), each_byte("%(?:25)?"));
    let json = text.encode_utf16().map(|unit| format!(r"\\{{1,2}}u{unit:04x}")).collect::<Vec<_>>().concat();
    let code = u32::from(character);
    let other = match character {
        ' ' => r"|\+".to_owned(),
        // ISO-8859-1
        '\u{80}'..='\u{ff}' => format!(r"|\x{code:02x}"),
        _ => String::new(),
    };
    format!(r"(?i:{url}|{json}|&(?:amp;)*(?:#0*{code}|#x0*{code:x}|[a-z]{{2,8}});|\\{{0,3}}{plain}{other})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_mix_of_escapes_is_found() {
        let alphabet: Vec<char> = r#"aZ09 :/+=&<>"'\%.*([$^-_é€😀"#.chars().collect();
        for seed in 0..100 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let secret: String = (0..12).map(|_| alphabet[rng.usize(..alphabet.len())]).collect();
            let escape = |character: char| match (rng.u8(..5), character.to_string()) {
                (_, text) if character.is_ascii_alphanumeric() => text,
                (0, text) => url::form_urlencoded::byte_serialize(text.as_bytes()).collect(),
                (1, text) => text.encode_utf16().map(|unit| format!("\\u{unit:04X}")).collect::<Vec<_>>().concat(),
                (2, _) => format!("&#{};", u32::from(character)),
                (3, _) => format!("&amp;#x{:X};", u32::from(character)),
                (_, text) => text,
            };
            let spelled: String = secret.chars().map(escape).collect();
            let pattern = of(&secret).expect("is valid");
            for text in [spelled, STANDARD_NO_PAD.encode(&secret)] {
                let page = format!("~{text}~");
                assert_eq!(&*pattern.replace_all(page.as_bytes(), &b""[..]), b"~~", "seed {seed}: {text}");
            }
        }
    }
}
