//! CSV in test files and in `trace`.

use crate::program::trunkline;

use super::route::{ROW, SEND, folder};

const CASES: &str = r#"
- name: inline
  send:
    csv: "sku;price\nÄ;1\n"
  participants:
    out:
      expect:
        csv: "sku,name,price\nÄ,,2\n"
  expect: { outcome: delivered }
- name: files
  send: { csv_file: ../in.csv }
  participants:
    out: { expect: { csv_file: ../out.csv } }
  expect: { outcome: delivered }
"#;

#[test]
fn test_files_give_expect_and_update_csv() {
    let form = "contract: row, charset: windows-1252";
    let folder = folder(ROW, &format!("read_csv: {{ {form} }}, write_csv: {{ reader: program, {form} }}, {SEND}"));
    let files = [("routes/csv.test.yaml", CASES.as_bytes()), ("in.csv", b"sku;price\n\xC4;1"), ("out.csv", b"")];
    for (name, bytes) in files {
        std::fs::write(folder.path().join(name), bytes).expect("written");
    }
    let run = |arguments: &[&str]| trunkline().folder(folder.path()).args(arguments).run();
    let failed = run(&["test"]);
    assert!(failed.code == 1 && failed.stdout.contains("line 2") && failed.stdout.contains("Ä,,1"), "{failed:?}");
    run(&["test", "--update"]);
    assert_eq!(std::fs::read(folder.path().join("out.csv")).expect("readable"), b"sku,name,price\r\n\xC4,,1\r\n");
    let passed = run(&["test"]);
    assert_eq!(passed.code, 0, "{passed:?}");
}

#[test]
fn trace_reads_csv_with_a_byte_order_mark() {
    let folder = folder(ROW, &format!("read_csv: {{ contract: row }}, {SEND}"));
    let out = trunkline().folder(folder.path()).args(["trace", "csv", "-"]).input("\u{FEFF}sku;price\n007;1").run();
    assert!(out.code == 0 && out.stdout.contains(r#""007""#), "{out:?}");
}
