//! Files as programs and people save them: the same rows as from a clean file, or a refusal that names the setting.

use super::route::{ROW, Route};

const CLEAN: &str = "sku,name,price\n007,Müsli,1.50\nB,Tea,2\n";
const TYPED: &str = r#"[{"sku":"007","name":"Müsli","price":1.50},{"sku":"B","name":"Tea","price":2}]"#;
const TEXTS: &str = r#"[{"sku":"007","name":"Müsli","price":"1.50"},{"sku":"B","name":"Tea","price":"2"}]"#;

fn utf16(text: &str, unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(unit).collect()
}

#[test]
fn ordinary_forms_need_no_setting() {
    let (typed, texts) = (Route::reading(ROW, "contract: row"), Route::reading(ROW, ""));
    let forms = [
        CLEAN.to_owned(),
        CLEAN.trim_end().to_owned(),
        CLEAN.replace('\n', ",\n"),
        CLEAN.replacen('\n', ",\n", 1),
        CLEAN.replace('\n', "\n\n,,\n \n"),
        CLEAN.replace(',', ", ").replace("Tea", "\"Tea\""),
        CLEAN.replace("sku,name", " sku ,\"name\""),
        format!("{CLEAN}\u{1A}"),
        format!("sep=,\n{CLEAN}"),
        format!("Prices\n\n{CLEAN}"),
        format!("Prices,,\n{CLEAN}"),
        format!("Name,Prices\nExported,2026-01-31\n\n{CLEAN}"),
    ];
    for form in &forms {
        for (delimiter, end) in [(",", "\n"), (";", "\r\n"), ("\t", "\r"), ("|", "\n")] {
            let text = form.replace(',', delimiter).replace('\n', end);
            let marked = format!("\u{FEFF}{text}");
            let wide =
                [utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes), utf16(&text, u16::to_le_bytes)];
            for bytes in wide.into_iter().chain([marked.into_bytes(), text.clone().into_bytes()]) {
                assert_eq!(typed.output(&bytes).as_deref(), Ok(TYPED), "{text:?}");
                assert_eq!(texts.output(&bytes).as_deref(), Ok(TEXTS), "{text:?}");
            }
        }
    }
}

#[test]
fn contract_finds_the_header_in_any_letter_case() {
    let file = format!("Prices, net; March\n{}", CLEAN.replace("sku,name", "SKU,Name"));
    assert_eq!(Route::reading(ROW, "contract: row").output(file).as_deref(), Ok(TYPED));
}

#[test]
fn refusal_names_the_setting_that_reads_the_file() {
    let plain = Route::reading(ROW, "contract: row");
    let rows = CLEAN.split_once('\n').expect("has rows").1;
    let files: [(Vec<u8>, _, _); 10] = [
        (format!("{CLEAN}Total:,,3.50").into(), "line 4", "totals: ignore"),
        (b"sku,name,price\n007,M\xFCsli,1.50\nB,Tea,2\n".into(), "line 2", "charset: windows-1252"),
        (CLEAN.replace(',', "~").into(), "line 1", "delimiter: '~'"),
        (rows.into(), "line 1", "columns: [sku, name, price]"),
        (format!("A,Milk,3\n{CLEAN}").into(), "line 1", "skip_lines: 1"),
        (format!("sku,SKU,price\n{rows}").into(), "line 1", "skip_lines: 1, columns: [sku, name, price]"),
        (CLEAN.replace("2\n", "2,\n").into(), "line 3", "ragged: true"),
        (CLEAN.replace('\n', ",x\n").into(), "line 2", "unknown_columns: ignore"),
        (",sku,name,price\n0,007,Müsli,1.50\n1,B,Tea,2".into(), "line 2", "unknown_columns: ignore"),
        (CLEAN.replace(',', ";").replace('.', ",").into(), "line 2", "decimal: comma"),
    ];
    for (file, line, setting) in files {
        plain.assert_refuses(&file, &[line, &format!("`{}", setting.split(':').next().expect("has a key"))]);
        let corrected = Route::reading(ROW, &format!("contract: row, {setting}"));
        assert_eq!(corrected.output(&file).as_deref(), Ok(TYPED), "{setting}");
    }
}

#[test]
fn damaged_or_ambiguous_file_is_refused() {
    let route = Route::reading(ROW, "");
    for (file, words) in [
        ("", ["line 1", "no header"]),
        ("PK\u{3}\u{4}", ["line 1", "workbook"]),
        ("a,b\n1,\"x\n2,y\n", ["line 2", "not closed"]),
        ("a,b\n1,\"x\n2,\"y\"\n", ["line 2", "not closed"]),
        ("a,b\n1,\"x\"\"", ["line 2", "not closed"]),
        ("a,b\n1,\"x\"y\n", ["line 2", "`quotes: false`"]),
        ("a,b\r\"1\r\n\",2\r\r3", ["line 5", "expected 2 cells, found 1"]),
        ("a,b\n1,2\n\u{FEFF}a,b\n", ["line 3", "repeats"]),
        ("a,b;c\n1,2;3\n", ["line 1", "`delimiter`"]),
        ("name\ntea, green\ntea, black\n", ["line 1", "`delimiter`"]),
        (&format!("a,b\n{}", ",".repeat(20_000)), ["line 2", "exceeds"]),
    ] {
        route.assert_refuses(file, &words);
    }
}

#[test]
fn data_is_not_taken_for_a_title_or_a_header() {
    let typed = Route::reading(ROW, "contract: row");
    for above in ["sku,price\nA,x\n\n", "Z,1\n"] {
        typed.assert_refuses(format!("{above}{CLEAN}"), &["line 1", "may be data"]);
    }
    let texts = Route::reading(ROW, "");
    for file in [
        ",,amount\nNorth,A,x\nSouth,B,y\n",
        "id,name\n1,Ann\n\n2,Bob,x\n3,Cy,y\n",
        ",Q1,\nx,1,2\ny,3,4\n",
        "id,name\r\r\na,Smith, John\r\r\nb,Doe, Jane\r\r\n",
        "2026-03-04,Rent,-500.00\n",
    ] {
        texts.assert_refuses(file, &["set `"]);
    }
    assert_eq!(texts.output("Sales\n\nland,2026\nAT,1").as_deref(), Ok(r#"[{"land":"AT","2026":"1"}]"#));
}

#[test]
fn legacy_charset_never_garbles_utf8() {
    let route = Route::reading(ROW, "contract: row, charset: windows-1252");
    route.assert_refuses(CLEAN, &["line 2", "is in UTF-8"]);
    assert_eq!(route.output(format!("\u{FEFF}{CLEAN}")).as_deref(), Ok(TYPED));
}

#[test]
fn text_is_exact_unless_the_route_trims() {
    for (settings, row) in [
        ("", r#"[{"a":" 5\" ","b":" x "}]"#),
        ("trim: true", r#"[{"a":"5\"","b":" x "}]"#),
        ("quotes: false", r#"[{"a":" 5\" ","b":"\" x \""}]"#),
    ] {
        assert_eq!(Route::reading(ROW, settings).output("a,b\n 5\" ,\" x \"").as_deref(), Ok(row));
    }
}

#[test]
fn header_alone_is_an_empty_array() {
    assert_eq!(Route::reading(ROW, "").output("a;b\n").as_deref(), Ok("[]"));
}
