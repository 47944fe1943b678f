//! Turns a JSON Schema into sections. Each type has one section, whose heading is the first path of keys to it.

use serde_json::Value;

use super::markdown::{anchor, paragraph, table};
use super::schema::{Key, alternatives, constants, descendants, description, keys, literal, required, types};

/// The heading of the keys at the top of a file.
pub(super) const TOP: &str = "Keys";

#[derive(Clone)]
pub(super) struct Section<'s> {
    page: &'s str,
    heading: String,
    schema: &'s Value,
}

impl<'s> Section<'s> {
    pub(super) fn new(page: &'s str, heading: &str, schema: &'s Value) -> Self {
        Self { page, heading: heading.to_owned(), schema }
    }
}

/// The sections of the pages that describe one schema.
pub(super) struct Outline<'s> {
    root: &'s Value,
    sections: Vec<Section<'s>>,
}

/// Follows a reference.
pub(super) fn resolve<'s>(root: &'s Value, schema: &'s Value) -> &'s Value {
    schema["$ref"].as_str().map_or(schema, |target| root.pointer(&target[1..]).expect(target))
}

/// Returns the maps with keys and the enumerations that a value can be, or can have as items.
pub(super) fn parts<'s>(root: &'s Value, schema: &'s Value) -> Vec<&'s Value> {
    let schema = resolve(root, schema);
    if !keys(schema).is_empty() || !constants(schema).is_empty() {
        return vec![schema];
    }
    let inner = alternatives(schema).chain(schema.get("items")).chain(schema.get("additionalProperties"));
    inner.flat_map(|inner| parts(root, inner)).collect()
}

impl<'s> Outline<'s> {
    /// Starts with the given sections, and adds each other type after the first section that uses it.
    pub(super) fn new(root: &'s Value, sections: Vec<Section<'s>>) -> Self {
        let mut outline = Self { root, sections };
        let mut at = 0;
        while let Some(parent) = outline.sections.get(at).cloned() {
            at += 1;
            let mut end = at;
            for child in outline.children(&parent) {
                if outline.section_of(child.schema).is_none() && outline.needs_section(child.schema) {
                    outline.sections.insert(end, child);
                    end += 1;
                }
            }
        }
        outline
    }

    fn children(&self, parent: &Section<'s>) -> Vec<Section<'s>> {
        let prefix = if parent.heading == TOP { String::new() } else { format!("{}.", parent.heading) };
        let of_keys = keys(parent.schema).into_iter().map(|key| (format!("{prefix}{}", key.name), key.schema));
        let mut children = Vec::new();
        for (heading, value) in of_keys.chain([(format!("{} keys", parent.heading), parent.schema)]) {
            // A value with its own section places its parts itself.
            if value == parent.schema || self.section_of(value).is_none() {
                children.extend(parts(self.root, value).iter().map(|part| Section::new(parent.page, &heading, part)));
            }
        }
        children
    }

    /// Whether a type has keys or is shared. Other types fit into the row of their key.
    fn needs_section(&self, schema: &Value) -> bool {
        let references = descendants(self.root).into_iter().filter(|one| one["$ref"].is_string());
        !keys(schema).is_empty() || references.filter(|one| resolve(self.root, one) == schema).count() > 1
    }

    fn section_of(&self, schema: &Value) -> Option<&Section<'s>> {
        self.sections.iter().find(|section| section.schema == resolve(self.root, schema))
    }

    /// Returns the sections of a page.
    pub(super) fn page(&self, page: &str) -> String {
        self.sections.iter().filter(|section| section.page == page).map(|section| self.section(section)).collect()
    }

    fn section(&self, section: &Section<'_>) -> String {
        let Section { page, heading, schema } = section;
        let level = if heading.contains('.') || heading.ends_with(" keys") { "###" } else { "##" };
        let values = constants(schema).into_iter().map(|(value, meaning)| [value, meaning.to_owned()]);
        let mut body = table(["value", "meaning"], values);
        body += &table(["key", "value", "meaning"], keys(schema).iter().map(|key| self.row(section, key)));
        body +=
            &paragraph(&if body.is_empty() { format!("Value: {}.", self.shape(page, schema)) } else { choice(schema) });
        format!("\n{level} {heading}\n{}{body}", paragraph(description(schema)))
    }

    fn row(&self, section: &Section<'_>, key: &Key<'_>) -> [String; 3] {
        let mut value = self.value(section.page, key.schema);
        if required(section.schema).any(|name| name == key.name) {
            value += ", required";
        } else if let Some(default) = default(key) {
            value += &format!(", default {default}");
        }
        let of_type = description(resolve(self.root, key.schema));
        let mut meaning = match (key.description, self.section_of(key.schema)) {
            ("", Some(_)) => first_sentence(of_type),
            ("", None) => of_type.to_owned(),
            (own, _) => own.to_owned(),
        };
        let inline = parts(self.root, key.schema).into_iter().filter(|part| self.section_of(part).is_none());
        let explained = inline.flat_map(constants).filter(|(_, text)| !text.is_empty());
        meaning.extend(explained.map(|(value, text)| format!(" <br>{value}: {text}")));
        [format!("`{}`", key.name), value, meaning]
    }

    /// Returns a link to the section of a type, or else the type in words.
    fn value(&self, page: &str, schema: &Value) -> String {
        let Some(section) = self.section_of(schema) else { return self.shape(page, resolve(self.root, schema)) };
        let file = if section.page == page { "" } else { section.page };
        format!("[{}]({file}#{})", section.heading, anchor(&section.heading))
    }

    /// Returns a type without keys in words.
    fn shape(&self, page: &str, schema: &Value) -> String {
        let mut forms: Vec<String> = constants(schema).into_iter().map(|(value, _)| value).collect();
        if forms.is_empty() {
            forms.extend(alternatives(schema).map(|one| self.value(page, one)));
        }
        if forms.is_empty() {
            forms.extend(types(schema).map(|name| self.json_type(page, name, schema)));
        }
        if forms.is_empty() { "YAML value".to_owned() } else { forms.join(" or ") }
    }

    fn json_type(&self, page: &str, name: &str, schema: &Value) -> String {
        let (pattern, members) = (schema["pattern"].as_str().unwrap_or_default(), &schema["additionalProperties"]);
        match name {
            "array" => format!("list of {}", self.value(page, &schema["items"])),
            "object" if members.is_object() => format!("map to {}", self.value(page, members)),
            "object" => "map".to_owned(),
            "string" if pattern.contains("KiB") => "size".to_owned(),
            "string" if pattern.contains("ms") => "duration".to_owned(),
            "string" => "text".to_owned(),
            other => other.to_owned(),
        }
    }
}

/// Returns the default of a key, unless it is empty, the description states it, or its own keys have it.
fn default(key: &Key<'_>) -> Option<String> {
    let value = &key.schema["default"];
    let is_empty = value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty);
    (!is_empty && !value.is_object() && !key.description.contains("if omitted")).then(|| literal(value))
}

/// Names the keys among which a map must choose.
fn choice(schema: &Value) -> String {
    let forms = alternatives(schema).map(|one| required(one).collect::<Vec<_>>().join("` with `"));
    let forms: Vec<String> = forms.filter(|form| !form.is_empty()).collect();
    let count = if schema.get("oneOf").is_some() { "exactly" } else { "at least" };
    if forms.len() < 2 { String::new() } else { format!("The map needs {count} one of `{}`.", forms.join("`, `")) }
}

fn first_sentence(text: &str) -> String {
    text.replace('\n', " ").split_inclusive(". ").next().unwrap_or_default().to_owned()
}
