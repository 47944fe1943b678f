//! Writes an element in generic JSON form as XML: the reverse of [`super::xml_to_value`].

use crate::format::json::pointer;
use crate::format::xml::{self, XML_NAMESPACE, is_ncname, not_char};
use crate::message::{Limits, Value, Violation};

use super::DECLARATIONS;

/// Writes an element without an XML declaration. `ns`, `attributes` and `children` can be omitted. A number or a
/// boolean counts as its text, and `null` is omitted. Namespaces are declared where they are needed.
///
/// # Errors
/// The value is not an element, or XML cannot express it.
pub fn element_to_text(element: &Value, limits: &Limits) -> Result<String, Violation> {
    let mut writer = Writer { out: String::new(), scope: Vec::new(), path: String::new(), limits };
    writer.element(element, limits.depth)?;
    // The reader knows the remaining rules, such as those for duplicate attributes and reserved prefixes.
    xml::read_text(&writer.out, limits).map_err(|violation| Violation::new(violation.rule, "", violation.message))?;
    Ok(writer.out)
}

struct Writer<'v> {
    out: String,
    /// The prefixes in scope with their namespaces. The innermost ones are last.
    scope: Vec<(String, &'v str)>,
    path: String,
    limits: &'v Limits,
}

impl<'v> Writer<'v> {
    /// The most namespace declarations that can be in scope. Each name is compared with them.
    const MOST_BINDINGS: usize = 256;

    fn refuse<T>(&self, message: impl Into<String>) -> Result<T, Violation> {
        Err(Violation::new("xml-element", &self.path, message))
    }

    /// `depth` is the number of remaining levels.
    fn element(&mut self, element: &'v Value, depth: usize) -> Result<(), Violation> {
        let (namespace, local) = self.name(element, &["attributes", "children"])?;
        let Some(depth) = depth.checked_sub(1) else {
            return Err(Violation::new("limit-depth", &self.path, "the element exceeds the maximum nesting depth"));
        };
        let outer = self.scope.len();
        let mut attributes = Vec::new();
        for attribute in self.list(element, "attributes")? {
            let (name, value) = (self.name(attribute, &["value"])?, attribute.get("value").unwrap_or(&Value::Null));
            match (name, value) {
                (_, Value::Null) => {}
                ((DECLARATIONS, prefix), Value::String(uri)) => {
                    self.bind(if prefix == "xmlns" { "" } else { prefix }, uri)?
                }
                _ => attributes.push((name, value)),
            }
        }
        let name = self.qualified(namespace, local, Some(outer))?;
        let mut written = String::new();
        for ((namespace, local), value) in attributes {
            written += &format!(" {}=\"{}\"", self.qualified(namespace, local, None)?, self.text(value)?);
        }
        self.out.extend(["<", &name]);
        for (prefix, uri) in self.scope.get(outer..).unwrap_or_default() {
            let colon = if prefix.is_empty() { "" } else { ":" };
            self.out += &format!(" xmlns{colon}{prefix}=\"{}\"", self.text(&Value::from(*uri))?);
        }
        self.out.extend([&written, ">"]);
        for (index, child) in self.list(element, "children")?.iter().enumerate() {
            let length = self.path.len();
            self.path.push_str("/children");
            pointer::push(&mut self.path, &index.to_string());
            match child {
                Value::Null => {}
                Value::Object(_) => self.element(child, depth)?,
                _ => self.out += &self.text(child)?,
            }
            self.path.truncate(length);
            if self.out.len() > self.limits.output_bytes {
                let message = format!("the element would have more than {} bytes", self.limits.output_bytes);
                return Err(Violation::new("limit-output", "", message));
            }
        }
        self.out.extend(["</", &name, ">"]);
        self.scope.truncate(outer);
        Ok(())
    }

    /// Returns the namespace and the local name of an element or attribute, which may also have the `other` keys.
    fn name(&self, value: &'v Value, other: &[&str]) -> Result<(&'v str, &'v str), Violation> {
        let (Value::Object(members), Some(local)) = (value, value.get("name").and_then(Value::as_str)) else {
            return self.refuse("expected an object with a `name`, such as `{ name: \"Id\", children: [\"7\"] }`");
        };
        if let Some(key) = members.keys().find(|key| !["name", "ns"].iter().chain(other).any(|known| *key == known)) {
            return self.refuse(format!("`{key}` is not allowed beside `name`, `ns` and `{}`", other.join("`, `")));
        }
        match members.get("ns") {
            _ if !is_ncname(local) => self.refuse(format!("`{local:.80}` is not a name without a prefix")),
            None => Ok(("", local)),
            Some(namespace) => {
                namespace.as_str().map_or_else(|| self.refuse("`ns` must be a string"), |uri| Ok((uri, local)))
            }
        }
    }

