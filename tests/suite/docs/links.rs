//! Checks the links between the pages.

use std::collections::HashSet;

use super::{pages, prose, read, root};

/// Returns the relative links of a page, without those in code.
fn links(page: &str) -> impl Iterator<Item = &str> {
    let texts = prose(page).flat_map(|line| line.split('`').step_by(2));
    let targets = texts.flat_map(|text| text.split("](").skip(1)).filter_map(|rest| rest.split(')').next());
    targets.filter(|target| !target.contains(':'))
}

/// Returns the anchors that GitHub derives from the headings of a page.
fn anchors(page: &str) -> HashSet<String> {
    let mut anchors = HashSet::new();
    for heading in prose(page).filter(|line| line.starts_with('#')) {
        let mut name = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        name.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
        let (mut anchor, mut repetition) = (name.clone(), 0);
        while !anchors.insert(anchor) {
            repetition += 1;
            anchor = format!("{name}-{repetition}");
        }
    }
    anchors
}

#[test]
fn anchors_omit_punctuation_and_number_repetitions() {
    let page = "# A `b_c.d`\n```yaml\n# comment\n```\n## Keys\n## Keys\n";
    assert_eq!(anchors(page), ["a-b_cd", "keys", "keys-1"].map(String::from).into());
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let (mut seen, mut broken) = (0, Vec::new());
    for page in pages() {
        for link in links(&read(&page)) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            if !(target.exists() && (anchor.is_empty() || anchors(&read(target)).contains(anchor))) {
                broken.push(format!("{}: {link}", page.display()));
            }
            seen += 1;
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
    assert!(seen > 200, "{seen} links");
}

#[test]
fn readme_links_to_every_page() {
    let linked: HashSet<_> = links(&read("README.md")).map(|link| root().join(link)).collect();
    let mut missing = pages();
    missing.retain(|page| page.starts_with(root().join("docs")) && !linked.contains(page));
    assert!(missing.is_empty(), "{missing:#?}");
}
