//! The values of cells, by the types of their columns.

use super::route::Route;

const NUMBER: &str = r#"{"type": "number"}"#;
const INTEGER: &str = r#"{"type": "integer"}"#;
const STRING: &str = r#"{"type": "string"}"#;
const DATE: &str = r#"{"type": "string", "format": "date"}"#;

/// Creates a route whose contract includes the required column `v` through references.
fn route(column: &str, settings: &str) -> Route {
    let base = format!(r#"{{"required": ["v"], "properties": {{"v": {column}}}}}"#);
    let schema = format!(r##"{{"allOf": [{{"$ref": "#/$defs/base"}}], "$defs": {{"base": {base}, "n": {NUMBER}}}}}"##);
    Route::reading(&schema, &format!("contract: row, {settings}"))
}

#[test]
fn cell_gets_the_type_of_its_column() {
    for (column, settings, cell, value) in [
        (STRING, "", "007", r#""007""#),
        (STRING, "", "", r#""""#),
        ("{}", "", "007", r#""007""#),
        (r#"{"type": ["integer", "string"]}"#, "", "007", r#""007""#),
        (INTEGER, "", " +007 ", "7"),
        (INTEGER, "", "12.0", "12"),
        (INTEGER, "", "123456789012345678901234", "123456789012345678901234"),
        (NUMBER, "", "1.50-", "-1.50"),
        (NUMBER, "", "−.5", "-0.5"),
        (NUMBER, "", "0.125", "0.125"),
        (NUMBER, "", "1.5E-07", "1.5E-07"),
        (NUMBER, "scientific: true", "1.23E+15", "1.23E+15"),
        (NUMBER, "decimal: point", "1.234", "1.234"),
        (NUMBER, "decimal: comma, grouping: point", "1.234", "1234"),
        (NUMBER, "decimal: comma, grouping: space", "1\u{A0}234,50", "1234.50"),
        (NUMBER, "grouping: comma", "12,34,567.8", "1234567.8"),
        (r#"{"type": "boolean"}"#, "", "TRUE", "true"),
        (r#"{"type": "boolean"}"#, "", "FALSCH", "false"),
        (r#"{"type": ["number", "null"]}"#, "", "", "null"),
        (r##"{"anyOf": [{"$ref": "#/$defs/n"}, {"type": "null"}]}"##, "", "2.5", "2.5"),
        (r#"{"enum": [1, "02"]}"#, "", "1", "1"),
        (r#"{"enum": [1, "02"]}"#, "", "02", r#""02""#),
        (DATE, "", "2026/3/4", r#""2026-03-04""#),
        (DATE, "", "2026.03.04.", r#""2026-03-04""#),
        (DATE, "dates: day_first", "04.03.2026 00:00", r#""2026-03-04""#),
        (DATE, "dates: day_first, first_year: 1970", "04.03.69", r#""2069-03-04""#),
        (DATE, "dates: day_first, first_year: 1970", "04.03.70", r#""1970-03-04""#),
        (NUMBER, "", "(19.99)", "-19.99"),
        (NUMBER, "currency: $, grouping: comma", "-$1,234.50", "-1234.50"),
        (NUMBER, "currency: $", "($ 5)", "-5"),
        (NUMBER, "currency: €, decimal: comma", "5,10 €", "5.10"),
        (DATE, "", "20260304", r#""2026-03-04""#),
        (DATE, "dates: day_first", "04.03.2026", r#""2026-03-04""#),
        (DATE, "dates: month_first", "3/4/2026", r#""2026-03-04""#),
    ] {
        let expected = format!(r#"[{{"k":"1","v":{value}}}]"#);
        assert_eq!(route(column, settings).output(format!("k;v\n1;{cell}")), Ok(expected), "{column} {cell}");
    }
}

#[test]
fn doubtful_cell_is_refused_with_its_place() {
    for (column, settings, cell, words) in [
        (NUMBER, "", "", "empty"),
        (NUMBER, "", "NaN", "expected a number"),
        (NUMBER, "", "-", "expected a number"),
        (NUMBER, "", "1.234", "`decimal: point`, or"),
        (NUMBER, "", "1,234", "`decimal: comma`, or `decimal: point` and `grouping: comma`"),
        (NUMBER, "grouping: comma", "12,5", "`decimal: comma`"),
        (NUMBER, "decimal: comma, grouping: point", "0.125", "`decimal: point`"),
        (INTEGER, "", "1.5", "integer"),
        (INTEGER, "", "1.23E+15", "`scientific: true`"),
        (STRING, "", "4,00638E+12", "`scientific: true`"),
        (DATE, "", "31/01/2026", "`dates: day_first`"),
        (DATE, "", "01022026", "no such day"),
        (DATE, "dates: month_first", "31/01/2026", "no such day"),
        (DATE, "dates: day_first", "01.02.26", "`first_year`"),
        (DATE, "dates: day_first", "01.02.2026 10:00", "expected a date"),
        (NUMBER, "currency: $", "5 EUR", "`currency: \"EUR\"`"),
        (NUMBER, "currency: $", "-1$2", "expected a number"),
        (NUMBER, "", "(-5)", "expected a number"),
    ] {
        route(column, settings).assert_refuses(format!("k;v\n1;{cell}"), &["line 2: column `v`", cell, words]);
    }
}

#[test]
fn point_between_commas_is_decimal_except_in_an_integer() {
    assert_eq!(route(NUMBER, "").output("k,v\n1,1.000").as_deref(), Ok(r#"[{"k":"1","v":1.000}]"#));
    route(INTEGER, "").assert_refuses("k,v\n1,1.000", &["`grouping: point`"]);
}

#[test]
fn empty_optional_cell_is_omitted() {
    let schema = format!(r#"{{"properties": {{"a": {STRING}, "b": {DATE}}}, "additionalProperties": {NUMBER}}}"#);
    assert_eq!(Route::reading(&schema, "contract: row").output("a,b,c,d\n,,1,").as_deref(), Ok(r#"[{"c":1}]"#));
}
