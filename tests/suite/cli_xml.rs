//! XML on the command line: validation, conversion and transforms.

use super::cli::{example, read};
use super::program::trunkline;

#[test]
fn validates_xml_from_files_and_stdin() {
    let contract = "erp/shipment#ShipmentNotice";
    let out = trunkline().args(["validate", contract]).arg(example("shipment-notice.xml")).run();
    assert_eq!((out.code, out.stdout.as_str()), (0, ""), "{out:?}");
    let out = trunkline().args(["validate", contract, "-"]).input("<ShipmentNotice>").run();
    assert_eq!(out.code, 1, "{out:?}");
    assert!(out.stderr.starts_with("<stdin>:1:"), "{out:?}");
}

#[test]
fn converts_both_ways() {
    let contract = "erp/shipment#ShipmentNotice";
    let json = trunkline().args(["convert", contract]).arg(example("shipment-notice.xml")).run();
    assert_eq!((json.code, json.stderr.as_str()), (0, ""), "{json:?}");
    assert!(json.stdout.starts_with("{\"ShipmentNotice\":"), "{json:?}");
    let xml = trunkline().args(["convert", contract, "-"]).input(json.stdout.clone()).run();
    assert_eq!((xml.code, xml.stderr.as_str()), (0, ""), "{xml:?}");
    let again = trunkline().args(["convert", contract, "-", "--from", "xml"]).input(xml.stdout).run();
    assert_eq!(again.stdout, json.stdout);

    let out = trunkline().args(["convert", contract, "-"]).input("{\"Nothing\": 1}").run();
    assert_eq!((out.code, out.stdout.as_str()), (1, ""), "{out:?}");
    let out = trunkline().args(["convert", "chat/lead", "-"]).input("{}").run();
    assert_eq!(out.code, 2, "{out:?}");
    assert!(out.stderr.contains("name an XSD"), "{out:?}");
}

#[test]
fn transforms_a_document() {
    let transform = || trunkline().args(["transform", "chat/order-status-to-erp"]);
    let out = transform().arg(example("order-status-request.json")).run();
    assert_eq!((out.code, out.stderr.as_str()), (0, ""), "{out:?}");
    assert!(out.stdout.contains("OrderStatusRequest"), "{out:?}");
    let out = transform().arg("-").input(read("order-status-request.json")).run();
    assert_eq!(out.code, 0, "{out:?}");
    let out = transform().arg("-").input("{}").run();
    assert_eq!((out.code, out.stdout.as_str()), (1, ""), "{out:?}");
}

#[test]
fn transform_knows_the_time_and_needs_no_route() {
    let folder = tempfile::tempdir().expect("makes a folder");
    let run = |map: &str| {
        let transform = format!("from: any\nto: any\nmap: {map}");
        for (name, file, text) in [("schemas", "any.json", "{}"), ("transforms", "stamp.yaml", &transform)] {
            std::fs::create_dir_all(folder.path().join(name)).expect("makes a folder");
            std::fs::write(folder.path().join(name).join(file), text).expect("is writable");
        }
        trunkline().folder(folder.path()).args(["transform", "stamp", "-"]).input("{}").run()
    };
    assert_eq!(run("$message.received > 1700000000").stdout, "true\n");
    let refused = run("now");
    assert!(refused.stderr.contains("TL303") && !refused.stderr.contains("TL503"), "{refused:?}");
}

#[test]
fn a_schema_outside_a_project_finds_what_it_includes() {
    let folder = tempfile::tempdir().expect("makes a folder");
    std::fs::create_dir(folder.path().join("orders")).expect("makes a folder");
    let xsd = |inner: &str| format!("<xs:schema xmlns:xs='http://www.w3.org/2001/XMLSchema'>{inner}</xs:schema>");
    let write = |path: &str, text: String| {
        let path = folder.path().join(path);
        std::fs::write(&path, text).expect("writes");
        path
    };
    write("common.xsd", xsd("<xs:simpleType name='No'><xs:restriction base='xs:int'/></xs:simpleType>"));
    let order = xsd("<xs:include schemaLocation='../common.xsd'/><xs:element name='No' type='No'/>");
    let order = write("orders/order.xsd", order);
    let out = trunkline().arg("validate").arg(&order).arg("-").input("<No>7</No>").run();
    assert_eq!(out.code, 0, "{out:?}");
    let out = trunkline().arg("validate").arg(&order).arg("-").input("<No>seven</No>").run();
    assert_eq!(out.code, 1, "{out:?}");
    let broken = write("orders/broken.xsd", xsd("<xs:element name='a' type='xs:strnig'/>"));
    let out = trunkline().arg("validate").arg(&broken).run();
    assert_eq!(out.code, 2, "{out:?}");
    assert!(out.stderr.contains("did you mean `string`?"), "{out:?}");
}

