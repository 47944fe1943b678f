//! OpenAPI files as sources of contracts.

use super::{findings, registry, violations};

const SHOP: &str = "
openapi: 3.0.3
paths:
  /orders:
    post:
      requestBody:
        content:
          application/json:
            schema: { type: array, items: { $ref: '#/components/schemas/Order' } }
components:
  schemas:
    Order:
      type: object
      required: [id, total]
      properties:
        id: { type: string, readOnly: true }
        total: { type: number, minimum: 0, exclusiveMinimum: true }
        state: { type: string, enum: [open, no], nullable: true }
        payment: { nullable: true, allOf: [$ref: '#/components/schemas/Payment'] }
        pet: { $ref: '#/components/schemas/Pet', maxProperties: 0 }
    Payment:
      oneOf: [$ref: '#/components/schemas/Card', $ref: '#/components/schemas/Cash']
      discriminator: { propertyName: by, mapping: { visa: '#/components/schemas/Card' } }
    Card: { properties: { number: { type: string } } }
    Cash: { properties: { change: { type: number } } }
    Pet:
      required: [kind]
      properties: { kind: { type: string }, name: { type: string } }
      discriminator: { propertyName: kind }
    Cat:
      allOf: [$ref: '#/components/schemas/Pet', properties: { lives: { maximum: 9 } }]
";

fn in_order(members: &str) -> Vec<String> {
    violations(&registry(&[("shop.yaml", SHOP)]), "shop#/components/schemas/Order", &format!("{{{members}}}"))
}

#[test]
fn keywords_of_version_3_0_apply() {
    assert_eq!(findings(&registry(&[("shop.yaml", SHOP)])), [""; 0]);
    assert_eq!(in_order(r#""total": 1, "state": null, "payment": null"#), [""; 0]);
    assert_eq!(in_order(r#""total": 1, "state": "no""#), [""; 0]);
    assert_eq!(in_order(r#""total": 0"#), ["/total minimum"]);
    assert_eq!(in_order(r#""total": null"#), ["/total type"]);
    assert_eq!(in_order(r#""id": "7""#), [" required"]);
}

#[test]
fn discriminator_selects_one_alternative() {
    let contracts = registry(&[("shop.yaml", SHOP)]);
    let payment = |document| violations(&contracts, "shop#/components/schemas/Payment", document);
    assert_eq!(payment(r#"{"by": "visa", "number": "4", "change": "none"}"#), [""; 0]);
    assert_eq!(payment(r#"{"by": "Cash", "change": "none"}"#), ["/change type"]);
    assert_eq!(payment(r#"{"by": "cheque"}"#), ["/by enum"]);
    assert_eq!(payment("{}"), [" required"]);
}

#[test]
fn discriminator_selects_a_derived_schema() {
    assert_eq!(in_order(r#""total": 1, "pet": {"kind": "Cat", "lives": 9}"#), [""; 0]);
    assert_eq!(in_order(r#""total": 1, "pet": {"kind": "Pet", "lives": 10}"#), [""; 0]);
    assert_eq!(in_order(r#""total": 1, "pet": {"kind": "Cat", "lives": 10}"#), ["/pet/lives maximum"]);
    assert_eq!(in_order(r#""total": 1, "pet": {"kind": "Cat", "name": 7}"#), ["/pet/name type"]);
}

#[test]
fn body_of_an_operation_is_a_contract() {
    let reference = "shop#/paths/~1orders/post/requestBody/content/application~1json/schema";
    assert_eq!(violations(&registry(&[("shop.yaml", SHOP)]), reference, r#"[{"total": "1"}]"#), ["/0/total type"]);
}

#[test]
fn versions_2_0_and_3_1_have_their_own_keywords() {
    let old = r#"{"swagger": "2.0", "definitions": {"Note": {"type": "string", "x-nullable": true}}}"#;
    let new = "
openapi: 3.1.0
components:
  schemas:
    Text: { type: [string, 'null'] }
    Note: { $ref: '#/components/schemas/Text', maxLength: 1 }
";
    let contracts = registry(&[("old.json", old), ("new.yml", new)]);
    assert_eq!(violations(&contracts, "old#/definitions/Note", "null"), [""; 0]);
    assert_eq!(violations(&contracts, "new#/components/schemas/Note", "null"), [""; 0]);
    assert_eq!(violations(&contracts, "new#/components/schemas/Note", r#""ab""#), [" maxLength"]);
}

#[test]
fn description_may_be_split_into_files() {
    let main = "openapi: 3.0.0\ncomponents: { schemas: { Order: { $ref: parts/order.yaml } } }";
    let order = "properties: { note: { $ref: 'common.json#/Note' } }";
    let common = r#"{"Note": {"type": "string", "nullable": true}}"#;
    let contracts = registry(&[("shop.yaml", main), ("parts/order.yaml", order), ("parts/common.json", common)]);
    assert_eq!(findings(&contracts), [""; 0]);
    assert_eq!(violations(&contracts, "shop#/components/schemas/Order", r#"{"note": null}"#), [""; 0]);
    assert_eq!(violations(&contracts, "shop#/components/schemas/Order", r#"{"note": 7}"#), ["/note type"]);
}

#[test]
fn mistake_of_the_vendor_harms_no_other_schema() {
    let file = "
openapi: 3.0.0
components:
  schemas:
    Good: { type: object, properties: { id: { type: string, required: true } } }
    Broken: { $ref: '#/components/schemas/Gone' }
";
    let contracts = registry(&[("shop.yaml", file)]);
    assert_eq!(findings(&contracts), ["TL206 shop.yaml required", "TL205 shop.yaml '#/components/schemas/Gone'"]);
    assert_eq!(violations(&contracts, "shop#/components/schemas/Good", r#"{"id": 7}"#), ["/id type"]);
    assert!(contracts.resolve("shop#/components/schemas/Broken").is_err());
}
