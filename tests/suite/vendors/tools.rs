//! The commands with a project whose contracts are a WSDL and an OpenAPI file.

use crate::program::trunkline;

use super::wsdl::wsdl;

fn project() -> tempfile::TempDir {
    let url = "https://erp.example.com/Orders.svc?xsd=1";
    let schema = format!(
        r#"<schema targetNamespace="urn:erp"><import namespace="urn:types" schemaLocation="{url}"/>
           <element name="Order" type="t:Id"/><element name="Done" type="t:Id"/></schema>"#
    );
    let types = r#"<schema targetNamespace="urn:types" xmlns="http://www.w3.org/2001/XMLSchema">
        <simpleType name="Id"><restriction base="int"/></simpleType></schema>"#;
    let shop = "openapi: 3.0.0\ncomponents: { schemas: { Order: { type: integer, nullable: true } } }";
    let route = "from: { amqp: { queue: orders } }\naccepts: shop#/components/schemas/Order\nsteps: [transform: t]\nreply: { contract: 'erp#Order' }";
    let map = r#"{ Order: ("<Done xmlns='urn:erp'>\(. // 0)</Done>" | fromxml("erp#Done") | .Done) }"#;
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in [
        ("trunkline.yaml", format!("schemas: {{ locations: {{ '{url}': xsd1 }} }}")),
        ("schemas/erp.xml", wsdl(&schema, "")),
        ("schemas/xsd1", types.to_owned()),
        ("schemas/shop.YAML", shop.to_owned()),
        ("routes/r.yaml", route.to_owned()),
        ("transforms/t.yaml", format!("from: shop#/components/schemas/Order\nto: erp#Order\nmap: |\n  {map}")),
    ] {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().expect("has a folder")).expect("is created");
        std::fs::write(path, text).expect("is written");
    }
    folder
}

#[test]
fn commands_read_the_files_of_vendors() {
    let project = project();
    for (command, said) in [
        ("check --deny-warnings", ""),
        ("transform t -", ">7</"),
        ("asyncapi", "./schemas/shop.YAML#/components/schemas/Order"),
        ("asyncapi", "./schemas/erp.xml"),
        ("contract docs --out pages", "pages/shop.components.schemas.Order.md"),
        ("contract docs --out pages", "pages/erp.Done.md"),
        ("contract sample erp#Done", "Done"),
        ("new route second --accepts erp#Order", "second.yaml"),
    ] {
        let out = trunkline().folder(project.path()).args(command.split(' ')).input("7").run();
        assert!(out.code == 0 && out.stdout.contains(said), "{command}: {out:?}");
    }
}

#[test]
fn unused_broken_wsdl_is_a_warning() {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::create_dir(folder.path().join("schemas")).expect("is created");
    std::fs::write(folder.path().join("schemas/old.wsdl"), "<definitions>").expect("is written");
    let out = trunkline().folder(folder.path()).arg("check").run();
    assert!(out.code == 0 && out.stderr.contains("warning[TL203]"), "{out:?}");
}
