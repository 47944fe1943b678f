//! The files of a contract: its own file and every file that it refers to.

use std::collections::BTreeSet;

use crate::diagnostic::SourceFile;

use super::catalog::Kind;
use super::registry::Registry;
use super::xsd::Closure;

impl Registry {
    /// Returns the files that make up a contract, sorted by path. The list is empty if the reference does not resolve.
    pub fn files_of(&self, reference: &str) -> Vec<SourceFile> {
        let Some(path) = self.path_of(reference) else { return Vec::new() };
        let paths = match Kind::of(path) {
            Kind::Xml => Closure::of(self.catalog(), path).paths(),
            Kind::Json => {
                let (mut reached, mut next) = (BTreeSet::new(), vec![path]);
                while let Some(path) = next.pop() {
                    if reached.insert(path) {
                        next.extend(self.sources().named_in(path));
                    }
                }
                reached
            }
        };
        paths.into_iter().filter_map(|path| self.catalog().files().get(path).cloned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contract::Files;

    fn made_of(reference: &str) -> Vec<String> {
        let files: Files = [
            ("a.json", r#"{ "$id": "https://shop.example/a.json", "items": { "$ref": "b.json#/$defs/x" } }"#),
            ("b.json", r##"{ "$defs": { "x": { "$ref": "#/$defs/y" }, "y": true } }"##),
            ("c.json", "true"),
            ("d/e.xsd", r#"<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema"><xs:include schemaLocation="../f.xsd"/></xs:schema>"#),
            ("f.xsd", r#"<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema"><xs:include schemaLocation="d/e.xsd"/></xs:schema>"#),
            ("g.xsd", r#"<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema"/>"#),
        ]
        .map(|(path, text)| (path.into(), SourceFile::new(format!("schemas/{path}"), text)))
        .into();
        Registry::new(files).files_of(reference).iter().map(|file| file.path.to_string()).collect()
    }

    #[test]
    fn a_contract_is_made_of_what_it_refers_to() {
        assert_eq!(made_of("a"), ["schemas/a.json", "schemas/b.json"]);
        assert_eq!(made_of("b#/$defs/x"), ["schemas/b.json"]);
        assert_eq!(made_of("d/e#Order"), ["schemas/d/e.xsd", "schemas/f.xsd"]);
        assert_eq!(made_of("nothing"), Vec::<String>::new());
    }
}
