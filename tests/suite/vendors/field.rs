//! The small projects in `tests/cases/field`, each with an input of a kind that real systems send.

use std::path::Path;

use crate::program::{Output, trunkline};

fn run(case: &str, command: &str, input: &str) -> Output {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases/field").join(case);
    trunkline().folder(&folder).args(command.split(' ')).input(input).run()
}

#[test]
fn ordinary_files_are_accepted() {
    let order = r#"{"Order":{"Id":"A1"}}"#;
    for (case, command, result) in [
        ("schema-format", "validate int64 message.json", "valid"),
        ("schema-format", "validate uuid message.json", "valid"),
        ("schema-format", "validate mail message.json", "valid"),
        ("schema-openapi", "validate shop#/components/schemas/Order message.json", "valid"),
        ("schema-openapi", "validate depot#/components/schemas/Order message.json", "valid"),
        ("schema-pattern", "validate not-blank message.json", "valid"),
        ("schema-pattern", "validate hyphen message.json", "valid"),
        ("schema-id", "validate bundle message.json", "valid"),
        ("schema-id", "validate orders/placed message.json", "valid"),
        ("schema-keyword-warnings", "validate old message.json", "valid"),
        ("wsdl", "convert depot#Stock message.xml", r#"{"Stock":{"Count":4}}"#),
        ("wsdl", "validate schemas/depot.wsdl", "valid"),
        ("xsd-import", "convert order#Order message.xml", order),
        ("xsd-encoding", "convert wide#Order message.xml", order),
        ("xsd-encoding", "convert latin#Order message.xml", order),
        ("xml-doctype", "convert order#Order message.xml", order),
        ("xml-stylesheet", "convert order#Order message.xml", order),
        ("xml-in-string", "transform read message.xml", r#"["4","Oak & Pine"]"#),
        ("xml-dataset", "transform rows message.xml", r#"[{"Sku":"A1"}]"#),
        ("number-notation", "transform total message.json", "<Total>10.50</Total>"),
    ] {
        let out = run(case, command, "");
        let said = [out.stdout.as_str(), &out.stderr].concat();
        assert!(out.code == 0 && said.trim_end().ends_with(result), "{case}: {command}: {out:?}");
    }
}

#[test]
fn mistakes_are_named() {
    for (case, command, code, said) in [
        ("schema-openapi", "validate shop message.json", 2, "name one of its schemas"),
        ("schema-keyword-warnings", "check", 0, "draft 4 has no keyword `const`"),
        ("schema-keyword-warnings", "check", 0, "0 errors, 1 warning"),
        ("yaml-no-break-space", "check", 2, "a no-break space (U+00A0)"),
    ] {
        let out = run(case, command, "");
        assert!(out.code == code && out.stderr.contains(said), "{case}: {command}: {out:?}");
    }
}

#[test]
fn leading_zeros_return_where_a_pattern_demands_them() {
    let json = run("number-notation", "convert bill#Branch branch.xml", "").stdout;
    assert!(run("number-notation", "convert bill#Branch", &json).stdout.contains("<Branch>00742</Branch>"));
}
