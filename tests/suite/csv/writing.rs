//! The step `write_csv`.

use super::route::{ROW, Route, SEND, message};

fn route(settings: &str) -> Route {
    Route::new(ROW, &format!("write_csv: {{ {settings} }}, {SEND}"))
}

#[test]
fn only_formulas_for_a_spreadsheet_are_escaped() {
    let rows = r#"[{"=a":"=1+1","b":-1.50},{"=a":"\t@x","b":"-2"},{"=a":"-2+3","b":"+1"},{"=a":"a=\"b\"","b":null}]"#;
    let escaped = "'=a,b\r\n'=1+1,-1.50\r\n'\t@x,-2\r\n'-2+3,'+1\r\n\"a=\"\"b\"\"\",\r\n";
    assert_eq!(route("reader: spreadsheet, columns: [=a, b]").output(rows), Ok(format!("\u{FEFF}{escaped}")));
    assert_eq!(route("reader: program, columns: [=a, b]").output(rows), Ok(escaped.replace('\'', "")));
}

#[test]
fn settings_choose_the_form() {
    let form = "header: false, delimiter: ';', decimal: comma, charset: cp1252, line_end: lf";
    let route = route(&format!("reader: spreadsheet, contract: row, {form}"));
    let (sent, _) = route.run(message(r#"{"price":1.50,"sku":"1.€"}"#));
    assert_eq!(&sent[0].body[..], b"1.\x80;;1,50\n");
    assert_eq!(sent[0].properties.content_type.as_deref(), Some("text/csv; charset=windows-1252"));
}

#[test]
fn value_that_would_be_lost_is_refused() {
    for (settings, document, words) in [
        ("columns: [a]", r#"[{"a":1},{"b":1}]"#, ["/1/b", "`unknown_columns: ignore`"]),
        ("columns: [a]", r#"[{"a":[]}]"#, ["/0/a", "array"]),
        ("columns: [a]", "[1]", ["/0", "must be an object"]),
        ("columns: [a], charset: latin1", r#"[{"a":"€"}]"#, ["/0/a", "`charset`"]),
        ("columns: [a], charset: shift_jis", r#"[{"a":"¥"}]"#, ["/0/a", "`charset`"]),
        ("contract: row", r#"[{"sku":"A","price":-1}]"#, ["/0/price", "minimum"]),
    ] {
        route(&format!("reader: program, {settings}")).assert_refuses(document, &words);
    }
}

#[test]
fn later_expressions_see_the_document() {
    let write = "write_csv: { reader: program, columns: [a], unknown_columns: ignore }";
    let route = Route::new(ROW, &format!("{write}, filter: {{ when: .b == 2 }}, {SEND}"));
    assert_eq!(route.output(r#"{"a":true,"b":2}"#).as_deref(), Ok("a\r\ntrue\r\n"));
}
