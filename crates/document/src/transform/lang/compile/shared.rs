//! Compiles the parts of a project that programs name: `$values`, files of functions, and `schema`.

use std::sync::Arc;

use crate::diagnostic::{codes, did_you_mean};
use crate::message::Value;
use crate::transform::lang::node::{Kind, Node, Part, Span, Step};
use crate::transform::lang::syntax::{self, Include};

use super::lower::{Lower, list, union};

impl<'s> Lower<'s> {
    /// Compiles `$values` with the keys that follow it. Reports a key that the settings lack.
    pub(crate) fn setting(&mut self, mut value: Value, mut steps: Vec<Step>, span: Span) -> Node {
        let mut path = "$values".to_owned();
        while let (Value::Object(members), Some(Step { part: Part::Key(key), optional: false, .. })) =
            (&value, steps.first())
        {
            let Some(member) = members.get(key).cloned() else {
                let hint = match did_you_mean(key, members.keys().map(|known| known.as_str())) {
                    Some(similar) => format!("did you mean `{similar}`?"),
                    None => {
                        format!("add it below `values` in `trunkline.yaml`, or write `{path}.{key}?` if it is optional")
                    }
                };
                return self.error(codes::MAPPING_UNKNOWN, span, format!("no value `{path}.{key}`"), Some(hint));
            };
            path = format!("{path}.{key}");
            value = member;
            steps.remove(0);
        }
        self.used_values.push(value.clone());
        let base = self.node(Kind::Setting(value), span);
        if steps.is_empty() { base } else { self.node(Kind::Path(Box::new(base), steps.into()), span) }
    }

    /// Defines the functions of a file. They read no variables of a message, so a program shows all that it depends on.
    pub(crate) fn include(&mut self, Include { name, written }: &Include<'s>) {
        let span = self.span(written);
        let Some(file) = self.definitions.and_then(|definitions| definitions.functions.get(name)) else {
            let known = self.definitions.iter().flat_map(|definitions| definitions.functions.keys());
            let hint = match did_you_mean(name, known.map(String::as_str)) {
                Some(similar) => format!("did you mean `{similar}`?"),
                None => format!("add the file `transforms/{name}.jq` with definitions such as `def cents: . * 100;`"),
            };
            self.error(codes::MAPPING_UNKNOWN, span, format!("no file of functions `{name}`"), Some(hint));
            return;
        };
        let (variables, errors) = (std::mem::take(&mut self.variables), self.errors.len());
        let definitions = syntax::definitions(&file.text);
        for definition in definitions.iter().flatten() {
            self.define(definition);
        }
        self.variables = variables;
        if definitions.is_err() || self.errors.len() > errors {
            self.errors.truncate(errors);
            let message = format!("`{}` has mistakes", file.path);
            self.error(codes::MAPPING_UNKNOWN, span, message, Some("correct that file".to_owned()));
        }
        self.used_files.push(file.clone());
    }

    /// Compiles `schema("name")` to the JSON Schema of a contract.
    pub(crate) fn schema(&mut self, call: &'s str, reference: &Node) -> Node {
        let span = self.call_span(call, std::slice::from_ref(reference));
        let (Some(Value::String(name)), Some(contracts)) = (reference.constant(), self.contracts) else {
            let message = "the contract must be a constant string that names a contract of the project".to_owned();
            let hint = "write `schema(\"chat/intent\")`".to_owned();
            return self.error(codes::CONTRACT_UNKNOWN, union(reference.span, span), message, Some(hint));
        };
        let contract = match contracts.resolve(name) {
            Ok(contract) => contract,
            Err(error) => return self.error(error.code, reference.span, error.message, error.hint),
        };
        let Some(schema) = contract.standalone_schema() else {
            let roots = contract.xml_schema().into_iter().flat_map(|(schema, _)| schema.roots());
            let hint = format!("name one: {}", list(roots.take(3).map(|root| format!("`{name}#{}`", root.local))));
            let message = format!("`{name}` has several root elements");
            return self.error(codes::CONTRACT_UNKNOWN, reference.span, message, Some(hint));
        };
        self.used_contracts.push(Arc::clone(&contract));
        self.node(Kind::Setting(schema), span)
    }
}