#[test]
fn converts_without_a_contract() {
    let convert = |input: &str| trunkline().args(["convert", "--no-contract", "-"]).input(input).run();
    let out = convert("<a k='1'>x</a>");
    let expected = r#"{"name":"a","ns":"","attributes":[{"name":"k","ns":"","value":"1"}],"children":["x"]}"#;
    assert_eq!((out.code, out.stdout.trim_end()), (0, expected), "{out:?}");
    let out = convert("{\"a\": 1.10}");
    assert!(out.code == 0 && out.stdout.contains("<number key=\"a\">1.10</number>"), "{out:?}");
    assert_eq!(convert("<a>").code, 1);
    assert_eq!(convert("{\"a\": 1, \"a\": 2}").code, 1);
    let out = trunkline().args(["convert", "--no-contract"]).arg(example("lead.json")).run();
    assert_eq!(out.code, 0, "{out:?}");
    assert_eq!(trunkline().arg("convert").run().code, 2);
    assert_eq!(trunkline().args(["convert", "--no-contract", "erp/order", "-"]).run().code, 2);
}

#[test]
fn derives_a_json_schema() {
    let out = trunkline().args(["contract", "json-schema", "erp/order-status#OrderStatusResponse"]).run();
    assert_eq!(out.code, 0, "{out:?}");
    let schema: serde_json::Value = serde_json::from_str(&out.stdout).expect("JSON");
    assert_eq!(schema["title"], "erp/order-status#OrderStatusResponse");
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("derived.json");
    std::fs::write(&path, &out.stdout).expect("written");
    let response = example("order-status-response.xml");
    let json = trunkline().args(["convert", "erp/order-status#OrderStatusResponse"]).arg(response).run();
    let out = trunkline().arg("validate").arg(&path).arg("-").input(json.stdout).run();
    assert_eq!(out.code, 0, "{out:?}");
    let out = trunkline().args(["contract", "json-schema", "chat/lead"]).run();
    assert_eq!(out.code, 2, "{out:?}");
}

#[test]
fn tells_validity_and_convertibility_apart() {
    let folder = tempfile::tempdir().expect("makes a folder");
    let write = |name: &str, text: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).expect("writes");
        path
    };
    let schema = write(
        "log.xsd",
        "<xs:schema xmlns:xs='http://www.w3.org/2001/XMLSchema'><xs:element name='Log'><xs:complexType><xs:sequence>
           <xs:element name='Id' type='xs:int' minOccurs='0'/></xs:sequence></xs:complexType></xs:element>
           <xs:simpleType name='Code'><xs:restriction base='xs:string'/></xs:simpleType>
           <xs:element name='Text' type='xs:string'/></xs:schema>",
    );
    let plain = write("plain.xml", "<Log><Id>1</Id></Log>");
    let instruction = write("instruction.xml", "<Log><?print bold?><Id>1</Id></Log>");
    let typed =
        write("typed.xml", "<Text xmlns:xsi='http://www.w3.org/2001/XMLSchema-instance' xsi:type=' Code '>x</Text>");
    let wrong = write("wrong.xml", "<Log><Id>one</Id></Log>");
    let validate = |files: &[&std::path::PathBuf], format: &str| {
        trunkline().arg("validate").arg(&schema).args(files).args(["--format", format]).run()
    };

    let out = validate(&[&plain, &instruction], "human");
    assert_eq!((out.code, out.stdout.as_str()), (3, ""), "{out:?}");
    assert!(out.stderr.contains("plain.xml: valid\n"), "{out:?}");
    assert!(out.stderr.contains("instruction.xml: valid, but it has no JSON form"), "{out:?}");
    assert!(out.stderr.contains("[processing-instruction]"), "{out:?}");
    assert_eq!(validate(&[&typed], "human").code, 0);
    assert_eq!(validate(&[&instruction, &wrong], "human").code, 1);

    let out = validate(&[&plain, &instruction, &wrong], "json");
    let report: serde_json::Value = serde_json::from_str(&out.stdout).expect("JSON");
    let answers = |at: usize| (report["files"][at]["valid"].clone(), report["files"][at]["convertible"].clone());
    assert_eq!((report["valid"].clone(), report["convertible"].clone()), (false.into(), false.into()));
    assert_eq!(
        [answers(0), answers(1), answers(2)],
        [(true.into(), true.into()), (true.into(), false.into()), (false.into(), false.into())]
    );
    assert_eq!(report["files"][1]["obstacles"][0]["rule"], "processing-instruction");
    assert_eq!(report["files"][2]["violations"][0]["rule"], "cvc-datatype-valid");
}