    fn list(&self, element: &'v Value, key: &str) -> Result<&'v [Value], Violation> {
        match element.get(key) {
            None => Ok(&[]),
            Some(Value::Array(items)) => Ok(items),
            Some(_) => self.refuse(format!("`{key}` must be an array")),
        }
    }

    /// Returns a value as escaped text.
    fn text(&self, value: &Value) -> Result<String, Violation> {
        match value {
            Value::String(text) => match not_char(text) {
                Some((_, bad)) => self.refuse(format!("XML does not allow the character U+{:04X}", u32::from(bad))),
                None => Ok(xml::escaped(text)),
            },
            Value::Number(number) => Ok(number.to_string()),
            Value::Bool(truth) => Ok(truth.to_string()),
            other => self.refuse(format!("expected text, not {}", other.type_name())),
        }
    }

    fn bind(&mut self, prefix: &str, uri: &'v str) -> Result<(), Violation> {
        if self.scope.len() == Self::MOST_BINDINGS {
            return self.refuse(format!("more than {} namespaces are declared", Self::MOST_BINDINGS));
        }
        self.scope.push((prefix.to_owned(), uri));
        Ok(())
    }

    fn uri_of(&self, prefix: &str) -> &'v str {
        self.scope.iter().rfind(|(known, _)| known == prefix).map_or("", |(_, uri)| uri)
    }

    /// Returns a name with its prefix, and declares the namespace if necessary. For an element, `outer` is the number
    /// of declarations around it.
    fn qualified(&mut self, namespace: &'v str, local: &str, outer: Option<usize>) -> Result<String, Violation> {
        if namespace == XML_NAMESPACE {
            return Ok(format!("xml:{local}"));
        }
        if namespace == outer.map_or("", |_| self.uri_of("")) {
            return Ok(local.to_owned());
        }
        let mut bound = self.scope.iter().filter(|(prefix, uri)| !prefix.is_empty() && *uri == namespace);
        if let Some((prefix, _)) = bound.rfind(|(prefix, _)| self.uri_of(prefix) == namespace) {
            return Ok(format!("{prefix}:{local}"));
        }
        let is_free = outer.is_some_and(|outer| self.scope.iter().skip(outer).all(|(prefix, _)| !prefix.is_empty()));
        if is_free || namespace.is_empty() {
            return self.bind("", namespace).map(|()| local.to_owned());
        }
        let mut prefixes = (1..=Self::MOST_BINDINGS + 1).map(|number| format!("n{number}"));
        let prefix = prefixes.find(|prefix| self.uri_of(prefix).is_empty()).unwrap_or_default();
        self.bind(&prefix, namespace).map(|()| format!("{prefix}:{local}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::generic::xml_to_value;
    use crate::format::json;

    fn written(element: &str) -> Result<String, String> {
        let limits = Limits::default();
        element_to_text(&json::read_text(element, &limits).unwrap(), &limits).map_err(|violation| violation.to_string())
    }

    #[test]
    fn an_element_comes_back_as_it_went() {
        let text = r#"<p:a xmlns:p="urn:p" xmlns="urn:d" k="&quot;" xml:lang="de">x&amp;<b p:k="1"></b><c xmlns=""></c></p:a>"#;
        let limits = Limits::default();
        let element = xml_to_value(&xml::read_text(text, &limits).unwrap(), text).unwrap();
        assert_eq!(element_to_text(&element, &limits).unwrap(), text);
    }

    #[test]
    fn namespaces_are_declared_where_needed() {
        let element = r#"{"name":"a","ns":"urn:a","attributes":[{"name":"k","ns":"urn:a","value":true},{"name":"x","value":null}],
            "children":[1.10,null,{"name":"b","children":["</b>"]}]}"#;
        let expected = r#"<a xmlns="urn:a" xmlns:n1="urn:a" n1:k="true">1.10<b xmlns="">&lt;/b&gt;</b></a>"#;
        assert_eq!(written(element).as_deref(), Ok(expected));
    }

    #[test]
    fn markup_in_names_and_other_values_are_refused() {
        for element in [
            r#"{"Id":"7"}"#,
            r#"{"name":"a b='c'"}"#,
            r#"{"name":"a","text":"x"}"#,
            r#"{"name":"a","children":[["x"]]}"#,
            r#"{"name":"a","children":["\u0001"]}"#,
            r#"{"name":"a","attributes":[{"name":"k","value":"1"},{"name":"k","value":"2"}]}"#,
        ] {
            assert!(written(element).is_err(), "{element}");
        }
    }
}
