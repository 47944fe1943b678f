//! Generates the pages and the JSON Schemas of a project's files.

use std::collections::{BTreeMap, BTreeSet};

use schemars::{JsonSchema, schema_for};
use serde_json::{Value, json};

use trunkline::config::Settings;
use trunkline::route::model::{Route, SubRoute};
use trunkline::testing::model::Case;
use trunkline::transform::Model as Transform;

use super::markdown::{anchor, rows, sections};
use super::outline::{Outline, Section, TOP, parts, resolve};
use super::schema::{alternatives, descendants, literal, required};
use super::{GENERATED, assert_current};

const ROUTE: &str = "# Route files

The name of a route is its path below `routes/` without the extension. [Endpoints](endpoints.md), [steps](steps.md) and
[expressions](jq.md) have their own pages. Editors use [route.schema.json](route.schema.json).
";

const ENDPOINTS: &str = "# Endpoints

A [route](route.md) receives messages from a [source](#from). [Steps](steps.md) such as `to` and `call` send them to a
[target](#to).
";

const STEPS: &str = "# Steps

Steps are listed in a [route](route.md) or in a [steps file](#steps-file). The name of a steps file is its path below
`steps/` without the extension. Editors use [steps.schema.json](steps.schema.json) for it.
";

const SETTINGS: &str = "# Settings

The settings are in `trunkline.yaml` in the project's folder. Every section is optional. Editors use
[settings.schema.json](settings.schema.json). The environment variable of a key is its path in upper case, joined by two
underscores.

Refer to secrets instead of writing them into the file: `${env:NAME}` is the value of an environment variable,
and `${file:/run/secrets/name}` is the content of a file without its last newline. References work only in scalar
values. They are resolved after the file is parsed, and their values are never logged or printed.

```yaml
broker:
  url: amqp://shop:${file:/run/secrets/broker}@rabbit.example:5672/%2f
log: { format: human }
```

Headings omit the names that you choose: `http.targets.oauth` describes `http.targets.erp.oauth`.
";

const TRANSFORM: &str = "# Transform files

The name of a transform is its path below `transforms/` without the extension. Its mapping is written in [jq](jq.md).
Editors use [transform.schema.json](transform.schema.json).
";

const TEST: &str = "# Test files

A test file, `routes/….test.yaml`, is a list of cases for the route with the same name. See [Testing](../testing.md).
Editors use [test.schema.json](test.schema.json).
";

/// The texts of pages by file name.
type Pages = BTreeMap<&'static str, String>;

fn schema<T: JsonSchema>() -> Value {
    schema_for!(T).to_value()
}

/// Returns each kind of file with its schema and the pages that describe it.
fn file_kinds() -> [(&'static str, Value, Pages); 5] {
    let of_routes = route_pages(&schema::<Route>());
    [
        ("route", schema::<Route>(), of_routes.clone()),
        ("steps", schema::<SubRoute>(), of_routes),
        ("settings", schema::<Settings>(), single_page("settings.md", SETTINGS, &schema::<Settings>())),
        ("transform", schema::<Transform>(), single_page("transform.md", TRANSFORM, &schema::<Transform>())),
        ("test", schema::<Vec<Case>>(), test_page(&schema::<Case>())),
    ]
}

fn single_page(page: &'static str, introduction: &str, root: &Value) -> Pages {
    render(&Outline::new(root, vec![Section::new(page, TOP, root)]), &[(page, introduction)])
}

/// Returns the page of test files. Messages are described under `send`, although `before` is the first key with one.
fn test_page(root: &Value) -> Pages {
    let send = Section::new("test.md", "send", parts(root, &root["properties"]["send"])[0]);
    render(&Outline::new(root, vec![Section::new("test.md", TOP, root), send]), &[("test.md", TEST)])
}

fn route_pages(root: &Value) -> Pages {
    let (step, steps_file) = (&root["$defs"]["Step"], schema::<SubRoute>());
    let patterns = alternatives(step).flat_map(|one| required(one).map(move |name| (name, &one["properties"][name])));
    let patterns: BTreeMap<&str, &Value> = patterns.collect();
    let mut sections = vec![
        Section::new("endpoints.md", "from", parts(root, &root["properties"]["from"])[0]),
        Section::new("endpoints.md", "to", parts(root, patterns["to"])[0]),
        Section::new("route.md", TOP, root),
        Section::new("steps.md", "step", step),
    ];
    sections.extend(patterns.iter().map(|(name, value)| Section::new("steps.md", name, resolve(root, value))));
    sections.push(Section::new("steps.md", "Steps file", &steps_file));
    render(&Outline::new(root, sections), &[("route.md", ROUTE), ("endpoints.md", ENDPOINTS), ("steps.md", STEPS)])
}

fn render(outline: &Outline<'_>, introductions: &[(&'static str, &str)]) -> Pages {
    introductions.iter().map(|(page, text)| (*page, format!("{GENERATED}{text}{}", outline.page(page)))).collect()
}

/// Asserts that the keys of each map are together in one table, and that each fixed value appears.
fn assert_complete(schema: &Value, pages: &Pages) {
    let keys = |(_, text): (&str, &str)| rows(text, "key").iter().map(|row| row[0].replace('`', "")).collect();
    let tables: Vec<BTreeSet<String>> = pages.values().flat_map(|page| sections(page)).map(keys).collect();
    for part in descendants(schema) {
        if let Some(map) = part["properties"].as_object().filter(|_| !part["type"].is_null()) {
            let keys: BTreeSet<String> = map.keys().cloned().collect();
            assert!(tables.iter().any(|table| table.is_superset(&keys)), "no table has {keys:?}");
        }
        if let Some(value) = part.get("const").map(literal) {
            assert!(pages.values().any(|page| page.contains(&value)), "no page has {value}");
        }
    }
}

/// Returns the description of a key's value.
fn value_of(page: &str, heading: &str, key: &str) -> String {
    let (_, text) = sections(page).find(|(found, _)| *found == heading).expect(heading);
    rows(text, "key").into_iter().find(|row| row[0] == format!("`{key}`")).expect(key).remove(1)
}

#[test]
fn pages_and_schemas_are_current() {
    for (kind, schema, pages) in file_kinds() {
        assert_current(&format!("{kind}.schema.json"), &format!("{schema:#}\n"));
        for (page, text) in pages {
            assert_current(page, &text);
        }
    }
}

#[test]
fn every_key_appears() {
    for (_, schema, pages) in file_kinds() {
        assert_complete(&schema, &pages);
    }
}

#[test]
fn anchors_are_unique() {
    for (page, text) in file_kinds().into_iter().flat_map(|(_, _, pages)| pages) {
        let mut anchors = BTreeSet::new();
        for (heading, _) in sections(&text) {
            assert!(anchors.insert(anchor(heading)), "{page} has two sections `{heading}`");
        }
    }
}

#[test]
fn call_and_from_link_to_their_endpoints() {
    let pages = route_pages(&schema::<Route>());
    assert_eq!(value_of(&pages["route.md"], TOP, "from"), "[from](endpoints.md#from), required");
    assert_eq!(value_of(&pages["endpoints.md"], "from.amqp", "queue"), "text, required");
    assert_eq!(value_of(&pages["steps.md"], "call", "http"), "[to.http](endpoints.md#tohttp)");
    assert_eq!(value_of(&pages["steps.md"], "call", "merge"), "text");
}

#[test]
fn new_source_gets_its_sections() {
    let variant =
        |key: &str| json!({ "type": "object", "properties": { key: { "type": "string" } }, "required": [key] });
    let mut route = schema::<Route>();
    route["properties"]["from"]["properties"]["fax"] = json!({ "$ref": "#/$defs/Fax" });
    route["$defs"]["Fax"] = json!({
        "type": "object",
        "properties": { "paper": { "oneOf": [{ "const": "letter" }, variant("width")] } },
        "oneOf": [variant("number"), variant("line")],
    });
    let pages = route_pages(&route);
    assert_complete(&route, &pages);
    assert_eq!(value_of(&pages["endpoints.md"], "from.fax.paper", "width"), "text");
    assert!(pages["endpoints.md"].contains("exactly one of `number`, `line`."));
}
