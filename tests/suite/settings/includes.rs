//! `include` in the settings.

use trunkline::config::{Environment, Settings};

use crate::daemon::Start;

use super::Folder;

const PACKS: &str = "include: [packs/*/settings.yaml]\n";

fn target(name: &str, keys: &str) -> String {
    format!("http:\n  targets:\n    {name}: {{ {keys} }}\n")
}

#[test]
fn the_main_file_and_the_environment_override_included_files() {
    let folder = Folder::new(&format!("{PACKS}{}", target("crm", "in_flight: 2, bearer: null")));
    folder.write("packs/a/settings.yaml", &target("crm", "url: 'https://crm.example', in_flight: 1, bearer: x"));
    folder.write("packs/b/settings.yaml", &target("erp", "url: 'https://erp.example', bearer: '${file:token}'"));
    folder.write("token", "from the project's folder\n");
    let environment = Environment::default().with("TRUNKLINE__HTTP__TARGETS__ERP__URL", "https://other.example");
    let targets = Settings::load(folder.0.path(), &environment).expect("is valid").http.targets;
    let (crm, erp) = (&targets["crm"], &targets["erp"]);
    assert_eq!((crm.url.as_str(), crm.in_flight, &crm.bearer), ("https://crm.example", Some(2), &None));
    assert_eq!((erp.url.as_str(), erp.bearer.as_deref()), ("https://other.example", Some("from the project's folder")));
}

#[test]
fn findings_point_into_the_included_file() {
    let folder = Folder::new(&format!("{PACKS}{}", target("crm", "private: true")));
    for (keys, expected) in [
        ("ulr: x", "3:12 unknown key `ulr`"),
        ("url: x", "3:10 `x` is not a URL: relative URL without a base"),
        ("url: '${vault:x}'", "3:17 `${vault:x}` is not a reference to a secret"),
        ("url: 'https://a.example', in_flight: 0", "3:38 a limit of 0 is applied as 1"),
    ] {
        folder.write("packs/a/settings.yaml", &target("crm", keys));
        assert_eq!(folder.findings(&[]), [format!("packs/a/settings.yaml:{expected}")]);
    }
    folder.write("packs/a/settings.yaml", &target("crm", "url: x"));
    let shown = folder.command("check").run().stderr;
    assert!(shown.contains("`trunkline.yaml` also has values of this setting"), "{shown}");
}

#[test]
fn a_setting_in_two_included_files_is_an_error_that_names_both() {
    let folder = Folder::new(PACKS);
    folder.write("packs/a/settings.yaml", &format!("{}threads: 1\n", target("crm", "url: 'https://a.example'")));
    folder.write("packs/b/settings.yaml", &format!("threads: 1\n{}", target("crm", "bearer: x")));
    assert_eq!(
        folder.findings(&[]),
        [
            "packs/b/settings.yaml:1:1 `threads` is also set in packs/a/settings.yaml:4:1",
            "packs/b/settings.yaml:4:5 `http.targets.crm` is also set in packs/a/settings.yaml:3:5",
        ]
    );
}

#[test]
fn each_file_is_read_once_and_hidden_ones_are_skipped() {
    let folder = Folder::new("include: ['*.yaml', ./a.yaml, 'packs/**/*.yaml', 'none/*.yaml', 'packs/*']\n");
    folder.write("a.yaml", "threads: 3\n");
    folder.write("packs/x/y/empty.yaml", "# nothing yet\n");
    folder.write("packs/..data/a.yaml", "threads: 4\n");
    folder.write(".a.yaml", "threads: 5\n");
    assert_eq!(Settings::load(folder.0.path(), &Environment::default()).expect("is valid").threads, Some(3));
}

#[test]
fn wrong_includes_are_refused() {
    for (include, expected) in [
        ("[missing.yaml]", "trunkline.yaml:1:11 `missing.yaml` is not a file"),
        ("['${env:STAGE}.yaml']", "trunkline.yaml:1:11 a pattern cannot refer to a secret"),
        ("['packs\\*.yaml']", "trunkline.yaml:1:11 a pattern cannot have"),
        ("['a**.yaml']", "trunkline.yaml:1:11 `a**.yaml` is not a pattern"),
        ("nested.yaml", "trunkline.yaml:1:10 expected a list"),
        ("[nested.yaml]", "nested.yaml:1:1 includes cannot be nested"),
    ] {
        let folder = Folder::new(&format!("include: {include}\n"));
        folder.write("nested.yaml", "include: [trunkline.yaml]\n");
        let found = folder.findings(&[]);
        assert!(matches!(found.as_slice(), [one] if one.starts_with(expected)), "{include}: {found:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_bus_notices_a_new_included_file() {
    let folder = Folder::new(&format!("{PACKS}reload: {{ watch: 50ms }}\n"));
    let bus = Start::project(folder.0.path()).embedded().ready().await;
    folder.write("packs/a/settings.yaml", &target("crm", "url: 'https://crm.example', bearer: '${file:token}'"));
    let refused = bus.reports("a refusal", |report| !report["reload_refused"].is_null()).await;
    assert!(refused["reload_refused"].to_string().contains("packs/a/settings.yaml:3:48"), "{refused}");
    folder.write("token", "secret");
    bus.reports("a reload", |report| report["reload_refused"].is_null()).await;
    bus.stop().await;
}

#[test]
fn the_formatter_and_the_editor_see_included_files() {
    let folder = Folder::new(PACKS);
    folder.write("packs/a/settings.yaml", "threads:    1\n");
    let out = folder.command("fmt --check").run();
    assert_eq!((out.code, out.stdout.as_str()), (1, "./packs/a/settings.yaml\n"));
    assert_eq!(folder.command("schema --write").run().code, 0);
    let editor = std::fs::read_to_string(folder.0.path().join(".vscode/settings.json")).expect("is written");
    assert!(editor.contains("\"packs/*/settings.yaml\""), "{editor}");
}
