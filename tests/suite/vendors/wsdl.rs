//! WSDL files as sources of contracts.

use trunkline::contract::Registry;
use trunkline::format::json::compact;
use trunkline::message::Limits;

use super::{files, findings, registry, violations};

/// Returns a WSDL with these schemas and definitions. Only its root element declares the prefixes.
pub(super) fn wsdl(schemas: &str, definitions: &str) -> String {
    format!(
        r#"<w:definitions xmlns:w="http://schemas.xmlsoap.org/wsdl/" xmlns:soap="http://schemas.xmlsoap.org/wsdl/soap/"
             xmlns="http://www.w3.org/2001/XMLSchema" xmlns:e="urn:erp" xmlns:t="urn:types" xmlns:c="urn:cards"
             targetNamespace="urn:erp"><w:types>{schemas}</w:types>{definitions}</w:definitions>"#
    )
}

fn order(imports: &str) -> String {
    format!(r#"<schema targetNamespace="urn:erp">{imports}<element name="Order" type="t:Payment"/></schema>"#)
}

const TYPES: &str = r#"<schema targetNamespace="urn:types" xmlns="http://www.w3.org/2001/XMLSchema">
    <complexType name="Payment"><sequence><element name="Amount" type="decimal"/></sequence></complexType></schema>"#;

/// Returns a service with the operation `count`, in the style `rpc`.
fn rpc(usage: &str) -> String {
    let body = format!(r#"<soap:body use="{usage}" namespace="urn:rpc"/>"#);
    let definitions = format!(
        r#"<w:message name="In"><w:part name="sku" type="string"/></w:message>
           <w:message name="Out"><w:part name="left" type="int"/></w:message>
           <w:portType name="P"><w:operation name="count">
             <w:input message="e:In"/><w:output message="e:Out"/></w:operation></w:portType>
           <w:binding name="B" type="e:P"><soap:binding style="rpc"/>
             <w:operation name="count"><w:input>{body}</w:input><w:output>{body}</w:output></w:operation></w:binding>"#
    );
    wsdl("", &definitions)
}

fn converted(contracts: &Registry, reference: &str, document: &str) -> String {
    let (contract, limits) = (contracts.resolve(reference).expect("resolves"), Limits::default());
    let value = contract.read_text(document, &limits).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(contract.read(&contract.write(&value, &limits).expect("is written"), &limits), Ok(value.clone()));
    compact(&value)
}

#[test]
fn inline_schemas_find_each_other() {
    let cards = r#"<schema targetNamespace="urn:cards"><complexType name="Card"><complexContent>
        <extension base="t:Payment"><attribute name="number" type="string"/></extension>
        </complexContent></complexType></schema>"#;
    let file = wsdl(&[&order(r#"<import namespace="urn:types"/>"#), cards, TYPES].concat(), "");
    let document = r#"<o:Order xmlns:o="urn:erp" xmlns:k="urn:cards" xmlns:i="http://www.w3.org/2001/XMLSchema-instance"
        i:type="k:Card" number="007"><Amount>1.10</Amount></o:Order>"#;
    let expected = r#"{"Order":{"@xsi:type":"c:Card","@number":"007","Amount":1.10}}"#;
    assert_eq!(converted(&registry(&[("erp.wsdl", &file)]), "erp#Order", document), expected);
}

#[test]
fn imported_url_needs_a_location() {
    let url = "https://erp.example.com/Orders.svc?xsd=1";
    let file = wsdl(&order(&format!(r#"<import namespace="urn:types" schemaLocation="{url}"/>"#)), "");
    let schemas = [("erp.wsdl", file.as_str()), ("copy.xsd", TYPES)];
    assert_eq!(findings(&registry(&schemas)), [format!("TL205 erp.wsdl {url}")]);
    let contracts = Registry::with_locations(files(&schemas), [(url.to_owned(), "copy.xsd".to_owned())].into());
    assert_eq!(findings(&contracts), [""; 0]);
}

#[test]
fn standard_schemas_are_built_in() {
    let schema = r#"<schema targetNamespace="urn:erp">
        <import namespace="http://www.w3.org/XML/1998/namespace" schemaLocation="http://www.w3.org/2001/xml.xsd"/>
        <element name="Note"><complexType><attribute ref="xml:lang"/></complexType></element></schema>"#;
    let contracts = registry(&[("erp.wsdl", &wsdl(schema, ""))]);
    assert_eq!(
        converted(&contracts, "erp#Note", r#"<Note xmlns="urn:erp" xml:lang="de"/>"#),
        r#"{"Note":{"@lang":"de"}}"#
    );
}

#[test]
fn diagnostic_points_into_the_wsdl() {
    let file = wsdl(&[TYPES, &order("").replace("t:Payment", "t:Paymnet")].concat(), "");
    let found = registry(&[("erp.wsdl", &file)]).check();
    let element = file.find(r#"<element name="Order""#).expect("is there");
    assert!(found.len() == 1 && (element..element + 40).contains(&found[0].span.start), "{found:?}");
}

#[test]
fn rpc_literal_has_elements_for_its_operations() {
    let contracts = registry(&[("erp.wsdl", &rpc("literal"))]);
    let answer = r#"<r:countResponse xmlns:r="urn:rpc"><left>4</left></r:countResponse>"#;
    assert_eq!(converted(&contracts, "erp#countResponse", answer), r#"{"countResponse":{"left":4}}"#);
    assert_eq!(violations(&contracts, "erp#count", r#"<r:count xmlns:r="urn:rpc"><sku>A1</sku></r:count>"#), [""; 0]);
}

#[test]
fn rpc_encoded_is_refused_by_name() {
    let found = registry(&[("erp.wsdl", &rpc("encoded"))]).check();
    assert!(found.len() == 1 && found[0].message.contains("rpc/encoded"), "{found:?}");
}

#[test]
fn element_with_the_name_of_an_rpc_operation_stays() {
    let schema = r#"<w:types><schema targetNamespace="urn:rpc"><element name="count" type="int"/></schema>"#;
    let contracts = registry(&[("erp.wsdl", &rpc("literal").replace("<w:types>", schema))]);
    assert_eq!(converted(&contracts, "erp#count", r#"<count xmlns="urn:rpc">4</count>"#), r#"{"count":4}"#);
}
