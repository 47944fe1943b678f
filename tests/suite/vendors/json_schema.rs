//! JSON Schema: formats, identifiers and patterns.

use trunkline::contract::Registry;

use super::{files, findings, registry, violations};

#[test]
fn formats_of_openapi_are_checked() {
    for (format, valid, invalid) in [
        ("int32", "2147483647", "2147483648"),
        ("int32", "1.0", "1.5"),
        ("int64", "-9223372036854775808", "-9223372036854775809"),
        ("int64", r#""9223372036854775807""#, r#""many""#),
        ("uint8", "255", "-1"),
        ("float", "3e38", "4e38"),
        ("double", "1e308", "2e308"),
        ("byte", r#""b2Fr\nYQ==""#, r#""oak table""#),
        ("uuid", r#""6f1c2a34-1111-4222-8333-444455556666""#, r#""6f1c""#),
    ] {
        let schema = format!(r#"{{"$schema": "http://json-schema.org/draft-04/schema#", "format": "{format}"}}"#);
        let contracts = registry(&[("a.json", &schema)]);
        assert_eq!(violations(&contracts, "a", valid), [""; 0], "{format}");
        assert_eq!(violations(&contracts, "a", invalid), [" format"], "{format}");
    }
}

#[test]
fn unknown_format_is_a_warning() {
    let contracts = registry(&[("a.json", r#"{"format": "iban"}"#)]);
    assert_eq!(findings(&contracts), [r#"TL206 a.json "iban""#]);
    assert_eq!(violations(&contracts, "a", r#""any text""#), [""; 0]);
}

#[test]
fn equal_ids_of_two_vendors_stay_apart() {
    let order = r#"{"$id": "urn:order", "$ref": "urn:id"}"#;
    let contracts = registry(&[
        ("north/order.json", order),
        ("north/id.json", r#"{"$id": "urn:id", "type": "string"}"#),
        ("south/order.json", order),
        ("south/id.json", r#"{"$id": "urn:id", "type": "integer"}"#),
    ]);
    assert_eq!(violations(&contracts, "north/order", "7"), [" type"]);
    assert_eq!(violations(&contracts, "south/order", "7"), [""; 0]);
}

#[test]
fn url_needs_a_location() {
    let schemas =
        [("a.json", r#"{"$ref": "https://example.com/v1/id.json"}"#), ("copy/id.json", r#"{"type": "string"}"#)];
    assert_eq!(findings(&registry(&schemas)), [r#"TL205 a.json "https://example.com/v1/id.json""#]);
    for (url, path) in [("https://example.com/v1/id.json", "copy/id.json"), ("https://example.com/v1/", "copy")] {
        let contracts = Registry::with_locations(files(&schemas), [(url.to_owned(), path.to_owned())].into());
        assert_eq!(violations(&contracts, "a", "7"), [" type"], "{url}");
    }
}

#[test]
fn endless_backtracking_fails_one_message() {
    let pattern = r#"{"pattern": "^(?=a)(a|aa)+\\1$"}"#;
    let contracts = registry(&[("a.json", pattern), ("not.json", &format!(r#"{{"not": {pattern}}}"#))]);
    let hostile = format!(r#""{}b""#, "a".repeat(60));
    assert_eq!(violations(&contracts, "a", &hostile), [" pattern"]);
    assert_eq!(violations(&contracts, "not", &hostile), [" pattern"]);
    assert_eq!(violations(&contracts, "a", r#""aaaa""#), [""; 0]);
}

#[test]
fn meta_schemas_are_built_in() {
    let contracts = registry(&[("a.json", r#"{"$ref": "http://json-schema.org/draft-07/schema#"}"#)]);
    assert_eq!(violations(&contracts, "a", r#"{"minLength": -1}"#), ["/minLength minimum"]);
}
