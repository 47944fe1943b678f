//! The standard schemas that vendors import without shipping them. They have only the parts that messages use.

use crate::contract::plan::{XML, XS};

/// The namespaces that the engine has built in, and those that are imported only for attributes of schemas.
const KNOWN: [&str; 4] = [XML, XS, "http://www.w3.org/1999/xlink", super::wsdl::WSDL];

/// The namespaces, and the content of their schemas. The prefix `own` is bound to the namespace.
const SCHEMAS: [(&str, &str); 7] = [
    (
        "http://schemas.xmlsoap.org/soap/envelope/",
        r#"<xs:attribute name="mustUnderstand"><xs:simpleType><xs:restriction base="xs:boolean">
             <xs:pattern value="0|1"/></xs:restriction></xs:simpleType></xs:attribute>
           <xs:attribute name="actor" type="xs:anyURI"/>
           <xs:attribute name="encodingStyle" type="xs:string"/>"#,
    ),
    (
        "http://www.w3.org/2003/05/soap-envelope",
        r#"<xs:attribute name="mustUnderstand" type="xs:boolean"/>
           <xs:attribute name="relay" type="xs:boolean"/>
           <xs:attribute name="role" type="xs:anyURI"/>
           <xs:attribute name="encodingStyle" type="xs:anyURI"/>"#,
    ),
    (
        "http://schemas.xmlsoap.org/soap/encoding/",
        r###"<xs:attribute name="arrayType" type="xs:string"/>
           <xs:complexType name="Array">
             <xs:sequence><xs:any minOccurs="0" maxOccurs="unbounded" processContents="lax"/></xs:sequence>
             <xs:attribute ref="own:arrayType"/><xs:anyAttribute namespace="##any" processContents="lax"/>
           </xs:complexType>
           <xs:complexType name="Struct">
             <xs:sequence><xs:any minOccurs="0" maxOccurs="unbounded" processContents="lax"/></xs:sequence>
           </xs:complexType>
           <xs:simpleType name="base64"><xs:restriction base="xs:base64Binary"/></xs:simpleType>
           <xs:simpleType name="boolean"><xs:restriction base="xs:boolean"/></xs:simpleType>
           <xs:simpleType name="decimal"><xs:restriction base="xs:decimal"/></xs:simpleType>
           <xs:simpleType name="double"><xs:restriction base="xs:double"/></xs:simpleType>
           <xs:simpleType name="int"><xs:restriction base="xs:int"/></xs:simpleType>
           <xs:simpleType name="long"><xs:restriction base="xs:long"/></xs:simpleType>
           <xs:simpleType name="string"><xs:restriction base="xs:string"/></xs:simpleType>"###,
    ),
    ("http://www.w3.org/2005/05/xmlmime", MEDIA),
    ("http://www.w3.org/2004/11/xmlmime", MEDIA),
    (
        "http://www.w3.org/2004/08/xop/include",
        r#"<xs:element name="Include" type="own:Include"/>
           <xs:complexType name="Include"><xs:attribute name="href" type="xs:anyURI" use="required"/></xs:complexType>"#,
    ),
    (
        "http://ws-i.org/profiles/basic/1.1/xsd",
        r#"<xs:simpleType name="swaRef"><xs:restriction base="xs:anyURI"/></xs:simpleType>"#,
    ),
];

/// Binary data with its media type.
const MEDIA: &str = r#"<xs:attribute name="contentType" type="xs:string"/>
    <xs:attribute name="expectedContentTypes" type="xs:string"/>
    <xs:complexType name="base64Binary"><xs:simpleContent><xs:extension base="xs:base64Binary">
      <xs:attribute ref="own:contentType"/></xs:extension></xs:simpleContent></xs:complexType>
    <xs:complexType name="hexBinary"><xs:simpleContent><xs:extension base="xs:hexBinary">
      <xs:attribute ref="own:contentType"/></xs:extension></xs:simpleContent></xs:complexType>"#;

/// Returns whether the engine needs no schema for a namespace.
pub(super) fn is_of_engine(namespace: &str) -> bool {
    KNOWN.contains(&namespace)
}

/// Returns whether an import of a namespace needs no file.
pub(super) fn has(namespace: &str) -> bool {
    is_of_engine(namespace) || SCHEMAS.iter().any(|(known, _)| *known == namespace)
}

/// Returns the schema of a namespace, unless the engine needs none.
pub(super) fn schema(namespace: &str) -> Option<String> {
    let (_, content) = SCHEMAS.iter().find(|(known, _)| *known == namespace)?;
    Some(format!(
        r#"<xs:schema xmlns:xs="{XS}" xmlns:own="{namespace}" targetNamespace="{namespace}">{content}</xs:schema>"#
    ))
}
