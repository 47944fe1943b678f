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
  /orders/{id}:
    get: { responses: { 404: { $ref: '#/components/responses/Gone' } } }
components:
  responses:
    Gone: { content: { text/plain: { schema: { type: string } } } }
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
    assert_eq!(in_order(r#""total": 0"#), ["/total exclusiveMinimum"]);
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

/// Returns the violations of a document under the schema `A` of a file with these schemas.
fn in_a(schemas: &str, document: &str) -> Vec<String> {
    let schemas = schemas.replace("ref ", "$ref: ").replace('@', "x.yaml#/components/schemas/");
    let file = format!("openapi: 3.1.0\ncomponents: {{ schemas: {{ {schemas} }} }}");
    violations(&registry(&[("x.yaml", &file)]), "x#/components/schemas/A", document)
}

#[test]
fn pointer_leads_through_a_shared_response() {
    let reference = "shop#/paths/~1orders~1%7Bid%7D/get/responses/404/content/text~1plain/schema";
    assert_eq!(violations(&registry(&[("shop.yaml", SHOP)]), reference, "7"), [" type"]);
}

#[test]
fn definition_inside_a_schema_is_a_contract() {
    let file = "openapi: 3.1.0\ncomponents: { schemas: { A: { $defs: { id: { type: string } } } } }";
    assert_eq!(violations(&registry(&[("x.yaml", file)]), "x#/components/schemas/A/$defs/id", "7"), [" type"]);
}

#[test]
fn inherited_read_only_member_is_optional() {
    let schemas = "A: { allOf: [ref @B, required: [id, name]] }, B: { properties: { id: { readOnly: true } } }";
    assert_eq!(in_a(schemas, r#"{"name": 1}"#), [""; 0]);
}

#[test]
fn recursive_discriminator_validates_each_level_once() {
    let schemas = "A: { properties: { c: { ref @A } }, oneOf: [ref @K], discriminator: { propertyName: t } }, \
                   K: { allOf: [ref @A, properties: { v: { type: integer } }] }";
    let document = format!(r#"{}{{"t": "K", "v": "x"}}{}"#, r#"{"t": "K", "c": "#.repeat(40), "}".repeat(40));
    assert_eq!(in_a(schemas, &document), [format!("{}/v type", "/c".repeat(40))]);
}

#[test]
fn discriminator_keeps_the_rules_of_its_schema() {
    let schemas = "A: { required: [name], discriminator: { propertyName: t, mapping: { cat: Cat } } }, Cat: {}";
    assert_eq!(in_a(schemas, r#"{"t": "cat"}"#), [" required"]);
}

#[test]
fn discriminator_allows_alternatives_that_are_no_objects() {
    let schemas = "A: { oneOf: [ref @B, ref @C, type: 'null'], discriminator: { propertyName: t } }, \
                   B: { type: object }, C: { type: [object, string] }";
    for document in [r#"{"t": "B"}"#, "null", r#""text""#] {
        assert_eq!(in_a(schemas, document), [""; 0], "{document}");
    }
    assert_eq!(in_a(schemas, "7"), [" oneOf"]);
}
